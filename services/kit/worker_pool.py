"""A worker pool over a backlog in the store: it grows while there is work, and polls without."""

import asyncio
from collections.abc import Awaitable, Callable


async def run(work_next: Callable[[], Awaitable[bool]], *, size: int, poll_seconds: float) -> None:
    """Work off a backlog until cancelled; no worker waits for another one.

    Args:
        work_next: claims and does one item, and returns whether there was any.
        size: how many workers there are at most.
        poll_seconds: how often one is started; each item that is done starts one, too.

    Raises:
        Exception: the first of `work_next`, once the other workers have finished their items.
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
        except Exception as error:  # noqa: BLE001 - the group would cut off a mail that is half sent
            failures.append(error)

    async with asyncio.TaskGroup() as group:
        while not failures:
            grow()
            await asyncio.sleep(poll_seconds)
    raise failures[0]
