"""Ticket types, and how many tickets there are of each.

A hold is one conditional write: it counts tickets only if so many are free. So nothing is sold
twice, however many replicas sell. In a group commit the first hold is that write, which keeps
others from the type until the commit; the rest is counted in memory, and written together.

``currentPrice`` and ``hasStock`` are the values at the last save, which published them.
``repriceAt`` is when time next changes the offer. A background job saves outdated types again.
"""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime

from pymongo import ASCENDING, IndexModel, ReturnDocument

from services.kit.http.paging import Window
from services.kit.runtime.batching import Batcher
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.application.ports import PriceRange
from services.ticketing.domain.orders import StockChange, TicketStatus
from services.ticketing.domain.ticket_types import MAX_TYPES, TicketType

COLLECTION = "ticket_types"
MAX_CLOSING = 100
MAX_TOGETHER = 100
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel([("eventId", ASCENDING), ("createdAt", ASCENDING), ("_id", ASCENDING)]),
        IndexModel(
            [("currency", ASCENDING), ("currentPrice", ASCENDING), ("eventId", ASCENDING)],
            partialFilterExpression={"isOpen": True},
        ),
        IndexModel("isOpen", partialFilterExpression={"isOpen": True}),
        IndexModel("repriceAt", partialFilterExpression={"repriceAt": {"$type": "date"}}),
        IndexModel(["hasStock", "free"]),
        IndexModel("closing", partialFilterExpression={"closing": {"$exists": True}}),
    ]
}
OPEN: Document = {"isOpen": True, "isWithdrawn": False}


class GroupedError(Exception):
    """A type cannot be changed together with what is sold of it."""


class MongoTicketTypes:
    """The stored ticket types."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._rows = database[COLLECTION]
        self._clock = clock
        self._together = Batcher(self._of_many, max_size=MAX_TOGETHER)
        self._of_event = mongo.SharedRead(self._of_events)

    async def get(self, type_id: str) -> TicketType | None:
        """Return a type, ``None`` where there is none or it was withdrawn."""
        return (await self.get_many([type_id])).get(type_id)

    async def get_many(self, type_ids: Collection[str]) -> Mapping[str, TicketType]:
        """Return the types that there are, by id."""
        query = {"_id": {"$in": list(type_ids)}, "isWithdrawn": False}
        rows = self._rows.find(query, session=mongo.session()).limit(max(len(type_ids), 1))
        return {row["_id"]: from_document(row, TicketType) async for row in rows}

    async def look(self, type_ids: Collection[str]) -> Mapping[str, TicketType]:
        """Do what `get_many` does, for many callers at once: in a rush all want the same."""
        return await self._together([one for one in type_ids if mongo.may_be_id(one)])

    async def _of_many(
        self, wanted: Sequence[Collection[str]]
    ) -> Sequence[Mapping[str, TicketType]]:
        found = await self.get_many({type_id for one in wanted for type_id in one})
        return [{key: found[key] for key in one if key in found} for one in wanted]

    async def of_event(self, event_id: str) -> Sequence[TicketType]:
        """Return an event's types, the first made first; outside a transaction for many callers."""
        return await self._of_event(event_id)

    async def _of_events(self, event_ids: Sequence[str]) -> Sequence[Sequence[TicketType]]:
        query = {"eventId": {"$in": list(set(event_ids))}, "isWithdrawn": False}
        rows = self._rows.find(query, session=mongo.session()).sort(["createdAt", "_id"])
        found: dict[str, list[TicketType]] = {event_id: [] for event_id in event_ids}
        async for row in rows.limit(MAX_TYPES * len(found)):
            found[row["eventId"]].append(from_document(row, TicketType))
        return [found[event_id] for event_id in event_ids]

    async def every(self, event_id: str) -> Sequence[TicketType]:
        """Return an event's types, withdrawn ones among them."""
        rows = self._rows.find({"eventId": event_id}, session=mongo.session())
        return [from_document(row, TicketType) async for row in rows.sort(["createdAt", "_id"])]

    async def insert(self, ticket_type: TicketType) -> None:
        """Store a new type."""
        await self._rows.insert_one(self._document(ticket_type), session=mongo.session())

    async def save(self, ticket_type: TicketType) -> None:
        """Store a type that was read in the same transaction, so that no sale is forgotten.

        Raises:
            GroupedError: others in the same group commit sell it; it is done again without them.
        """
        if ticket_type.id in (mongo.shared() or ()):
            raise GroupedError(ticket_type.id)
        row = self._document(ticket_type)
        query = {"_id": row.pop("_id")}
        await self._rows.update_one(query, {"$set": row}, session=mongo.session())

    def _document(self, ticket_type: TicketType) -> Document:
        now = self._clock()
        return {
            **to_document(ticket_type),
            "currentPrice": ticket_type.price_at(now),
            "hasStock": ticket_type.free > 0,
            "repriceAt": ticket_type.offer_changes_at(now),
        }

    async def repriced(self, now: datetime) -> TicketType | None:
        """Return a type whose price or availability has changed since it was last saved."""
        outdated = [
            {"repriceAt": {"$type": "date", "$lte": now}},
            {"hasStock": {"$in": [True, None]}, "free": {"$lte": 0}},
            {"hasStock": {"$in": [False, None]}, "free": {"$gt": 0}},
        ]
        query = {"$or": outdated, "isWithdrawn": False}
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, TicketType)

    async def take(self, change: StockChange) -> bool:
        """Count tickets as held and sold; ``False``: not that many are on sale, in that version."""
        known = mongo.shared()
        if known is not None and change.type_id in known:
            return await self._take_next(change, known[change.type_id])
        query: Document = {"_id": change.type_id}
        if change.taken > 0:
            query |= {**_on_sale(change), "free": {"$gte": change.taken}}
        row = await self._rows.find_one_and_update(
            query,
            {"$inc": _counted(change)},
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        if known is not None:
            here = {"_id": change.type_id}
            known[change.type_id] = row or await self._rows.find_one(here, session=mongo.session())
        return row is not None

    async def _take_next(self, change: StockChange, row: Document | None) -> bool:
        """Do so in a group commit that has written the type: nobody else does before its end."""
        if row is None:
            return False
        if change.taken > 0:
            is_on_sale = all(row[name] == wanted for name, wanted in _on_sale(change).items())
            if not is_on_sale or row["free"] < change.taken:
                return False
        row["free"] -= change.taken
        await mongo.increment(self._rows, {change.type_id: _counted(change)})
        return True

    async def set_open(self, event_id: str, *, is_open: bool) -> None:
        """Open or close the sale of an event."""
        query = {"eventId": event_id, "isWithdrawn": False, "isOpen": not is_open}
        change = {"$set": {"isOpen": is_open}}
        await self._rows.update_many(query, change, session=mongo.session())

    async def close(self, type_ids: Collection[str], ticket_status: TicketStatus) -> None:
        """Have all good tickets of some types taken back and paid back, in the background."""
        query = {"_id": {"$in": list(type_ids)}}
        change = {"$set": {"closing": ticket_status}}
        await self._rows.update_many(query, change, session=mongo.session())

    async def closing(self) -> Sequence[tuple[TicketType, TicketStatus]]:
        """Return types whose tickets are being taken back, each with the status these get."""
        rows = self._rows.find({"closing": {"$exists": True}}).limit(MAX_CLOSING)
        return [(from_document(row, TicketType), row["closing"]) async for row in rows]

    async def closing_status(self, type_id: str) -> TicketStatus | None:
        """Return the status that a type's tickets are about to get, ``None`` if they stay good."""
        row = await self._rows.find_one({"_id": type_id}, {"closing": 1})
        return None if row is None else row.get("closing")

    async def closed(self, type_id: str) -> None:
        """Note that all tickets of a type were taken back."""
        await self._rows.update_one({"_id": type_id}, {"$unset": {"closing": ""}})

    async def events_priced(self, ranges: Sequence[PriceRange], asked: Window) -> Sequence[str]:
        """Return ids of events on sale that have a type in one of the ranges.

        Without ranges, any price is in them.
        """
        cut: list[Document] = [{"$skip": asked.offset}, {"$limit": asked.limit}]
        stages = [*_events(ranges, self._clock()), {"$sort": {"_id": 1}}, *cut]
        return [row["_id"] async for row in await self._rows.aggregate(stages)]

    async def count_events(self, ranges: Sequence[PriceRange]) -> int:
        """Return how many events `events_priced` has in all."""
        stages = [*_events(ranges, self._clock()), {"$count": "count"}]
        rows = await (await self._rows.aggregate(stages)).to_list()
        return rows[0]["count"] if rows else 0

    async def places(self) -> Mapping[str, int]:
        """Return how many places of what is on sale are free, held and sold."""
        sums = {state: {"$sum": {"$max": [f"${state}", 0]}} for state in ("free", "held", "sold")}
        stages = [{"$match": OPEN}, {"$group": {"_id": None, **sums}}]
        rows = await (await self._rows.aggregate(stages)).to_list()
        return {state: rows[0][state] if rows else 0 for state in sums}


def _on_sale(change: StockChange) -> Document:
    """Return what a type must be like; its terms may have changed since the buyer looked."""
    return OPEN if change.version is None else {**OPEN, "version": change.version}


def _counted(change: StockChange) -> Mapping[str, int]:
    return {"held": change.held, "sold": change.sold, "free": -change.taken}


def _events(ranges: Sequence[PriceRange], now: datetime) -> list[Document]:
    prices = [
        {"currency": one.currency, "currentPrice": {"$gte": one.least, "$lte": one.most}}
        for one in ranges
    ]
    query = dict(OPEN)
    if prices:
        query |= {
            "$or": prices,
            "free": {"$gt": 0},
            "saleStart": {"$not": {"$gt": now}},
            "saleEnd": {"$not": {"$lte": now}},
        }
    return [{"$match": query}, {"$group": {"_id": "$eventId"}}]
