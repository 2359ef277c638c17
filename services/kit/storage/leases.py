"""Leases: named, expiring locks in MongoDB that rely only on the database's clock."""

import os
import socket
import uuid
from datetime import UTC, datetime, timedelta

from pymongo import IndexModel, ReturnDocument
from pymongo.errors import DuplicateKeyError

from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

COLLECTION = "leases"
TERM = timedelta(seconds=6)
RETENTION_SECONDS = 3_600
# How long after a competing claim a lease holder assumes that other service instances exist. This
# exceeds the time between two pod starts in a rolling update.
CONTESTED = timedelta(minutes=2)

INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel("expiresAt", expireAfterSeconds=RETENTION_SECONDS, name="expiresAt_ttl")
    ]
}


class Lease:
    """A named lease that at most one process holds at a time.

    Args:
        database: The database that stores the lease.
        name: Lease name.
        term: How long the lease lasts without renewal.

    Attributes:
        owner: This process's host name, process ID and a random suffix.
        is_contested: Whether processes competed for the lease in the two minutes before the last
            claim. If so, the service may have several replicas.
    """

    def __init__(self, database: Mongo, name: str, *, term: timedelta = TERM) -> None:
        self._leases = database[COLLECTION]
        self._name = name
        self._term = term
        self.seconds = term.total_seconds()
        self.owner = f"{socket.gethostname()}:{os.getpid()}:{uuid.uuid4().hex[:12]}"
        is_expired = {"$lt": [{"$ifNull": ["$expiresAt", datetime.fromtimestamp(0, UTC)]}, "$$NOW"]}
        # A new lease has no owner yet, and belongs to the process that creates it.
        is_owner = {"$eq": [{"$ifNull": ["$owner", self.owner]}, self.owner]}
        may_hold = {"$or": [is_owner, is_expired]}
        expires_at = {"$add": ["$$NOW", int(self.seconds * 1000)]}
        # Check and renew in one atomic update using server time, because host clocks can differ.
        self._claim = {
            "owner": {"$cond": [may_hold, self.owner, "$owner"]},
            "expiresAt": {"$cond": [may_hold, expires_at, "$expiresAt"]},
            "contestedAt": {"$cond": [is_owner, "$contestedAt", "$$NOW"]},
        }
        self.is_contested = False
        self._was_denied = False

    async def claim(self) -> bool:
        """Acquire or renew the lease. Return ``False`` if another process holds it."""
        # Releasing deletes the lease, so a successor has to record the competition again.
        claim = self._claim | ({"contestedAt": "$$NOW"} if self._was_denied else {})
        try:
            lease = await self._leases.find_one_and_update(
                {"_id": self._name},
                [{"$set": claim}],
                upsert=True,
                return_document=ReturnDocument.AFTER,
            )
        except DuplicateKeyError:  # Another process created the lease concurrently.
            return False
        self._was_denied = lease is None or lease["owner"] != self.owner
        if lease is None or self._was_denied:
            return False
        claimed_at = lease["expiresAt"] - self._term
        self.is_contested = "contestedAt" in lease and claimed_at - lease["contestedAt"] < CONTESTED
        return True

    async def release(self) -> None:
        """Release the lease if this process holds it."""
        await self._leases.delete_one({"_id": self._name, "owner": self.owner})


async def count(database: Mongo, prefix: str) -> int:
    """Count the unexpired leases whose names start with the prefix."""
    has_prefix = {"_id": {"$gte": prefix, "$lt": f"{prefix}\uffff"}}
    unexpired = {"$expr": {"$gt": ["$expiresAt", "$$NOW"]}}
    return await database[COLLECTION].count_documents({**has_prefix, **unexpired})
