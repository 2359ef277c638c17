"""Conversations: a document for each pair of users; what they wrote is in `messages.py`."""

import uuid
from collections.abc import Collection, Mapping, Sequence
from datetime import datetime

from pymongo import DESCENDING, IndexModel, ReturnDocument

from services.chat.domain import Conversation, Message
from services.chat.storage import messages
from services.contracts.errors import NotFoundError
from services.contracts.messages import NOBODY
from services.kit.http.paging import Window
from services.kit.storage import mongo
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Mongo

COLLECTION = "conversations"
MAX_RECALLED = 10_000
NEWEST = [("updatedAt", DESCENDING), ("_id", DESCENDING)]
INDEXES: mongo.Indexes = {
    COLLECTION: [
        # Whoever left is in no pair any more.
        IndexModel("pair", unique=True, sparse=True),
        IndexModel([("parties", DESCENDING), *NEWEST], name="of_user"),
    ]
}


# Adds ``newest`` to each: a list of its newest message, empty where there is none.
NEWEST_MESSAGE: Document = {
    "$lookup": {
        "from": messages.COLLECTION,
        "localField": "_id",
        "foreignField": "conversationId",
        "pipeline": [{"$sort": {"number": DESCENDING}}, {"$limit": 1}],
        "as": "newest",
    }
}


class MongoConversations:
    """The stored conversations."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._recalled: dict[str, Conversation] = {}

    async def get(self, conversation_id: str) -> Conversation | None:
        """Return a conversation, ``None`` where there is none."""
        return await self._find({"_id": conversation_id})

    async def recall(self, conversation_id: str) -> Conversation | None:
        """Return a conversation, as it was when this process first read it."""
        found = self._recalled.get(conversation_id) or await self.get(conversation_id)
        if found is not None:
            self._recalled[conversation_id] = found
            if len(self._recalled) > MAX_RECALLED:
                del self._recalled[next(iter(self._recalled))]
        return found

    async def between(self, one: str, other: str) -> Conversation | None:
        """Return the conversation of two users, ``None`` where there is none."""
        return await self._find({"pair": _pair(one, other)})

    async def _find(self, query: Document) -> Conversation | None:
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Conversation)

    async def open(self, parties: tuple[str, str], at: datetime) -> Conversation:
        """Return the next revision of a pair's conversation, which is made if there is none."""
        made = {"_id": str(uuid.uuid4()), "parties": list(parties), "createdAt": at}
        return await self._advance({"pair": _pair(*parties)}, at, made=made)

    async def advance(self, conversation_id: str, at: datetime | None = None) -> Conversation:
        """Return the next revision of a conversation; `at`: something was written then.

        Raises:
            NotFoundError: there is none any more.
        """
        return await self._advance({"_id": conversation_id}, at)

    async def _advance(
        self, query: Document, at: datetime | None, *, made: Document | None = None
    ) -> Conversation:
        change: Document = {"$inc": {"revision": 1}}
        if at is not None:
            change["$max"] = {"updatedAt": at}
        if made is not None:
            change["$setOnInsert"] = made
        row = await self._rows.find_one_and_update(
            query,
            change,
            upsert=made is not None,
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        if row is None:
            raise NotFoundError("no such conversation")
        return from_document(row, Conversation)

    async def page(
        self, user_id: str, asked: Window, hidden_partners: Collection[str] = ()
    ) -> Sequence[Conversation]:
        """Return somebody's, the last written first, and one more than asked for."""
        query: Document = {"parties": user_id}
        if hidden_partners:
            query["$nor"] = [{"parties": {"$in": list(hidden_partners)}}]
        rows = self._rows.find(query).sort(NEWEST).skip(asked.offset)
        return [from_document(row, Conversation) async for row in rows.limit(asked.limit + 1)]

    async def newest(self, conversation_ids: Sequence[str]) -> Mapping[str, Message]:
        """Return the newest message of each conversation that has one."""
        steps = [{"$match": {"_id": {"$in": list(conversation_ids)}}}, NEWEST_MESSAGE]
        return {
            row["_id"]: from_document(message, Message)
            async for row in await self._rows.aggregate(steps)
            for message in row["newest"]
        }

    async def forget_user(self, user_id: str) -> tuple[int, int]:
        """Remove somebody's without any message, and their id from the others; return both."""
        session = mongo.session()
        mine = {"parties": user_id}
        some = await mongo.within_budget(self._rows, mine)
        steps = [{"$match": some}, NEWEST_MESSAGE, {"$match": {"newest": []}}]
        ids = [row["_id"] async for row in await self._rows.aggregate(steps, session=session)]
        removed = await self._rows.delete_many({"_id": {"$in": ids}}, session=session)
        change = {"$set": {"parties.$": NOBODY}, "$unset": {"pair": ""}}
        kept = await self._rows.update_many(some | mine, change, session=session)
        return removed.deleted_count, kept.modified_count


def _pair(one: str, other: str) -> str:
    return ":".join(sorted((one, other)))
