"""MongoDB scaling and credential rotation under continuous user traffic."""

import json
import threading
import time
import uuid
from collections.abc import Iterator
from typing import Any, Self

import httpx
import pytest

from client import local_date
from e2e.cluster import PASSWORD, wait_until
from e2e.installation import CORRECTIONS, MONGODB, Installation
from e2e.measurements import Measurements
from e2e.test_resource import plugin
from eventonight_operator.systems.rabbitmq.api import password_matches
from services.catalogue import CONTEXTS

PAUSE_SECONDS = 0.1


class Writer(threading.Thread):
    """A background thread that repeatedly signs in as an organizer and creates a draft event.

    Args:
        main_host: A client for the main host.
    """

    def __init__(self, main_host: httpx.Client) -> None:
        super().__init__(daemon=True)
        self._main_host = main_host
        name = f"e2e-{uuid.uuid4().hex[:10]}"
        self._login = {"username": name, "password": PASSWORD}
        body = {**self._login, "email": f"{name}@example.com", "role": "organization"}
        response = main_host.post("/api/users/register", json=body)
        self._account = response.raise_for_status().json()
        self._headers = {"Authorization": f"Bearer {self._account['accessToken']}"}
        self._stopping = threading.Event()
        self.written: list[str] = []
        self.failed: list[str] = []
        self.gaps: list[float] = []

    def __enter__(self) -> Self:
        self.start()
        wait_until(lambda: self.written, seconds=30)
        return self

    def __exit__(self, *_: object) -> None:
        self._stopping.set()
        self.join(timeout=60)

    def run(self) -> None:
        last = time.monotonic()
        while not self._stopping.wait(PAUSE_SECONDS):
            if self._sign_in() and self._write():
                now = time.monotonic()
                self.gaps.append(now - last)
                last = now

    def _sign_in(self) -> bool:
        response = self._post("/api/users/login", httpx.codes.OK, json=self._login)
        if response is None:
            return False
        self._headers = {"Authorization": f"Bearer {response.json()['accessToken']}"}
        return True

    def _write(self) -> bool:
        event = {"creatorId": self._account["id"], "status": "DRAFT", "date": local_date(days=9)}
        event["title"] = f"draft {len(self.written)}"
        files = {"event": (None, json.dumps(event))}
        response = self._post(
            "/api/events/", httpx.codes.CREATED, files=files, headers=self._headers
        )
        if response is None:
            return False
        self.written.append(response.json()["eventId"])
        return True

    def _post(self, path: str, expected: int, **content: Any) -> httpx.Response | None:
        """Send a POST request. Record a failure and return ``None`` on an unexpected result."""
        try:
            response = self._main_host.post(path, **content)
        except httpx.HTTPError as error:
            self.failed.append(f"{path} {error!r}")
            return None
        if response.status_code != expected:
            self.failed.append(f"{path} {response.status_code} {response.text[:100]}")
            return None
        return response

    def lost(self) -> list[str]:
        """Return the events whose creation was acknowledged but that cannot be read."""
        lines = [f"{self._status(event_id)} {event_id}" for event_id in self.written]
        return [line for line in lines if not line.startswith("200 ")]

    def _status(self, event_id: str) -> int:
        """Return the HTTP status of reading an event, retrying while rate limited."""

        def read_status() -> int:
            response = self._main_host.get(f"/api/events/{event_id}", headers=self._headers)
            return (
                0 if response.status_code == httpx.codes.TOO_MANY_REQUESTS else response.status_code
            )

        return int(wait_until(read_status, seconds=30))


@pytest.fixture
def writer(main_host: httpx.Client) -> Iterator[Writer]:
    with Writer(main_host) as thread:
        yield thread


def members(etn: Installation) -> list[str]:
    """Return the names of MongoDB's pods."""
    return [pod["metadata"]["name"] for pod in etn.cluster.pods("mongodb")]


def member_states(etn: Installation) -> list[str]:
    """Return the states of MongoDB's members as the first one sees them, sorted."""
    with etn.mongodb() as first:
        return sorted(
            member["stateStr"] for member in first.admin.command("replSetGetStatus")["members"]
        )


def test_scaling_mongodb_loses_no_acknowledged_write(
    etn: Installation, writer: Writer, measurements: Measurements
) -> None:
    etn.change(MONGODB, 3)
    measurements.record(
        "from one member to three", etn.wait_for_condition("Ready", seconds=900), 300
    )
    assert etn.get()["status"]["summary"]["mongo"] == "3/3"
    assert sorted(members(etn)) == ["mongodb-0", "mongodb-1", "mongodb-2"]
    etn.cluster.kill("mongodb-0")
    # The resource status is stale until the next reconcile pass, so check the pod directly.
    wait_until(lambda: etn.cluster.find("pod", "mongodb-0"), seconds=60)
    etn.cluster.kubectl("wait", "pod/mongodb-0", "--for=condition=Ready", "--timeout=150s")
    wait_until(lambda: member_states(etn) == ["PRIMARY", "SECONDARY", "SECONDARY"], seconds=120)
    etn.wait_for_condition("Ready", seconds=200)
    etn.change(MONGODB, 1)
    measurements.record(
        "from three members to one", etn.wait_for_condition("Ready", seconds=400), 300
    )
    assert members(etn) == ["mongodb-0"]
    volumes = {claim["metadata"]["name"] for claim in etn.cluster.items("persistentvolumeclaims")}
    assert {"data-mongodb-0", "data-mongodb-1", "data-mongodb-2"} <= volumes
    count = len(writer.written)
    wait_until(lambda: len(writer.written) > count + 5, seconds=30)
    measurements.lines += [f"failed request: {failure}" for failure in writer.failed[:5]]
    measurements.record(f"longest time without a write, of {count}", max(writer.gaps), 20)
    assert writer.lost() == []


def test_credential_rotation_fails_no_request(
    etn: Installation, writer: Writer, measurements: Measurements
) -> None:
    before = etn.cluster.secret("events-mongodb"), etn.cluster.secret("events-rabbitmq")
    pods = etn.cluster.uids(*CONTEXTS)
    repairs = etn.metric(CORRECTIONS)
    started = time.monotonic()
    code, output = plugin(etn.cluster, "rotate", "all")
    assert code == 0, output
    wait_until(lambda: not etn.cluster.uids(*CONTEXTS) & pods, seconds=400)
    etn.wait_for_condition("Ready")
    measurements.record("all credentials rotated", time.monotonic() - started, 180)
    assert etn.metric(CORRECTIONS) == repairs
    after = etn.cluster.secret("events-mongodb"), etn.cluster.secret("events-rabbitmq")
    assert all(old["password"] != new["password"] for old, new in zip(before, after, strict=True))
    with etn.broker() as broker:
        known = broker.get(f"users/{after[1]['username']}").json()
        assert broker.get(f"users/{before[1]['username']}").status_code == httpx.codes.NOT_FOUND
    assert password_matches(known, after[1]["password"])
    count = len(writer.written)
    wait_until(lambda: len(writer.written) > count + 5, seconds=30)
    measurements.lines += [f"failed request: {failure}" for failure in writer.failed[:5]]
    assert not writer.failed, f"of {2 * count} requests"
    assert writer.lost() == []
