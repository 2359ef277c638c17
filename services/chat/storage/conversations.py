"""Stores conversations, one document per pair of users."""

import uuid
from collections.abc import Collection, Mapping, Sequence
from datetime import datetime

from pymongo import DESCENDING, IndexModel, ReturnDocument

from services.chat.domain import UNANSWERED_WINDOW, Conversation, Message
from services.chat.storage import messages
from services.contracts.errors import NotFoundError
from services.contracts.messages import DELETED_USER_ID
from services.contracts.moderation import REPORTING_PERIOD
from services.kit.http.paging import Window
from services.kit.storage import mongo
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Mongo

COLLECTION = "conversations"
MAX_CACHED = 10_000
NEWEST = [("updatedAt", DESCENDING), ("_id", DESCENDING)]
INDEXES: mongo.Indexes = {
    COLLECTION: [
        # Sparse, because `pair` is unset when a participant's account is deleted.
        IndexModel("pair", unique=True, sparse=True),
        IndexModel([("parties", DESCENDING), *NEWEST]),
        IndexModel("expiresAt", expireAfterSeconds=0, sparse=True),
    ]
}


def _newest_message(exclude: Collection[str] = ()) -> Document:
    """Return the stage that adds `newest`, a list with a conversation's latest message, if any."""
    return {
        "$lookup": {
            "from": messages.COLLECTION,
            "localField": "_id",
            "foreignField": "conversationId",
            "pipeline": [
                {"$match": messages.excluding(exclude)},
                {"$sort": {"number": DESCENDING}},
                {"$limit": 1},
            ],
            "as": "newest",
        }
    }


class MongoConversations:
    """MongoDB repository of conversations."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._cache: dict[str, Conversation] = {}

    async def get(self, conversation_id: str) -> Conversation | None:
        """Return a conversation, or None if it does not exist."""
        return await self._find({"_id": conversation_id})

    async def get_cached(self, conversation_id: str) -> Conversation | None:
        """Return a conversation from this process's cache, which is never refreshed."""
        conversation = self._cache.get(conversation_id) or await self.get(conversation_id)
        if conversation is not None:
            self._cache[conversation_id] = conversation
            if len(self._cache) > MAX_CACHED:
                del self._cache[next(iter(self._cache))]
        return conversation

    async def between(self, user_id: str, other_id: str) -> Conversation | None:
        """Return the conversation between two users, or None if there is none."""
        return await self._find({"pair": _pair(user_id, other_id)})

    async def _find(self, query: Document) -> Conversation | None:
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Conversation)

    async def open(self, parties: tuple[str, str], at: datetime) -> Conversation:
        """Get or create the conversation between two users."""
        row = {
            "_id": str(uuid.uuid4()),
            "parties": list(parties),
            "revision": 0,
            "createdAt": at,
            "updatedAt": at,
        }
        return await self._update({"pair": _pair(*parties)}, {"$setOnInsert": row}, upsert=True)

    async def advance(self, conversation_id: str) -> Conversation:
        """Increment a conversation's revision, and return the conversation.

        Raises:
            NotFoundError: the conversation does not exist.
        """
        return await self._update({"_id": conversation_id}, {"$inc": {"revision": 1}})

    async def record_message(
        self, conversation_id: str, sender_id: str, at: datetime
    ) -> Conversation:
        """Update a conversation's revision, time and unanswered count for a new message.

        Raises:
            NotFoundError: the conversation does not exist.
        """
        sender_index = {"$indexOfArray": ["$parties", {"$literal": sender_id}]}
        is_same_sender = {"$eq": ["$unanswered.senderIndex", sender_index]}
        continues = {"$and": [is_same_sender, {"$gt": ["$unanswered.windowEnd", at]}]}
        unanswered = {
            "senderIndex": sender_index,
            "count": {"$cond": [continues, {"$add": ["$unanswered.count", 1]}, 1]},
            "windowEnd": {"$cond": [continues, "$unanswered.windowEnd", at + UNANSWERED_WINDOW]},
        }
        fields = {
            "revision": {"$add": ["$revision", 1]},
            "updatedAt": {"$max": ["$updatedAt", at]},
            "unanswered": unanswered,
        }
        return await self._update({"_id": conversation_id}, [{"$set": fields}])

    async def _update(
        self, query: Document, change: Document | list[Document], *, upsert: bool = False
    ) -> Conversation:
        row = await self._rows.find_one_and_update(
            query,
            change,
            upsert=upsert,
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        if row is None:
            raise NotFoundError("no such conversation")
        return from_document(row, Conversation)

    async def page(
        self, user_id: str, window: Window, hidden_partners: Collection[str] = ()
    ) -> Sequence[Conversation]:
        """Return up to `limit + 1` of a user's conversations, most recently active first.

        The extra item signals a next page. Conversations with `hidden_partners` are omitted.
        """
        query: Document = {"parties": user_id}
        if hidden_partners:
            query["$nor"] = [{"parties": {"$in": list(hidden_partners)}}]
        rows = self._rows.find(query).sort(NEWEST).skip(window.offset)
        return [from_document(row, Conversation) async for row in rows.limit(window.limit + 1)]

    async def latest_messages(
        self, conversation_ids: Sequence[str], *, exclude: Collection[str] = ()
    ) -> Mapping[str, Message]:
        """Return the newest message of each conversation, ignoring message IDs in `exclude`."""
        stages = [{"$match": {"_id": {"$in": list(conversation_ids)}}}, _newest_message(exclude)]
        return {
            row["_id"]: from_document(message, Message)
            async for row in await self._rows.aggregate(stages)
            for message in row["newest"]
        }

    async def erase_user(self, user_id: str, now: datetime) -> tuple[int, int]:
        """Delete a user's empty conversations and anonymize the rest. Return both counts.

        An empty conversation remains until none of its messages can be reported.
        One call handles only as many documents as the transaction's write budget allows.
        """
        session = mongo.session()
        of_user = {"parties": user_id}
        batch = await mongo.within_budget(self._rows, of_user)
        stages = [{"$match": batch}, _newest_message(), {"$match": {"newest": []}}]
        ids = [row["_id"] async for row in await self._rows.aggregate(stages, session=session)]
        empty = {"_id": {"$in": ids}}
        is_old = {"updatedAt": {"$lte": now - REPORTING_PERIOD}}
        removed = await self._rows.delete_many(empty | is_old, session=session)
        expiry = {"$add": ["$updatedAt", int(REPORTING_PERIOD.total_seconds()) * 1_000]}
        await self._rows.update_many(empty, [{"$set": {"expiresAt": expiry}}], session=session)
        change = {"$set": {"parties.$": DELETED_USER_ID}, "$unset": {"pair": "", "unanswered": ""}}
        anonymized = await self._rows.update_many(batch | of_user, change, session=session)
        return removed.deleted_count, anonymized.modified_count


def _pair(user_id: str, other_id: str) -> str:
    return ":".join(sorted((user_id, other_id)))
