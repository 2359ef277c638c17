"""The external metrics API without a cluster: its documents, its values, who may ask."""

import asyncio
import datetime as dt
import ssl
from collections.abc import AsyncIterator, Mapping
from pathlib import Path
from typing import Any, cast

import httpx
import pytest

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.external_metrics import api, certificate
from eventonight_operator.external_metrics.front_proxy import FrontProxy
from eventonight_operator.external_metrics.pods import sum_metric
from eventonight_operator.external_metrics.rates import MAX_SECONDS, Rates
from eventonight_operator.external_metrics.reader import MetricReader, NoMetricError, Value, Values
from eventonight_operator.external_metrics.server import MetricsServer, TlsSettings, serving_metrics
from eventonight_operator.kube.client import Kube
from eventonight_operator.spec import external_metric_names
from servers import free_port
from stand_ins.authority import Authority

HOST = "eventonight-operator.ns.svc"


def test_a_selector_wants_equal_labels_and_nothing_else() -> None:
    assert api.parse_selector("service=chat,installation==etn") == {
        "service": "chat",
        "installation": "etn",
    }
    assert api.parse_selector("") == {}
    for selector in ("service!=chat", "service in (chat)", "service"):
        with pytest.raises(ValueError, match="expected label=value"):
            api.parse_selector(selector)


@pytest.mark.parametrize(("amount", "text"), [(0, "0"), (20_000, "20000"), (1.25, "1250m")])
def test_amounts_are_whole_or_in_thousandths(amount: float, text: str) -> None:
    assert api.quantity(amount) == text


def test_a_metric_of_a_page_is_summed_over_its_labels_and_is_missed_if_it_is_not_there() -> None:
    page = '# HELP a_b x\na_b{c="1"} 2.0\na_b{c="2"} 3.0\na_b_total 7.0\n'
    assert (sum_metric(page, "a_b"), sum_metric(page, "a_b_total")) == (5, 7)
    assert sum_metric(page, "a") is None


def test_a_rate_is_of_the_last_minute_and_unknown_at_first() -> None:
    rates = Rates()
    old = 10_000.0
    assert rates.of("a", 500, now=0, age=old) is None
    assert rates.of("a", 530, now=15, age=old) == (2, 15)
    assert rates.of("a", 530, now=30, age=old) == (1, 30)
    last = rates.of("a", 530, now=15 + MAX_SECONDS, age=old)
    assert last is not None
    assert last.per_second == 0
    # After a longer pause nothing is known again.
    assert rates.of("a", 900, now=1_000, age=old) is None


def test_a_young_process_began_with_nothing() -> None:
    rates = Rates()
    assert rates.of("a", 40, now=100, age=20) == (2, 20)
    assert rates.of("a", 10, now=115, age=10) == (1, 10), "it was started again"
    assert rates.of("b", 1, now=115, age=1) is None, "too soon to tell"


def test_the_certificate_is_of_the_service_and_ends() -> None:
    made = certificate.generate(HOST)
    now = dt.datetime.now(dt.UTC)
    assert certificate.expires_at(made.certificate) > now + certificate.RENEW_BEFORE
    assert certificate.expires_at("") < now
    assert certificate.expires_at("no certificate") < now


class FakeSource:
    """Knows one metric of one service; while it is broken, nothing can be read."""

    def __init__(self) -> None:
        self.is_broken = False

    async def of(self, metric: str, labels: Mapping[str, str]) -> Values:
        if self.is_broken:
            raise SystemFaultError("BrokerUnreachable", "the broker does not answer")
        if metric != external_metric_names.QUEUE_DEPTH:
            raise NoMetricError(f"{metric}: nothing here has it")
        return [Value({**labels, "queue": f"q.{index}"}, index) for index in range(2)]

    async def close(self) -> None:
        return


class FakeKube:
    """The API server of a cluster in which nobody serves external metrics."""

    namespace = "ns"

    async def get(self, *_: str) -> None:
        return


class Served:
    """The API behind TLS, and callers with certificates of an authority."""

    def __init__(self, folder: Path) -> None:
        self.authority = Authority(folder / "front-proxy")
        self.source = FakeSource()
        self.own = certificate.generate(HOST)
        self.port = free_port()

    def tls(self) -> TlsSettings:
        return TlsSettings(
            self.own, FrontProxy(self.authority.pem, frozenset({"front-proxy-client"}))
        )

    def caller(self, name: str = "front-proxy-client") -> Path:
        return self.authority.certificate(name)

    async def get(self, path: str, caller: Path | None) -> httpx.Response:
        trusted = ssl.create_default_context(cadata=self.own.certificate)
        if caller is not None:
            trusted.load_cert_chain(caller)
        async with httpx.AsyncClient(verify=trusted, timeout=5) as http:
            url = f"https://127.0.0.1:{self.port}{path}"
            return await http.get(url, extensions={"sni_hostname": HOST})


@pytest.fixture
async def served(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Served]:
    made = Served(tmp_path)

    async def look(_: MetricsServer) -> TlsSettings:
        return made.tls()

    monkeypatch.setattr(MetricsServer, "_load_tls", look)
    monkeypatch.setattr("eventonight_operator.external_metrics.server.POLL_SECONDS", 0.05)
    monkeypatch.setattr(
        "eventonight_operator.external_metrics.server.Readings", lambda _: made.source
    )
    kube = cast("Kube", FakeKube())
    server = MetricsServer(cast("Any", None), kube, ("127.0.0.1", made.port), lambda: False)
    async with serving_metrics(server):
        await until_served(made)
        yield made


async def until_served(served: Served) -> None:
    """Wait until the newest certificate is in use."""
    async with asyncio.timeout(10):
        while True:
            try:
                await served.get(api.ROOT, served.caller())
            except httpx.HTTPError:
                await asyncio.sleep(0.02)
            else:
                return


async def test_the_api_server_is_told_values_and_what_there_is(served: Served) -> None:
    listed = (await served.get(api.ROOT, served.caller())).json()
    assert listed["groupVersion"] == "external.metrics.k8s.io/v1beta1"
    assert [one["name"] for one in listed["resources"]] == list(external_metric_names.METRICS)
    path = (
        f"{api.ROOT}/namespaces/ns/{external_metric_names.QUEUE_DEPTH}?labelSelector=service%3Dchat"
    )
    found = (await served.get(path, served.caller())).json()
    assert found["kind"] == "ExternalMetricValueList"
    assert [one["value"] for one in found["items"]] == ["0", "1"]
    assert found["items"][1]["metricLabels"] == {"service": "chat", "queue": "q.1"}


@pytest.mark.parametrize(
    ("path", "status", "words"),
    [
        (
            f"elsewhere/{external_metric_names.QUEUE_DEPTH}",
            404,
            "only served for namespace ns",
        ),
        ("ns/luck", 404, "nothing here has it"),
        (
            f"ns/{external_metric_names.QUEUE_DEPTH}?labelSelector=a!%3Db",
            400,
            "expected label=value",
        ),
    ],
)
async def test_what_cannot_be_told_is_an_error_with_its_reason(
    served: Served, path: str, status: int, words: str
) -> None:
    response = await served.get(f"{api.ROOT}/namespaces/{path}", served.caller())
    found = response.json()
    assert (response.status_code, found["code"], found["kind"]) == (status, status, "Status")
    assert words in found["message"]


async def test_a_value_that_cannot_be_read_is_no_zero(served: Served) -> None:
    served.source.is_broken = True
    path = f"{api.ROOT}/namespaces/ns/{external_metric_names.QUEUE_DEPTH}"
    response = await served.get(path, served.caller())
    assert response.status_code == 503
    assert response.json()["message"] == "the broker does not answer"


async def test_nobody_but_the_api_server_is_answered(served: Served, tmp_path: Path) -> None:
    response = await served.get(api.ROOT, served.caller("somebody"))
    assert response.status_code == 401
    stranger = Authority(tmp_path / "stranger").certificate("front-proxy-client")
    for caller in (None, stranger):
        with pytest.raises(httpx.HTTPError):
            await served.get(api.ROOT, caller)


async def test_another_certificate_is_served_with_as_soon_as_it_is_there(served: Served) -> None:
    served.own = certificate.generate(HOST)
    await until_served(served)


async def test_who_asks_at_the_same_time_waits_for_one_reading() -> None:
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
