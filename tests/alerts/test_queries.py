"""Every dashboard and sale health query returns data from a stack with realistic traffic.

The local stack has no operator and no failing requests, so this test process exports those metrics
itself.
"""

import dataclasses
import json
import re
import time
from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import msgspec
import pytest
from prometheus_client import REGISTRY, Metric, start_http_server

from client import Client, eventually, local_date
from eventonight_operator.engine import metrics
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.runtime import timestamps
from eventonight_operator.spec.status import Condition
from local.components import prometheus
from local.components.managed_process import ManagedProcess
from local.state.stack_paths import StackPaths
from local.supervisor import Supervisor
from servers import free_port
from services import catalogue
from services.frontend.application.sale_health import SaleHealthCheck
from services.frontend.domain.sale_health import QUERIES
from services.frontend.gateways.prometheus import HttpPrometheus
from services.kit.runtime.metrics import REQUESTS

DASHBOARDS = Path(__file__).parents[2] / "charts/eventonight/files/dashboards"
# Values for Grafana's variables. The rate interval must span at least two scrapes.
VARIABLES = {"$__rate_interval": "30s", "$namespace": ".*", "$service": "ticketing"}
INTERVAL = "4s"
TIMEOUT_SECONDS = 150
# An `or` fallback always returns data. The test replaces it with `and`, so both sides must match.
FALLBACK = re.compile(r"\bor (?=vector\(0\)|0 \*)")
ALWAYS = {"groups": [{"name": "test", "rules": [{"alert": "Always", "expr": "vector(1)"}]}]}


def queries() -> Iterator[tuple[str, str]]:
    """Yield the name and PromQL of each dashboard and sale health query."""
    for path in sorted(DASHBOARDS.glob("*.json")):
        for panel in json.loads(path.read_text())["panels"]:
            for target in panel["targets"]:
                query = target["expr"]
                for variable, value in VARIABLES.items():
                    query = query.replace(variable, value)
                yield f"{path.stem}, {panel['title']}: {target['legendFormat']}", query
    for name, query in QUERIES.items():
        yield f"sale health, {name}", query.replace("@", 'namespace=""')


class OperatorMetrics:
    """A snapshot of the operator's metrics and of the failed request.

    The global registry also holds the series of all earlier in-process tests. Rendering those can
    take longer than the scrape interval, and the scrapes then pile up until the test starves.
    """

    def __init__(self) -> None:
        (requests,) = REQUESTS.collect()
        requests.samples = [
            sample
            for sample in requests.samples
            if (sample.labels["route"], sample.labels["status"]) == ("/orders", "503")
        ]
        operator = [
            metric for metric in REGISTRY.collect() if metric.name.startswith(metrics.PREFIX)
        ]
        self._metrics = [*operator, requests]

    def collect(self) -> list[Metric]:
        return self._metrics


def export_operator_metrics() -> int:
    """Export sample operator metrics and one failed request, and return the metrics port."""
    for system in ("mongodb", "rabbitmq", "keycloak", "workloads"):
        metrics.PASSES.labels(system, "unchanged").inc()
        metrics.DURATION.labels(system).observe(0.2)
        metrics.WRITES.labels(system).inc()
        metrics.record_health("etn", system, SystemHealth(3, 3))
    metrics.CORRECTIONS.labels("queue").inc()
    ready = Condition(
        type="Ready",
        status="True",
        reason="AllReady",
        message="",
        last_transition_time=timestamps.timestamp(),
    )
    paused = msgspec.structs.replace(ready, type="Paused", status="False")
    selling = msgspec.structs.replace(ready, type="Selling", reason="JourneyPassed")
    metrics.record_conditions("etn", [ready, paused, selling])
    metrics.JOURNEYS.labels("etn", "passed").inc()
    REQUESTS.labels("ticketing", "GET", "/orders", "503").inc()
    metrics.LAST_PASS.labels("etn").set(time.time())
    port = free_port()
    start_http_server(port, "127.0.0.1", OperatorMetrics())
    return port


def with_operator_target(component: ManagedProcess, folder: Path, port: int) -> ManagedProcess:
    """Extend the Prometheus component to also scrape this process's operator metrics."""

    def prepare() -> None:
        component.prepare()
        path = folder / "prometheus/prometheus.json"
        config = json.loads(path.read_text())
        (folder / "prometheus/rules/always.yaml").write_text(json.dumps(ALWAYS))
        job = {"job_name": "operator", "static_configs": [{"targets": [f"127.0.0.1:{port}"]}]}
        config["scrape_configs"].append(job)
        path.write_text(json.dumps(config))

    return dataclasses.replace(component, prepare=prepare)


@pytest.fixture
async def prometheus_url(
    product: Client, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[str]:
    """Start a Prometheus that scrapes the stack, and yield its URL."""
    monkeypatch.setattr(prometheus, "INTERVAL", INTERVAL)
    running = product.servers.setup.paths
    paths = StackPaths(state=tmp_path, ports=running.ports, host=running.host)
    prometheus.save_option(tmp_path, enabled=True)
    *_, component = prometheus.components(paths, catalogue.SERVICES)
    component = with_operator_target(component, tmp_path, export_operator_metrics())
    supervisor = Supervisor(
        [component], logs=paths.folder("logs"), mark=str(tmp_path), changed=lambda: None
    )
    await supervisor.start([component.name])
    yield f"http://127.0.0.1:{component.port}"
    await supervisor.stop()


async def generate_traffic(product: Client) -> None:
    """Generate purchases, an unpaid checkout, a check-in, a refund and a failed sign-in."""
    club = await product.register("organization")
    guest = await product.register()
    type_id = await product.sell(club, await product.create_event(club, date=local_date(hours=3)))
    orders = [await product.buy(guest, type_id) for _ in range(3)]
    await product.checkout(guest, type_id)
    path = f"/tickets/{orders[0]['ticketIds'][0]}/verify"
    assert (await product.ticketing("PUT", path, headers=club.auth)).is_success
    path = f"/orders/{orders[1]['id']}/refund"
    assert (await product.ticketing("POST", path, headers=club.auth, json={})).is_success
    wrong = {"username": guest.username, "password": "a guess"}
    assert (await product.users("POST", "/login", json=wrong)).status_code == 401


async def test_dashboard_and_sale_health_queries_return_data(
    product: Client, prometheus_url: str
) -> None:
    await generate_traffic(product)
    empty = {name: FALLBACK.sub("and on () ", query) for name, query in queries()}
    assert len(empty) > len(QUERIES)

    async def all_found() -> bool:
        for name, query in list(empty.items()):
            params = {"query": query}
            response = await product.http.get(f"{prometheus_url}/api/v1/query", params=params)
            assert response.status_code == 200, f"{name}: {response.text}"
            if response.json()["data"]["result"]:
                del empty[name]
        return not empty

    try:
        await eventually(all_found, seconds=TIMEOUT_SECONDS, every=1)
    except AssertionError:
        pytest.fail("\n".join(["queries without results:", *sorted(empty)]))
    monitoring = HttpPrometheus(prometheus_url, "", product.http)

    async def rules_evaluated() -> bool:
        """Return whether Prometheus has evaluated every rule group at least once."""
        return (await monitoring.alerts())[1]

    await eventually(rules_evaluated, seconds=TIMEOUT_SECONDS, every=1)
    report = await SaleHealthCheck(monitoring=monitoring, consoles={}).report()
    assert report.state != "unknown", report
    assert all(values[-1] is not None for values in report.graphs.values())
