"""Orders, read by event for those who make it."""

from collections.abc import AsyncIterator, Sequence
from datetime import datetime
from zoneinfo import ZoneInfo

from pymongo.errors import OperationFailure

from services.contracts.folding import matches_words
from services.kit.http.paging import Window
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.replica import PEOPLE
from services.ticketing.application.orders import OrderFilter
from services.ticketing.application.sales import Attendee, Day, Total
from services.ticketing.domain.orders import SOLD, Order
from services.ticketing.storage import orders

# Of a year, and the day on which it began.
MAX_DAYS = 366
UNKNOWN_TIME_ZONE = 40485
# A shorter query, such as "ada", would match hexadecimal IDs by chance.
MIN_ID_PART = 8
# Who was let in is inside, paid back or not.
ADMITTED: Document = {"tickets.usedAt": {"$type": "date"}}
GUESTS: Document = {"$or": [{"tickets.status": {"$in": ["ACTIVE", "USED"]}}, ADMITTED]}
WITH_PLACE: Document = {"$or": [{"tickets.status": {"$in": list(SOLD)}}, ADMITTED]}
EARLIEST = {"createdAt": 1, "_id": 1}
WITH_BUYER: Document = {
    "$lookup": {"from": PEOPLE, "localField": "userId", "foreignField": "_id", "as": "buyer"}
}


class MongoSales:
    """The stored orders."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[orders.COLLECTION]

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

    async def search(self, wanted: OrderFilter, window: Window) -> tuple[Sequence[Order], int]:
        """Return a page of the matching orders, newest first, and their total number."""
        fields = {"eventId": wanted.event_id, "userId": wanted.user_id, "status": wanted.status}
        query: Document = {name: value for name, value in fields.items() if value is not None}
        if wanted.query.strip():
            stages = [{"$match": query}, {"$sort": dict(orders.NEWEST)}]
            ids = await self._matching_ids(stages, "$_id", "$tickets.attendeeName", wanted.query)
            total = len(ids)
            rows = self._rows.find({"_id": {"$in": ids[window.offset :][: window.limit]}})
        else:
            total = await self._rows.count_documents(query)
            rows = self._rows.find(query).skip(window.offset).limit(window.limit)
        return [from_document(row, Order) async for row in rows.sort(orders.NEWEST)], total

    async def _matching_ids(
        self, stages: Sequence[Document], id_field: str, attendee_names: str | list[str], query: str
    ) -> list[str]:
        """Return the IDs of the rows in which an attendee, the buyer or the ID matches a query.

        Names are compared here, because MongoDB's regular expressions cannot ignore accents.
        """
        names = {"$concatArrays": [attendee_names, "$buyer.name", "$buyer.username"]}
        pipeline = [*stages, WITH_BUYER, {"$project": {"_id": id_field, "names": names}}]
        id_part = query.strip().lower()
        return [
            row["_id"]
            async for row in await self._rows.aggregate(pipeline, batchSize=orders.BATCH)
            if any(matches_words(query, name) for name in row["names"])
            or (len(id_part) >= MIN_ID_PART and id_part in row["_id"])
        ]

    async def totals(self, event_id: str) -> Sequence[Total]:
        """Return an event's tickets by type and status."""
        key = {"typeId": "$tickets.typeId", "status": "$tickets.status"}
        stages = [*_kept(event_id), *_tickets(event_id, {}), _summed(key)]
        rows = await self._rows.aggregate(stages)
        return [
            Total(
                row["_id"]["typeId"],
                row["_id"]["status"],
                row["count"],
                round(row["amount"]),
                row["admitted"],
            )
            async for row in rows
        ]

    async def days(self, event_id: str, time_zone: str) -> Sequence[Day]:
        """Return the last days with a sale, the first first."""
        try:
            return await self._days(event_id, time_zone)
        except OperationFailure as error:
            if error.code != UNKNOWN_TIME_ZONE:
                raise
        # The zone is newer than the database's list of them.
        return await self._days(event_id, f"{datetime.now(ZoneInfo(time_zone)):%z}")

    async def _days(self, event_id: str, time_zone: str) -> Sequence[Day]:
        day = {"date": "$createdAt", "format": "%Y-%m-%d", "timezone": time_zone}
        stages = [
            *_kept(event_id),
            *_tickets(event_id, WITH_PLACE),
            _summed({"$dateToString": day}),
            {"$sort": {"_id": -1}},
            {"$limit": MAX_DAYS},
        ]
        rows = await (await self._rows.aggregate(stages)).to_list()
        return [Day(row["_id"], row["count"], round(row["amount"])) for row in reversed(rows)]

    async def attendees(self, event_id: str, asked: Window) -> tuple[Sequence[Attendee], int]:
        """Return a part of the guests, the first bought first, and how many there are."""
        stages = _attendees(event_id)
        part: list[Document] = [{"$skip": asked.offset}, {"$limit": asked.limit}]
        found = [_attendee(row) async for row in await self._rows.aggregate([*stages, *part])]
        counted = _tickets(event_id, GUESTS)
        rows = await self._rows.aggregate([*counted, {"$count": "count"}])
        return found, next((int(row["count"]) for row in await rows.to_list()), 0)

    async def attendees_named(
        self, event_id: str, name: str, asked: Window
    ) -> tuple[Sequence[Attendee], int]:
        """Like `attendees`, but only for tickets whose attendee or buyer matches a name."""
        stages = _attendees(event_id)
        ids = await self._matching_ids(stages, "$tickets.id", ["$tickets.attendeeName"], name)
        part = {"$match": {"tickets.id": {"$in": ids[asked.offset : asked.offset + asked.limit]}}}
        rows = await self._rows.aggregate(
            [part, {"$sort": EARLIEST}, {"$unwind": "$tickets"}, part]
        )
        return [_attendee(row) async for row in rows], len(ids)

    async def every_attendee(self, event_id: str) -> AsyncIterator[Attendee]:
        """Return all guests, the first bought first."""
        async for row in await self._rows.aggregate(_attendees(event_id), batchSize=orders.BATCH):
            yield _attendee(row)


def _attendees(event_id: str) -> list[Document]:
    # Sorted while they are orders, by the index: a page then reads no more than up to its end.
    matching, *each = _tickets(event_id, GUESTS)
    return [matching, {"$sort": EARLIEST}, *each]


def _tickets(event_id: str, wanted: Document) -> list[Document]:
    """Return the stages that have a row for each ticket of an event that matches a query."""
    return [
        {"$match": {"eventId": event_id, **wanted}},
        {"$unwind": "$tickets"},
        {"$match": wanted},
    ]


def _kept(event_id: str) -> list[Document]:
    """Return the stages that tell which part of its good tickets' price each order kept.

    More may go back than was due for tickets: by the provider's console, or by the buyer's bank.
    """
    lost = _sum("$payment.disputes", {"$eq": ["$$one.state", "lost"]}, "amount")
    gone = {"$add": [{"$max": ["$payment.refunded", "$refundDue", 0]}, lost]}
    left = {"$max": [{"$subtract": ["$payment.received", gone]}, 0]}
    good = _sum("$tickets", {"$in": ["$$one.status", list(SOLD)]}, "price")
    paid = {"$and": [{"$gt": ["$payment.received", 0]}, {"$gt": [good, 0]}]}
    part = {"$cond": [paid, {"$min": [{"$divide": [left, good]}, 1]}, 1]}
    return [{"$match": {"eventId": event_id}}, {"$set": {"kept": part}}]


def _sum(array: str, condition: Document, field: str) -> Document:
    """Return the sum of a field over the elements of an array that fulfil a condition."""
    chosen = {"input": {"$ifNull": [array, []]}, "as": "one", "cond": condition}
    return {"$sum": {"$map": {"input": {"$filter": chosen}, "in": f"$$this.{field}"}}}


def _summed(key: Document) -> Document:
    """Return the stage that counts tickets, what the good ones brought, and who came in."""
    is_good = {"$in": ["$tickets.status", list(SOLD)]}
    brought = {"$cond": [is_good, {"$multiply": ["$tickets.price", "$kept"]}, 0]}
    terms = {"count": 1, "amount": brought, "admitted": {"$cond": ["$tickets.usedAt", 1, 0]}}
    return {"$group": {"_id": key, **{name: {"$sum": term} for name, term in terms.items()}}}


def _attendee(row: Document) -> Attendee:
    """Return a ticket with its order, which has no other ticket here."""
    order = from_document({**row, "tickets": [row["tickets"]]}, Order)
    return order, order.tickets[0]
