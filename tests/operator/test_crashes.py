"""Tests that the operator converges to the same state when it is killed between any two writes."""

import asyncio
import copy
import signal
from collections.abc import Callable
from typing import Any

import pytest

from client import eventually
from cluster import snapshot
from cluster.installation import Installation

pytestmark = pytest.mark.apiserver
MIN_POINTS = 20
# Each run completes one write, so this must exceed the number of writes of a first installation.
MAX_RUNS = 500
SERVICES = {"users", "events", "media"}


def smaller(document: dict[str, Any]) -> dict[str, Any]:
    """Reduce a resource to three services, which still covers every kind of write."""
    spec = copy.deepcopy(document["spec"])
    messaging = spec["messaging"]
    identity = spec["identity"]
    spec["services"] = [service for service in spec["services"] if service["name"] in SERVICES]
    messaging["queues"] = [queue for queue in messaging["queues"] if queue["owner"] in SERVICES]
    queues = {queue["name"] for queue in messaging["queues"]}
    messaging["bindings"] = [
        binding for binding in messaging["bindings"] if binding["queue"] in queues
    ]
    for section, accounts in (
        (messaging, "users"),
        (identity, "clients"),
        *((replica_set, "databases") for replica_set in spec["mongodb"]["replicaSets"]),
    ):
        section[accounts] = [
            account
            for account in section[accounts]
            if account["secretRef"]["name"].partition("-")[0] in SERVICES
        ]
    return {**document, "spec": spec}


async def test_operator_killed_between_writes_converges_to_same_state(
    installation: Installation, record_property: Callable[[str, object], None]
) -> None:
    installation.document = smaller(installation.document)
    await installation.create()
    points = 0
    for _ in range(MAX_RUNS):
        operator = installation.operator(CRASH_AT="2")
        if await survives(installation):
            break
        assert operator.process.wait() == -signal.SIGKILL
        points += 1
    else:
        raise AssertionError("the operator does not converge")
    record_property("points", points)
    assert points >= MIN_POINTS
    disturbed = await installation.state()
    async with Installation(installation.api, installation.servers) as undisturbed:
        undisturbed.document = smaller(undisturbed.document)
        await undisturbed.create()
        undisturbed.operator()
        await undisturbed.wait_for_condition("Ready", "True")
        expected = await undisturbed.state()
    snapshot.assert_equal(disturbed, expected)


async def survives(installation: Installation) -> bool:
    """Return whether the newest operator process converges without being killed."""
    process = installation.operators[-1].process

    async def is_finished() -> bool:
        status = (await installation.resource()).get("status") or {}
        ready = {
            condition["type"]: condition["status"] for condition in status.get("conditions") or []
        }.get("Ready")
        return process.poll() is not None or ready == "True"

    try:
        await eventually(is_finished, seconds=60, every=0.5)
    except AssertionError as error:
        status = (await installation.resource()).get("status") or {}
        tail = "\n".join(installation.operators[-1].log.read_text().splitlines()[-15:])
        raise AssertionError(f"neither killed nor converged:\n{status}\n{tail}") from error
    if process.poll() is None:
        # Allow time for any remaining write, which would kill the process.
        await asyncio.sleep(5)
    return process.poll() is None
