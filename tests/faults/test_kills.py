"""Parts die by SIGKILL while people register and publish; nothing is lost, doubled or half."""

import asyncio
import itertools
import math
import random

import pytest

from client import Person
from faults.harness import report
from faults.harness.checker import Checker
from faults.harness.ledger import Ledger
from faults.harness.load_clients import Crowd
from faults.harness.options import EACH, SHORT
from faults.harness.recovery import Recovery
from faults.harness.stack import FaultStack

WORKERS = 6
ORGANIZERS = 4
PARTS = (
    *("users", "events", "media", "interactions", "chat", "ticketing", "notifications"),
    *("rabbitmq", "mongod", "redis", "keycloak", "s3"),
)
RELAYS = ("relay of users", "relay of events")
SHORT_PARTS = ("users-2", "rabbitmq", "mongod", "relay of events")

pytestmark = pytest.mark.faults


class Load:
    """Registrations and publications in a random order, by a few workers at a time."""

    def __init__(self, crowd: Crowd, organizers: list[Person], seeded: random.Random) -> None:
        self._crowd = crowd
        turns = itertools.cycle(organizers)
        self._left = [*["register"] * EACH, *["publish"] * EACH]
        seeded.shuffle(self._left)
        self._organizers = turns
        self._roles = itertools.cycle(("member", "organization"))
        self._served = asyncio.Condition()
        self._allowed = asyncio.Semaphore(0)
        self.done = 0

    def allow(self, count: int) -> None:
        """Let so many more requests begin."""
        for _ in range(count):
            self._allowed.release()

    async def run(self) -> None:
        async with asyncio.TaskGroup() as group:
            for _ in range(WORKERS):
                group.create_task(self._work())

    async def _work(self) -> None:
        while self._left:
            kind = self._left.pop()
            await self._allowed.acquire()
            if kind == "register":
                await self._crowd.register(next(self._roles))
            else:
                await self._crowd.publish(next(self._organizers))
            self.done += 1
            async with self._served:
                self._served.notify_all()

    async def until(self, count: int) -> None:
        """Return once so many requests were served."""
        while self.done < count:
            async with self._served:
                await self._served.wait()


async def killed(stack: FaultStack, part: str) -> tuple[str, float]:
    """Kill a part, the replica that relays for a service among them, and wait for its return."""
    if part.startswith("relay"):
        service = part.rpartition(" ")[2]
        holder = await stack.relay_of(service)
        return holder, await stack.kill(holder)
    return part, await stack.kill(part)


@pytest.mark.smoke
async def test_nothing_is_lost_doubled_or_half_when_parts_are_killed(
    stack: FaultStack,
    crowd: Crowd,
    checker: Checker,
    ledger: Ledger,
    canary: Person,
    seeded: random.Random,
) -> None:
    organizers = [await crowd.register("organization") for _ in range(ORGANIZERS)]
    parts = list(SHORT_PARTS if SHORT else PARTS + RELAYS)
    seeded.shuffle(parts)
    load = Load(crowd, organizers, seeded)
    recovery = Recovery(stack, crowd, canary)
    running = asyncio.create_task(load.run())
    # Each kill has its share of the load: else it would all be over while a few parts come back.
    share = math.ceil(2 * EACH / len(parts))
    for place, part in enumerate(parts):
        load.allow(share)
        await load.until(int(share * (place + seeded.random() / 2)))
        served = load.done
        name, since = await killed(stack, part)
        report.note(f"killed {part} ({name}) after {served} of {2 * EACH} were served")
        await recovery.measured(part, since)
    await running
    assert await checker.findings() == []
    assert load.done == 2 * EACH
    report.note(
        f"{len(ledger.people)} people and {len(ledger.nights)} nights told, all there and whole; "
        f"clients repeated {ledger.retries} requests"
    )
