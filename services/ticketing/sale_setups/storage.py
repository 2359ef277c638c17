"""Stores the setups of series, and the setup that each night or duplicate last received."""

from collections.abc import AsyncIterator, Sequence
from datetime import UTC, datetime, timedelta

from pymongo import IndexModel

from services.contracts.sale_setup import Commitments
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.storage import orders
from services.ticketing.sale_setups.domain import StoredSetup
from services.ticketing.waiting_list import storage as waiting_list

COLLECTION = "sale_setups"
# How long after its start an event's record is retained, in case the event is postponed.
RETENTION = timedelta(days=366)
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel("organizationId"),
        IndexModel("startsAt", expireAfterSeconds=int(RETENTION.total_seconds())),
    ]
}


class MongoSaleSetups:
    """The MongoDB repository of sale setups."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._orders = database[orders.COLLECTION]
        self._waiting_list = database[waiting_list.COLLECTION]

    async def get(self, series_or_event_id: str) -> StoredSetup | None:
        """Return a setup, or None."""
        row = await self._rows.find_one({"_id": series_or_event_id}, session=mongo.session())
        return None if row is None else from_document(row, StoredSetup)

    async def save_for_series(self, stored: StoredSetup) -> None:
        """Store the setup of a series."""
        await self._save(stored, {})

    async def save_for_event(self, stored: StoredSetup) -> None:
        """Store the setup that an event has received. It expires after the event."""
        date = stored.setup.date
        starts_at = datetime.fromisoformat(date).replace(tzinfo=UTC) if date else None
        await self._save(stored, {"startsAt": starts_at})

    async def _save(self, stored: StoredSetup, fields: Document) -> None:
        update = merge_update(stored, {**to_document(stored), **fields})
        await self._rows.update_one(
            {"_id": stored.id}, update, upsert=True, session=mongo.session()
        )

    async def iter_series(self, organization_id: str) -> AsyncIterator[StoredSetup]:
        """Yield the setups of an organization's series."""
        query = {"organizationId": organization_id, "startsAt": {"$exists": False}}
        async for row in self._rows.find(query):
            yield from_document(row, StoredSetup)

    async def delete_by_organization(self, organization_id: str) -> int:
        """Delete an organization's setups up to the write limit, and return their number."""
        return await mongo.delete_within_budget(self._rows, {"organizationId": organization_id})

    async def commitments(self, event_ids: Sequence[str]) -> Commitments:
        """Return which of the events have orders, and which have people waiting."""
        of_events = {"eventId": {"$in": list(event_ids)}}
        ordered = await self._orders.distinct("eventId", {**of_events, **orders.HELD_OR_EVER_SOLD})
        awaited = await self._waiting_list.distinct("eventId", of_events | waiting_list.IS_ACTIVE)
        return Commitments(with_orders=ordered, with_waiting_lists=awaited)
