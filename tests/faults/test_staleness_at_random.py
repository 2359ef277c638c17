"""Random reads and writes of events over three replicas, whose change streams come and go."""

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
from faults.harness.load_clients import Crowd, new_name, painted
from faults.harness.options import SHORT
from faults.harness.stack import FaultStack
from faults.test_staleness import FAULTS, OLDEST
from services.kit.runtime.cancellation import cancel_and_wait

OPERATIONS = 1_500 if SHORT else 10_000
WORKERS = 6
NIGHTS = 8
WRITES = 0.1

pytestmark = pytest.mark.faults


@dataclass
class Night:
    """An event whose description counts its changes; before `public_from` of them it is a draft."""

    owner: Person
    public_from: int
    id: str = ""
    title: str = field(default_factory=new_name)
    acknowledged: list[float] = field(default_factory=list)
    writing: asyncio.Lock = field(default_factory=asyncio.Lock)

    async def write(self, crowd: Crowd) -> None:
        """Make its next version, at whichever replica."""
        async with self.writing:
            version = len(self.acknowledged)
            auth = self.owner.auth
            event = {
                "creatorId": self.owner.id,
                "status": "DRAFT" if version < self.public_from else "PUBLISHED",
                "title": self.title,
                "description": str(version),
                "date": local_date(days=10),
                "location": {"name": "Teatro Verdi", "city": "Cesena"},
                "tags": ["Party"],
            }
            if self.id:
                answer = await crowd.ask("events", "PUT", f"/{self.id}", json=event, headers=auth)
            else:
                files = {"event": (None, json.dumps(event)), "poster": painted((0, 0, 0))}
                answer = await crowd.ask("events", "POST", "/", files=files, headers=auth)
                self.id = answer.json()["eventId"]
            assert answer.is_success, answer.text
            self.acknowledged.append(time.monotonic())

    def age(self, told: Any, asked: float, *, is_private: bool) -> float:
        """Return for how many seconds something newer had been there than what somebody was told.

        Args:
            told: the event, or `None`.
            asked: when, by `time.monotonic`.
            is_private: whether they may see its drafts.
        """
        version = self.public_from - 1 if told is None else int(told["description"])
        assert told is None or is_private or version >= self.public_from, "a draft was shown"
        newer = self.acknowledged[version + 1 :]
        return max(asked - newer[0], 0.0) if newer else 0.0


@dataclass
class Model:
    """Nights, who reads them, and the oldest that others than their owner were told."""

    crowd: Crowd
    owner: Person
    member: Person
    nights: list[Night]
    chance: random.Random
    oldest: float = 0.0

    async def work(self, turns: Iterator[int]) -> None:
        """Do something at random for each turn."""
        for _ in turns:
            night = self.chance.choice(self.nights)
            if self.chance.random() < WRITES:
                await night.write(self.crowd)
            else:
                await self._read(night, self.chance.choice([self.owner, self.member, None]))

    async def _read(self, night: Night, reader: Person | None) -> None:
        auth = reader.auth if reader else {}
        asked = time.monotonic()
        if self.chance.random() < 1 / 2:
            answer = await self.crowd.ask("events", "GET", f"/{night.id}", headers=auth)
            assert answer.status_code in {200, 403, 404}, answer.text
            told = answer.json() if answer.is_success else None
        else:
            # The same address has the drafts, too, when their owner asks.
            theirs = {"organizationId": self.owner.id}
            answer = await self.crowd.ask("events", "GET", "/search", params=theirs, headers=auth)
            items = answer.raise_for_status().json()["items"]
            told = next((one for one in items if one["eventId"] == night.id), None)
        age = night.age(told, asked, is_private=reader is self.owner)
        if reader is self.owner:
            assert told is not None
            assert age == 0, "who wrote was told something older"
        self.oldest = max(self.oldest, age)


@pytest.fixture
async def three(stack: FaultStack) -> AsyncIterator[None]:
    async with stack.with_one_more("events"):
        yield


async def _cut_at_random(stack: FaultStack, chance: random.Random) -> None:
    """Break the streams, hang them or leave them alone, for up to two seconds each time."""
    while True:
        fault = chance.choice([None, None, *FAULTS.values()])
        async with stack.failing({**fault, "appName": "events"}) if fault else nullcontext():
            await asyncio.sleep(chance.uniform(0.1, 2))


@pytest.mark.usefixtures("three")
async def test_nobody_is_told_what_is_old_or_private(
    stack: FaultStack, crowd: Crowd, seeded: random.Random
) -> None:
    owner = await crowd.register("organization")
    member = await crowd.register("member")
    each = int(OPERATIONS * WRITES / NIGHTS)
    nights = [Night(owner, seeded.randrange(each // 2) if n % 2 else 0) for n in range(NIGHTS)]
    for night in nights:
        await night.write(crowd)
    model = Model(crowd, owner, member, nights, seeded)
    turns = iter(range(OPERATIONS))
    cutting = asyncio.create_task(_cut_at_random(stack, seeded))
    try:
        await asyncio.gather(*(model.work(turns) for _ in range(WORKERS)))
    finally:
        await cancel_and_wait(cutting)
    for night in nights:  # the checker of later tests expects each night to be published once
        while len(night.acknowledged) <= night.public_from:
            await night.write(crowd)
    report.measure(f"oldest of {OPERATIONS} random reads and writes, 3 replicas", model.oldest)
    assert model.oldest <= OLDEST
