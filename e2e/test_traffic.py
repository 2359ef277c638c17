"""People go on signing in and writing while members come and go and while passwords change."""

import json
import threading
import time
import uuid
from collections.abc import Iterator
from typing import Any, Self

import httpx
import pytest

from client import local_date
from e2e.cluster import PASSWORD, waited
from e2e.installation import CORRECTIONS, MONGODB, Installation
from e2e.measurements import Measurements
from e2e.test_resource import plugin
from eventonight_operator.systems.rabbitmq.api import password_matches
from services.catalogue import CONTEXTS

PAUSE_SECONDS = 0.1


class Writer(threading.Thread):
    """An organizer who signs in and writes a draft, again and again, in the background.

    Args:
        outside: the main host.
    """

    def __init__(self, outside: httpx.Client) -> None:
        super().__init__(daemon=True)
        self._outside = outside
        name = f"e2e-{uuid.uuid4().hex[:10]}"
        self._login = {"username": name, "password": PASSWORD}
        body = {**self._login, "email": f"{name}@example.com", "role": "organization"}
        answer = outside.post("/api/users/register", json=body)
        self._account = answer.raise_for_status().json()
        self._headers = {"Authorization": f"Bearer {self._account['accessToken']}"}
        self._over = threading.Event()
        self.written: list[str] = []
        self.failed: list[str] = []
        self.gaps: list[float] = []

    def __enter__(self) -> Self:
        self.start()
        waited(lambda: self.written, seconds=30)
        return self

    def __exit__(self, *_: object) -> None:
        self._over.set()
        self.join(timeout=60)

    def run(self) -> None:
        last = time.monotonic()
        while not self._over.wait(PAUSE_SECONDS):
            if self._sign_in() and self._write():
                now = time.monotonic()
                self.gaps.append(now - last)
                last = now

    def _sign_in(self) -> bool:
        answer = self._post("/api/users/login", httpx.codes.OK, json=self._login)
        if answer is None:
            return False
        self._headers = {"Authorization": f"Bearer {answer.json()['accessToken']}"}
        return True

    def _write(self) -> bool:
        event = {"creatorId": self._account["id"], "status": "DRAFT", "date": local_date(days=9)}
        event["title"] = f"draft {len(self.written)}"
        files = {"event": (None, json.dumps(event))}
        answer = self._post("/api/events/", httpx.codes.CREATED, files=files, headers=self._headers)
        if answer is None:
            return False
        self.written.append(answer.json()["eventId"])
        return True

    def _post(self, path: str, expected: int, **content: Any) -> httpx.Response | None:
        """Return the response, ``None`` where it is not the expected one, which is noted."""
        try:
            answer = self._outside.post(path, **content)
        except httpx.HTTPError as error:
            self.failed.append(f"{path} {error!r}")
            return None
        if answer.status_code != expected:
            self.failed.append(f"{path} {answer.status_code} {answer.text[:100]}")
            return None
        return answer

    def lost(self) -> list[str]:
        """Return what was acknowledged and is not there."""
        found = [f"{self._status(one)} {one}" for one in self.written]
        return [one for one in found if not one.startswith("200 ")]

    def _status(self, event_id: str) -> int:
        """Return an event's status, more slowly where the gateway asks for that."""

        def answer() -> int:
            found = self._outside.get(f"/api/events/{event_id}", headers=self._headers)
            return 0 if found.status_code == httpx.codes.TOO_MANY_REQUESTS else found.status_code

        return int(waited(answer, seconds=30))


@pytest.fixture
def writer(outside: httpx.Client) -> Iterator[Writer]:
    with Writer(outside) as one:
        yield one


def members(etn: Installation) -> list[str]:
    """Return the names of MongoDB's pods."""
    return [one["metadata"]["name"] for one in etn.cluster.pods("mongodb")]


def member_states(etn: Installation) -> list[str]:
    """Return the states of MongoDB's members as the first one sees them, sorted."""
    with etn.mongodb() as first:
        return sorted(one["stateStr"] for one in first.admin.command("replSetGetStatus")["members"])


def test_members_come_and_go_and_no_write_is_lost(
    etn: Installation, writer: Writer, measurements: Measurements
) -> None:
    etn.change(MONGODB, 3)
    measurements.record("from one member to three", etn.holds("Ready", seconds=400), 300)
    assert etn.get()["status"]["summary"]["mongo"] == "3/3"
    assert sorted(members(etn)) == ["mongodb-0", "mongodb-1", "mongodb-2"]
    etn.cluster.kill("mongodb-0")
    # The status is as before until the operator looks again.
    waited(lambda: etn.cluster.find("pod", "mongodb-0"), seconds=60)
    etn.cluster.kubectl("wait", "pod/mongodb-0", "--for=condition=Ready", "--timeout=150s")
    waited(lambda: member_states(etn) == ["PRIMARY", "SECONDARY", "SECONDARY"], seconds=120)
    etn.holds("Ready", seconds=200)
    etn.change(MONGODB, 1)
    measurements.record("from three members to one", etn.holds("Ready", seconds=400), 300)
    assert members(etn) == ["mongodb-0"]
    volumes = {one["metadata"]["name"] for one in etn.cluster.items("persistentvolumeclaims")}
    assert {"data-mongodb-0", "data-mongodb-1", "data-mongodb-2"} <= volumes
    count = len(writer.written)
    waited(lambda: len(writer.written) > count + 5, seconds=30)
    measurements.lines += [f"failed meanwhile: {one}" for one in writer.failed[:5]]
    measurements.record(f"longest time without a write, of {count}", max(writer.gaps), 20)
    assert writer.lost() == []


def test_passwords_change_and_no_request_fails(
    etn: Installation, writer: Writer, measurements: Measurements
) -> None:
    before = etn.cluster.secret("events-mongodb"), etn.cluster.secret("events-rabbitmq")
    pods = etn.cluster.uids(*CONTEXTS)
    repairs = etn.measure(CORRECTIONS)
    started = time.monotonic()
    code, said = plugin(etn.cluster, "rotate", "all")
    assert code == 0, said
    waited(lambda: not etn.cluster.uids(*CONTEXTS) & pods, seconds=180)
    etn.holds("Ready")
    measurements.record("all passwords changed and in force", time.monotonic() - started, 180)
    assert etn.measure(CORRECTIONS) == repairs
    after = etn.cluster.secret("events-mongodb"), etn.cluster.secret("events-rabbitmq")
    assert all(old["password"] != new["password"] for old, new in zip(before, after, strict=True))
    with etn.broker() as broker:
        known = broker.get(f"users/{after[1]['username']}").json()
        assert broker.get(f"users/{before[1]['username']}").status_code == httpx.codes.NOT_FOUND
    assert password_matches(known, after[1]["password"])
    count = len(writer.written)
    waited(lambda: len(writer.written) > count + 5, seconds=30)
    measurements.lines += [f"failed meanwhile: {one}" for one in writer.failed[:5]]
    assert not writer.failed, f"of {2 * count} requests"
    assert writer.lost() == []
