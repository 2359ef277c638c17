"""Pods follow a wave of messages and go again; the broker gets nodes and gives them back."""

import asyncio
import json
import threading
import time
from collections import Counter
from collections.abc import Iterator
from urllib.parse import quote

import pytest

from e2e.cluster import Object, waited
from e2e.faults import QUEUE, send_profiles
from e2e.installation import Installation
from e2e.measurements import Measurements
from e2e.test_journey import CHARTS
from e2e.test_resource import replicas

SERVICE = "interactions"
KEYS = 100
VERSIONS = 200
MAX_PODS = 4
ENDPOINT = "v1beta1.metrics.k8s.io"
KEPT = "queues/%2F/kept"
MESSAGES = [f"message {number}" for number in range(20)]


class Wave(threading.Thread):
    """Sends everything in the background, and sees who reads it."""

    def __init__(self, etn: Installation) -> None:
        super().__init__(daemon=True)
        self._etn = etn
        self._vhost = quote(etn.get()["spec"]["messaging"]["vhost"], safe="")
        self.sent = 0

    def run(self) -> None:
        with self._etn.amqp_url() as url:
            asyncio.run(send_profiles(url, keys=KEYS, versions=VERSIONS))
        self.sent = KEYS * VERSIONS

    def readers(self) -> set[str]:
        """Return the pods that messages go to; each partition has one at a time."""
        with self._etn.broker() as broker:
            found = broker.get(f"consumers/{self._vhost}").raise_for_status().json()
        active = [
            (one["queue"]["name"], one["channel_details"]["peer_host"])
            for one in found
            if one["active"] and one["queue"]["name"].startswith(f"{QUEUE}.")
        ]
        assert max(Counter(queue for queue, _ in active).values(), default=0) <= 1, active
        return {pod for _, pod in active}

    def waiting(self) -> int:
        """Return how many messages are not done."""
        with self._etn.broker() as broker:
            path = f"queues/{self._vhost}?columns=name,messages"
            found = broker.get(path).raise_for_status().json()
        names = {f"{QUEUE}.{index}" for index in range(MAX_PODS)}
        return sum(one["messages"] for one in found if one["name"] in names)


@pytest.mark.long
def test_pods_follow_a_wave_of_messages_and_go_again(
    etn: Installation, measurements: Measurements
) -> None:
    if etn.cluster.find("apiservice", ENDPOINT) is None:
        pytest.fail("this test needs metrics-server in the cluster")
    services = [one["name"] for one in etn.get()["spec"]["services"]]
    place = f"services/{services.index(SERVICE)}"
    scaled = {"minReplicas": 1, "maxReplicas": MAX_PODS, "metrics": [{"name": "queueDepth"}]}
    etn.change(f"{place}/autoscaling", scaled, "add")
    # Four of them have to fit on a node of two cores.
    amounts = {"requests": {"cpu": "75m", "memory": "112Mi"}, "limits": {"memory": "320Mi"}}
    etn.change(f"{place}/resources", amounts, "add")
    etn.holds("Ready")
    assert "external metrics" not in etn.condition("ServicesAvailable")[2]
    wave = Wave(etn)
    started = time.monotonic()
    wave.start()
    waited(lambda: replicas(etn.cluster, SERVICE)[0] == MAX_PODS, seconds=120)
    measurements.record("pods follow 20,000 messages", time.monotonic() - started, 60)
    waited(lambda: len(wave.readers()) == MAX_PODS, seconds=120, every=2)
    waited(lambda: wave.sent and not wave.waiting(), seconds=600, every=5)
    measurements.lines.append(f"20,000 messages were done after {time.monotonic() - started:.0f} s")
    ended = time.monotonic()
    waited(lambda: replicas(etn.cluster, SERVICE)[0] == 1, seconds=900, every=5)
    measurements.record("back to one pod", time.monotonic() - ended, 600)
    with etn.broker() as broker:
        vhost = quote(etn.get()["spec"]["messaging"]["vhost"], safe="")
        assert broker.get(f"queues/{vhost}/{QUEUE}.dlq").json()["messages"] == 0


class Broker:
    """The chart's RabbitMQ, handled by the commands of docs/scale.md."""

    def __init__(self, etn: Installation) -> None:
        self._cluster = etn.cluster
        self._vhost = etn.get()["spec"]["messaging"]["vhost"]

    def run(self, node: int, script: str) -> str:
        """Return what a script prints in a node's container."""
        place = ["exec", f"rabbitmq-{node}", "--container", "rabbitmq"]
        return self._cluster.kubectl(*place, "--", "sh", "-c", script, seconds=300)

    def set_nodes(self, count: int) -> None:
        """Change the chart's value, and wait for its pods."""
        values = ["--reuse-values", "--set", f"rabbitmq.nodes={count}"]
        self._cluster.helm("upgrade", "etn", str(CHARTS / "eventonight"), *values, seconds=180)
        self._wait_for_pods()

    def _wait_for_pods(self) -> None:
        self._cluster.kubectl("rollout", "status", "statefulset/rabbitmq", seconds=600)

    def grow(self, node: int) -> None:
        """Give every queue a member on a node."""
        self.run(node, 'rabbitmq-queues grow "$RABBITMQ_NODENAME" all')

    def lose_volume(self, node: int) -> None:
        """Have a node start on an empty volume."""
        self._cluster.kubectl("delete", "pvc", f"data-rabbitmq-{node}", "--wait=false")
        self._cluster.kubectl("delete", "pod", f"rabbitmq-{node}", seconds=180)
        self._wait_for_pods()

    def take_out(self, node: int) -> None:
        """Remove the last node."""
        shrink = 'rabbitmq-queues shrink "$RABBITMQ_NODENAME" --formatter json --quiet'
        waited(lambda: not json.loads(self.run(node, shrink)), seconds=120)
        self.run(node, "rabbitmqctl stop_app && rabbitmqctl reset")
        self._cluster.kubectl("scale", "statefulset/rabbitmq", f"--replicas={node}")
        self._cluster.kubectl("delete", "pvc", f"data-rabbitmq-{node}", seconds=180)

    def wait_for_members(self, count: int) -> None:
        """Wait until each of the product's queues has so many members, all of them online."""
        listing = f"rabbitmqctl list_queues -p {self._vhost} members online --formatter json"

        def sizes() -> set[int]:
            queues: list[Object] = json.loads(self.run(0, listing))
            return {len(one[key]) for one in queues for key in ("members", "online")}

        waited(lambda: sizes() == {count}, seconds=120)


@pytest.fixture
def _waiting_messages(etn: Installation) -> Iterator[None]:
    """A quorum queue that nobody consumes, outside the virtual host that the operator guards."""
    with etn.broker() as api:
        quorum = {"durable": True, "arguments": {"x-queue-type": "quorum"}}
        api.put(KEPT, json=quorum).raise_for_status()
        for text in MESSAGES:
            message = {"routing_key": "kept", "payload": text, "payload_encoding": "string"}
            sent = api.post("exchanges/%2F/amq.default/publish", json={**message, "properties": {}})
            assert sent.json() == {"routed": True}
    yield
    with etn.broker() as api:
        api.delete(KEPT)


@pytest.mark.long
@pytest.mark.usefixtures("_waiting_messages")
def test_nodes_come_lose_a_volume_and_go_and_no_message_is_lost(etn: Installation) -> None:
    broker = Broker(etn)
    first = etn.cluster.uids("rabbitmq")
    if len(first) > 1:
        pytest.fail("this test needs a RabbitMQ cluster of one node")
    broker.set_nodes(3)
    assert first < etn.cluster.uids("rabbitmq"), "the only member of every queue was restarted"
    broker.grow(1)
    broker.grow(2)
    broker.wait_for_members(3)

    broker.lose_volume(0)
    broker.grow(0)
    broker.wait_for_members(3)

    etn.annotate("eventonight.io/paused=true")
    etn.holds("Paused")
    broker.take_out(2)
    broker.take_out(1)
    etn.annotate("eventonight.io/paused-")
    broker.set_nodes(1)
    broker.wait_for_members(1)
    etn.holds("Ready")
    with etn.broker() as api:
        everything = {"count": 100, "ackmode": "ack_requeue_false", "encoding": "auto"}
        assert [
            one["payload"] for one in api.post(f"{KEPT}/get", json=everything).json()
        ] == MESSAGES
