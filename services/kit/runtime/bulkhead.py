"""Bulkhead: costly work of one kind runs a few at a time, and leaves the process to the rest."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from services.contracts.errors import TooManyRequestsError

WAIT_SECONDS = 10


class Bulkhead:
    """Lets callers in by the order in which they came.

    Args:
        what: names the work in the refusal, in the plural: ``calendars``.
        at_once: how many are inside at most.
    """

    def __init__(self, what: str, at_once: int) -> None:
        self._refusal = f"many {what} are being made: try again"
        self._places = asyncio.Semaphore(at_once)

    @asynccontextmanager
    async def turn(self) -> AsyncIterator[None]:
        """Hold a place for the length of a block.

        Raises:
            TooManyRequestsError: none was free within ten seconds.
        """
        try:
            async with asyncio.timeout(WAIT_SECONDS):
                await self._places.acquire()
        except TimeoutError as error:
            raise TooManyRequestsError(self._refusal, retry_after=WAIT_SECONDS) from error
        try:
            yield
        finally:
            self._places.release()
