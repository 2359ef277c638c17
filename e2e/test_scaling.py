"""A wave of messages: pods follow it, share the work in order, and go again."""

import asyncio
import threading
import time
from collections import Counter
from urllib.parse import quote

import pytest

from e2e.cluster import waited
from e2e.faults import QUEUE, send_profiles
from e2e.installation import Installation
from e2e.test_resource import replicas
from e2e.thresholds import Thresholds
from turns import turn

SERVICE = "interactions"
KEYS, VERSIONS = 100, 200
MAX_PODS = 4
ENDPOINT = "v1beta1.metrics.k8s.io"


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


@turn(2, 5)
@pytest.mark.minutes(15)
def test_pods_follow_a_wave_of_messages_and_go_again(
    etn: Installation, thresholds: Thresholds
) -> None:
    if etn.cluster.find("apiservice", ENDPOINT) is None:
        pytest.skip("no autoscaler takes pods away without metrics-server")
    services = [one["name"] for one in etn.get()["spec"]["services"]]
    place = f"services/{services.index(SERVICE)}"
    scaled = {"minReplicas": 1, "maxReplicas": MAX_PODS, "metrics": [{"name": "queueDepth"}]}
    etn.change(f"{place}/autoscaling", scaled, "add")
    # Four of them have to fit on a node of two cores.
    amounts = {"requests": {"cpu": "75m", "memory": "112Mi"}, "limits": {"memory": "320Mi"}}
    etn.change(f"{place}/resources", amounts, "add")
    etn.holds("Ready")
    assert "external metrics" not in etn.condition("ServicesAvailable")[2]
    wave, started = Wave(etn), time.monotonic()
    wave.start()
    waited(lambda: replicas(etn.cluster, SERVICE)[0] == MAX_PODS, seconds=120)
    thresholds.hold("pods follow 20,000 messages", time.monotonic() - started, 60)
    waited(lambda: len(wave.readers()) == MAX_PODS, seconds=120, every=2)
    waited(lambda: wave.sent and not wave.waiting(), seconds=600, every=5)
    thresholds.lines.append(f"20,000 messages were done after {time.monotonic() - started:.0f} s")
    ended = time.monotonic()
    waited(lambda: replicas(etn.cluster, SERVICE)[0] == 1, seconds=900, every=5)
    thresholds.hold("back to one pod", time.monotonic() - ended, 600)
    with etn.broker() as broker:
        vhost = quote(etn.get()["spec"]["messaging"]["vhost"], safe="")
        assert broker.get(f"queues/{vhost}/{QUEUE}.dlq").json()["messages"] == 0
