"""Runs a background job when it has work, and polls less often while it has none (ADR 60)."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from datetime import datetime
from functools import partial

from services.kit.runtime.cancellation import wait_for
from services.kit.runtime.clock import utc_now

MIN_SECONDS = 1.0
# The longest time until a job notices work that another process has stored.
MAX_SECONDS = 10.0

WorkNext = Callable[[], Awaitable[bool]]


class Poller:
    """Schedules the workers of one background job.

    The poll interval doubles while the job is idle. Code that stores work for the job calls `wake`
    after the commit.

    Args:
        next_due: Returns the earliest due time of the stored work, or None if there is no work.
            Without this function, every poll starts a worker.
        max_seconds: The longest poll interval.
    """

    def __init__(
        self,
        next_due: Callable[[], Awaitable[datetime | None]] | None = None,
        *,
        max_seconds: float = MAX_SECONDS,
    ) -> None:
        self._next_due = next_due
        self._max_seconds = max_seconds
        self._woken = asyncio.Event()
        self._wake_at: datetime | None = None
        self._new_items = 0
        self._shielded: set[asyncio.Future[bool]] = set()

    def wake(self, at: datetime | None = None, *, items: int = 0) -> None:
        """Start a worker immediately, or at the given time. A time requires `next_due`.

        Only the earliest time is remembered. The poll after it finds any later work.

        Args:
            at: When the work is due.
            items: The number of new items, if each should get a worker without a ramp-up.
        """
        self._new_items += items
        at = at or utc_now()
        # Later work needs no wake-up, because a poll finds it before it is due.
        if _seconds_until(at) < self._max_seconds:
            self._wake_at = min(at, self._wake_at or at)
            self._woken.set()

    async def run(self, work_next: WorkNext, *, workers: int = 1, shield: bool = False) -> None:
        """Process the job's work until cancelled.

        Args:
            work_next: Claims and processes one item. Returns False if no item is due.
            workers: Maximum number of concurrent calls of `work_next`.
            shield: Whether items in progress continue after the job is cancelled. The service must
                then call `drain` when it closes.

        Raises:
            Exception: The first error, after the other workers have finished their items.
        """
        if shield:
            work_next = partial(self._work_shielded, work_next)
        interval = MIN_SECONDS
        is_woken = True
        async with asyncio.TaskGroup() as group:
            pool = _WorkerPool(group, work_next, size=workers, on_failure=self.wake)
            while not pool.failures:
                self._wake_at = None
                if is_woken or self._next_due is None:
                    for _ in range(min(max(self._new_items, 1), workers)):
                        pool.grow()
                    self._new_items = 0
                else:
                    try:
                        if due_at := await self._next_due():
                            self.wake(due_at)
                    except Exception as error:  # noqa: BLE001 - raising would cancel the workers
                        pool.fail(error)
                interval = min(MIN_SECONDS if is_woken else 2 * interval, self._max_seconds)
                is_woken = await self._sleep(interval)
        raise pool.failures[0]

    async def drain(self) -> None:
        """Wait for the shielded items in progress. Cancelling this call cancels them."""
        await asyncio.gather(*self._shielded, return_exceptions=True)

    async def _work_shielded(self, work_next: WorkNext) -> bool:
        task = asyncio.ensure_future(work_next())
        self._shielded.add(task)
        task.add_done_callback(self._shielded.discard)
        return await asyncio.shield(task)

    async def _sleep(self, seconds: float) -> bool:
        """Sleep for at most `seconds`. Return True if a wake-up became due first."""
        clock = asyncio.get_running_loop().time
        deadline = clock() + seconds
        while (delay := deadline - clock()) > 0:
            if self._wake_at is not None:
                delay = min(delay, _seconds_until(self._wake_at))
                if delay <= 0:
                    return True
            self._woken.clear()
            with suppress(TimeoutError):
                await wait_for(self._woken.wait(), delay)
        return False


def _seconds_until(moment: datetime) -> float:
    return (moment - utc_now()).total_seconds()


class _WorkerPool:
    """Independent workers that multiply while there is a backlog, and exit when it is empty."""

    def __init__(
        self,
        group: asyncio.TaskGroup,
        work_next: WorkNext,
        *,
        size: int,
        on_failure: Callable[[], None],
    ) -> None:
        self._group = group
        self._work_next = work_next
        self._free_slots = size
        self._on_failure = on_failure
        self._must_recheck = False
        self.failures: list[Exception] = []

    def grow(self) -> None:
        """Start a worker. If the pool is full, a running worker checks the backlog again."""
        self._must_recheck = True
        if self._free_slots:
            self._free_slots -= 1
            self._group.create_task(self._work())

    def fail(self, error: Exception) -> None:
        """Record an error, which stops each worker after its current item."""
        self.failures.append(error)
        self._on_failure()

    async def _work(self) -> None:
        processed = 0
        try:
            while not self.failures:
                self._must_recheck = False
                if await self._work_next():
                    processed += 1
                    if processed > 1:  # A single item is not a backlog.
                        self.grow()
                elif not self._must_recheck:
                    return
        except Exception as error:  # noqa: BLE001 - raising would cancel the other workers
            self.fail(error)
        finally:
            self._free_slots += 1
