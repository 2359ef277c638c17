"""Tests for `Batcher`, which combines concurrent calls into batches."""

import asyncio
from collections.abc import Sequence

import pytest

from services.kit.runtime.batching import PREVIOUS_BATCH_TIMEOUT_SECONDS, Batcher


class Work:
    """A batch lookup that blocks each batch until the test releases it."""

    def __init__(self) -> None:
        self.batches: list[list[str]] = []
        self.existing: set[str] = set()
        self.gates: list[asyncio.Event] = []
        self.started = asyncio.Event()

    async def __call__(self, items: Sequence[str]) -> Sequence[bool]:
        results = [item in self.existing for item in items]
        self.batches.append(list(items))
        self.gates.append(asyncio.Event())
        self.started.set()
        await self.gates[-1].wait()
        return results

    async def wait_for_batches(self, count: int) -> None:
        async with asyncio.timeout(5):
            while len(self.batches) < count:
                self.started.clear()
                await self.started.wait()


@pytest.fixture
def work() -> Work:
    return Work()


async def test_calls_during_running_batch_form_next_batch_and_read_fresh_data(
    work: Work,
) -> None:
    batcher = Batcher(work, max_size=10)
    first = asyncio.create_task(batcher("a"))
    await work.wait_for_batches(1)
    work.existing.add("a")
    later = [asyncio.create_task(batcher(item)) for item in ("a", "b", "a")]
    await asyncio.sleep(0)
    work.gates[0].set()
    await work.wait_for_batches(2)
    work.gates[1].set()
    assert await first is False
    assert await asyncio.gather(*later) == [True, False, True]
    assert work.batches == [["a"], ["a", "b", "a"]]


async def test_batch_size_is_limited(work: Work) -> None:
    batcher = Batcher(work, max_size=2)
    tasks = [asyncio.create_task(batcher(str(number))) for number in range(5)]
    for count in (1, 2, 3):
        await work.wait_for_batches(count)
        work.gates[-1].set()
    await asyncio.gather(*tasks)
    assert work.batches == [["0", "1"], ["2", "3"], ["4"]]


async def test_hung_batch_does_not_block_next_batch(work: Work) -> None:
    batcher = Batcher(work, max_size=10)
    hanging = asyncio.create_task(batcher("a"))
    await work.wait_for_batches(1)
    async with asyncio.timeout(100 * PREVIOUS_BATCH_TIMEOUT_SECONDS):
        second = asyncio.create_task(batcher("b"))
        await work.wait_for_batches(2)
        work.gates[1].set()
        await second
    assert not hanging.done()
    work.gates[0].set()
    await hanging


async def test_cancelled_caller_does_not_affect_rest_of_batch(work: Work) -> None:
    batcher = Batcher(work, max_size=10)
    tasks = [asyncio.create_task(batcher(item)) for item in ("a", "b")]
    await work.wait_for_batches(1)
    waiting = [asyncio.create_task(batcher(item)) for item in ("c", "d")]
    await asyncio.sleep(0)
    tasks[0].cancel()
    waiting[0].cancel()
    work.gates[0].set()
    await work.wait_for_batches(2)
    work.gates[1].set()
    assert await tasks[1] is False
    assert await waiting[1] is False
    assert work.batches == [["a", "b"], ["d"]]


async def test_batch_error_is_raised_only_to_callers_in_that_batch() -> None:
    async def fail_once(items: Sequence[str]) -> Sequence[str]:
        if "a" in items:
            raise LookupError
        return items

    batcher = Batcher(fail_once, max_size=2)
    results = await asyncio.gather(*map(batcher, "abcd"), return_exceptions=True)
    assert [type(result) for result in results[:2]] == [LookupError, LookupError]
    assert results[2:] == ["c", "d"]


@pytest.mark.parametrize("ending", [ValueError, asyncio.CancelledError])
async def test_callers_do_not_hang_when_batch_is_cancelled_or_incomplete(
    ending: type[BaseException],
) -> None:
    async def broken_work(items: Sequence[str]) -> Sequence[str]:
        if ending is asyncio.CancelledError:
            raise asyncio.CancelledError
        return items[:1]

    batcher = Batcher(broken_work, max_size=10)
    async with asyncio.timeout(5):
        results = await asyncio.gather(*map(batcher, "ab"), return_exceptions=True)
    assert isinstance(results[1], ending)


async def test_batch_accepts_calls_until_it_has_its_lock(work: Work) -> None:
    lock = asyncio.Lock()
    batcher = Batcher(work, max_size=10, hold_lock=lambda: lock)
    tasks = []
    async with lock:
        for item in "ab":
            tasks.append(asyncio.create_task(batcher(item)))
            for _ in range(5):
                await asyncio.sleep(0)
    await work.wait_for_batches(1)
    assert work.batches == [["a", "b"]]
    assert lock.locked()
    work.gates[0].set()
    await asyncio.gather(*tasks)
