"""A queue with partitions keeps each key's order, and each effect happens once, whoever dies."""

import asyncio
import itertools
import os
import signal
import sys
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from pathlib import Path

import pytest
from aio_pika.abc import AbstractIncomingMessage

from client import eventually
from eventonight_operator.systems.rabbitmq import topology as declared
from kit.messaging.recording_replica import LOGS, subscriptions
from servers import Servers
from services.contracts.messages import UserDeleted, encode
from services.kit.messaging import dlq, inbox
from services.kit.messaging.broker import Broker
from services.kit.storage.mongo import Mongo
from topology import declare

REPLICAS = 3
KILLS = 3
KEYS = tuple(f"k{n}" for n in range(40))
# Enough to see a guard missing.
FEW_KEYS = KEYS[:8]
VERSIONS = list(range(1, 26))
# Three heartbeats, and time for a busy machine.
TAKEOVER_SECONDS = 25
ROOT = Path(__file__).parents[3]


@pytest.fixture
async def broker(vhost: str) -> AsyncIterator[Broker]:
    opened = Broker(vhost, service="test")
    yield opened
    await opened.close()


async def send(broker: Broker, key: str, version: int) -> None:
    name = f"{key}:{version}"
    body = encode(
        UserDeleted(id=key), occurred_at="2026-01-01T00:00:00Z", id=name, key=key, version=version
    )

    async def is_confirmed() -> bool:
        try:
            await broker.publish(UserDeleted.routing_key, body, message_id=name, key=key)
        except TimeoutError:
            return False
        return True

    # Like the outbox relay, publish again when a busy broker confirms too late.
    await eventually(is_confirmed, seconds=60)


async def send_all(broker: Broker, keys: Sequence[str]) -> None:
    """Send each key's versions in order, some again at once and some late, the last one once.

    Neighbours in a partition are of one key, so that whoever overtakes is seen.
    """
    for key, version in itertools.product(keys, VERSIONS):
        await send(broker, key, version)
        if version % 10 == 0:
            await send(broker, key, version)
            await send(broker, key, version - 1)


class Replicas:
    """Equal processes that record what the queue delivers; one that is killed is replaced."""

    def __init__(self, servers: Servers, database: Mongo, urls: dict[str, str]) -> None:
        self._servers = servers
        self._consumers = f"consumers/{urls['AMQP_URL'].rpartition('/')[2]}"
        self._logs = database[LOGS]
        self._environment = {
            **os.environ,
            "PYTHONPATH": f"{ROOT}{os.pathsep}{ROOT / 'tests'}",
            **urls,
        }
        self._running: list[asyncio.subprocess.Process] = []
        self.guards_off: list[str] = []

    async def start(self) -> None:
        program = str(ROOT / "tests/kit/messaging/recording_replica.py")
        process = await asyncio.create_subprocess_exec(
            sys.executable, program, *self.guards_off, env=self._environment
        )
        self._running.append(process)

    async def start_all(self) -> None:
        """Start as many as there are to be; one that came late would find no rival."""
        for _ in range(REPLICAS):
            await self.start()
        await eventually(self._all_consume, seconds=60)

    async def _all_consume(self) -> bool:
        """Tell whether each is a consumer of each partition, be it one that stands by."""
        assert all(process.returncode is None for process in self._running)
        async with await self._servers.rabbitmq() as admin:
            found = (await admin.get(self._consumers)).json()
        return len(found) == REPLICAS * len(subscriptions.queue.physical_names)

    async def kill_a_working_one(self) -> None:
        """Kill a replica once it has had an effect: one that stands by would prove nothing."""
        killed = await eventually(self.working, seconds=60)
        self._running.remove(killed)
        killed.kill()
        await killed.wait()

    async def all_work(self) -> bool:
        """Tell whether each has had an effect."""
        return {one.pid for one in self._running} <= set(await self._logs.distinct("replica"))

    async def working(self) -> asyncio.subprocess.Process | None:
        pids = await self._logs.distinct("replica")
        return next((process for process in self._running if process.pid in pids), None)

    async def stop(self) -> None:
        for process in self._running:
            process.kill()
            await process.wait()

    async def logs(self, keys: Sequence[str]) -> dict[str, list[int]]:
        """Return the versions that each key's log has, once no version is missing."""

        async def complete() -> dict[str, list[int]]:
            logs = {row["_id"]: row["versions"] async for row in self._logs.find()}
            return logs if all(set(VERSIONS) <= set(logs.get(key, ())) for key in keys) else {}

        found: dict[str, list[int]] = await eventually(complete, seconds=90)
        return found


@pytest.fixture
async def replicas(
    servers: Servers, database: Mongo, mongo_url: str, vhost: str
) -> AsyncIterator[Replicas]:
    await database.ensure_indexes(inbox.INDEXES)
    made = Replicas(servers, database, {"MONGO_URL": mongo_url, "AMQP_URL": vhost})
    yield made
    await made.stop()


async def recorded(
    replicas: Replicas, broker: Broker, keys: Sequence[str], *, kills: int = 0
) -> dict[str, list[int]]:
    """Return the logs of these keys, made by replicas of which some are killed meanwhile."""
    await replicas.start_all()
    async with asyncio.TaskGroup() as group:
        group.create_task(send_all(broker, keys))
        for _ in range(kills):
            await replicas.kill_a_working_one()
            await replicas.start()
    return await replicas.logs(keys)


@pytest.mark.system
async def test_each_version_is_recorded_once_and_in_order_while_replicas_are_killed(
    servers: Servers, vhost: str, broker: Broker, replicas: Replicas
) -> None:
    await declare(servers, vhost, subscriptions.queue)
    assert await recorded(replicas, broker, KEYS, kills=KILLS) == dict.fromkeys(KEYS, VERSIONS)


@pytest.mark.long
async def test_replicas_that_come_later_take_their_share_and_no_key_loses_its_order(
    servers: Servers, vhost: str, broker: Broker, replicas: Replicas
) -> None:
    await declare(servers, vhost, subscriptions.queue)
    await replicas.start()
    keys = ["k0"]
    await send_all(broker, keys)
    await eventually(replicas.working, seconds=60)
    for _ in subscriptions.queue.physical_names[1:]:
        await replicas.start()
    async with asyncio.timeout(90):
        while not await replicas.all_work():
            keys.append(f"k{len(keys)}")
            await send_all(broker, keys[-1:])
    assert await replicas.logs(keys) == dict.fromkeys(keys, VERSIONS)


@pytest.mark.long
async def test_a_replica_that_hangs_soon_loses_its_partitions(
    servers: Servers, vhost: str, broker: Broker, replicas: Replicas, database: Mongo
) -> None:
    await declare(servers, vhost, subscriptions.queue)
    await recorded(replicas, broker, ["k0"])
    hung = await eventually(replicas.working)
    hung.send_signal(signal.SIGSTOP)
    await send(broker, "k0", VERSIONS[-1] + 1)

    async def recorded_by_another() -> bool:
        return await database[LOGS].distinct("replica") != [hung.pid]

    await eventually(recorded_by_another, seconds=TAKEOVER_SECONDS)
    assert await replicas.logs(["k0"]) == {"k0": [*VERSIONS, VERSIONS[-1] + 1]}


@pytest.mark.long
async def test_versions_are_recorded_twice_without_the_inbox(
    servers: Servers, vhost: str, broker: Broker, replicas: Replicas
) -> None:
    await declare(servers, vhost, subscriptions.queue)
    replicas.guards_off = ["inbox"]
    logs = await recorded(replicas, broker, FEW_KEYS)
    assert all(len(versions) > len(VERSIONS) for versions in logs.values())


@pytest.mark.long
async def test_versions_are_recorded_out_of_order_without_the_single_active_consumer(
    servers: Servers,
    vhost: str,
    broker: Broker,
    replicas: Replicas,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(declared, "QUEUE_ARGUMENTS", {"x-queue-type": "quorum"})
    await declare(servers, vhost, subscriptions.queue)
    logs = await recorded(replicas, broker, FEW_KEYS)
    assert any(versions != VERSIONS for versions in logs.values())


@asynccontextmanager
async def taken(
    broker: Broker, count: int, *, to_dead_letters: bool = False
) -> AsyncIterator[dict[str, list[str | None]]]:
    """Take so many messages and yield the ids of what came from each partition, in its order.

    A broker may forget the last settlements of a channel that is closed right after them.
    """
    found: dict[str, list[str | None]] = {name: [] for name in subscriptions.queue.physical_names}
    arrived: asyncio.Queue[AbstractIncomingMessage] = asyncio.Queue()
    async with await broker.connect() as connection, connection.channel() as channel:
        for name in found:
            await (await channel.get_queue(name)).consume(arrived.put, consumer_tag=name)
        for _ in range(count):
            async with asyncio.timeout(20):
                message = await arrived.get()
            found[message.consumer_tag or ""].append(message.message_id)
            await (message.reject() if to_dead_letters else message.ack())
        yield found


async def dead_letters(vhost: str, action: str, limit: int) -> None:
    """Run the command by which people look after the queue's dead letters."""
    words = ["-m", "services", "dlq", action, subscriptions.queue.name, "--limit", str(limit)]
    process = await asyncio.create_subprocess_exec(
        sys.executable, *words, cwd=ROOT, env={**os.environ, "AMQP_URL": vhost}
    )
    assert await process.wait() == 0


async def test_replayed_dead_letters_return_to_the_partition_of_their_key_in_their_order(
    servers: Servers, vhost: str, broker: Broker
) -> None:
    await declare(servers, vhost, subscriptions.queue)
    sent = list(itertools.product(VERSIONS[:5], KEYS))
    for version, key in sent:
        await send(broker, key, version)

    async def dead() -> bool:
        return await dlq.depth(broker, subscriptions.queue.name) == len(sent)

    async with taken(broker, len(sent), to_dead_letters=True) as held:
        assert all(held.values())
        await eventually(dead)
    # Who looks at some and brings back a part at a time changes no order.
    await dead_letters(vhost, "show", 90)
    for _ in range(2):
        await dead_letters(vhost, "replay", 100)
    async with taken(broker, len(sent)) as returned:
        assert returned == held
