"""Stores promoters, and sums their orders."""

import math
from collections import Counter
from collections.abc import AsyncIterator, Mapping, Sequence

import msgspec
from pymongo import IndexModel

from services.kit.restore_hooks import Report, Restore
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.revocations import Revocations
from services.ticketing.core.domain import money
from services.ticketing.core.domain.commissions import EarnedCommission, Referral
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import SOLD
from services.ticketing.core.domain.scopes import Scope, from_key, key_of, standing_scopes
from services.ticketing.core.storage import orders
from services.ticketing.promoters.domain import MAX_PROMOTERS, Promoter, PromoterTotals

COLLECTION = "promoters"
PROMOTER_ID = "referral.promoterId"
COMMISSION = "referral.commission"
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel(["eventId", "ref"], unique=True),
        IndexModel("organizationId"),
        IndexModel("tokenDigest", sparse=True),
    ],
    orders.COLLECTION: [IndexModel(PROMOTER_ID, sparse=True)],
}
_IS_SOLD: Document = {"$in": ["$$this.status", list(SOLD)]}
_UNREFUNDED_PRICE: Document = {"$cond": [_IS_SOLD, "$$this.price", "$$this.retained"]}
# A returned ticket is not sold, but the refund policy may have retained part of its price.
_HAS_SALES: Document = {
    "$or": [
        {"tickets.status": {"$in": list(SOLD)}},
        {"tickets.usedAt": {"$type": "date"}},
        {"tickets.retained": {"$gt": 0}},
    ]
}


class MongoPromoters:
    """The MongoDB repository of promoters."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._orders = database[orders.COLLECTION]
        self._deleted_ids = Revocations(database, "promoter")
        self._revoked_tokens = Revocations(database, "promoter token")

    async def get(self, promoter_id: str) -> Promoter | None:
        """Return a promoter, or None."""
        return await self._find({"_id": promoter_id})

    async def find_by_token(self, token_digest: str) -> Promoter | None:
        """Return the promoter who has this secret, or None."""
        return await self._find({"tokenDigest": token_digest})

    async def find_referral(self, event_id: str, event: Event, ref: str) -> Referral | None:
        """Return the terms of the promoter with this `ref` in an event's narrowest scope."""
        keys = [event_id, *map(key_of, standing_scopes(event))]
        rows = self._rows.find({"eventId": {"$in": keys}, "ref": ref})
        promoters = [from_document(row, Promoter) async for row in rows]
        if not promoters:
            return None
        promoter = min(promoters, key=lambda item: keys.index(item.event_id))
        return Referral(promoter_id=promoter.id, commission=promoter.commission)

    async def _find(self, query: Document) -> Promoter | None:
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Promoter)

    async def list_by_event(self, event_id: str) -> Sequence[Promoter]:
        """Return an event's own promoters, oldest first."""
        return await self.list_by_scopes([event_id])

    async def list_by_scopes(self, scopes: Sequence[Scope]) -> Sequence[Promoter]:
        """Return the promoters of several scopes, oldest first."""
        query = {"eventId": {"$in": [key_of(scope) for scope in scopes]}}
        rows = self._rows.find(query, session=mongo.session())
        rows = rows.sort(["createdAt", "_id"]).limit(MAX_PROMOTERS * len(scopes))
        return [from_document(row, Promoter) async for row in rows]

    async def scopes_with_ref(self, organization_id: str, ref: str) -> Sequence[Scope]:
        """Return the scopes in which an organization has a promoter with this `ref`."""
        query = {"organizationId": organization_id, "ref": ref}
        keys = await self._rows.distinct("eventId", query, session=mongo.session())
        return [from_key(key) for key in keys]

    async def iter_by_organization(self, organization_id: str) -> AsyncIterator[Promoter]:
        """Yield the promoters of all events of an organization."""
        async for row in self._rows.find({"organizationId": organization_id}):
            yield from_document(row, Promoter)

    async def save(self, promoter: Promoter) -> None:
        """Store a promoter that is new or was read in the same transaction."""
        update = merge_update(promoter, to_document(promoter))
        by_id = {"_id": promoter.id}
        await self._rows.update_one(by_id, update, upsert=True, session=mongo.session())

    async def revoke_token(self, token_digest: str) -> None:
        """Record that a replaced secret must stay invalid after a restore."""
        await self._revoked_tokens.add(token_digest)

    async def delete(self, promoter_id: str) -> None:
        """Delete a promoter, also across a restore."""
        await self._rows.delete_one({"_id": promoter_id}, session=mongo.session())
        await self._deleted_ids.add(promoter_id)

    async def delete_by_event(self, event_id: str) -> None:
        """Delete an event's promoters."""
        await self._rows.delete_many({"eventId": event_id}, session=mongo.session())

    async def delete_by_organization(self, organization_id: str) -> int:
        """Delete an organization's promoters up to the write limit, and return their number."""
        return await mongo.delete_within_budget(self._rows, {"organizationId": organization_id})

    async def reapply_revocations(self, _: Restore, __: Report) -> None:
        """Delete the promoters and secrets that were revoked after a restore's target."""
        async for promoter_id in self._deleted_ids.restored():
            await self._rows.delete_one({"_id": promoter_id})
        async for digest in self._revoked_tokens.restored():
            await self._rows.update_one({"tokenDigest": digest}, {"$unset": {"tokenDigest": ""}})

    async def totals_of_event(
        self, event_id: str, promoters: Sequence[Promoter]
    ) -> Mapping[str, PromoterTotals]:
        """Return an event's totals by promoter ID, omitting promoters without sales."""
        if not promoters:
            return {}
        # Release 0.2.0 stores only the `ref` on an order, and has only promoters of one event.
        own = {promoter.ref: promoter for promoter in promoters if promoter.event_id == event_id}
        by_ref = [
            {"ref": ref, "referral": None, "createdAt": {"$gte": promoter.created_at}}
            for ref, promoter in own.items()
        ]
        query = {
            "eventId": event_id,
            "ref": {"$exists": True, "$in": [promoter.ref for promoter in promoters]},
            "$or": [{PROMOTER_ID: {"$in": [promoter.id for promoter in promoters]}}, *by_ref],
        }
        totals: dict[str, PromoterTotals] = {}
        for key, sums in await self._sum(query, {"id": f"${PROMOTER_ID}", "ref": "$ref"}):
            promoter_id = key.get("id") or own[key["ref"]].id
            totals[promoter_id] = sums.plus(totals.get(promoter_id))
        return totals

    async def totals_by_event(
        self, promoter_ids: Sequence[str]
    ) -> Mapping[str, Mapping[str, PromoterTotals]]:
        """Return the totals of standing promoters by promoter ID and event ID."""
        query = {PROMOTER_ID: {"$exists": True, "$in": list(promoter_ids)}}
        totals: dict[str, dict[str, PromoterTotals]] = {key: {} for key in promoter_ids}
        for key, sums in await self._sum(query, {"id": f"${PROMOTER_ID}", "event": "$eventId"}):
            totals[key["id"]][key["event"]] = sums
        return totals

    async def commissions(self, event_id: str) -> Sequence[EarnedCommission]:
        """Return what an event's orders have earned, by `ref`. Removed promoters are included."""
        query = {"eventId": event_id, "ref": {"$exists": True}, COMMISSION: {"$exists": True}}
        amounts: Counter[str] = Counter()
        for key, sums in await self._sum(query, {"id": f"${PROMOTER_ID}", "ref": "$ref"}):
            amounts[key["ref"]] += sums.earned
        return [EarnedCommission(ref, amounts[ref]) for ref in sorted(amounts) if amounts[ref]]

    async def _sum(self, query: Document, key: Document) -> list[tuple[Document, PromoterTotals]]:
        """Sum orders by a key. Each group must be within one event, which has one currency."""
        sold = _count({"$or": [_IS_SOLD, "$$this.usedAt"]})
        sums = {
            "currency": {"$first": "$currency"},
            "orders": {"$sum": {"$min": [sold, 1]}},
            "sold": {"$sum": sold},
            "revenue": {"$sum": _revenue()},
            "earned": {"$sum": _commission()},
        }
        stages: list[Document] = [
            {"$match": {"$and": [query, _HAS_SALES]}},
            {"$group": {"_id": key, **sums}},
        ]
        groups = []
        async for row in await self._orders.aggregate(stages):
            unit = money.step(row["currency"])
            earned = math.floor(round(row["earned"] / unit, 6) + 0.5) * unit
            groups.append((row["_id"], msgspec.convert({**row, "earned": earned}, PromoterTotals)))
        return groups


def _count(condition: object) -> Document:
    return {"$size": {"$filter": {"input": "$tickets", "cond": condition}}}


def _sum_of_tickets(value: object) -> Document:
    return {"$sum": {"$map": {"input": "$tickets", "in": value}}}


def _revenue() -> Document:
    """Return an expression for an order's revenue, as in the sales report."""
    prices = _sum_of_tickets(_UNREFUNDED_PRICE)
    lost_amount = {"$cond": [{"$eq": ["$$this.state", "lost"]}, "$$this.amount", 0]}
    lost = {"$sum": {"$map": {"input": "$payment.disputes", "in": lost_amount}}}
    returned = {"$add": [{"$max": ["$payment.refunded", "$refundDue", 0]}, lost]}
    balance = {"$max": [{"$subtract": ["$payment.received", returned]}, 0]}
    return {"$cond": ["$payment.received", {"$min": [prices, balance]}, prices]}


def _commission() -> Document:
    """Return an expression for an order's commission, in fractions of minor units.

    A ticket earns on its price without booking fee and add-ons, and never more than that. Its
    commission shrinks by the share of the price that the buyer got back. A free ticket earns an
    amount only once it is checked in, because ordering one costs a dishonest promoter nothing.
    """
    is_same_currency = {"$eq": [f"${COMMISSION}.currency", "$currency"]}
    amount = {"$cond": [is_same_currency, f"${COMMISSION}.amount", 0]}
    rate = {"$divide": [{"$ifNull": [f"${COMMISSION}.rate", 0]}, 10_000]}
    booking_fee = {"$cond": ["$$this.passesFee", {"$ifNull": ["$$this.fee", 0]}, 0]}
    add_on_price = {"$multiply": ["$$addOn.unitPrice", "$$addOn.quantity"]}
    add_ons = {"$sum": {"$map": {"input": "$$this.addOns", "as": "addOn", "in": add_on_price}}}
    price = {"$subtract": ["$$this.price", {"$add": [booking_fee, add_ons]}]}
    in_full = {"$min": [price, {"$add": [amount, {"$multiply": [rate, price]}]}]}
    redeemed = {"$sum": "$$this.addOns.retained"}
    kept = {"$max": [{"$subtract": [_UNREFUNDED_PRICE, redeemed]}, 0]}
    ticket_share = _share(kept, {"$subtract": ["$$this.price", redeemed]})
    paid = _sum_of_tickets({"$multiply": [in_full, ticket_share]})
    # Refunds of an amount and lost disputes belong to the order, and not to one of its tickets.
    order_share = _share(_revenue(), _sum_of_tickets(_UNREFUNDED_PRICE))
    free_entries = _count({"$and": [{"$eq": [price, 0]}, _IS_SOLD, "$$this.usedAt"]})
    return {"$add": [{"$multiply": [paid, order_share]}, {"$multiply": [amount, free_entries]}]}


def _share(part: object, whole: object) -> Document:
    return {"$divide": [{"$ifNull": [part, 0]}, {"$max": [whole, 1]}]}
