"""Stores the secret of each user's personal calendar URL.

Secrets are not hashed, so that users can view their URL again. Hashing would add little, because
the data that a secret protects is in the same database.
"""

from pymongo import IndexModel

from services.kit.storage import mongo
from services.kit.storage.mongo import Indexes, Mongo

COLLECTION = "calendar_secrets"
CALENDAR_INDEXES: Indexes = {COLLECTION: [IndexModel("secret", unique=True)]}


class MongoCalendarSecrets:
    """The MongoDB repository of calendar URL secrets, one document per user."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def secret(self, user_id: str) -> str | None:
        """Return a user's calendar secret, or None if the user has none."""
        row = await self._rows.find_one({"_id": user_id})
        return None if row is None else str(row["secret"])

    async def owner(self, secret: str) -> str | None:
        """Return the ID of the user who owns a calendar secret, or None if it is unknown."""
        row = await self._rows.find_one({"secret": secret})
        return None if row is None else str(row["_id"])

    async def put(self, user_id: str, secret: str) -> None:
        """Store a user's calendar secret, replacing any previous one."""
        change = {"$set": {"secret": secret}}
        await self._rows.update_one({"_id": user_id}, change, upsert=True)

    async def delete(self, user_id: str) -> int:
        """Delete a user's calendar secret and return the number of deleted documents."""
        result = await self._rows.delete_one({"_id": user_id}, session=mongo.session())
        return result.deleted_count
