"""Stores web push subscriptions, keyed by the SHA-256 hash of their endpoint URL."""

import hashlib
from collections.abc import Mapping

import msgspec
from pymongo import DESCENDING, IndexModel

from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.notifications.domain import Subscription
from services.notifications.storage.delivery_schedule import RECIPIENTS

COLLECTION = "push_subscriptions"
MAX_DEVICES = 20
INDEXES: Indexes = {
    COLLECTION: [
        IndexModel([("userId", DESCENDING), ("createdAt", DESCENDING)]),
        IndexModel("session"),
    ]
}


class MongoSubscriptions:
    """Repository of web push subscriptions."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[COLLECTION]
        self._recipients = database[RECIPIENTS]
        self._clock = clock

    async def put(self, user_id: str, session: str, subscription: Subscription) -> None:
        """Store a push subscription, replacing any previous owner. A user keeps the newest 20."""
        change = {"$set": {"hasDevices": True}}
        recipient = await self._recipients.find_one_and_update(
            {"_id": user_id}, change, upsert=True
        )
        row = {"userId": user_id, "session": session, "createdAt": self._clock()}
        row |= {
            "deliveredUpTo": (recipient or {}).get("number", 0),
            **msgspec.to_builtins(subscription),
        }
        await self._rows.replace_one({"_id": _id(subscription.endpoint)}, row, upsert=True)
        await mongo.trim_to_newest(self._rows, {"userId": user_id}, "createdAt", MAX_DEVICES)

    async def list_for_user(self, user_id: str) -> Mapping[Subscription, int]:
        """Return a user's push subscriptions, each with its last delivered sequence number."""
        rows = self._rows.find({"userId": user_id}).sort("createdAt", DESCENDING)
        return {
            msgspec.convert(row, Subscription): row["deliveredUpTo"]
            async for row in rows.limit(MAX_DEVICES)
        }

    async def mark_delivered(self, subscription: Subscription, number: int) -> None:
        """Record the last sequence number delivered to a push subscription."""
        query = {"_id": _id(subscription.endpoint)}
        await self._rows.update_one(query, {"$max": {"deliveredUpTo": number}})

    async def remove(self, endpoint: str, user_id: str | None = None) -> None:
        """Delete a push subscription. If `user_id` is given, that user must own it."""
        query: Document = {"_id": _id(endpoint)}
        await self._rows.delete_one(query if user_id is None else {**query, "userId": user_id})

    async def delete_all_for(self, user_id: str) -> int:
        """Delete a user's push subscriptions, and return the count."""
        query = {"userId": user_id}
        return (await self._rows.delete_many(query, session=mongo.session())).deleted_count

    async def delete_for_session(self, session: str) -> None:
        """Delete the push subscriptions that were created in a login session."""
        await self._rows.delete_many({"session": session})


def _id(endpoint: str) -> str:
    return hashlib.sha256(endpoint.encode()).hexdigest()
