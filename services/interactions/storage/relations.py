"""Stores likes, attendance, follows and blocks, with one document per (target, user) pair.

The target is the event or user that the pair points to. Totals are stored on the target's document
(`target_counters.py`) and per day (`daily_counts.py`).
"""

from collections.abc import Collection, Sequence
from datetime import datetime
from typing import Generic, TypeVar

from pymongo import ASCENDING, DESCENDING, IndexModel, UpdateOne
from pymongo.errors import DuplicateKeyError

from services.contracts.errors import ConflictError
from services.interactions.domain import HiddenContent, NewEntry, RelationEntry
from services.interactions.storage import daily_counts, target_counters
from services.interactions.storage.daily_counts import DAILY_COUNTS, Change
from services.kit.http.paging import Window
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Mongo

EVENTS = "events"
USERS = "users"
# Maps each counter to the event or user field that identifies whose daily statistics to update.
OWNERS = {"likes": "creatorId", "participants": "creatorId", "followers": "_id"}
NEWEST = [("createdAt", DESCENDING), ("_id", DESCENDING)]
_INDEXES = [
    IndexModel([("target", ASCENDING), ("hidden", ASCENDING), *NEWEST]),
    IndexModel([("userId", ASCENDING), *NEWEST]),
]
OPTED_IN: Document = {"optedIn": True, "hidden": False}
BY_OPT_IN = [("target", ASCENDING), ("optedIn", ASCENDING), ("hidden", ASCENDING), *NEWEST]
INDEXES: mongo.Indexes = {
    **dict.fromkeys(("likes", "follows", "blocks"), _INDEXES),
    "attendance": [*_INDEXES, IndexModel(BY_OPT_IN, partialFilterExpression=OPTED_IN)],
}

Name = TypeVar("Name", bound=str)


class MongoRelation(Generic[Name]):
    """MongoDB repository of one relation, such as likes or follows.

    Args:
        database: the service's database.
        name: the collection that holds the pairs.
        of: the collection that holds the targets.
        counter: the target's field that counts its pairs.
    """

    def __init__(self, database: Mongo, name: Name, *, of: str, counter: str) -> None:
        self.name = name
        self._rows = database[name]
        self._targets = database[of]
        self._counter = counter
        self._owner = OWNERS.get(counter, "")
        self._days = database[DAILY_COUNTS]
        self._exists = mongo.SharedRead(self._exist)

    async def exists(self, target: str, user_id: str) -> bool:
        """Return whether a user likes, attends, follows or blocks `target`.

        Concurrent calls outside a transaction share one query.
        """
        return await self._exists(pair_id(target, user_id))

    async def _exist(self, pairs: Sequence[str]) -> Sequence[bool]:
        query = {"_id": {"$in": list(set(pairs))}}
        rows = self._rows.find(query, {"_id": 1}, session=mongo.session())
        existing = {row["_id"] async for row in rows}
        return [pair in existing for pair in pairs]

    async def add(
        self, target: str, user_id: str, at: datetime, *, hidden: bool = False
    ) -> int | None:
        """Store a like, attendance, follow or block, and return the target's new revision.

        The target is the liked or attended event, or the followed or blocked user. Return None if
        the target does not exist.

        Raises:
            ConflictError: the pair exists. A group commit reruns the call alone to raise this.
        """
        revision = await self._count(target, 1, [at])
        if revision is not None:
            row = _document(target, NewEntry(user_id, at, hidden))
            try:
                await mongo.insert(self._rows, [row])
            except DuplicateKeyError as error:
                raise ConflictError("this relation already exists", code="no-change") from error
        return revision

    async def add_missing(
        self, target: str, entries: Sequence[NewEntry]
    ) -> tuple[Sequence[NewEntry], int | None]:
        """Store the entries that an event or user does not have yet. `entries` must not be empty.

        An unknown target is created, because an order can arrive before its event.

        Returns:
            The added entries, and the target's new revision or None if nothing was added.
        """
        rows = [_document(target, entry) for entry in entries]
        writes = [
            UpdateOne({"_id": row["_id"]}, {"$setOnInsert": row}, upsert=True) for row in rows
        ]
        result = await self._rows.bulk_write(writes, session=mongo.session())
        added = [entries[index] for index in result.upserted_ids or ()]
        if not added:
            return [], None
        times = [entry.created_at for entry in added]
        return added, await self._count(target, 1, times, upsert=True)

    async def remove(self, target: str, user_id: str) -> int | None:
        """Delete a like, attendance, follow or block, and return the target's new revision.

        The target is the liked or attended event, or the followed or blocked user. Return None if
        there was nothing to delete.
        """
        query = {"_id": pair_id(target, user_id)}
        row = await self._rows.find_one_and_delete(query, session=mongo.session())
        return None if row is None else await self._count(target, -1, [row["createdAt"]])

    async def touch(self, target: str) -> int | None:
        """Increment and return the revision of an event or user, or None if it is unknown.

        The write makes concurrent transactions on that document conflict and retry.
        """
        return await self._count(target, 0)

    async def _count(
        self, target: str, by: int, times: Sequence[datetime] = (), *, upsert: bool = False
    ) -> int | None:
        """Add `by` to the total and the daily count for each time. Return the new revision."""
        counts = {self._counter: by * len(times)}
        row = await target_counters.count(self._targets, target, counts, upsert=upsert)
        if row is None:
            return None
        changes = [Change(row.get(self._owner), at, self._counter, by) for at in times]
        await daily_counts.count(self._days, changes)
        return int(row["revision"])

    async def users(
        self,
        target: str,
        window: Window,
        *,
        first: Collection[str] = (),
        needs_opt_in: bool = False,
        exclude: Collection[str] = (),
    ) -> Sequence[str]:
        """Return a page of the IDs of users who like, attend, follow or block `target`.

        The newest entry comes first, and hidden entries are omitted. With `needs_opt_in`, only
        users who agreed to show their future attendance are listed.

        Users in `first` are listed before all others. Users in `exclude` are omitted.
        """
        shown: Document = {"target": target, "hidden": False}
        if needs_opt_in:
            shown["optedIn"] = True
        ids = [pair_id(target, user_id) for user_id in first if user_id not in exclude]
        prioritized = (
            await self._find({**shown, "_id": {"$in": ids}}, Window(len(ids), 0)) if ids else []
        )
        user_ids = prioritized[window.offset : window.offset + window.limit]
        remaining = Window(window.limit - len(user_ids), max(window.offset - len(prioritized), 0))
        if remaining.limit:
            others = shown | _excluding("userId", [*prioritized, *exclude])
            user_ids += await self._find(others, remaining)
        return user_ids

    async def _find(self, query: Document, window: Window) -> list[str]:
        rows = self._rows.find(query, {"userId": 1}, session=mongo.session()).sort(NEWEST)
        return [row["userId"] async for row in rows.skip(window.offset).limit(window.limit)]

    async def count_hidden(
        self, target: str, *, needs_opt_in: bool = False, exclude: Collection[str] = ()
    ) -> int:
        """Count an event's likes or participants that are hidden by privacy settings.

        With `needs_opt_in`, users who have not agreed to show future attendance also count as
        hidden. Users in `exclude` are not counted.
        """
        query: Document = {"target": target, **_excluding("userId", exclude)}
        if not needs_opt_in:
            return await self._rows.count_documents({**query, "hidden": True})
        # Few users opt in, so counting the others would read nearly every row.
        shown = await self._rows.count_documents({**query, **OPTED_IN})
        row = await self._targets.find_one({"_id": target}, [self._counter]) or {}
        total: int = row.get(self._counter, 0) - await self.count_among(target, exclude)
        return max(total - shown, 0)

    async def count_among(self, target: str, user_ids: Collection[str]) -> int:
        """Count the given users who like, attend, follow or block `target`."""
        if not user_ids:
            return 0
        ids = [pair_id(target, user_id) for user_id in user_ids]
        return await self._rows.count_documents({"_id": {"$in": ids}})

    async def list_entries(
        self, user_id: str, window: Window, *, oldest: bool = False, exclude: Collection[str] = ()
    ) -> Sequence[RelationEntry]:
        """Return a page of a user's likes, attendance, follows or blocks.

        The newest entry comes first, unless `oldest` is set. Targets in `exclude` are omitted.
        """
        order = [(field, ASCENDING if oldest else DESCENDING) for field, _ in NEWEST]
        query = {"userId": user_id, **_excluding("target", exclude)}
        rows = self._rows.find(query, session=mongo.session()).sort(order)
        rows = rows.skip(window.offset).limit(window.limit)
        return [RelationEntry(row["target"], row["createdAt"]) async for row in rows]

    async def count(self, user_id: str, *, exclude: Collection[str] = ()) -> int:
        """Count a user's likes, attended events, follows or blocks, including hidden ones.

        Targets in `exclude` are not counted.
        """
        query = {"userId": user_id, **_excluding("target", exclude)}
        return await self._rows.count_documents(query, session=mongo.session())

    async def hidden_event_ids(self, user_id: str, hidden: HiddenContent) -> set[str]:
        """Return the IDs of the events that a user likes or attends and moderation hides."""
        event_ids = await self._rows.distinct("target", {"userId": user_id})
        if not event_ids:
            return set()
        conditions = [
            {"_id": {"$in": list(hidden.restrictions.hidden_events.intersection(event_ids))}},
            {"_id": {"$in": event_ids}, "creatorId": {"$in": list(hidden.user_ids)}},
        ]
        rows = self._targets.find({"$or": conditions}, {"creatorId": 1}).limit(len(event_ids))
        return {
            row["_id"] async for row in rows if hidden.hides_event(row["_id"], row.get("creatorId"))
        }

    async def set_visibility(self, user_id: str, *, hidden: bool, opted_in: bool = False) -> None:
        """Apply a user's privacy settings to all of their stored likes or attendance."""
        change = {"$set": {"hidden": hidden, "optedIn": opted_in}}
        await self._rows.update_many({"userId": user_id}, change, session=mongo.session())

    async def erase_user(self, user_id: str) -> int:
        """Delete a user's likes, attendance, follows or blocks, and return the count.

        The affected totals and daily statistics are decremented. One call handles only as many
        documents as the transaction's write budget allows.
        """
        session = mongo.session()
        batch = await mongo.within_budget(self._rows, {"userId": user_id})
        rows = await self._rows.find(batch, session=session).to_list()
        if not rows:
            return 0
        await self._rows.delete_many(batch, session=session)
        target_query = {"_id": {"$in": [row["target"] for row in rows]}}
        change = {"$inc": {self._counter: -1, "revision": 1}}
        await self._targets.update_many(target_query, change, session=session)
        target_rows = self._targets.find(target_query, {"creatorId": 1}, session=session)
        owners = {row["_id"]: row.get(self._owner) async for row in target_rows}
        changes = [
            Change(owners.get(row["target"]), row["createdAt"], self._counter, -1) for row in rows
        ]
        await daily_counts.count(self._days, changes)
        return len(rows)

    async def delete_for_target(self, target: str) -> int:
        """Delete the likes, attendance, follows or blocks that an event or user received.

        Return the count. One call handles only as many documents as the transaction's write budget
        allows.
        """
        return await mongo.delete_within_budget(self._rows, {"target": target})


def _excluding(field: str, ids: Collection[str]) -> Document:
    return {field: {"$nin": list(ids)}} if ids else {}


def pair_id(target: str, user_id: str) -> str:
    """Return the ID of the document that relates a user to a target."""
    return f"{target}:{user_id}"


def _document(target: str, entry: NewEntry) -> Document:
    return {
        "_id": pair_id(target, entry.user_id),
        "target": target,
        "userId": entry.user_id,
        "createdAt": entry.created_at,
        "hidden": entry.hidden,
        "optedIn": entry.opted_in,
    }
