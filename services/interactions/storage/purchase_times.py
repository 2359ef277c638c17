"""Stores the latest order confirmation and full refund time per buyer and event.

Messages about different orders can arrive out of order, and these times decide which one wins.
Confirmations and refunds write the same document, so concurrent transactions conflict and retry.
"""

from collections.abc import Mapping, Sequence
from datetime import datetime

from pymongo import IndexModel, UpdateOne

from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

COLLECTION = "purchase_times"
INDEXES: mongo.Indexes = {COLLECTION: [IndexModel("userId"), IndexModel("eventId")]}


class MongoPurchaseTimes:
    """Repository of purchase times, with one document per buyer and event."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def record(
        self, event_id: str, times: Mapping[str, datetime], *, refund: bool
    ) -> Sequence[str]:
        """Record confirmation or refund times by user ID. Return the IDs that have tickets."""
        updates = [
            UpdateOne(
                {"_id": f"{event_id}:{user_id}"},
                {
                    "$max": {"refundedAt" if refund else "confirmedAt": at},
                    "$setOnInsert": {"eventId": event_id, "userId": user_id},
                },
                upsert=True,
            )
            for user_id, at in times.items()
        ]
        result = await self._rows.bulk_write(updates, session=mongo.session())
        if not result.matched_count:  # There are no earlier times to compare with.
            return [] if refund else list(times)
        query = {
            "_id": {"$in": [f"{event_id}:{user_id}" for user_id in times]},
            # A missing field sorts before every date.
            "$expr": {"$gt": ["$confirmedAt", "$refundedAt"]},
        }
        return [row["userId"] async for row in self._rows.find(query, session=mongo.session())]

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
