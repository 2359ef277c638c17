"""A named right that one process holds at a time, judged by the database's clock alone."""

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
FORGET_SECONDS = 3_600
# Longer than a rollout takes from the end of one replica to the start of the next.
CONTESTED = timedelta(minutes=2)

INDEXES: mongo.Indexes = {
    COLLECTION: [IndexModel("expiresAt", expireAfterSeconds=FORGET_SECONDS, name="expiry")]
}


class Lease:
    """One process's claim to a lease; renewing is claiming again.

    Args:
        database: where the lease is kept.
        name: what the right is for.
        term: how long a claim lasts without renewal.

    The owner's name tells people which process it is: host, process id, something random.
    `is_contested` tells its holder whether, within two minutes before the last claim, another
    process asked for the lease or this one got it: the service may have several replicas.
    """

    def __init__(self, database: Mongo, name: str, *, term: timedelta = TERM) -> None:
        self._leases = database[COLLECTION]
        self._name = name
        self._term = term
        self.seconds = term.total_seconds()
        self.owner = f"{socket.gethostname()}:{os.getpid()}:{uuid.uuid4().hex[:12]}"
        ended = {"$lt": [{"$ifNull": ["$expiresAt", datetime.fromtimestamp(0, UTC)]}, "$$NOW"]}
        holds = {"$eq": ["$owner", self.owner]}
        may_hold = {"$or": [holds, ended]}
        until = {"$add": ["$$NOW", int(self.seconds * 1000)]}
        # One update decides and renews by the server's time: clocks of processes may differ.
        self._claim = {
            "owner": {"$cond": [may_hold, self.owner, "$owner"]},
            "expiresAt": {"$cond": [may_hold, until, "$expiresAt"]},
            "contestedAt": {"$cond": [holds, "$contestedAt", "$$NOW"]},
        }
        self.is_contested = False

    async def claim(self) -> bool:
        """Take or renew the lease; ``False`` while another process holds it."""
        try:
            held = await self._leases.find_one_and_update(
                {"_id": self._name},
                [{"$set": self._claim}],
                upsert=True,
                return_document=ReturnDocument.AFTER,
            )
        except DuplicateKeyError:  # two processes made a lease that nobody had held before
            return False
        if held is None or held["owner"] != self.owner:
            return False
        self.is_contested = held["expiresAt"] - self._term - held["contestedAt"] < CONTESTED
        return True

    async def release(self) -> None:
        """Give the lease back, if it is held."""
        await self._leases.delete_one({"_id": self._name, "owner": self.owner})


async def count(database: Mongo, prefix: str) -> int:
    """Return how many leases are held now whose names begin with a prefix."""
    named = {"_id": {"$gte": prefix, "$lt": f"{prefix}\uffff"}}
    held = {"$expr": {"$gt": ["$expiresAt", "$$NOW"]}}
    return await database[COLLECTION].count_documents({**named, **held})
