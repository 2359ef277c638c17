"""MongoDB queries for the orders that book tables, and for the zones of a venue."""

from collections.abc import Sequence

from pymongo import DESCENDING, IndexModel

from services.kit.http.paging import Window
from services.kit.storage import mongo
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.core.storage import events, orders, ticket_types
from services.ticketing.guest_list.storage import NEXT_VERSION

BATCH = 100
MAX_VENUE_EVENTS = 50
HAS_CUT_OFF: Document = {"table.holdMinutes": {"$exists": True}, "status": "COMPLETED"}
IS_NO_SHOW: Document = {"table.state": "no-show"}
# A device that was offline can upload an entry or a payment after the no-show.
HAS_LATE_ENTRY: Document = {**IS_NO_SHOW, "tickets.door.presence": {"$exists": True}}
HAS_LATE_PAYMENT: Document = {**IS_NO_SHOW, "table.balanceEntryId": {"$exists": True}}
INDEXES: mongo.Indexes = {
    orders.COLLECTION: [
        IndexModel(["eventId", "table.holdMinutes"], partialFilterExpression=HAS_CUT_OFF),
        IndexModel(["table.state", "eventId"], partialFilterExpression=HAS_LATE_ENTRY),
        IndexModel(["table.state", "number"], partialFilterExpression=HAS_LATE_PAYMENT),
    ]
}


class MongoTables:
    """Reads table bookings. `OrderWriter` stores them."""

    def __init__(self, database: Mongo) -> None:
        self._orders = database[orders.COLLECTION]
        self._events = database[events.COLLECTION]
        self._types = database[ticket_types.COLLECTION]

    async def lock_zone(self, zone_id: str) -> TicketType | None:
        """Return a zone, and make the transaction conflict with its bookings and its changes."""
        row = await self._types.find_one_and_update(
            {"_id": zone_id, "isWithdrawn": False}, mongo.LOCK, session=mongo.session()
        )
        return None if row is None else from_document(row, TicketType)

    async def list_bookings(
        self, zone_ids: Sequence[str], window: Window
    ) -> tuple[list[Order], int]:
        """Return a page of the confirmed bookings and no-shows, oldest first, and their number.

        A booking that has ended is included while the box office has money for it.
        """
        query = {
            "table.zoneId": {"$in": list(zone_ids)},
            "status": {"$ne": "PENDING"},
            "$or": [*orders.HOLDS_TABLE, IS_NO_SHOW, {"table.balancePaid": {"$gt": 0}}],
        }
        rows = self._orders.find(query).sort(["createdAt", "_id"])
        page = rows.skip(window.offset).limit(window.limit)
        bookings = [from_document(row, Order) async for row in page]
        return bookings, await self._orders.count_documents(query)

    async def list_cut_offs(self) -> list[tuple[str, int]]:
        """Return each event ID and `hold_minutes` that a confirmed booking has."""
        key = {"eventId": "$eventId", "minutes": "$table.holdMinutes"}
        rows = await self._orders.aggregate([{"$match": HAS_CUT_OFF}, {"$group": {"_id": key}}])
        return [(row["_id"]["eventId"], row["_id"]["minutes"]) async for row in rows]

    async def ids_with_cut_off(self, event_id: str, hold_minutes: int) -> list[str]:
        """Return a batch of the IDs of an event's confirmed orders with this cut-off."""
        return await self._ids(
            {**HAS_CUT_OFF, "eventId": event_id, "table.holdMinutes": hold_minutes}
        )

    async def ids_of_late_arrivals(self) -> list[str]:
        """Return a batch of the IDs of the no-shows that have an entry or a paid balance."""
        return await self._ids({"$or": [HAS_LATE_ENTRY, HAS_LATE_PAYMENT]})

    async def extend_cut_offs(self, event_id: str, minutes: int) -> None:
        """Add minutes to the cut-off of each of an event's unpaid and confirmed bookings."""
        query = {**HAS_CUT_OFF, "eventId": event_id, "status": {"$ne": "CANCELLED"}}
        later = {"table.holdMinutes": {"$add": ["$table.holdMinutes", minutes]}}
        update = [{"$set": {**later, "version": NEXT_VERSION}}]
        await self._orders.update_many(query, update, session=mongo.session())

    async def expect_again(self, event_id: str) -> None:
        """Forget which of an event's parties have arrived, and restore their cut-offs."""
        query = {
            "eventId": event_id,
            "status": "COMPLETED",
            "table.state": {"$in": ["expected", "arrived"]},
            "table.releasedTicketIds.0": {"$exists": False},
        }
        minutes = {"$ifNull": ["$table.holdMinutes", "$table.agreedHoldMinutes", "$$REMOVE"]}
        expected = {"table.state": "expected", "table.holdMinutes": minutes}
        update: list[Document] = [
            {"$set": {**expected, "version": NEXT_VERSION}},
            {"$unset": "table.balanceEntryId"},
        ]
        await self._orders.update_many(query, update, session=mongo.session())

    async def _ids(self, query: Document) -> list[str]:
        return [row["_id"] async for row in self._orders.find(query, ["_id"]).limit(BATCH)]

    async def list_venue_zones(self, event: Event) -> list[TicketType]:
        """Return the zones of the organizer's latest events at an event's venue, newest first."""
        at_venue = {"creatorId": event.creator_id, "locationName": event.location_name}
        latest = self._events.find(at_venue, ["_id"]).sort("date", DESCENDING)
        event_ids = [row["_id"] async for row in latest.limit(MAX_VENUE_EVENTS)]
        query = {"eventId": {"$in": event_ids}, "zone": {"$type": "object"}, "isWithdrawn": False}
        rows = self._types.find(query).sort(orders.NEWEST).limit(BATCH)
        return [from_document(row, TicketType) async for row in rows]
