"""Batches calls that arrive while an earlier batch is running.

A single call starts immediately. A batch contains only items submitted before it started, so a
caller never receives data that was read before its call.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AbstractAsyncContextManager, nullcontext
from typing import Generic, TypeVar

# Limits how long a hung batch can delay the next batch.
PREVIOUS_BATCH_TIMEOUT_SECONDS = 0.05

Item = TypeVar("Item")
Result = TypeVar("Result")
HoldLock = Callable[[], AbstractAsyncContextManager[None]]


class Batcher(Generic[Item, Result]):
    """Combines concurrent calls into one call of a batch function.

    Args:
        work: Returns one result per item, in order. Must enforce its own timeout.
        max_size: Maximum number of items in a batch.
        max_wait: Maximum seconds that a batch waits for the previous batch.
        hold_lock: Holds a lock while a batch runs. The batch accepts items until it has the lock.
    """

    def __init__(
        self,
        work: Callable[[Sequence[Item]], Awaitable[Sequence[Result]]],
        *,
        max_size: int,
        max_wait: float = PREVIOUS_BATCH_TIMEOUT_SECONDS,
        hold_lock: HoldLock = nullcontext,
    ) -> None:
        self._work = work
        self._max_size = max_size
        self._max_wait = max_wait
        self._hold_lock = hold_lock
        self._next_batch: list[tuple[Item, asyncio.Future[Result]]] = []
        self._latest: asyncio.Task[None] | None = None

    async def __call__(self, item: Item) -> Result:
        """Submit an item and return its result, or raise the exception of its batch."""
        if not self._next_batch or len(self._next_batch) == self._max_size:
            self._next_batch = []
            # Use a separate task, so that cancelling one caller does not cancel the batch.
            self._latest = asyncio.create_task(self._run_batch(self._next_batch, self._latest))
        future: asyncio.Future[Result] = asyncio.get_running_loop().create_future()
        self._next_batch.append((item, future))
        return await future

    async def _run_batch(
        self,
        batch: list[tuple[Item, asyncio.Future[Result]]],
        previous: asyncio.Task[None] | None,
    ) -> None:
        if previous is not None and not previous.done():
            await asyncio.wait([previous], timeout=self._max_wait)
        try:
            async with self._hold_lock():
                self._close(batch)
                pending = [(item, future) for item, future in batch if not future.done()]
                results = await self._work([item for item, _ in pending]) if pending else ()
                for (_, future), result in zip(pending, results, strict=True):
                    if not future.done():
                        future.set_result(result)
        except Exception as error:  # noqa: BLE001 - raised again for each caller
            for _, future in batch:
                if not future.done():
                    future.set_exception(error)
        finally:
            self._close(batch)
            # Release any callers that are still waiting, for example after a cancellation.
            for _, future in batch:
                future.cancel()

    def _close(self, batch: list[tuple[Item, asyncio.Future[Result]]]) -> None:
        """Make later calls start a new batch."""
        if self._next_batch is batch:
            self._next_batch = []
