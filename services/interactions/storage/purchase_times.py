"""Stores the latest order confirmation and full refund time per buyer and event.

Messages about different orders can arrive out of order, and these times decide which one wins.
Confirmations and refunds write the same document, so concurrent transactions conflict and retry.
"""

from datetime import datetime

from pymongo import IndexModel, ReturnDocument

from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

COLLECTION = "purchase_times"
INDEXES: mongo.Indexes = {COLLECTION: [IndexModel("userId"), IndexModel("eventId")]}


class MongoPurchaseTimes:
    """Repository of purchase times, with one document per buyer and event."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def record(self, event_id: str, user_id: str, at: datetime, *, refund: bool) -> bool:
        """Record a confirmation or refund time. Return whether the buyer still has tickets."""
        row = await self._rows.find_one_and_update(
            {"_id": f"{event_id}:{user_id}"},
            {
                "$max": {"refundedAt" if refund else "confirmedAt": at},
                "$setOnInsert": {"eventId": event_id, "userId": user_id},
            },
            upsert=True,
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        times = row or {}
        confirmed = times.get("confirmedAt")
        refunded = times.get("refundedAt")
        return confirmed is not None and (refunded is None or confirmed > refunded)

    async def erase_user(self, user_id: str) -> None:
        """Delete a user's order confirmation and refund timestamps.

        One call handles only as many documents as the transaction's write budget allows.
        """
        await mongo.delete_within_budget(self._rows, {"userId": user_id})

    async def erase_event(self, event_id: str) -> None:
        """Delete the order confirmation and refund timestamps of an event's buyers.

        One call handles only as many documents as the transaction's write budget allows.
        """
        await mongo.delete_within_budget(self._rows, {"eventId": event_id})
