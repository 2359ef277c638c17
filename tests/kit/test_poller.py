"""Tests for the poller's schedule, concurrency limit and error handling."""

import asyncio
from datetime import timedelta
from unittest.mock import AsyncMock

import pytest

from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.clock import utc_now
from services.kit.runtime.poller import Poller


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

    pool = asyncio.create_task(Poller(max_seconds=0.01).run(work_next, workers=4))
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
        await Poller(max_seconds=0.01).run(work_next, workers=2)
    assert done == ["mail"]


async def test_idle_job_backs_off_and_only_reads_due_time(monkeypatch: pytest.MonkeyPatch) -> None:
    sleep = AsyncMock(side_effect=[*[False] * 5, True, False, False])
    monkeypatch.setattr(Poller, "_sleep", sleep)
    next_due = AsyncMock(side_effect=[*[None] * 5, ConnectionError])
    with pytest.raises(ConnectionError):
        await Poller(next_due).run(AsyncMock(return_value=False))
    assert [call.args[0] for call in sleep.await_args_list] == [1, 2, 4, 8, 10, 10, 1, 2]


async def test_wake_during_empty_claim_is_not_lost(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("services.kit.runtime.poller.MIN_SECONDS", 60)
    poller = Poller(max_seconds=60)
    backlog: list[str] = []

    async def work_next() -> bool:
        if backlog:
            raise InterruptedError
        backlog.append("mail")
        poller.wake()
        await asyncio.sleep(0.01)
        return False

    with pytest.raises(InterruptedError):
        await asyncio.wait_for(poller.run(work_next), 10)


async def test_work_of_another_replica_starts_when_due(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("services.kit.runtime.poller.MIN_SECONDS", 0.001)
    due_at = utc_now() + timedelta(seconds=0.05)
    work_next = AsyncMock(side_effect=[False, InterruptedError])
    with pytest.raises(InterruptedError):
        await asyncio.wait_for(Poller(AsyncMock(return_value=due_at)).run(work_next), 10)
    assert utc_now() >= due_at


async def test_earliest_timed_wake_starts_work_before_next_poll(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("services.kit.runtime.poller.MIN_SECONDS", 60)
    poller = Poller(AsyncMock(), max_seconds=60)
    running = asyncio.create_task(poller.run(AsyncMock(side_effect=[False, InterruptedError])))
    await asyncio.sleep(0)
    due_at = utc_now() + timedelta(seconds=0.05)
    poller.wake(due_at)
    poller.wake(due_at + timedelta(seconds=50))
    with pytest.raises(InterruptedError):
        await asyncio.wait_for(running, 10)
    assert utc_now() >= due_at


async def test_new_items_each_get_a_worker_before_the_first_is_done() -> None:
    all_started = asyncio.Barrier(4)

    async def work_next() -> bool:
        await all_started.wait()
        return await asyncio.Future[bool]()

    poller = Poller(AsyncMock(return_value=None))
    poller.wake(items=3)
    job = asyncio.create_task(poller.run(work_next, workers=8))
    await asyncio.wait_for(all_started.wait(), 10)
    await cancel_and_wait(job)
