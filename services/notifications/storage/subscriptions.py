"""The devices that news is pushed to: a document each, by a digest of its address."""

import hashlib
from collections.abc import Mapping

import msgspec
from pymongo import DESCENDING, IndexModel

from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.notifications.domain import Subscription
from services.notifications.storage.channels import READERS

COLLECTION = "subscriptions"
MAX_DEVICES = 20
INDEXES: Indexes = {
    COLLECTION: [
        IndexModel([("userId", DESCENDING), ("createdAt", DESCENDING)]),
        IndexModel("session"),
    ]
}


class MongoSubscriptions:
    """The stored subscriptions."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[COLLECTION]
        self._readers = database[READERS]
        self._clock = clock

    async def put(self, user_id: str, session: str, subscription: Subscription) -> None:
        """Store a device's subscription, in place of whoever's it was; a user keeps the last 20."""
        change = {"$set": {"hasDevices": True}}
        reader = await self._readers.find_one_and_update({"_id": user_id}, change, upsert=True)
        row = {"userId": user_id, "session": session, "createdAt": self._clock()}
        row |= {"told": (reader or {}).get("number", 0), **msgspec.to_builtins(subscription)}
        await self._rows.replace_one({"_id": _id(subscription.endpoint)}, row, upsert=True)
        await mongo.keep_newest(self._rows, {"userId": user_id}, "createdAt", MAX_DEVICES)

    async def of(self, user_id: str) -> Mapping[Subscription, int]:
        """Return a user's, each with the number up to which it was told."""
        rows = self._rows.find({"userId": user_id}).sort("createdAt", DESCENDING)
        return {
            msgspec.convert(row, Subscription): row["told"] async for row in rows.limit(MAX_DEVICES)
        }

    async def note(self, subscription: Subscription, number: int) -> None:
        """Note up to which number a device was told."""
        query = {"_id": _id(subscription.endpoint)}
        await self._rows.update_one(query, {"$max": {"told": number}})

    async def remove(self, endpoint: str, user_id: str | None = None) -> None:
        """Forget a device, whoever's it is, or if it is a user's."""
        query: Document = {"_id": _id(endpoint)}
        await self._rows.delete_one(query if user_id is None else {**query, "userId": user_id})

    async def forget(self, user_id: str) -> int:
        """Forget the devices of a user, and return how many there were."""
        query = {"userId": user_id}
        return (await self._rows.delete_many(query, session=mongo.session())).deleted_count

    async def forget_session(self, session: str) -> None:
        """Forget the devices that were subscribed in a session."""
        await self._rows.delete_many({"session": session})


def _id(endpoint: str) -> str:
    return hashlib.sha256(endpoint.encode()).hexdigest()
