"""End-to-end tests for OpenTelemetry traces, as received by a collector."""

import asyncio
import json
import os
import secrets
import signal
import subprocess
import sys
import time
import uuid
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path
from typing import Any

import httpx
import pytest

from client import PASSWORD, Client, eventually
from local import ports
from servers import Servers
from services import catalogue
from services.kit import tracing
from stand_ins.trace_collector import Collector, RecordedSpan, collecting

ROOT = Path(__file__).parents[2]
BUILD_ALL = """
import sys
from services import catalogue
from services.kit import tracing
from services.kit.runtime import logs
from services.kit.runtime.settings import load
# The Redis client imports OpenTelemetry even when tracing is disabled.
for name in set(catalogue.CONTEXTS) - {"notifications"}:
    app = catalogue.app_module(name)
    app.build(load(app.Settings, catalogue.EXAMPLE_ENVIRONMENT))
logs.configure(service="x")
# Litestar itself imports OpenTelemetry's attribute names, so those are not counted.
parts = tuple(f"opentelemetry.{name}" for name in ("sdk", "trace", "exporter", "context"))
print(sum(name.startswith(parts) for name in sys.modules))
"""


class Traced:
    """Runs services with tracing enabled, and gives access to their spans and logs."""

    def __init__(self, collector: Collector, folder: Path) -> None:
        self.collector = collector
        self.folder = folder
        self.urls: dict[str, str] = {}
        self.http = httpx.AsyncClient(timeout=30)

    def lines(self, service: str) -> list[dict[str, Any]]:
        text = (self.folder / service).read_text()
        return [json.loads(line) for line in text.splitlines()]

    async def spans(self, trace: str, *wanted: tuple[str, str]) -> list[RecordedSpan]:
        """Wait until a trace has spans of the given (service, kind) pairs, and return its spans."""

        async def complete() -> list[RecordedSpan]:
            recorded = self.collector.of(trace)
            return (
                recorded if {(span.service, span.kind) for span in recorded} >= set(wanted) else []
            )

        recorded: list[RecordedSpan] = await eventually(complete)
        return recorded

    @asynccontextmanager
    async def serving(self, name: str, environment: dict[str, str]) -> AsyncIterator[Any]:
        """Run a service and yield its process."""
        self.urls[name] = f"http://127.0.0.1:{environment['PORT']}"
        with (self.folder / name).open("wb") as out:
            process = await asyncio.create_subprocess_exec(
                *(sys.executable, "-m", "services", "run", name),
                cwd=ROOT,
                env={**os.environ, **environment},
                stdout=out,
            )
        try:
            await eventually(lambda: self._ready(name), seconds=40)
            yield process
        finally:
            if process.returncode is None:
                process.send_signal(signal.SIGTERM)
            async with asyncio.timeout(20):
                await process.wait()

    async def _ready(self, name: str) -> bool:
        try:
            return (await self.http.get(f"{self.urls[name]}/health/ready")).is_success
        except httpx.HTTPError:
            return False


async def environment(
    servers: Servers, name: str, vhost: str, mongo_url: str, receiver: str
) -> dict[str, str]:
    """Declare a service's queues in the test vhost, and return the service's environment."""
    vhost_name = vhost.rpartition("/")[2]
    queues = [queue_spec for queue_spec in catalogue.queues() if queue_spec.owner == name]
    body = {"durable": True, "arguments": {"x-queue-type": "quorum"}}
    async with await servers.rabbitmq() as admin:
        for queue in queues:
            for partition in queue.physical_names:
                (await admin.put(f"queues/{vhost_name}/{partition}", json=body)).raise_for_status()
            for event in queue.messages:
                binding = {"routing_key": event.routing_key}
                await admin.post(f"bindings/{vhost_name}/e/eventonight/q/{partition}", json=binding)
    return {
        **servers.environment(name),
        "LOG_EVERY": "1",
        "PORT": str(ports.free_ports()[name]),
        "AMQP_URL": vhost,
        "MONGO_URL": mongo_url.replace("?", f"_{name}?"),
        "OTEL_EXPORTER_OTLP_ENDPOINT": receiver,
        "OTEL_BSP_SCHEDULE_DELAY": "200",
    }


@pytest.fixture
async def traced(tmp_path: Path) -> AsyncIterator[Traced]:
    async with collecting() as collector:
        services = Traced(collector, tmp_path)
        async with services.http:
            yield services


def traceparent(*, sampled: bool) -> tuple[str, str]:
    trace = secrets.token_hex(16)
    return trace, f"00-{trace}-{secrets.token_hex(8)}-0{int(sampled)}"


async def test_registration_produces_one_trace_across_services(
    product: Client, traced: Traced, vhost: str, mongo_url: str
) -> None:
    servers = product.servers
    trace, header = traceparent(sampled=True)
    async with AsyncExitStack() as stack:
        for name in ("users", "events"):
            env = await environment(servers, name, vhost, mongo_url, traced.collector.url)
            await stack.enter_async_context(traced.serving(name, env))
        name = uuid.uuid4().hex
        registration = {"username": name, "email": f"{name}@example.com", "password": PASSWORD}
        response = await traced.http.post(
            f"{traced.urls['users']}/register",
            json={**registration, "role": "organization"},
            headers={"traceparent": header},
        )
        assert response.status_code == 201
        accepted = {"Accept": "application/openmetrics-text;version=1.0.0"}
        scraped = await traced.http.get(f"{traced.urls['users']}/metrics", headers=accepted)
        assert scraped.headers["Content-Type"].startswith("application/openmetrics-text")
        assert f'# {{trace_id="{trace}"}}' in scraped.text
        spans = await traced.spans(
            trace,
            ("users", "server"),
            ("users", "client"),
            ("users", "producer"),
            ("users", "consumer"),
            ("events", "consumer"),
            ("events", "client"),
        )
    (server,) = [span for span in spans if span.kind == "server"]
    assert (server.name, server.attributes["http.response.status_code"]) == ("POST /register", 201)
    assert server.parent == header.split("-")[2]
    calls = [span for span in spans if span.attributes.get("server.port")]
    assert {span.attributes["server.port"] for span in calls} == {
        servers.setup.paths.ports["keycloak"]
    }
    assert any(span.attributes["url.path"].endswith("/token") for span in calls)
    stored = [
        span.name
        for span in spans
        if span.parent == server.id and "db.namespace" in span.attributes
    ]
    assert {"insert profiles", "insert outbox", "commitTransaction"} <= set(stored)
    (sent,) = [span for span in spans if span.kind == "producer"]
    assert sent.parent == server.id
    consumed = {span.service: span for span in spans if span.kind == "consumer"}
    assert {span.parent for span in consumed.values()} == {sent.id}
    assert {span.attributes["eventonight.outcome"] for span in consumed.values()} == {"done"}
    writes = [span for span in spans if span.name == "findAndModify profiles"]
    assert {span.parent for span in writes if span.service == "events"} == {consumed["events"].id}
    assert not [span for span in spans if span.failed]
    request = [line for line in traced.lines("users") if line.get("route") == "/register"]
    assert [(line["trace_id"], line["span_id"]) for line in request] == [(trace, server.id)]


async def test_unsampled_requests_and_health_probes_are_not_traced(
    product: Client, traced: Traced, vhost: str, mongo_url: str
) -> None:
    env = await environment(product.servers, "events", vhost, mongo_url, traced.collector.url)
    async with traced.serving("events", env):
        url = traced.urls["events"]
        unsampled, unsampled_header = traceparent(sampled=False)
        await traced.http.get(f"{url}/search", headers={"traceparent": unsampled_header})
        for path in ("/health", "/health/live", "/health/ready", "/health/serving", "/metrics"):
            await traced.http.get(
                f"{url}{path}", headers={"traceparent": traceparent(sampled=True)[1]}
            )
        await traced.http.get(f"{url}/search", headers={"traceparent": "00-garbage"})
        last, header = traceparent(sampled=True)
        await traced.http.get(f"{url}/nothing", headers={"traceparent": header})
        await traced.spans(last, ("events", "server"), ("events", "client"))
        servers = [span for span in traced.collector.spans if span.kind == "server"]
        assert [span.name for span in servers] == ["GET /search", "GET /{event_id}"]
        assert not traced.collector.of(unsampled)
        assert not [
            span for span in traced.collector.spans if span.kind == "client" and not span.parent
        ]
    searched = [line for line in traced.lines("events") if line.get("route") == "/search"]
    assert searched[0]["trace_id"] == unsampled


@pytest.mark.parametrize("kind", ["refuses", "hangs"])
async def test_unavailable_collector_blocks_neither_requests_nor_shutdown(
    product: Client, traced: Traced, vhost: str, mongo_url: str, kind: str
) -> None:
    async def hang(reader: asyncio.StreamReader, _: asyncio.StreamWriter) -> None:
        await reader.read()

    hung_server = await asyncio.start_server(hang, "127.0.0.1", 0)
    port = hung_server.sockets[0].getsockname()[1] if kind == "hangs" else 1
    env = await environment(product.servers, "events", vhost, mongo_url, f"http://127.0.0.1:{port}")
    env |= {"OTEL_BSP_MAX_QUEUE_SIZE": "20", "OTEL_BSP_MAX_EXPORT_BATCH_SIZE": "10"}
    async with hung_server, traced.serving("events", env) as process:
        for _ in range(100):
            response = await traced.http.get(f"{traced.urls['events']}/search", timeout=5)
            assert response.status_code == 200
        process.send_signal(signal.SIGTERM)
        started = time.monotonic()
        async with asyncio.timeout(15):
            assert await process.wait() == 0
        assert time.monotonic() - started < 10
        hung_server.close()


RECEIVER = {"OTEL_EXPORTER_OTLP_ENDPOINT": "http://127.0.0.1:1"}


@pytest.mark.parametrize(("variables", "loaded"), [({}, False), (RECEIVER, True)])
def test_opentelemetry_is_imported_only_when_tracing_is_enabled(
    variables: dict[str, str], *, loaded: bool
) -> None:
    result = subprocess.run(
        [sys.executable, "-c", BUILD_ALL],
        cwd=ROOT,
        env={**os.environ, **variables},
        capture_output=True,
        text=True,
        timeout=60,
        check=True,
    )
    assert bool(int(result.stdout)) is loaded


@pytest.mark.parametrize(
    ("variables", "on"),
    [
        ({}, False),
        ({"OTEL_EXPORTER_OTLP_ENDPOINT": ""}, False),
        (RECEIVER | {"OTEL_SDK_DISABLED": "true"}, False),
        (RECEIVER | {"OTEL_TRACES_EXPORTER": "none"}, False),
        (RECEIVER, True),
        ({"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT": "http://127.0.0.1:1/v1/traces"}, True),
    ],
)
def test_standard_otel_variables_enable_and_disable_tracing(
    monkeypatch: pytest.MonkeyPatch, variables: dict[str, str], *, on: bool
) -> None:
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    assert tracing.is_enabled() is on
