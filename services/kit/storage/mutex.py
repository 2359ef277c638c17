"""Mutual exclusion over all processes: for each name one holder at a time, the others wait.

For what is written to more than one system, where the order of two requests in one system says
nothing of their order in the other. A holder that dies is waited for as long as a lease lasts.
"""

import asyncio
import contextlib
import hashlib
from collections.abc import AsyncIterator

import pymongo

from services.contracts.errors import UnavailableError
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.storage import mongo
from services.kit.storage.leases import Lease
from services.kit.storage.mongo import Mongo

POLL_SECONDS = 0.05
# A picture takes about a second each, and half a dozen changes of one at once are served.
MAX_WAIT_SECONDS = 25.0


class Mutex:
    """Names that are held through leases in a service's database.

    Args:
        database: the service's own.
        max_wait: seconds to wait for a name that others hold.
    """

    def __init__(self, database: Mongo, *, max_wait: float = MAX_WAIT_SECONDS) -> None:
        self._database = database
        self._max_wait = max_wait

    @contextlib.asynccontextmanager
    async def hold(self, name: str) -> AsyncIterator[None]:
        """Wait until nobody else holds the name, and hold it.

        Raises:
            UnavailableError: others hold it for longer than anybody should wait.
        """
        # Servers log the keys of what waits, and names may be those of people.
        lease = Lease(self._database, hashlib.sha256(name.encode()).hexdigest())
        await self._claim(lease)
        renewing = asyncio.create_task(_renew(lease))
        try:
            yield
        finally:
            await cancel_and_wait(renewing)
            with contextlib.suppress(*mongo.FAILURES):
                await lease.release()

    async def _claim(self, lease: Lease) -> None:
        deadline = asyncio.get_running_loop().time() + self._max_wait
        while not await lease.claim():
            if asyncio.get_running_loop().time() > deadline:
                raise UnavailableError("too many changes of this at once, try again in a moment")
            await asyncio.sleep(POLL_SECONDS)


async def _renew(lease: Lease) -> None:
    while True:
        await asyncio.sleep(lease.seconds / 3)
        # One that waits longer for a majority would put the next one after the lease's end.
        with contextlib.suppress(*mongo.FAILURES), pymongo.timeout(lease.seconds / 3):
            await lease.claim()
