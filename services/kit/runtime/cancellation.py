"""Cancelling tasks reliably, and telling our own cancellations from a library's."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Sequence
from contextlib import asynccontextmanager
from typing import Any, TypeVar

ASK_AGAIN_SECONDS = 1.0
TIMEOUT_TICKS = 10
T = TypeVar("T")


async def cancel_and_wait(*tasks: asyncio.Task[Any]) -> Sequence[Any]:
    """Cancel tasks until each has ended, and return their outcomes, exceptions among them.

    Once is not enough: before Python 3.12 `asyncio.wait_for`, on which client libraries build,
    loses a cancellation that arrives together with the result.
    """
    while pending := [task for task in tasks if not task.done()]:
        for task in pending:
            task.cancel()
        await asyncio.wait(pending, timeout=ASK_AGAIN_SECONDS)
    return await asyncio.gather(*tasks, return_exceptions=True)


def is_being_cancelled() -> bool:
    """Tell a cancellation of ours from one that a client library raised for a lost connection."""
    task = asyncio.current_task()
    return task is not None and task.cancelling() > 0


async def wait_for(work: Awaitable[T], timeout: float | None) -> T:  # noqa: ASYNC109 - its name there
    """Do what `asyncio.wait_for` does from Python 3.12 on: wait in the caller's own task.

    Raises:
        TimeoutError: the work took longer; it was cancelled.
    """
    async with asyncio.timeout(timeout):
        return await work


@asynccontextmanager
async def timeout_excluding_pauses(seconds: float) -> AsyncIterator[None]:
    """Limit a block as `asyncio.timeout` does, by ten timers of which each starts the next.

    A pause of this process (garbage collection, throttling) uses up one of them however long it
    is. For callers that conclude from a timeout that the other side is away.

    Raises:
        TimeoutError: the block took longer; it was cancelled.
    """
    loop = asyncio.get_running_loop()
    step = seconds / TIMEOUT_TICKS
    timer: asyncio.TimerHandle

    def tick(left: int) -> None:
        nonlocal timer
        if left:
            timer = loop.call_later(step, tick, left - 1)
        else:
            limit.reschedule(loop.time())

    async with asyncio.timeout(None) as limit:
        timer = loop.call_later(step, tick, TIMEOUT_TICKS - 1)
        try:
            yield
        finally:
            timer.cancel()
