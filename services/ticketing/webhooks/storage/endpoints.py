"""Stores webhook endpoints."""

from collections.abc import AsyncIterator

from pymongo import IndexModel

from services.contracts.messages import DELETED_USER_ID
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Mongo
from services.ticketing.webhooks.domain.endpoints import MAX_ENDPOINTS, Endpoint

COLLECTION = "webhook_endpoints"
USER_FIELDS = ("editedBy", "secretCreatedBy")
INDEXES: mongo.Indexes = {
    COLLECTION: [IndexModel(["organizationId", "createdAt"]), *map(IndexModel, USER_FIELDS)]
}


class MongoEndpoints:
    """The MongoDB repository of endpoints."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def get(self, endpoint_id: str) -> Endpoint | None:
        """Return an endpoint, or None."""
        row = await self._rows.find_one({"_id": endpoint_id}, session=mongo.session())
        return from_document(row, Endpoint) if row else None

    async def list_by_organization(self, organization_id: str) -> list[Endpoint]:
        """Return an organization's endpoints, oldest first."""
        rows = self._rows.find({"organizationId": organization_id}, session=mongo.session())
        rows = rows.sort("createdAt").limit(MAX_ENDPOINTS)
        return [from_document(row, Endpoint) async for row in rows]

    async def iter_all(self) -> AsyncIterator[Endpoint]:
        """Yield the endpoints of all organizations."""
        async for row in self._rows.find():
            yield from_document(row, Endpoint)

    async def insert(self, endpoint: Endpoint) -> None:
        """Store a new endpoint."""
        await self._rows.insert_one(to_document(endpoint), session=mongo.session())

    async def save(self, endpoint: Endpoint) -> None:
        """Store an endpoint that was read in the same transaction."""
        update = merge_update(endpoint, to_document(endpoint))
        await self._rows.update_one({"_id": endpoint.id}, update, session=mongo.session())

    async def try_mark_failing(self, endpoint: Endpoint) -> bool:
        """Pause an endpoint. Return False if it was paused or edited after it was read."""
        query = {"_id": endpoint.id, "revision": endpoint.revision, "status": "active"}
        change = {"$set": {"status": "failing"}}
        result = await self._rows.update_one(query, change, session=mongo.session())
        return result.matched_count == 1

    async def delete(self, endpoint_id: str) -> None:
        """Delete an endpoint, if it exists."""
        await self._rows.delete_one({"_id": endpoint_id}, session=mongo.session())

    async def remove_user(self, user_id: str) -> int:
        """Delete an organization's endpoints and return their number, or anonymize an editor."""
        count = await mongo.delete_within_budget(self._rows, {"organizationId": user_id})
        for field in USER_FIELDS:
            anonymize = {"$set": {field: DELETED_USER_ID}}
            await mongo.update_within_budget(self._rows, {field: user_id}, anonymize)
        return count
