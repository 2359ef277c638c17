"""Repair of manual changes (drift) in RabbitMQ and Keycloak."""

import statistics
import time
from dataclasses import dataclass
from functools import partial
from typing import Any
from urllib.parse import quote

import httpx
import pytest

from e2e.cluster import Object, assert_stays_true, wait_until
from e2e.installation import CORRECTIONS, OPERATOR, Installation, persistent_message
from e2e.measurements import Measurements
from eventonight_operator.engine.secretstore import logins

ROUNDS = 2
APART_SECONDS = 7.0
MAX_SECONDS = 60.0
EVERYTHING = {"configure": ".*", "write": ".*", "read": ".*"}


class Change:
    """A manual change that the operator is expected to revert."""

    def apply(self) -> None:
        raise AssertionError("subclasses must override this method")

    def is_repaired(self) -> bool:
        raise AssertionError("subclasses must override this method")


@dataclass
class BrokerChange(Change):
    """Modifies or deletes a RabbitMQ object.

    Args:
        broker: An admin client for the management API.
        path: The API path of the object.
        wrong: The body to write, or ``None`` to delete the object.
        fields: The fields that are compared to detect the repair.
    """

    broker: httpx.Client
    path: str
    wrong: Object | None
    fields: tuple[str, ...]

    def __post_init__(self) -> None:
        self.original = self._read()

    def _read(self) -> list[Any] | None:
        response = self.broker.get(self.path)
        if not response.is_success:
            return None
        body = response.json()
        return [body.get(key) for key in self.fields] if isinstance(body, dict) else body

    def apply(self) -> None:
        response = (
            self.broker.delete(self.path)
            if self.wrong is None
            else self.broker.put(self.path, json=self.wrong)
        )
        response.raise_for_status()

    def is_repaired(self) -> bool:
        return self._read() == self.original


@dataclass
class Binding(BrokerChange):
    """Deletes one binding of a queue."""

    def apply(self) -> None:
        binding = next(b for b in self.broker.get(self.path).json() if b["source"])
        route = f"{quote(binding['source'], safe='')}/q/{quote(binding['destination'], safe='')}"
        key = quote(binding["properties_key"], safe="")
        vhost = quote(binding["vhost"], safe="")
        self.broker.delete(f"bindings/{vhost}/e/{route}/{key}").raise_for_status()


@dataclass
class Client(Change):
    """Disables a Keycloak client."""

    realms: httpx.Client
    base: str
    name: str

    def _read(self) -> Object:
        body: list[Object] = self.realms.get(f"{self.base}/clients?clientId={self.name}").json()
        return body[0]

    def apply(self) -> None:
        client = self._read()
        path = f"{self.base}/clients/{client['id']}"
        self.realms.put(path, json=client | {"enabled": False}).raise_for_status()

    def is_repaired(self) -> bool:
        return bool(self._read()["enabled"])


@dataclass
class Role(Change):
    """Deletes a realm role."""

    realms: httpx.Client
    base: str
    name: str

    def apply(self) -> None:
        self.realms.delete(f"{self.base}/roles/{self.name}").raise_for_status()

    def is_repaired(self) -> bool:
        return self.realms.get(f"{self.base}/roles/{self.name}").is_success


def changes(etn: Installation, broker: httpx.Client, realms: httpx.Client) -> list[Change]:
    spec = etn.get()["spec"]
    vhost = spec["messaging"]["vhost"]
    base = f"admin/realms/{spec['identity']['realm']['name']}"
    queues = spec["messaging"]["queues"]
    first, second, third = [queue["name"] for queue in queues if queue["partitions"] == 1][:3]
    name = spec["messaging"]["users"][1]["name"]
    # After a credential rotation, the service uses its alternate username.
    usernames = [
        permission["user"] for permission in broker.get(f"vhosts/{vhost}/permissions").json()
    ]
    (user,) = (item for item in usernames if item in logins(name))
    other = {
        "pattern": f"^{second}$",
        "apply-to": "queues",
        "definition": {"dead-letter-exchange": "elsewhere"},
    }
    queue_fields = ("type", "arguments", "durable")
    return [
        BrokerChange(broker, f"queues/{vhost}/{third}", None, queue_fields),
        Binding(broker, f"queues/{vhost}/{first}/bindings", None, ()),
        Client(realms, base, "users-service"),
        BrokerChange(broker, f"permissions/{vhost}/{user}", EVERYTHING, tuple(EVERYTHING)),
        BrokerChange(broker, f"policies/{vhost}/{second}", other, ("pattern", "definition")),
        Role(realms, base, "member"),
    ]


@pytest.mark.smoke
def test_broker_and_realm_drift_is_repaired_in_time(
    etn: Installation, measurements: Measurements
) -> None:
    corrections = etn.metric(CORRECTIONS)
    etn.delete_events("DriftCorrected")
    with etn.broker() as broker, etn.realms() as realms:
        base = f"admin/realms/{etn.get()['spec']['identity']['realm']['name']}"
        user_ids = {user["id"] for user in realms.get(f"{base}/users?max=100").json()}
        (client,) = realms.get(f"{base}/clients?clientId=users-service").json()
        queues = wait_until(lambda: arguments_of_queues(etn, broker), seconds=30)
        drift_changes = changes(etn, broker, realms)
        times = [seconds for _ in range(ROUNDS) for seconds in repair_times(drift_changes)]
        assert {user["id"] for user in realms.get(f"{base}/users?max=100").json()} == user_ids
        (after,) = realms.get(f"{base}/clients?clientId=users-service").json()
        assert (after["id"], after["secret"]) == (client["id"], client["secret"])
        wait_until(lambda: arguments_of_queues(etn, broker) == queues, seconds=30)
    p95 = statistics.quantiles(times, n=20, method="inclusive")[-1]
    measurements.record(f"external drift repaired, p95 of {len(times)}", p95, 45)
    measurements.record(
        f"external drift repaired, longest of {len(times)}", max(times), MAX_SECONDS
    )
    wait_until(lambda: etn.metric(CORRECTIONS) >= corrections + len(times), seconds=30)
    etn.wait_for_condition("Ready")
    wait_until(lambda: etn.event_messages("DriftCorrected"), seconds=60)
    assert "role/member" in etn.get()["status"]["drift"]["objects"]


def arguments_of_queues(etn: Installation, broker: httpx.Client) -> dict[str, Any]:
    """Return each queue's arguments and policy, or {} until RabbitMQ reports all policies."""
    queues = broker.get(f"queues/{etn.get()['spec']['messaging']['vhost']}").json()
    is_complete = all(queue.get("policy") for queue in queues)
    return (
        {queue["name"]: [queue["arguments"], queue.get("policy")] for queue in queues}
        if is_complete
        else {}
    )


def breaks(change: Change) -> bool:
    """Apply a change and return whether it is still unrepaired."""
    change.apply()
    return not change.is_repaired()


def repair_times(drift_changes: list[Change]) -> list[float]:
    """Apply the changes one by one and return the seconds that each repair took."""
    broken: dict[int, tuple[Change, float]] = {}
    times: list[float] = []

    def poll_repairs() -> bool:
        for key, (change, since) in list(broken.items()):
            if change.is_repaired():
                times.append(time.monotonic() - since)
                del broken[key]
            else:
                assert time.monotonic() - since < 2 * MAX_SECONDS, change
        return not broken

    def is_time(moment: float) -> bool:
        poll_repairs()
        return time.monotonic() >= moment

    for number, change in enumerate(drift_changes):
        # Retry, because the operator may repair the change before the test sees it.
        wait_until(partial(breaks, change), seconds=10)
        broken[number] = (change, time.monotonic())
        wait_until(partial(is_time, time.monotonic() + APART_SECONDS), seconds=30)
    wait_until(poll_repairs, seconds=2 * MAX_SECONDS)
    return times


def test_non_empty_queue_accepts_new_delivery_limit_and_is_not_deleted(
    etn: Installation, measurements: Measurements
) -> None:
    spec = etn.get()["spec"]["messaging"]
    index = len(spec["queues"])
    vhost = spec["vhost"]
    name = "e2e-limits"
    queue = {"name": name, "owner": "users", "deliveryLimit": 20}
    binding = {"exchange": "eventonight", "queue": name, "routingKey": "e2e.limits"}
    etn.change("messaging/queues/-", queue, "add")
    etn.change("messaging/bindings/-", binding, "add")
    etn.wait_for_condition("Ready")
    with etn.broker() as broker:
        message = persistent_message("e2e.limits", "x")
        for _ in range(1000):
            broker.post(f"exchanges/{vhost}/eventonight/publish", json=message).raise_for_status()

        def count() -> int | None:
            body: Object = broker.get(f"queues/{vhost}/{name}").json()
            return body.get("messages")

        def limit() -> int:
            body = broker.get(f"policies/{vhost}/{name}").json()
            return int(body["definition"]["delivery-limit"])

        wait_until(lambda: count() == 1000, seconds=30)
        etn.change(f"messaging/queues/{index}/deliveryLimit", 50)
        started = time.monotonic()
        wait_until(lambda: limit() == 50, seconds=60)
        measurements.record(
            "a new delivery limit on 1,000 messages", time.monotonic() - started, 60
        )
        etn.wait_for_condition("Ready")
        assert count() == 1000
        assert " 406" not in etn.cluster.kubectl("logs", f"deployment/{OPERATOR}", "--tail=2000")
        etn.change("messaging/bindings", spec["bindings"])
        etn.change("messaging/queues", spec["queues"])
        etn.wait_for_condition("MessagingReady", "False", "QueueNotEmpty", seconds=90)
        assert count() == 1000
        broker.delete(f"queues/{vhost}/{name}/contents").raise_for_status()
        wait_until(lambda: broker.get(f"queues/{vhost}/{name}").status_code == 404, seconds=90)


@pytest.mark.parametrize("seconds", [40.0, pytest.param(180.0, marks=pytest.mark.long)])
def test_paused_installation_repairs_drift_only_after_resume(
    etn: Installation, measurements: Measurements, seconds: float
) -> None:
    spec = etn.get()["spec"]["messaging"]
    path = f"queues/{spec['vhost']}/{spec['queues'][0]['name']}"
    etn.annotate("eventonight.io/paused=true")
    etn.wait_for_condition("Paused", "True", "ReconcilePaused", seconds=30)
    corrections = etn.get()["status"].get("drift", {}).get("corrections", 0)
    assert etn.condition("Ready")[0] == "Unknown"
    with etn.broker() as broker:
        broker.delete(path).raise_for_status()
        etn.cluster.kubectl("delete", "service", "media")
        assert_stays_true(lambda: broker.get(path).status_code == 404, seconds=seconds)
        assert etn.cluster.find("service", "media") is None
        etn.annotate("eventonight.io/paused-")
        started = time.monotonic()
        wait_until(lambda: broker.get(path).is_success, seconds=90)
        wait_until(lambda: etn.cluster.find("service", "media"), seconds=30)
        measurements.record("repaired after a pause", time.monotonic() - started, 60)
    # The status is updated only at the end of the RabbitMQ reconcile pass.
    wait_until(lambda: etn.get()["status"]["drift"]["corrections"] >= corrections + 2, seconds=60)
    queue = f"queue/{spec['queues'][0]['name']}"
    wait_until(lambda: queue in etn.get()["status"]["drift"]["objects"], seconds=60)
