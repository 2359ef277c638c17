"""Stores chat messages, one document each.

A message has an `unreadBy` field until its recipient reads it. Unread counts are computed from that
field, so there is no separate counter that could drift.

A deleted message is replaced with a document that has only its ID and `removedAt`. A TTL index
deletes that document after a day.
"""

from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from datetime import datetime, timedelta

from pymongo import ASCENDING, DESCENDING, IndexModel

from services.chat.domain import Message
from services.contracts.errors import ConflictError
from services.kit.http.paging import Window
from services.kit.runtime import write_budget
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo

COLLECTION = "messages"
RETRY_WINDOW = timedelta(days=1)
# Small cursor batches keep decoding from blocking other requests. The default is up to 16 MB.
BATCH = 500
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel([("conversationId", ASCENDING), ("number", DESCENDING)]),
        IndexModel([("senderId", ASCENDING), ("createdAt", ASCENDING), ("_id", ASCENDING)]),
        IndexModel("senderId", partialFilterExpression={"hasPicture": True}),
        IndexModel(
            [("unreadBy", ASCENDING), ("conversationId", ASCENDING), ("number", ASCENDING)],
            partialFilterExpression={"unreadBy": {"$exists": True}},
        ),
        IndexModel("removedAt", expireAfterSeconds=int(RETRY_WINDOW.total_seconds()), sparse=True),
    ],
}
MARK_READ: Document = {"$unset": {"unreadBy": ""}}


def excluding(message_ids: Collection[str]) -> Document:
    """Return the query condition that omits these messages."""
    return {"_id": {"$nin": list(message_ids)}} if message_ids else {}


class MongoMessages:
    """Repository of chat messages. Queries omit the message IDs in their `exclude` argument."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[COLLECTION]
        self._clock = clock

    async def get(self, message_id: str) -> Message | None:
        """Return a message, or None if it does not exist."""
        row = await self._rows.find_one({"_id": message_id}, session=mongo.session())
        return None if row is None or "removedAt" in row else from_document(row, Message)

    async def insert(self, message: Message) -> None:
        """Store a message."""
        await mongo.insert(self._rows, [to_document(message)])

    async def replace(self, message: Message) -> None:
        """Overwrite a stored message."""
        update = merge_update(message, to_document(message))
        await self._rows.update_one({"_id": message.id}, update, session=mongo.session())

    async def remove(self, message: Message) -> None:
        """Delete a message and record its ID, so that a late retry cannot re-create it."""
        row = {"removedAt": self._clock()}
        await self._rows.replace_one({"_id": message.id}, row, session=mongo.session())

    async def get_for_retry(self, message_id: str) -> Message | None:
        """Return the message that an earlier attempt of a request stored, if any.

        Raises:
            ConflictError: the message was deleted within the last day.
        """
        row = await self._rows.find_one({"_id": message_id}, session=mongo.session())
        if row is not None and "removedAt" in row:
            raise ConflictError("this message was deleted")
        return None if row is None else from_document(row, Message)

    async def page(
        self,
        conversation_id: str,
        window: Window,
        before: int | None,
        *,
        exclude: Collection[str] = (),
    ) -> Sequence[Message]:
        """Return up to `limit + 1` messages of a conversation, newest first.

        The extra item signals a next page.
        """
        query: Document = {"conversationId": conversation_id, **excluding(exclude)}
        if before is not None:
            query["number"] = {"$lt": before}
        rows = self._rows.find(query).sort("number", DESCENDING).skip(window.offset)
        return [from_document(row, Message) async for row in rows.limit(window.limit + 1)]

    async def count_unread_by_conversation(
        self, user_id: str, conversation_ids: Sequence[str], *, exclude: Collection[str] = ()
    ) -> Mapping[str, int]:
        """Count a user's unread messages per conversation, omitting counts of zero."""
        query = {"unreadBy": user_id, "conversationId": {"$in": list(conversation_ids)}}
        count = {"_id": "$conversationId", "unread": {"$sum": 1}}
        rows = await self._rows.aggregate(
            [{"$match": query | excluding(exclude)}, {"$group": count}]
        )
        return {row["_id"]: row["unread"] async for row in rows}

    async def count_unread(
        self, user_id: str, hidden_senders: Collection[str] = (), *, exclude: Collection[str] = ()
    ) -> int:
        """Count a user's unread messages in all conversations, except from `hidden_senders`."""
        query: Document = {"unreadBy": user_id, **excluding(exclude)}
        if hidden_senders:
            query["senderId"] = {"$nin": list(hidden_senders)}
        return await self._rows.count_documents(query)

    async def mark_read(
        self, user_id: str, conversation_id: str, newest: int | None = None
    ) -> None:
        """Mark the messages that a user received in a conversation as read.

        If `newest` is given, messages with a higher sequence number stay unread.
        """
        query: Document = {"unreadBy": user_id, "conversationId": conversation_id}
        if newest is not None:
            query["number"] = {"$lte": newest}
        await self._rows.update_many(query, MARK_READ, session=mongo.session())

    async def iter_sent_by(self, user_id: str) -> AsyncIterator[Message]:
        """Yield the messages that a user sent, oldest first."""
        order = [("createdAt", ASCENDING), ("_id", ASCENDING)]
        async for row in self._rows.find({"senderId": user_id}).sort(order).batch_size(BATCH):
            yield from_document(row, Message)

    async def list_with_pictures(self, user_id: str) -> Sequence[Message]:
        """Return a batch of the messages with a picture that a user sent.

        The batch is small enough to be deleted within the transaction's write budget.
        """
        query = {"senderId": user_id, "hasPicture": True}
        batch = await mongo.within_budget(self._rows, query, write_budget.ROUND_TRIPS)
        rows = self._rows.find(batch, session=mongo.session())
        return [from_document(row, Message) async for row in rows]

    async def take_sent_since(self, user_id: str, since: datetime) -> Sequence[Message]:
        """Delete and return a user's messages after a time, within the write budget."""
        query = {"senderId": user_id, "createdAt": {"$gt": since}}
        batch = await mongo.within_budget(self._rows, query, write_budget.LARGE_ROW)
        rows = await self._rows.find(batch, session=mongo.session()).to_list()
        await self._rows.delete_many(batch, session=mongo.session())
        return [from_document(row, Message) for row in rows]

    async def erase_user(self, user_id: str) -> int:
        """Delete the messages that a user sent, and mark the received ones as read.

        Return the number of deleted messages. One call handles only as many documents as the
        transaction's write budget allows.
        """
        await mongo.update_within_budget(self._rows, {"unreadBy": user_id}, MARK_READ)
        return await mongo.delete_within_budget(self._rows, {"senderId": user_id})
