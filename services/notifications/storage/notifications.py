"""Notifications: a document each, numbered for each user, which is also what sockets are told from.

The last number of each reader is in a document of their own, written in the transaction of what it
counts. So numbers are committed in their order: who was told up to one has missed none before it.
"""

import asyncio
from collections.abc import Collection, Mapping, Sequence
from datetime import timedelta

import msgspec
from msgspec.structs import asdict, replace
from pymongo import ASCENDING, DESCENDING, DeleteOne, IndexModel, ReplaceOne, UpdateOne

from services.kit.http.paging import Window
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.replica import MongoBlocks
from services.kit.storage.tombstones import Tombstones
from services.notifications.application.ports import push
from services.notifications.domain import (
    CHAT,
    PUSHED,
    Kind,
    List,
    Notification,
    Preferences,
    PushedKind,
)
from services.notifications.realtime.bookmarks import Bookmark, Changes
from services.notifications.realtime.pushes import Push
from services.notifications.storage import channels
from services.notifications.storage.channels import READERS
from services.notifications.storage.current_names import CurrentNames
from services.notifications.storage.subscriptions import MongoSubscriptions

COLLECTION = "notifications"
# One document for each pair of users who have a conversation.
PARTNERS = "partners"
MAX_PARTNERS = 10_000
REMOVALS = "removals"
BOOKMARKS = "bookmarks"
ENDED = "ended_sessions"
LOCKS = "locks"
# For so long after its last sign of life, a page of an older client goes on where it was.
ABSENCE = timedelta(seconds=30)
# Longer than any token of a session lives that ended.
MAX_TOKEN_LIFETIME = timedelta(hours=12)
BATCH = 1_000
MAX_ENDED = 100_000
POLL_SECONDS = 1.0
# A newer version, beside this one or rolled back, may have stored other kinds.
KNOWN: Document = {"type": {"$in": sorted(PUSHED | CHAT)}}
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel([("userId", ASCENDING), ("number", ASCENDING)], unique=True),
        IndexModel([("userId", ASCENDING), ("lists", ASCENDING), ("number", DESCENDING)]),
        IndexModel(
            [("userId", ASCENDING), ("lists", ASCENDING), ("number", DESCENDING)],
            partialFilterExpression={"read": False},
            name="unread",
        ),
        IndexModel("about"),
        IndexModel("expiresAt", expireAfterSeconds=0, name="expiry"),
    ],
    PARTNERS: [IndexModel("userIds")],
    BOOKMARKS: [
        IndexModel("session"),
        IndexModel("seenAt", expireAfterSeconds=int(ABSENCE.total_seconds()), name="expiry"),
    ],
    ENDED: [
        IndexModel(
            "endedAt", expireAfterSeconds=int(MAX_TOKEN_LIFETIME.total_seconds()), name="expiry"
        )
    ],
}


class MongoNotifications:
    """The stored notifications."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[COLLECTION]
        self._readers = database[READERS]
        self._removals = database[REMOVALS]
        self._bookmarks = database[BOOKMARKS]
        self._ended = database[ENDED]
        self._ended_read_at = clock()
        self._locks = database[LOCKS]
        self._partners = database[PARTNERS]
        self._current_names = CurrentNames(database)
        self._has_ended = mongo.SharedRead(self._find_ended)
        self._tombstones = Tombstones(database)
        self._blocks = MongoBlocks(database)
        self._subscriptions = MongoSubscriptions(database)
        self._clock = clock

    async def append(self, news: Sequence[Notification]) -> Sequence[Notification]:
        """Store what is neither there nor muted, each with its reader's next number; return it."""
        # What is written is told of by one message, which the inbox lets in once.
        known = set(await self._find_known([one.id for one in news if one.type not in CHAT]))
        readers = dict(await self._find_readers([one.user_id for one in news]))
        numbered = []
        counts = []
        for one in news:
            reader = readers.setdefault(one.user_id, {})
            if one.id not in known and one.type not in channels.preferences(reader).muted:
                known.add(one.id)
                reader["number"] = reader.get("number", 0) + 1
                numbered.append(replace(one, number=reader["number"]))
                change = channels.counted(reader, one, self._clock())
                counts.append(UpdateOne({"_id": one.user_id}, change, upsert=True))
        if numbered:
            # Whoever else counts the same reader meanwhile makes this transaction start again.
            await self._readers.bulk_write(counts, session=mongo.session())
            await mongo.insert(self._rows, [to_document(one) for one in numbered])
        return numbered

    async def _find_known(self, ids: Collection[str]) -> Collection[str]:
        if not ids:
            return ()
        query = {"_id": {"$in": list(ids)}}
        rows = self._rows.find(query, {"_id": 1}, session=mongo.session()).limit(len(ids))
        return {row["_id"] async for row in rows}

    async def _find_readers(self, user_ids: Collection[str]) -> Mapping[str, Document]:
        query = {"_id": {"$in": list(user_ids)}}
        rows = self._readers.find(query, session=mongo.session()).limit(len(user_ids))
        return {row["_id"]: row async for row in rows}

    async def newest(self, user_ids: Collection[str]) -> Mapping[str, int]:
        """Return the highest number of each user who was ever told something."""
        found = await self._find_readers(user_ids)
        return {user_id: row["number"] for user_id, row in found.items() if "number" in row}

    async def after(self, user_id: str, number: int, limit: int) -> Sequence[Push]:
        """Return what came after a number, in order."""
        query: Document = {"userId": user_id, "number": {"$gt": number}, **KNOWN}
        rows = self._rows.find(query).sort("number", ASCENDING).limit(limit)
        stored = [from_document(row, Notification) async for row in rows]
        return [push(notification) for notification in await self._current_names.apply(stored)]

    async def has_left(self, user_id: str, session: str) -> bool:
        """Tell whether an account was deleted, or a session ended: a token may outlive both."""
        return await self._has_ended(session) or await self._tombstones.contains(user_id)

    async def _find_ended(self, sessions: Sequence[str]) -> Sequence[bool]:
        rows = self._ended.find({"_id": {"$in": list(sessions)}}).limit(len(sessions))
        found = {row["_id"] async for row in rows}
        return [one in found for one in sessions]

    async def end_session(self, session: str) -> None:
        """Note that a session ended; its sockets and devices hear nothing any more."""
        change = {"$set": {"endedAt": self._clock()}}
        await self._ended.update_one({"_id": session}, change, upsert=True)
        await self._subscriptions.forget_session(session)

    async def ended_sessions(self) -> Collection[str]:
        """Return the sessions that ended since half a minute before the last whole read."""
        now = self._clock()
        rows = self._ended.find({"endedAt": {"$gt": self._ended_read_at - ABSENCE}})
        found = {row["_id"] async for row in rows.limit(MAX_ENDED)}
        self._ended_read_at = now
        return found

    async def add_partners(self, one: str, other: str) -> None:
        """Record that two users have a conversation, unless one of the accounts was deleted."""
        query = _pair(one, other)
        is_known = await self._partners.find_one(query, session=mongo.session()) is not None
        if not is_known and not await self._tombstones.among([one, other]):
            change = {"$set": {"userIds": [one, other]}}
            await self._partners.update_one(query, change, upsert=True, session=mongo.session())

    async def partners(self, user_id: str) -> Collection[str]:
        """Return the IDs of a user's conversation partners, except where a block applies."""
        rows = self._partners.find({"userIds": user_id}).limit(MAX_PARTNERS)
        user_ids = {partner_id async for row in rows for partner_id in row["userIds"]}
        blocks = await self._blocks.of(user_id) if user_ids else ()
        return sorted(user_ids - {user_id, *(block.other(user_id) for block in blocks)})

    async def have_written(self, one: str, other: str) -> bool:
        """Return whether two users are conversation partners and neither blocks the other."""
        if await self._blocks.between(one, other):
            return False
        return await self._partners.find_one(_pair(one, other)) is not None

    async def _not_from_blocked(self, user_id: str) -> Document:
        """Return the condition that hides notifications about the users whom a user blocks."""
        blocks = await self._blocks.of(user_id)
        blocked_ids = [block.blocked_id for block in blocks if block.blocker_id == user_id]
        return {"$nor": [{"about": {"$in": blocked_ids}}]} if blocked_ids else {}

    async def keep_bookmarks(self, changes: Changes) -> None:
        """Store or remove the bookmarks of sockets."""
        seen = {"seenAt": self._clock()}
        writes = [
            DeleteOne({"_id": socket})
            if one is None
            else ReplaceOne({"_id": socket}, asdict(one) | seen, upsert=True)
            for socket, one in changes.items()
        ]
        await self._bookmarks.bulk_write(writes, ordered=False)

    async def take_bookmark(self, session: str, replica: str) -> Bookmark | None:
        """Remove and return a recent bookmark of a session; see `BookmarkStore`."""
        recent = {"$gt": self._clock() - ABSENCE}
        query = {"session": session, "replica": {"$ne": replica}, "seenAt": recent}
        first = [("replica", ASCENDING), ("number", ASCENDING)]
        row = await self._bookmarks.find_one_and_delete(query, sort=first)
        return None if row is None else msgspec.convert(row, Bookmark)

    async def page(
        self, user_id: str, version: List, asked: Window, *, unread_only: bool = False
    ) -> Sequence[Notification]:
        """Return a part of a user's list, newest first."""
        query = _listed(user_id, version, unread_only=unread_only)
        query |= await self._not_from_blocked(user_id)
        return await self._newest(query, asked.limit, asked.offset)

    async def before(
        self, user_id: str, number: int | None, limit: int, *, with_blocked: bool = False
    ) -> Sequence[Notification]:
        """Return what came before a number in a user's newer list, newest first."""
        query = _listed(user_id, "v2") | KNOWN
        if not with_blocked:
            query |= await self._not_from_blocked(user_id)
        if number is not None:
            query["number"] = {"$lt": number}
        return await self._newest(query, limit)

    async def _newest(self, query: Document, limit: int, offset: int = 0) -> Sequence[Notification]:
        rows = self._rows.find(query).sort("number", DESCENDING).skip(offset).limit(limit)
        stored = [from_document(row, Notification) async for row in rows]
        return await self._current_names.apply(stored)

    async def count(self, user_id: str, version: List, *, unread_only: bool = False) -> int:
        """Return how many are in a user's list."""
        query = _listed(user_id, version, unread_only=unread_only)
        query |= await self._not_from_blocked(user_id)
        return await self._rows.count_documents(query)

    async def mark_read(
        self,
        user_id: str,
        version: List = "v2",
        *,
        ids: Collection[str] | None = None,
        newest: int | None = None,
    ) -> int:
        """Note that a user read some of a list, up to a number, or all of it.

        Returns:
            how many of those are theirs.
        """
        query = _listed(user_id, version, unread_only=ids is None)
        query |= await self._not_from_blocked(user_id)
        if newest is not None:
            query["number"] = {"$lte": newest}
        if ids is not None:
            return await self._mark_read({**query, "_id": {"$in": list(ids)}})
        # In batches: one command has no time for an organization's 100,000.
        count = 0
        while some := [row["_id"] async for row in self._rows.find(query, {"_id": 1}).limit(BATCH)]:
            count += await self._mark_read({"_id": {"$in": some}})
            if len(some) < BATCH:
                break
        return count

    async def _mark_read(self, query: Document) -> int:
        change = {"$set": {"read": True, "updatedAt": self._clock()}}
        return (await self._rows.update_many(query, change)).matched_count

    async def preferences(self, user_id: str) -> Preferences:
        """Return what a user wants to be told, and how."""
        return channels.preferences((await self._find_readers([user_id])).get(user_id, {}))

    async def prefer(self, user_id: str, preferences: Preferences) -> None:
        """Note what a user wants to be told from now on, and how."""
        change = {"$set": {"preferences": msgspec.to_builtins(preferences)}}
        before = await self._readers.find_one_and_update(
            {"_id": user_id}, change, upsert=True, session=mongo.session()
        )
        if before and (
            due := channels.woken(before, preferences, self._clock()) | channels.caught_up(before)
        ):
            await self._readers.update_one({"_id": user_id}, due, session=mongo.session())

    async def stop_mails(self, user_id: str) -> None:
        """Note that a user wants nothing by e-mail any more."""
        await self._readers.update_one({"_id": user_id}, {"$set": {"preferences.mailed": []}})

    async def unread_after(
        self, user_id: str, number: int, kinds: Collection[PushedKind], limit: int
    ) -> Sequence[Notification]:
        """Return what a user has not read of some kinds, after a number, newest first."""
        query: Document = {"userId": user_id, "read": False, "type": {"$in": list(kinds)}}
        query["number"] = {"$gt": number}
        return await self._newest(query, limit)

    async def rewrite(self, about: str, metadata: Mapping[str, str]) -> None:
        """Change what is said about something."""
        change = {"$set": {f"metadata.{name}": text for name, text in metadata.items()}}
        await self._rows.update_many({"about": about}, change, session=mongo.session())

    async def forget_user(self, user_id: str) -> int:
        """Remove what names somebody or was told to them, by `write_budget`; return how many."""
        await self._readers.delete_one({"_id": user_id}, session=mongo.session())
        await mongo.delete_within_budget(self._partners, {"userIds": user_id})
        return await mongo.delete_within_budget(self._rows, _of(user_id))

    async def remove(self, about: str | Document) -> None:
        """Remove what names something.

        A transaction has no time for the 100,000 who were told of an event, say: `remove_rest`
        goes on after it.
        """
        if await self._remove_some(about) == BATCH:
            rest = {"_id": about}
            session = mongo.session()
            await self._removals.update_one(rest, {"$set": rest}, upsert=True, session=session)

    async def lock(self, kind: Kind) -> None:
        """Write a document of a kind, so that transactions that do so and overlap conflict."""
        await mongo.increment(self._locks, {kind: {"count": 1}})

    async def withdraw(self, kind: Kind, *about: str, user_id: str | None = None) -> None:
        """Remove what was told of a kind about all of these, to a user or to everybody."""
        query: Document = {"about": list(about), "type": kind}
        if user_id is not None:
            query["userId"] = user_id
        await self.remove(query)

    async def remove_rest(self) -> None:
        """Finish what `remove` began, until cancelled."""
        while True:
            async for row in self._removals.find().limit(BATCH):
                while await self._remove_some(row["_id"]):
                    pass
                await self._removals.delete_one(row)
            await asyncio.sleep(POLL_SECONDS)

    async def _remove_some(self, about: str | Document) -> int:
        session = mongo.session()
        rows = self._rows.find(_of(about), {"_id": 1}, session=session).limit(BATCH)
        ids = [row["_id"] async for row in rows]
        done = await self._rows.delete_many({"_id": {"$in": ids}}, session=session)
        return done.deleted_count


def _pair(one: str, other: str) -> Document:
    return {"_id": ":".join(sorted((one, other)))}


def _of(about: str | Document) -> Document:
    """Return the query for what names or was told to somebody, or for what `withdraw` removes."""
    if not isinstance(about, str):
        return {**about, "about": {"$all": about["about"]}}
    return {"$or": [{"about": about}, {"userId": about}]}


def _listed(user_id: str, version: List, *, unread_only: bool = False) -> Document:
    query: Document = {"userId": user_id, "lists": version}
    return {**query, "read": False} if unread_only else query
