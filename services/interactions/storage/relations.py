"""Pairs of a user and what they like, were at, follow or block: a document each.

The event or user that a pair is about is its target. The document of a target counts its pairs, so
that a total is read and not counted: see `targets.py`. `days.py` counts them once more, by day.
"""

from collections.abc import Collection, Sequence
from datetime import datetime

from pymongo import ASCENDING, DESCENDING, IndexModel
from pymongo.errors import DuplicateKeyError

from services.contracts.errors import ConflictError
from services.interactions.application.ports import Tie
from services.interactions.storage import days, targets
from services.interactions.storage.days import DAYS, Change
from services.kit.http.paging import Window
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Mongo

EVENTS = "events"
USERS = "users"
# The field of a target that names whose days have a counter; blocks are on nobody's.
OWNERS = {"likes": "creatorId", "participants": "creatorId", "followers": "_id"}
NEWEST = [("createdAt", DESCENDING), ("_id", DESCENDING)]
_INDEXES = [
    IndexModel([("target", ASCENDING), ("hidden", ASCENDING), *NEWEST], name="of_target"),
    IndexModel([("userId", ASCENDING), *NEWEST], name="of_user"),
]
INDEXES: mongo.Indexes = dict.fromkeys(("likes", "attendance", "follows", "blocks"), _INDEXES)


class MongoRelation:
    """The pairs of one kind.

    Args:
        database: the service's own.
        name: of their collection.
        of: the collection of their targets.
        counter: the field there that counts them.
    """

    def __init__(self, database: Mongo, name: str, *, of: str, counter: str) -> None:
        self._rows = database[name]
        self._targets = database[of]
        self._counter = counter
        self._owner = OWNERS.get(counter, "")
        self._days = database[DAYS]
        self._exists = mongo.SharedRead(self._exist)

    async def exists(self, target: str, user_id: str) -> bool:
        """Tell whether there is a pair; outside a transaction for many callers at once."""
        return await self._exists(_id(target, user_id))

    async def _exist(self, pairs: Sequence[str]) -> Sequence[bool]:
        query = {"_id": {"$in": list(set(pairs))}}
        rows = self._rows.find(query, {"_id": 1}, session=mongo.session())
        found = {row["_id"] async for row in rows}
        return [pair in found for pair in pairs]

    async def add(
        self,
        target: str,
        user_id: str,
        at: datetime,
        *,
        hidden: bool = False,
        early: bool = False,
        opted_in: bool = False,
    ) -> int | None:
        """Store a pair and return the target's revision, ``None`` where there is no target.

        Raises:
            ConflictError: there is such a pair; in a group commit it runs again alone to hear that.
        """
        revision = await self._count(target, 1, at, upsert=early)
        if revision is not None:
            row = {"target": target, "userId": user_id, "createdAt": at, "hidden": hidden}
            if opted_in:
                row["optedIn"] = True
            try:
                await mongo.insert(self._rows, [{"_id": _id(target, user_id), **row}])
            except DuplicateKeyError as error:
                raise ConflictError("this is so already", code="no-change") from error
        return revision

    async def remove(self, target: str, user_id: str) -> int | None:
        """Remove a pair and return the target's revision, ``None`` where there was none."""
        query = {"_id": _id(target, user_id)}
        row = await self._rows.find_one_and_delete(query, session=mongo.session())
        return None if row is None else await self._count(target, -1, row["createdAt"])

    async def touch(self, target: str) -> int | None:
        """Raise a target's revision and return it."""
        return await self._count(target, 0)

    async def _count(
        self, target: str, by: int, at: datetime | None = None, *, upsert: bool = False
    ) -> int | None:
        row = await targets.count(self._targets, target, {self._counter: by}, upsert=upsert)
        if row is None:
            return None
        if at is not None:
            await days.count(self._days, [Change(row.get(self._owner), at, self._counter, by)])
        return int(row["revision"])

    async def users(
        self, target: str, asked: Window, *, first: Collection[str] = (), needs_opt_in: bool = False
    ) -> Sequence[str]:
        """Return who does not hide it, newest first, but some before all others."""
        shown: Document = {"target": target, "hidden": False}
        if needs_opt_in:
            shown["optedIn"] = True
        ids = [_id(target, user_id) for user_id in first]
        near = await self._find({**shown, "_id": {"$in": ids}}, Window(len(ids), 0)) if ids else []
        found = near[asked.offset : asked.offset + asked.limit]
        left = Window(asked.limit - len(found), max(asked.offset - len(near), 0))
        if left.limit:
            others = {**shown, "userId": {"$nin": near}} if near else shown
            found += await self._find(others, left)
        return found

    async def _find(self, query: Document, asked: Window) -> list[str]:
        rows = self._rows.find(query, {"userId": 1}, session=mongo.session()).sort(NEWEST)
        return [row["userId"] async for row in rows.skip(asked.offset).limit(asked.limit)]

    async def hidden(self, target: str, *, needs_opt_in: bool = False) -> int:
        """Return how many hide it."""
        query: Document = {"hidden": True}
        if needs_opt_in:
            query = {"$or": [query, {"optedIn": {"$ne": True}}]}
        return await self._rows.count_documents({"target": target, **query})

    async def ties(self, user_id: str, asked: Window, *, oldest: bool = False) -> Sequence[Tie]:
        """Return somebody's, newest first."""
        order = [(field, ASCENDING if oldest else DESCENDING) for field, _ in NEWEST]
        rows = self._rows.find({"userId": user_id}, session=mongo.session()).sort(order)
        rows = rows.skip(asked.offset).limit(asked.limit)
        return [Tie(row["target"], row["createdAt"]) async for row in rows]

    async def count(self, user_id: str) -> int:
        """Return how many somebody has."""
        return await self._rows.count_documents({"userId": user_id}, session=mongo.session())

    async def hide(self, user_id: str, *, hidden: bool, opted_in: bool = False) -> None:
        """Hide or show all of somebody's."""
        change = {"$set": {"hidden": hidden, "optedIn": opted_in}}
        await self._rows.update_many({"userId": user_id}, change, session=mongo.session())

    async def forget_user(self, user_id: str) -> int:
        """Remove all of somebody's and return how many there were."""
        session = mongo.session()
        theirs = await mongo.within_budget(self._rows, {"userId": user_id})
        rows = await self._rows.find(theirs, session=session).to_list()
        if not rows:
            return 0
        await self._rows.delete_many(theirs, session=session)
        targets = {"_id": {"$in": [row["target"] for row in rows]}}
        change = {"$inc": {self._counter: -1, "revision": 1}}
        await self._targets.update_many(targets, change, session=session)
        found = self._targets.find(targets, {"creatorId": 1}, session=session)
        owners = {row["_id"]: row.get(self._owner) async for row in found}
        changes = [
            Change(owners.get(row["target"]), row["createdAt"], self._counter, -1) for row in rows
        ]
        await days.count(self._days, changes)
        return len(rows)

    async def forget_target(self, target: str) -> int:
        """Remove all pairs of a target and return how many there were."""
        return await mongo.delete_within_budget(self._rows, {"target": target})


def _id(target: str, user_id: str) -> str:
    return f"{target}:{user_id}"
