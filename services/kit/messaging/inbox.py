"""Inbox: ids of processed messages, so that a redelivered one has no second effect."""

from collections.abc import Sequence
from datetime import timedelta

from pymongo import IndexModel
from pymongo.errors import DuplicateKeyError

from services.kit.messaging.consumer import DuplicateMessageError
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

COLLECTION = "inbox"
RETENTION = timedelta(days=30)

INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel("receivedAt", expireAfterSeconds=int(RETENTION.total_seconds()), name="expiry")
    ]
}


class Inbox:
    """Remembers which messages have had their effect, in the transaction of that effect."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[COLLECTION]
        self._clock = clock

    async def seen(self, message_id: str) -> bool:
        """Tell whether a message has had its effect, and a majority of the members has it."""
        return await self._rows.find_one({"_id": message_id}, {"_id": 1}) is not None

    async def once(self, message_id: str) -> None:
        """Record a message in the running transaction, or after an effect in another system.

        Raises:
            DuplicateMessageError: it was claimed by an earlier, committed transaction.
            UnavailableError: by one that is not replicated yet: a failover may still undo it.
        """
        row = {"_id": message_id, "receivedAt": self._clock()}
        try:
            await self._rows.insert_one(row, session=mongo.session())
        except DuplicateKeyError as error:
            await mongo.wait_until_replicated(self._rows, message_id)
            raise DuplicateMessageError(message_id) from error

    async def claim_new(self, message_ids: Sequence[str]) -> Sequence[str]:
        """Record in the running transaction those messages that are new; return them in order."""
        query = {"_id": {"$in": list(message_ids)}}
        rows = self._rows.find(query, {"_id": 1}, session=mongo.session()).limit(len(message_ids))
        seen = {row["_id"] async for row in rows}
        now = self._clock()
        new = [message_id for message_id in message_ids if message_id not in seen]
        if new:
            await mongo.insert(self._rows, [{"_id": key, "receivedAt": now} for key in new])
        return new
