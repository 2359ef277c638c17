"""Records revoked credentials, so that a restore cannot make them valid again (ADR 71)."""

from collections.abc import AsyncIterator
from datetime import timedelta
from typing import Generic, TypeVar

import msgspec
from pymongo import IndexModel

from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

T = TypeVar("T")

COLLECTION = "revocations"
# A restore fills this collection from the newest backup, whatever its target.
RESTORED = "recovery_revocations"
# The backup agent's copy lasts as long as any older backup.
RETENTION = timedelta(days=30)
INDEXES: mongo.Indexes = {
    COLLECTION: [IndexModel("revokedAt", expireAfterSeconds=int(RETENTION.total_seconds()))]
}


class Revocations:
    """The revoked credentials of one kind. A subject identifies one without revealing it."""

    def __init__(self, database: Mongo, kind: str) -> None:
        self._database = database
        self._prefix = f"{kind}:"

    async def add(self, subject: str) -> None:
        """Record a revocation in the current transaction."""
        await self._database[COLLECTION].update_one(
            {"_id": self._prefix + subject},
            {"$currentDate": {"revokedAt": True}},
            upsert=True,
            session=mongo.session(),
        )

    async def restored(self) -> AsyncIterator[str]:
        """Yield the subjects in the backup's revocation log."""
        async for row in self._database[RESTORED].find({"_id": {"$regex": f"^{self._prefix}"}}):
            yield row["_id"].removeprefix(self._prefix)

    async def is_restored(self, subject: str) -> bool:
        """Return whether a subject is in the revocation log of the latest restore."""
        query = {"_id": self._prefix + subject}
        return await self._database[RESTORED].find_one(query, session=mongo.session()) is not None


class RevocationRecords(Generic[T]):
    """Revocations whose subject is a struct. Erasure cannot reach it, so it must name no person."""

    def __init__(self, database: Mongo, kind: str, record_type: type[T]) -> None:
        self._revocations = Revocations(database, kind)
        self._type = record_type

    async def add(self, record: T) -> None:
        """Log a record in the current transaction."""
        await self._revocations.add(msgspec.json.encode(record).decode())

    async def restored(self) -> AsyncIterator[T]:
        """Yield the records in the backup's log, including those after the restore's target."""
        async for subject in self._revocations.restored():
            yield msgspec.json.decode(subject, type=self._type)
