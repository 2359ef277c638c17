"""Counts what an account has done in the current hour."""

import hashlib
from datetime import datetime, timedelta

from pymongo import IndexModel, ReturnDocument

from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

COLLECTION = "hourly_counters"
INDEXES: mongo.Indexes = {COLLECTION: [IndexModel("expiresAt", expireAfterSeconds=0)]}


class MongoHourlyCounters:
    """Fixed-window counters. Their keys are hashed, so that they need no erasure."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def add(self, key: str, amount: int, now: datetime) -> int:
        """Increase a counter in the caller's transaction, and return its new value."""
        row = await self._rows.find_one_and_update(
            {"_id": _row_id(key, now)},
            {"$inc": {"count": amount}, "$setOnInsert": {"expiresAt": now + timedelta(hours=1)}},
            upsert=True,
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        return int(row["count"]) if row else amount

    async def reset(self, key: str, now: datetime) -> None:
        """Set a counter to zero."""
        await self._rows.delete_one({"_id": _row_id(key, now)}, session=mongo.session())


def _row_id(key: str, now: datetime) -> str:
    return hashlib.sha256(f"{key}:{now:%Y-%m-%dT%H}".encode()).hexdigest()
