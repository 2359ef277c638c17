"""Cancelling tasks reliably."""

import asyncio
from typing import Any

ASK_AGAIN_SECONDS = 1.0


async def cancel_and_wait(*tasks: asyncio.Task[Any]) -> None:
    """Cancel tasks until each has ended; their errors are dropped.

    Once is not enough: before Python 3.12 `asyncio.wait_for`, on which PyMongo and kopf build,
    loses a cancellation that arrives together with the result. A caller that is cancelled itself
    still waits for them, so that none writes on behind its back.
    """

    def ask() -> None:
        if [task for task in tasks if task.cancel()]:
            asyncio.get_running_loop().call_later(ASK_AGAIN_SECONDS, ask)

    ask()
    await asyncio.gather(*tasks, return_exceptions=True)
