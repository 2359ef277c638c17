"""Every query of the dashboards and of tonight's page finds something in a product that is used.

No operator runs on one machine. What it tells is told here with its own metrics, so that queries
about it find names and labels as they are; so is a failed request, which a sound product has not.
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

from client import Client, eventually
from eventonight_operator.engine import metrics
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.runtime import timestamps
from eventonight_operator.spec.status import Condition
from local.monitoring import prometheus
from local.parts.managed_process import ManagedProcess
from local.parts.stack_paths import StackPaths
from local.supervisor import Supervisor
from servers import free_port
from services import catalogue
from services.kit.runtime.metrics import REQUESTS
from services.sale_health.application import SaleNights
from services.sale_health.domain import QUERIES
from services.sale_health.gateways import HttpPrometheus

DASHBOARDS = Path(__file__).parents[2] / "charts/eventonight/files/dashboards"
# What Grafana puts in; a rate needs two looks.
CHOSEN = {"$__rate_interval": "30s", "$namespace": ".*", "$service": "ticketing"}
INTERVAL = "4s"
TIMEOUT_SECONDS = 150
# It answers whatever is asked before it; with `and`, both sides have to.
FALLBACK = re.compile(r"\bor (?=vector\(0\)|0 \*)")
ALWAYS = {"groups": [{"name": "test", "rules": [{"alert": "Always", "expr": "vector(1)"}]}]}


def queries() -> Iterator[tuple[str, str]]:
    """Yield each query with its name."""
    for path in sorted(DASHBOARDS.glob("*.json")):
        for panel in json.loads(path.read_text())["panels"]:
            for target in panel["targets"]:
                query = target["expr"]
                for variable, value in CHOSEN.items():
                    query = query.replace(variable, value)
                yield f"{path.stem}, {panel['title']}: {target['legendFormat']}", query
    for name, query in QUERIES.items():
        yield f"tonight's page, {name}", query.replace("@", 'namespace=""')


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


def be_the_operator() -> int:
    """Tell what an operator tells, and of a request that failed; return the port."""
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
    metrics.record_conditions("etn", [ready, paused])
    REQUESTS.labels("ticketing", "GET", "/orders", "503").inc()
    metrics.LOOKED.labels("etn").set(time.time())
    port = free_port()
    start_http_server(port, "127.0.0.1", OperatorMetrics())
    return port


def watching_the_operator(part: ManagedProcess, folder: Path, port: int) -> ManagedProcess:
    """Return Prometheus that looks at the operator's metrics in this process, too."""

    def prepare() -> None:
        part.prepare()
        path = folder / "prometheus/prometheus.json"
        told = json.loads(path.read_text())
        (folder / "prometheus/rules/always.yaml").write_text(json.dumps(ALWAYS))
        job = {"job_name": "operator", "static_configs": [{"targets": [f"127.0.0.1:{port}"]}]}
        told["scrape_configs"].append(job)
        path.write_text(json.dumps(told))

    return dataclasses.replace(part, prepare=prepare)


@pytest.fixture
async def prometheus_url(
    product: Client, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[str]:
    """The address of a Prometheus that watches the product."""
    monkeypatch.setattr(prometheus, "INTERVAL", INTERVAL)
    running = product.servers.setup.site
    site = StackPaths(state=tmp_path, ports=running.ports, host=running.host)
    prometheus.choose(tmp_path, wanted=True)
    *_, part = prometheus.parts(site, catalogue.SERVICES)
    part = watching_the_operator(part, tmp_path, be_the_operator())
    supervisor = Supervisor(
        [part], logs=site.folder("logs"), mark=str(tmp_path), changed=lambda: None
    )
    await supervisor.start([part.name])
    yield f"http://127.0.0.1:{part.port}"
    await supervisor.stop()


async def have_a_night(product: Client) -> None:
    """Do what people do: buy, hesitate, come in, give back, guess a password."""
    club = await product.register("organization")
    guest = await product.register()
    type_id = await product.sell(club, await product.create_event(club))
    orders = [await product.buy(guest, type_id) for _ in range(3)]
    await product.checkout(guest, type_id)
    path = f"/tickets/{orders[0]['ticketIds'][0]}/verify"
    assert (await product.ticketing("PUT", path, headers=club.auth)).is_success
    path = f"/orders/{orders[1]['id']}/refund"
    assert (await product.ticketing("POST", path, headers=club.auth, json={})).is_success
    wrong = {"username": guest.username, "password": "a guess"}
    assert (await product.users("POST", "/login", json=wrong)).status_code == 401


async def test_every_query_finds_something(product: Client, prometheus_url: str) -> None:
    await have_a_night(product)
    empty = {name: FALLBACK.sub("and on () ", query) for name, query in queries()}
    assert len(empty) > len(QUERIES)

    async def all_found() -> bool:
        for name, query in list(empty.items()):
            asked = {"query": query}
            answer = await product.http.get(f"{prometheus_url}/api/v1/query", params=asked)
            assert answer.status_code == 200, f"{name}: {answer.text}"
            if answer.json()["data"]["result"]:
                del empty[name]
        return not empty

    try:
        await eventually(all_found, seconds=TIMEOUT_SECONDS, every=1)
    except AssertionError:
        pytest.fail("\n".join(["nothing is found by:", *sorted(empty)]))
    watcher = HttpPrometheus(prometheus_url, "", product.http)

    async def is_judged() -> bool:
        """Groups of rules have intervals of their own, and no health before the first is over."""
        return (await watcher.alerts())[1]

    await eventually(is_judged, seconds=TIMEOUT_SECONDS, every=1)
    night = await SaleNights(watcher=watcher, consoles={}).look()
    assert night.state != "unknown", night
    assert all(values[-1] is not None for values in night.graphs.values())
