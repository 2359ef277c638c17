"""Stores notifications with per-user sequence numbers, and the Socket.IO server's state.

Each user's counter is incremented in the transaction that inserts the notification. Sequence
numbers therefore commit in order, and a query never sees a number before the lower ones.
"""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime, timedelta

import msgspec
from msgspec.structs import asdict, replace
from pymongo import ASCENDING, DESCENDING, DeleteOne, IndexModel, ReplaceOne, UpdateOne

from services.kit.http.paging import Window
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_expression, to_document
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.ports import Restrictions
from services.kit.storage.replica import MongoBlocks
from services.kit.storage.tombstones import Tombstones
from services.notifications.application.notifier import to_push
from services.notifications.domain import (
    CHAT,
    PUSHED,
    Bookmark,
    BookmarkChanges,
    Kind,
    ListVersion,
    Notification,
    Preferences,
    Push,
    PushedKind,
)
from services.notifications.storage import delivery_schedule
from services.notifications.storage.bursts import Bursts
from services.notifications.storage.current_names import CurrentNames
from services.notifications.storage.delivery_schedule import RECIPIENTS, MongoRecipients
from services.notifications.storage.hidden_notifications import HiddenNotifications
from services.notifications.storage.recovery import FLOOR_ID
from services.notifications.storage.subscriptions import MongoSubscriptions

COLLECTION = "notifications"
# One document for each pair of users who have a conversation.
PARTNERS = "conversation_partners"
MAX_PARTNERS = 10_000
PENDING_DELETIONS = "pending_deletions"
BOOKMARKS = "socket_bookmarks"
ENDED_SESSIONS = "ended_sessions"
LOCKS = "locks"
# How long a legacy client can resume from its bookmark after the last update.
BOOKMARK_TTL = timedelta(seconds=30)
# Ended sessions are stored until all of their access tokens have expired.
MAX_TOKEN_LIFETIME = timedelta(hours=12)
BATCH = 1_000
# Marks a deletion filter that only removes an event from the notifications of bursts.
ONLY_BURSTS = "onlyBursts"
MAX_ENDED = 100_000
# Query limit. Each user in a batch of 500 normally has at most two matching notifications.
MAX_NEW_EVENTS = 10_000
# Skips notification kinds that a newer version stored during a rolling update or before a rollback.
KNOWN_KINDS: Document = {"type": {"$in": sorted(PUSHED | CHAT)}}
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel([("userId", ASCENDING), ("number", ASCENDING)], unique=True),
        IndexModel([("userId", ASCENDING), ("lists", ASCENDING), ("number", DESCENDING)]),
        IndexModel(
            [("userId", ASCENDING), ("lists", ASCENDING), ("number", DESCENDING)],
            partialFilterExpression={"read": False},
            name="userId_lists_number_unread",
        ),
        IndexModel("about"),
        IndexModel(["metadata.creatorId", "userId"], partialFilterExpression={"type": "new_event"}),
        IndexModel("expiresAt", expireAfterSeconds=0),
    ],
    PARTNERS: [IndexModel("userIds")],
    BOOKMARKS: [
        IndexModel("session"),
        IndexModel("seenAt", expireAfterSeconds=int(BOOKMARK_TTL.total_seconds())),
    ],
    ENDED_SESSIONS: [
        IndexModel("endedAt", expireAfterSeconds=int(MAX_TOKEN_LIFETIME.total_seconds()))
    ],
}


class MongoNotifications:
    """Repository of notifications and of each user's notification preferences.

    `channels` are the delivery schedules whose workers run in this process. Lists, counts and
    pushes omit the notifications that `restrictions` hide.
    """

    def __init__(
        self,
        database: Mongo,
        restrictions: Restrictions,
        *,
        channels: Sequence[MongoRecipients] = (),
        clock: Clock = utc_now,
    ) -> None:
        self._channels = channels
        self._restrictions = restrictions
        self._bursts = Bursts(database, database[COLLECTION], restrictions)
        self._hidden = HiddenNotifications(database, database[COLLECTION], restrictions)
        self._rows = database[COLLECTION]
        self._recipients = database[RECIPIENTS]
        self._pending_deletions = database[PENDING_DELETIONS]
        self._deletion_poller = Poller()
        self._bookmarks = database[BOOKMARKS]
        self._ended = database[ENDED_SESSIONS]
        self._ended_read_at = clock()
        self._locks = database[LOCKS]
        self._partners = database[PARTNERS]
        self._current_names = CurrentNames(database)
        self._has_ended = mongo.SharedRead(self._find_ended)
        self._tombstones = Tombstones(database)
        self._blocks = MongoBlocks(database)
        self._subscriptions = MongoSubscriptions(database)
        self._clock = clock

    async def append(self, notifications: Sequence[Notification]) -> Sequence[Notification]:
        """Assign sequence numbers to new, unmuted notifications, then store and return them."""
        # Chat notifications need no duplicate check, because the inbox deduplicates their messages.
        existing_ids = set(
            await self._existing_ids([item.id for item in notifications if item.type not in CHAT])
        )
        recipients, floor = await self._find_with_floor({item.user_id for item in notifications})
        counted_ids = {user_id for user_id, row in recipients.items() if "number" in row}
        numbered = []
        kinds_by_user: dict[str, list[Kind]] = {}
        for item in notifications:
            recipient = recipients.setdefault(item.user_id, {})
            if (
                item.id not in existing_ids
                and item.type not in delivery_schedule.preferences(recipient).muted
            ):
                existing_ids.add(item.id)
                recipient["number"] = recipient.get("number", floor) + 1
                numbered.append(replace(item, number=recipient["number"]))
                kinds_by_user.setdefault(item.user_id, []).append(item.type)
        now = self._clock()
        updates = []
        for user_id, kinds in kinds_by_user.items():
            change = delivery_schedule.new_notifications_update(recipients[user_id], kinds, now)
            if user_id not in counted_ids:
                change["$inc"]["number"] += floor
            for channel in self._channels:
                channel.wake_for(change)
            updates.append(UpdateOne({"_id": user_id}, change, upsert=True))
        if numbered:
            # A concurrent increment for the same user causes a write conflict and a retry.
            await self._recipients.bulk_write(updates, session=mongo.session())
            await mongo.insert(self._rows, [to_document(item) for item in numbered])
        return numbered

    async def _existing_ids(self, ids: Collection[str]) -> Collection[str]:
        if not ids:
            return ()
        query = {"_id": {"$in": list(ids)}}
        rows = self._rows.find(query, {"_id": 1}, session=mongo.session()).limit(len(ids))
        return {row["_id"] async for row in rows}

    async def _find_recipients(self, user_ids: Collection[str]) -> Mapping[str, Document]:
        query = {"_id": {"$in": list(user_ids)}}
        rows = self._recipients.find(query, session=mongo.session()).limit(len(user_ids))
        return {row["_id"]: row async for row in rows}

    async def _find_with_floor(self, user_ids: Collection[str]) -> tuple[dict[str, Document], int]:
        """Return recipient documents, and the sequence number of users who have no counter."""
        recipients = dict(await self._find_recipients([*user_ids, FLOOR_ID]))
        floor = recipients.pop(FLOOR_ID, {}).get("number", 0)
        return recipients, floor

    async def latest_sequence_numbers(self, user_ids: Collection[str]) -> Mapping[str, int]:
        """Return the sequence number of each user's latest notification, if they have one."""
        rows, floor = await self._find_with_floor(user_ids)
        numbers = {user_id: rows.get(user_id, {}).get("number", floor) for user_id in user_ids}
        return {user_id: number for user_id, number in numbers.items() if number}

    async def first_valid_cursor(self) -> int:
        """Return the number at which all sequences continued after the last restore, or 0."""
        _, floor = await self._find_with_floor(())
        return floor

    async def pushes_after(self, user_id: str, number: int, limit: int) -> Sequence[Push]:
        """Return a user's pushes after a sequence number, in order.

        A push is a notification in the form of a Socket.IO event.
        """
        query: Document = {"userId": user_id, "number": {"$gt": number}, **KNOWN_KINDS}
        query |= _none_of(await self._hidden.conditions(user_id))
        rows = self._rows.find(query).sort("number", ASCENDING).limit(limit)
        stored = [from_document(row, Notification) async for row in rows]
        return [to_push(notification) for notification in await self._current_names.apply(stored)]

    async def may_be_hidden(self, push: Push) -> bool:
        """Return whether a push refers to hidden content, so that `pushes_after` may omit it."""
        return await self._hidden.may_match(push.data["metadata"])

    def suspended_users(self) -> frozenset[str]:
        """Return the IDs of the suspended accounts, without a database query."""
        return self._restrictions.active.suspended_users

    async def is_signed_out(self, user_id: str, session: str) -> bool:
        """Return whether the account was deleted or the login session has ended.

        An access token stays valid for a while in both cases.
        """
        return await self._has_ended(session) or await self._tombstones.contains(user_id)

    async def _find_ended(self, sessions: Sequence[str]) -> Sequence[bool]:
        rows = self._ended.find({"_id": {"$in": list(sessions)}}).limit(len(sessions))
        ended = {row["_id"] async for row in rows}
        return [session in ended for session in sessions]

    async def end_session(self, session: str) -> None:
        """Record a logout, which ends the session's sockets and push subscriptions."""
        change = {"$set": {"endedAt": self._clock()}}
        await self._ended.update_one({"_id": session}, change, upsert=True)
        await self._subscriptions.delete_for_session(session)

    async def ended_sessions(self) -> Collection[str]:
        """Return the IDs of the login sessions that ended since the last successful call.

        The period starts 30 seconds before that call, so consecutive results overlap.
        """
        now = self._clock()
        rows = self._ended.find({"endedAt": {"$gt": self._ended_read_at - BOOKMARK_TTL}})
        ended = {row["_id"] async for row in rows.limit(MAX_ENDED)}
        self._ended_read_at = now
        return ended

    async def add_partners(self, pairs: Sequence[tuple[str, str]]) -> None:
        """Record that each pair of users has a conversation, unless an account was deleted."""
        deleted_ids = await self._tombstones.among([user_id for pair in pairs for user_id in pair])
        writes = [
            UpdateOne(_pair(*pair), {"$set": {"userIds": list(pair)}}, upsert=True)
            for pair in pairs
            if set(pair).isdisjoint(deleted_ids)
        ]
        if writes:
            await self._partners.bulk_write(writes, session=mongo.session())

    async def partners(self, user_id: str) -> Collection[str]:
        """Return the IDs of a user's conversation partners, except where a block applies."""
        rows = self._partners.find({"userIds": user_id}).limit(MAX_PARTNERS)
        user_ids = {partner_id async for row in rows for partner_id in row["userIds"]}
        blocks = await self._blocks.list_for_user(user_id) if user_ids else ()
        return sorted(user_ids - {user_id, *(block.other(user_id) for block in blocks)})

    async def are_partners(self, user_id: str, other_id: str) -> bool:
        """Return whether two users are conversation partners and neither blocks the other."""
        if await self._blocks.between(user_id, other_id):
            return False
        return await self._partners.find_one(_pair(user_id, other_id)) is not None

    async def _visible_to(self, user_id: str) -> Document:
        """Return the condition that omits notifications about blocked users and hidden content."""
        blocks = await self._blocks.list_for_user(user_id)
        blocked_ids = [block.blocked_id for block in blocks if block.blocker_id == user_id]
        conditions = await self._hidden.conditions(user_id)
        if blocked_ids:
            conditions.append({"about": {"$in": blocked_ids}})
        return _none_of(conditions)

    async def save_bookmarks(self, changes: BookmarkChanges) -> None:
        """Store bookmarks by socket ID. A value of None deletes the socket's bookmark.

        A bookmark is the stored resume position of a Socket.IO client that sends no cursor.
        """
        seen = {"seenAt": self._clock()}
        writes = [
            DeleteOne({"_id": socket})
            if bookmark is None
            else ReplaceOne({"_id": socket}, asdict(bookmark) | seen, upsert=True)
            for socket, bookmark in changes.items()
        ]
        await self._bookmarks.bulk_write(writes, ordered=False)

    async def take_bookmark(self, session: str, replica: str) -> Bookmark | None:
        """Remove and return a login session's bookmark that was saved in the last 30 seconds.

        A bookmark is the stored resume position of a Socket.IO client that sends no cursor. Sockets
        still open on the pod `replica` are skipped.
        """
        recent = {"$gt": self._clock() - BOOKMARK_TTL}
        query = {"session": session, "replica": {"$ne": replica}, "seenAt": recent}
        first = [("replica", ASCENDING), ("number", ASCENDING)]
        row = await self._bookmarks.find_one_and_delete(query, sort=first)
        return None if row is None else msgspec.convert(row, Bookmark)

    async def page(
        self, user_id: str, version: ListVersion, window: Window, *, unread_only: bool = False
    ) -> Sequence[Notification]:
        """Return a page of a user's notifications, newest first.

        Notifications about accounts that the user blocks are excluded.
        """
        query = _list_query(user_id, version, unread_only=unread_only)
        query |= await self._visible_to(user_id)
        return await self._newest(query, window.limit, window.offset)

    async def list_before(
        self, user_id: str, number: int | None, limit: int, *, with_blocked: bool = False
    ) -> Sequence[Notification]:
        """Return a user's v2 notifications below a sequence number, newest first.

        If `number` is None, start at the newest. Notifications about blocked accounts and hidden
        content are omitted unless `with_blocked` is set.
        """
        query = _list_query(user_id, "v2") | KNOWN_KINDS
        if not with_blocked:
            query |= await self._visible_to(user_id)
        if number is not None:
            query["number"] = {"$lt": number}
        return await self._newest(query, limit)

    async def _newest(self, query: Document, limit: int, offset: int = 0) -> Sequence[Notification]:
        rows = self._rows.find(query).sort("number", DESCENDING).skip(offset).limit(limit)
        stored = [from_document(row, Notification) async for row in rows]
        return await self._current_names.apply(stored)

    async def count(self, user_id: str, version: ListVersion, *, unread_only: bool = False) -> int:
        """Count the notifications that version 1 or 2 of the API lists for a user.

        Notifications about accounts that the user blocks are excluded.
        """
        query = _list_query(user_id, version, unread_only=unread_only)
        query |= await self._visible_to(user_id)
        return await self._rows.count_documents(query)

    async def mark_read(
        self,
        user_id: str,
        version: ListVersion = "v2",
        *,
        ids: Collection[str] | None = None,
        newest: int | None = None,
    ) -> int:
        """Mark a user's notifications as read, and return how many matched.

        Pass `ids` to select notifications, or `newest` as the highest sequence number to mark. By
        default the whole list is marked.
        """
        query = _list_query(user_id, version, unread_only=ids is None)
        query |= await self._visible_to(user_id)
        if newest is not None:
            query["number"] = {"$lte": newest}
        if ids is not None:
            return await self._mark_read({**query, "_id": {"$in": list(ids)}})
        # Update in batches, because one command would time out on 100,000 notifications.
        count = 0
        while batch := [
            row["_id"] async for row in self._rows.find(query, {"_id": 1}).limit(BATCH)
        ]:
            count += await self._mark_read({"_id": {"$in": batch}})
            if len(batch) < BATCH:
                break
        return count

    async def _mark_read(self, query: Document) -> int:
        change = {"$set": {"read": True, "updatedAt": self._clock()}}
        return (await self._rows.update_many(query, change)).matched_count

    async def preferences(self, user_id: str) -> Preferences:
        """Return a user's notification preferences."""
        return delivery_schedule.preferences(
            (await self._find_recipients([user_id])).get(user_id, {})
        )

    async def set_preferences(self, user_id: str, preferences: Preferences) -> None:
        """Store a user's notification preferences."""
        merged = merge_expression(preferences, msgspec.to_builtins(preferences), "$preferences")
        change = [{"$set": {"preferences": merged}}]
        before = await self._recipients.find_one_and_update(
            {"_id": user_id}, change, upsert=True, session=mongo.session()
        )
        if before and (
            due := delivery_schedule.reschedule_update(before, preferences, self._clock())
            | delivery_schedule.skip_backlog_update(before)
        ):
            await self._recipients.update_one({"_id": user_id}, due, session=mongo.session())
            for channel in self._channels:
                mongo.after_commit(channel.poller.wake)

    async def disable_emails(self, user_id: str) -> None:
        """Turn off all optional emails for a user."""
        await self._recipients.update_one({"_id": user_id}, {"$set": {"preferences.mailed": []}})

    async def unread_after(
        self, user_id: str, number: int, kinds: Collection[PushedKind], limit: int
    ) -> Sequence[Notification]:
        """Return unread notifications of the given kinds after a sequence number, newest first."""
        query: Document = {"userId": user_id, "read": False, "type": {"$in": list(kinds)}}
        query["number"] = {"$gt": number}
        query |= _none_of(await self._hidden.conditions(user_id))
        if hidden_ids := self._restrictions.active.hidden_users:
            query["metadata.senderId"] = {"$nin": list(hidden_ids)}
        return await self._newest(query, limit)

    async def list_for_message(self, message_id: str) -> Sequence[Notification]:
        """Return the two participants' notifications that a chat message was sent."""
        rows = self._rows.find({"about": message_id, "type": "message"}, session=mongo.session())
        return [from_document(row, Notification) async for row in rows.limit(2)]

    async def find_new_events(
        self, user_ids: Collection[str], creator_id: str, event_id: str, *, since: datetime
    ) -> Sequence[Notification]:
        """Return an organizer's `new_event` notifications that are recent or cover the event."""
        query = {
            "type": "new_event",
            "metadata.creatorId": creator_id,
            "userId": {"$in": list(user_ids)},
            "$or": [
                {"metadata.eventId": event_id},
                {"moreEventIds": event_id},
                {"createdAt": {"$gt": since}},
            ],
        }
        rows = self._rows.find(query, session=mongo.session()).limit(MAX_NEW_EVENTS)
        return [from_document(row, Notification) async for row in rows]

    async def save_contents(self, notifications: Sequence[Notification]) -> None:
        """Save the metadata and further events of notifications, without delivering them again."""
        writes = [
            UpdateOne(
                {"_id": item.id},
                {"$set": {"metadata": item.metadata, "moreEventIds": item.more_event_ids}},
            )
            for item in notifications
        ]
        if writes:
            await self._rows.bulk_write(writes, session=mongo.session())

    async def update_metadata(self, about: str, metadata: Mapping[str, str]) -> None:
        """Update the metadata of all notifications that refer to the given ID."""
        change = {"$set": {f"metadata.{name}": text for name, text in metadata.items()}}
        await self._rows.update_many({"about": about}, change, session=mongo.session())

    async def erase_user(self, user_id: str) -> int:
        """Delete notifications sent to or about a user, and return the count.

        One call deletes no more than the current write budget allows.
        """
        await self._recipients.delete_one({"_id": user_id}, session=mongo.session())
        await mongo.delete_within_budget(self._partners, {"userIds": user_id})
        return await mongo.delete_within_budget(self._rows, _deletion_query(user_id))

    async def remove(self, about: str | Document) -> None:
        """Delete the notifications that refer to an ID or match a filter.

        Only the first batch is deleted in the caller's transaction. `run_pending_deletions` deletes
        the rest. The notification of a burst stays for its remaining events.
        """
        if await self._delete_batch(about) == BATCH:
            rest = {"_id": about}
            session = mongo.session()
            await self._pending_deletions.update_one(
                rest, {"$set": rest}, upsert=True, session=session
            )
            mongo.after_commit(self._deletion_poller.wake)

    async def lock(self, kind: Kind) -> None:
        """Write a per-kind lock document, so that concurrent transactions conflict and retry."""
        await mongo.increment(self._locks, {kind: {"count": 1}})

    async def delete_by_kind(
        self, kind: Kind, *about: str, user_id: str | None = None, any_of: Collection[str] = ()
    ) -> None:
        """Delete notifications of a kind that refer to all given IDs, optionally for one user.

        If `any_of` is given, the notifications must also refer to one of those IDs.
        """
        query: Document = {"about": list(about), "anyOf": list(any_of), "type": kind}
        if user_id is not None:
            query["userId"] = user_id
        await self.remove(query)

    async def pass_on_bursts(self, event_id: str) -> None:
        """Make the notifications of bursts that start with an event show their next event."""
        await self.remove(
            {"about": [event_id], "anyOf": [], "type": "new_event", ONLY_BURSTS: True}
        )

    async def run_pending_deletions(self) -> None:
        """Finish deletions that were too large for one transaction. Runs until cancelled."""
        await self._deletion_poller.run(self._finish_next_deletion)

    async def _finish_next_deletion(self) -> bool:
        row = await self._pending_deletions.find_one()
        if row is None:
            return False
        while await self._delete_batch(row["_id"]):
            pass
        await self._pending_deletions.delete_one(row)
        return True

    async def _delete_batch(self, about: str | Document) -> int:
        session = mongo.session()
        fields = ["moreEventIds", "metadata"]
        cursor = self._rows.find(_deletion_query(about), fields, session=session)
        rows = await cursor.limit(BATCH).to_list()
        gone_ids = [about] if isinstance(about, str) else about["about"]
        keeps_last = not isinstance(about, str) and ONLY_BURSTS in about
        kept_ids = await self._bursts.pass_on(rows, gone_ids, keeps_last=keeps_last)
        if ids := [row["_id"] for row in rows if row["_id"] not in kept_ids]:
            await self._rows.delete_many({"_id": {"$in": ids}}, session=session)
        return len(rows)


def _none_of(conditions: Sequence[Document]) -> Document:
    return {"$nor": conditions} if conditions else {}


def _pair(user_id: str, other_id: str) -> Document:
    return {"_id": ":".join(sorted((user_id, other_id)))}


def _deletion_query(about: str | Document) -> Document:
    """Build the deletion query for an ID, or for a filter created by `delete_by_kind`."""
    if isinstance(about, str):
        return {"$or": [{"about": about}, {"userId": about}]}
    query = {**about, "about": {"$all": about["about"]}}
    if query.pop(ONLY_BURSTS, False):
        query["moreEventIds.0"] = {"$exists": True}
    if any_of := query.pop("anyOf"):
        query["about"]["$in"] = any_of
    return query


def _list_query(user_id: str, version: ListVersion, *, unread_only: bool = False) -> Document:
    query: Document = {"userId": user_id, "lists": version}
    return {**query, "read": False} if unread_only else query
