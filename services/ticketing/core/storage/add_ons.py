"""Stores the add-ons that events offer, with their stock counters."""

from collections.abc import Sequence
from datetime import datetime, timedelta
from functools import partial

from pymongo import IndexModel

from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.domain.add_ons import MAX_ADD_ONS, AddOn

COLLECTION = "add_ons"
RECOUNT_INTERVAL = timedelta(hours=1)
RECOUNT_POLL_SECONDS = 300
INDEXES: mongo.Indexes = {
    COLLECTION: [IndexModel(["eventId", "createdAt"]), IndexModel("dueAt", sparse=True)]
}


class MongoAddOns:
    """The MongoDB repository of add-ons. ``dueAt`` is the time of an add-on's next recount."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self.recount_poller = Poller(
            partial(mongo.next_due, self._rows, {}), max_seconds=RECOUNT_POLL_SECONDS
        )

    async def get(self, add_on_id: str) -> AddOn | None:
        """Return an add-on, or None."""
        row = await self._rows.find_one({"_id": add_on_id}, session=mongo.session())
        return None if row is None else from_document(row, AddOn)

    async def list_by_event(self, event_id: str) -> Sequence[AddOn]:
        """Return an event's add-ons, oldest first."""
        rows = self._rows.find({"eventId": event_id}, session=mongo.session())
        return [
            from_document(row, AddOn) async for row in rows.sort("createdAt").limit(MAX_ADD_ONS)
        ]

    async def save(self, add_on: AddOn) -> None:
        """Store a new add-on, or one that was read in the same transaction."""
        update = merge_update(add_on, to_document(add_on))
        await self._rows.update_one(
            {"_id": add_on.id}, update, upsert=True, session=mongo.session()
        )

    async def delete(self, add_on_id: str) -> None:
        """Delete an add-on."""
        await self._rows.delete_one({"_id": add_on_id}, session=mongo.session())

    async def try_take(self, add_on_id: str, units: int, now: datetime) -> bool:
        """Take units from the stock. Return False if too few are left, or the add-on is deleted."""
        fits = {"$expr": {"$lte": [{"$add": ["$taken", units]}, "$capacity"]}}
        query: Document = {"_id": add_on_id, "$or": [{"capacity": None}, fits]}
        change = {"$inc": {"taken": units}, "$min": {"dueAt": now + RECOUNT_INTERVAL}}
        result = await self._rows.update_one(query, change, session=mongo.session())
        return result.matched_count == 1

    async def change_taken(self, add_on_id: str, units: int) -> None:
        """Change the number of taken units, regardless of the capacity."""
        change = {"$inc": {"taken": units}}
        await self._rows.update_one({"_id": add_on_id}, change, session=mongo.session())

    async def claim_recount(self, now: datetime) -> AddOn | None:
        """Return an add-on whose recount is due, and schedule its next one."""
        row = await mongo.claim_due(self._rows, {}, now, until=now + RECOUNT_INTERVAL)
        return None if row is None else from_document(row, AddOn)

    async def end_recounts(self, add_on_id: str) -> None:
        """Schedule no further recount until the next sale."""
        change = {"$unset": {"dueAt": ""}}
        await self._rows.update_one({"_id": add_on_id}, change, session=mongo.session())
