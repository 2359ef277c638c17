"""Numbers the changes to an event's orders, so that devices can read them as deltas (ADR 75).

Writers of orders know nothing about the feed. Instead, a sync finds the orders whose version has
changed (ADR 117), and stamps them with the event's next position. A transaction increments the
position and stamps the orders together, so positions are committed in order.
"""

import asyncio
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import partial

from pymongo import IndexModel, ReturnDocument

from services.kit.storage import mongo
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.storage import orders
from services.ticketing.core.storage.order_changes import STORED_VERSION, ProcessedVersion
from services.ticketing.door.domain.reports import FeedPage

POSITIONS = "door_feeds"
PAGE_SIZE = 2_000
STAMP_SIZE = 250
# The pause between two searches for changes, as a multiple of the duration of a search.
PAUSE_FACTOR = 4
MAX_PAUSE_SECONDS = 2.0
IS_STAMPED: Document = {"feed.position": {"$exists": True}}
STAMPED = ProcessedVersion("feed.version")
INDEXES: Indexes = {
    orders.COLLECTION: [
        IndexModel(["eventId", "feed.position"], partialFilterExpression=IS_STAMPED),
        STAMPED.index,
    ]
}

# Release 0.2.0 finds changes by this hash. It stamps an order again if the hash is missing.
_HASH: Document = {"$toHashedIndexKey": {"version": "$version", "tickets": "$tickets"}}
_HAS_REDEMPTION: Document = {"$size": {"$ifNull": ["$$this.addOns.redemptions", []]}}
_IS_NOTABLE: Document = {
    "$or": [
        "$feed.isNotable",
        "$validUntil",
        "$table",
        {"$ne": [{"$setUnion": "$tickets.status"}, ["ACTIVE"]]},
        {"$anyElementTrue": ["$tickets.generation"]},
        {"$anyElementTrue": [{"$map": {"input": "$tickets", "in": _HAS_REDEMPTION}}]},
    ]
}


@dataclass
class _Search:
    """The latest search for changes of one event, which concurrent syncs share."""

    lock: asyncio.Lock = field(default_factory=asyncio.Lock)
    started_at: float = float("-inf")
    next_at: float = 0.0
    has_more: bool = False


class MongoFeed:
    """The changes to each event's confirmed orders."""

    def __init__(self, database: Mongo) -> None:
        self._database = database
        self._orders = database[orders.COLLECTION]
        self._positions = database[POSITIONS]
        self._searches: dict[str, _Search] = {}

    async def head(self, event_id: str) -> int:
        """Return the latest position in an event's feed."""
        row = await self._positions.find_one({"_id": event_id}, session=mongo.session())
        return 0 if row is None else int(row["position"])

    async def read(self, event_id: str, position: int) -> FeedPage:
        """Return the next changes after a position.

        The pages up to the last one include every change that was committed before the call.
        """
        has_unstamped = await self._catch_up(event_id)
        query: Document = {"eventId": event_id, "feed.position": {"$gt": position}}

        async def read_page() -> FeedPage:
            head = await self.head(event_id)
            session = mongo.session()
            # A page ends with a whole stamp, because the orders of a stamp share their position.
            last = await self._orders.find_one(
                query, {"feed": 1}, sort=[("feed.position", 1)], skip=PAGE_SIZE, session=session
            )
            end = head if last is None else last["feed"]["position"]
            in_page = {**query, "feed.position": {"$gt": position, "$lte": end}}
            rows = self._orders.find(in_page, session=session).batch_size(orders.BATCH)
            plain: list[Order] = []
            notable: list[Order] = []
            async for row in rows:
                (notable if row["feed"]["isNotable"] else plain).append(from_document(row, Order))
            return FeedPage(
                plain_orders=plain,
                notable_orders=notable,
                position=end,
                has_more=has_unstamped or end < head,
            )

        return await self._database.snapshot(read_page)

    async def _catch_up(self, event_id: str) -> bool:
        """Stamp the orders that changed before this call. Return whether some remain."""
        requested_at = time.monotonic()
        self._searches = {
            key: search
            for key, search in self._searches.items()
            if search.lock.locked() or search.next_at > requested_at
        }
        search = self._searches.setdefault(event_id, _Search())
        async with search.lock:
            if search.started_at < requested_at:
                await asyncio.sleep(search.next_at - time.monotonic())
                started_at = time.monotonic()
                order_ids = await self._find_changed(event_id)
                pause = min((time.monotonic() - started_at) * PAUSE_FACTOR, MAX_PAUSE_SECONDS)
                for start in range(0, len(order_ids), STAMP_SIZE):
                    stamp = partial(self._stamp, event_id, order_ids[start : start + STAMP_SIZE])
                    await self._database.transaction(stamp)
                search.started_at = started_at
                search.has_more = len(order_ids) == PAGE_SIZE
                search.next_at = 0.0 if search.has_more else time.monotonic() + pause
            return search.has_more

    async def _find_changed(self, event_id: str) -> list[str]:
        query = {"$or": await STAMPED.changed(self._orders, [event_id])}
        rows = self._orders.find(query, {"_id": 1}, hint=STAMPED.keys)
        return [row["_id"] async for row in rows.limit(PAGE_SIZE)]

    async def _stamp(self, event_id: str, order_ids: Sequence[str]) -> None:
        counter = await self._positions.find_one_and_update(
            {"_id": event_id},
            {"$inc": {"position": 1}},
            upsert=True,
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        position = counter["position"] if counter else 0
        stamp = {"position": position, "hash": _HASH, "isNotable": _IS_NOTABLE}
        # Another pod may have stamped an order since the search. Unpaid tickets have no code.
        was_paid = {"$not": {"$in": ["PAYMENT_FAILED", "$tickets.status"]}}
        needs_stamp = {"$and": [was_paid, {"$ne": ["$feed.hash", _HASH]}]}
        update = [
            {"$set": {"feed": {"$cond": [needs_stamp, stamp, "$feed"]}}},
            {"$set": {"feed.version": STORED_VERSION}},
        ]
        query = {"_id": {"$in": list(order_ids)}}
        await self._orders.update_many(query, update, session=mongo.session())
