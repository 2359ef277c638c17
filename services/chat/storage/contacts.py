"""Local copy of each organization's followers and buyers."""

from collections.abc import Collection, Sequence

import msgspec
from pymongo import IndexModel

from services.chat.domain import Contact
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.kit.storage.replica import MongoReplica

COLLECTION = "contacts"
MAX_CONTACTS = 20_000
INDEXES: Indexes = {COLLECTION: [IndexModel(["organizationId", "userId"]), IndexModel("userId")]}


class MongoContacts(MongoReplica[Contact]):
    """Stores organizations' followers and buyers, with one document per follow or order."""

    def __init__(self, database: Mongo) -> None:
        super().__init__(database, COLLECTION, Contact)

    async def record(self, contacts: Sequence[tuple[Contact, int]]) -> None:
        """Store (contact, version) pairs, except those that involve a deleted account."""
        deleted_ids = await self.deleted(
            *{contact.organization_id for contact, _ in contacts},
            *{contact.user_id for contact, _ in contacts},
        )
        await self.put_many(
            [
                (contact.key, contact, version)
                for contact, version in contacts
                if contact.organization_id not in deleted_ids and contact.user_id not in deleted_ids
            ]
        )

    async def list_for_organization(
        self, organization_id: str, among: Collection[str] | None = None
    ) -> Sequence[Contact]:
        """Return the active follow and order records that link users to an organization.

        If `among` is given, only the records of those user IDs are returned.
        """
        users = {} if among is None else {"userId": {"$in": list(among)}}
        return await self._find_active({"organizationId": organization_id, **users})

    async def list_for_user(self, user_id: str) -> Sequence[Contact]:
        """Return the active contacts in which a user is the follower or buyer."""
        return await self._find_active({"userId": user_id})

    async def _find_active(self, query: Document) -> Sequence[Contact]:
        rows = self._rows.find({**query, "active": True}).limit(MAX_CONTACTS)
        return [msgspec.convert(row, Contact) async for row in rows]

    async def erase_user(self, user_id: str) -> int:
        """Delete the follow and order records that refer to a user, and return the count.

        One call handles only as many documents as the transaction's write budget allows.
        """
        query = {"$or": [{"organizationId": user_id}, {"userId": user_id}]}
        return await mongo.delete_within_budget(self._rows, query)
