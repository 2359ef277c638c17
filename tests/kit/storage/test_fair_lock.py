"""Tests for `FairLock`, using a real MongoDB. Each instance stands for one replica."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest
from pymongo.read_concern import ReadConcern

from client import eventually
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.storage import fair_lock
from services.kit.storage.fair_lock import FairLock
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database
NAME = "sale"


@pytest.fixture(autouse=True)
def _no_time_limits(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("MAX_WAIT_SECONDS", "MAX_HOLD_SECONDS", "RELEASE_SECONDS"):
        monkeypatch.setattr(fair_lock, name, 60)


async def queue(database: Mongo) -> list[str]:
    rows = database["leases"].with_options(read_concern=ReadConcern("local"))
    row = await rows.find_one({"_id": NAME})
    return row["queue"] if row else []


async def wait_for_entries(database: Mongo, count: int) -> None:
    async def has_entries() -> bool:
        return len(await queue(database)) == count

    await eventually(has_entries, every=0.01)


@asynccontextmanager
async def held(database: Mongo) -> AsyncIterator[None]:
    async with FairLock(database, NAME).hold():
        yield


async def acquire(lock: FairLock, name: str, log: list[str]) -> None:
    async with lock.hold():
        log.append(name)


async def test_replicas_acquire_lock_in_order_of_arrival_with_one_entry_each(
    database: Mongo,
) -> None:
    log: list[str] = []
    busy, other, last = [FairLock(database, NAME) for _ in range(3)]
    async with asyncio.TaskGroup() as tasks, held(database):
        tasks.create_task(acquire(busy, "busy", log))
        tasks.create_task(acquire(busy, "busy again", log))
        await wait_for_entries(database, 2)
        tasks.create_task(acquire(other, "other", log))
        await wait_for_entries(database, 3)
        tasks.create_task(acquire(last, "last", log))
        await wait_for_entries(database, 4)
        assert log == []
    assert log == ["busy", "other", "last", "busy again"]
    assert await queue(database) == []


async def test_entries_of_crashed_replicas_are_removed(
    database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(fair_lock, "MAX_HOLD_SECONDS", 0.01)
    await database["leases"].insert_one({"_id": NAME, "queue": ["holder", "waiter"]})
    async with held(database):
        assert len(await queue(database)) == 1


async def test_waiter_proceeds_if_queue_is_lost(database: Mongo) -> None:
    log: list[str] = []
    async with held(database):
        waiter = asyncio.create_task(acquire(FairLock(database, NAME), "waiter", log))
        await wait_for_entries(database, 2)
        await database["leases"].delete_many({})
        await waiter
    assert log == ["waiter"]


async def test_cancelled_waiter_and_failed_holder_leave_queue(database: Mongo) -> None:
    async def cancel_waiter_and_fail() -> None:
        async with held(database):
            waiter = asyncio.create_task(acquire(FairLock(database, NAME), "waiter", []))
            await wait_for_entries(database, 2)
            await cancel_and_wait(waiter)
            await wait_for_entries(database, 1)
            raise LookupError

    with pytest.raises(LookupError):
        await cancel_waiter_and_fail()
    assert await queue(database) == []
