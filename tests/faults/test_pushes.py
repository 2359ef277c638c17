"""Tests that sockets receive every notification once and in order while components are killed."""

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
from faults.harness.load_clients import LoadClients
from faults.harness.options import SHORT
from faults.harness.stack import FaultStack
from realtime_client import RealtimeClient, connected_client
from services.notifications.application.announcements import BATCH

SERVICE = "notifications"
# Each chat message is pushed to both its sender and its recipient.
MESSAGES, PAIRS = (200, 2) if SHORT else (5_000, 8)
COMPONENTS = (SERVICE, "redis", *(() if SHORT else (f"{SERVICE}-2", "chat", "rabbitmq", "mongod")))
WITHOUT_REDIS_SECONDS = 4.0 if SHORT else 30.0
# Chat accepts messages faster than notifications consumes them, so a backlog remains at the end.
SECONDS_PER_MESSAGE = 0.1
BACKLOG_SECONDS = SETTLED_SECONDS + SECONDS_PER_MESSAGE * MESSAGES
FAN_OUT_BATCHES = 12
FAN_OUT_WRITES = (
    "mongodb insert notifications",
    "mongodb update recipients",
    "mongodb update announcements",
)

pytestmark = pytest.mark.faults


@dataclass
class Pair:
    """The two users of a conversation.

    Each user has one socket with a cursor per replica, and one legacy socket without a cursor.
    """

    member: Person
    organization: Person
    sockets: list[tuple[Person, RealtimeClient]] = field(default_factory=list)
    path: str = ""
    sent: list[str] = field(default_factory=list)

    async def begin(self, clients: LoadClients) -> None:
        """Start the conversation with a message from the member."""
        path = f"/users/{self.member.id}/conversations"
        message = await self._post(clients, path, {"recipientId": self.organization.id})
        self.path = f"{path}/{message['conversationId']}/messages"
        self.sent.append(message["id"])

    async def write(self, clients: LoadClients) -> None:
        """Send a chat message, retrying until it is acknowledged."""
        self.sent.append((await self._post(clients, self.path, {}))["id"])

    async def _post(self, clients: LoadClients, path: str, body: dict[str, str]) -> Any:
        headers = {**self.member.auth, "Idempotency-Key": uuid.uuid4().hex}

        async def step() -> Any:
            message = {**body, "content": "Ciao"}
            response = await clients.request("chat", "POST", path, json=message, headers=headers)
            return response.json() if response.status_code == 201 else response

        return await clients.retry(step)

    async def is_delivered(self) -> bool:
        """Return whether the last message has reached every socket."""
        return all(
            self.sent[-1] in dict(_received_messages(socket)).values() for _, socket in self.sockets
        )

    async def compare(self, stack: FaultStack) -> int:
        """Assert that sent, stored and received messages match. Return the duplicate count."""
        duplicates = 0
        for person, socket in self.sockets:
            rows = stack.database(SERVICE)["notifications"].find({"userId": person.id})
            stored = [
                (row["number"], row["metadata"]["messageId"]) async for row in rows.sort("number")
            ]
            assert [message_id for _, message_id in stored] == self.sent
            received = _received_messages(socket)
            # After a replica is killed, clients without a cursor get duplicates (ADR 28).
            assert (
                received if "cursor" in socket.auth else list(dict.fromkeys(received))
            ) == stored
            duplicates += len(received) - len(stored)
        return duplicates


def _received_messages(socket: RealtimeClient) -> list[tuple[int, str]]:
    return [(data["number"], data["metadata"]["messageId"]) for data in socket.events("message")]


@pytest.fixture
async def pairs(stack: FaultStack, clients: LoadClients) -> AsyncIterator[list[Pair]]:
    user_pairs = [
        Pair(await clients.register("member"), await clients.register("organization"))
        for _ in range(PAIRS)
    ]
    urls = [stack.address(name) for name in stack.replicas[SERVICE]]
    async with AsyncExitStack() as exit_stack:
        for pair in user_pairs:
            for person, legacy_url in zip((pair.member, pair.organization), urls, strict=True):
                sockets = [connected_client(url, token=person.access, cursor=0) for url in urls]
                for socket in (*sockets, connected_client(legacy_url, token=person.access)):
                    client = await exit_stack.enter_async_context(socket)
                    client.requests_pages = True
                    pair.sockets.append((person, client))
            await pair.begin(clients)
        yield user_pairs


async def test_sockets_receive_every_stored_notification_despite_kills(
    stack: FaultStack, clients: LoadClients, checker: Checker, pairs: list[Pair], rng: random.Random
) -> None:
    async def write(pair: Pair, count: int) -> None:
        while len(pair.sent) < count:
            await pair.write(clients)

    async def kill(component: str, count: int) -> None:
        async def reached() -> bool:
            return len(pairs[0].sent) >= count

        await eventually(reached, seconds=120, every=0.01)
        await stack.kill(component)

    share = MESSAGES / PAIRS / len(COMPONENTS)
    for index, component in enumerate(rng.sample(COMPONENTS, len(COMPONENTS))):
        writing = [write(pair, round(share * (index + 1))) for pair in pairs]
        await asyncio.gather(kill(component, int(share * (index + rng.random() / 2))), *writing)
    assert await checker.settle(seconds=BACKLOG_SECONDS) == []
    for pair in pairs:
        await eventually(pair.is_delivered, seconds=SETTLED_SECONDS)
    duplicates = sum([await pair.compare(stack) for pair in pairs])
    report.note(
        f"{2 * MESSAGES} pushes through kills of {', '.join(COMPONENTS)}: none lost, "
        f"no duplicates with a cursor, {duplicates} without"
    )


async def test_redis_disconnect_and_rolling_restart_deliver_each_notification_once(
    stack: FaultStack, clients: LoadClients, pairs: list[Pair]
) -> None:
    async def disturb() -> None:
        async with Redis.from_url(stack.environment(SERVICE)["REDIS_URL"]) as cache:
            subscribers = await eventually(lambda: cache.client_list("pubsub"))
            assert await cache.client_kill_filter(subscribers[0]["id"]) == 1
        # Check delivery before the restarts, because reconnecting would hide a lost message.
        await pairs[0].write(clients)
        await eventually(pairs[0].is_delivered, seconds=SETTLED_SECONDS)
        for name in stack.replicas[SERVICE]:
            before = stack.restarts(name)
            os.kill(stack.pid(name), signal.SIGTERM)
            await stack.wait_for_restart(name, before)

    disturbing = asyncio.create_task(disturb())
    while not disturbing.done():
        await asyncio.gather(asyncio.sleep(0.1), *(pair.write(clients) for pair in pairs[1:]))
    await disturbing
    for pair in pairs:
        await eventually(pair.is_delivered, seconds=SETTLED_SECONDS)
    assert [await pair.compare(stack) for pair in pairs] == [0] * PAIRS


@pytest.mark.parametrize("write", FAN_OUT_WRITES)
async def test_fan_out_interrupted_by_crash_notifies_each_follower_once(
    stack: FaultStack, clients: LoadClients, write: str
) -> None:
    organizer = await clients.register("organization")
    database = stack.database(SERVICE)
    followers = sorted(uuid.uuid4().hex for _ in range(FAN_OUT_BATCHES * BATCH + 1))
    follow = {"subjectId": organizer.id, "active": True, "version": 1}
    await database["interests"].insert_many(
        {"_id": f"{user_id}:{organizer.id}", "userId": user_id, **follow} for user_id in followers
    )
    rows = database["notifications"]
    event_id = await clients.publish(organizer)
    # Wait for the first batch to commit, so that the fan-out has a position to resume from.
    await eventually(lambda: rows.find_one({"userId": followers[0]}), every=0.01)
    async with stack.crash_after(SERVICE, write):
        assert await rows.find_one({"userId": followers[-1]}) is None
    await eventually(lambda: rows.find_one({"userId": followers[-1]}), seconds=SETTLED_SECONDS)
    stored = [(row["userId"], row["number"]) async for row in rows.find({"about": event_id})]
    assert sorted(stored) == [(user_id, 1) for user_id in followers]


async def test_messages_without_redis_reach_every_socket_once(
    stack: FaultStack, clients: LoadClients, pairs: list[Pair]
) -> None:
    async def write(pair: Pair, until: float) -> None:
        while (started := time.monotonic()) < until:
            await pair.write(clients)
            await eventually(pair.is_delivered, every=0.02)
            waits.append(time.monotonic() - started)

    waits: list[float] = []
    for pair in pairs:
        await eventually(pair.is_delivered, seconds=SETTLED_SECONDS)
    await stack.hold("redis")
    try:
        until = time.monotonic() + WITHOUT_REDIS_SECONDS
        await asyncio.gather(*(write(pair, until) for pair in pairs))
        for name in stack.replicas[SERVICE]:
            assert (
                "not subscribed"
                in (await clients.http.get(f"{stack.address(name)}/health/ready")).text
            )
    finally:
        await stack.release("redis")
    for seconds in waits:
        report.measure("from a message to all its sockets, without Redis", seconds)
    assert [await pair.compare(stack) for pair in pairs] == [0] * PAIRS
