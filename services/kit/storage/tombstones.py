"""Tombstones: hashed IDs of deleted users, which stop late messages from re-creating their data.

Tombstones are retained for 30 days, to cover replayed dead letters and unexpired access tokens.
"""

import hashlib
from collections.abc import Collection, Sequence
from datetime import timedelta

from pymongo import IndexModel

from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

COLLECTION = "tombstones"
RETENTION = timedelta(days=30)

INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel(
            "deletedAt", expireAfterSeconds=int(RETENTION.total_seconds()), name="deletedAt_ttl"
        )
    ]
}


def pseudonym(user_id: str) -> str:
    """Return the SHA-256 of a user ID. IDs are random, so the hash cannot be reversed."""
    return hashlib.sha256(user_id.encode()).hexdigest()


class Tombstones:
    """Records deleted users and other deleted records in one service's database."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[COLLECTION]
        self._clock = clock
        self._contains = mongo.SharedRead(self._find)

    async def add(self, user_id: str) -> None:
        """Record a user as deleted, preferably in the transaction that deletes their data."""
        await self._rows.update_one(
            {"_id": pseudonym(user_id)},
            {"$set": {"deletedAt": self._clock()}},
            upsert=True,
            session=mongo.session(),
        )

    async def contains(self, user_id: str) -> bool:
        """Return whether a user was deleted. Lookups outside a transaction are batched."""
        return await self._contains(pseudonym(user_id))

    async def among(self, user_ids: Sequence[str]) -> Collection[str]:
        """Return the IDs among `user_ids` that belong to deleted users."""
        flags = await self._find([pseudonym(user_id) for user_id in user_ids])
        return {user_id for user_id, is_deleted in zip(user_ids, flags, strict=True) if is_deleted}

    async def _find(self, pseudonyms: Sequence[str]) -> Sequence[bool]:
        query = {"_id": {"$in": list(pseudonyms)}}
        rows = self._rows.find(query, session=mongo.session()).limit(len(pseudonyms))
        stored = {row["_id"] async for row in rows}
        return [key in stored for key in pseudonyms]
