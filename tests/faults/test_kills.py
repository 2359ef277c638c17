"""Tests consistency when components are killed while users register and publish events."""

import asyncio
import itertools
import math
import random

import pytest

from client import Person
from faults.harness import report
from faults.harness.checker import Checker
from faults.harness.ledger import Ledger
from faults.harness.load_clients import LoadClients
from faults.harness.options import REQUESTS_PER_KIND, SHORT
from faults.harness.recovery import Recovery
from faults.harness.stack import FaultStack

WORKERS = 6
ORGANIZERS = 4
COMPONENTS = (
    *("users", "events", "media", "interactions", "chat", "ticketing", "notifications"),
    *("rabbitmq", "mongod", "redis", "keycloak", "s3"),
)
RELAYS = ("relay of users", "relay of events")
SHORT_COMPONENTS = ("users-2", "rabbitmq", "mongod", "relay of events")

pytestmark = pytest.mark.faults


class Load:
    """Runs registrations and event publications in random order on concurrent workers."""

    def __init__(self, clients: LoadClients, organizers: list[Person], rng: random.Random) -> None:
        self._clients = clients
        organizer_cycle = itertools.cycle(organizers)
        self._remaining = [*["register"] * REQUESTS_PER_KIND, *["publish"] * REQUESTS_PER_KIND]
        rng.shuffle(self._remaining)
        self._organizers = organizer_cycle
        self._roles = itertools.cycle(("member", "organization"))
        self._served = asyncio.Condition()
        self._allowed = asyncio.Semaphore(0)
        self.done = 0

    def allow(self, count: int) -> None:
        """Allow `count` more requests to start."""
        for _ in range(count):
            self._allowed.release()

    async def run(self) -> None:
        async with asyncio.TaskGroup() as group:
            for _ in range(WORKERS):
                group.create_task(self._work())

    async def _work(self) -> None:
        while self._remaining:
            kind = self._remaining.pop()
            await self._allowed.acquire()
            if kind == "register":
                await self._clients.register(next(self._roles))
            else:
                await self._clients.publish(next(self._organizers))
            self.done += 1
            async with self._served:
                self._served.notify_all()

    async def until(self, count: int) -> None:
        """Wait until `count` requests have completed."""
        while self.done < count:
            async with self._served:
                await self._served.wait()


async def kill_and_wait(stack: FaultStack, component: str) -> tuple[str, float]:
    """Kill a component, and return its name and the monotonic time at which it recovered.

    "relay of <service>" selects the replica that holds the outbox relay lease.
    """
    if component.startswith("relay"):
        service = component.rpartition(" ")[2]
        holder = await stack.relay_of(service)
        return holder, await stack.kill(holder)
    return component, await stack.kill(component)


@pytest.mark.smoke
async def test_killing_components_under_load_causes_no_lost_duplicate_or_partial_writes(
    stack: FaultStack,
    clients: LoadClients,
    checker: Checker,
    ledger: Ledger,
    canary: Person,
    rng: random.Random,
) -> None:
    organizers = [await clients.register("organization") for _ in range(ORGANIZERS)]
    components = list(SHORT_COMPONENTS if SHORT else COMPONENTS + RELAYS)
    rng.shuffle(components)
    load = Load(clients, organizers, rng)
    recovery = Recovery(stack, clients, canary)
    running = asyncio.create_task(load.run())
    # Release the load in shares, or it would finish before the last components are killed.
    share = math.ceil(2 * REQUESTS_PER_KIND / len(components))
    for index, component in enumerate(components):
        load.allow(share)
        await load.until(int(share * (index + rng.random() / 2)))
        served = load.done
        name, since = await kill_and_wait(stack, component)
        report.note(
            f"killed {component} ({name}) after {served} of {2 * REQUESTS_PER_KIND} were served"
        )
        await recovery.measure(component, since)
    await running
    assert await checker.findings() == []
    assert load.done == 2 * REQUESTS_PER_KIND
    report.note(
        f"{len(ledger.users)} users and {len(ledger.events)} events acknowledged and verified, "
        f"clients repeated {ledger.retries} requests"
    )
