"""Stores the chat rate limit counters in MongoDB, so that all pods share them."""

import hashlib
from datetime import datetime, timedelta

from pymongo import IndexModel, ReturnDocument, WriteConcern

from services.kit.storage.mongo import Indexes, Mongo

COLLECTION = "rate_counters"
INDEXES: Indexes = {COLLECTION: [IndexModel("expiresAt", expireAfterSeconds=0)]}


class MongoRateCounters:
    """Stores one document per rate limit counter. Keys are hashed to avoid storing user IDs."""

    def __init__(self, database: Mongo) -> None:
        # Losing a count in a failover is harmless, so a request does not wait for replication.
        self._rows = database[COLLECTION].with_options(write_concern=WriteConcern(w=1))

    async def increment(self, key: str, now: datetime, window: timedelta) -> tuple[int, datetime]:
        """Increment a rate limit counter, and return its value and the end of its time window."""
        is_current = {"$gt": ["$expiresAt", now]}
        fields = {
            "count": {"$cond": [is_current, {"$add": ["$count", 1]}, 1]},
            "expiresAt": {"$cond": [is_current, "$expiresAt", now + window]},
        }
        row = await self._rows.find_one_and_update(
            {"_id": hashlib.sha256(key.encode()).hexdigest()},
            [{"$set": fields}],
            upsert=True,
            return_document=ReturnDocument.AFTER,
        )
        assert row is not None  # noqa: S101 - an upsert always returns a document
        return row["count"], row["expiresAt"]
