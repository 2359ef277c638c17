"""Stores sale alerts."""

from collections.abc import AsyncIterator, Collection
from datetime import datetime

from pymongo import IndexModel

from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.sale_alerts.domain import SaleAlert

COLLECTION = "sale_alerts"
BATCH = 50
WAITING: Document = {"eraseAt": None}
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel(["eventId", "eraseAt"]),
        IndexModel("userId", sparse=True),
        IndexModel("eraseAt", expireAfterSeconds=0, sparse=True),
    ]
}


class MongoSaleAlerts:
    """The MongoDB repository of sale alerts."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def get(self, alert_id: str) -> SaleAlert | None:
        """Return an alert, or None."""
        return await self._find({"_id": alert_id})

    async def find_by_user(self, user_id: str, event_id: str) -> SaleAlert | None:
        """Return an account's waiting alert for an event, even if its address has changed."""
        return await self._find({"userId": user_id, "eventId": event_id, **WAITING})

    async def _find(self, query: Document) -> SaleAlert | None:
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, SaleAlert)

    async def iter_by_user(self, user_id: str) -> AsyncIterator[SaleAlert]:
        """Yield the alerts of an account."""
        async for row in self._rows.find({"userId": user_id}):
            yield from_document(row, SaleAlert)

    async def event_ids(self) -> list[str]:
        """Return the IDs of the events that have alerts."""
        return await self._rows.distinct("eventId")

    async def list_due(self, event_id: str, on_sale_ids: Collection[str]) -> list[SaleAlert]:
        """Return a batch of the waiting alerts to which one of these ticket types is new."""
        is_new = {"startedTypeIds": {"$not": {"$all": list(on_sale_ids)}}}
        rows = self._rows.find({"eventId": event_id, **WAITING, **is_new}, session=mongo.session())
        return [from_document(row, SaleAlert) async for row in rows.limit(BATCH)]

    async def save(self, alert: SaleAlert) -> None:
        """Store an alert that is new or was read in the same transaction."""
        update = merge_update(alert, to_document(alert))
        await self._rows.update_one({"_id": alert.id}, update, upsert=True, session=mongo.session())

    async def mark_released(self, alert_ids: Collection[str], erase_at: datetime) -> None:
        """Record that the emails of alerts were requested."""
        query = {"_id": {"$in": list(alert_ids)}}
        change = {"$set": {"eraseAt": erase_at}}
        await self._rows.update_many(query, change, session=mongo.session())

    async def delete(self, alert_id: str) -> None:
        """Delete an alert, if it exists."""
        await self._rows.delete_one({"_id": alert_id}, session=mongo.session())

    async def delete_by_event(self, event_id: str) -> None:
        """Delete the alerts of an event."""
        await self._rows.delete_many({"eventId": event_id})

    async def delete_by_user(self, user_id: str) -> int:
        """Delete an account's alerts up to the write limit, and return their number."""
        return await mongo.delete_within_budget(self._rows, {"userId": user_id})
