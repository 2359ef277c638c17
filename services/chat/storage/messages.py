"""Messages: a document each.

``unreadBy`` is in a message until whom it was written to has read it. So what is unread is counted
where it is, and no counter can differ from it.
"""

from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from datetime import timedelta

from pymongo import ASCENDING, DESCENDING, IndexModel

from services.chat.domain import Message
from services.kit.http.paging import Window
from services.kit.runtime import write_budget
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Mongo

COLLECTION = "messages"
REMOVED = "removed_messages"
RETRIES = timedelta(days=1)
# Requests wait while a batch is read; the driver would take 16 MB.
BATCH = 500
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel([("conversationId", ASCENDING), ("number", DESCENDING)]),
        IndexModel([("senderId", ASCENDING), ("createdAt", ASCENDING), ("_id", ASCENDING)]),
        IndexModel("senderId", partialFilterExpression={"hasPicture": True}, name="pictured"),
        IndexModel(
            [("unreadBy", ASCENDING), ("conversationId", ASCENDING), ("number", ASCENDING)],
            partialFilterExpression={"unreadBy": {"$exists": True}},
        ),
    ],
    REMOVED: [
        IndexModel("removedAt", expireAfterSeconds=int(RETRIES.total_seconds()), name="expiry")
    ],
}
READ: Document = {"$unset": {"unreadBy": ""}}


class MongoMessages:
    """The stored messages."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[COLLECTION]
        self._removed = database[REMOVED]
        self._clock = clock

    async def get(self, message_id: str) -> Message | None:
        """Return a message, ``None`` where there is none."""
        row = await self._rows.find_one({"_id": message_id}, session=mongo.session())
        return None if row is None else from_document(row, Message)

    async def insert(self, message: Message) -> None:
        """Store a message."""
        await mongo.insert(self._rows, [to_document(message)])

    async def replace(self, message: Message) -> None:
        """Store another version of a message."""
        row = to_document(message)
        await self._rows.replace_one({"_id": message.id}, row, session=mongo.session())

    async def remove(self, message: Message) -> None:
        """Remove a message, and remember its id: a late retry must not bring it back."""
        await self._rows.delete_one({"_id": message.id}, session=mongo.session())
        row = {"_id": message.id, "removedAt": self._clock()}
        await self._removed.insert_one(row, session=mongo.session())

    async def is_removed(self, message_id: str) -> bool:
        """Tell whether a message was taken back within the last day."""
        row = await self._removed.find_one({"_id": message_id}, session=mongo.session())
        return row is not None

    async def page(
        self, conversation_id: str, asked: Window, before: int | None
    ) -> Sequence[Message]:
        """Return a conversation's, newest first, and one more than asked for."""
        query: Document = {"conversationId": conversation_id}
        if before is not None:
            query["number"] = {"$lt": before}
        rows = self._rows.find(query).sort("number", DESCENDING).skip(asked.offset)
        return [from_document(row, Message) async for row in rows.limit(asked.limit + 1)]

    async def unread(self, user_id: str, conversation_ids: Sequence[str]) -> Mapping[str, int]:
        """Return how many somebody has not read, by conversation, where there are any."""
        query = {"unreadBy": user_id, "conversationId": {"$in": list(conversation_ids)}}
        count = {"_id": "$conversationId", "unread": {"$sum": 1}}
        rows = await self._rows.aggregate([{"$match": query}, {"$group": count}])
        return {row["_id"]: row["unread"] async for row in rows}

    async def count_unread(self, user_id: str, hidden_senders: Collection[str] = ()) -> int:
        """Return how many somebody has not read in all."""
        query: Document = {"unreadBy": user_id}
        if hidden_senders:
            query["senderId"] = {"$nin": list(hidden_senders)}
        return await self._rows.count_documents(query)

    async def mark_read(
        self, user_id: str, conversation_id: str, newest: int | None = None
    ) -> None:
        """Note that somebody read a conversation, up to the message of a number."""
        query: Document = {"unreadBy": user_id, "conversationId": conversation_id}
        if newest is not None:
            query["number"] = {"$lte": newest}
        await self._rows.update_many(query, READ, session=mongo.session())

    async def sent(self, user_id: str) -> AsyncIterator[Message]:
        """Return what somebody wrote, oldest first."""
        order = [("createdAt", ASCENDING), ("_id", ASCENDING)]
        async for row in self._rows.find({"senderId": user_id}).sort(order).batch_size(BATCH):
            yield from_document(row, Message)

    async def pictured(self, user_id: str) -> Sequence[Message]:
        """Return what somebody wrote that has a picture, within the `write_budget`."""
        query = {"senderId": user_id, "hasPicture": True}
        some = await mongo.within_budget(self._rows, query, write_budget.ROUND_TRIPS)
        rows = self._rows.find(some, session=mongo.session())
        return [from_document(row, Message) async for row in rows]

    async def forget_user(self, user_id: str) -> int:
        """Remove what somebody wrote, and who it is that has not read; return the first number."""
        await mongo.update_within_budget(self._rows, {"unreadBy": user_id}, READ)
        return await mongo.delete_within_budget(self._rows, {"senderId": user_id})
