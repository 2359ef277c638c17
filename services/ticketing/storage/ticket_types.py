"""Stores ticket types and their stock counters.

Tickets are taken by a conditional update that matches only if enough are available. This prevents
overselling across pods. When concurrent requests share a transaction (a group commit), the first
update locks the ticket type. Further changes are checked in memory and written together.

``currentPrice`` and ``hasStock`` are the values last published to other services. ``repriceAt`` is
when the price next changes or the sale starts or ends. A background job uses these fields to find
ticket types whose changes it must publish.
"""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime

from pymongo import ASCENDING, IndexModel, ReturnDocument

from services.kit.http.paging import Window
from services.kit.runtime.batching import Batcher
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.domain.money import PriceRange
from services.ticketing.domain.orders import StockChange, TicketStatus
from services.ticketing.domain.ticket_types import MAX_TYPES, TicketType

COLLECTION = "ticket_types"
MAX_SCHEDULED_REFUNDS = 100
MAX_BATCHED_CALLS = 100
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel([("eventId", ASCENDING), ("createdAt", ASCENDING), ("_id", ASCENDING)]),
        IndexModel(
            [("currency", ASCENDING), ("currentPrice", ASCENDING), ("eventId", ASCENDING)],
            partialFilterExpression={"isOpen": True},
        ),
        IndexModel("isOpen", partialFilterExpression={"isOpen": True}),
        IndexModel("repriceAt", partialFilterExpression={"repriceAt": {"$type": "date"}}),
        IndexModel("saleStart", partialFilterExpression={"saleStart": {"$type": "date"}}),
        IndexModel(["hasStock", "free"]),
        IndexModel(
            "scheduledRefund", partialFilterExpression={"scheduledRefund": {"$exists": True}}
        ),
    ]
}
OPEN: Document = {"isOpen": True, "isWithdrawn": False}


class GroupConflictError(Exception):
    """Raised when requests that share a transaction both edit a ticket type and change its stock.

    The requests are then retried in separate transactions.
    """


class MongoTicketTypes:
    """The MongoDB repository of ticket types."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[COLLECTION]
        self._clock = clock
        self.refund_poller = Poller()
        self._get_batched = Batcher(self._load_batch, max_size=MAX_BATCHED_CALLS)
        self._list_by_event = mongo.SharedRead(self._list_by_events)

    async def get(self, type_id: str) -> TicketType | None:
        """Return a ticket type, or None if it does not exist or was withdrawn."""
        return (await self.get_many([type_id])).get(type_id)

    async def get_many(self, type_ids: Collection[str]) -> Mapping[str, TicketType]:
        """Return ticket types by ID, omitting unknown and withdrawn ones."""
        query = {"_id": {"$in": list(type_ids)}, "isWithdrawn": False}
        rows = self._rows.find(query, session=mongo.session()).limit(max(len(type_ids), 1))
        return {row["_id"]: from_document(row, TicketType) async for row in rows}

    async def get_many_batched(self, type_ids: Collection[str]) -> Mapping[str, TicketType]:
        """Return ticket types by ID, combining concurrent calls into one query."""
        return await self._get_batched(
            [type_id for type_id in type_ids if mongo.may_be_id(type_id)]
        )

    async def _load_batch(
        self, requests: Sequence[Collection[str]]
    ) -> Sequence[Mapping[str, TicketType]]:
        ticket_types = await self.get_many(
            {type_id for type_ids in requests for type_id in type_ids}
        )
        return [
            {key: ticket_types[key] for key in type_ids if key in ticket_types}
            for type_ids in requests
        ]

    async def list_by_event(self, event_id: str) -> Sequence[TicketType]:
        """Return an event's ticket types, oldest first. Concurrent reads share one query."""
        return await self._list_by_event(event_id)

    async def _list_by_events(self, event_ids: Sequence[str]) -> Sequence[Sequence[TicketType]]:
        query = {"eventId": {"$in": list(set(event_ids))}, "isWithdrawn": False}
        rows = self._rows.find(query, session=mongo.session()).sort(["createdAt", "_id"])
        by_event: dict[str, list[TicketType]] = {event_id: [] for event_id in event_ids}
        async for row in rows.limit(MAX_TYPES * len(by_event)):
            by_event[row["eventId"]].append(from_document(row, TicketType))
        return [by_event[event_id] for event_id in event_ids]

    async def list_all_by_event(self, event_id: str) -> Sequence[TicketType]:
        """Return an event's ticket types, including withdrawn ones."""
        rows = self._rows.find({"eventId": event_id}, session=mongo.session())
        return [from_document(row, TicketType) async for row in rows.sort(["createdAt", "_id"])]

    async def insert(self, ticket_type: TicketType) -> None:
        """Store a new ticket type."""
        await self._rows.insert_one(self._document(ticket_type), session=mongo.session())

    async def save(self, ticket_type: TicketType) -> None:
        """Store a ticket type. Read it in the same transaction, or stock changes can be lost.

        Raises:
            GroupConflictError: this group commit has changed the type's stock. The group is split
                and retried.
        """
        if ticket_type.id in (mongo.group_state() or ()):
            raise GroupConflictError(ticket_type.id)
        update = merge_update(ticket_type, self._document(ticket_type))
        await self._rows.update_one({"_id": ticket_type.id}, update, session=mongo.session())

    def _document(self, ticket_type: TicketType) -> Document:
        now = self._clock()
        return {
            **to_document(ticket_type),
            "currentPrice": ticket_type.listed_price_at(now),
            "hasStock": ticket_type.free > 0,
            "repriceAt": ticket_type.offer_changes_at(now),
        }

    async def next_outdated(self, now: datetime) -> TicketType | None:
        """Return a ticket type whose price or availability has changed since it was saved."""
        outdated = [
            {"repriceAt": {"$type": "date", "$lte": now}},
            {"hasStock": True, "free": {"$lte": 0}},
            {"hasStock": False, "free": {"$gt": 0}},
        ]
        query = {"$or": outdated, "isWithdrawn": False}
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, TicketType)

    async def change_stock(self, change: StockChange) -> bool:
        """Atomically update the held, sold and available counts of a ticket type.

        Returns:
            False if the change needs tickets, and the ticket type has too few, is not on sale, or
                does not have the expected version.
        """
        group_cache = mongo.group_state()
        if group_cache is not None and change.type_id in group_cache:
            return await self._change_cached_stock(change, group_cache[change.type_id])
        query: Document = {"_id": change.type_id}
        if change.taken > 0:
            query |= {**_on_sale(change), "free": {"$gte": change.taken}}
        row = await self._rows.find_one_and_update(
            query,
            {"$inc": _increments(change)},
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        if group_cache is not None:
            by_id = {"_id": change.type_id}
            group_cache[change.type_id] = row or await self._rows.find_one(
                by_id, session=mongo.session()
            )
        return row is not None

    async def _change_cached_stock(self, change: StockChange, row: Document | None) -> bool:
        """Check a stock change against the transaction's cached ticket type, and queue the write.

        Return False if the required tickets are unavailable.
        """
        if row is None:
            return False
        if change.taken > 0:
            is_on_sale = all(row[name] == expected for name, expected in _on_sale(change).items())
            if not is_on_sale or row["free"] < change.taken:
                return False
        row["free"] -= change.taken
        await mongo.increment(self._rows, {change.type_id: _increments(change)})
        return True

    async def set_open(self, event_id: str, *, is_open: bool, is_unlisted: bool) -> None:
        """Open or close the sale of an event, and set whether it is left out of public lists."""
        state = {"isOpen": is_open, "isUnlisted": is_unlisted}
        query = {"eventId": event_id, "isWithdrawn": False, "$nor": [state]}
        await self._rows.update_many(query, {"$set": state}, session=mongo.session())

    async def schedule_refunds(
        self, type_ids: Collection[str], ticket_status: TicketStatus
    ) -> None:
        """Mark ticket types so that a background job refunds all their sold tickets."""
        query = {"_id": {"$in": list(type_ids)}}
        change = {"$set": {"scheduledRefund": ticket_status}}
        await self._rows.update_many(query, change, session=mongo.session())
        mongo.after_commit(self.refund_poller.wake)

    async def scheduled_refunds(self) -> Sequence[tuple[TicketType, TicketStatus]]:
        """Return a batch of the ticket types marked for refund, with their tickets' new status."""
        rows = self._rows.find({"scheduledRefund": {"$exists": True}}).limit(MAX_SCHEDULED_REFUNDS)
        return [(from_document(row, TicketType), row["scheduledRefund"]) async for row in rows]

    async def scheduled_refund_status(self, type_id: str) -> TicketStatus | None:
        """Return the status that a scheduled refund will give a type's tickets, or None."""
        row = await self._rows.find_one({"_id": type_id}, {"scheduledRefund": 1})
        return None if row is None else row.get("scheduledRefund")

    async def scheduled_refunds_by_type(self, event_id: str) -> Mapping[str, TicketStatus]:
        """Return the status that scheduled refunds will give an event's tickets, by type ID."""
        query = {"eventId": event_id, "scheduledRefund": {"$exists": True}}
        rows = self._rows.find(query, {"scheduledRefund": 1})
        return {row["_id"]: row["scheduledRefund"] async for row in rows}

    async def finish_refunds(self, type_id: str) -> None:
        """Record that all tickets of a type marked for refund have been revoked."""
        await self._rows.update_one({"_id": type_id}, {"$unset": {"scheduledRefund": ""}})

    async def event_ids_by_price(
        self, ranges: Sequence[PriceRange], window: Window, excluded_ids: Collection[str] = ()
    ) -> Sequence[str]:
        """Return the IDs of events on sale that have a ticket type in one of the price ranges.

        An empty list of ranges matches every price.
        """
        page: list[Document] = [{"$skip": window.offset}, {"$limit": window.limit}]
        stages = [
            *_event_id_stages(ranges, excluded_ids, self._clock()),
            {"$sort": {"_id": 1}},
            *page,
        ]
        return [row["_id"] async for row in await self._rows.aggregate(stages)]

    async def count_events(
        self, ranges: Sequence[PriceRange], excluded_ids: Collection[str] = ()
    ) -> int:
        """Count the events on sale that have a ticket type in one of the price ranges."""
        stages = [*_event_id_stages(ranges, excluded_ids, self._clock()), {"$count": "count"}]
        rows = await (await self._rows.aggregate(stages)).to_list()
        return rows[0]["count"] if rows else 0

    async def stock_totals(self) -> Mapping[str, int]:
        """Return the available (`free`), held and sold ticket counts over all types on sale."""
        sums = {state: {"$sum": {"$max": [f"${state}", 0]}} for state in ("free", "held", "sold")}
        stages = [{"$match": OPEN}, {"$group": {"_id": None, **sums}}]
        rows = await (await self._rows.aggregate(stages)).to_list()
        return {state: rows[0][state] if rows else 0 for state in sums}


def _on_sale(change: StockChange) -> Document:
    """Return the filter for a ticket type that is on sale and has the expected version."""
    if change.is_given_away:
        return {"isWithdrawn": False}
    return OPEN if change.version is None else {**OPEN, "version": change.version}


def _increments(change: StockChange) -> Mapping[str, int]:
    return {"held": change.held, "sold": change.sold, "free": -change.taken}


def _event_id_stages(
    ranges: Sequence[PriceRange], excluded_ids: Collection[str], now: datetime
) -> list[Document]:
    prices = [
        {
            "currency": price_range.currency,
            "currentPrice": {"$gte": price_range.minimum, "$lte": price_range.maximum},
        }
        for price_range in ranges
    ]
    query = {**OPEN, "isUnlisted": {"$ne": True}}
    if prices:
        query |= {
            "$or": prices,
            "free": {"$gt": 0},
            "saleStart": {"$not": {"$gt": now}},
            "saleEnd": {"$not": {"$lte": now}},
        }
    is_included = {"_id": {"$nin": list(excluded_ids)}}
    return [{"$match": query}, {"$group": {"_id": "$eventId"}}, {"$match": is_included}]
