"""A pool of async workers that grows while a backlog has items, and polls when it is empty."""

import asyncio
from collections.abc import Awaitable, Callable


async def run(work_next: Callable[[], Awaitable[bool]], *, size: int, poll_seconds: float) -> None:
    """Process a backlog with independent workers until cancelled.

    Args:
        work_next: Claims and processes one item. Returns False if the backlog is empty.
        size: Maximum number of workers.
        poll_seconds: Interval for starting a worker. Each completed item also starts one.

    Raises:
        Exception: The first error from `work_next`, after the other workers finish their items.
    """
    workers: set[asyncio.Task[None]] = set()
    failures: list[Exception] = []

    def grow() -> None:
        if len(workers) < size:
            worker = group.create_task(work())
            workers.add(worker)
            worker.add_done_callback(workers.discard)

    async def work() -> None:
        try:
            while not failures and await work_next():
                grow()
        except Exception as error:  # noqa: BLE001 - raising would cancel the other workers
            failures.append(error)

    async with asyncio.TaskGroup() as group:
        while not failures:
            grow()
            await asyncio.sleep(poll_seconds)
    raise failures[0]
