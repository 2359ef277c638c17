"""Finds the sellers, refunds and payouts that a debt affects, and stores the holds on refunds."""

from collections.abc import Collection, Sequence
from datetime import datetime

import msgspec
from pymongo import IndexModel

from services.kit.http.paging import Window
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.accounting.domain.debts import DebtCase, HeldRefund
from services.ticketing.accounting.domain.sellers import Seller, user_digest
from services.ticketing.accounting.domain.settlements import Settlement
from services.ticketing.accounting.storage import sellers, settlements
from services.ticketing.core.domain.orders import RefundHold
from services.ticketing.core.storage import orders
from services.ticketing.core.storage.orders import IMMEDIATELY

# The most records of each kind in a case. One decision must fit in a transaction.
MAX_CASE_ITEMS = 1_000
MAX_LINKS = 20
HELD_STATES: Document = {"$in": ["waiting", "declined"]}
# An order without `dueAt` has nothing left to refund, for example after a chargeback.
HELD_REFUND: Document = {"refundHold.state": HELD_STATES, "dueAt": {"$exists": True}}
UNSENT_AMOUNT: Document = {"$subtract": ["$refundDue", {"$ifNull": ["$payment.refunded", 0]}]}
HIGHEST_DEBT: Document = {
    "$max": {"$map": {"input": {"$objectToArray": "$debts"}, "in": "$$this.v"}}
}
HAS_DEBT: Document = {"debts": {"$exists": True}, "$expr": {"$gt": [HIGHEST_DEBT, 0]}}
INDEXES: mongo.Indexes = {
    orders.COLLECTION: [IndexModel(["refundHold.state", "refundHold.sellerId"], sparse=True)],
    sellers.COLLECTION: [IndexModel("identityKeys", sparse=True)],
    settlements.COLLECTION: [IndexModel("debtHold", sparse=True)],
}


class MongoDebts:
    """The MongoDB queries about debts. They join the caller's transaction, if there is one.

    Args:
        database: the ticketing database.
        refund_poller: the poller of the job that sends refunds.
    """

    def __init__(self, database: Mongo, refund_poller: Poller) -> None:
        self._orders = database[orders.COLLECTION]
        self._sellers = database[sellers.COLLECTION]
        self._settlements = database[settlements.COLLECTION]
        self._refund_poller = refund_poller

    async def linked_debtors(self, seller: Seller) -> Sequence[Seller]:
        """Return the other sellers that have a debt and share an identity key with a seller."""
        query = {
            "identityKeys": {"$in": list(seller.identity_keys)},
            "_id": {"$nin": [seller.id, *seller.unlinked_ids]},
            **HAS_DEBT,
        }
        rows = self._sellers.find(query, session=mongo.session()).sort("_id")
        return [from_document(row, Seller) async for row in rows.limit(MAX_CASE_ITEMS)]

    async def linked_sellers(
        self, seller: Seller, suspended_ids: Collection[str]
    ) -> Sequence[Seller]:
        """Return the suspended or indebted sellers that share any key with a seller."""
        keys = {"$in": [*seller.link_keys, *seller.identity_keys]}
        digests = [user_digest(user_id) for user_id in suspended_ids]
        is_suspended = [
            {"userId": {"$in": list(suspended_ids)}},
            {"deletedUserDigest": {"$in": digests}},
        ]
        conditions = [
            {"_id": {"$ne": seller.id}},
            {"$or": [{"linkKeys": keys}, {"identityKeys": keys}]},
            {"$or": [HAS_DEBT, *is_suspended]},
        ]
        rows = self._sellers.find({"$and": conditions}).limit(MAX_LINKS)
        return [from_document(row, Seller) async for row in rows]

    async def case(self, seller: Seller) -> DebtCase:
        """Return a seller's case. Of many refunds, it has the undecided ones first."""
        session = mongo.session()
        fields = {"amount": UNSENT_AMOUNT, "currency": 1, "state": "$refundHold.state"}
        refunds = self._orders.find(
            {**HELD_REFUND, "refundHold.sellerId": seller.id},
            fields,
            sort=[("refundHold.state", -1), ("_id", 1)],
            limit=MAX_CASE_ITEMS,
            session=session,
        )
        held = self._settlements.find(
            {"sellerId": seller.id, "debtHold": HELD_STATES},
            sort=[("_id", 1)],
            limit=MAX_CASE_ITEMS,
            session=session,
        )
        return DebtCase(
            seller=seller,
            linked_debtors=await self.linked_debtors(seller),
            refunds=[from_document(row, HeldRefund) async for row in refunds],
            settlements=[from_document(row, Settlement) async for row in held],
        )

    async def list_sellers(self, window: Window) -> Sequence[Seller]:
        """Return up to one more than a page of the sellers with a case, undecided cases first."""
        stages: list[Document] = [
            {"$match": {"$or": [HAS_DEBT, {"_id": {"$in": await self._holding(HELD_STATES)}}]}},
            {"$set": {"isUndecided": {"$in": ["$_id", await self._holding("waiting")]}}},
            {"$sort": {"isUndecided": -1, "_id": 1}},
            {"$skip": window.offset},
            {"$limit": window.limit + 1},
        ]
        return [from_document(row, Seller) async for row in await self._sellers.aggregate(stages)]

    async def count_undecided(self) -> int:
        """Count the sellers whose refunds or payouts wait for an administrator's decision."""
        return len(await self._holding("waiting"))

    async def _holding(self, state: object) -> list[str]:
        """Return the IDs of the sellers that have a refund or payout with a hold in a state."""
        refunds = {**HELD_REFUND, "refundHold.state": state}
        seller_ids = await self._orders.distinct("refundHold.sellerId", refunds)
        return list(
            {*seller_ids, *await self._settlements.distinct("sellerId", {"debtHold": state})}
        )

    async def set_refund_hold(self, order_id: str, hold: RefundHold | None) -> None:
        """Store or remove the hold on an order's refund."""
        change = (
            {"$set": {"refundHold": msgspec.to_builtins(hold)}}
            if hold
            else {"$unset": {"refundHold": ""}}
        )
        await self._orders.update_one({"_id": order_id}, change, session=mongo.session())

    async def postpone_refund(self, order_id: str, until: datetime) -> None:
        """Set when a held refund is checked again."""
        query = {"_id": order_id, **HELD_REFUND}
        await self._orders.update_one(query, {"$set": {"dueAt": until}}, session=mongo.session())

    async def decide_refunds(self, order_ids: Collection[str], *, is_approved: bool) -> None:
        """Approve or decline the current amounts of held refunds."""
        fields: Document = {
            "refundHold.state": "approved" if is_approved else "declined",
            "refundHold.refundDue": "$refundDue",
        }
        if is_approved:
            fields["dueAt"] = IMMEDIATELY
        query = {"_id": {"$in": list(order_ids)}}
        await self._orders.update_many(query, [{"$set": fields}], session=mongo.session())
        mongo.after_commit(self._refund_poller.wake)

    async def wake_refunds(self, seller_id: str) -> None:
        """Check a seller's held refunds again immediately. Call this outside a transaction."""
        query = {**HELD_REFUND, "refundHold.sellerId": seller_id}
        await self._orders.update_many(query, {"$set": {"dueAt": IMMEDIATELY}})
        self._refund_poller.wake()
