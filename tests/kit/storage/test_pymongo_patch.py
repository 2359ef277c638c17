"""What the kit corrects in the database's driver."""

import asyncio
import sys
import time
from collections.abc import Iterator
from contextlib import nullcontext
from typing import Any
from unittest import mock

import pymongo.lock
import pytest
from pymongo import AsyncMongoClient, errors
from pymongo.asynchronous.pool import Pool

from benchmarks.measuring.raw_driver import raw_driver
from client import eventually
from services.kit.runtime import cancellation
from services.kit.storage.mongo import Mongo

WAITED_FOR = 0.01


@pytest.mark.parametrize("corrected", [True, False])
async def test_a_cancelled_wait_for_a_change_of_the_topology_gives_its_lock_back(
    monkeypatch: pytest.MonkeyPatch,
    corrected: bool,  # noqa: FBT001 - a parameter
) -> None:
    """As `Topology.select_servers` waits: the lock is its own before and after."""
    assert vars(pymongo.lock)["wait_for"] is cancellation.wait_for
    if not corrected:
        monkeypatch.setattr(pymongo.lock, "wait_for", asyncio.wait_for)
    lock = pymongo.lock._async_create_lock()
    changed = pymongo.lock._async_create_condition(lock)

    async def selects() -> None:
        async with lock:
            await pymongo.lock._async_cond_wait(changed, WAITED_FOR)

    async def wants_it_back() -> bool:
        return bool(lock._waiters)

    selecting = asyncio.create_task(selects())
    await asyncio.sleep(0)
    async with lock:
        await eventually(wants_it_back, every=0.001)
        selecting.cancel()
    await asyncio.wait({selecting})
    for _ in range(10):
        await asyncio.sleep(0)
    assert lock.locked() is (not corrected and sys.version_info < (3, 12))


@pytest.fixture(params=[nullcontext, raw_driver], ids=["patched", "raw"])
def either_driver(request: pytest.FixtureRequest) -> Iterator[None]:
    """What uses it holds with the patch and without: the two cannot drift apart unnoticed."""
    with request.param():
        yield


async def unanswered(database: Mongo) -> None:
    """Send a command that the server answers after half a minute."""
    version = (await database.database.command("hello"))["topologyVersion"]
    await database.database.command("hello", topologyVersion=version, maxAwaitTimeMS=30_000)


async def busy_pool(database: Mongo) -> Pool:
    """Return the pool once `unanswered` waits in it."""
    admin = database.database.client.admin

    async def waits() -> bool:
        own = {"ns": f"{database.database.name}.$cmd", "command.maxAwaitTimeMS": 30_000}
        return bool((await admin.command({"currentOp": 1, **own}))["inprog"])

    await eventually(waits)
    (server,) = database.database.client._topology._servers.values()
    return server.pool


@pytest.mark.parametrize(("driver", "tasks"), [(nullcontext, 0), (raw_driver, 1)])
async def test_a_command_starts_no_task_to_wait_for_its_reply(
    database: Mongo, driver: Any, tasks: int
) -> None:
    await database.ping()
    own = asyncio.current_task()
    create_task = asyncio.create_task
    started = []

    def counted(work: Any, **options: Any) -> Any:
        if asyncio.current_task() is own:
            started.append(work.__name__)
        return create_task(work, **options)

    with driver(), mock.patch.object(asyncio, "create_task", counted):
        await database.ping()
    assert started.count("read") == tasks


@pytest.mark.usefixtures("either_driver")
@pytest.mark.parametrize("limit", ["timeoutMS", "socketTimeoutMS"])
async def test_a_command_to_a_silent_server_ends_at_its_limit(mongo_url: str, limit: str) -> None:
    async with AsyncMongoClient[Any](f"{mongo_url}&{limit}=1200") as client:
        with pymongo.timeout(30):
            await client.admin.command("ping")
        (server,) = client._topology._servers.values()
        (connection,) = server.pool.conns
        protocol = connection.conn.get_conn
        started = time.monotonic()
        lost = mock.Mock(wraps=protocol.transport, write=lambda _: None)
        with mock.patch.object(protocol, "transport", lost), pytest.raises(errors.NetworkTimeout):
            await asyncio.wait_for(client.admin.command("ping"), 20)
        assert time.monotonic() - started > 1.1
        assert connection.closed


@pytest.mark.usefixtures("either_driver")
async def test_a_command_ends_when_the_driver_gives_its_server_up(database: Mongo) -> None:
    with pymongo.timeout(60):
        waiting = asyncio.create_task(unanswered(database))
    await (await busy_pool(database)).reset(interrupt_connections=True)
    with pytest.raises(errors.AutoReconnect, match="operation cancelled"):
        await waiting


@pytest.mark.usefixtures("either_driver")
async def test_a_cancelled_command_gives_its_connection_up(database: Mongo) -> None:
    with pymongo.timeout(60):
        waiting = asyncio.create_task(unanswered(database))
    pool = await busy_pool(database)
    await cancellation.cancel_and_wait(waiting)
    assert waiting.cancelled()
    assert pool.active_sockets == 0
    await database.ping()
