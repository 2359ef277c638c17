"""MongoDB queries for the orders of all events of an organizer (ADR 58)."""

from collections.abc import Collection, Mapping

import msgspec
from pymongo import DESCENDING, IndexModel

from services.contracts.folding import is_same_name, matches_words, search_words
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.kit.storage.replica import USERS_COLLECTION
from services.ticketing.accounting.domain.identities import mailbox_key
from services.ticketing.core.domain import order_numbers, ticket_codes
from services.ticketing.core.domain.events import Event, User
from services.ticketing.core.domain.orders import Order, OrderDetails
from services.ticketing.core.storage import events, orders
from services.ticketing.order_management.domain.search import OrderCriteria, OrderResults, Position
from services.ticketing.reports.storage.search import with_name
from services.ticketing.reports.storage.summaries import BY_TERM, MongoSummaries

MAX_EVENTS = 1_000
# The accounts whose addresses differ only in dots or a "+tag".
MAX_ACCOUNTS = 100
INDEXES: Indexes = {USERS_COLLECTION: [IndexModel("mailbox_key")]}
# One request compares the names of at most this many orders. The next request continues there.
MAX_SCANNED = 2_000
WITH_BUYER: Document = {
    "$lookup": {
        "from": USERS_COLLECTION,
        "localField": "userId",
        "foreignField": "_id",
        "as": "buyer",
    }
}
MONEY_RETURNED: list[Document] = [
    {"refundDue": {"$gt": 0}},
    {"payment.refunded": {"$gt": 0}},
    {"payment.disputes.state": "lost"},
]
STATES: Mapping[str | None, Document] = {
    None: {},
    "confirmed": {"status": "COMPLETED"},
    "pending": orders.UNPAID,
    "refunded": {"$or": MONEY_RETURNED},
    "cancelled": {"status": "CANCELLED", "$nor": MONEY_RETURNED},
}


class MongoOrganizerOrders:
    """Read-only queries across the events of an organizer."""

    def __init__(self, database: Mongo, summaries: MongoSummaries) -> None:
        self._summaries = summaries
        self._orders = database[orders.COLLECTION]
        self._events = database[events.COLLECTION]
        self._users = database[USERS_COLLECTION]

    async def events(self, organizer_id: str) -> Mapping[str, Event]:
        """Return the events that a user created or co-hosts by ID, latest first, without drafts."""
        query = {
            "$or": [{"creatorId": organizer_id}, {"collaboratorIds": organizer_id}],
            "status": {"$in": ["PUBLISHED", "COMPLETED", "CANCELLED"]},
        }
        rows = self._events.find(query).sort("date", DESCENDING).limit(MAX_EVENTS)
        return {row["_id"]: msgspec.convert(row, Event) async for row in rows}

    async def search(
        self,
        event_ids: Collection[str],
        criteria: OrderCriteria,
        after: Position | None,
        limit: int,
        *,
        needs_whole_name: bool = False,
    ) -> OrderResults:
        """Return a page of the matching orders of these events, newest first."""
        of_events = {"eventId": {"$in": list(event_ids)}, **orders.WITHOUT_CARTS}
        conditions = [of_events, STATES[criteria.state]]
        if after:
            conditions.append(_older_than(after))
        if number := order_numbers.parse(criteria.query):
            conditions.append({"number": number})
        if ticket_id := ticket_codes.ticket_id_in(criteria.query):
            conditions.append({"tickets.id": ticket_id})
        if criteria.email:
            conditions.append(await self._placed_by(criteria.email))
        name = "" if number or ticket_id or criteria.email else criteria.query.strip()
        if name and (candidate_ids := await self._candidate_ids(event_ids, name)) is not None:
            conditions.append({"_id": {"$in": candidate_ids}})
        stages: list[Document] = [
            {"$match": {"$and": conditions}},
            {"$sort": dict(orders.NEWEST)},
            {"$limit": MAX_SCANNED if name else limit + 1},
            WITH_BUYER,
        ]
        items: list[OrderDetails] = []
        scanned = 0
        async with await self._orders.aggregate(stages, batchSize=orders.BATCH) as rows:
            async for row in rows:
                buyer = msgspec.convert(row["buyer"][0], User) if row["buyer"] else User()
                details = OrderDetails(from_document(row, Order), buyer)
                if not name or _has_name(details, name, is_whole=needs_whole_name):
                    if len(items) == limit:
                        return OrderResults(items, after)
                    items.append(details)
                after = (details.order.created_at, details.order.id)
                scanned += 1
        return OrderResults(items, after if scanned == MAX_SCANNED else None)

    async def _placed_by(self, email: str) -> Document:
        """Return a filter for the orders of an address. Received tickets do not count."""
        accounts = self._users.find({"mailbox_key": mailbox_key(email)}, ["_id"]).limit(
            MAX_ACCOUNTS
        )
        return {
            "$or": [
                {"guestBuyer.email": email},
                {"guest.email": email, **orders.GIVEN_AWAY},
                {"userId": {"$in": [row["_id"] async for row in accounts]}},
            ]
        }

    async def _candidate_ids(self, event_ids: Collection[str], name: str) -> list[str] | None:
        """Return the IDs of all orders that can have a name, or None if there are too many.

        A name that common fills a page after a few orders.
        """
        words = search_words(name)
        if not words:
            return []
        of_events = {"eventId": {"$in": list(event_ids)}}
        # An order goes from unpaid to changed to summarized. Reading in this order misses none.
        unpaid = self._orders.find({**of_events, **orders.UNPAID, **orders.WITHOUT_CARTS}, ["_id"])
        order_ids = [row["_id"] async for row in unpaid.limit(MAX_SCANNED)]
        order_ids += await self._summaries.changed_ids(event_ids, MAX_SCANNED)
        named = self._orders.find({**of_events, **with_name(words)}, ["_id"], hint=BY_TERM)
        order_ids += [row["_id"] async for row in named.limit(MAX_SCANNED)]
        return order_ids if len(order_ids) < MAX_SCANNED else None


def _older_than(position: Position) -> Document:
    created_at, order_id = position
    return {
        "createdAt": {"$lte": created_at},
        "$nor": [{"createdAt": created_at, "_id": {"$gte": order_id}}],
    }


def _has_name(details: OrderDetails, query: str, *, is_whole: bool) -> bool:
    order, buyer = details
    names = {buyer.name, buyer.username, *(ticket.attendee_name for ticket in order.tickets)}
    matches = is_same_name if is_whole else matches_words
    return any(matches(query, name) for name in names)
