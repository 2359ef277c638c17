"""The queue of transactional emails. Sent emails stay stored, so that none is queued twice."""

from collections.abc import Collection, Sequence
from datetime import datetime, timedelta

from pymongo import IndexModel, UpdateOne

from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Indexes, Mongo
from services.notifications.domain import Notification

COLLECTION = "email_queue"
RETENTION = timedelta(days=30)
# A worker's lease on an email must outlast all the timeouts of one attempt.
LEASE = timedelta(minutes=3)
INDEXES: Indexes = {
    COLLECTION: [
        IndexModel("dueAt", partialFilterExpression={"dueAt": {"$exists": True}}),
        IndexModel("userId"),
        IndexModel("createdAt", expireAfterSeconds=int(RETENTION.total_seconds())),
    ]
}


class MongoEmailQueue:
    """Stores each email as a copy of its notification, with ``dueAt`` until it is finished."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def add(self, notifications: Sequence[Notification]) -> None:
        """Queue an email for each notification that has none yet, in the caller's transaction."""
        writes = [
            UpdateOne(
                {"_id": item.id},
                {"$setOnInsert": {**to_document(item), "dueAt": item.created_at}},
                upsert=True,
            )
            for item in notifications
        ]
        if writes:
            await self._rows.bulk_write(writes, session=mongo.session())

    async def existing_ids(self, notification_ids: Collection[str]) -> Collection[str]:
        """Return the given notification IDs that have a queued or sent transactional email."""
        return await self._rows.distinct("_id", {"_id": {"$in": list(notification_ids)}})

    async def claim(self, now: datetime) -> Notification | None:
        """Return the next due email, and hide it from other workers for the length of the lease."""
        row = await mongo.claim_due(self._rows, {}, now, until=now + LEASE)
        return None if row is None else from_document(row, Notification)

    async def postpone(self, notification_id: str, until: datetime) -> None:
        """Schedule the next attempt to send a queued email."""
        await self._rows.update_one({"_id": notification_id}, {"$set": {"dueAt": until}})

    async def finish(self, notification_id: str) -> None:
        """Mark a queued email as finished, so that it is not attempted again."""
        await self._rows.update_one({"_id": notification_id}, {"$unset": {"dueAt": ""}})

    async def erase_user(self, user_id: str) -> None:
        """Delete a user's queued and sent transactional emails.

        One call handles only as many documents as the transaction's write budget allows.
        """
        await mongo.delete_within_budget(self._rows, {"userId": user_id})
