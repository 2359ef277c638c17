"""Stores sellers."""

import uuid
from collections.abc import AsyncIterator

from pymongo import IndexModel, ReturnDocument

from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Mongo
from services.ticketing.domain.sellers import Seller

COLLECTION = "sellers"
INDEXES: mongo.Indexes = {COLLECTION: [IndexModel("userId", unique=True, sparse=True)]}


class MongoSellers:
    """The MongoDB repository of sellers."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]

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

    async def save(self, seller: Seller) -> None:
        """Store a seller that was read in the same transaction."""
        update = merge_update(seller, to_document(seller))
        await self._rows.update_one({"_id": seller.id}, update, session=mongo.session())
