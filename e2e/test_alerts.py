"""Something is broken on purpose: a mail says in time what it is, and little else is alerted.

Alerts that wait for minutes are caused together, which also shows that none hides another.
"""

import asyncio
import contextlib
import json
import time
from collections.abc import AsyncIterator
from datetime import UTC, datetime
from typing import Any, NamedTuple

import httpx
import pytest

from e2e.cluster import Cluster, Object, Public, lasting, waited
from e2e.faults import QUEUE, Faults
from e2e.installation import OPERATOR, Installation
from e2e.measurements import Measurements
from e2e.test_resource import plugin
from local.monitoring.service_levels import LEVELS
from services.catalogue import SERVICES

pytestmark = pytest.mark.long

LEVEL_MINUTES = 6
# They end half an hour after their cause.
LINGERING = {"EvenToNightServiceRestarting", *(level.alert for level in LEVELS)}
WATCHERS = ("prometheus", "alertmanager")


class Alert(NamedTuple):
    """An alert's name without the product's, words of its mail, and how soon that has to come."""

    name: str
    words: str
    minutes: int = 2

    @property
    def rule(self) -> str:
        """Its whole name."""
        return f"EvenToNight{self.name}"


class OnCall:
    """Reads Prometheus and the caught mail through the API server, as the gateway may be away."""

    def __init__(self, etn: Installation, public: Public, measurements: Measurements) -> None:
        self._etn = etn
        self._cluster = etn.cluster
        self._public = public
        self._measurements = measurements

    def query(self, expression: str) -> list[Object]:
        """Return the labels of each series that a query finds."""
        found = self._get("prometheus", f"/api/v1/query?{httpx.QueryParams(query=expression)}")
        return [series["metric"] for series in found["data"]["result"]]

    def sees_every_part(self) -> None:
        """Wait until Prometheus does."""
        parts = {*SERVICES, "gateway", "rabbitmq", "keycloak", "s3", "alertmanager", OPERATOR}
        waited(lambda: {up["job"] for up in self.query("up == 1")} == parts, seconds=120, every=3)

    @contextlib.asynccontextmanager
    async def is_told(self, *alerts: Alert) -> AsyncIterator[Faults]:
        """Expect a mail of each alert for what the block breaks, and their end after the repair."""
        rules = {alert.rule for alert in alerts}
        if rules & LINGERING & self._active():
            self._forget()
        waited(lambda: not rules & self._active(), seconds=180, every=3)
        earlier = set(self._mails())
        since = datetime.now(UTC)
        async with Faults(self._etn, self._public) as faults:
            yield faults
            await self._mailed(set(alerts), earlier, faults)
            firing = self._firing(since)
            assert len(firing) <= len(alerts) + 1, firing
        waited(lambda: not (rules - LINGERING) & self._active(), seconds=300, every=3)

    async def _mailed(self, missing: set[Alert], earlier: set[str], faults: Faults) -> None:
        broken = time.monotonic()
        while missing:
            await asyncio.gather(asyncio.sleep(3), *(one() for one in faults.traffic))
            texts = [text for key, text in self._mails().items() if key not in earlier]
            took = time.monotonic() - broken
            for alert in sorted(missing):
                wanted = ("firing", alert.words, f".md#{alert.rule.lower()}")
                if any(all(word in text for word in wanted) for text in texts):
                    missing.remove(alert)
                    what = f"mail of {alert.name}, {alert.words}"
                    self._measurements.record(what, took, alert.minutes * 60)
            late = [alert for alert in missing if took > (alert.minutes + 2) * 60]
            assert not late, self._active()

    def _forget(self) -> None:
        """Begin without history, in which earlier tests have used up a service level."""
        for name in WATCHERS:
            self._cluster.kubectl("scale", f"statefulset/{name}", "--replicas=0")
            self._cluster.kubectl("delete", "persistentvolumeclaim", f"data-{name}-0")
        for name in WATCHERS:
            self._cluster.kubectl("scale", f"statefulset/{name}", "--replicas=1")
        for name in WATCHERS:
            self._cluster.kubectl("rollout", "status", f"statefulset/{name}", seconds=180)
        self.sees_every_part()

    def _get(self, service: str, path: str) -> Any:
        base = f"/api/v1/namespaces/{self._cluster.namespace}/services/{service}:http/proxy"
        return json.loads(self._cluster.kubectl("get", "--raw", base + path))

    def _active(self) -> set[str]:
        return {alert["alertname"] for alert in self.query("ALERTS")}

    def _firing(self, since: datetime) -> list[Object]:
        return [
            alert["labels"]
            for alert in self._get("prometheus", "/api/v1/alerts")["data"]["alerts"]
            if alert["state"] == "firing" and datetime.fromisoformat(alert["activeAt"]) > since
        ]

    def _mails(self) -> dict[str, str]:
        mails = self._get("portal", "/mail/api?to=on-call&limit=20")
        return {mail["id"]: mail["text"] for mail in mails}


@pytest.fixture
def on_call(etn: Installation, public: Public, measurements: Measurements) -> OnCall:
    """Who gets the alerts, once Prometheus sees every part."""
    if etn.cluster.find("statefulset", "prometheus") is None:
        pytest.fail("the cluster has no Prometheus: run make kind-up monitoring=1")
    person = OnCall(etn, public, measurements)
    person.sees_every_part()
    return person


@pytest.mark.usefixtures("on_call")
def test_tonight_is_judged_by_the_installations_own_prometheus(cluster: Cluster) -> None:
    _, said = plugin(cluster, "status", "--tonight")
    assert said.startswith(("● green", "● amber", "● red")), said


@pytest.mark.parametrize(
    ("workload", "alert"),
    [
        pytest.param(*row, id=row[0])
        for row in (
            [
                ("deployment/chat", Alert("ServiceGone", "chat was there")),
                ("deployment/gateway", Alert("GatewayGone", "the gateway")),
                (f"deployment/{OPERATOR}", Alert("OperatorAbsent", "no operator")),
                ("deployment/keycloak", Alert("DependencyDown", "keycloak is not")),
                ("statefulset/rabbitmq", Alert("DependencyDown", "rabbitmq is not")),
                ("statefulset/mongodb", Alert("DependencyDown", "mongodb is not")),
            ]
        )
    ],
)
async def test_a_part_that_is_gone_is_named(on_call: OnCall, workload: str, alert: Alert) -> None:
    async with on_call.is_told(alert) as faults:
        faults.pause_operator()
        faults.stop(workload)


async def test_an_outbox_that_is_stuck_is_named(on_call: OnCall) -> None:
    async with on_call.is_told(Alert("MessagesNotPublished", "users has")) as faults:
        faults.pause_operator()
        await faults.block_outbox()


async def test_a_poisoned_queue_is_named(on_call: OnCall) -> None:
    async with on_call.is_told(Alert("DeadLetters", "chat_queue")) as faults:
        faults.poison("chat_queue")


async def test_a_broker_without_disk_is_named(on_call: OnCall) -> None:
    async with on_call.is_told(Alert("BrokerDiskShort", "want of disk")) as faults:
        faults.fill_broker_disk()


async def test_disks_that_fill_are_named(cluster: Cluster, on_call: OnCall) -> None:
    if not cluster.context.startswith("kind-"):
        pytest.fail("this test replaces disks, which needs a kind cluster")
    if on_call.query("eventonight_database_disk_free_ratio < 0.16"):
        pytest.fail("the machine's own disk is nearly full: these alerts would not end")
    async with on_call.is_told(
        Alert("VolumeFilling", "data-s3-0"), Alert("DatabaseDiskFilling", "database")
    ) as faults:
        faults.pause_operator()
        for fill in [faults.small_disk("s3"), faults.small_disk("mongodb")]:
            fill()


async def test_who_cannot_sign_in_or_has_to_wait_is_told_of(on_call: OnCall) -> None:
    async with on_call.is_told(
        Alert("DependencyDown", "keycloak is not"),
        Alert("SignInFailing", "cannot sign in", LEVEL_MINUTES),
        Alert("ServiceSlow", "notifications takes", LEVEL_MINUTES),
    ) as faults:
        await faults.keep_signing_in()
        await faults.stall_database()
        faults.stop("deployment/keycloak")


async def test_pictures_that_cannot_be_had_are_told_of(on_call: OnCall) -> None:
    async with on_call.is_told(
        Alert("DependencyDown", "is not usable"),
        Alert("ServiceFailing", "media fails", LEVEL_MINUTES),
    ) as faults:
        faults.stop("statefulset/s3")
        faults.keep_reading("media", "/events/e2e/poster.jpg")


async def test_requests_and_mails_that_miss_a_service_are_told_of(on_call: OnCall) -> None:
    async with on_call.is_told(
        Alert("ServiceGone", "users was there"),
        Alert("GatewayFailing", "from outside", LEVEL_MINUTES),
        Alert("NewsNotSent", "by mail", LEVEL_MINUTES),
    ) as faults:
        await faults.keep_mail_due()
        faults.pause_operator()
        faults.stop("deployment/users")
        for number in range(10):
            faults.keep_reading("users", f"/{number}")


async def test_all_that_ails_a_sale_is_named_while_the_operator_is_stuck(on_call: OnCall) -> None:
    async with on_call.is_told(
        Alert("CertificateEnds", "wallet", 7),
        Alert("OperatorStuck", "not finished", 9),
        Alert("PlacesDoNotAddUp", "capacity", 4),
        Alert("MoneyDoesNotAddUp", "was paid", 4),
        Alert("DependencyDown", "payments is not"),
        Alert("SaleFailing", "cannot buy", LEVEL_MINUTES),
        Alert("HoldsOverdue", "holds are over", 7),
    ) as faults:
        faults.age_certificate()
        faults.forbid_operator()
        await faults.miscount_sale()
        await faults.lose_provider()


async def test_what_fails_in_silence_is_named_and_then_what_came_late(on_call: OnCall) -> None:
    async with (
        on_call.is_told(
            Alert("DeliverySlow", "interactions learns", LEVEL_MINUTES),
            Alert("ServiceRestarting", "chat ends"),
        ),
        on_call.is_told(
            Alert("ConsumerBehind", QUEUE, 12),
            Alert("ConsumerStuck", QUEUE, 17),
            Alert("ReadyUnknown", "nobody knows", 12),
            Alert("ScrapeFailing", "rabbitmq at", 7),
            Alert("SaleUnchecked", "nobody counts", 12),
        ) as faults,
    ):
        await faults.block_consumer()
        faults.pause_operator()
        faults.stop_broker_metrics()
        faults.corrupt_ledger()
        for _ in range(4):  # one may fall between two scrapes
            faults.crash("chat")


async def test_a_primary_that_stays_away_is_named(etn: Installation, on_call: OnCall) -> None:
    async with on_call.is_told(
        Alert("MemberMissing", "mongodb"),
        Alert("QuorumCritical", "mongodb stops", 7),
        Alert("NotReady", "is not ready", 12),
    ) as faults:
        faults.lose_primary()
        etn.change("services/0/replicas", 2, "add")  # for which there is no node either


async def test_parts_that_run_and_are_not_reached_are_named(on_call: OnCall) -> None:
    async with on_call.is_told(
        Alert("GatewayGone", "the way to it"), Alert("DependencyDown", "keycloak is not")
    ) as faults:
        faults.misroute("gateway")
        faults.misroute("keycloak")


def test_half_an_hour_of_rest_begins_no_alert(on_call: OnCall) -> None:
    """What earlier tests did to service levels may last; on a fresh cluster there is nothing."""
    earlier = on_call.query("group without (alertstate) (ALERTS)")

    def is_silent() -> bool:
        return all(one in earlier for one in on_call.query("group without (alertstate) (ALERTS)"))

    lasting(is_silent, seconds=1_800, every=15)
