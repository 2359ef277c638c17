"""Stores which passes were saved to Google Wallet, and what Google last received."""

from collections.abc import Sequence
from datetime import datetime
from functools import partial

from pymongo import IndexModel, ReturnDocument

from services.kit.restore_hooks import Report, Restore
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.storage import orders
from services.ticketing.google_wallet.domain import PassEvent, SavedPass

PASSES = "google_passes"
EVENTS = "google_pass_events"
INDEXES: mongo.Indexes = {PASSES: [IndexModel("eventId")], EVENTS: [IndexModel("dueAt")]}


class MongoPasses:
    """The MongoDB repository of saved passes and their events."""

    def __init__(self, database: Mongo) -> None:
        self._passes = database[PASSES]
        self._events = database[EVENTS]
        self.poller = Poller(partial(mongo.next_due, self._events, {}))

    async def add_event(self, pass_event: PassEvent, due_at: datetime) -> PassEvent:
        """Store an event unless it is known, and return the stored one."""
        row = await self._add(self._events, {**to_document(pass_event), "dueAt": due_at})
        return from_document(row, PassEvent)

    async def add(self, saved: SavedPass) -> SavedPass:
        """Store a pass unless it is known, and return the stored one."""
        return from_document(await self._add(self._passes, to_document(saved)), SavedPass)

    async def _add(self, collection: mongo.Collection, row: Document) -> Document:
        stored = await collection.find_one_and_update(
            {"_id": row["_id"]},
            {"$setOnInsert": row},
            upsert=True,
            return_document=ReturnDocument.AFTER,
        )
        return stored or row

    async def set_digest(self, pass_id: str, digest: str, synced_version: str = "") -> None:
        """Record what Google has of a pass. Without a version, the job compares the pass again."""
        change = {"$set": {"digest": digest, "syncedVersion": synced_version}}
        await self._passes.update_one({"_id": pass_id}, change)

    async def set_event_digest(self, event_id: str, digest: str) -> None:
        """Record what Google has of an event."""
        await self._events.update_one({"_id": event_id}, {"$set": {"digest": digest}})

    async def list_outdated(self, event_id: str, scope: str, limit: int) -> Sequence[SavedPass]:
        """Return the passes whose `synced_version` is not `scope` plus their order's version."""
        lookup = {
            "from": orders.COLLECTION,
            "localField": "orderId",
            "foreignField": "_id",
            "pipeline": [{"$project": {"version": 1}}],
            "as": "order",
        }
        # Version 1 is not stored.
        version = {"$toString": {"$ifNull": [{"$first": "$order.version"}, 1]}}
        rows = await self._passes.aggregate(
            [
                {"$match": {"eventId": event_id}},
                {"$lookup": lookup},
                {"$match": {"$expr": {"$ne": ["$syncedVersion", {"$concat": [scope, version]}]}}},
                {"$limit": limit},
            ]
        )
        return [from_document(row, SavedPass) async for row in rows]

    async def claim_event(self, now: datetime, until: datetime) -> PassEvent | None:
        """Claim the most overdue event. Other workers skip it until the claim expires."""
        row = await mongo.claim_due(self._events, {}, now, until=until)
        return None if row is None else from_document(row, PassEvent)

    async def schedule(self, pass_event: PassEvent, due_at: datetime) -> None:
        """Release a claimed event, and store its expiry and its failures."""
        fields = {"expiresAt": pass_event.expires_at, "failures": pass_event.failures}
        await self._events.update_one({"_id": pass_event.id}, {"$set": {**fields, "dueAt": due_at}})

    async def delete_event(self, event_id: str) -> None:
        """Delete the records of an event and its passes."""
        await self._passes.delete_many({"eventId": event_id})
        await self._events.delete_one({"_id": event_id})

    async def forget_digests(self, _: Restore, __: Report) -> None:
        """Send everything again after a restore, because Google has later content."""
        await self._passes.update_many({}, {"$set": {"digest": "", "syncedVersion": ""}})
        await self._events.update_many({}, {"$set": {"digest": ""}})
