"""Keeps running totals of each event's orders, and the terms of the name search (ADR 117).

An order's ``summary`` field records what the order has added to the totals. A job updates the
summaries and the totals in one transaction. A read adds the orders that the job has not reached,
so its result is exact whether or not the job runs.
"""

import asyncio
from collections import Counter, defaultdict
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from functools import partial
from zoneinfo import ZoneInfo

from pymongo import ASCENDING, IndexModel, UpdateOne

from services.contracts.messages import DELETED_USER_ID
from services.kit.storage import mongo
from services.kit.storage.documents import from_document
from services.kit.storage.leases import Lease
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.replica import USERS_COLLECTION, MongoReplica
from services.ticketing.core.domain.events import User, venue_zone
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.storage import orders
from services.ticketing.core.storage.events import MongoEvents
from services.ticketing.core.storage.order_changes import (
    OUTDATED_FIELDS,
    SETTLED,
    ChangedEvents,
    ProcessedVersion,
)
from services.ticketing.reports.domain import names
from services.ticketing.reports.domain.totals import FIGURES, Kind, Totals, totals_of

COLLECTION = "sales_totals"
# The job lets changes accumulate for this long, because batches are cheaper.
DELAY_SECONDS = 5.0
BATCH = 100
ERASURE_CHECK_SECONDS = 60.0
SUMMARIZED = ProcessedVersion("summary.version", other_keys=["summary.zone"])
BY_TERM = [("eventId", ASCENDING), ("summary.search.terms", ASCENDING)]
HAS_TERMS: Document = {"summary.search": {"$exists": True}}
# Only the few orders that were erased in part stay in this index.
PARTLY_ERASED: Document = {
    **HAS_TERMS,
    "$or": [{"userId": DELETED_USER_ID}, {"tickets.attendeeName": ""}],
}
BY_ERASURES = [("summary.erasures", ASCENDING)]
INDEXES: mongo.Indexes = {
    COLLECTION: [IndexModel(["eventId", "kind", "key"], unique=True)],
    orders.COLLECTION: [
        SUMMARIZED.index,
        IndexModel(BY_TERM, partialFilterExpression=HAS_TERMS),
        IndexModel(BY_ERASURES, partialFilterExpression=PARTLY_ERASED),
    ],
}
_OUTDATE: Document = {"$unset": dict.fromkeys(OUTDATED_FIELDS, "")}
_UTC = ZoneInfo("UTC")


class MongoSummaries:
    """The summaries of orders, and their totals.

    Args:
        database: the ticketing database.
        changed_events: the events that the job visits next.
    """

    def __init__(self, database: Mongo, changed_events: ChangedEvents) -> None:
        self._database = database
        self._orders = database[orders.COLLECTION]
        self._totals = database[COLLECTION]
        self._events = MongoEvents(database)
        self._users = MongoReplica(database, USERS_COLLECTION, User)
        self._changed_events = changed_events

    async def totals(
        self,
        event_ids: Collection[str],
        *kinds: Kind,
        zone: ZoneInfo | None = None,
        keys: tuple[str, str] = ("", "\uffff"),
    ) -> Totals:
        """Return the current totals of events, sorted by key and without empty ones.

        Args:
            event_ids: the events to add up.
            kinds: the kinds of totals to return.
            zone: the event's time zone, which only `Kind.LOCAL_DAY` needs.
            keys: the first and the last key to return.
        """
        first, last = keys
        query = {
            "eventId": {"$in": list(event_ids)},
            "kind": {"$in": kinds},
            "key": {"$gte": first, "$lte": last},
        }
        sums = {name: {"$sum": f"${name}"} for name in FIGURES}
        stages: list[Document] = [{"$match": query}, {"$group": {"_id": ["$kind", "$key"], **sums}}]

        async def read() -> Totals:
            totals: Totals = defaultdict(Counter)
            async for row in await self._totals.aggregate(stages, session=mongo.session()):
                kind, key = row.pop("_id")
                totals[kind, key].update(row)
            async for rows in self.changed_batches(event_ids, zone):
                for row in rows:
                    _add_change(totals, row, totals_of(from_document(row, Order), zone or _UTC))
            return totals

        selected: Totals = defaultdict(Counter)
        for (kind, key), figures in sorted((await self._database.snapshot(read)).items()):
            if kind in kinds and first <= key <= last and any(figures.values()):
                selected[kind, key] = figures
        return selected

    async def changed_batches(
        self, event_ids: Collection[str], zone: ZoneInfo | None = None
    ) -> AsyncIterator[list[Document]]:
        """Yield the orders whose summary is missing or outdated, and schedule their update."""
        query = {"$or": await self._changed(event_ids, zone)}
        cursor = self._orders.find(query, hint=SUMMARIZED.keys, session=mongo.session())
        async with cursor.batch_size(orders.BATCH):
            while rows := await cursor.to_list(orders.BATCH):
                for row in rows:
                    self._changed_events.add(row["eventId"])
                yield rows

    async def changed_ids(self, event_ids: Collection[str], limit: int) -> list[str]:
        """Return the IDs of some of the orders of `changed_batches`, and schedule their update."""
        query = {"$or": await self._changed(event_ids, None)}
        cursor = self._orders.find(query, ["eventId"], hint=SUMMARIZED.keys, limit=limit)
        rows = await cursor.to_list()
        for row in rows:
            self._changed_events.add(row["eventId"])
        return [row["_id"] for row in rows]

    async def _changed(self, event_ids: Collection[str], zone: ZoneInfo | None) -> list[Document]:
        branches = await SUMMARIZED.changed(self._orders, event_ids)
        if zone is not None:
            in_other_zone = {"summary.zone": {"$ne": zone.key}}
            branches.append({"eventId": {"$in": list(event_ids)}, **SETTLED, **in_other_zone})
        return branches

    async def users_of(self, batch: Sequence[Order]) -> Mapping[str, User]:
        """Return the payers and ticket holders of orders by ID."""
        return await self._users.get_many(list(set().union(*map(names.user_ids_of, batch))))

    async def run(self) -> None:
        """Update the summaries of changed events until cancelled. Events take turns by batch."""
        while True:
            await self._changed_events.wait()
            await asyncio.sleep(DELAY_SECONDS)
            event_ids = self._changed_events.take()
            while event_ids:
                event_ids = [key for key in event_ids if await self.update_batch(key)]

    async def update_batch(self, event_id: str) -> bool:
        """Update a batch of an event's summaries. Return True if the next batch can follow."""
        # The lease only avoids write conflicts between pods. The transaction prevents errors.
        lease = Lease(self._database, f"summaries:{event_id}")
        if not await lease.claim():
            self._changed_events.add(event_id)
            return False
        try:
            has_more = await self._database.transaction(partial(self._update_batch, event_id))
        finally:
            await lease.release()
        if not has_more:
            await self.changed_ids([event_id], 1)
        return has_more

    async def _update_batch(self, event_id: str) -> bool:
        session = mongo.session()
        zone = venue_zone(await self._events.get(event_id))
        # The bookkeeping job is about to write the orders in its queue, which would conflict.
        branches = [{**branch, "bookAt": None} for branch in await self._changed([event_id], zone)]
        cursor = self._orders.find({"$or": branches}, hint=SUMMARIZED.keys, session=session)
        rows = await cursor.limit(BATCH).to_list()
        batch = [from_document(row, Order) for row in rows]
        users = await self.users_of(batch)
        changes: Totals = defaultdict(Counter)
        summaries = []
        for row, order in zip(rows, batch, strict=True):
            totals = totals_of(order, zone)
            _add_change(changes, row, totals)
            summary = {"version": row.get("version", 0), "zone": zone.key}
            summary["totals"] = [[*key, figures] for key, figures in totals.items() if figures]
            summary |= _search_fields(order, users)
            summaries.append(UpdateOne({"_id": order.id}, {"$set": {"summary": summary}}))
        increments = [
            UpdateOne(
                {"eventId": event_id, "kind": kind, "key": key}, {"$inc": figures}, upsert=True
            )
            for (kind, key), figures in changes.items()
            if any(figures.values())
        ]
        if summaries:
            await self._orders.bulk_write(summaries, session=session)
        if increments:
            await self._totals.bulk_write(increments, session=session)
        return len(rows) == BATCH

    async def apply_profile(self, user_id: str, user: User) -> None:
        """Outdate the summaries that lack a user's current names. This is idempotent."""
        lacks_names = {**HAS_TERMS, "summary.search.profiles": {"$ne": _profile(user_id, user)}}
        branches = [{name: user_id, **lacks_names} for name in ("userId", "tickets.holderId")]
        await self._orders.update_many({"$or": branches}, _OUTDATE, session=mongo.session())

    async def run_erasure_check(self) -> None:
        """Run `apply_old_erasures` every minute, until cancelled."""
        while True:
            await self.apply_old_erasures()
            await asyncio.sleep(ERASURE_CHECK_SECONDS)

    async def apply_old_erasures(self) -> None:
        """Remove the names that release 0.2.0 has erased from summaries and door devices.

        That release neither knows the summary nor increments the version when it erases an account.
        """
        blank_names = {
            "$filter": {"input": "$tickets.attendeeName", "cond": {"$eq": ["$$this", ""]}}
        }
        is_payer_erased = {"$toInt": {"$eq": ["$userId", DELETED_USER_ID]}}
        erasures = {"$add": [{"$size": blank_names}, is_payer_erased]}
        query = {**PARTLY_ERASED, "$expr": {"$ne": ["$summary.erasures", erasures]}}
        change = {**_OUTDATE, "$inc": {"version": 1}}
        await self._orders.update_many(query, change, hint=BY_ERASURES)


def _add_change(sums: Totals, row: Document, totals: Totals) -> None:
    """Add an order's current totals to `sums`, and subtract those in its stored summary."""
    for kind, key, figures in row.get("summary", {}).get("totals", ()):
        sums[kind, key].subtract(figures)
    for kind_and_key, figures in totals.items():
        sums[kind_and_key].update(figures)


def _search_fields(order: Order, users: Mapping[str, User]) -> Document:
    positions_by_name = names.names_of(order, users)
    if not positions_by_name or order.is_cart:
        return {}
    search = {
        "names": [
            {"text": text, "positions": sorted(positions)}
            for text, positions in positions_by_name.items()
        ],
        "terms": names.terms_of(positions_by_name),
        "profiles": [_profile(key, users[key]) for key in names.user_ids_of(order) if key in users],
    }
    blank_names = sum(not ticket.attendee_name for ticket in order.tickets)
    return {"search": search, "erasures": blank_names + (order.user_id == DELETED_USER_ID)}


def _profile(user_id: str, user: User) -> str:
    return f"{user_id}\n{user.name}\n{user.username}"
