"""Stores settlements. ``dueAt`` is when the payout job processes a settlement next."""

from collections.abc import AsyncIterator, Sequence
from datetime import datetime, timedelta
from functools import partial

from pymongo import ASCENDING, DESCENDING, IndexModel

from services.contracts.moderation import MeasureType, TargetType
from services.kit.http.paging import Window
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo, restrictions
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.accounting.domain.sellers import Seller
from services.ticketing.accounting.domain.settlements import PayoutHolds, Settlement
from services.ticketing.accounting.storage import sellers
from services.ticketing.core.storage.orders import BATCH, IMMEDIATELY

COLLECTION = "settlements"
CLAIM_TIMEOUT = timedelta(minutes=1)
LATEST = [("payableAt", DESCENDING), ("_id", DESCENDING)]
HELD_EVENTS: Document = {
    "isActive": True,
    "targetType": TargetType.EVENT,
    "measures": MeasureType.HOLD_PAYOUTS,
}
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel([("sellerId", ASCENDING), *LATEST]),
        IndexModel("state"),
        IndexModel(LATEST),
        IndexModel("dueAt", partialFilterExpression={"dueAt": {"$exists": True}}),
    ]
}


class MongoSettlements:
    """The MongoDB repository of settlements."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._clock = clock
        self._rows = database[COLLECTION]
        self._sellers = database[sellers.COLLECTION]
        self._restrictions = database[restrictions.COLLECTION]
        self.poller = Poller(partial(mongo.next_due, self._rows, {}))

    async def get(self, event_id: str) -> Settlement | None:
        """Return an event's settlement, or None."""
        row = await self._rows.find_one({"_id": event_id}, session=mongo.session())
        return None if row is None else from_document(row, Settlement)

    async def save(self, settlement: Settlement) -> None:
        """Store a new settlement, or one that was read in the same transaction."""
        update = merge_update(settlement, {**to_document(settlement), "state": settlement.state})
        query = {"_id": settlement.id}
        await self._rows.update_one(query, update, upsert=True, session=mongo.session())

    async def schedule(self, event_id: str, at: datetime | None) -> None:
        """Set when a settlement is processed next. None means not until it is woken."""
        change = {"$set": {"dueAt": at}} if at else {"$unset": {"dueAt": ""}}
        await self._rows.update_one({"_id": event_id}, change, session=mongo.session())

    async def wake(self, event_id: str, at: datetime | None = None) -> None:
        """Process a settlement immediately, or no later than `at`."""
        await self._wake({"_id": event_id}, at or IMMEDIATELY)

    async def keep_payout_date(self, event_id: str, announced_end: datetime) -> None:
        """Pay an event's settlement, if it has one, no earlier than if it had ended then."""
        change = {"$max": {"announcedEnd": announced_end}}
        await self._rows.update_one({"_id": event_id}, change, session=mongo.session())

    async def wake_blocked(self, seller_id: str) -> None:
        """Process the settlements that are waiting for a seller's payout account."""
        await self._wake({"sellerId": seller_id, "isBlocked": True}, IMMEDIATELY)

    async def wake_unpaid(self, seller_id: str) -> None:
        """Process a seller's settlements that are waiting for a payout."""
        await self._wake({"sellerId": seller_id, "state": {"$ne": "sent"}}, IMMEDIATELY)

    async def wake_due(self, seller_id: str) -> None:
        """Process a seller's unpaid settlements whose payout date has passed."""
        await self._wake({"sellerId": seller_id, "state": {"$in": ["due", "failed"]}}, IMMEDIATELY)

    async def _wake(self, query: Document, at: datetime) -> None:
        await self._rows.update_many(query, {"$min": {"dueAt": at}}, session=mongo.session())
        mongo.after_commit(partial(self.poller.wake, at))

    async def holds(self) -> PayoutHolds:
        """Read the payout holds from the database, in the current transaction."""
        session = mongo.session()
        event_ids = await self._restrictions.distinct("targetId", HELD_EVENTS, session=session)
        now = self._clock()
        query = {"$or": [{"hasPayoutHold": True}, sellers.paused(now)]}
        rows = self._sellers.find(query, {"hasPayoutHold": 1, "pause": 1}, session=session)
        stopped = [from_document(row, Seller) async for row in rows]
        return PayoutHolds(
            event_ids=frozenset(event_ids),
            seller_ids=frozenset(seller.id for seller in stopped if seller.has_payout_hold),
            pauses={item.id: item.pause for item in stopped if item.pause and item.is_paused(now)},
        )

    async def claim_due(self, now: datetime) -> Settlement | None:
        """Claim a settlement for processing. Other workers skip it until the claim expires."""
        row = await mongo.claim_due(self._rows, {}, now, until=now + CLAIM_TIMEOUT)
        return None if row is None else from_document(row, Settlement)

    async def list_by_seller(self, seller_id: str, window: Window) -> Sequence[Settlement]:
        """Return up to one more than a page of a seller's settlements, latest due date first."""
        rows = self._rows.find({"sellerId": seller_id}).sort(LATEST).skip(window.offset)
        return [from_document(row, Settlement) async for row in rows.limit(window.limit + 1)]

    async def has_transfer(self, seller_id: str, since: datetime) -> bool:
        """Return whether money was sent to a seller's connected account after a time."""
        transfer = {"state": "sent", "destination": {"$gt": ""}, "createdAt": {"$gt": since}}
        query = {"sellerId": seller_id, "payouts": {"$elemMatch": transfer}}
        return await self._rows.find_one(query, {"_id": 1}) is not None

    async def has_unpaid(self, seller_id: str) -> bool:
        """Return whether a seller has a settlement that is waiting for a payout."""
        query = {"sellerId": seller_id, "state": {"$ne": "sent"}}
        return await self._rows.find_one(query, {"_id": 1}) is not None

    def iter_by_seller(self, seller_id: str) -> AsyncIterator[Settlement]:
        """Return a seller's settlements, latest due date first."""
        return self._iter({"sellerId": seller_id})

    def iter_unpaid(self) -> AsyncIterator[Settlement]:
        """Return the settlements that are due and not paid, latest due date first."""
        return self._iter({"state": {"$in": ["due", "sending", "failed", "unknown"]}})

    def iter_open(self) -> AsyncIterator[Settlement]:
        """Return the settlements that can still have a payout."""
        return self._iter({"$or": [{"state": {"$ne": "sent"}}, {"totals.held": {"$gt": 0}}]})

    async def _iter(self, query: Document) -> AsyncIterator[Settlement]:
        async for row in self._rows.find(query).sort(LATEST).batch_size(BATCH):
            yield from_document(row, Settlement)


def on_hold(holds: PayoutHolds) -> Document:
    """Return the filter for the settlements whose next payout is prevented by a hold."""
    return {
        "state": {"$in": ["accruing", "due", "failed"]},
        "$or": [
            {"_id": {"$in": list(holds.event_ids)}},
            {"sellerId": {"$in": [*holds.seller_ids, *holds.pauses]}},
        ],
    }
