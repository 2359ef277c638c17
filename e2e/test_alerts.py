"""Inject faults and check that the right alert emails arrive in time, with few other alerts.

Alerts with long pending periods are triggered together, which also shows that none inhibits
another.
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

from deploy_config.service_levels import LEVELS
from e2e.cluster import Cluster, GatewayClient, Object, assert_stays_true, wait_until
from e2e.faults import QUEUE, Faults
from e2e.installation import OPERATOR, Installation
from e2e.measurements import Measurements
from e2e.test_resource import plugin
from services.catalogue import SERVICES

pytestmark = pytest.mark.long

SLO_MINUTES = 6
# These alerts keep firing for 30 minutes after the fault is repaired.
LINGERING = {"EvenToNightServiceRestarting", *(level.alert for level in LEVELS)}
# These alerts report the effect of almost any fault, so they are never unexpected.
SYMPTOMS = {"EvenToNightJourneyFailing", "EvenToNightCheckoutsFailing", "EvenToNightJobCrashing"}
MONITORING_COMPONENTS = ("prometheus", "alertmanager")


class Alert(NamedTuple):
    """An expected alert: its unprefixed name, a text in its email, and its target delay."""

    name: str
    text: str
    minutes: int = 2

    @property
    def rule(self) -> str:
        """The full name of the alerting rule."""
        return f"EvenToNight{self.name}"


class OnCall:
    """Reads alerts and emails through the API server proxy, because the gateway may be down."""

    def __init__(
        self, etn: Installation, public: GatewayClient, measurements: Measurements
    ) -> None:
        self._etn = etn
        self._cluster = etn.cluster
        self._public = public
        self._measurements = measurements

    def query(self, expression: str) -> list[Object]:
        """Return the labels of each series that a query finds."""
        result = self._get("prometheus", f"/api/v1/query?{httpx.QueryParams(query=expression)}")
        return [series["metric"] for series in result["data"]["result"]]

    def wait_for_targets(self) -> None:
        """Wait until Prometheus scrapes every component successfully."""
        components = {*SERVICES, "gateway", "rabbitmq", "keycloak", "s3", "alertmanager", OPERATOR}
        wait_until(
            lambda: {up["job"] for up in self.query("up == 1")} == components, seconds=120, every=3
        )

    @contextlib.asynccontextmanager
    async def expect_alerts(self, *alerts: Alert) -> AsyncIterator[Faults]:
        """Expect an email for each alert, then revert the faults and wait for resolution."""
        rules = {alert.rule for alert in alerts}
        if rules & LINGERING & self._active():
            self._reset_history()
        wait_until(lambda: not rules & self._active(), seconds=180, every=3)
        earlier = set(self._mails())
        since = datetime.now(UTC)
        async with Faults(self._etn, self._public) as faults:
            yield faults
            await self._wait_for_emails(set(alerts), earlier, faults)
            firing = [
                labels for labels in self._firing(since) if labels["alertname"] not in SYMPTOMS
            ]
            assert len(firing) <= len(alerts) + 1, firing
        wait_until(lambda: not (rules - LINGERING) & self._active(), seconds=300, every=3)

    async def _wait_for_emails(
        self, missing: set[Alert], earlier: set[str], faults: Faults
    ) -> None:
        started = time.monotonic()
        while missing:
            await asyncio.gather(
                asyncio.sleep(3), *(send_request() for send_request in faults.traffic)
            )
            texts = [text for key, text in self._mails().items() if key not in earlier]
            elapsed = time.monotonic() - started
            for alert in sorted(missing):
                fragments = ("firing", alert.text, f".md#{alert.rule.lower()}")
                if any(all(word in text for word in fragments) for text in texts):
                    missing.remove(alert)
                    label = f"mail of {alert.name}, {alert.text}"
                    self._measurements.record(label, elapsed, alert.minutes * 60)
            late = [alert for alert in missing if elapsed > (alert.minutes + 2) * 60]
            assert not late, self._active()

    def _reset_history(self) -> None:
        """Delete the monitoring history, in which earlier tests have used up error budgets."""
        for name in MONITORING_COMPONENTS:
            self._cluster.kubectl("scale", f"statefulset/{name}", "--replicas=0")
            self._cluster.kubectl("delete", "persistentvolumeclaim", f"data-{name}-0")
        for name in MONITORING_COMPONENTS:
            self._cluster.kubectl("scale", f"statefulset/{name}", "--replicas=1")
        for name in MONITORING_COMPONENTS:
            self._cluster.kubectl("rollout", "status", f"statefulset/{name}", seconds=180)
        self.wait_for_targets()

    def _get(self, service: str, path: str) -> Any:
        base = f"/api/v1/namespaces/{self._cluster.namespace}/services/{service}:http/proxy"
        return json.loads(self._cluster.kubectl("get", "--raw", base + path))

    def _active(self) -> set[str]:
        return {alert["alertname"] for alert in self.query("ALERTS")}

    def _firing(self, since: datetime) -> list[Object]:
        return [
            alert["labels"]
            for alert in self._get("prometheus", "/api/v1/alerts")["data"]["alerts"]
            if alert["state"] == "firing"
            and datetime.fromisoformat(alert["activeAt"]) > since
            and alert["labels"]["alertname"] != "Watchdog"
        ]

    def _mails(self) -> dict[str, str]:
        mails = self._get("portal", "/mail/api?to=on-call&limit=20")
        return {mail["id"]: mail["text"] for mail in mails}


@pytest.fixture
def on_call(etn: Installation, public: GatewayClient, measurements: Measurements) -> OnCall:
    """An alert observer, returned once Prometheus scrapes every component."""
    if etn.cluster.find("statefulset", "prometheus") is None:
        pytest.fail("the cluster has no Prometheus: run make kind-up monitoring=1")
    observer = OnCall(etn, public, measurements)
    observer.wait_for_targets()
    return observer


def test_fresh_install_raises_no_alert(on_call: OnCall) -> None:
    # Ignore alerts about the host: its free disk space, and its speed while demo data is loaded.
    other_alerts = 'severity!="none",alertname!~".*(Filling|Slow)"'
    fired = f'max_over_time(ALERTS{{alertstate="firing",{other_alerts}}}[1h])'
    time.sleep(90)  # The last requests of the seed Job must be scraped and evaluated.
    assert on_call.query(fired) == []
    assert on_call.query('ALERTS{alertname="Watchdog",alertstate="firing"}')


@pytest.mark.usefixtures("on_call")
def test_status_tonight_uses_bundled_prometheus(cluster: Cluster) -> None:
    def has_state() -> bool:
        _, output = plugin(cluster, "status", "--tonight")
        return output.startswith(("● green", "● amber", "● red"))

    # The state is unknown until Prometheus has seen the journey pass.
    wait_until(has_state, seconds=120, every=5)


@pytest.mark.parametrize(
    ("workload", "alert"),
    [
        pytest.param(*row, id=row[0])
        for row in (
            [
                ("deployment/chat", Alert("ServiceDown", "chat is down")),
                ("deployment/gateway", Alert("GatewayDown", "the gateway")),
                (f"deployment/{OPERATOR}", Alert("OperatorAbsent", "no operator")),
                ("deployment/keycloak", Alert("DependencyDown", "keycloak is not")),
                ("statefulset/rabbitmq", Alert("DependencyDown", "rabbitmq is not")),
                ("statefulset/mongodb", Alert("DependencyDown", "mongodb is not")),
            ]
        )
    ],
)
async def test_stopped_component_triggers_alert(
    on_call: OnCall, workload: str, alert: Alert
) -> None:
    async with on_call.expect_alerts(alert) as faults:
        faults.pause_operator()
        faults.stop(workload)


async def test_blocked_outbox_triggers_alert(on_call: OnCall) -> None:
    async with on_call.expect_alerts(Alert("MessagesNotPublished", "users has")) as faults:
        faults.pause_operator()
        await faults.block_outbox()


async def test_malformed_message_triggers_dead_letter_alert(on_call: OnCall) -> None:
    async with on_call.expect_alerts(Alert("DeadLetters", "chat_queue")) as faults:
        faults.poison("chat_queue")


async def test_low_broker_disk_space_triggers_alert(on_call: OnCall) -> None:
    async with on_call.expect_alerts(Alert("BrokerDiskLow", "low on disk space")) as faults:
        faults.fill_broker_disk()


async def test_nearly_full_volumes_trigger_alerts(cluster: Cluster, on_call: OnCall) -> None:
    if not cluster.context.startswith("kind-"):
        pytest.fail("this test replaces disks, which needs a kind cluster")
    if on_call.query("eventonight_database_disk_free_ratio < 0.16"):
        pytest.fail("the host disk is nearly full, so these alerts would never resolve")
    async with on_call.expect_alerts(
        Alert("VolumeFilling", "data-s3-0"), Alert("DatabaseDiskFilling", "database")
    ) as faults:
        faults.pause_operator()
        for fill in [faults.small_disk("s3"), faults.small_disk("mongodb")]:
            fill()


async def test_failing_sign_ins_and_slow_requests_trigger_alerts(on_call: OnCall) -> None:
    async with on_call.expect_alerts(
        Alert("DependencyDown", "keycloak is not"),
        Alert("SignInFailing", "cannot sign in", SLO_MINUTES),
        Alert("ServiceSlow", "notifications takes", SLO_MINUTES),
    ) as faults:
        await faults.keep_signing_in()
        await faults.stall_database()
        faults.stop("deployment/keycloak")


async def test_object_store_outage_triggers_alerts(on_call: OnCall) -> None:
    async with on_call.expect_alerts(
        Alert("DependencyDown", "is not available"),
        Alert("ServiceFailing", "media has a high rate", SLO_MINUTES),
    ) as faults:
        faults.stop("statefulset/s3")
        faults.keep_reading("media", "/events/e2e/poster.jpg")


async def test_users_service_outage_triggers_gateway_and_email_alerts(on_call: OnCall) -> None:
    async with on_call.expect_alerts(
        Alert("ServiceDown", "users is down"),
        Alert("GatewayFailing", "gateway has a high rate", SLO_MINUTES),
        Alert("NotificationsNotSent", "by mail", SLO_MINUTES),
    ) as faults:
        await faults.keep_mail_due()
        faults.pause_operator()
        faults.stop("deployment/users")
        for number in range(10):
            faults.keep_reading("users", f"/{number}")


async def test_sale_failures_and_stuck_operator_trigger_alerts(on_call: OnCall) -> None:
    async with on_call.expect_alerts(
        Alert("CertificateExpiring", "wallet", 7),
        Alert("OperatorStuck", "not finished", 9),
        Alert("StockMismatch", "capacity", 4),
        Alert("LedgerMismatch", "payments do not match", 4),
        Alert("DependencyDown", "payments is not"),
        Alert("SaleFailing", "cannot buy", SLO_MINUTES),
        Alert("HoldsOverdue", "expired ticket holds", 7),
    ) as faults:
        faults.age_certificate()
        faults.forbid_operator()
        await faults.miscount_sale()
        await faults.lose_provider()


async def test_background_failures_and_delayed_delivery_trigger_alerts(on_call: OnCall) -> None:
    async with (
        on_call.expect_alerts(
            Alert("DeliverySlow", "interactions receives", SLO_MINUTES),
            Alert("ServiceRestarting", "chat is restarting"),
        ),
        on_call.expect_alerts(
            Alert("ConsumerBehind", QUEUE, 12),
            Alert("ConsumerStuck", QUEUE, 17),
            Alert("ReadyUnknown", "readiness is unknown", 12),
            Alert("ScrapeFailing", "rabbitmq at", 7),
            Alert("SaleUnchecked", "consistency check", 12),
        ) as faults,
    ):
        await faults.block_consumer()
        faults.pause_operator()
        faults.stop_broker_metrics()
        faults.corrupt_ledger()
        for _ in range(4):  # Prometheus may miss a restart between two scrapes.
            faults.crash("chat")


async def test_unschedulable_mongodb_primary_triggers_alerts(
    etn: Installation, on_call: OnCall
) -> None:
    async with on_call.expect_alerts(
        Alert("MemberMissing", "mongodb"),
        Alert("QuorumCritical", "mongodb has lost quorum", 7),
        Alert("NotReady", "is not ready", 12),
    ) as faults:
        faults.lose_primary()
        etn.change("services/0/replicas", 2, "add")  # The new pod is unschedulable too.


async def test_running_but_unreachable_components_trigger_alerts(on_call: OnCall) -> None:
    async with on_call.expect_alerts(
        Alert("GatewayDown", "unreachable"),
        Alert("DependencyDown", "keycloak is not"),
        Alert("JourneyFailing", "cannot buy and check in", 4),
    ) as faults:
        faults.misroute("gateway")
        faults.misroute("keycloak")


def test_idle_cluster_raises_no_new_alert_for_thirty_minutes(on_call: OnCall) -> None:
    """Alerts that are already active are ignored, because earlier tests may have caused them."""
    # A new Prometheus has a pending alert until it has seen the journey run.
    journeys = 'increase(eventonight_operator_journeys_total{result="passed"}[5m]) > 0'
    wait_until(lambda: on_call.query(journeys), seconds=180, every=5)
    earlier = on_call.query("group without (alertstate) (ALERTS)")

    def is_silent() -> bool:
        alerts = on_call.query("group without (alertstate) (ALERTS)")
        assert [alert for alert in alerts if alert not in earlier] == []
        return True

    assert_stays_true(is_silent, seconds=1_800, every=15)
    assert on_call.query('increase(eventonight_operator_journeys_total{result="passed"}[30m]) > 20')
