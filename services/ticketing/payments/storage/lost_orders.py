"""Stores the orders that a restore lost, and their ledger entries."""

from collections.abc import AsyncIterator
from datetime import datetime, timedelta
from functools import partial

from pymongo import IndexModel

from services.kit.runtime.clock import utc_now
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Mongo
from services.ticketing.core.storage import ledger
from services.ticketing.payments.domain import LostOrder

COLLECTION = "lost_orders"
# A failed call to the provider is retried, and a delayed payment is polled, after this time.
CLAIM_TIMEOUT = timedelta(minutes=5)
BATCH = 250
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel("payment.id"),
        IndexModel("dueAt", partialFilterExpression={"dueAt": {"$exists": True}}),
    ]
}


class MongoLostOrders:
    """The MongoDB repository of lost orders."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._ledger = database[ledger.COLLECTION]
        self.is_empty = False
        self.poller = Poller(partial(mongo.next_due, self._rows, {}))

    async def prepare(self) -> None:
        """Check once for lost orders. Only a recovery adds any, and no service runs during it."""
        self.is_empty = await self._rows.find_one() is None

    async def find(self, order_id: str, payment_id: str = "") -> LostOrder | None:
        """Return a lost order by its ID or, if that is empty, by its PaymentIntent ID."""
        if self.is_empty:
            return None
        query = {"_id": order_id} if order_id else {"payment.id": payment_id}
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, LostOrder)

    async def add(self, lost_order: LostOrder) -> None:
        """Store a lost order that has no payment state yet, unless it is already stored."""
        self.is_empty = False
        change = {"$setOnInsert": to_document(lost_order)}
        await self._rows.update_one({"_id": lost_order.id}, change, upsert=True)

    async def save(self, before: LostOrder, after: LostOrder) -> None:
        """Store a lost order's next version and its ledger entry, in the caller's transaction."""
        now = utc_now()
        due = {"$set": {"dueAt": now if after.is_due else "$$REMOVE"}}
        update = [due, *merge_update(after, to_document(after))]
        await self._rows.update_one({"_id": after.id}, update, session=mongo.session())
        if amount := after.payment.balance - before.payment.balance:
            # The entry has no `at`, because the sales monitor expects an event for such entries.
            entry = {
                "_id": f"lost:{after.id}:{after.version}",
                "currency": after.currency,
                "moved": {"provider": amount, "buyers": -amount},
                "recordedAt": now,
            }
            await mongo.insert(self._ledger, [entry])
        mongo.after_commit(self.poller.wake)

    async def try_mark_announced(self, order_id: str) -> bool:
        """Record that an order's refund is announced. Return False if it already was."""
        change = {"$set": {"isAnnounced": True}}
        result = await self._rows.update_one({"_id": order_id}, change, session=mongo.session())
        return result.modified_count > 0

    async def claim_due(self, now: datetime) -> LostOrder | None:
        """Claim a lost order that is due. Other workers skip it until the claim expires."""
        row = await mongo.claim_due(self._rows, {}, now, until=now + CLAIM_TIMEOUT)
        return None if row is None else from_document(row, LostOrder)

    async def count_listed(self) -> int:
        """Count the payments that are neither refunded nor approved for a refund."""
        rows = self._rows.find({"isRefundApproved": False}).batch_size(BATCH)
        return sum([from_document(row, LostOrder).state == "listed" async for row in rows])

    async def iter_all(self) -> AsyncIterator[LostOrder]:
        """Return all lost orders, sorted by ID."""
        async for row in self._rows.find().sort("_id").batch_size(BATCH):
            yield from_document(row, LostOrder)
