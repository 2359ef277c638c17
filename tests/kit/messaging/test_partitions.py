"""Tests that a partitioned queue processes each key in order and once, despite crashes."""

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
# Enough keys for the negative controls to detect a disabled safeguard.
FEW_KEYS = KEYS[:8]
VERSIONS = list(range(1, 26))
# Three AMQP heartbeats, plus a margin for slow machines.
TAKEOVER_SECONDS = 25
ROOT = Path(__file__).parents[3]


@pytest.fixture
async def broker(vhost: str) -> AsyncIterator[Broker]:
    client = Broker(vhost, service="test")
    yield client
    await client.close()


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
    """Publish each key's versions in order, with some immediate and some late duplicates.

    Consecutive messages share a key, so that any reordering is detected.
    """
    for key, version in itertools.product(keys, VERSIONS):
        await send(broker, key, version)
        if version % 10 == 0:
            await send(broker, key, version)
            await send(broker, key, version - 1)


class Replicas:
    """Manages identical consumer processes that record the messages they receive."""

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
        """Start all replicas and wait until they subscribe, so that they compete for messages."""
        for _ in range(REPLICAS):
            await self.start()
        await eventually(self._all_consume, seconds=60)

    async def _all_consume(self) -> bool:
        """Return whether every replica subscribes to every partition, as active or standby."""
        assert all(process.returncode is None for process in self._running)
        async with await self._servers.rabbitmq() as admin:
            consumers = (await admin.get(self._consumers)).json()
        return len(consumers) == REPLICAS * len(subscriptions.queue.physical_names)

    async def kill_active_replica(self) -> None:
        """Kill a replica that has processed a message. Killing a standby would prove nothing."""
        killed = await eventually(self.working, seconds=60)
        self._running.remove(killed)
        killed.kill()
        await killed.wait()

    async def all_work(self) -> bool:
        """Return whether every replica has processed a message."""
        return {process.pid for process in self._running} <= set(
            await self._logs.distinct("replica")
        )

    async def working(self) -> asyncio.subprocess.Process | None:
        pids = await self._logs.distinct("replica")
        return next((process for process in self._running if process.pid in pids), None)

    async def stop(self) -> None:
        for process in self._running:
            process.kill()
            await process.wait()

    async def logs(self, keys: Sequence[str]) -> dict[str, list[int]]:
        """Wait until all versions are recorded, and return them by key."""

        async def complete() -> dict[str, list[int]]:
            logs = {row["_id"]: row["versions"] async for row in self._logs.find()}
            return logs if all(set(VERSIONS) <= set(logs.get(key, ())) for key in keys) else {}

        versions: dict[str, list[int]] = await eventually(complete, seconds=90)
        return versions


@pytest.fixture
async def replicas(
    servers: Servers, database: Mongo, mongo_url: str, vhost: str
) -> AsyncIterator[Replicas]:
    await database.ensure_indexes(inbox.INDEXES)
    processes = Replicas(servers, database, {"MONGO_URL": mongo_url, "AMQP_URL": vhost})
    yield processes
    await processes.stop()


async def recorded(
    replicas: Replicas, broker: Broker, keys: Sequence[str], *, kills: int = 0
) -> dict[str, list[int]]:
    """Publish messages while killing `kills` replicas, and return the recorded versions by key."""
    await replicas.start_all()
    async with asyncio.TaskGroup() as group:
        group.create_task(send_all(broker, keys))
        for _ in range(kills):
            await replicas.kill_active_replica()
            await replicas.start()
    return await replicas.logs(keys)


@pytest.mark.system
async def test_each_version_is_recorded_once_and_in_order_while_replicas_are_killed(
    servers: Servers, vhost: str, broker: Broker, replicas: Replicas
) -> None:
    await declare(servers, vhost, subscriptions.queue)
    assert await recorded(replicas, broker, KEYS, kills=KILLS) == dict.fromkeys(KEYS, VERSIONS)


@pytest.mark.long
async def test_added_replicas_take_over_partitions_without_reordering(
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
async def test_hung_replica_loses_its_partitions(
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
async def consumed(
    broker: Broker, count: int, *, to_dead_letters: bool = False
) -> AsyncIterator[dict[str, list[str | None]]]:
    """Consume `count` messages and yield their IDs by partition, in order.

    The channel stays open during the block, because closing it early can lose acknowledgements.
    """
    ids: dict[str, list[str | None]] = {name: [] for name in subscriptions.queue.physical_names}
    arrived: asyncio.Queue[AbstractIncomingMessage] = asyncio.Queue()
    async with await broker.connect() as connection, connection.channel() as channel:
        for name in ids:
            await (await channel.get_queue(name)).consume(arrived.put, consumer_tag=name)
        for _ in range(count):
            async with asyncio.timeout(20):
                message = await arrived.get()
            ids[message.consumer_tag or ""].append(message.message_id)
            await (message.reject() if to_dead_letters else message.ack())
        yield ids


async def run_dlq_command(vhost: str, action: str, limit: int) -> None:
    """Run `python -m services dlq` on the test queue."""
    args = ["-m", "services", "dlq", action, subscriptions.queue.name, "--limit", str(limit)]
    process = await asyncio.create_subprocess_exec(
        sys.executable, *args, cwd=ROOT, env={**os.environ, "AMQP_URL": vhost}
    )
    assert await process.wait() == 0


async def test_replayed_dead_letters_return_to_original_partition_in_order(
    servers: Servers, vhost: str, broker: Broker
) -> None:
    await declare(servers, vhost, subscriptions.queue)
    sent = list(itertools.product(VERSIONS[:5], KEYS))
    for version, key in sent:
        await send(broker, key, version)

    async def dead() -> bool:
        return await dlq.depth(broker, subscriptions.queue.name) == len(sent)

    async with consumed(broker, len(sent), to_dead_letters=True) as original:
        assert all(original.values())
        await eventually(dead)
    # Showing dead letters and replaying them in chunks must not change their order.
    await run_dlq_command(vhost, "show", 90)
    for _ in range(2):
        await run_dlq_command(vhost, "replay", 100)
    async with consumed(broker, len(sent)) as returned:
        assert returned == original
