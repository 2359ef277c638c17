"""A service's copy of the moderation measures that are in force (ADR 76)."""

import asyncio
import uuid
from collections.abc import Callable
from contextlib import suppress

import msgspec
from pymongo import IndexModel

from services.contracts.messages import RestrictionUpdated
from services.contracts.moderation import ActiveRestrictions, Restriction, TargetType
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

COLLECTION = "restrictions"
# The ID of the document that changes with every restriction, so that a poll reads only that one.
REVISION = "revision"
# The ID of the document that prevents release 0.2.0 from starting (ADR 148).
ROLLBACK_BLOCK = "rollback"
POLL_SECONDS = 1.0
INDEXES: mongo.Indexes = {COLLECTION: [IndexModel("isActive")]}


class MongoRestrictions:
    """Stores restrictions, and holds the active ones in memory. See `ports.Restrictions`."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._transaction = database.transaction
        self._revision: str | None = None
        self._listeners: list[Callable[[], object]] = []
        self._refreshing = asyncio.Lock()
        self.active = ActiveRestrictions()

    def on_change(self, listener: Callable[[], object]) -> None:
        """Call a function whenever `active` has changed, for example to clear a cache."""
        self._listeners.append(listener)

    async def apply(self, message: RestrictionUpdated, version: int) -> None:
        """Store a target's measures, unless a newer version is stored."""
        key = {"_id": f"{message.target_type}:{message.target_id}"}
        fields = msgspec.to_builtins(message)
        fields |= {"isActive": bool(message.measures), "version": version}

        async def work() -> None:
            session = mongo.session()
            if await self._rows.find_one({**key, "version": {"$gt": version}}, session=session):
                return
            await self._rows.update_one(key, {"$set": fields}, upsert=True, session=session)
            revision = {"$set": {"value": uuid.uuid4().hex}}
            await self._rows.update_one({"_id": REVISION}, revision, upsert=True, session=session)

        await self._transaction(work)

    async def measures(self, target_type: TargetType, target_id: str) -> frozenset[str]:
        """Read a target's measures from the database, in the current transaction."""
        key = {"_id": f"{target_type}:{target_id}"}
        row = await self._rows.find_one(key, session=mongo.session())
        return frozenset(row["measures"] if row else ())

    async def refresh(self) -> None:
        """Reload `active` if any restriction has changed."""
        async with self._refreshing:
            revision = await self._rows.find_one({"_id": REVISION})
            if revision is None or revision["value"] == self._revision:
                return
            query = {"isActive": True, "_id": {"$ne": ROLLBACK_BLOCK}}
            rows = await self._rows.find(query).to_list()
            self.active = ActiveRestrictions.of(msgspec.convert(rows, list[Restriction]))
            self._revision = revision["value"]
            for listener in self._listeners:
                listener()

    async def refresh_periodically(self) -> None:
        """Poll until cancelled. During a database outage, the last known measures stay in force."""
        while True:
            await asyncio.sleep(POLL_SECONDS)
            with suppress(*mongo.FAILURES):
                await self.refresh()
