"""Stores ticket types and their stock counters.

A stock change locks the ticket type's document, and is checked against the locked counters. This
prevents overselling across pods. When concurrent requests share a transaction (a group commit),
further changes are checked in memory and written together.

If the event has a capacity, each change also writes the event's other ticket types, so that the
sales of different types conflict. Such changes are not buffered.

``currentPrice`` and ``hasStock`` are the values last published to other services. ``repriceAt`` is
when the price next changes or the sale starts or ends. A background job uses these fields to find
ticket types whose changes it must publish.
"""

from collections.abc import Collection, Mapping, Sequence
from datetime import UTC, datetime

from pymongo import ASCENDING, IndexModel, UpdateOne

from services.kit.http.paging import Window
from services.kit.runtime.batching import Batcher
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.domain.money import PriceRange
from services.ticketing.core.domain.orders import TicketStatus
from services.ticketing.core.domain.stock import StockChange
from services.ticketing.core.domain.ticket_types import MAX_TYPES, TicketType, with_event_capacity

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
        IndexModel(
            "withdrawalDueAt", partialFilterExpression={"withdrawalDueAt": {"$type": "date"}}
        ),
        IndexModel(["hasStock", "free"]),
        IndexModel("awaitsWaitingLists", partialFilterExpression={"awaitsWaitingLists": True}),
        IndexModel(
            "scheduledRefund", partialFilterExpression={"scheduledRefund": {"$exists": True}}
        ),
    ]
}
OPEN: Document = {"isOpen": True, "isWithdrawn": False}
IMMEDIATELY = datetime(1970, 1, 1, tzinfo=UTC)
# The equivalent of `TicketType.available`.
_EVENT_FREE: Document = {"$ifNull": [{"$subtract": ["$eventFree", "$eventWaiting"]}, "$free"]}
_FREE_FOR_SALE: Document = {"$min": ["$free", {"$max": [_EVENT_FREE, 0]}]}
_LEFT: Document = {"$sum": [_FREE_FOR_SALE, "$listed"]}
_WANTED: Document = {"$cond": [{"$lte": [_LEFT, "$declined"]}, 0, {"$ifNull": ["$waiting", 0]}]}
_AVAILABLE: Document = {"$cond": ["$awaitsWaitingLists", 0, {"$subtract": [_LEFT, _WANTED]}]}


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
        await self._refresh_event_counts(ticket_type)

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
        await self._refresh_event_counts(ticket_type)

    async def _refresh_event_counts(self, ticket_type: TicketType) -> None:
        if ticket_type.event_capacity is not None:
            await self.set_event_capacity(ticket_type.event_id, ticket_type.event_capacity)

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

    async def current(self, type_id: str) -> TicketType | None:
        """Return a ticket type, including the stock changes that a group commit has buffered."""
        cached: TicketType | None = (mongo.group_state() or {}).get(type_id)
        return cached or await self.get(type_id)

    async def change_stock(self, change: StockChange) -> bool:
        """Update a ticket type's counters in the caller's transaction.

        Returns:
            False if `TicketType.allows` rejects the change. The counters are unchanged then.
        """
        return await self._change_stock(change, is_checked=True)

    async def revert_stock(self, change: StockChange) -> None:
        """Undo a stock change of the current transaction."""
        await self._change_stock(change.reversed(), is_checked=False)

    async def _change_stock(self, change: StockChange, *, is_checked: bool) -> bool:
        group_cache = mongo.group_state()
        cached: TicketType | None = (group_cache or {}).get(change.type_id)
        before = cached or await self._increment(change)
        if before is None:
            return False
        is_allowed = not is_checked or before.allows(change)
        if cached and is_allowed:
            await mongo.increment(self._rows, {change.type_id: change.increments})
        elif not cached and not is_allowed:
            await self._increment(change.reversed())
        after = before.with_change(change) if is_allowed else before
        if group_cache is not None and before.event_capacity is None:
            group_cache[change.type_id] = after
        # `next_outdated` notices by itself when the offer changes with the last free ticket.
        if ((before.free > 0) == (after.free > 0)) != (
            self._listed_price(before) == self._listed_price(after)
        ):
            outdated = {"$set": {"repriceAt": IMMEDIATELY}}
            await self._rows.update_one({"_id": after.id}, outdated, session=mongo.session())
        if is_allowed and before.event_capacity is not None:
            await self.set_event_capacity(before.event_id, before.event_capacity)
        return is_allowed

    async def _increment(self, change: StockChange) -> TicketType | None:
        """Apply a change without a check, and return the ticket type as it was before."""
        update = {"$inc": change.increments, "$set": {"stockChangedAt": self._clock()}}
        row = await self._rows.find_one_and_update(
            {"_id": change.type_id}, update, session=mongo.session()
        )
        return None if row is None else from_document(row, TicketType)

    def _listed_price(self, ticket_type: TicketType) -> tuple[bool, int]:
        return ticket_type.available > 0, ticket_type.price_at(self._clock())

    async def set_event_capacity(self, event_id: str, capacity: int | None) -> None:
        """Derive the event-wide counts of an event's ticket types, and lock all of these types."""
        stored = await self.list_all_by_event(event_id)
        updates = []
        for before, after in zip(stored, with_event_capacity(stored, capacity), strict=True):
            fields: Document = {
                "eventCapacity": capacity,
                "eventFree": after.event_free,
                "eventWaiting": after.event_waiting,
            }
            if self._listed_price(before) != self._listed_price(after):
                fields["repriceAt"] = IMMEDIATELY
            updates.append(UpdateOne({"_id": after.id}, {"$set": fields, **mongo.LOCK}))
        if updates:
            await self._rows.bulk_write(updates, session=mongo.session())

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

    async def list_due_withdrawals(self, now: datetime, limit: int | None) -> Sequence[TicketType]:
        """Return the ticket types whose delayed withdrawal is due."""
        rows = self._rows.find(
            {"withdrawalDueAt": {"$type": "date", "$lte": now}, "isWithdrawn": False}
        )
        return [from_document(row, TicketType) async for row in rows.limit(limit or 0)]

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

    async def sample_changed_event_ids(self, since: datetime, limit: int) -> Collection[str]:
        """Return a random sample of the events on sale whose stock has changed since a time."""
        stages: list[Document] = [
            {"$match": {**OPEN, "stockChangedAt": {"$gte": since}}},
            {"$group": {"_id": "$eventId"}},
            {"$sample": {"size": limit}},
        ]
        return [row["_id"] async for row in await self._rows.aggregate(stages)]

    async def stock_totals(self) -> Mapping[str, int]:
        """Return the free, held, allotted and sold ticket counts over all types on sale."""
        states = ("free", "held", "allotted", "sold")
        sums = {state: {"$sum": {"$max": [f"${state}", 0]}} for state in states}
        stages = [{"$match": OPEN}, {"$group": {"_id": None, **sums}}]
        rows = await (await self._rows.aggregate(stages)).to_list()
        return {state: rows[0][state] if rows else 0 for state in sums}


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
    query = {**OPEN, "isUnlisted": {"$ne": True}, "isHidden": {"$ne": True}}
    if prices:
        query |= {
            "$or": prices,
            "$expr": {"$gt": [_AVAILABLE, 0]},
            "saleStart": {"$not": {"$gt": now}},
            "saleEnd": {"$not": {"$lte": now}},
        }
    is_included = {"_id": {"$nin": list(excluded_ids)}}
    return [{"$match": query}, {"$group": {"_id": "$eventId"}}, {"$match": is_included}]
