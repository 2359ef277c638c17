"""MongoDB queries for sales reports, attendee lists and order search."""

from collections.abc import AsyncIterator, Sequence
from typing import cast
from zoneinfo import ZoneInfo

from services.kit.http.paging import Window
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.domain.orders import Order, TicketStatus
from services.ticketing.core.domain.ticket_codes import ticket_id_in
from services.ticketing.core.storage import orders
from services.ticketing.reports.domain import by_source
from services.ticketing.reports.domain.results import Attendee, Day, OrderFilter, SourceSales, Total
from services.ticketing.reports.domain.totals import SEPARATOR, Kind
from services.ticketing.reports.storage.search import MongoSearch
from services.ticketing.reports.storage.summaries import MongoSummaries

# The daily sales report covers at most one year of days with sales.
MAX_DAYS = 366
# A checked-in ticket counts as an attendee even after a refund.
ADMITTED: Document = {"tickets.usedAt": {"$type": "date"}}
ATTENDEES: Document = {"$or": [{"tickets.status": {"$in": ["ACTIVE", "USED"]}}, ADMITTED]}
EARLIEST = {"createdAt": 1, "_id": 1}


class MongoSales:
    """Read-only reporting queries on the orders and their totals."""

    def __init__(self, database: Mongo, summaries: MongoSummaries) -> None:
        self._rows = database[orders.COLLECTION]
        self._summaries = summaries
        self._search = MongoSearch(database, summaries)

    async def has_check_ins(self, event_id: str) -> bool:
        """Return whether a ticket of an event has been checked in."""
        query = {"eventId": event_id, "tickets.status": "USED"}
        return await self._rows.find_one(query, {"_id": 1}) is not None

    async def has_orders(self, event_id: str) -> bool:
        """Return whether tickets of an event are held or were ever sold."""
        query = {"eventId": event_id, **orders.HELD_OR_EVER_SOLD}
        return await self._rows.find_one(query, {"_id": 1}) is not None

    async def search(
        self, order_filter: OrderFilter, window: Window
    ) -> tuple[Sequence[Order], int]:
        """Return a page of the matching orders, newest first, and their total number."""
        fields = {
            "eventId": order_filter.event_id,
            "userId": order_filter.user_id,
            "status": order_filter.status,
        }
        query: Document = {name: value for name, value in fields.items() if value is not None}
        query |= orders.WITHOUT_CARTS
        if order_filter.status == "PENDING":
            query |= orders.UNPAID
        event_id = order_filter.event_id or ""
        if ticket_id := ticket_id_in(order_filter.query):
            query["tickets.id"] = ticket_id
        elif order_filter.query.strip():
            return await self._search.orders(event_id, query, order_filter.query, window)
        if ticket_id or order_filter.user_id is not None:
            total = await self._rows.count_documents(query)
        else:
            total = await self._count_orders(event_id, order_filter.status)
        if window.offset >= total:
            return [], total
        rows = self._rows.find(query).sort(orders.NEWEST).skip(window.offset).limit(window.limit)
        return [from_document(row, Order) async for row in rows], total

    async def _count_orders(self, event_id: str, status: str | None) -> int:
        totals = await self._summaries.totals([event_id], Kind.STATUS)
        counts = {key: figures["orders"] for (_, key), figures in totals.items()}
        unpaid = {"eventId": event_id, **orders.UNPAID, **orders.WITHOUT_CARTS}
        counts["PENDING"] = await self._rows.count_documents(unpaid)
        return sum(counts.values()) if status is None else counts.get(status, 0)

    async def report(
        self, event_id: str, zone: ZoneInfo
    ) -> tuple[Sequence[Total], Sequence[Day], Sequence[SourceSales]]:
        """Return an event's totals by ticket type and status, by day, and by source."""
        kinds = (Kind.TYPE, Kind.LOCAL_DAY, *by_source.KINDS)
        totals = await self._summaries.totals([event_id], *kinds, zone=zone)
        by_type = []
        days = []
        for (kind, key), figures in totals.items():
            if kind == Kind.LOCAL_DAY:
                days.append(Day(key, figures["sold"], figures["revenue"]))
            if kind != Kind.TYPE:
                continue
            type_id, status = key.split(SEPARATOR)
            by_type.append(
                Total(
                    type_id=type_id,
                    status=cast("TicketStatus", status),
                    count=figures["tickets"],
                    amount=figures["revenue"],
                    admitted=figures["admitted"],
                    given_away=figures["givenAway"],
                )
            )
        return by_type, days[-MAX_DAYS:], by_source.sales_by_source(totals)

    async def attendees(self, event_id: str, window: Window) -> tuple[Sequence[Attendee], int]:
        """Return a page of an event's attendees in purchase order, and their total number."""
        totals = await self._summaries.totals([event_id], Kind.TYPE)
        total = sum(figures["attendees"] for figures in totals.values())
        if window.offset >= total:
            return [], total
        stages = [*_attendees(event_id), {"$skip": window.offset}, {"$limit": window.limit}]
        return [_attendee(row) async for row in await self._rows.aggregate(stages)], total

    async def search_attendees(
        self, event_id: str, name: str, window: Window
    ) -> tuple[Sequence[Attendee], int]:
        """Return a page of tickets whose attendee or holder matches a name, and the total count."""
        return await self._search.attendees(event_id, name, window)

    async def iter_attendees(self, event_id: str) -> AsyncIterator[Attendee]:
        """Iterate over all attendees of an event in purchase order."""
        async for row in await self._rows.aggregate(_attendees(event_id), batchSize=orders.BATCH):
            yield _attendee(row)


def _attendees(event_id: str) -> list[Document]:
    # Sort before `$unwind`, so that MongoDB uses the index and stops at the end of the page.
    return [
        {"$match": {"eventId": event_id, **ATTENDEES}},
        {"$sort": EARLIEST},
        {"$unwind": "$tickets"},
        {"$match": ATTENDEES},
    ]


def _attendee(row: Document) -> Attendee:
    """Convert an unwound order document to an order and its single ticket."""
    order = from_document({**row, "tickets": [row["tickets"]]}, Order)
    return order, order.tickets[0]
