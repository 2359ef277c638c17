"""Copies of events, locked while what is sold for them changes."""

from collections.abc import Collection

import msgspec
from pymongo import IndexModel, ReturnDocument

from services.contracts.messages import NOBODY
from services.kit.runtime import write_budget
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo
from services.kit.storage.replica import MongoReplica
from services.ticketing.domain.events import Event

COLLECTION = "events"
INDEXES: mongo.Indexes = {COLLECTION: [IndexModel("creatorId"), IndexModel("collaboratorIds")]}


class MongoEvents(MongoReplica[Event]):
    """The copies of events."""

    def __init__(self, database: Mongo) -> None:
        super().__init__(database, COLLECTION, Event)

    async def lock(self, event_id: str) -> Event | None:
        """Return an event that nobody else changes before the running transaction has ended."""
        row = await self._rows.find_one_and_update(
            {"_id": event_id},
            {"$inc": {"changes": 1}},
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        return None if row is None else msgspec.convert(row, Event)

    async def set_buyer_limit(self, event_id: str, limit: int) -> None:
        """Set how many tickets of an event one buyer may have."""
        await self._rows.update_one({"_id": event_id}, {"$set": {"buyerLimit": limit}})

    async def forget_user(self, user_id: str) -> Collection[str]:
        """Take somebody's name off their events and return the cancelled ones that they made."""
        session = mongo.session()
        nobody = {"$set": {"creatorId": NOBODY}}
        made = {"creatorId": user_id}
        helped = {"collaboratorIds": user_id}
        rows = self._rows.find({**made, "status": "CANCELLED"}, {"_id": 1}, session=session)
        found = write_budget.take([row["_id"] async for row in rows], write_budget.ROUND_TRIPS)
        await self._rows.update_many({"_id": {"$in": found}}, nobody, session=session)
        await mongo.update_within_budget(self._rows, made, nobody)
        await mongo.update_within_budget(self._rows, helped, {"$pull": helped})
        return found
