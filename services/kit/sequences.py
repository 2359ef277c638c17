"""Prevents the reuse of sequence numbers that clients received before a restore (ADR 109)."""

from dataclasses import dataclass, field
from datetime import UTC, datetime

import pymongo

from services.kit.restore_hooks import Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.mongo import Document, Mongo

# The seconds since this date fit the 32-bit integers of generated clients until 2088.
EPOCH = datetime(2020, 1, 1, tzinfo=UTC)
TIMEOUT_SECONDS = 1_800


@dataclass(frozen=True, kw_only=True)
class Sequences:
    """The counters in one field of the documents that match `query`."""

    database: Mongo
    collection: str
    counter: str
    query: Document = field(default_factory=dict)
    clock: Clock = utc_now

    async def skip_lost_numbers(self, _restore: Restore, _report: Report) -> None:
        """Advance each counter to the seconds since `EPOCH`.

        The lost numbers are unknown, and one backup can be restored twice. The clock is ahead of
        them unless a counter averaged more than one step per second since the previous restore.
        """
        change = {"$max": {self.counter: int((self.clock() - EPOCH).total_seconds())}}
        with pymongo.timeout(TIMEOUT_SECONDS):
            await self.database[self.collection].update_many(self.query, change)
