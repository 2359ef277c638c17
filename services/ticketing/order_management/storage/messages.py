"""Stores the messages that organizers sent to ticket holders."""

from collections.abc import AsyncIterator, Sequence
from datetime import timedelta

from pymongo import IndexModel

from services.contracts.messages import DELETED_USER_ID
from services.kit.http.paging import Window
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.domain.orders import SOLD
from services.ticketing.core.storage import orders
from services.ticketing.order_management.domain.messages import OrganizerMessage

COLLECTION = "organizer_messages"
RETENTION = timedelta(days=180)
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel(["eventId", "createdAt", "_id"]),
        IndexModel("senderId"),
        IndexModel("createdAt", expireAfterSeconds=int(RETENTION.total_seconds())),
    ]
}


class MongoOrganizerMessages:
    """The MongoDB repository of messages from organizers to ticket holders."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._orders = database[orders.COLLECTION]

    async def get(self, message_id: str) -> OrganizerMessage | None:
        """Return a message, or None."""
        row = await self._rows.find_one({"_id": message_id}, session=mongo.session())
        return None if row is None else from_document(row, OrganizerMessage)

    async def insert(self, message: OrganizerMessage) -> None:
        """Store a new message in the caller's transaction."""
        await mongo.insert(self._rows, [to_document(message)])

    async def list_by_event(self, event_id: str, window: Window) -> Sequence[OrganizerMessage]:
        """Return a page of an event's messages, newest first."""
        rows = self._rows.find({"eventId": event_id}, session=mongo.session()).sort(orders.NEWEST)
        page = rows.skip(window.offset).limit(window.limit)
        return [from_document(row, OrganizerMessage) async for row in page]

    async def count_recipients(self, event_id: str) -> int:
        """Count the accounts that hold tickets for an event, and the orders of guest buyers."""
        recipient = {
            "$ifNull": ["$tickets.holderId", {"$cond": ["$guestBuyer.email", "$_id", "$userId"]}]
        }
        in_possession = [
            {"tickets.status": {"$in": [*SOLD]}},
            {"tickets.listedAt": {"$type": "date"}},
        ]
        query = {"eventId": event_id, "status": "COMPLETED", "$or": in_possession}
        stages: list[Document] = [
            {"$match": query},
            {"$unwind": "$tickets"},
            {"$match": query},
            {"$group": {"_id": recipient}},
            {"$match": {"_id": {"$ne": DELETED_USER_ID}}},
            {"$count": "count"},
        ]
        rows = await (await self._orders.aggregate(stages)).to_list()
        return int(rows[0]["count"]) if rows else 0

    async def iter_by_sender(self, user_id: str) -> AsyncIterator[OrganizerMessage]:
        """Iterate over all messages that a user sent."""
        async for row in self._rows.find({"senderId": user_id}).batch_size(orders.BATCH):
            yield from_document(row, OrganizerMessage)

    async def delete_by_sender(self, user_id: str) -> int:
        """Delete a user's messages up to the transaction's write limit, and return the count."""
        return await mongo.delete_within_budget(self._rows, {"senderId": user_id})
