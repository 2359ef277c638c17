"""Something is broken on purpose: a mail says in time what it is, and little else is alerted."""

import contextlib
import json
import time
from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any

import httpx
import pytest

from e2e.cluster import Cluster, Object, Public, lasting, waited
from e2e.installation import OPERATOR, Installation
from e2e.test_resource import plugin
from e2e.test_traffic import MONGODB
from e2e.thresholds import Thresholds
from services.catalogue import SERVICES
from services.contracts.topology import EXCHANGE
from turns import turn

ALERT_SECONDS = 120
DAYS = 9
PAUSED = "eventonight.io/paused"


class OnCall:
    """Reads Prometheus and the caught mail through the API server, as the gateway may be away."""

    def __init__(self, cluster: Cluster, thresholds: Thresholds) -> None:
        self._cluster = cluster
        self._thresholds = thresholds

    def _get(self, service: str, path: str) -> Any:
        base = f"/api/v1/namespaces/{self._cluster.namespace}/services/{service}:http/proxy"
        return json.loads(self._cluster.kubectl("get", "--raw", base + path))

    def query(self, expression: str) -> list[Object]:
        """Return the labels of each series that a query finds."""
        found = self._get("prometheus", f"/api/v1/query?{httpx.QueryParams(query=expression)}")
        return [series["metric"] for series in found["data"]["result"]]

    def _firing(self, since: datetime) -> list[Object]:
        return [
            alert["labels"]
            for alert in self._get("prometheus", "/api/v1/alerts")["data"]["alerts"]
            if alert["state"] == "firing" and datetime.fromisoformat(alert["activeAt"]) > since
        ]

    def _mails(self, *words: str) -> set[str]:
        mails = self._get("portal", "/mail/api?to=on-call&limit=10")
        return {mail["id"] for mail in mails if all(word in mail["text"] for word in words)}

    @contextlib.contextmanager
    def is_told(self, name: str, words: str) -> Iterator[contextlib.ExitStack]:
        """Expect a mail of an alert for what the block breaks, and the alert's end after repair.

        Args:
            name: the alert's, without the product's.
            words: what the mail has to say besides the alert's page.

        Yields:
            where the block leaves how to repair.
        """
        alert = f'ALERTS{{alertname="EvenToNight{name}"}}'
        wanted = ("firing", words, f".md#eventonight{name.lower()}")
        waited(lambda: not self.query(alert), seconds=180, every=3)
        earlier, since = self._mails(*wanted), datetime.now(UTC)
        with contextlib.ExitStack() as repairs:
            yield repairs
            broken = time.monotonic()
            waited(lambda: self._mails(*wanted) - earlier, seconds=2 * ALERT_SECONDS, every=3)
            self._thresholds.hold(
                f"mail of {name}, {words}", time.monotonic() - broken, ALERT_SECONDS
            )
            firing = self._firing(since)
            assert len(firing) <= 2, firing
        waited(lambda: not self.query(alert), seconds=300, every=3)


@pytest.fixture
def on_call(etn: Installation, thresholds: Thresholds) -> OnCall:
    """Who gets the alerts, once Prometheus sees every part."""
    if etn.cluster.find("statefulset", "prometheus") is None:
        pytest.skip("nobody watches this cluster: make kind-up monitoring=1")
    person = OnCall(etn.cluster, thresholds)
    parts = {*SERVICES, "gateway", "rabbitmq", "keycloak", OPERATOR}
    waited(lambda: {up["job"] for up in person.query("up == 1")} == parts, seconds=120, every=3)
    return person


def pause(etn: Installation) -> None:
    """Keep the operator from repairing what is about to be broken."""
    etn.annotate(f"{PAUSED}=true")
    etn.holds("Paused")


def scale(cluster: Cluster, workload: str, replicas: int) -> None:
    cluster.kubectl("scale", workload, f"--replicas={replicas}")
    cluster.kubectl("rollout", "status", workload, "--timeout=10m", seconds=610)


def rabbitmqctl(cluster: Cluster, *words: str) -> str:
    return cluster.kubectl("exec", "rabbitmq-0", "--", "rabbitmqctl", *words).strip()


@pytest.mark.usefixtures("on_call")
def test_tonight_is_judged_by_the_installations_own_prometheus(cluster: Cluster) -> None:
    _, said = plugin(cluster, "status", "--tonight")
    assert said.startswith(("● green", "● amber", "● red")), said


@pytest.mark.parametrize(
    ("workload", "alert", "words"),
    [
        pytest.param(*row, marks=turn(day, DAYS), id=row[0])
        for day, row in enumerate(
            [
                ("deployment/chat", "ServiceGone", "chat was there"),
                ("deployment/gateway", "GatewayGone", "the gateway"),
                (f"deployment/{OPERATOR}", "OperatorAbsent", "no operator"),
                ("deployment/keycloak", "DependencyDown", "keycloak is not"),
                ("statefulset/rabbitmq", "DependencyDown", "rabbitmq is not"),
                ("statefulset/mongodb", "DependencyDown", "mongodb is not"),
            ]
        )
    ],
)
def test_a_part_that_is_gone_is_named(
    etn: Installation, on_call: OnCall, workload: str, alert: str, words: str
) -> None:
    pause(etn)
    replicas = etn.cluster.get(workload)["spec"]["replicas"]
    with on_call.is_told(alert, words) as repairs:
        repairs.callback(scale, etn.cluster, workload, replicas)
        scale(etn.cluster, workload, 0)


@turn(6, DAYS)
async def test_an_outbox_that_is_stuck_is_named(
    etn: Installation, on_call: OnCall, public: Public
) -> None:
    cluster, vhost = etn.cluster, etn.get()["spec"]["messaging"]["vhost"]
    user = cluster.secret("users-rabbitmq")["username"]
    pause(etn)
    with on_call.is_told("MessagesNotPublished", "users has") as repairs:
        repairs.callback(etn.annotate, f"{PAUSED}-")
        rabbitmqctl(cluster, "set_topic_permissions", "-p", vhost, user, EXCHANGE, "^never$", ".*")
        # Channels remember what they were allowed.
        rabbitmqctl(cluster, "close_all_user_connections", user, "new permissions")
        await public.register()


@turn(7, DAYS)
def test_a_poisoned_queue_is_named(etn: Installation, on_call: OnCall) -> None:
    vhost = etn.get()["spec"]["messaging"]["vhost"]
    message: Object = {"routing_key": "chat_queue", "properties": {}}
    message |= {"payload": "no JSON", "payload_encoding": "string"}
    with etn.broker() as broker, on_call.is_told("DeadLetters", "chat_queue") as repairs:
        repairs.callback(rabbitmqctl, etn.cluster, "purge_queue", "-p", vhost, "chat_queue.dlq")
        broker.post(f"exchanges/{vhost}/amq.default/publish", json=message).raise_for_status()


@turn(8, DAYS)
def test_a_broker_without_disk_is_named(cluster: Cluster, on_call: OnCall) -> None:
    """Volumes of kind are folders on the machine's own disk, so the limit rises instead."""
    limit = rabbitmqctl(cluster, "eval", "rabbit_disk_monitor:get_disk_free_limit().")
    with on_call.is_told("BrokerDiskShort", "want of disk") as repairs:
        repairs.callback(rabbitmqctl, cluster, "set_disk_free_limit", limit)
        rabbitmqctl(cluster, "set_disk_free_limit", "100000GB")


@pytest.mark.long
def test_a_primary_that_stays_away_is_named(etn: Installation, on_call: OnCall) -> None:
    etn.change(MONGODB, 3)
    etn.holds("Ready", seconds=400)
    nodes = etn.cluster.kubectl("get", "nodes", "--output", "name").split()
    with on_call.is_told("MemberMissing", "mongodb") as repairs:
        repairs.callback(etn.cluster.kubectl, "uncordon", *nodes)
        etn.cluster.kubectl("cordon", *nodes)
        etn.cluster.kubectl("delete", "pod", "mongodb-0", "--grace-period=0", "--force")


@pytest.mark.long
def test_half_an_hour_of_rest_begins_no_alert(on_call: OnCall) -> None:
    """What earlier tests did to service levels may last; on a fresh cluster there is nothing."""
    earlier = on_call.query("group without (alertstate) (ALERTS)")

    def is_silent() -> bool:
        return all(one in earlier for one in on_call.query("group without (alertstate) (ALERTS)"))

    lasting(is_silent, seconds=1_800, every=15)
