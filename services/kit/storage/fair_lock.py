"""An advisory lock that replicas acquire in the order of their arrival (ADR 115).

The lock only avoids write conflicts between transactions. It must not protect data, because two
replicas can hold it at the same time: after a failover, or if the holder is slow. Use `Mutex` for
mutual exclusion.
"""

import asyncio
import uuid
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager, suppress

import pymongo
from pymongo import ReturnDocument, WriteConcern
from pymongo.read_concern import ReadConcern

from services.kit.runtime.metrics import Histogram
from services.kit.storage import leases, mongo
from services.kit.storage.mongo import Mongo

MAX_WAIT_SECONDS = 10.0
# The waiters remove a holder from the queue after this time, because it may have crashed.
MAX_HOLD_SECONDS = 3.0
RELEASE_SECONDS = 1.0
MIN_POLL_SECONDS = 0.005
MAX_POLL_SECONDS = 0.1
# The poll interval as a share of the time for which the current holder has had the lock.
POLL_SHARE = 0.1
WAIT_DURATION = Histogram(
    "eventonight_commit_lock_wait_seconds",
    "Time that a group of purchases waited while others were being written for the same event.",
    buckets=(0.01, 0.05, 0.25, 1, 2.5, 5, 10),
)


class FairLock:
    """A queue of replicas in one MongoDB document. The first entry holds the lock.

    Each instance has at most one entry, so a busy replica cannot starve the others.

    Args:
        database: The service's database.
        name: The lock's name. It must differ from the name of every `Lease`.
    """

    def __init__(self, database: Mongo, name: str) -> None:
        # Losing the queue in a failover is harmless, so its writes do not wait for replication.
        self._rows = database[leases.COLLECTION].with_options(
            write_concern=WriteConcern(w=1), read_concern=ReadConcern("local")
        )
        self._filter = {"_id": name}
        self._local_lock = asyncio.Lock()

    @asynccontextmanager
    async def hold(self) -> AsyncIterator[None]:
        """Acquire the lock and hold it for the duration of the block.

        Raises:
            TimeoutError: The lock was not acquired within `MAX_WAIT_SECONDS`.
        """
        entry = uuid.uuid4().hex
        deadline = asyncio.get_running_loop().time() + MAX_WAIT_SECONDS
        async with AsyncExitStack() as stack:
            with WAIT_DURATION.time():
                async with asyncio.timeout_at(deadline):
                    await stack.enter_async_context(self._local_lock)
                stack.push_async_callback(self._remove, entry)
                await self._wait_until_first(entry, deadline)
            yield

    async def _wait_until_first(self, entry: str, deadline: float) -> None:
        clock = asyncio.get_running_loop().time
        # The TTL index of the leases deletes a queue that is no longer used.
        join = {"$push": {"queue": entry}, "$currentDate": {"expiresAt": True}}
        row = await self._rows.find_one_and_update(
            self._filter, join, upsert=True, return_document=ReturnDocument.AFTER
        )
        first_seen_at: dict[str, float] = {}
        while row is not None and entry in row["queue"][1:]:
            # `asyncio.timeout` is unreliable here, because the driver can swallow a cancellation.
            if clock() > deadline:
                raise TimeoutError("the lock was not acquired in time")
            holder = row["queue"][0]
            held_seconds = clock() - first_seen_at.setdefault(holder, clock())
            if held_seconds > MAX_HOLD_SECONDS:
                await self._remove(holder)
            interval = max(held_seconds * POLL_SHARE, MIN_POLL_SECONDS)
            await asyncio.sleep(min(interval * row["queue"].index(entry), MAX_POLL_SECONDS))
            row = await self._rows.find_one(self._filter)

    async def _remove(self, entry: str) -> None:
        """Remove an entry from the queue. If this fails, a waiter removes the entry later."""
        with suppress(*mongo.FAILURES), pymongo.timeout(RELEASE_SECONDS):
            await self._rows.update_one(self._filter, {"$pull": {"queue": entry}})
