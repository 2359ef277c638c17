"""The ledger: what was moved between accounts, a document for each change of an order."""

from collections.abc import Collection, Mapping
from datetime import datetime

from pymongo import IndexModel

from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.domain.orders import Order

COLLECTION = "ledger"
INDEXES: mongo.Indexes = {COLLECTION: [IndexModel("eventId"), IndexModel("at")]}


class MongoLedger:
    """The stored movements."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

    async def append(self, order: Order, moved: Mapping[str, int], at: datetime) -> None:
        """Store what a change of an order moved; the amounts sum to zero."""
        row = {
            "_id": f"{order.id}:{order.version}",
            "eventId": order.event_id,
            "currency": order.currency,
            "moved": dict(moved),
            "at": at,
        }
        await mongo.insert(self._rows, [row])

    async def recent_events(self, since: datetime, limit: int) -> Collection[str]:
        """Return events for which money moved lately; of too many, others each time."""
        stages: list[Document] = [
            {"$match": {"at": {"$gte": since}}},
            {"$group": {"_id": "$eventId"}},
            {"$sample": {"size": limit}},
        ]
        return [row["_id"] async for row in await self._rows.aggregate(stages)]

    async def balances(self, event_id: str) -> Mapping[str, int]:
        """Return an event's accounts."""
        stages: list[Document] = [
            {"$match": {"eventId": event_id}},
            {"$project": {"moved": {"$objectToArray": "$moved"}}},
            {"$unwind": "$moved"},
            {"$group": {"_id": "$moved.k", "amount": {"$sum": "$moved.v"}}},
        ]
        rows = await self._rows.aggregate(stages, session=mongo.session())
        return {row["_id"]: row["amount"] async for row in rows}
