"""Prevents the reuse of sequence numbers that clients received before a restore."""

from services.kit.restore_hooks import Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.sequences import Sequences
from services.kit.storage.mongo import Mongo
from services.notifications.storage.delivery_schedule import RECIPIENTS

# The counter with this ID holds the number at which all sequences continued after the last restore.
# It is stored among the users' counters, so that one query reads both.
FLOOR_ID = "sequence floor"


class SequenceRecovery:
    """Advances each user's sequence number, and the number at which new users start."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._recipients = database[RECIPIENTS]
        self._sequences = Sequences(
            database=database, collection=RECIPIENTS, counter="number", clock=clock
        )

    async def skip_lost_numbers(self, restore: Restore, report: Report) -> None:
        """Advance the sequence numbers, and mark all lower cursors as invalid."""
        await self._recipients.update_one({"_id": FLOOR_ID}, {"$max": {"number": 0}}, upsert=True)
        await self._sequences.skip_lost_numbers(restore, report)
