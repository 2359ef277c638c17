"""Stores queued bulk notifications, and the follows, likes, orders and events they need."""

import asyncio
from collections.abc import Collection, Mapping, Sequence
from datetime import timedelta

import msgspec
from pymongo import ASCENDING, IndexModel, ReturnDocument, UpdateOne

from services.kit.runtime import write_budget
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.replica import MongoReplica
from services.notifications.domain import Announcement, Event, Interest, Kind, guest_subject_id

INTERESTS = "interests"
EVENTS = "events"
# Messages are ordered only per key. This delay lets a slightly late order or follow arrive before
# an announcement selects its recipients.
FAN_OUT_DELAY_SECONDS = 0.5
ANNOUNCEMENTS = "announcements"
# Query limit, well above the number of follows and likes of any real user.
MAX_SUBJECTS = 10_000
# Query limit, well above the number of events that start within the reminder period.
MAX_STARTING = 10_000
# Query limit, well above the number of upcoming events of a real organizer.
MAX_PUBLISHED = 1_000
# Announcements are stored this long to detect duplicates.
RETENTION = timedelta(days=30)
INDEXES: mongo.Indexes = {
    INTERESTS: [
        IndexModel([("subjectId", ASCENDING), ("active", ASCENDING), ("userId", ASCENDING)]),
        IndexModel("userId"),
    ],
    EVENTS: [IndexModel([("status", ASCENDING), ("date", ASCENDING)]), IndexModel("creatorId")],
    ANNOUNCEMENTS: [
        IndexModel("claimedAt", partialFilterExpression={"pending": True}),
        IndexModel("about"),
        IndexModel("createdAt", expireAfterSeconds=int(RETENTION.total_seconds())),
    ],
}


class MongoInterests(MongoReplica[Interest]):
    """Stores the follows, likes and orders that subscribe users to announcements."""

    def __init__(self, database: Mongo) -> None:
        super().__init__(database, INTERESTS, Interest)

    async def users(self, subject_id: str, after: str, limit: int) -> Sequence[str]:
        """Return the sorted IDs of an account's followers, or of an event's likers and buyers.

        The result starts after the user ID `after`. A user appears once per like, follow or order.
        """
        query = {"subjectId": _with_guests(subject_id), "active": True, "userId": {"$gt": after}}
        rows = self._rows.find(query, {"userId": 1}, session=mongo.session())
        return [row["userId"] async for row in rows.sort("userId").limit(limit)]

    async def followed(self, user_ids: Collection[str]) -> Collection[str]:
        """Return the given user IDs that have at least one follower."""
        query = {"subjectId": {"$in": list(user_ids)}, "active": True}
        return await self._rows.distinct("subjectId", query, session=mongo.session())

    async def buyers(self, event_id: str, among: Collection[str]) -> Collection[str]:
        """Return the user IDs in `among` that have tickets for an event."""
        query = {
            "subjectId": _with_guests(event_id),
            "active": True,
            "userId": {"$in": list(among)},
            "isOrder": True,
        }
        return await self._rows.distinct("userId", query, session=mongo.session())

    async def list_subject_ids(self, user_id: str) -> Sequence[str]:
        """Return the IDs of the accounts and events that a user follows, likes or has booked."""
        rows = self._rows.find({"userId": user_id, "active": True}, {"subjectId": 1})
        return [row["subjectId"] async for row in rows.limit(MAX_SUBJECTS)]

    async def inactive_subject_ids(
        self, user_id: str, subject_ids: Collection[str]
    ) -> Collection[str]:
        """Return the given event or account IDs in which the user has only inactive interests.

        An interest is a follow of an account, or a like of or order for an event. It becomes
        inactive when it is undone or refunded.
        """
        if not subject_ids:
            return ()
        # List both `active` values so that the compound index can seek to `userId`.
        query = {"subjectId": {"$in": list(subject_ids)}, "active": {"$in": [False, True]}}
        stages: list[Document] = [
            {"$match": {**query, "userId": user_id}},
            {"$group": {"_id": "$subjectId", "active": {"$max": "$active"}}},
        ]
        return {row["_id"] async for row in await self._rows.aggregate(stages) if not row["active"]}

    async def count_liked(self, user_ids: Collection[str]) -> Mapping[tuple[str, str], int]:
        """Count the events that these users like, keyed by (user ID, event creator ID)."""
        liked = {"userId": {"$in": list(user_ids)}, "creatorId": {"$ne": None}, "active": True}
        group = {"_id": {"user": "$userId", "creator": "$creatorId"}, "count": {"$sum": 1}}
        stages: list[Document] = [{"$match": liked}, {"$group": group}]
        rows = await self._rows.aggregate(stages, session=mongo.session())
        return {(row["_id"]["user"], row["_id"]["creator"]): row["count"] async for row in rows}

    async def delete_all_for(self, entity_id: str) -> int:
        """Delete the local copies of follows, likes and orders that refer to a user or event.

        Return the count. One call handles only as many documents as the transaction's write budget
        allows.
        """
        query = {"$or": [{"userId": entity_id}, {"subjectId": _with_guests(entity_id)}]}
        return await mongo.delete_within_budget(self._rows, query)


def _with_guests(subject_id: str) -> Document:
    return {"$in": [subject_id, guest_subject_id(subject_id)]}


class MongoEvents(MongoReplica[Event]):
    """Local copy of the events owned by the events service."""

    def __init__(self, database: Mongo) -> None:
        super().__init__(database, EVENTS, Event)

    async def starting_between(self, first: str, last: str) -> Mapping[str, Event]:
        """Return the published events that start between two UTC times, keyed by event ID."""
        query = {"status": "PUBLISHED", "date": {"$gt": first, "$lte": last}}
        rows = self._rows.find(query).limit(MAX_STARTING)
        return {row["_id"]: msgspec.convert(row, Event) async for row in rows}

    async def published_by(self, creator_id: str) -> Mapping[str, Event]:
        """Return a creator's next `MAX_PUBLISHED` published events, keyed by event ID."""
        query = {"creatorId": creator_id, "status": "PUBLISHED"}
        rows = self._rows.find(query, session=mongo.session()).sort("date").limit(MAX_PUBLISHED)
        return {row["_id"]: msgspec.convert(row, Event) async for row in rows}

    async def detach_events(self, creator_id: str) -> Sequence[str]:
        """Remove a creator from a small batch of events, and return the IDs of the events."""
        query = {"creatorId": creator_id}
        batch = await mongo.within_budget(self._rows, query, write_budget.ROUND_TRIPS)
        event_ids = await self._rows.distinct("_id", batch, session=mongo.session())
        change = {"$unset": {"creatorId": ""}}
        await self._rows.update_many(batch, change, session=mongo.session())
        return event_ids

    async def erase_creator(self, user_id: str) -> None:
        """Remove a creator's ID from their events, up to the transaction's write budget."""
        change = {"$unset": {"creatorId": ""}}
        await mongo.update_within_budget(self._rows, {"creatorId": user_id}, change)


class MongoAnnouncements:
    """Queue of announcements, which are notifications being fanned out to many users."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[ANNOUNCEMENTS]
        self.poller = Poller()

    async def insert(self, *announcements: Announcement) -> None:
        """Queue each announcement, unless one with the same ID exists."""
        rows = [{**to_document(announcement), "pending": True} for announcement in announcements]
        writes = [
            UpdateOne({"_id": row["_id"]}, {"$setOnInsert": row}, upsert=True) for row in rows
        ]
        if writes:
            await self._rows.bulk_write(writes, session=mongo.session())
            call_later = asyncio.get_running_loop().call_later
            mongo.after_commit(lambda: call_later(FAN_OUT_DELAY_SECONDS, self.poller.wake))

    async def claim(self) -> Announcement | None:
        """Lock and return the pending announcement that has waited longest, if any."""
        row = await self._rows.find_one_and_update(
            {"pending": True},
            {"$currentDate": {"claimedAt": True}},
            sort=[("claimedAt", ASCENDING)],
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        return None if row is None else from_document(row, Announcement)

    async def advance(self, announcement: Announcement, position: str | None) -> None:
        """Save the ID of the last notified user. Pass None to complete the announcement."""
        progress: Document = {"$set": {"position": position}}
        change = {"$unset": {"pending": "", "userIds": ""}} if position is None else progress
        await self._rows.update_one({"_id": announcement.id}, change, session=mongo.session())

    async def stop(self, kind: Kind, event_id: str, user_ids: Collection[str]) -> None:
        """Stop sending the announcements of one kind about these users and an event.

        The announcements stay stored, so they cannot be queued again.
        """
        query = {"about": {"$in": [[user_id, event_id] for user_id in user_ids]}, "type": kind}
        change = {"$unset": {"pending": ""}}
        await self._rows.update_many(query, change, session=mongo.session())

    async def is_pending(self, subject_id: str) -> bool:
        """Return whether a bulk notification about an account or event is still being sent."""
        # Write instead of read, so that a concurrent final batch conflicts and retries.
        row = await self._rows.find_one_and_update(
            {"pending": True, "subjectId": subject_id},
            mongo.LOCK,
            sort=[("claimedAt", ASCENDING)],  # The sort selects the small partial index.
            session=mongo.session(),
        )
        return row is not None

    async def remove(self, about: str, kind: Kind | None = None) -> int:
        """Delete the queued bulk notifications about a user or event, and return the count.

        If `kind` is given, only announcements of that kind are deleted.
        """
        query: Document = {"about": about} if kind is None else {"about": about, "type": kind}
        result = await self._rows.delete_many(query, session=mongo.session())
        return result.deleted_count
