"""Who has an interest in which organization and event, and what they are still to be told."""

from collections.abc import Collection, Mapping, Sequence
from datetime import timedelta

import msgspec
from pymongo import ASCENDING, IndexModel, ReturnDocument

from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.replica import MongoReplica
from services.notifications.domain import Announcement, Event, Interest, Kind

INTERESTS = "interests"
EVENTS = "events"
ANNOUNCEMENTS = "announcements"
# More than anybody follows and likes.
MAX_SUBJECTS = 10_000
# More nights than begin within hours.
MAX_STARTING = 10_000
# What happens again after that is news.
RETENTION = timedelta(days=30)
INDEXES: mongo.Indexes = {
    INTERESTS: [
        IndexModel([("subjectId", ASCENDING), ("active", ASCENDING), ("userId", ASCENDING)]),
        IndexModel("userId"),
    ],
    EVENTS: [IndexModel([("status", ASCENDING), ("date", ASCENDING)])],
    ANNOUNCEMENTS: [
        IndexModel("claimedAt", partialFilterExpression={"pending": True}, name="pending"),
        IndexModel("about"),
        IndexModel("createdAt", expireAfterSeconds=int(RETENTION.total_seconds()), name="expiry"),
    ],
}


class MongoInterests(MongoReplica[Interest]):
    """Who follows which organization and likes which event."""

    def __init__(self, database: Mongo) -> None:
        super().__init__(database, INTERESTS, Interest)

    async def users(self, subject_id: str, after: str, limit: int) -> Sequence[str]:
        """Return who has an interest in a subject, in the order of their ids, after one of them."""
        query: Document = {"subjectId": subject_id, "active": True, "userId": {"$gt": after}}
        rows = self._rows.find(query, {"userId": 1}, session=mongo.session())
        return [row["userId"] async for row in rows.sort("userId").limit(limit)]

    async def buyers(self, event_id: str, among: Collection[str]) -> Collection[str]:
        """Return which of some users have tickets for an event."""
        query = {
            "subjectId": event_id,
            "active": True,
            "userId": {"$in": list(among)},
            "isOrder": True,
        }
        return await self._rows.distinct("userId", query, session=mongo.session())

    async def subjects(self, user_id: str) -> Sequence[str]:
        """Return whom somebody follows and what they like."""
        rows = self._rows.find({"userId": user_id, "active": True}, {"subjectId": 1})
        return [row["subjectId"] async for row in rows.limit(MAX_SUBJECTS)]

    async def lapsed(self, user_id: str, subject_ids: Collection[str]) -> Collection[str]:
        """Return in which of these somebody had an interest, and has none left."""
        if not subject_ids:
            return ()
        # Both values are named, so that the index leads to this user's rows.
        query = {"subjectId": {"$in": list(subject_ids)}, "active": {"$in": [False, True]}}
        stages: list[Document] = [
            {"$match": {**query, "userId": user_id}},
            {"$group": {"_id": "$subjectId", "active": {"$max": "$active"}}},
        ]
        return {row["_id"] async for row in await self._rows.aggregate(stages) if not row["active"]}

    async def count_liked(self, user_ids: Collection[str]) -> Mapping[tuple[str, str], int]:
        """Return how many events these users like, by user and the events' creator."""
        liked = {"userId": {"$in": list(user_ids)}, "creatorId": {"$ne": None}, "active": True}
        counted = {"_id": {"user": "$userId", "creator": "$creatorId"}, "count": {"$sum": 1}}
        stages: list[Document] = [{"$match": liked}, {"$group": counted}]
        rows = await self._rows.aggregate(stages, session=mongo.session())
        return {(row["_id"]["user"], row["_id"]["creator"]): row["count"] async for row in rows}

    async def forget(self, one: str) -> int:
        """Remove all interests of somebody, or in something, and return how many there were."""
        query = {"$or": [{"userId": one}, {"subjectId": one}]}
        return await mongo.delete_within_budget(self._rows, query)


class MongoEvents(MongoReplica[Event]):
    """The copies of events."""

    def __init__(self, database: Mongo) -> None:
        super().__init__(database, EVENTS, Event)

    async def starting(self, first: str, last: str) -> Mapping[str, Event]:
        """Return the public ones that begin between two moments, by id."""
        query = {"status": "PUBLISHED", "date": {"$gt": first, "$lte": last}}
        rows = self._rows.find(query).limit(MAX_STARTING)
        return {row["_id"]: msgspec.convert(row, Event) async for row in rows}


class MongoAnnouncements:
    """What is still to be told to many."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[ANNOUNCEMENTS]

    async def insert(self, announcement: Announcement) -> None:
        """Store one, unless it was made before."""
        row = {**to_document(announcement), "pending": True}
        change = {"$setOnInsert": row}
        query = {"_id": row.pop("_id")}
        await self._rows.update_one(query, change, upsert=True, session=mongo.session())

    async def claim(self) -> Announcement | None:
        """Return the one whose turn it is; for the running transaction, nobody else gets it."""
        row = await self._rows.find_one_and_update(
            {"pending": True},
            {"$currentDate": {"claimedAt": True}},
            sort=[("claimedAt", ASCENDING)],
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        return None if row is None else from_document(row, Announcement)

    async def advance(self, announcement: Announcement, position: str | None) -> None:
        """Note who was told last; ``None``: everybody was."""
        more: Document = {"$set": {"position": position}}
        change = {"$unset": {"pending": ""}} if position is None else more
        await self._rows.update_one({"_id": announcement.id}, change, session=mongo.session())

    async def stop(self, kind: Kind, *about: str) -> None:
        """Tell nobody else what is of a kind and about these; it is not made again either."""
        query = {"about": about, "type": kind}
        change = {"$unset": {"pending": ""}}
        await self._rows.update_many(query, change, session=mongo.session())

    async def is_pending(self, subject_id: str) -> bool:
        """Tell whether some who have an interest in a subject are still to be told something."""
        # Written, not only read: a last batch that is under way would miss what the caller does.
        row = await self._rows.find_one_and_update(
            {"pending": True, "subjectId": subject_id},
            mongo.LOCK,
            sort=[("claimedAt", ASCENDING)],  # few are pending; their index has them in this order
            session=mongo.session(),
        )
        return row is not None

    async def remove(self, about: str, kind: Kind | None = None) -> int:
        """Remove those, of a kind, that name somebody or something; return how many there were."""
        query: Document = {"about": about} if kind is None else {"about": about, "type": kind}
        done = await self._rows.delete_many(query, session=mongo.session())
        return done.deleted_count
