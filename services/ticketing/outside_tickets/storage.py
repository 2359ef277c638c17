"""MongoDB queries for outside tickets. An order without ``outside.code`` has been erased."""

from collections.abc import Collection, Mapping, Sequence

from pymongo import IndexModel

from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.domain.channels import IMPORTED
from services.ticketing.core.domain.orders import SOLD, Order
from services.ticketing.core.storage import orders
from services.ticketing.core.storage.order_changes import OUTDATED_FIELDS, ChangedEvents
from services.ticketing.outside_tickets.domain import MAX_SOURCES, SourceTotals

IS_OUTSIDE: Document = {"outside.source": {"$exists": True}}
NOT_ERASED: Document = {"outside.code": {"$exists": True}}
INDEXES: mongo.Indexes = {
    orders.COLLECTION: [
        IndexModel(["eventId", "outside.source"], partialFilterExpression=IS_OUTSIDE),
        IndexModel(["channel", "eventId"], partialFilterExpression=NOT_ERASED),
    ]
}
_WITH_PERSONAL_DATA: Document = {**NOT_ERASED, "channel": IMPORTED}


class MongoOutsideTickets:
    """Queries and bulk writes on the orders that were imported."""

    def __init__(self, database: Mongo, changed_events: ChangedEvents) -> None:
        self._rows = database[orders.COLLECTION]
        self._changed_events = changed_events

    async def get_many(self, order_ids: Collection[str]) -> Mapping[str, Order]:
        """Return the orders that exist, by ID."""
        rows = self._rows.find({"_id": {"$in": list(order_ids)}}, session=mongo.session())
        return {
            row["_id"]: from_document(row, Order) async for row in rows.batch_size(orders.BATCH)
        }

    async def insert_many(self, new_orders: Sequence[Order]) -> None:
        """Store new orders of one event. The caller takes their tickets from the stock."""
        if new_orders:
            await mongo.insert(self._rows, [to_document(order) for order in new_orders])
            self._changed_events.add(new_orders[0].event_id)

    async def list_unused(self, event_id: str, source: str, limit: int) -> Sequence[Order]:
        """Return the orders of a source whose ticket is valid and not checked in."""
        query = {"eventId": event_id, "outside.source": source, "tickets.status": "ACTIVE"}
        rows = self._rows.find(query, session=mongo.session()).limit(limit)
        return [from_document(row, Order) async for row in rows]

    async def totals(self, event_id: str) -> Sequence[SourceTotals]:
        """Return the totals of an event's sources, in the order of their names."""
        sums = {
            "all": {"$sum": 1},
            "valid": orders.ticket_count(SOLD),
            "arrived": orders.ticket_count({"USED"}),
        }
        stages: list[Document] = [
            {"$match": {"eventId": event_id, **IS_OUTSIDE}},
            {"$group": {"_id": "$outside.source", **sums}},
            {"$sort": {"_id": 1}},
            {"$limit": MAX_SOURCES},
        ]
        return [
            SourceTotals(row["_id"], row["valid"], row["arrived"], row["all"] - row["valid"])
            async for row in await self._rows.aggregate(stages)
        ]

    async def event_ids_with_personal_data(self) -> Sequence[str]:
        """Return the IDs of the events whose outside tickets have not been erased."""
        return await self._rows.distinct("eventId", _WITH_PERSONAL_DATA)

    async def erase(self, event_id: str) -> None:
        """Erase the names of an event's outside tickets, and the codes, which identify a buyer."""
        change = {
            "$set": {"tickets.$[].attendeeName": ""},
            "$unset": dict.fromkeys(["outside.code", *OUTDATED_FIELDS], ""),
            "$inc": {"version": 1},
        }
        await self._rows.update_many({**_WITH_PERSONAL_DATA, "eventId": event_id}, change)
