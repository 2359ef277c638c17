"""Stores sellers."""

import uuid
from collections.abc import AsyncIterator, Sequence
from datetime import datetime

from pymongo import IndexModel, ReturnDocument

from services.kit.http.paging import Window
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.accounting.domain.sellers import Seller, user_digest

COLLECTION = "sellers"
OLDEST_CHANGE = ["verification.changedAt", "_id"]
HAS_VERIFICATION: Document = {"verification.state": {"$exists": True}}
HAS_ACCOUNT: Document = {"accountId": {"$exists": True}}
POLL_SECONDS = 60.0
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel("userId", unique=True, sparse=True),
        IndexModel("deletedUserDigest", sparse=True),
        IndexModel("linkKeys", sparse=True),
        IndexModel("hasPayoutHold", sparse=True),
        IndexModel("pause.endsAt", sparse=True),
        IndexModel("pause.isDisputed", sparse=True),
        IndexModel("bankCheckAt", partialFilterExpression=HAS_ACCOUNT),
        IndexModel(
            ["verification.state", *OLDEST_CHANGE], partialFilterExpression=HAS_VERIFICATION
        ),
    ]
}


class MongoSellers:
    """The MongoDB repository of sellers."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self.bank_check_poller = Poller(max_seconds=POLL_SECONDS)

    async def get(self, seller_id: str) -> Seller:
        """Return a seller. Sellers are never deleted, so an unknown ID raises `LookupError`."""
        row = await self._rows.find_one({"_id": seller_id}, session=mongo.session())
        if row is None:
            raise LookupError(f"no seller {seller_id}")
        return from_document(row, Seller)

    async def find_by_user(self, user_id: str) -> Seller | None:
        """Return a user's seller, or None."""
        row = await self._rows.find_one({"userId": user_id}, session=mongo.session())
        return None if row is None else from_document(row, Seller)

    async def find_including_deleted(self, user_id: str) -> Seller | None:
        """Return a user's seller, even if the account has been deleted."""
        query = {"$or": [{"userId": user_id}, {"deletedUserDigest": user_digest(user_id)}]}
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Seller)

    async def list_verifications(
        self, state: str | None, user_id: str | None, window: Window
    ) -> Sequence[Seller]:
        """Return up to one more than a page of sellers with a verification, oldest change first."""
        query = {"verification.state": state} if state else dict(HAS_VERIFICATION)
        if user_id:
            query["userId"] = user_id
        rows = self._rows.find(query).sort(OLDEST_CHANGE).skip(window.offset)
        return [from_document(row, Seller) async for row in rows.limit(window.limit + 1)]

    async def oldest_pending_review(self) -> datetime | None:
        """Return since when the first seller in the review queue has been waiting."""
        sellers = await self.list_verifications("pending", None, Window(0, 0))
        return sellers[0].verification.changed_at if sellers and sellers[0].verification else None

    async def get_or_create(self, user_id: str) -> Seller:
        """Return a user's seller, creating it if necessary, in the caller's transaction."""
        row = await self._rows.find_one_and_update(
            {"userId": user_id},
            {"$setOnInsert": {"_id": f"seller_{uuid.uuid4()}"}},
            upsert=True,
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        return from_document(row or {}, Seller)

    async def iter_debtors(self) -> AsyncIterator[Seller]:
        """Return the sellers that have a debt."""
        async for row in self._rows.find({"debts": {"$exists": True}}):
            seller = from_document(row, Seller)
            if any(seller.debts.values()):
                yield seller

    async def iter_without_link_keys(self) -> AsyncIterator[Seller]:
        """Return the sellers whose details were stored by release 0.2.0."""
        query = {"details": {"$type": "object"}, "linkKeys": {"$exists": False}}
        async for row in self._rows.find(query):
            yield from_document(row, Seller)

    async def paused_ids(self, at: datetime) -> Sequence[str]:
        """Return the IDs of the sellers whose payouts were paused at a time."""
        return await self._rows.distinct("_id", paused(at))

    async def schedule_bank_check(self, seller_id: str, at: datetime) -> None:
        """Set when a seller's bank accounts are checked next, in the caller's transaction."""
        change = {"$set": {"bankCheckAt": at}}
        await self._rows.update_one({"_id": seller_id}, change, session=mongo.session())

    async def claim_bank_check(self, now: datetime, *, until: datetime) -> Seller | None:
        """Claim a seller whose bank payouts are to be checked. The next check is due at `until`."""
        # `$not` also matches a seller that has never been checked.
        query = {**HAS_ACCOUNT, "bankCheckAt": {"$not": {"$gt": now}}}
        row = await self._rows.find_one_and_update(query, {"$set": {"bankCheckAt": until}})
        return None if row is None else from_document(row, Seller)

    async def save(self, seller: Seller) -> None:
        """Store a seller that was read in the same transaction."""
        update = merge_update(seller, to_document(seller))
        await self._rows.update_one({"_id": seller.id}, update, session=mongo.session())


def paused(now: datetime) -> Document:
    """Return the filter that is equivalent to `Seller.is_paused`."""
    return {"$or": [{"pause.endsAt": {"$gt": now}}, {"pause.isDisputed": True}]}
