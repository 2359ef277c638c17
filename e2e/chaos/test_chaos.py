"""Injects faults into the cluster of ``make chaos-up`` during a sale."""

import asyncio
import contextlib
import dataclasses
import time
from collections.abc import Iterator

import pytest

from e2e.chaos import results, scenarios
from e2e.chaos.checker import History, check, longest_pause
from e2e.chaos.workload import Workload, prepared_workload
from e2e.cluster import Cluster, GatewayClient, wait_until
from e2e.installation import Installation
from e2e.measurements import Measurements

pytestmark = pytest.mark.chaos


@pytest.fixture
def cells(scenario: str, cluster: Cluster) -> Iterator[dict[str, str]]:
    """The scenario's row of results, which is recorded even if the test fails."""
    row = {"Result": "**Did not finish**", "Date": time.strftime("%F")}
    yield row
    print(f"\n{results.record(scenario, row)}")  # noqa: T201
    if row["Result"] != "Nothing lost":
        print(cluster.kubectl("get", "pods", "--output=wide"))  # noqa: T201


@pytest.mark.parametrize("scenario", scenarios.SCENARIOS)
async def test_fault_during_sale_loses_nothing(
    scenario: str,
    cluster: Cluster,
    public: GatewayClient,
    cells: dict[str, str],
    measurements: Measurements,
) -> None:
    etn = Installation(cluster, "etn")
    scenarios.revert_node_faults(cluster)
    scenarios.wait_until_healthy(etn)
    if scenario in {"partition", "drain"}:
        scenarios.move_primary_to_worker(etn)
    async with prepared_workload(public) as workload:
        # The sockets need the event loop, so blocking steps run in a thread.
        try:
            healed_after = await asyncio.to_thread(inject, scenario, etn, workload)
        finally:
            print("", *workload.failures[-15:], sep="\n")  # noqa: T201
        history = await asyncio.to_thread(read_history, etn, workload)

    findings = check(history)
    cells["Result"] = "**Failed**" if findings else "Nothing lost"
    cells["Sales"] = str(len(history.paid_orders))
    cells["Messages"] = str(len(history.sent_messages))
    cells["Failed requests"] = f"{len(workload.failures)} of {workload.request_count}"
    cells["Slow requests"] = str(workload.slow_count)
    cells["Healed after"] = f"{healed_after:.0f} s"
    for kind, times in workload.successes.items():
        cells[f"{kind} pause"] = f"{longest_pause(times):.1f} s"
    if scenario == "mongodb":
        ratio = longest_pause(workload.successes["Write"]) / election_timeout_seconds(etn)
        cells["Write pause"] += f" ({ratio:.1f}x the election timeout)"
        measurements.record("write pause over election timeout", ratio, 2, "x")
    assert findings == []
    if scenario in scenarios.PLANNED:
        assert workload.failures == []


def inject(scenario: str, etn: Installation, workload: Workload) -> float:
    """Run a scenario under traffic. Return the seconds until the cluster was healthy again."""
    with workload.sending():
        started = time.monotonic()
        with scenarios.SCENARIOS[scenario](etn):
            # The site must work while the node is still partitioned or drained.
            workload.wait_for_progress()
        scenarios.wait_until_healthy(etn)
        return time.monotonic() - started


def read_history(etn: Installation, workload: Workload) -> History:
    with etn.mongodb(scenarios.primary(etn)) as mongodb:
        # The last messages may still be in transit. After the timeout, they count as lost.
        with contextlib.suppress(AssertionError):
            wait_until(lambda: not check(workload.history(mongodb)), seconds=60, every=2)
        history = workload.history(mongodb)
    script = f"python -m services statement {workload.event_id} 2>&1 || true"
    statement = etn.cluster.kubectl("exec", "deployment/ticketing", "--", "sh", "-c", script)
    violations = [] if "No inconsistencies found." in statement else [statement]
    return dataclasses.replace(history, invariant_violations=violations)


def election_timeout_seconds(etn: Installation) -> float:
    with etn.mongodb() as mongodb:
        settings = mongodb.admin.command("replSetGetConfig")["config"]["settings"]
    return float(settings["electionTimeoutMillis"]) / 1000
