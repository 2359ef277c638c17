"""Stores the ticked checkboxes of orders. ``dueAt`` is when the job next reads the order."""

from collections.abc import AsyncIterator, Collection
from datetime import datetime
from functools import partial

from pymongo import IndexModel

from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.audience.domain import opt_ins as domain
from services.ticketing.audience.domain.opt_ins import OptIn
from services.ticketing.core.storage import orders

COLLECTION = "audience_opt_ins"
BATCH = 500
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel("dueAt", sparse=True),
        IndexModel("accountId", sparse=True),
        IndexModel("requests.organizationId"),
        IndexModel("expiresAt", expireAfterSeconds=0),
    ]
}


class MongoOptIns:
    """The MongoDB repository of opt-ins."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._orders = database[orders.COLLECTION]
        self.poller = Poller(partial(mongo.next_due, self._rows, {}))

    async def put(self, opt_in: OptIn, due_at: datetime) -> None:
        """Store the opt-in of an order, and replace that of an earlier attempt."""
        row = {**to_document(opt_in), "dueAt": due_at, "expiresAt": opt_in.at + domain.LIFETIME}
        await self._rows.replace_one({"_id": opt_in.id}, row, upsert=True)
        self.poller.wake(due_at)

    async def due_ids(self, now: datetime) -> list[str]:
        """Return the order IDs of a batch of due opt-ins."""
        rows = self._rows.find({"dueAt": {"$lte": now}}, ["_id"]).sort("dueAt").limit(BATCH)
        return [row["_id"] async for row in rows]

    async def postpone_unpaid(self, order_ids: Collection[str], now: datetime) -> Collection[str]:
        """Postpone the opt-ins whose orders await their payment, and return the IDs of those."""
        query = {"_id": {"$in": list(order_ids)}, "status": "PENDING"}
        unpaid_ids = await self._orders.distinct("_id", query)
        if unpaid_ids:
            is_recent = {"$gt": ["$at", now - domain.PAYMENT_PERIOD]}
            due_at = {"$cond": [is_recent, now + domain.SHORT_WAIT, now + domain.LONG_WAIT]}
            await self._rows.update_many(
                {"_id": {"$in": unpaid_ids}, "dueAt": {"$lte": now}}, [{"$set": {"dueAt": due_at}}]
            )
            self.poller.wake(now + domain.SHORT_WAIT)
        return set(unpaid_ids)

    async def claim(self, order_id: str, now: datetime) -> OptIn | None:
        """Return an opt-in if it is due, and postpone it in the caller's transaction."""
        row = await self._rows.find_one_and_update(
            {"_id": order_id, "dueAt": {"$lte": now}},
            {"$set": {"dueAt": now + domain.LONG_WAIT}},
            session=mongo.session(),
        )
        return None if row is None else from_document(row, OptIn)

    async def keep_for_correction(self, order_id: str, until: datetime) -> None:
        """Stop checking an opt-in, but retain it in case the buyer corrects the address."""
        change = {"$unset": {"dueAt": ""}, "$set": {"expiresAt": until}}
        await self._rows.update_one({"_id": order_id}, change, session=mongo.session())

    async def set_email(self, order_id: str, email: str, now: datetime) -> None:
        """Replace the address of an order's opt-in, if it has one, and make the opt-in due."""
        change = {"$set": {"email": email, "dueAt": now, "expiresAt": now + domain.LIFETIME}}
        await self._rows.update_one({"_id": order_id}, change, session=mongo.session())
        mongo.after_commit(self.poller.wake)

    async def iter_by_account(self, account_id: str) -> AsyncIterator[OptIn]:
        """Yield the opt-ins of an account's orders that are not confirmed yet."""
        async for row in self._rows.find({"accountId": account_id}):
            yield from_document(row, OptIn)

    async def delete(self, order_id: str) -> None:
        """Delete the opt-in of an order, if it has one."""
        await self._rows.delete_one({"_id": order_id}, session=mongo.session())

    async def erase(self, user_id: str) -> int:
        """Delete an account's opt-ins and an organization's checkboxes, within the write limit."""
        asked: Document = {"organizationId": user_id}
        await mongo.update_within_budget(
            self._rows, {"requests.organizationId": user_id}, {"$pull": {"requests": asked}}
        )
        return await mongo.delete_within_budget(self._rows, {"accountId": user_id})
