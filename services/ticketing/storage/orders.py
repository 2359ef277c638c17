"""Orders with their tickets, a document each.

``dueAt`` is when an order has to be looked after: its hold is over, or it owes money. Whoever does
so puts it off for a while first, so that no other process does the same.
"""

from collections.abc import AsyncIterator, Collection, Iterator, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from typing import Any

from pymongo import ASCENDING, DESCENDING, IndexModel
from pymongo.errors import DuplicateKeyError

from services.contracts.errors import ConflictError
from services.contracts.messages import NOBODY
from services.kit.http.paging import Window
from services.kit.runtime.batching import Batcher
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.domain.orders import SOLD, Due, Order, Ticket
from services.ticketing.domain.ticket_types import TicketType

COLLECTION = "orders"
# One document per event. Transactions that check a buyer's limit write it, so that they conflict.
LIMIT_LOCKS = "buyer_limit_locks"
# When to try again what a provider did not answer, or a process did not end.
PAUSE = timedelta(seconds=30)
# So that a place is free a minute after its hold, though three tries fail.
HOLD_PAUSE = timedelta(seconds=15)
AT_ONCE = datetime(1970, 1, 1, tzinfo=UTC)
# More events than anybody has tickets of.
MAX_EVENTS = 5_000
MAX_TOGETHER = 100
# Requests wait while a batch is read; the driver would take 16 MB.
BATCH = 250
NEWEST = [("createdAt", DESCENDING), ("_id", DESCENDING)]
BY_BUYER = [("userId", ASCENDING), *NEWEST]
OWING: Document = {"dueAt": {"$exists": True}, "refundDue": {"$gt": 0}}
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel("tickets.id", unique=True),
        IndexModel(BY_BUYER),
        IndexModel([("eventId", ASCENDING), ("createdAt", ASCENDING), ("_id", ASCENDING)]),
        IndexModel("request", partialFilterExpression={"status": "PENDING"}),
        IndexModel(["status", "dueAt"], partialFilterExpression={"dueAt": {"$exists": True}}),
        IndexModel(["eventId", "dueAt"], partialFilterExpression=OWING, name="owing"),
        IndexModel("payment.id", partialFilterExpression={"payment.id": {"$exists": True}}),
    ]
}


class MongoOrders:
    """The stored orders."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._limit_locks = database[LIMIT_LOCKS]
        self._get = mongo.SharedRead(self._get_each)
        self._unpaid = Batcher(self._unpaid_of_many, max_size=MAX_TOGETHER)
        self._unpaid_counts = Batcher(self._count_unpaid, max_size=MAX_TOGETHER)
        self._last_refunded_event = ""
        self._waiting_buyers: list[tuple[str, str]] = []

    async def get(self, order_id: str) -> Order | None:
        """Return an order, ``None`` where there is none; outside a transaction for many callers."""
        return await self._get(order_id)

    async def _get_each(self, order_ids: Sequence[str]) -> Sequence[Order | None]:
        query = {"_id": {"$in": list(order_ids)}}
        rows = self._rows.find(query, session=mongo.session()).limit(len(order_ids))
        found = {row["_id"]: from_document(row, Order) async for row in rows}
        return [found.get(order_id) for order_id in order_ids]

    async def of_ticket(self, ticket_id: str) -> Order | None:
        """Return a ticket's order, ``None`` where there is none."""
        return await self._find({"tickets.id": ticket_id})

    async def of_payment(self, payment_id: str) -> Order | None:
        """Return the order that a payment was for, ``None`` where it is not known (yet)."""
        return await self._find({"payment.id": payment_id})

    async def _find(self, query: Document) -> Order | None:
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Order)

    async def insert(self, order: Order) -> None:
        """Store a new order.

        Raises:
            ConflictError: there is one of this id. A group that finds so at its end is halved
                until this caller is alone.
            UnavailableError: there is one, which a failover may still undo.
        """
        if (group := mongo.shared()) is not None:
            # A group commit buffers inserts, so `of_buyer` would not find this order.
            group.setdefault(_buyer_key(order.user_id, order.event_id), []).append(order)
        try:
            await mongo.insert(self._rows, [_document(order)])
        except DuplicateKeyError as error:
            await mongo.wait_until_replicated(self._rows, order.id)
            raise ConflictError("this purchase is being made already") from error

    async def set_payment_url(self, order_id: str, url: str) -> None:
        """Store the URL at which the buyer can pay an order."""
        await self._rows.update_one({"_id": order_id}, {"$set": {"checkout.url": url}})

    async def save(self, order: Order) -> None:
        """Store an order that was read in the same transaction."""
        if (group := mongo.shared()) is not None:
            # The orders that `of_buyer` has read for this group are now out of date.
            group.pop(_stored_key(order.event_id), None)
        query = {"_id": order.id}
        session = mongo.session()
        if order.payable:
            await self._rows.update_one(query, _keeping_claim(order), session=session)
        else:
            await self._rows.replace_one(query, _document(order), session=session)

    async def shorten_hold(
        self, order_id: str, until: datetime, *, unless_extended: bool = False
    ) -> bool:
        """Have the hold of an unpaid order end earlier; return whether it does."""
        query: Document = {"_id": order_id, "status": "PENDING"}
        if unless_extended:
            query["holdExtended"] = None
        done = await self._rows.update_one(query, {"$min": {"heldUntil": until, "dueAt": until}})
        return done.matched_count == 1

    async def extend_hold(self, order_id: str, until: datetime) -> bool:
        """Have the hold of an unpaid order end later; ``False`` if it is being ended."""
        # `claim_due` and `end_holds` move only one of the two.
        untouched = {"status": "PENDING", "$expr": {"$eq": ["$dueAt", "$heldUntil"]}}
        change = {"$max": {"heldUntil": until, "dueAt": until}, "$set": {"holdExtended": True}}
        done = await self._rows.update_one({"_id": order_id, **untouched}, change)
        return done.matched_count == 1

    async def end_holds(self, event_id: str) -> None:
        """Make an event's unpaid orders due at once, but for those whose money is on its way."""
        unpaid = {"eventId": event_id, "status": "PENDING", "payment.isProcessing": {"$ne": True}}
        await self._rows.update_many(unpaid, {"$set": {"dueAt": AT_ONCE}}, session=mongo.session())

    async def currency(self, event_id: str) -> str | None:
        """Return the currency of an event's orders, ``None`` if it has none."""
        row = await self._rows.find_one({"eventId": event_id}, session=mongo.session())
        return None if row is None else str(row["currency"])

    async def has_used(self, ticket_type: TicketType) -> bool:
        """Tell whether somebody was let in with a ticket of a type."""
        query = _with_tickets(ticket_type, {"USED"})
        return await self._rows.find_one(query, {"_id": 1}, session=mongo.session()) is not None

    async def sold(self, ticket_type: TicketType, limit: int) -> Sequence[Order]:
        """Return orders with tickets of a type that are good, or were until they were used."""
        rows = self._rows.find(_with_tickets(ticket_type, SOLD)).limit(limit)
        return [from_document(row, Order) async for row in rows]

    async def unpaid(self, user_id: str) -> int:
        """Return how many tickets somebody may still pay, for many callers at once."""
        return await self._unpaid_counts(user_id)

    async def _count_unpaid(self, user_ids: Sequence[str]) -> Sequence[int]:
        theirs = {"userId": {"$in": list(set(user_ids))}, "status": "PENDING"}
        count = {"_id": "$userId", "count": {"$sum": {"$size": "$tickets"}}}
        rows = await self._rows.aggregate([{"$match": theirs}, {"$group": count}])
        found = {row["_id"]: int(row["count"]) async for row in rows}
        return [found.get(user_id, 0) for user_id in user_ids]

    async def unpaid_of(self, request: str) -> Order | None:
        """Return the unpaid order that such a request made, for many callers at once."""
        return await self._unpaid(request)

    async def _unpaid_of_many(self, requests: Sequence[str]) -> Sequence[Order | None]:
        query = {"request": {"$in": list(set(requests))}, "status": "PENDING"}
        rows = self._rows.find(query).limit(len(requests))
        found = {row["request"]: from_document(row, Order) async for row in rows}
        return [found.get(request) for request in requests]

    async def of_buyer(self, user_id: str, event_id: str) -> Sequence[Order]:
        """Return a buyer's pending, completed and abandoned orders for an event.

        Concurrent transactions that call this for the same event conflict, and one is retried.
        """
        if mongo.session() is not None:
            await mongo.increment(self._limit_locks, {event_id: {"count": 1}})
        group = mongo.shared()
        if group is None:
            return (await self._of_buyers({user_id}, event_id))[user_id]
        stored = group.setdefault(_stored_key(event_id), {})
        if user_id not in stored:
            waiting = {user for user, event in self._waiting_buyers if event == event_id}
            stored.update(await self._of_buyers({user_id, *waiting}, event_id))
        return [*stored[user_id], *group.get(_buyer_key(user_id, event_id), [])]

    @contextmanager
    def prefetching(self, user_id: str, event_id: str) -> Iterator[None]:
        """Include this buyer when `of_buyer` prefetches orders for a group commit.

        The members of a group run one after another while it locks the ticket type. A query for
        each member would make every buyer on every replica wait.
        """
        self._waiting_buyers.append((user_id, event_id))
        try:
            yield
        finally:
            self._waiting_buyers.remove((user_id, event_id))

    async def _of_buyers(self, user_ids: set[str], event_id: str) -> dict[str, list[Order]]:
        query = {
            "userId": {"$in": list(user_ids)},
            "eventId": event_id,
            "$or": [{"status": {"$ne": "CANCELLED"}}, {"abandonedAt": {"$exists": True}}],
        }
        orders: dict[str, list[Order]] = {user_id: [] for user_id in user_ids}
        async for row in self._rows.find(query, session=mongo.session()).hint(BY_BUYER):
            orders[row["userId"]].append(from_document(row, Order))
        return orders

    async def with_free_tickets(self, user_id: str) -> Sequence[Order]:
        """Return a buyer's orders that contain unused free tickets."""
        query = {"userId": user_id, "tickets": {"$elemMatch": {"price": 0, "status": "ACTIVE"}}}
        rows = self._rows.find(query, session=mongo.session()).sort(NEWEST).limit(MAX_EVENTS)
        return [from_document(row, Order) async for row in rows]

    async def tickets(
        self, user_id: str, event_id: str | None, asked: Window
    ) -> tuple[Sequence[tuple[Order, Ticket]], int]:
        """Return a part of somebody's tickets, the last bought first, and how many there are."""
        mine: Document = {"userId": user_id, **({"eventId": event_id} if event_id else {})}
        every: list[Document] = [{"$match": mine}, {"$sort": dict(NEWEST)}]
        one = {"$unwind": {"path": "$tickets", "includeArrayIndex": "place"}}
        part = [{"$skip": asked.offset}, {"$limit": asked.limit}]
        # The whole order is needed of each ticket, whose place in it is known.
        whole: Document = {"$set": {"all": "$tickets"}}
        rows = await self._rows.aggregate([*every, whole, one, *part])
        found = [_with_ticket(row) async for row in rows]
        return found, await self._count([{"$match": mine}, one, {"$count": "count"}])

    async def _count(self, stages: Sequence[Document]) -> int:
        rows = await self._rows.aggregate(stages, session=mongo.session())
        return next((int(row["count"]) for row in await rows.to_list()), 0)

    async def has_others(self, order: Order) -> bool:
        """Tell whether a buyer has good or used tickets for the same event by other orders."""
        others = {"userId": order.user_id, "eventId": order.event_id, "_id": {"$ne": order.id}}
        sold = {
            "$or": [{"tickets.status": {"$in": [*SOLD]}}, {"tickets.usedAt": {"$type": "date"}}]
        }
        # Written, not only read: two refunds at once would each count on the other's tickets.
        done = await self._rows.update_one(others | sold, mongo.LOCK, session=mongo.session())
        if not done.matched_count:  # and one that is paid just now would be missed
            await self._rows.update_many(others, mongo.LOCK, session=mongo.session())
        return done.matched_count == 1

    async def event_ids(self, user_id: str) -> Collection[str]:
        """Return the events that somebody has good tickets of."""
        stages: list[Document] = [
            {"$match": {"userId": user_id, "tickets.status": {"$in": [*SOLD]}}},
            {"$group": {"_id": "$eventId"}},
            {"$limit": MAX_EVENTS},
        ]
        return [row["_id"] async for row in await self._rows.aggregate(stages)]

    async def admit(self, ticket_id: str, at: datetime, key: str | None) -> bool:
        """Note that somebody is let in with a ticket; ``False`` unless it was good until now."""
        good = {"tickets": {"$elemMatch": {"id": ticket_id, "status": "ACTIVE"}}}
        used = {"tickets.$.status": "USED", "tickets.$.usedAt": at, "tickets.$.admissionKey": key}
        done = await self._rows.update_one(
            {"tickets.id": ticket_id, **good}, {"$set": used, "$inc": {"version": 1}}
        )
        return done.modified_count == 1

    async def claim_due(self, due: Due, now: datetime) -> Order | None:
        """Return an order that has to be looked after; nobody else gets it for a while.

        Holds go by their time. Refunds go round robin by event: those of a large night take hours.
        """
        if due == "hold":
            return await self._claim({"status": "PENDING"}, now, HOLD_PAUSE)
        for after in dict.fromkeys((self._last_refunded_event, "")):
            owing = {**OWING, "eventId": {"$gt": after}}
            order = await self._claim(owing, now, PAUSE, "eventId")
            self._last_refunded_event = order.event_id if order else ""
            if order:
                return order
        return None

    async def _claim(
        self, query: Document, now: datetime, pause: timedelta, *first_by: str
    ) -> Order | None:
        row = await mongo.claim_due(self._rows, query, now, until=now + pause, first_by=first_by)
        return None if row is None else from_document(row, Order)

    async def overdue(self, since: datetime) -> int:
        """Return how many holds were over before a moment and are still there."""
        query = {"dueAt": {"$exists": True}, "status": "PENDING", "heldUntil": {"$lt": since}}
        return await self._rows.count_documents(query)

    async def of_user(self, user_id: str, asked: Window) -> Sequence[Order]:
        """Return somebody's orders, the first first."""
        rows = self._rows.find({"userId": user_id}).sort(["createdAt", "_id"]).skip(asked.offset)
        return [from_document(row, Order) async for row in rows.limit(asked.limit)]

    async def of_event(self, event_id: str) -> AsyncIterator[Order]:
        """Return an event's orders."""
        rows = self._rows.find({"eventId": event_id}, session=mongo.session())
        async for row in rows.batch_size(BATCH):
            yield from_document(row, Order)

    async def forget_user(self, user_id: str) -> int:
        """Take somebody's name off their orders, end unpaid ones, and return how many there are."""
        unpaid = {"userId": user_id, "status": "PENDING"}
        now = {"$set": {"dueAt": AT_ONCE}}
        await self._rows.update_many(unpaid, now, session=mongo.session())
        nameless = {"$set": {"userId": NOBODY, "tickets.$[].attendeeName": ""}}
        return await mongo.update_within_budget(self._rows, {"userId": user_id}, nameless)


def _stored_key(event_id: str) -> str:
    return f"stored-{COLLECTION}:{event_id}"


def _buyer_key(user_id: str, event_id: str) -> str:
    return f"{COLLECTION}:{user_id}:{event_id}"


def _document(order: Order) -> Document:
    row = to_document(order)
    if order.status == "PENDING":
        row["dueAt"] = order.held_until
    return row


def _keeping_claim(order: Order) -> list[Document]:
    """Return the update that stores an order which owes money, not due anew while some is sent.

    Until that refund is booked, another would have its idempotency key with a different amount.
    """
    has_same_key = {"$eq": [{"$ifNull": ["$payment.refunded", 0]}, order.payment.refunded]}
    was_owing = {"$and": ["$dueAt", "$refundDue", has_same_key]}
    due = {"dueAt": {"$cond": [was_owing, "$dueAt", AT_ONCE]}}
    return [{"$replaceWith": {"$mergeObjects": [{"$literal": to_document(order)}, due]}}]


def _with_tickets(ticket_type: TicketType, statuses: Collection[str]) -> Document:
    some = {"$elemMatch": {"typeId": ticket_type.id, "status": {"$in": list(statuses)}}}
    return {"eventId": ticket_type.event_id, "tickets": some}


def _with_ticket(row: dict[str, Any]) -> tuple[Order, Ticket]:
    order = from_document({**row, "tickets": row["all"]}, Order)
    return order, order.tickets[row["place"]]
