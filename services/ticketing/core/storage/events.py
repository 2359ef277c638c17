"""Stores ticketing's local copies of events."""

from collections.abc import Collection, Sequence
from datetime import datetime

import msgspec
from pymongo import IndexModel, ReturnDocument

from services.contracts.messages import DELETED_USER_ID
from services.kit.runtime import write_budget
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo
from services.kit.storage.replica import MongoReplica
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.questions import Question
from services.ticketing.core.domain.refund_policies import RefundPolicy

COLLECTION = "events"
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel("creatorId"),
        IndexModel("collaboratorIds"),
        IndexModel("inviters.userId", sparse=True),
        IndexModel(["date", "endDate"]),
    ]
}


class MongoEvents(MongoReplica[Event]):
    """The local copies of events, replicated from the events service."""

    def __init__(self, database: Mongo) -> None:
        super().__init__(database, COLLECTION, Event)

    async def lock(self, event_id: str) -> Event | None:
        """Return an event and lock it against other writers until the transaction ends."""
        row = await self._rows.find_one_and_update(
            {"_id": event_id},
            {"$inc": {"changes": 1}},
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        return None if row is None else msgspec.convert(row, Event)

    async def published_ids(self, creator_ids: Collection[str]) -> Collection[str]:
        """Return the IDs of the published events that these users created."""
        query = {"creatorId": {"$in": list(creator_ids)}, "status": "PUBLISHED"}
        return await self._rows.distinct("_id", query, session=mongo.session())

    async def set_buyer_limit(self, event_id: str, limit: int | None) -> None:
        """Set how many tickets of an event one buyer may have. None restores the default."""
        change = {"$set": {"buyerLimit": limit}}
        await self._rows.update_one({"_id": event_id}, change, session=mongo.session())

    async def set_capacity(self, event_id: str, capacity: int | None) -> None:
        """Set or remove an event's limit on tickets across all ticket types."""
        change = {"$set": {"capacity": capacity}}
        await self._rows.update_one({"_id": event_id}, change, session=mongo.session())

    async def set_blocks_transfers(self, event_id: str, *, blocks_transfers: bool) -> None:
        """Set whether transfers of an event's tickets are switched off."""
        change = {"$set": {"blocksTransfers": blocks_transfers}}
        await self._rows.update_one({"_id": event_id}, change, session=mongo.session())

    async def set_blocks_resale(self, event_id: str, *, blocks_resale: bool) -> None:
        """Set whether the resale of an event's tickets is switched off."""
        change = {"$set": {"blocksResale": blocks_resale}}
        await self._rows.update_one({"_id": event_id}, change, session=mongo.session())

    async def set_refund_policy(self, event_id: str, policy: RefundPolicy) -> None:
        """Set the refund policy for new orders of an event."""
        change = {"$set": {"refundPolicy": msgspec.to_builtins(policy)}}
        await self._rows.update_one({"_id": event_id}, change, session=mongo.session())

    async def set_questions(self, event_id: str, questions: Sequence[Question]) -> None:
        """Set the checkout questions of an event."""
        change = {"$set": {"questions": msgspec.to_builtins(questions)}}
        await self._rows.update_one({"_id": event_id}, change, session=mongo.session())

    async def set_moved_at(self, event_id: str, moved_at: datetime) -> None:
        """Record when an event moved to another date or venue."""
        change = {"$set": {"movedAt": moved_at}}
        await self._rows.update_one({"_id": event_id}, change, session=mongo.session())

    async def remove_organizer(self, user_id: str, *, is_hidden: bool = False) -> Collection[str]:
        """Remove a user as organizer from events, up to the transaction's write limit.

        If `is_hidden` is set, the events that the user created stay hidden permanently.

        Returns:
            The IDs of the cancelled events whose creator this call removed.
        """
        session = mongo.session()
        clear_creator = {"$set": {"creatorId": DELETED_USER_ID, "staysHidden": is_hidden}}
        as_creator = {"creatorId": user_id}
        as_collaborator = {"collaboratorIds": user_id}
        rows = self._rows.find({**as_creator, "status": "CANCELLED"}, {"_id": 1}, session=session)
        cancelled_ids = write_budget.take(
            [row["_id"] async for row in rows], write_budget.ROUND_TRIPS
        )
        await self._rows.update_many(
            {"_id": {"$in": cancelled_ids}}, clear_creator, session=session
        )
        await mongo.update_within_budget(self._rows, as_creator, clear_creator)
        pulled = {**as_collaborator, "inviters": {"collaboratorId": user_id}}
        await mongo.update_within_budget(self._rows, as_collaborator, {"$pull": pulled})
        await self._rows.update_many(
            await mongo.within_budget(self._rows, {"inviters.userId": user_id}),
            {"$set": {"inviters.$[own].userId": DELETED_USER_ID}},
            array_filters=[{"own.userId": user_id}],
            session=session,
        )
        return cancelled_ids
