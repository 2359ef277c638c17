"""Tests random reads and writes of events on three replicas while change streams fail."""

import asyncio
import json
import random
import time
from collections.abc import AsyncIterator, Iterator
from contextlib import nullcontext
from dataclasses import dataclass, field
from typing import Any

import pytest

from client import Person, local_date
from faults.harness import report
from faults.harness.load_clients import LoadClients, new_name, solid_image
from faults.harness.options import SHORT
from faults.harness.stack import FaultStack
from faults.test_staleness import FAULTS, MAX_STALENESS_SECONDS
from services.kit.runtime.cancellation import cancel_and_wait

OPERATIONS = 1_500 if SHORT else 10_000
WORKERS = 6
EVENTS = 8
WRITE_RATIO = 0.1

pytestmark = pytest.mark.faults


@dataclass
class VersionedEvent:
    """An event whose description is its version. Versions below `public_from` are drafts."""

    owner: Person
    public_from: int
    id: str = ""
    title: str = field(default_factory=new_name)
    date: str = field(default_factory=lambda: local_date(days=10))
    acknowledged: list[float] = field(default_factory=list)
    writing: asyncio.Lock = field(default_factory=asyncio.Lock)

    async def write(self, clients: LoadClients) -> None:
        """Write the next version of the event through any replica."""
        async with self.writing:
            version = len(self.acknowledged)
            auth = self.owner.auth
            event = {
                "creatorId": self.owner.id,
                "status": "DRAFT" if version < self.public_from else "PUBLISHED",
                "title": self.title,
                "description": str(version),
                "date": self.date,
                "location": {"name": "Teatro Brina", "city": "Cesena"},
                "tags": ["Party"],
            }
            if self.id:
                response = await clients.request(
                    "events", "PUT", f"/{self.id}", json=event, headers=auth
                )
            else:
                files = {"event": (None, json.dumps(event)), "poster": solid_image((0, 0, 0))}
                response = await clients.request("events", "POST", "/", files=files, headers=auth)
                self.id = response.json()["eventId"]
            assert response.is_success, response.text
            self.acknowledged.append(time.monotonic())

    def age(self, returned: Any, requested_at: float, *, is_private: bool) -> float:
        """Return how stale a response was, in seconds.

        Args:
            returned: the event in the response, or None if the event was absent.
            requested_at: the time of the request, from `time.monotonic`.
            is_private: whether the reader may see drafts.
        """
        version = self.public_from - 1 if returned is None else int(returned["description"])
        assert returned is None or is_private or version >= self.public_from, "a draft was shown"
        newer = self.acknowledged[version + 1 :]
        return max(requested_at - newer[0], 0.0) if newer else 0.0


@dataclass
class Model:
    """Runs random operations on events and tracks the maximum staleness of the reads."""

    clients: LoadClients
    owner: Person
    member: Person
    events: list[VersionedEvent]
    rng: random.Random
    max_staleness: float = 0.0

    async def work(self, operations: Iterator[int]) -> None:
        """Perform one random read or write for each item of the shared iterator."""
        for _ in operations:
            event = self.rng.choice(self.events)
            if self.rng.random() < WRITE_RATIO:
                await event.write(self.clients)
            else:
                await self._read(event, self.rng.choice([self.owner, self.member, None]))

    async def _read(self, event: VersionedEvent, reader: Person | None) -> None:
        auth = reader.auth if reader else {}
        requested_at = time.monotonic()
        first_version = len(event.acknowledged)
        if self.rng.random() < 1 / 2:
            response = await self.clients.request("events", "GET", f"/{event.id}", headers=auth)
            assert response.status_code in {200, 403, 404}, response.text
            returned = response.json() if response.is_success else None
        else:
            # The same search URL also returns drafts when their owner is the caller.
            query = {"organizationId": self.owner.id}
            response = await self.clients.request(
                "events", "GET", "/search", params=query, headers=auth
            )
            items = response.raise_for_status().json()["items"]
            returned = next((item for item in items if item["eventId"] == event.id), None)
            # A MongoDB query can miss a document whose index keys change while it runs.
            if returned is None and first_version <= event.public_from <= len(event.acknowledged):
                return
        age = event.age(returned, requested_at, is_private=reader is self.owner)
        if reader is self.owner:
            assert returned is not None, f"{response.url}: {response.text[:200]}"
            assert age == 0, "the writer received a stale response"
        self.max_staleness = max(self.max_staleness, age)


@pytest.fixture
async def three_replicas(stack: FaultStack) -> AsyncIterator[None]:
    async with stack.extra_replica("events"):
        yield


async def _disrupt_change_streams(stack: FaultStack, rng: random.Random) -> None:
    """Randomly break, block or restore the change streams, for up to two seconds at a time."""
    while True:
        fault = rng.choice([None, None, *FAULTS.values()])
        async with stack.failing({**fault, "appName": "events"}) if fault else nullcontext():
            await asyncio.sleep(rng.uniform(0.1, 2))


@pytest.mark.usefixtures("three_replicas")
async def test_random_reads_return_no_stale_events_and_leak_no_drafts(
    stack: FaultStack, clients: LoadClients, rng: random.Random
) -> None:
    owner = await clients.register("organization")
    member = await clients.register("member")
    writes_per_event = int(OPERATIONS * WRITE_RATIO / EVENTS)
    events = [
        VersionedEvent(owner, rng.randrange(writes_per_event // 2) if n % 2 else 0)
        for n in range(EVENTS)
    ]
    for event in events:
        await event.write(clients)
    model = Model(clients, owner, member, events, rng)
    operations = iter(range(OPERATIONS))
    disruption = asyncio.create_task(_disrupt_change_streams(stack, rng))
    try:
        await asyncio.gather(*(model.work(operations) for _ in range(WORKERS)))
    finally:
        await cancel_and_wait(disruption)
    for event in events:  # Later consistency checks expect every event to be published.
        while len(event.acknowledged) <= event.public_from:
            await event.write(clients)
    report.measure(
        f"maximum staleness in {OPERATIONS} random reads and writes, 3 replicas",
        model.max_staleness,
    )
    assert model.max_staleness <= MAX_STALENESS_SECONDS
