"""What is said of tonight's sale, by what Prometheus answers; no server runs."""

import asyncio
import re
from collections.abc import Callable, Mapping
from typing import Any

import httpx
import pytest

from fakes import Clock
from local.monitoring.prometheus import RULES
from services.sale_health import application, domain
from services.sale_health.application import SaleNights
from services.sale_health.domain import SaleNight
from services.sale_health.gateways import HttpPrometheus

NAMESPACE = "night"
SUMMARY = "it is broken"
PAGE = "https://git.example/docs/alerts/people.md#x"
Respond = Callable[[httpx.Request], httpx.Response]


def rule(name: str = "EvenToNightSaleFailing", *active: Mapping[str, Any], **more: str) -> Any:
    return {"name": name, "type": "alerting", "health": "ok", "alerts": active, **more}


def alert(name: str, *, state: str = "firing", severity: str = "critical", **labels: str) -> Any:
    told = {"alertname": name, "severity": severity, "namespace": NAMESPACE, **labels}
    active = {
        "labels": told,
        "annotations": {"summary": SUMMARY, "runbook_url": PAGE},
        "state": state,
        "activeAt": "2026-05-01T19:58:03.123456789Z",
    }
    return rule(name, active)


def prometheus(*rules: Any, sales: str = "3", seen: bool = True) -> Respond:
    """Return answers in Prometheus' own form: a value for each graph, sales of their own."""

    def respond(request: httpx.Request) -> httpx.Response:
        if request.url.path.endswith("/rules"):
            data: Any = {"groups": [{"name": "g", "rules": rules}]}
        else:
            asked = request.url.params
            assert f'namespace="{NAMESPACE}"' in asked["query"]
            value = sales if "order.confirmed" in asked["query"] else "40"
            values = [[int(asked["start"]), "NaN"], [int(asked["end"]), value]]
            data = {"resultType": "matrix", "result": [{"metric": {}, "values": values}] * seen}
        return httpx.Response(200, json={"status": "success", "data": data})

    return respond


async def look(respond: Respond) -> SaleNight:
    async with httpx.AsyncClient(transport=httpx.MockTransport(respond)) as client:
        watcher = HttpPrometheus("http://prometheus:9090/", NAMESPACE, client)
        return await SaleNights(watcher=watcher, consoles={}, clock=Clock()).look()


async def test_a_sale_without_alerts_is_healthy() -> None:
    found = await look(prometheus(rule()))
    assert (found.state, found.reason) == ("green", "selling")
    assert found.checked_at == "2026-05-01T20:00:00Z"
    assert found.graphs.keys() == domain.QUERIES.keys()
    assert found.graphs["stock"] == [None] * domain.STEPS + [40]


async def test_a_night_on_which_nobody_sells_is_healthy_too() -> None:
    found = await look(prometheus(rule(), sales="0"))
    assert (found.state, found.reason) == ("green", "quiet")


@pytest.mark.parametrize(
    ("firing", "state", "reason"),
    [
        (alert("EvenToNightServiceSlow", service="ticketing"), "amber", "slow"),
        (alert("EvenToNightServiceSlow", service="chat"), "amber", "troubled"),
        (alert("EvenToNightCertificateEnds", severity="warning"), "amber", "troubled"),
        (alert("EvenToNightDependencyDown", dependency="redis"), "amber", "troubled"),
        (alert("EvenToNightDependencyDown", dependency="mongodb"), "red", "failing"),
        (alert("EvenToNightDependencyDown", dependency="payments"), "red", "failing"),
        (alert("EvenToNightDependencyDown", dependency="rabbitmq"), "amber", "troubled"),
        (alert("EvenToNightServiceGone", service="users"), "red", "failing"),
        (alert("EvenToNightServiceGone", service="events"), "red", "failing"),
        (alert("EvenToNightGatewayGone"), "red", "failing"),
        (alert("EvenToNightPlacesDoNotAddUp"), "red", "miscounted"),
        (alert("EvenToNightMoneyDoesNotAddUp"), "red", "miscounted"),
        (alert("EvenToNightSaleFailing"), "red", "failing"),
        (alert("EvenToNightServiceGone", service="ticketing"), "red", "failing"),
        (
            alert("EvenToNightServiceGone", service="ticketing", state="pending"),
            "amber",
            "beginning",
        ),
    ],
)
async def test_an_alert_decides_by_what_it_is_about(firing: Any, state: str, reason: str) -> None:
    found = await look(prometheus(rule(), firing))
    assert (found.state, found.reason) == (state, reason)
    (shown,) = found.alerts
    assert (shown.summary, shown.page) == (SUMMARY, PAGE)
    assert shown.since == "2026-05-01T19:58:03.123Z"


@pytest.mark.parametrize(
    ("firing", "value", "state", "reason"),
    [
        (alert("EvenToNightSaleFailing", level="sale"), "0e+00", "amber", "recovered"),
        (alert("EvenToNightSaleFailing", level="sale"), "7e+00", "red", "failing"),
        (alert("EvenToNightGatewayGone"), "0e+00", "red", "failing"),
    ],
)
async def test_a_sale_goes_on_before_its_alert_ends(
    firing: Any, value: str, state: str, reason: str
) -> None:
    firing["alerts"][0]["value"] = value
    found = await look(prometheus(firing))
    assert (found.state, found.reason) == (state, reason)


async def test_the_worst_alert_counts_and_comes_first() -> None:
    slow = alert("EvenToNightServiceSlow", service="ticketing")
    late = alert("EvenToNightDeadLetters", severity="warning")
    stock = alert("EvenToNightPlacesDoNotAddUp")
    cache = alert("EvenToNightDependencyDown", dependency="redis")
    found = await look(prometheus(late, cache, slow, stock))
    assert (found.state, found.reason) == ("red", "miscounted")
    assert [one.name for one in found.alerts] == [one["name"] for one in (stock, slow, cache, late)]


@pytest.mark.parametrize(
    "other",
    [
        alert("KubeNodeNotReady"),
        alert("EvenToNightSaleFailing", namespace="another"),
        alert("EvenToNightDeadLetters", severity="warning", state="pending"),
    ],
    ids=["of the cluster", "of another installation", "not yet on"],
)
async def test_alerts_of_others_do_not_count(other: Any) -> None:
    found = await look(prometheus(rule(), other))
    assert (found.state, found.alerts) == ("green", [])


def silent(_: httpx.Request) -> httpx.Response:
    raise httpx.ConnectError("refused")


@pytest.mark.parametrize(
    ("respond", "reason"),
    [
        (silent, "silent"),
        (lambda _: httpx.Response(503, text="starting"), "silent"),
        (lambda _: httpx.Response(200, text="<html>"), "silent"),
        (lambda _: httpx.Response(200, json={"status": "success"}), "silent"),
        (prometheus(), "unseen"),
        (prometheus(rule(health="unknown")), "unseen"),
        (prometheus(rule(), seen=False), "unseen"),
    ],
    ids=["away", "starting", "another server", "no data", "no rules", "not judged", "no metrics"],
)
async def test_what_nobody_watches_is_never_green(respond: Respond, reason: str) -> None:
    found = await look(respond)
    assert (found.state, found.reason) == ("unknown", reason)


async def test_without_a_prometheus_nobody_watches() -> None:
    consoles = {"Grafana": "https://grafana.example/"}
    found = await SaleNights(watcher=None, consoles=consoles).look()
    assert (found.state, found.reason, found.consoles) == ("unknown", "notWatched", consoles)


async def test_a_prometheus_that_hangs_is_given_up(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(application, "ANSWER_SECONDS", 0.01)

    class Hanging:
        async def alerts(self) -> Any:
            await asyncio.Event().wait()

        async def graph(self, *_: object) -> Any:
            await asyncio.Event().wait()

    found = await SaleNights(watcher=Hanging(), consoles={}).look()
    assert (found.state, found.reason) == ("unknown", "silent")


def test_the_verdict_speaks_of_alerts_that_exist() -> None:
    text = "".join(path.read_text() for path in RULES.glob("*.yaml"))
    rules = set(re.findall(r"alert: (\w+)", text))
    assert domain.MEANINGS.keys() <= rules
