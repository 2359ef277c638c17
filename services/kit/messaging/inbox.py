"""The inbox pattern: stores the IDs of processed messages to detect redeliveries."""

from collections.abc import Sequence
from datetime import timedelta

from pymongo import IndexModel
from pymongo.errors import DuplicateKeyError

from services.kit.messaging.errors import DuplicateMessageError
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

COLLECTION = "inbox"
RETENTION = timedelta(days=30)

INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel(
            "receivedAt", expireAfterSeconds=int(RETENTION.total_seconds()), name="receivedAt_ttl"
        )
    ]
}


class Inbox:
    """Records processed message IDs, normally in the same transaction as the handler's writes."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[COLLECTION]
        self._clock = clock

    async def seen(self, message_id: str) -> bool:
        """Return whether a message is recorded as processed, using a majority read."""
        return await self._rows.find_one({"_id": message_id}, {"_id": 1}) is not None

    async def claim(self, message_id: str) -> None:
        """Record a message as processed, in the current transaction if there is one.

        Raises:
            DuplicateMessageError: The message was already recorded.
            UnavailableError: An earlier record is not replicated yet, so a failover could undo it.
        """
        row = {"_id": message_id, "receivedAt": self._clock()}
        try:
            await self._rows.insert_one(row, session=mongo.session())
        except DuplicateKeyError as error:
            await mongo.wait_until_replicated(self._rows, message_id)
            raise DuplicateMessageError(message_id) from error

    async def claim_new(self, message_ids: Sequence[str]) -> Sequence[str]:
        """Record the unseen message IDs in the current transaction, and return them in order."""
        query = {"_id": {"$in": list(message_ids)}}
        rows = self._rows.find(query, {"_id": 1}, session=mongo.session()).limit(len(message_ids))
        seen = {row["_id"] async for row in rows}
        now = self._clock()
        new_ids = [message_id for message_id in message_ids if message_id not in seen]
        if new_ids:
            await mongo.insert(self._rows, [{"_id": key, "receivedAt": now} for key in new_ids])
        return new_ids
