"""Tests of the sale health report with mocked Prometheus responses."""

import asyncio
import re
from collections.abc import Callable, Mapping
from typing import Any

import httpx
import pytest

from fakes import Clock
from local.components.prometheus import RULES
from services.frontend.application.sale_health import SaleHealthCheck
from services.frontend.domain import sale_health
from services.frontend.domain.sale_health import SaleHealth
from services.frontend.gateways.prometheus import HttpPrometheus

NAMESPACE = "night"
SUMMARY = "it is broken"
RUNBOOK_URL = "https://git.example/docs/alerts/slo.md#x"
Respond = Callable[[httpx.Request], httpx.Response]


def rule(name: str = "EvenToNightSaleFailing", *active: Mapping[str, Any], **more: str) -> Any:
    return {"name": name, "type": "alerting", "health": "ok", "alerts": active, **more}


def alert(name: str, *, state: str = "firing", severity: str = "critical", **labels: str) -> Any:
    all_labels = {"alertname": name, "severity": severity, "namespace": NAMESPACE, **labels}
    active = {
        "labels": all_labels,
        "annotations": {"summary": SUMMARY, "runbook_url": RUNBOOK_URL},
        "state": state,
        "activeAt": "2026-05-01T19:58:03.123456789Z",
    }
    return rule(name, active)


def prometheus(*rules: Any, sales: str = "3", journey: str = "1", seen: bool = True) -> Respond:
    """Return a mock Prometheus handler that serves the given rules and one value per graph."""

    def respond(request: httpx.Request) -> httpx.Response:
        if request.url.path.endswith("/rules"):
            data: Any = {"groups": [{"name": "g", "rules": rules}]}
        else:
            params = request.url.params
            assert f'namespace="{NAMESPACE}"' in params["query"]
            value = sales if "order.confirmed" in params["query"] else "40"
            value = journey if "Selling" in params["query"] else value
            values = [[int(params["start"]), "NaN"], [int(params["end"]), value]]
            data = {"resultType": "matrix", "result": [{"metric": {}, "values": values}] * seen}
        return httpx.Response(200, json={"status": "success", "data": data})

    return respond


async def get_report(respond: Respond) -> SaleHealth:
    async with httpx.AsyncClient(transport=httpx.MockTransport(respond)) as client:
        monitoring = HttpPrometheus("http://prometheus:9090/", NAMESPACE, client)
        return await SaleHealthCheck(monitoring=monitoring, consoles={}, clock=Clock()).report()


async def test_a_sale_without_alerts_is_healthy() -> None:
    report = await get_report(prometheus(rule()))
    assert (report.state, report.reason) == ("green", "selling")
    assert report.checked_at == "2026-05-01T20:00:00Z"
    assert report.graphs.keys() == sale_health.QUERIES.keys()
    assert report.graphs["stock"] == [None] * sale_health.STEPS + [40]


@pytest.mark.parametrize("alerts", [[], [alert("EvenToNightDeadLetters", severity="warning")]])
async def test_without_sale_or_journey_nothing_is_reported_as_working(alerts: list[Any]) -> None:
    report = await get_report(prometheus(rule(), *alerts, sales="0", journey="0"))
    assert (report.state, report.reason) == ("unknown", "unverified")
    assert (await get_report(prometheus(rule(), *alerts, journey="0"))).state != "unknown"


async def test_no_recent_sales_is_green_and_quiet() -> None:
    report = await get_report(prometheus(rule(), sales="0"))
    assert (report.state, report.reason) == ("green", "quiet")


@pytest.mark.parametrize(
    ("firing", "state", "reason"),
    [
        (alert("EvenToNightServiceSlow", service="ticketing"), "amber", "slow"),
        (alert("EvenToNightServiceSlow", service="chat"), "amber", "troubled"),
        (alert("EvenToNightCertificateExpiring", severity="warning"), "amber", "troubled"),
        (alert("EvenToNightDependencyDown", dependency="redis"), "amber", "troubled"),
        (alert("EvenToNightDependencyDown", dependency="mongodb"), "red", "failing"),
        (alert("EvenToNightDependencyDown", dependency="payments"), "red", "failing"),
        (alert("EvenToNightDependencyDown", dependency="rabbitmq"), "amber", "troubled"),
        (alert("EvenToNightServiceDown", service="users"), "red", "failing"),
        (alert("EvenToNightServiceDown", service="events"), "red", "failing"),
        (alert("EvenToNightGatewayDown"), "red", "failing"),
        (alert("EvenToNightJourneyFailing"), "red", "failing"),
        (alert("EvenToNightCheckoutsFailing"), "red", "failing"),
        (alert("EvenToNightStockMismatch"), "red", "miscounted"),
        (alert("EvenToNightLedgerMismatch"), "red", "miscounted"),
        (alert("EvenToNightSaleFailing"), "red", "failing"),
        (alert("EvenToNightServiceDown", service="ticketing"), "red", "failing"),
        (
            alert("EvenToNightServiceDown", service="ticketing", state="pending"),
            "amber",
            "beginning",
        ),
    ],
)
async def test_sale_health_depends_on_alert_name_and_labels(
    firing: Any, state: str, reason: str
) -> None:
    report = await get_report(prometheus(rule(), firing))
    assert (report.state, report.reason) == (state, reason)
    (reported,) = report.alerts
    assert (reported.summary, reported.page) == (SUMMARY, RUNBOOK_URL)
    assert reported.since == "2026-05-01T19:58:03.123Z"


@pytest.mark.parametrize(
    ("firing", "value", "state", "reason"),
    [
        (alert("EvenToNightSaleFailing", level="sale"), "0e+00", "amber", "recovered"),
        (alert("EvenToNightSaleFailing", level="sale"), "7e+00", "red", "failing"),
        (alert("EvenToNightGatewayDown"), "0e+00", "red", "failing"),
    ],
)
async def test_slo_alert_without_recent_errors_reports_recovered(
    firing: Any, value: str, state: str, reason: str
) -> None:
    firing["alerts"][0]["value"] = value
    report = await get_report(prometheus(firing))
    assert (report.state, report.reason) == (state, reason)


async def test_most_serious_alert_sets_state_and_is_listed_first() -> None:
    slow = alert("EvenToNightServiceSlow", service="ticketing")
    late = alert("EvenToNightDeadLetters", severity="warning")
    stock = alert("EvenToNightStockMismatch")
    cache = alert("EvenToNightDependencyDown", dependency="redis")
    report = await get_report(prometheus(late, cache, slow, stock))
    assert (report.state, report.reason) == ("red", "miscounted")
    assert [entry.name for entry in report.alerts] == [
        entry["name"] for entry in (stock, slow, cache, late)
    ]


@pytest.mark.parametrize(
    "other",
    [
        alert("KubeNodeNotReady"),
        alert("EvenToNightSaleFailing", namespace="another"),
        alert("EvenToNightDeadLetters", severity="warning", state="pending"),
    ],
    ids=["cluster alert", "other installation", "pending warning"],
)
async def test_unrelated_alerts_and_pending_warnings_are_ignored(other: Any) -> None:
    report = await get_report(prometheus(rule(), other))
    assert (report.state, report.alerts) == ("green", [])


def unreachable(_: httpx.Request) -> httpx.Response:
    raise httpx.ConnectError("refused")


@pytest.mark.parametrize(
    ("respond", "reason"),
    [
        (unreachable, "silent"),
        (lambda _: httpx.Response(503, text="starting"), "silent"),
        (lambda _: httpx.Response(200, text="<html>"), "silent"),
        (lambda _: httpx.Response(200, json={"status": "success"}), "silent"),
        (prometheus(), "unseen"),
        (prometheus(rule(health="unknown")), "unseen"),
        (prometheus(rule(), seen=False), "unseen"),
    ],
    ids=["down", "starting", "not Prometheus", "no data", "no rules", "bad rule", "no metrics"],
)
async def test_broken_monitoring_reports_unknown(respond: Respond, reason: str) -> None:
    report = await get_report(respond)
    assert (report.state, report.reason) == ("unknown", reason)


async def test_unconfigured_prometheus_reports_unknown() -> None:
    consoles = {"Grafana": "https://grafana.example/"}
    report = await SaleHealthCheck(monitoring=None, consoles=consoles).report()
    assert (report.state, report.reason, report.consoles) == ("unknown", "notWatched", consoles)


async def test_prometheus_timeout_reports_unknown(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("services.frontend.application.sale_health.TIMEOUT_SECONDS", 0.01)

    class Hanging:
        async def alerts(self) -> Any:
            await asyncio.Event().wait()

        async def graph(self, *_: object) -> Any:
            await asyncio.Event().wait()

    report = await SaleHealthCheck(monitoring=Hanging(), consoles={}).report()
    assert (report.state, report.reason) == ("unknown", "silent")


def test_mapped_alert_names_exist_in_alerting_rules() -> None:
    text = "".join(path.read_text() for path in RULES.glob("*.yaml"))
    rules = set(re.findall(r"alert: (\w+)", text))
    assert sale_health.ALERT_REASONS.keys() <= rules
