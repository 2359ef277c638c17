"""MongoDB queries for sales reports, attendee lists and order search."""

from collections.abc import AsyncIterator, Sequence
from datetime import datetime
from zoneinfo import ZoneInfo

from pymongo.errors import OperationFailure

from services.contracts.folding import matches_words
from services.kit.http.paging import Window
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.replica import USERS_COLLECTION
from services.ticketing.core.domain import order_numbers
from services.ticketing.core.domain.orders import SOLD, Order
from services.ticketing.core.domain.ticket_codes import ticket_id_in
from services.ticketing.core.storage import orders
from services.ticketing.reports.domain import Attendee, Day, OrderFilter, Total

# The daily sales report covers at most one year of days with sales.
MAX_DAYS = 366
UNKNOWN_TIME_ZONE = 40485
# Minimum length of a search by ID. A shorter query, such as "ada", would match hex IDs by chance.
MIN_ID_PART = 8
# A checked-in ticket counts as an attendee even after a refund.
ADMITTED: Document = {"tickets.usedAt": {"$type": "date"}}
ATTENDEES: Document = {"$or": [{"tickets.status": {"$in": ["ACTIVE", "USED"]}}, ADMITTED]}
COUNTS_AS_SOLD: Document = {"$or": [{"tickets.status": {"$in": list(SOLD)}}, ADMITTED]}
# A returned ticket is not sold, but the refund policy may have retained part of its price.
HAS_REVENUE: Document = {"$or": [COUNTS_AS_SOLD, {"tickets.retained": {"$gt": 0}}]}
IS_SOLD: Document = {"$in": ["$tickets.status", list(SOLD)]}
SOLD_COUNT: Document = {"$cond": [{"$or": [IS_SOLD, "$tickets.usedAt"]}, 1, 0]}
EARLIEST = {"createdAt": 1, "_id": 1}
WITH_BUYER: Document = {
    "$lookup": {
        "from": USERS_COLLECTION,
        "localField": "userId",
        "foreignField": "_id",
        "as": "buyer",
    }
}


class MongoSales:
    """Read-only reporting queries on the orders collection."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[orders.COLLECTION]

    async def has_check_ins(self, event_id: str) -> bool:
        """Return whether a ticket of an event has been checked in."""
        query = {"eventId": event_id, "tickets.status": "USED"}
        return await self._rows.find_one(query, {"_id": 1}) is not None

    async def has_orders(self, event_id: str) -> bool:
        """Return whether tickets of an event are held or were ever sold."""
        query = {
            "eventId": event_id,
            "$or": [
                {"tickets.status": {"$ne": "PAYMENT_FAILED"}},
                {"payment.received": {"$gt": 0}},
            ],
        }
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
        if ticket_id := ticket_id_in(order_filter.query):
            query["tickets.id"] = ticket_id
        if order_filter.query.strip() and not ticket_id:
            stages = [{"$match": query}, {"$sort": dict(orders.NEWEST)}]
            ids = await self._matching_ids(
                stages, "$_id", "$tickets.attendeeName", order_filter.query
            )
            total = len(ids)
            rows = self._rows.find({"_id": {"$in": ids[window.offset :][: window.limit]}})
        else:
            total = await self._rows.count_documents(query)
            rows = self._rows.find(query).skip(window.offset).limit(window.limit)
        return [from_document(row, Order) async for row in rows.sort(orders.NEWEST)], total

    async def _matching_ids(
        self, stages: Sequence[Document], id_field: str, attendee_names: str | list[str], query: str
    ) -> list[str]:
        """Return the IDs of the rows whose attendee, buyer, order number or ID matches a query.

        Names are compared here, because MongoDB's regular expressions cannot ignore accents.
        """
        names = {"$concatArrays": [attendee_names, "$buyer.name", "$buyer.username"]}
        fields = {"_id": id_field, "names": names, "number": 1}
        pipeline = [*stages, WITH_BUYER, {"$project": fields}]
        number = order_numbers.parse(query)
        id_part = ticket_id_in(query) or query.strip().lower()
        return [
            row["_id"]
            async for row in await self._rows.aggregate(pipeline, batchSize=orders.BATCH)
            if any(matches_words(query, name) for name in row["names"])
            or row["number"] == number
            or (len(id_part) >= MIN_ID_PART and id_part in row["_id"])
        ]

    async def totals(self, event_id: str) -> Sequence[Total]:
        """Return an event's ticket counts and revenue, grouped by ticket type and status."""
        # A ticket that is listed for resale is stored as CANCELLED, but has not been refunded.
        status = {"$cond": ["$tickets.listedAt", "ACTIVE", "$tickets.status"]}
        key = {"typeId": "$tickets.typeId", "status": status}
        stages = [
            *with_revenue_share({"eventId": event_id}),
            *_tickets(event_id, {}),
            group_totals(key, 1),
        ]
        rows = await self._rows.aggregate(stages)
        return [
            Total(
                row["_id"]["typeId"],
                row["_id"]["status"],
                row["count"],
                round(row["amount"]),
                row["admitted"],
                row["givenAway"],
            )
            async for row in rows
        ]

    async def days(self, event_id: str, time_zone: str) -> Sequence[Day]:
        """Return the totals of the most recent days with sales, oldest first."""
        try:
            return await self._days(event_id, time_zone)
        except OperationFailure as error:
            if error.code != UNKNOWN_TIME_ZONE:
                raise
        # MongoDB does not know this time zone yet, so use its current UTC offset.
        return await self._days(event_id, f"{datetime.now(ZoneInfo(time_zone)):%z}")

    async def _days(self, event_id: str, time_zone: str) -> Sequence[Day]:
        day = {"date": "$createdAt", "format": "%Y-%m-%d", "timezone": time_zone}
        stages = [
            *with_revenue_share({"eventId": event_id}),
            *_tickets(event_id, HAS_REVENUE),
            group_totals({"$dateToString": day}, SOLD_COUNT),
            {"$sort": {"_id": -1}},
            {"$limit": MAX_DAYS},
        ]
        rows = await (await self._rows.aggregate(stages)).to_list()
        return [Day(row["_id"], row["count"], round(row["amount"])) for row in reversed(rows)]

    async def attendees(self, event_id: str, window: Window) -> tuple[Sequence[Attendee], int]:
        """Return a page of an event's attendees in purchase order, and their total number."""
        stages = _attendees(event_id)
        page: list[Document] = [{"$skip": window.offset}, {"$limit": window.limit}]
        attendees = [_attendee(row) async for row in await self._rows.aggregate([*stages, *page])]
        counted = _tickets(event_id, ATTENDEES)
        rows = await self._rows.aggregate([*counted, {"$count": "count"}])
        return attendees, next((int(row["count"]) for row in await rows.to_list()), 0)

    async def search_attendees(
        self, event_id: str, name: str, window: Window
    ) -> tuple[Sequence[Attendee], int]:
        """Return a page of tickets whose attendee or holder matches a name, and the total count."""
        stages = _attendees(event_id)
        # The payer's name must not find a ticket that the payer has transferred.
        by_holder = [*stages, {"$set": {"userId": orders.HOLDER_ID}}]
        ids = await self._matching_ids(by_holder, "$tickets.id", ["$tickets.attendeeName"], name)
        page = {
            "$match": {"tickets.id": {"$in": ids[window.offset : window.offset + window.limit]}}
        }
        rows = await self._rows.aggregate(
            [page, {"$sort": EARLIEST}, {"$unwind": "$tickets"}, page]
        )
        return [_attendee(row) async for row in rows], len(ids)

    async def iter_attendees(self, event_id: str) -> AsyncIterator[Attendee]:
        """Iterate over all attendees of an event in purchase order."""
        async for row in await self._rows.aggregate(_attendees(event_id), batchSize=orders.BATCH):
            yield _attendee(row)


def _attendees(event_id: str) -> list[Document]:
    # Sort before `$unwind`, so that MongoDB uses the index and stops at the end of the page.
    matching, *unwind_stages = _tickets(event_id, ATTENDEES)
    return [matching, {"$sort": EARLIEST}, *unwind_stages]


def _tickets(event_id: str, query: Document) -> list[Document]:
    """Return pipeline stages that output one document per matching ticket of an event."""
    return [
        {"$match": {"eventId": event_id, **query}},
        {"$unwind": "$tickets"},
        {"$match": query},
    ]


def with_revenue_share(order_query: Document) -> list[Document]:
    """Return pipeline stages that compute the share of its ticket prices that each order earned.

    The share is below 1 after a partial refund in the Stripe dashboard or a lost dispute.
    """
    lost = _sum("$payment.disputes", {"$eq": ["$$item.state", "lost"]}, "amount")
    returned = {"$add": [{"$max": ["$payment.refunded", "$refundDue", 0]}, lost]}
    balance = {"$max": [{"$subtract": ["$payment.received", returned]}, 0]}
    prices = _sum("$tickets", {"$in": ["$$item.status", list(SOLD)]}, "price")
    sold_total = {"$add": [prices, {"$sum": "$tickets.retained"}]}
    paid = {"$and": [{"$gt": ["$payment.received", 0]}, {"$gt": [sold_total, 0]}]}
    share = {"$cond": [paid, {"$min": [{"$divide": [balance, sold_total]}, 1]}, 1]}
    return [{"$match": order_query}, {"$set": {"revenueShare": share}}]


def _sum(array: str, condition: Document, field: str) -> Document:
    """Return a MongoDB expression that sums a field over the matching elements of an array."""
    chosen = {"input": {"$ifNull": [array, []]}, "as": "item", "cond": condition}
    return {"$sum": {"$map": {"input": {"$filter": chosen}, "in": f"$$this.{field}"}}}


def group_totals(key: Document, count: Document | int) -> Document:
    """Return a `$group` stage that sums `count`, the revenue and the check-ins of tickets."""
    price = {"$cond": [IS_SOLD, "$tickets.price", {"$ifNull": ["$tickets.retained", 0]}]}
    revenue = {"$multiply": [price, "$revenueShare"]}
    terms = {
        "count": count,
        "amount": revenue,
        "admitted": {"$cond": ["$tickets.usedAt", 1, 0]},
        "givenAway": {"$cond": ["$guest", 1, 0]},
    }
    return {"$group": {"_id": key, **{name: {"$sum": term} for name, term in terms.items()}}}


def _attendee(row: Document) -> Attendee:
    """Convert an unwound order document to an order and its single ticket."""
    order = from_document({**row, "tickets": [row["tickets"]]}, Order)
    return order, order.tickets[0]
