"""Helpers for reliable asyncio cancellation and timeouts."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Sequence
from contextlib import asynccontextmanager
from typing import Any, TypeVar

RECANCEL_SECONDS = 1.0
TIMEOUT_TICKS = 10
T = TypeVar("T")


async def cancel_and_wait(*tasks: asyncio.Task[Any]) -> Sequence[Any]:
    """Cancel tasks repeatedly until all are done, and return their results or exceptions.

    One cancellation is not enough. Before Python 3.12, `asyncio.wait_for` swallows a cancellation
    that arrives together with the result, and client libraries use that function.
    """
    while pending := [task for task in tasks if not task.done()]:
        for task in pending:
            task.cancel()
        await asyncio.wait(pending, timeout=RECANCEL_SECONDS)
    return await asyncio.gather(*tasks, return_exceptions=True)


def is_being_cancelled() -> bool:
    """Return whether the current task was cancelled.

    Some client libraries also raise `CancelledError` when they lose a connection.
    """
    task = asyncio.current_task()
    return task is not None and task.cancelling() > 0


async def wait_for(work: Awaitable[T], timeout: float | None) -> T:  # noqa: ASYNC109 - mirrors asyncio
    """Await with a timeout in the calling task, like `asyncio.wait_for` since Python 3.12.

    Raises:
        TimeoutError: The work timed out and was cancelled.
    """
    async with asyncio.timeout(timeout):
        return await work


@asynccontextmanager
async def timeout_excluding_pauses(seconds: float) -> AsyncIterator[None]:
    """Apply a timeout that mostly ignores process pauses, such as GC or CPU throttling.

    The timeout is a chain of ten timers, and a pause of any length uses up only one of them. Use
    this when a timeout is taken as evidence that the remote side is down.

    Raises:
        TimeoutError: The block timed out and was cancelled.
    """
    loop = asyncio.get_running_loop()
    step = seconds / TIMEOUT_TICKS
    timer: asyncio.TimerHandle

    def tick(remaining: int) -> None:
        nonlocal timer
        if remaining:
            timer = loop.call_later(step, tick, remaining - 1)
        else:
            limit.reschedule(loop.time())

    async with asyncio.timeout(None) as limit:
        timer = loop.call_later(step, tick, TIMEOUT_TICKS - 1)
        try:
            yield
        finally:
            timer.cancel()
