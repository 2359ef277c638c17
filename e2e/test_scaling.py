"""Autoscaling on queue depth, and adding and removing RabbitMQ nodes."""

import asyncio
import json
import threading
import time
from collections import Counter
from collections.abc import Iterator
from urllib.parse import quote

import pytest

from e2e.cluster import Object, wait_until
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
QUEUE_PATH = "queues/%2F/kept"
MESSAGES = [f"message {number}" for number in range(20)]


class MessageBurst(threading.Thread):
    """Publishes a burst of messages in the background and inspects their consumers."""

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
        """Return the IP addresses of active consumers. Assert at most one per partition."""
        with self._etn.broker() as broker:
            consumers = broker.get(f"consumers/{self._vhost}").raise_for_status().json()
        # RabbitMQ lists a new consumer before it has collected the details of its channel.
        active = [
            (consumer["queue"]["name"], (consumer["channel_details"] or {}).get("peer_host"))
            for consumer in consumers
            if consumer["active"] and consumer["queue"]["name"].startswith(f"{QUEUE}.")
        ]
        assert max(Counter(queue for queue, _ in active).values(), default=0) <= 1, active
        return {pod for _, pod in active if pod}

    def waiting(self) -> int:
        """Return the number of unprocessed messages in all partitions."""
        with self._etn.broker() as broker:
            path = f"queues/{self._vhost}?columns=name,messages"
            queues = broker.get(path).raise_for_status().json()
        names = {f"{QUEUE}.{index}" for index in range(MAX_PODS)}
        return sum(queue["messages"] for queue in queues if queue["name"] in names)


@pytest.mark.long
def test_message_burst_scales_consumers_up_and_down(
    etn: Installation, measurements: Measurements
) -> None:
    if etn.cluster.find("apiservice", ENDPOINT) is None:
        pytest.fail("this test needs metrics-server in the cluster")
    services = [service["name"] for service in etn.get()["spec"]["services"]]
    path = f"services/{services.index(SERVICE)}"
    scaled = {"minReplicas": 1, "maxReplicas": MAX_PODS, "metrics": [{"name": "queueDepth"}]}
    etn.change(f"{path}/autoscaling", scaled, "add")
    # Four pods must fit on a two-core node.
    resources = {"requests": {"cpu": "75m", "memory": "112Mi"}, "limits": {"memory": "320Mi"}}
    etn.change(f"{path}/resources", resources, "add")
    etn.wait_for_condition("Ready")
    assert "external metrics" not in etn.condition("ServicesAvailable")[2]
    burst = MessageBurst(etn)
    started = time.monotonic()
    burst.start()
    wait_until(lambda: replicas(etn.cluster, SERVICE)[0] == MAX_PODS, seconds=120)
    measurements.record("scaled up for 20,000 messages", time.monotonic() - started, 60)
    wait_until(lambda: len(burst.readers()) == MAX_PODS, seconds=120, every=2)
    wait_until(lambda: burst.sent and not burst.waiting(), seconds=600, every=5)
    measurements.lines.append(f"20,000 messages were done after {time.monotonic() - started:.0f} s")
    ended = time.monotonic()
    wait_until(lambda: replicas(etn.cluster, SERVICE)[0] == 1, seconds=900, every=5)
    measurements.record("back to one pod", time.monotonic() - ended, 600)
    with etn.broker() as broker:
        vhost = quote(etn.get()["spec"]["messaging"]["vhost"], safe="")
        assert broker.get(f"queues/{vhost}/{QUEUE}.dlq").json()["messages"] == 0


class Broker:
    """Operates the chart's RabbitMQ cluster with the commands from docs/scale.md."""

    def __init__(self, etn: Installation) -> None:
        self._cluster = etn.cluster
        self._vhost = etn.get()["spec"]["messaging"]["vhost"]

    def run(self, node: int, script: str) -> str:
        """Run a shell script in a RabbitMQ node's container and return its output."""
        args = ["exec", f"rabbitmq-{node}", "--container", "rabbitmq"]
        return self._cluster.kubectl(*args, "--", "sh", "-c", script, seconds=300)

    def set_nodes(self, count: int) -> None:
        """Set ``rabbitmq.nodes`` in the Helm release and wait for the rollout."""
        values = ["--reuse-values", "--set", f"rabbitmq.nodes={count}"]
        self._cluster.helm("upgrade", "etn", str(CHARTS / "eventonight"), *values, seconds=180)
        self._wait_for_pods()

    def _wait_for_pods(self) -> None:
        self._cluster.kubectl("rollout", "status", "statefulset/rabbitmq", seconds=600)

    def grow(self, node: int) -> None:
        """Give every queue a member on a node."""
        self.run(node, 'rabbitmq-queues grow "$RABBITMQ_NODENAME" all')

    def lose_volume(self, node: int) -> None:
        """Restart a RabbitMQ node with an empty volume."""
        self._cluster.kubectl("delete", "pvc", f"data-rabbitmq-{node}", "--wait=false")
        self._cluster.kubectl("delete", "pod", f"rabbitmq-{node}", seconds=180)
        self._wait_for_pods()

    def remove_node(self, node: int) -> None:
        """Remove the last node."""
        shrink = 'rabbitmq-queues shrink "$RABBITMQ_NODENAME" --formatter json --quiet'
        wait_until(lambda: not json.loads(self.run(node, shrink)), seconds=120)
        self.run(node, "rabbitmqctl stop_app && rabbitmqctl reset")
        self._cluster.kubectl("scale", "statefulset/rabbitmq", f"--replicas={node}")
        self._cluster.kubectl("delete", "pvc", f"data-rabbitmq-{node}", seconds=180)

    def wait_for_members(self, count: int) -> None:
        """Wait until every application queue has ``count`` members, all online."""
        listing = f"rabbitmqctl list_queues -p {self._vhost} members online --formatter json"

        def sizes() -> set[int]:
            queues: list[Object] = json.loads(self.run(0, listing))
            return {len(queue[key]) for queue in queues for key in ("members", "online")}

        wait_until(lambda: sizes() == {count}, seconds=120)


@pytest.fixture
def _waiting_messages(etn: Installation) -> Iterator[None]:
    """Fill a quorum queue that has no consumer, outside the operator's virtual host."""
    with etn.broker() as api:
        quorum = {"durable": True, "arguments": {"x-queue-type": "quorum"}}
        api.put(QUEUE_PATH, json=quorum).raise_for_status()
        for text in MESSAGES:
            message = {"routing_key": "kept", "payload": text, "payload_encoding": "string"}
            sent = api.post("exchanges/%2F/amq.default/publish", json={**message, "properties": {}})
            assert sent.json() == {"routed": True}
    yield
    with etn.broker() as api:
        api.delete(QUEUE_PATH)


@pytest.mark.long
@pytest.mark.usefixtures("_waiting_messages")
def test_broker_scaling_and_volume_loss_lose_no_messages(etn: Installation) -> None:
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
    etn.wait_for_condition("Paused")
    broker.remove_node(2)
    broker.remove_node(1)
    etn.annotate("eventonight.io/paused-")
    broker.set_nodes(1)
    broker.wait_for_members(1)
    etn.wait_for_condition("Ready")
    with etn.broker() as api:
        everything = {"count": 100, "ackmode": "ack_requeue_false", "encoding": "auto"}
        assert [
            message["payload"] for message in api.post(f"{QUEUE_PATH}/get", json=everything).json()
        ] == MESSAGES
