"""Cancelling tasks reliably."""

import asyncio
from typing import Any

RETRY_SECONDS = 1.0


async def cancel_and_wait(*tasks: asyncio.Task[Any]) -> None:
    """Cancel tasks repeatedly until all have finished, discarding their exceptions.

    Before Python 3.12, `asyncio.wait_for` (used by PyMongo and kopf) loses a cancellation that
    coincides with the result. The caller waits even if it is cancelled itself, so that no task
    keeps writing in the background.
    """

    def cancel() -> None:
        if [task for task in tasks if task.cancel()]:
            asyncio.get_running_loop().call_later(RETRY_SECONDS, cancel)

    cancel()
    await asyncio.gather(*tasks, return_exceptions=True)
