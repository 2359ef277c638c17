"""Tests for the worker pool's concurrency limit and error handling."""

import asyncio

import pytest

from services.kit import worker_pool
from services.kit.runtime.cancellation import cancel_and_wait


async def test_hung_worker_does_not_block_other_workers() -> None:
    backlog = list(range(100))
    drained = asyncio.Event()
    busy: set[int] = set()
    concurrency = []

    async def work_next() -> bool:
        if not backlog:
            drained.set()
            return False
        busy.add(item := backlog.pop(0))
        concurrency.append(len(busy))
        await (asyncio.sleep(0) if item else asyncio.Event().wait())
        busy.remove(item)
        return True

    pool = asyncio.create_task(worker_pool.run(work_next, size=4, poll_seconds=0.01))
    await asyncio.wait_for(drained.wait(), 10)
    await cancel_and_wait(pool)
    assert max(concurrency) == 4


async def test_worker_error_is_raised_after_running_items_finish() -> None:
    backlog = ["mail"]
    failed = asyncio.Event()
    done = []

    async def work_next() -> bool:
        if not backlog:
            failed.set()
            raise ConnectionError
        item = backlog.pop()
        await failed.wait()
        await asyncio.sleep(0.05)
        done.append(item)
        return True

    with pytest.raises(ConnectionError):
        await worker_pool.run(work_next, size=2, poll_seconds=0.01)
    assert done == ["mail"]
