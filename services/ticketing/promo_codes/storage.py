"""Stores promo codes, and the failed guesses of each client.

``dueAt`` is when a background job must check whether to release a code's reserved tickets.
"""

import hashlib
import re
from collections.abc import AsyncIterator, Callable, Sequence
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import NamedTuple

from pymongo import ASCENDING, DESCENDING, IndexModel, UpdateMany

from services.kit.http.paging import Window
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.storage import orders
from services.ticketing.promo_codes.domain import TEXT, PromoCode, Usage

COLLECTION = "promo_codes"
FAILED_GUESSES = "promo_code_guesses"
IMMEDIATELY = datetime(1970, 1, 1, tzinfo=UTC)
# Decoding a cursor batch blocks the event loop, and the default batch can be 16 MB.
BATCH = 250
NEWEST = [("createdAt", DESCENDING), ("_id", DESCENDING)]
HAS_USE_LEFT: Document = {
    "$or": [{"rules.maxUses": None}, {"$expr": {"$lt": [{"$sum": "$uses"}, "$rules.maxUses"]}}]
}
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel(["eventId", "text"], unique=True),
        IndexModel([("eventId", ASCENDING), *NEWEST]),
        IndexModel("allotmentId", sparse=True),
        IndexModel("organizationId", sparse=True),
        IndexModel("dueAt", partialFilterExpression={"dueAt": {"$exists": True}}),
    ],
    FAILED_GUESSES: [IndexModel("expiresAt", expireAfterSeconds=0)],
}


class Period(NamedTuple):
    """When a code can be used. None is an open end."""

    starts_at: datetime | None
    ends_at: datetime | None


class MongoPromoCodes:
    """The MongoDB repository of promo codes. An `event_id` can also be a standing scope's key."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._orders = database[orders.COLLECTION]
        self.release_poller = Poller(partial(mongo.next_due, self._rows, {}))

    async def get(self, code_id: str) -> PromoCode | None:
        """Return a code, or None."""
        return await self._find({"_id": code_id})

    async def find(self, event_id: str, text: str) -> PromoCode | None:
        """Return an event's code with this normalized text, or None."""
        return await self._find({"eventId": event_id, "text": text})

    async def find_first(self, scope_keys: Sequence[str], text: str) -> PromoCode | None:
        """Return the code with this normalized text from the first scope that has one."""
        rows = self._rows.find({"eventId": {"$in": list(scope_keys)}, "text": text})
        codes = [from_document(row, PromoCode) async for row in rows]
        return min(codes, key=lambda code: scope_keys.index(code.event_id), default=None)

    async def _find(self, query: Document) -> PromoCode | None:
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, PromoCode)

    async def list_by_event(
        self, event_id: str, prefix: str, window: Window
    ) -> Sequence[PromoCode]:
        """Return a page of the event's codes that start with a prefix, newest first."""
        rows = self._rows.find(_with_prefix(event_id, prefix)).sort(NEWEST).skip(window.offset)
        return [from_document(row, PromoCode) async for row in rows.limit(window.limit)]

    async def count(self, event_id: str, prefix: str = "") -> int:
        """Count the event's codes that start with a prefix."""
        query = _with_prefix(event_id, prefix)
        return await self._rows.count_documents(query, session=mongo.session())

    async def iter_by_event(self, event_id: str, batch_id: str | None) -> AsyncIterator[PromoCode]:
        """Iterate over an event's codes, or over those of one batch, newest first."""
        query = {"eventId": event_id, **({"batchId": batch_id} if batch_id else {})}
        rows = self._rows.find(query, session=mongo.session()).sort(NEWEST)
        async for row in rows.batch_size(BATCH):
            yield from_document(row, PromoCode)

    async def list_not_generated(self, event_id: str) -> Sequence[PromoCode]:
        """Return an event's codes that belong to no batch, oldest first."""
        rows = self._rows.find({"eventId": event_id, "batchId": None}, session=mongo.session())
        rows = rows.sort(["createdAt", "_id"]).batch_size(BATCH)
        return [from_document(row, PromoCode) async for row in rows]

    async def iter_standing(self, organization_id: str) -> AsyncIterator[PromoCode]:
        """Iterate over the codes of an organization and of its series."""
        async for row in self._rows.find({"organizationId": organization_id}).batch_size(BATCH):
            yield from_document(row, PromoCode)

    async def delete_standing(self, organization_id: str) -> int:
        """Delete an organization's standing codes up to the write limit. Return their number."""
        return await mongo.delete_within_budget(self._rows, {"organizationId": organization_id})

    async def list_orders_of_other_events(self, code_id: str, order: Order) -> Sequence[Order]:
        """Return the orders with a code that an order's buyer or mailbox has for other events."""
        buyers = [{"userId": order.user_id}]
        if order.mailbox_id:
            buyers.append({"mailboxId": order.mailbox_id})
        query = {
            "$or": buyers,
            "code.id": code_id,
            "eventId": {"$ne": order.event_id},
            "status": {"$ne": "CANCELLED"},
        }
        rows = self._orders.find(query, session=mongo.session())
        return [from_document(row, Order) async for row in rows]

    async def insert_many(self, codes: Sequence[PromoCode]) -> None:
        """Store new codes that reserve no tickets."""
        await mongo.insert(self._rows, [to_document(code) for code in codes])

    async def save(self, code: PromoCode, *, recheck_at: datetime = IMMEDIATELY) -> None:
        """Store a code that is new or was read in the same transaction.

        `recheck_at` is when the reserved tickets are due for release if the code is used up.
        """
        document = to_document(code)
        due_at = recheck_at if code.is_used_up else code.rules.ends_at
        if code.allotment_id and due_at:
            document["dueAt"] = due_at
            mongo.after_commit(partial(self.release_poller.wake, due_at))
        update = [{"$unset": "dueAt"}, *merge_update(code, document)]
        await self._rows.update_one({"_id": code.id}, update, upsert=True, session=mongo.session())

    async def move_periods(self, event_id: str, move: Callable[[Period], Period]) -> None:
        """Replace the periods of an event's codes, with one update for each distinct period."""
        key = {"startsAt": "$rules.startsAt", "endsAt": "$rules.endsAt"}
        stages: list[Document] = [
            {"$match": {"eventId": event_id}},
            {"$group": {"_id": key, "ids": {"$push": "$_id"}}},
        ]
        writes = []
        async for row in await self._rows.aggregate(stages, session=mongo.session()):
            period = Period(row["_id"].get("startsAt"), row["_id"].get("endsAt"))
            if (moved := move(period)) == period:
                continue
            is_due_at_end = {"$eq": ["$dueAt", period.ends_at]}
            fields = {
                "rules.startsAt": moved.starts_at or "$$REMOVE",
                "rules.endsAt": moved.ends_at or "$$REMOVE",
                "dueAt": {"$cond": [is_due_at_end, moved.ends_at, "$dueAt"]},
            }
            writes.append(UpdateMany({"_id": {"$in": row["ids"]}}, [{"$set": fields}]))
        if writes:
            await self._rows.bulk_write(writes, session=mongo.session())

    async def delete(self, code_id: str) -> None:
        """Delete a code."""
        await self._rows.delete_one({"_id": code_id}, session=mongo.session())

    async def take_use(
        self, code_id: str, usage: Usage, currency: str, *, is_new_order: bool
    ) -> PromoCode | None:
        """Count a use and return the code, or return None if the code has no use left.

        A new order also needs a code that is not disabled. The update is not buffered, so the next
        order of a group commit sees it.
        """
        query = {"_id": code_id, **HAS_USE_LEFT}
        if is_new_order:
            query["isDisabled"] = {"$ne": True}
        row = await self._rows.find_one_and_update(
            query, _add(usage, currency), session=mongo.session()
        )
        return None if row is None else from_document(row, PromoCode)

    async def add_usage(self, code_id: str, usage: Usage, currency: str) -> None:
        """Change a code's counters without checking its limit."""
        await self._rows.update_one(
            {"_id": code_id}, _add(usage, currency), session=mongo.session()
        )

    async def schedule_release(self, event_id: str, type_id: str) -> None:
        """Make the reservations of a withdrawn ticket type due for release."""
        await self._make_due({"eventId": event_id, "rules.reservation.typeId": type_id})

    async def schedule_if_used_up(self, code_id: str | None = None) -> None:
        """Make the reservation of one used-up code due for release, or those of all such codes."""
        query: Document = {"allotmentId": {"$exists": True}, "$nor": [HAS_USE_LEFT]}
        await self._make_due(query | ({"_id": code_id} if code_id else {}))

    async def has_unpaid_orders(self, code: PromoCode) -> bool:
        """Return whether an order with the code is waiting for its payment."""
        query = {"eventId": code.event_id, "status": "PENDING", "code.id": code.id}
        return await self._orders.find_one(query, {"_id": 1}, session=mongo.session()) is not None

    async def _make_due(self, query: Document) -> None:
        due = {"$set": {"dueAt": IMMEDIATELY}}
        await self._rows.update_many(query, due, session=mongo.session())
        mongo.after_commit(self.release_poller.wake)

    async def next_to_release(self, now: datetime) -> PromoCode | None:
        """Return a code whose reserved tickets are due for release."""
        return await self._find({"dueAt": {"$lte": now}})


def _add(usage: Usage, currency: str) -> Document:
    discounts = dict.fromkeys(("discountGiven", f"discountByCurrency.{currency}"), usage.discount)
    return {"$inc": {"uses": usage.uses, **discounts}}


def _with_prefix(event_id: str, prefix: str) -> Document:
    if not prefix:
        return {"eventId": event_id}
    # MongoDB rejects some characters in a regular expression, and no code contains them.
    can_match = TEXT.fullmatch(prefix.ljust(3, "A"))
    text = {"$regex": f"^{re.escape(prefix)}"} if can_match else prefix
    return {"eventId": event_id, "text": text}


class MongoFailedGuesses:
    """Stores hashes of each client's failed guesses, using the database server's clock."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[FAILED_GUESSES]

    async def count(self, client: str) -> tuple[int, timedelta]:
        """Return the number of a client's failed guesses, and the time left in its window."""
        fields = {"count": {"$size": "$guesses"}, "left": {"$subtract": ["$expiresAt", "$$NOW"]}}
        row = await self._rows.find_one({"_id": _hash(client)}, fields)
        if row is None or row["left"] <= 0:
            return 0, timedelta(0)
        return row["count"], timedelta(milliseconds=row["left"])

    async def add(self, client: str, guess: str, window: timedelta) -> None:
        """Record a failed guess. The first one starts the window."""
        is_open = {"$gt": ["$expiresAt", "$$NOW"]}
        window_end = {"$add": ["$$NOW", window // timedelta(milliseconds=1)]}
        fields = {
            "guesses": {"$setUnion": [{"$cond": [is_open, "$guesses", []]}, [_hash(guess)]]},
            "expiresAt": {"$cond": [is_open, "$expiresAt", window_end]},
        }
        await self._rows.update_one({"_id": _hash(client)}, [{"$set": fields}], upsert=True)


def _hash(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()
