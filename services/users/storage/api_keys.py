"""The MongoDB repository of API keys."""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime

from pymongo import IndexModel

from services.contracts.messages import DELETED_USER_ID
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.kit.storage.revocations import Revocations
from services.users.application.api_keys.models import ApiKey
from services.users.storage import audit_log

API_KEYS = "api_keys"
# Revoking a key deletes its digest. The row remains as long as the audit entries that name it.
NOT_REVOKED: Document = {"digest": {"$exists": True}}

API_KEY_INDEXES: Indexes = {
    API_KEYS: [
        IndexModel("digest", unique=True, sparse=True),
        IndexModel("organizationId"),
        IndexModel("createdBy"),
        IndexModel("expiresAt", expireAfterSeconds=int(audit_log.RETENTION.total_seconds())),
    ]
}


class MongoApiKeys:
    """Implements `ApiKeyStore`."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[API_KEYS]
        self._revocations = Revocations(database, "api key")

    async def add(self, key: ApiKey, digest: str) -> None:
        """Store a new key with the hash of its secret."""
        await self._rows.insert_one(to_document(key) | {"digest": digest}, session=mongo.session())

    async def by_digest(self, digest: str) -> ApiKey | None:
        """Return the key with a secret's hash, or ``None``."""
        return next(iter(await self._find({"digest": digest})), None)

    async def get_many(self, key_ids: Collection[str]) -> Mapping[str, ApiKey]:
        """Return keys by their IDs, including revoked ones."""
        return {key.id: key for key in await self._find({"_id": {"$in": list(key_ids)}})}

    async def of_organization(self, organization_id: str) -> Sequence[ApiKey]:
        """Return an organization's keys."""
        return await self._find({"organizationId": organization_id} | NOT_REVOKED)

    async def of_creator(self, user_id: str) -> Sequence[ApiKey]:
        """Return the keys that a user created for any organization."""
        return await self._find({"createdBy": user_id} | NOT_REVOKED)

    async def _find(self, query: Document) -> Sequence[ApiKey]:
        rows = self._rows.find(query, session=mongo.session()).sort("createdAt")
        return [from_document(row, ApiKey) async for row in rows]

    async def set_last_use(self, key_id: str, used_at: datetime) -> None:
        """Record when a key was used."""
        await self._rows.update_one({"_id": key_id}, {"$set": {"lastUsedAt": used_at}})

    async def revoke(self, key_id: str) -> None:
        """Invalidate a key and record the revocation."""
        change = {"$unset": {"digest": ""}}
        await self._rows.update_one({"_id": key_id}, change, session=mongo.session())
        await self._revocations.add(key_id)

    async def erase(self, user_id: str) -> None:
        """Delete an organization's keys, and remove a creator's ID from all others."""
        session = mongo.session()
        await self._rows.delete_many({"organizationId": user_id}, session=session)
        change = {"$set": {"createdBy": DELETED_USER_ID}}
        await self._rows.update_many({"createdBy": user_id}, change, session=session)

    async def reapply_revocations(self, _: Restore, report: Report) -> None:
        """Invalidate the keys that were revoked after a restore's target."""
        async for key_id in self._revocations.restored():
            if await self._find({"_id": key_id} | NOT_REVOKED):
                await report(Finding(kind="api key revoked", subject=key_id))
                await self.revoke(key_id)
