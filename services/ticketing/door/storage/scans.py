"""Stores the scan log, and computes the reports on it."""

from collections import Counter
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from datetime import datetime, timedelta

import msgspec
from pymongo import ASCENDING, DESCENDING, IndexModel

from services.kit.http.paging import Window
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.domain.orders import Ticket
from services.ticketing.core.storage import orders
from services.ticketing.door.domain.reports import GateCount, Headcount, ScanSelection
from services.ticketing.door.domain.scans import Scan
from services.ticketing.door.storage import settings

COLLECTION = "door_scans"
RETENTION = timedelta(days=90)
ARRIVAL_MINUTES = 15
NEWEST = [("at", DESCENDING), ("_id", DESCENDING)]
HAS_CONFLICT: Document = {"effect.conflict": {"$exists": True}}
IS_OVERRIDE: Document = {"overrideReason": {"$exists": True}}
SELECTIONS: Mapping[ScanSelection, Document] = {
    "all": {},
    "conflicts": HAS_CONFLICT,
    "overrides": IS_OVERRIDE,
}
COUNTS = ("entries", "exits", "walkIns")
# Conflicts stay listed.
VOID: Document = {
    "$unset": dict.fromkeys(["affectsState", *(f"effect.{name}" for name in COUNTS)], "")
}
HAS_WALK_INS: Document = {"effect.walkIns": {"$exists": True}}
IS_SALE: Document = {"isSale": True}
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel([("eventId", ASCENDING), *NEWEST]),
        IndexModel(["eventId", "at"], partialFilterExpression=HAS_CONFLICT),
        IndexModel(["eventId", "effect.walkIns"], partialFilterExpression=HAS_WALK_INS),
        IndexModel(["eventId", "overrideReason"], partialFilterExpression=IS_OVERRIDE),
        IndexModel(["eventId", "isSale"], partialFilterExpression=IS_SALE),
        IndexModel(["ticketId", "affectsState"]),
        IndexModel("actorId", sparse=True),
        IndexModel("receivedAt", expireAfterSeconds=int(RETENTION.total_seconds())),
    ]
}


class MongoScanLog:
    """The MongoDB repository of scans."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._settings = database[settings.COLLECTION]

    async def get_many(self, row_ids: Collection[str]) -> Mapping[str, Scan]:
        """Return the existing rows by row ID."""
        rows = self._rows.find({"_id": {"$in": list(row_ids)}}, session=mongo.session())
        return {row["_id"]: from_document(row, Scan) async for row in rows}

    async def list_affecting(self, ticket_id: str) -> Sequence[Scan]:
        """Return the scans that a ticket's state is derived from."""
        query = {"ticketId": ticket_id, "affectsState": True}
        rows = self._rows.find(query, session=mongo.session())
        return [from_document(row, Scan) async for row in rows]

    async def insert(self, scan: Scan) -> None:
        """Append a scan."""
        await self._rows.insert_one(to_document(scan), session=mongo.session())

    async def save_effect(self, scan: Scan) -> None:
        """Update the derived effect of a stored scan."""
        change = {"$set": {"effect": msgspec.to_builtins(scan.effect)}}
        await self._rows.update_one({"_id": scan.id}, change, session=mongo.session())

    async def void(self, ticket_id: str) -> None:
        """Exclude a ticket's scans from its state and from the headcount."""
        query = {"ticketId": ticket_id, "affectsState": True}
        await self._rows.update_many(query, VOID, session=mongo.session())

    async def lock_walk_ins(self, event_id: str) -> int:
        """Return an event's walk-ins, including the guests of the box office, who have no code.

        Concurrent transactions that call this conflict.
        """
        session = mongo.session()
        await self._settings.update_one({"_id": event_id}, mongo.LOCK, upsert=True, session=session)
        stages: list[Document] = [
            {"$match": {"eventId": event_id, **HAS_WALK_INS}},
            {"$group": {"_id": None, "count": {"$sum": "$effect.walkIns"}}},
        ]
        rows = await self._rows.aggregate(stages, session=session)
        admitted = {"eventId": event_id, **IS_SALE, "effect.entries": 1}
        sold = await self._rows.count_documents(admitted, session=session)
        return sold + sum([int(row["count"]) async for row in rows])

    async def iter_by_member(self, user_id: str) -> AsyncIterator[Scan]:
        """Yield the scans that a team member made with their account."""
        async for row in self._rows.find({"actorId": user_id}):
            yield from_document(row, Scan)

    async def forget_member(self, user_id: str) -> None:
        """Remove a member's ID from scans, up to the write limit."""
        change = {"$unset": {"actorId": "", "overrideBy": ""}}
        await mongo.update_within_budget(self._rows, {"actorId": user_id}, change)


class MongoScanQueries:
    """The reports on the scan log."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._orders = database[orders.COLLECTION]

    async def headcount(self, event_id: str) -> Headcount:
        """Return an event's entries, exits, walk-ins and conflicts."""
        gates: dict[str | None, Counter[str]] = {}
        arrivals: Counter[datetime] = Counter()
        conflicts = 0
        sale_entries = 0
        for row in await self._totals_by_gate_and_interval(event_id):
            counts = {name: row[name] for name in COUNTS}
            gates.setdefault(row["_id"].get("gateId"), Counter()).update(counts)
            arrivals[row["_id"]["interval"]] += row["arrivals"]
            conflicts += row["conflicts"]
            sale_entries += row["saleEntries"]
        return Headcount(
            gates=[
                msgspec.convert({"gateId": gate_id, **counts}, GateCount)
                for gate_id, counts in gates.items()
            ],
            arrivals=sorted((+arrivals).items()),
            conflicts=conflicts,
            sale_entries=sale_entries,
        )

    async def _totals_by_gate_and_interval(self, event_id: str) -> list[Document]:
        arrivals = {"$max": ["$effect.entries", "$effect.walkIns", 0]}
        group = {
            "_id": {"gateId": "$gateId", "interval": _interval("$at")},
            **{name: {"$sum": f"$effect.{name}"} for name in COUNTS},
            "arrivals": {"$sum": arrivals},
            "saleEntries": {"$sum": {"$cond": ["$isSale", "$effect.entries", 0]}},
            "conflicts": {"$sum": {"$cond": ["$effect.conflict", 1, 0]}},
        }
        stages: list[Document] = [{"$match": {"eventId": event_id}}, {"$group": group}]
        return await (await self._rows.aggregate(stages)).to_list()

    async def page(self, event_id: str, window: Window, selection: ScanSelection) -> Sequence[Scan]:
        """Return up to ``window.limit + 1`` scans, newest first."""
        query = {"eventId": event_id, **SELECTIONS[selection]}
        rows = self._rows.find(query).sort(NEWEST).skip(window.offset).limit(window.limit + 1)
        return [from_document(row, Scan) async for row in rows]

    async def tickets(self, ticket_ids: Collection[str]) -> Mapping[str, Ticket]:
        """Return tickets by ID."""
        rows = self._orders.find({"tickets.id": {"$in": list(ticket_ids)}}, {"tickets": 1})
        return {
            ticket["id"]: msgspec.convert(ticket, Ticket)
            async for row in rows
            for ticket in row["tickets"]
            if ticket["id"] in ticket_ids
        }

    async def iter_by_holder(self, user_id: str) -> AsyncIterator[Scan]:
        """Yield the scans of a user's tickets."""
        lookup = {
            "from": COLLECTION,
            "localField": "tickets.id",
            "foreignField": "ticketId",
            "as": "scan",
        }
        stages: list[Document] = [
            {"$match": orders.held_by(user_id, {})},
            {"$unwind": "$tickets"},
            {"$match": {"$expr": {"$eq": [orders.HOLDER_ID, {"$literal": user_id}]}}},
            {"$lookup": lookup},
            {"$unwind": "$scan"},
            {"$replaceWith": "$scan"},
        ]
        async for row in await self._orders.aggregate(stages):
            yield from_document(row, Scan)


def _interval(field: str) -> Document:
    return {"$dateTrunc": {"date": field, "unit": "minute", "binSize": ARRIVAL_MINUTES}}
