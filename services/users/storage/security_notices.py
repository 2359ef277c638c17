"""The MongoDB repository of security notices."""

from collections.abc import AsyncIterator
from datetime import datetime, timedelta

from pymongo import IndexModel

from services.contracts.messages import DELETED_USER_ID
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Indexes, Mongo
from services.kit.storage.revocations import Revocations
from services.users.application.security.models import SecurityNotice

COLLECTION = "security_notices"
RETENTION = timedelta(days=90)

NOTICE_INDEXES: Indexes = {
    COLLECTION: [
        IndexModel("recipientIds"),
        IndexModel("targetId"),
        IndexModel("expiresAt", expireAfterSeconds=0),
        IndexModel("createdAt", expireAfterSeconds=int(RETENTION.total_seconds())),
    ]
}


class MongoSecurityNotices:
    """Implements `NoticeStore` and `SecurityData`."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._objections = Revocations(database, "disputed change")

    async def insert(self, notice: SecurityNotice) -> bool:
        """Store a notice and return True, or return False if its ID exists."""
        update = {"$setOnInsert": to_document(notice)}
        result = await self._rows.update_one(
            {"_id": notice.id}, update, upsert=True, session=mongo.session()
        )
        return result.upserted_id is not None

    async def get(self, notice_id: str) -> SecurityNotice | None:
        """Return a notice, or ``None``."""
        row = await self._rows.find_one({"_id": notice_id}, session=mongo.session())
        return from_document(row, SecurityNotice) if row else None

    async def remove(self, notice_id: str) -> None:
        """Delete a notice, if it exists."""
        await self._rows.delete_one({"_id": notice_id}, session=mongo.session())

    async def set_objected(self, notice_id: str, objected_at: datetime) -> None:
        """Record the time of the first objection."""
        await self._rows.update_one(
            {"_id": notice_id}, {"$set": {"objectedAt": objected_at}}, session=mongo.session()
        )
        await self._objections.add(notice_id)

    async def close_objections(self, account_id: str, kind: str, since: datetime) -> None:
        """Reject further objections to an account's notices of one kind from `since` or later."""
        about_account = {"recipientIds": account_id, "accountId": account_id}
        await self._rows.update_many(
            {**about_account, "kind": kind, "createdAt": {"$gte": since}},
            {"$set": {"objectionDeadline": None}},
            session=mongo.session(),
        )

    async def lost_objections(self) -> AsyncIterator[SecurityNotice]:
        """Yield the restored notices that a recipient objected to after the target."""
        async for notice_id in self._objections.restored():
            notice = await self.get(notice_id)
            if notice is not None and notice.objected_at is None:
                yield notice

    async def of_recipient(self, user_id: str) -> AsyncIterator[SecurityNotice]:
        """Yield the notices that a user was sent."""
        async for row in self._rows.find({"recipientIds": user_id}):
            yield from_document(row, SecurityNotice)

    async def erase(self, user_id: str) -> None:
        """Delete the notices about an account, and remove the user from the others."""
        of_user = {"recipientIds": user_id}
        await self._rows.delete_many({**of_user, "accountId": user_id}, session=mongo.session())
        await self._rows.update_many(
            {**of_user, "actorId": user_id},
            {"$set": {"actorId": DELETED_USER_ID}},
            session=mongo.session(),
        )
        await self._rows.update_many(
            {"targetId": user_id},
            {"$set": {"targetId": DELETED_USER_ID}},
            session=mongo.session(),
        )
        await self._rows.update_many(of_user, {"$pull": of_user}, session=mongo.session())
