"""The kit on a real sharded cluster, where mongos behaves differently from a replica set."""

import asyncio
import os
import signal
import uuid
from collections.abc import AsyncIterator
from functools import partial
from typing import NamedTuple

import pytest
from prometheus_client import REGISTRY
from pymongo.errors import OperationFailure, PyMongoError

from client import eventually
from servers import Servers
from services.contracts.messages import UserDeleted
from services.kit.caching.query_cache import QueryCache
from services.kit.messaging import outbox
from services.kit.messaging.outbox import Outbox, Relay
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.clock import utc_now
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Mongo
from sharded_cluster import SHARDS


class Replicas(NamedTuple):
    """Two clients of one database, each connected to its own router."""

    first: Mongo
    second: Mongo


@pytest.fixture
async def replicas(sharded: Servers) -> AsyncIterator[Replicas]:
    name = f"t_{uuid.uuid4().hex[:12]}"
    login = (await sharded.mongodb()).partition("@")[0]
    (cluster,) = sharded.setup.resource.spec.mongodb.replica_sets
    first, second = (
        Mongo(f"{login}@{host}/{name}?authSource=admin", service=name) for host in cluster.hosts
    )
    await first.database.client.admin.command("enableSharding", name, primaryShard=SHARDS[0])
    await first["notes"].insert_one({"_id": "note", "text": "old"})
    await second["notes"].find_one()
    yield Replicas(first, second)
    await first.close()
    await second.close()


@pytest.mark.parametrize("method", ["transaction", "snapshot"])
async def test_snapshot_includes_write_acknowledged_by_other_router(
    replicas: Replicas, method: str
) -> None:
    async def read() -> Document | None:
        return await replicas.second["notes"].find_one({}, session=mongo.session())

    for number in range(10):
        await replicas.first["notes"].update_one({}, {"$set": {"text": number}})
        assert await getattr(replicas.second, method)(read) == {"_id": "note", "text": number}


async def test_cache_shows_change_while_other_shard_is_idle(replicas: Replicas) -> None:
    cache = QueryCache(replicas.second["notes"], {"_id": 0})

    async def is_cached() -> bool:
        return await cache.find({}, 1) is await cache.find({}, 1)

    async def shows_change() -> bool:
        return await cache.find({}, 1) == [{"text": "new"}]

    running = asyncio.create_task(cache.changes.run())
    try:
        await eventually(is_cached)
        await replicas.first["notes"].update_one({}, {"$set": {"text": "new"}})
        await eventually(shows_change)
    finally:
        await cancel_and_wait(running)
    assert not cache.changes.is_up_to_date


async def test_relay_publishes_other_replicas_message_while_other_shard_is_idle(
    replicas: Replicas, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(outbox, "POLL_SECONDS", 600)
    await replicas.first["leases"].insert_one({"_id": "outbox-relay", "contestedAt": utc_now()})
    published: asyncio.Queue[object] = asyncio.Queue()

    async def publish(*_: object, key: str, **__: object) -> None:
        published.put_nowait(key)

    running = asyncio.create_task(Relay(replicas.first, publish, service="t").run())
    try:
        for user_id in "abc":
            await Outbox(replicas.second).append(UserDeleted(id=user_id), key=user_id, version=1)
            assert await asyncio.wait_for(published.get(), 30) == user_id
    finally:
        await cancel_and_wait(running)


async def test_disk_metric_is_reported_through_mongos(replicas: Replicas) -> None:
    async def free_ratio() -> float | None:
        labels = {"service": replicas.first.service}
        return REGISTRY.get_sample_value("eventonight_database_disk_free_ratio", labels)

    running = asyncio.create_task(replicas.first.watch_disk())
    try:
        assert 0 < await eventually(free_ratio) < 1
    finally:
        await cancel_and_wait(running)


def test_disk_ratio_is_that_of_the_fullest_shard() -> None:
    shards = {
        "full": {"fsUsedSize": 75, "fsTotalSize": 100},
        "empty": {"fsUsedSize": 0, "fsTotalSize": 100},
        "without the database": {"fsUsedSize": 0, "fsTotalSize": 0},
    }
    assert mongo._free_disk_ratio({"raw": shards, "fsUsedSize": 75, "fsTotalSize": 200}) == 0.25


@pytest.mark.long
async def test_stopped_shard_is_an_outage_of_only_its_databases(
    sharded: Servers, replicas: Replicas
) -> None:
    unaffected = Mongo(sharded.environment("users")["MONGO_URL"], service="users")
    await unaffected.ping()
    pid = sharded.supervisor.states[SHARDS[0]].pid
    os.kill(pid, signal.SIGSTOP)
    try:
        for operation in (replicas.first.ping, partial(replicas.first["notes"].insert_one, {})):
            with pytest.raises(PyMongoError) as raised:
                await operation()
            assert mongo.is_outage(raised.value)
        await unaffected.ping()
        await unaffected.transaction(lambda: mongo.insert(unaffected["notes"], [{}]))
    finally:
        os.kill(pid, signal.SIGCONT)
        await unaffected.close()


def test_shard_without_primary_is_an_outage() -> None:
    assert mongo.is_outage(OperationFailure("Could not find host matching read preference", 133))
