"""The MongoDB repository of changes of email address."""

from collections.abc import Collection, Sequence

from pymongo import IndexModel

from services.kit.runtime.clock import utc_now
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.users.application.security.models import EmailChange

COLLECTION = "email_changes"

EMAIL_CHANGE_INDEXES: Indexes = {
    COLLECTION: [
        IndexModel("userId"),
        IndexModel("reservedNames"),
        IndexModel("expiresAt", expireAfterSeconds=0),
    ]
}


class MongoEmailChanges:
    """Implements `EmailChangeStore`, `NameReservations` and `SecurityData`."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def get(self, change_id: str) -> EmailChange | None:
        """Return a change, or ``None``."""
        row = await self._rows.find_one(
            {"_id": change_id, **_not_expired()}, session=mongo.session()
        )
        return from_document(row, EmailChange) if row else None

    async def of_user(self, user_id: str) -> Sequence[EmailChange]:
        """Return the changes of an account, oldest first."""
        rows = self._rows.find({"userId": user_id, **_not_expired()}, session=mongo.session())
        return [from_document(row, EmailChange) async for row in rows.sort("number")]

    async def confirmed_user_ids(self) -> Sequence[str]:
        """Return the accounts that have a confirmed change."""
        return await self._rows.distinct("userId", {"confirmedAt": {"$ne": None}})

    async def is_reserved(self, names: Collection[str], *, except_for: str = "") -> bool:
        """Return whether an account other than `except_for` has reserved one of the names."""
        query = {"reservedNames": {"$in": list(names)}, "userId": {"$ne": except_for}}
        return await self._rows.find_one(query | _not_expired(), {"_id": 1}) is not None

    async def save(self, change: EmailChange) -> None:
        """Insert or update a change."""
        update = merge_update(change, to_document(change))
        await self._rows.update_one(
            {"_id": change.id}, update, upsert=True, session=mongo.session()
        )

    async def remove(self, change_id: str) -> None:
        """Delete a change."""
        await self._rows.delete_one({"_id": change_id}, session=mongo.session())

    async def erase(self, user_id: str) -> None:
        """Delete the changes of an account."""
        await self._rows.delete_many({"userId": user_id}, session=mongo.session())


def _not_expired() -> Document:
    return {"expiresAt": {"$gt": utc_now()}}
