"""When each buyer's last order for an event was confirmed, and when their last ticket went.

The messages of two orders may overtake each other. Both kinds write the same document, so that
of two transactions at once one sees the other.
"""

from datetime import datetime

from pymongo import IndexModel, ReturnDocument

from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

# Named before its module; what installations have stored stays where it is.
COLLECTION = "orders"
INDEXES: mongo.Indexes = {
    COLLECTION: [IndexModel("userId", name="of_user"), IndexModel("eventId", name="of_event")]
}


class MongoPurchaseTimes:
    """A document for each buyer and event."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def note(self, event_id: str, user_id: str, at: datetime, *, refund: bool) -> bool:
        """Store the time of a confirmation or refund; tell whether the newest is a confirmation."""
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

    async def forget_user(self, user_id: str) -> None:
        """Remove all of somebody's."""
        await mongo.delete_within_budget(self._rows, {"userId": user_id})

    async def forget_event(self, event_id: str) -> None:
        """Remove all of an event's."""
        await mongo.delete_within_budget(self._rows, {"eventId": event_id})
