"""Writes the ledger entries that no change of an order causes."""

import re
from collections.abc import Mapping

from bson import Regex

from services.kit.runtime.clock import utc_now
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo
from services.ticketing.core.storage.ledger import COLLECTION


class MongoJournal:
    """Writes the ledger entries of settlements and of reconciliation.

    These entries have neither ``eventId`` nor ``at``, because the sales monitor compares the
    entries with those fields to the event's orders.
    """

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def append(
        self,
        subject: str,
        name: str,
        currency: str,
        amounts: Mapping[str, int],
        *,
        is_matched: bool = False,
    ) -> None:
        """Store a ledger entry in the caller's transaction. The amounts by account sum to zero.

        Args:
            subject: the ID of the order, payout or balance transaction that the entry is about.
            name: distinguishes the entries of a subject.
            currency: the currency of the amounts.
            amounts: the debit (positive) or credit of each account, in minor units.
            is_matched: whether reconciliation need not look for a balance transaction.
        """
        row = {
            "_id": f"{subject}:{name}",
            "currency": currency,
            "moved": dict(amounts),
            "recordedAt": utc_now(),
            **({"isMatched": True} if is_matched else {}),
        }
        await mongo.insert(self._rows, [row])

    async def has_entries(self, subject: str) -> bool:
        """Return whether the ledger has an entry about a subject."""
        query = {"_id": Regex(f"^{re.escape(subject)}:")}
        return await self._rows.find_one(query, {"_id": 1}, session=mongo.session()) is not None
