"""Stores promoters, and sums the orders that carry their `ref`."""

from collections.abc import AsyncIterator, Mapping, Sequence

import msgspec
from pymongo import IndexModel

from services.kit.restore_hooks import Report, Restore
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.revocations import Revocations
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import SOLD
from services.ticketing.core.storage import orders
from services.ticketing.promoters.domain import MAX_PROMOTERS, Promoter, PromoterTotals

COLLECTION = "promoters"
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel(["eventId", "ref"], unique=True),
        IndexModel("organizationId"),
        IndexModel("tokenDigest", sparse=True),
    ]
}
_IS_SOLD: Document = {"$in": ["$$this.status", list(SOLD)]}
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

    async def has_ref(self, event_id: str, event: Event, ref: str) -> bool:
        """Return whether a promoter of an event has this `ref`."""
        query = {"eventId": event_id, "organizationId": event.creator_id, "ref": ref}
        return await self._find(query) is not None

    async def _find(self, query: Document) -> Promoter | None:
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Promoter)

    async def list_by_event(self, event_id: str) -> Sequence[Promoter]:
        """Return an event's promoters, oldest first."""
        rows = self._rows.find({"eventId": event_id}, session=mongo.session())
        rows = rows.sort(["createdAt", "_id"]).limit(MAX_PROMOTERS)
        return [from_document(row, Promoter) async for row in rows]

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

    async def totals(self, promoters: Sequence[Promoter]) -> Mapping[str, PromoterTotals]:
        """Return the totals of one event's promoters by `ref`, omitting those without sales."""
        if not promoters:
            return {}
        query = {
            "eventId": promoters[0].event_id,
            "ref": {"$exists": True, "$in": [promoter.ref for promoter in promoters]},
            "$or": [
                {"ref": promoter.ref, "createdAt": {"$gte": promoter.created_at}}
                for promoter in promoters
            ],
        }
        sold = _count({"$or": [_IS_SOLD, "$$this.usedAt"]})
        sums = {
            "orders": {"$sum": {"$min": [sold, 1]}},
            "sold": {"$sum": sold},
            "revenue": {"$sum": _revenue()},
        }
        stages: list[Document] = [
            {"$match": {"$and": [query, _HAS_SALES]}},
            {"$group": {"_id": "$ref", **sums}},
        ]
        rows = await self._orders.aggregate(stages)
        return {row["_id"]: msgspec.convert(row, PromoterTotals) async for row in rows}


def _count(condition: object) -> Document:
    return {"$size": {"$filter": {"input": "$tickets", "cond": condition}}}


def _revenue() -> Document:
    """Return an expression for an order's revenue, as in the sales report."""
    price = {"$cond": [_IS_SOLD, "$$this.price", "$$this.retained"]}
    prices = {"$sum": {"$map": {"input": "$tickets", "in": price}}}
    lost_amount = {"$cond": [{"$eq": ["$$this.state", "lost"]}, "$$this.amount", 0]}
    lost = {"$sum": {"$map": {"input": "$payment.disputes", "in": lost_amount}}}
    returned = {"$add": [{"$max": ["$payment.refunded", "$refundDue", 0]}, lost]}
    balance = {"$max": [{"$subtract": ["$payment.received", returned]}, 0]}
    return {"$cond": ["$payment.received", {"$min": [prices, balance]}, prices]}
