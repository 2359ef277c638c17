"""Stores what senders have removed from their messages, until the reporting period ends.

A TTL index deletes the documents without a picture. A job deletes the others with their pictures.
"""

from collections.abc import AsyncIterator, Collection, Sequence

from pymongo import DESCENDING, IndexModel, UpdateOne

from services.chat.domain import Message, Removal, RetainedMessage
from services.chat.storage.messages import BATCH, excluding
from services.contracts.moderation import REPORTING_PERIOD
from services.kit.http.paging import Window
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Mongo

COLLECTION = "retained_messages"
NEWEST_FIRST = [("createdAt", DESCENDING), ("_id", DESCENDING)]
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel(["conversationId", *NEWEST_FIRST]),
        IndexModel("senderId"),
        IndexModel(["hasPicture", "createdAt"]),
        IndexModel(
            "createdAt",
            expireAfterSeconds=int(REPORTING_PERIOD.total_seconds()),
            partialFilterExpression={"hasPicture": False},
        ),
    ]
}


class MongoRetainedMessages:
    """Implements `RetainedMessages`."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[COLLECTION]
        self._clock = clock

    def _reportable(self) -> Document:
        return {"createdAt": {"$gt": self._clock() - REPORTING_PERIOD}}

    async def add(self, messages: Sequence[Message], removal: Removal) -> None:
        """Retain the current text of each message, and its picture unless this is an edit."""
        writes = []
        for message in messages:
            fields = {
                "conversationId": message.conversation_id,
                "senderId": message.sender_id,
                "createdAt": message.created_at,
                "removal": removal,
                "hasPicture": message.has_picture and removal != "edit",
            }
            change = {"$set": fields, "$push": {"texts": message.content}}
            writes.append(UpdateOne({"_id": message.id}, change, upsert=True))
        if writes:
            await self._rows.bulk_write(writes, session=mongo.session())

    async def get(self, message_id: str) -> RetainedMessage | None:
        """Return what was removed from a message, or None."""
        query = {"_id": message_id, **self._reportable()}
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, RetainedMessage)

    async def page_deleted(
        self, conversation_id: str, recipient_id: str, window: Window, *, exclude: Collection[str]
    ) -> Sequence[RetainedMessage]:
        """Return up to `limit + 1` deleted messages that a user received, newest first."""
        query = {
            "conversationId": conversation_id,
            "senderId": {"$ne": recipient_id},
            "removal": {"$ne": "edit"},
            **self._reportable(),
            **excluding(exclude),
        }
        rows = self._rows.find(query).sort(NEWEST_FIRST).skip(window.offset)
        return [from_document(row, RetainedMessage) async for row in rows.limit(window.limit + 1)]

    async def iter_sent_by(self, user_id: str) -> AsyncIterator[RetainedMessage]:
        """Yield what a user has removed."""
        query = {"senderId": user_id, **self._reportable()}
        async for row in self._rows.find(query).batch_size(BATCH):
            yield from_document(row, RetainedMessage)

    async def find_expired_picture(self) -> str | None:
        """Return the ID of a message whose picture is due for deletion."""
        query = {"hasPicture": True, "createdAt": {"$lte": self._clock() - REPORTING_PERIOD}}
        row = await self._rows.find_one(query, {"_id": 1})
        return None if row is None else str(row["_id"])

    async def remove(self, message_id: str) -> None:
        """Delete what was retained of a message."""
        await self._rows.delete_one({"_id": message_id})
