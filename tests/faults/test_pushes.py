"""People write to each other while parts die: each socket hears what is stored, in order, once."""

import asyncio
import os
import random
import signal
import time
import uuid
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from dataclasses import dataclass, field
from typing import Any

import pytest
from redis.asyncio import Redis

from client import Person, eventually
from faults.harness import report
from faults.harness.checker import SETTLED_SECONDS, Checker
from faults.harness.load_clients import Crowd
from faults.harness.options import SHORT
from faults.harness.stack import FaultStack
from phone import Phone, phone
from services.notifications.application.announcements import BATCH

SERVICE = "notifications"
# Each message is pushed to both who write.
MESSAGES, PAIRS = (200, 2) if SHORT else (5_000, 8)
PARTS = (SERVICE, "redis", *(() if SHORT else (f"{SERVICE}-2", "chat", "rabbitmq", "mongod")))
WITHOUT_REDIS_SECONDS = 4.0 if SHORT else 30.0
# Chat accepts messages faster than notifications consumes them, so a backlog remains at the end.
SECONDS_PER_MESSAGE = 0.1
BACKLOG_SECONDS = SETTLED_SECONDS + SECONDS_PER_MESSAGE * MESSAGES
FAN_OUT_BATCHES = 12
FAN_OUT_WRITES = (
    "mongodb insert notifications",
    "mongodb update readers",
    "mongodb update announcements",
)

pytestmark = pytest.mark.faults


@dataclass
class Pair:
    """Two who write, each with a socket on each replica and one of an older client."""

    member: Person
    organization: Person
    phones: list[tuple[Person, Phone]] = field(default_factory=list)
    path: str = ""
    sent: list[str] = field(default_factory=list)

    async def begin(self, crowd: Crowd) -> None:
        """Start their conversation."""
        path = f"/users/{self.member.id}/conversations"
        begun = await self._post(crowd, path, {"recipientId": self.organization.id})
        self.path = f"{path}/{begun['conversationId']}/messages"
        self.sent.append(begun["id"])

    async def write(self, crowd: Crowd) -> None:
        """Send one more message, again and again until it is acknowledged."""
        self.sent.append((await self._post(crowd, self.path, {}))["id"])

    async def _post(self, crowd: Crowd, path: str, body: dict[str, str]) -> Any:
        headers = {**self.member.auth, "Idempotency-Key": uuid.uuid4().hex}

        async def step() -> Any:
            message = {**body, "content": "Ciao"}
            answer = await crowd.ask("chat", "POST", path, json=message, headers=headers)
            return answer.json() if answer.status_code == 201 else answer

        return await crowd.until_told(step)

    async def is_heard(self) -> bool:
        """Tell whether the last message has reached every socket."""
        return all(self.sent[-1] in dict(_heard(one)).values() for _, one in self.phones)

    async def compare(self, stack: FaultStack) -> int:
        """Check what was heard against the store and what was acknowledged; count the repeats."""
        repeats = 0
        for person, one in self.phones:
            rows = stack.database(SERVICE)["notifications"].find({"userId": person.id})
            stored = [
                (row["number"], row["metadata"]["messageId"]) async for row in rows.sort("number")
            ]
            assert [message_id for _, message_id in stored] == self.sent
            heard = _heard(one)
            # An older client of a replica that is killed gets the last seconds again (ADR 28).
            assert (heard if "cursor" in one.auth else list(dict.fromkeys(heard))) == stored
            repeats += len(heard) - len(stored)
        return repeats


def _heard(one: Phone) -> list[tuple[int, str]]:
    return [(data["number"], data["metadata"]["messageId"]) for data in one.events("message")]


@pytest.fixture
async def pairs(stack: FaultStack, crowd: Crowd) -> AsyncIterator[list[Pair]]:
    found = [
        Pair(await crowd.register("member"), await crowd.register("organization"))
        for _ in range(PAIRS)
    ]
    urls = [stack.address(name) for name in stack.replicas[SERVICE]]
    async with AsyncExitStack() as opened:
        for pair in found:
            for person, older_at in zip((pair.member, pair.organization), urls, strict=True):
                phones = [phone(url, token=person.access, cursor=0) for url in urls]
                for one in (*phones, phone(older_at, token=person.access)):
                    pair.phones.append((person, await opened.enter_async_context(one)))
            await pair.begin(crowd)
        yield found


async def test_sockets_hear_what_is_stored_when_parts_are_killed(
    stack: FaultStack, crowd: Crowd, checker: Checker, pairs: list[Pair], seeded: random.Random
) -> None:
    async def write(pair: Pair, count: int) -> None:
        while len(pair.sent) < count:
            await pair.write(crowd)

    async def kill(part: str, count: int) -> None:
        async def reached() -> bool:
            return len(pairs[0].sent) >= count

        await eventually(reached, seconds=120, every=0.01)
        await stack.kill(part)

    share = MESSAGES / PAIRS / len(PARTS)
    for place, part in enumerate(seeded.sample(PARTS, len(PARTS))):
        writing = [write(pair, round(share * (place + 1))) for pair in pairs]
        await asyncio.gather(kill(part, int(share * (place + seeded.random() / 2))), *writing)
    assert await checker.settle(seconds=BACKLOG_SECONDS) == []
    for pair in pairs:
        await eventually(pair.is_heard, seconds=SETTLED_SECONDS)
    repeats = sum([await pair.compare(stack) for pair in pairs])
    report.note(
        f"{2 * MESSAGES} pushes through kills of {', '.join(PARTS)}: none lost; none doubled with "
        f"a cursor, {repeats} to older clients"
    )


async def test_a_cut_subscription_and_a_rolling_restart_lose_and_double_nothing(
    stack: FaultStack, crowd: Crowd, pairs: list[Pair]
) -> None:
    async def disturb() -> None:
        async with Redis.from_url(stack.environment(SERVICE)["REDIS_URL"]) as cache:
            subscribers = await eventually(lambda: cache.client_list("pubsub"))
            assert await cache.client_kill_filter(subscribers[0]["id"]) == 1
        # Heard before the restarts, whose new connections would catch up in any case.
        await pairs[0].write(crowd)
        await eventually(pairs[0].is_heard, seconds=SETTLED_SECONDS)
        for name in stack.replicas[SERVICE]:
            before = stack.restarts(name)
            os.kill(stack.pid(name), signal.SIGTERM)
            await stack.returned(name, before)

    disturbing = asyncio.create_task(disturb())
    while not disturbing.done():
        await asyncio.gather(asyncio.sleep(0.1), *(pair.write(crowd) for pair in pairs[1:]))
    await disturbing
    for pair in pairs:
        await eventually(pair.is_heard, seconds=SETTLED_SECONDS)
    assert [await pair.compare(stack) for pair in pairs] == [0] * PAIRS


@pytest.mark.parametrize("write", FAN_OUT_WRITES)
async def test_a_fan_out_that_is_killed_tells_each_follower_once(
    stack: FaultStack, crowd: Crowd, write: str
) -> None:
    organizer = await crowd.register("organization")
    database = stack.database(SERVICE)
    followers = sorted(uuid.uuid4().hex for _ in range(FAN_OUT_BATCHES * BATCH + 1))
    follow = {"subjectId": organizer.id, "active": True, "version": 1}
    await database["interests"].insert_many(
        {"_id": f"{user_id}:{organizer.id}", "userId": user_id, **follow} for user_id in followers
    )
    rows = database["notifications"]
    event_id = await crowd.publish(organizer)
    # Once a batch is committed, so that there is a position to go on from.
    await eventually(lambda: rows.find_one({"userId": followers[0]}), every=0.01)
    async with stack.dying(SERVICE, write):
        assert await rows.find_one({"userId": followers[-1]}) is None
    await eventually(lambda: rows.find_one({"userId": followers[-1]}), seconds=SETTLED_SECONDS)
    stored = [(row["userId"], row["number"]) async for row in rows.find({"about": event_id})]
    assert sorted(stored) == [(user_id, 1) for user_id in followers]


async def test_messages_without_redis_reach_every_socket_once(
    stack: FaultStack, crowd: Crowd, pairs: list[Pair]
) -> None:
    async def write(pair: Pair, until: float) -> None:
        while (started := time.monotonic()) < until:
            await pair.write(crowd)
            await eventually(pair.is_heard, every=0.02)
            waits.append(time.monotonic() - started)

    waits: list[float] = []
    for pair in pairs:
        await eventually(pair.is_heard, seconds=SETTLED_SECONDS)
    await stack.hold("redis")
    try:
        until = time.monotonic() + WITHOUT_REDIS_SECONDS
        await asyncio.gather(*(write(pair, until) for pair in pairs))
        for name in stack.replicas[SERVICE]:
            assert "deaf" in (await crowd.http.get(f"{stack.address(name)}/health/ready")).text
    finally:
        await stack.release("redis")
    for seconds in waits:
        report.measure("from a message to all its sockets, without Redis", seconds)
    assert [await pair.compare(stack) for pair in pairs] == [0] * PAIRS
