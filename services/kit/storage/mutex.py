"""A distributed mutex built on MongoDB leases.

The mutex serializes operations that write to several systems, which could otherwise apply two
requests in different orders. If the holder crashes, the lock is freed when its lease expires.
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
# Long enough for six concurrent changes of one picture, which take about a second each.
MAX_WAIT_SECONDS = 25.0


class Mutex:
    """Named locks shared by all instances of a service.

    Args:
        database: The service's database.
        max_wait: Maximum seconds to wait for a lock.
    """

    def __init__(self, database: Mongo, *, max_wait: float = MAX_WAIT_SECONDS) -> None:
        self._database = database
        self._max_wait = max_wait

    @contextlib.asynccontextmanager
    async def hold(self, name: str) -> AsyncIterator[None]:
        """Acquire the named lock and hold it for the duration of the block.

        Raises:
            UnavailableError: The lock could not be acquired within `max_wait`.
        """
        # Hash the name, because it may identify a user and MongoDB logs the keys of slow queries.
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
                raise UnavailableError("too many concurrent changes, try again in a moment")
            await asyncio.sleep(POLL_SECONDS)


async def _renew(lease: Lease) -> None:
    while True:
        await asyncio.sleep(lease.seconds / 3)
        # Without a timeout, one slow renewal could delay the next until the lease has expired.
        with contextlib.suppress(*mongo.FAILURES), pymongo.timeout(lease.seconds / 3):
            await lease.claim()
