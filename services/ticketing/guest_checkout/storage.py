"""Stores the confirmations of guest buyers, and queries their orders.

``guestBuyer.eraseAt`` is when the retention job next considers erasing an order's buyer.
"""

from collections.abc import Collection, Sequence
from datetime import datetime

from pymongo import IndexModel, ReturnDocument

from services.kit.http.paging import Window
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.replica import USERS_COLLECTION
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.storage import orders
from services.ticketing.guest_checkout.domain import DAY, Confirmation

CONFIRMATIONS = "guest_confirmations"
SEND_TIMES = "guest_code_limits"
HAS_EMAIL: Document = {"guestBuyer.email": {"$exists": True}}
HAS_MAILBOX: Document = {"mailboxId": {"$exists": True}}
UNSCHEDULED: Document = {**HAS_EMAIL, "guestBuyer.eraseAt": None}
# Anyone can type an address, so its owner sees such an order only if it was paid.
PAID_OR_CONFIRMED: Document = {
    "$or": [{"guestBuyer.isUnconfirmed": None}, {"payment.received": {"$gt": 0}}]
}
INDEXES: mongo.Indexes = {
    USERS_COLLECTION: [IndexModel("mailboxId", sparse=True)],
    CONFIRMATIONS: [IndexModel("expiresAt", expireAfterSeconds=0)],
    SEND_TIMES: [IndexModel("expiresAt", expireAfterSeconds=0)],
    orders.COLLECTION: [
        IndexModel("guestBuyer.email", partialFilterExpression=HAS_EMAIL),
        IndexModel("guestBuyer.eraseAt", sparse=True),
        IndexModel(orders.BY_MAILBOX, partialFilterExpression=HAS_MAILBOX),
    ],
}


class MongoConfirmations:
    """The pending confirmations, and the times at which codes were sent."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[CONFIRMATIONS]
        self._send_times = database[SEND_TIMES]

    async def get(self, confirmation_id: str) -> Confirmation | None:
        """Return a confirmation, or None."""
        row = await self._rows.find_one({"_id": confirmation_id})
        return None if row is None else from_document(row, Confirmation)

    async def insert(self, confirmation: Confirmation) -> None:
        """Store a new confirmation in the caller's transaction."""
        await mongo.insert(self._rows, [to_document(confirmation)])

    async def take_attempt(self, confirmation_id: str, now: datetime) -> Confirmation | None:
        """Count an attempt atomically. Return None if the code has expired or none is left."""
        row = await self._rows.find_one_and_update(
            {"_id": confirmation_id, "expiresAt": {"$gt": now}, "attemptsLeft": {"$gt": 0}},
            {"$inc": {"attemptsLeft": -1}},
            return_document=ReturnDocument.AFTER,
        )
        return None if row is None else from_document(row, Confirmation)

    async def mark_used(self, confirmation_id: str, now: datetime, until: datetime) -> bool:
        """Restore the attempt, and expire the code by `until`. Return True for the first use."""
        change = {"$min": {"usedAt": now, "expiresAt": until}, "$inc": {"attemptsLeft": 1}}
        before = await self._rows.find_one_and_update({"_id": confirmation_id}, change)
        return before is not None and "usedAt" not in before

    async def unconfirmed_count(self, hour: datetime) -> int:
        """Return how many of the codes that were requested in a clock hour have not been used."""
        row = await self._send_times.find_one(_hour_filter(hour))
        return int(row["count"]) if row else 0

    async def add_unconfirmed(self, hour: datetime, change: int) -> None:
        """Change the number of unused codes of a clock hour, outside any transaction."""
        update = {"$inc": {"count": change}, "$set": {"expiresAt": hour + DAY}}
        await self._send_times.update_one(_hour_filter(hour), update, upsert=True)

    async def sent_since(self, key: str, since: datetime) -> Sequence[datetime]:
        """Return when codes were counted under a rate limit key, newest first."""
        row = await self._send_times.find_one({"_id": key}, session=mongo.session())
        return [time for time in row["times"] if time > since] if row else []

    async def set_sent(self, key: str, times: Sequence[datetime]) -> None:
        """Replace the times of a rate limit key. Concurrent transactions for one key conflict."""
        change = {"$set": {"times": list(times), "expiresAt": times[0] + DAY}}
        await self._send_times.update_one(
            {"_id": key}, change, upsert=True, session=mongo.session()
        )


def _hour_filter(hour: datetime) -> Document:
    return {"_id": f"unconfirmed:{hour:%Y-%m-%dT%H}"}


class MongoGuestBuyerOrders:
    """Queries and bulk updates on the orders of guest buyers."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[orders.COLLECTION]

    async def list_by_email(self, email: str, window: Window) -> Sequence[Order]:
        """Return up to one more than a page of the orders of an exact address, newest first."""
        rows = self._rows.find({"guestBuyer.email": email, **PAID_OR_CONFIRMED}).sort(orders.NEWEST)
        page = rows.skip(window.offset).limit(window.limit + 1)
        return [from_document(row, Order) async for row in page]

    async def claimable_ids(self, email: str, limit: int) -> Sequence[str]:
        """Return the IDs of a confirmed or approved address's orders that await no payment."""
        is_approved = {"guestBuyer.lockedUntil": None, "payment.received": {"$gt": 0}}
        query = {
            "guestBuyer.email": email,
            "$or": [{"guestBuyer.isUnconfirmed": None}, is_approved],
        }
        return await self._ids({**query, "status": {"$ne": "PENDING"}}, limit)

    async def event_ids_with_personal_data(self) -> Collection[str]:
        """Return the events whose orders have a mailbox ID, or an address without an erase time."""
        with_mailbox = await self._rows.distinct("eventId", HAS_MAILBOX)
        return {*with_mailbox, *await self._rows.distinct("eventId", UNSCHEDULED)}

    async def schedule_erasure(self, ended_event_ids: Collection[str], at: datetime) -> None:
        """Set the missing erase times of these events' orders, and of orders that stayed unpaid."""
        reasons = [
            {"eventId": {"$in": list(ended_event_ids)}},
            {"tickets.status": "PAYMENT_FAILED"},
        ]
        change = {"$set": {"guestBuyer.eraseAt": at}}
        await self._rows.update_many({**UNSCHEDULED, "$or": reasons}, change)

    async def unschedule_erasure(self, order_id: str) -> None:
        """Remove an order's erase time."""
        change = {"$unset": {"guestBuyer.eraseAt": ""}}
        await self._rows.update_one({"_id": order_id}, change, session=mongo.session())

    async def remove_mailbox_ids(self, ended_event_ids: Collection[str]) -> None:
        """Remove the mailbox ID from the orders of these events."""
        query = {**HAS_MAILBOX, "eventId": {"$in": list(ended_event_ids)}}
        await self._rows.update_many(query, {"$unset": {"mailboxId": ""}})

    async def due_ids(self, now: datetime) -> Sequence[str]:
        """Return a batch of IDs of the orders whose erase time has come."""
        return await self._ids({"guestBuyer.eraseAt": {"$lte": now}}, orders.BATCH)

    async def _ids(self, query: Document, limit: int) -> Sequence[str]:
        return [row["_id"] async for row in self._rows.find(query, {"_id": 1}).limit(limit)]
