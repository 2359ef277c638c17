"""Limits the concurrency of expensive work, so that it cannot starve other requests."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from services.contracts.errors import TooManyRequestsError

WAIT_SECONDS = 10


class Bulkhead:
    """A first-in, first-out concurrency limit with a bounded wait.

    Args:
        name: Plural noun for the error message, such as ``calendars``.
        max_concurrent: Number of slots.
    """

    def __init__(self, name: str, max_concurrent: int) -> None:
        self._error_message = f"too many {name} are in progress: try again"
        self._slots = asyncio.Semaphore(max_concurrent)

    @asynccontextmanager
    async def slot(self) -> AsyncIterator[None]:
        """Hold one concurrency slot for the duration of the block.

        Raises:
            TooManyRequestsError: No slot became free within ten seconds.
        """
        try:
            async with asyncio.timeout(WAIT_SECONDS):
                await self._slots.acquire()
        except TimeoutError as error:
            raise TooManyRequestsError(self._error_message, retry_after=WAIT_SECONDS) from error
        try:
            yield
        finally:
            self._slots.release()
