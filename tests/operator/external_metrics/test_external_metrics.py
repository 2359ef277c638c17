"""Tests for the external metrics API that need no cluster: formats, values and authentication."""

import asyncio
import datetime as dt
import ssl
from collections.abc import AsyncIterator, Mapping
from pathlib import Path
from typing import Any, cast
from unittest.mock import AsyncMock

import httpx
import pytest

from cluster.resource_samples import DOCUMENT
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.external_metrics import api, certificate
from eventonight_operator.external_metrics.front_proxy import FrontProxy
from eventonight_operator.external_metrics.pods import PodMetrics, PodSample, sum_metric
from eventonight_operator.external_metrics.rates import MAX_SECONDS, Rates
from eventonight_operator.external_metrics.reader import MetricReader, NoMetricError, Value, Values
from eventonight_operator.external_metrics.server import MetricsServer, TlsSettings, serving_metrics
from eventonight_operator.kube.client import Kube
from eventonight_operator.spec import external_metric_names
from servers import free_port
from stand_ins.authority import CertificateAuthority

HOST = "eventonight-operator.ns.svc"


def test_label_selector_supports_only_equality() -> None:
    assert api.parse_selector("service=chat,installation==etn") == {
        "service": "chat",
        "installation": "etn",
    }
    assert api.parse_selector("") == {}
    for selector in ("service!=chat", "service in (chat)", "service"):
        with pytest.raises(ValueError, match="expected label=value"):
            api.parse_selector(selector)


@pytest.mark.parametrize(("amount", "text"), [(0, "0"), (20_000, "20000"), (1.25, "1250m")])
def test_quantity_is_formatted_as_integer_or_milli_units(amount: float, text: str) -> None:
    assert api.quantity(amount) == text


def test_sum_metric_adds_all_series_and_returns_none_if_absent() -> None:
    exposition = '# HELP a_b x\na_b{c="1"} 2.0\na_b{c="2"} 3.0\na_b_total 7.0\n'
    assert (sum_metric(exposition, "a_b"), sum_metric(exposition, "a_b_total")) == (5, 7)
    assert sum_metric(exposition, "a") is None


def test_rate_covers_last_minute_and_is_unknown_on_first_sample() -> None:
    rates = Rates()
    old = 10_000.0
    assert rates.add_sample("a", 500, now=0, age=old) is None
    assert rates.add_sample("a", 530, now=15, age=old) == (2, 15)
    assert rates.add_sample("a", 530, now=30, age=old) == (1, 30)
    last = rates.add_sample("a", 530, now=15 + MAX_SECONDS, age=old)
    assert last is not None
    assert last.per_second == 0
    # After a long gap between samples, the rate is unknown again.
    assert rates.add_sample("a", 900, now=1_000, age=old) is None


def test_rate_of_new_process_assumes_counter_started_at_zero() -> None:
    rates = Rates()
    assert rates.add_sample("a", 40, now=100, age=20) == (2, 20)
    assert rates.add_sample("a", 10, now=115, age=10) == (1, 10), "the process restarted"
    assert rates.add_sample("b", 1, now=115, age=1) is None, "the process is too new for a rate"


def test_new_certificate_needs_no_renewal_and_invalid_one_counts_as_expired() -> None:
    generated = certificate.generate(HOST)
    now = dt.datetime.now(dt.UTC)
    assert certificate.expires_at(generated.certificate) > now + certificate.RENEW_BEFORE
    assert certificate.expires_at("") < now
    assert certificate.expires_at("no certificate") < now


class FakeSource:
    """A metric reader that serves only queue depth and fails while ``is_broken`` is set."""

    def __init__(self) -> None:
        self.is_broken = False

    async def read(self, metric: str, labels: Mapping[str, str]) -> Values:
        if self.is_broken:
            raise SystemFaultError("BrokerUnreachable", "the broker is unreachable")
        if metric != external_metric_names.QUEUE_DEPTH:
            raise NoMetricError(f"{metric}: unknown metric")
        return [Value({**labels, "queue": f"q.{index}"}, index) for index in range(2)]

    async def close(self) -> None:
        return


class FakeKube:
    """A Kubernetes client for a cluster without an external metrics APIService."""

    namespace = "ns"

    async def get(self, *_: str) -> None:
        return


class MetricsEndpoint:
    """TLS settings for the metrics server under test, and a mutual TLS client for it."""

    def __init__(self, folder: Path) -> None:
        self.authority = CertificateAuthority(folder / "front-proxy")
        self.source = FakeSource()
        self.server_certificate = certificate.generate(HOST)
        self.port = free_port()

    def tls(self) -> TlsSettings:
        return TlsSettings(
            self.server_certificate,
            FrontProxy(self.authority.pem, frozenset({"front-proxy-client"})),
        )

    def caller(self, name: str = "front-proxy-client") -> Path:
        return self.authority.certificate(name)

    async def get(self, path: str, caller: Path | None) -> httpx.Response:
        trusted = ssl.create_default_context(cadata=self.server_certificate.certificate)
        if caller is not None:
            trusted.load_cert_chain(caller)
        async with httpx.AsyncClient(verify=trusted, timeout=5) as http:
            url = f"https://127.0.0.1:{self.port}{path}"
            return await http.get(url, extensions={"sni_hostname": HOST})


@pytest.fixture
async def endpoint(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[MetricsEndpoint]:
    endpoint = MetricsEndpoint(tmp_path)

    async def load_tls(_: MetricsServer) -> TlsSettings:
        return endpoint.tls()

    monkeypatch.setattr(MetricsServer, "_load_tls", load_tls)
    monkeypatch.setattr("eventonight_operator.external_metrics.server.POLL_SECONDS", 0.05)
    monkeypatch.setattr(
        "eventonight_operator.external_metrics.server.MetricReader", lambda _: endpoint.source
    )
    kube = cast("Kube", FakeKube())
    server = MetricsServer(cast("Any", None), kube, ("127.0.0.1", endpoint.port), lambda: False)
    async with serving_metrics(server):
        await until_served(endpoint)
        yield endpoint


async def until_served(endpoint: MetricsEndpoint) -> None:
    """Wait until the newest certificate is in use."""
    async with asyncio.timeout(10):
        while True:
            try:
                await endpoint.get(api.ROOT, endpoint.caller())
            except httpx.HTTPError:
                await asyncio.sleep(0.02)
            else:
                return


async def test_metrics_api_serves_discovery_and_values(endpoint: MetricsEndpoint) -> None:
    listed = (await endpoint.get(api.ROOT, endpoint.caller())).json()
    assert listed["groupVersion"] == "external.metrics.k8s.io/v1beta1"
    assert [source["name"] for source in listed["resources"]] == list(external_metric_names.METRICS)
    path = (
        f"{api.ROOT}/namespaces/ns/{external_metric_names.QUEUE_DEPTH}?labelSelector=service%3Dchat"
    )
    body = (await endpoint.get(path, endpoint.caller())).json()
    assert body["kind"] == "ExternalMetricValueList"
    assert [item["value"] for item in body["items"]] == ["0", "1"]
    assert body["items"][1]["metricLabels"] == {"service": "chat", "queue": "q.1"}


@pytest.mark.parametrize(
    ("path", "status", "message"),
    [
        (
            f"elsewhere/{external_metric_names.QUEUE_DEPTH}",
            404,
            "only served for namespace ns",
        ),
        ("ns/luck", 404, "unknown metric"),
        (
            f"ns/{external_metric_names.QUEUE_DEPTH}?labelSelector=a!%3Db",
            400,
            "expected label=value",
        ),
    ],
)
async def test_invalid_metric_request_returns_status_with_reason(
    endpoint: MetricsEndpoint, path: str, status: int, message: str
) -> None:
    response = await endpoint.get(f"{api.ROOT}/namespaces/{path}", endpoint.caller())
    body = response.json()
    assert (response.status_code, body["code"], body["kind"]) == (status, status, "Status")
    assert message in body["message"]


async def test_unreadable_metric_returns_503_instead_of_zero(endpoint: MetricsEndpoint) -> None:
    endpoint.source.is_broken = True
    path = f"{api.ROOT}/namespaces/ns/{external_metric_names.QUEUE_DEPTH}"
    response = await endpoint.get(path, endpoint.caller())
    assert response.status_code == 503
    assert response.json()["message"] == "the broker is unreachable"


async def test_metrics_api_accepts_only_front_proxy_certificate(
    endpoint: MetricsEndpoint, tmp_path: Path
) -> None:
    response = await endpoint.get(api.ROOT, endpoint.caller("somebody"))
    assert response.status_code == 401
    stranger = CertificateAuthority(tmp_path / "stranger").certificate("front-proxy-client")
    for caller in (None, stranger):
        with pytest.raises(httpx.HTTPError):
            await endpoint.get(api.ROOT, caller)


async def test_renewed_certificate_is_used_without_restart(endpoint: MetricsEndpoint) -> None:
    endpoint.server_certificate = certificate.generate(HOST)
    await until_served(endpoint)


async def test_concurrent_metric_requests_share_one_read() -> None:
    count = 0
    now = 0.0

    async def read() -> int:
        nonlocal count
        count += 1
        await asyncio.sleep(0)
        return count

    kube = cast("Kube", None)
    readings = MetricReader(kube, lambda: now)
    assert await asyncio.gather(*(readings._cached(("a",), read) for _ in range(3))) == [1, 1, 1]
    assert await readings._cached(("b",), read) == 2
    now = 10.0
    assert await readings._cached(("a",), read) == 3
    await readings.close()


async def test_email_backlog_does_not_grow_with_the_number_of_pods(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    samples = [PodSample("a", 900, age=60), PodSample("b", 1_000, age=60)]
    monkeypatch.setattr(PodMetrics, "sample", AsyncMock(return_value=samples))
    readings = MetricReader(AsyncMock(items=AsyncMock(return_value=[DOCUMENT])))
    (value,) = await readings.read(external_metric_names.EMAIL_BACKLOG, {})
    assert (value.labels["service"], value.amount) == ("notifications", 1_000)
