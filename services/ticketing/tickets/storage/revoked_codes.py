"""Keeps replaced ticket codes invalid after a restore (ADR 71)."""

import pymongo

from services.kit.restore_hooks import Report, Restore
from services.kit.sequences import TIMEOUT_SECONDS
from services.kit.storage.mongo import Mongo
from services.kit.storage.revocations import Revocations
from services.ticketing.core.domain.ticket_codes import MAX_GENERATION
from services.ticketing.core.storage import orders
from services.ticketing.tickets.storage.keys import TicketKeys

# More replacements than one ticket gets after the last archive pass. A generation has one byte, so
# it cannot follow the clock like other sequences.
LOST_GENERATIONS = 8


class RevokedTicketCodes:
    """Records reissues, and repeats reissues and key replacements on restored data."""

    def __init__(self, database: Mongo, keys: TicketKeys) -> None:
        self._orders = database[orders.COLLECTION]
        self._revocations = Revocations(database, "ticket code")
        self._keys = keys

    async def add(self, ticket_id: str, generation: int) -> None:
        """Record in the current transaction that the code of this generation was replaced."""
        await self._revocations.add(f"{ticket_id}:{generation}")

    async def reapply(self, _: Restore, report: Report) -> None:
        """Replace revoked signing keys, and advance each ticket past its revoked generations."""
        await self._keys.replace_revoked(report)
        async for subject in self._revocations.restored():
            ticket_id, generation = subject.rsplit(":", 1)
            # `$not` also matches generation 0, which is not stored.
            revoked = {"id": ticket_id, "generation": {"$not": {"$gt": int(generation)}}}
            await self._orders.update_one(
                {"tickets": {"$elemMatch": revoked}},
                {"$set": {"tickets.$.generation": int(generation) + 1}, "$inc": {"version": 1}},
            )

    async def skip_lost_generations(self, _restore: Restore, _report: Report) -> None:
        """Make each ticket's next code differ from those that no backup has recorded.

        The next holder would otherwise get the same code as the recipient of a lost transfer.
        """
        skipped = {"$add": [{"$ifNull": ["$$this.generation", 0]}, LOST_GENERATIONS + 1]}
        minimum = {"minNextGeneration": {"$min": [skipped, MAX_GENERATION]}}
        tickets = {"$map": {"input": "$tickets", "in": {"$mergeObjects": ["$$this", minimum]}}}
        with pymongo.timeout(TIMEOUT_SECONDS):
            await self._orders.update_many({}, [{"$set": {"tickets": tickets}}])
