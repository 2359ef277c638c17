"""Stores deliveries, which are both the queue of the sender and the log of an endpoint.

Each endpoint has two queues, called lanes: one for first attempts and one for retries and replays.
"""

from collections.abc import Sequence
from datetime import datetime
from functools import partial

import pymongo
from pymongo import DESCENDING, IndexModel, ReturnDocument

from services.kit.http.paging import Window
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.webhooks.domain.endpoints import Delivery, DeliveryStatus
from services.ticketing.webhooks.domain.messages import ENDPOINT_TEST, RETENTION

COLLECTION = "webhook_deliveries"
BULK_SECONDS = 25
SCHEDULED: Document = {"dueAt": {"$exists": True}}
HELD: Document = {"isHeld": True}
NO_TEST: Document = {"message.type": {"$ne": ENDPOINT_TEST}}
NEWEST = [("createdAt", DESCENDING), ("_id", DESCENDING)]
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel(["lane", "dueAt"], partialFilterExpression=SCHEDULED),
        IndexModel(["dueAt", "lane"], partialFilterExpression=SCHEDULED),
        IndexModel(["endpointId", *NEWEST]),
        IndexModel(["endpointId", "status", *NEWEST]),
        IndexModel(["isHeld", "endpointId"], partialFilterExpression=HELD),
        IndexModel("organizationId"),
        IndexModel("createdAt", expireAfterSeconds=int(RETENTION.total_seconds())),
    ]
}


class MongoDeliveries:
    """The MongoDB repository of deliveries. A TTL index deletes them."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self.poller = Poller(partial(mongo.next_due, self._rows, {}))

    async def insert(self, deliveries: Sequence[Delivery]) -> None:
        """Queue new deliveries in the caller's transaction."""
        if deliveries:
            await mongo.insert(self._rows, [_document(delivery) for delivery in deliveries])
            mongo.after_commit(self.poller.wake)

    async def due_lanes(self, now: datetime) -> Sequence[str]:
        """Return the lanes that have a due delivery."""
        return await self._rows.distinct("lane", {"dueAt": {"$lte": now}})

    async def claim(self, lane: str, now: datetime, until: datetime) -> Delivery | None:
        """Claim a lane's due delivery. The latest is first, so that no backlog delays a sale."""
        row = await self._rows.find_one_and_update(
            {"lane": lane, "dueAt": {"$lte": now}},
            {"$set": {"dueAt": until}, "$unset": {"isHeld": ""}},
            sort=[("dueAt", DESCENDING)],
            return_document=ReturnDocument.AFTER,
        )
        return from_document(row, Delivery) if row else None

    async def complete(self, claimed: Delivery, result: Delivery) -> None:
        """Store an attempt's result, unless the claim has passed to another worker or a replay."""
        query = {"_id": claimed.id, "dueAt": claimed.due_at}
        await self._rows.update_one(query, merge_update(result, _document(result)))
        if result.due_at:
            self.poller.wake(result.due_at)

    async def hold(self, claimed: Delivery, now: datetime, until: datetime) -> None:
        """Postpone a claimed delivery and the due ones of its lane, without an attempt."""
        due = {"lane": _lane(claimed), "dueAt": {"$lte": now}, **NO_TEST}
        change = {"$set": {"dueAt": until, "isHeld": True}}
        await self._rows.update_one({"_id": claimed.id, "dueAt": claimed.due_at}, change)
        with pymongo.timeout(BULK_SECONDS):
            await self._rows.update_many(due, change)

    async def held_endpoint_ids(self) -> Sequence[str]:
        """Return the IDs of the endpoints that have held deliveries."""
        return await self._rows.distinct("endpointId", HELD)

    async def release(self, endpoint_id: str, now: datetime) -> None:
        """Make the held deliveries of an endpoint due."""
        query = {"endpointId": endpoint_id, "status": "pending", **HELD}
        await self._requeue(query, {"dueAt": now})

    async def try_replay(self, endpoint_id: str, delivery_id: str, now: datetime) -> bool:
        """Queue a delivery again, in any status. Return False if the endpoint has no such one."""
        query = {"_id": delivery_id, "endpointId": endpoint_id}
        change = {"$set": _replay(endpoint_id, now)}
        result = await self._rows.update_one(query, change, session=mongo.session())
        mongo.after_commit(self.poller.wake)
        return result.matched_count == 1

    async def replay_failed(self, endpoint_id: str, now: datetime) -> int:
        """Queue an endpoint's failed deliveries again, and return their number."""
        query = {"endpointId": endpoint_id, "status": "failed", **NO_TEST}
        return await self._requeue(query, _replay(endpoint_id, now))

    async def _requeue(self, query: Document, fields: Document) -> int:
        with pymongo.timeout(BULK_SECONDS):
            result = await self._rows.update_many(query, {"$set": fields, "$unset": {"isHeld": ""}})
        self.poller.wake()
        return result.modified_count

    async def has_succeeded_since(self, endpoint_id: str, since: datetime) -> bool:
        """Return whether an endpoint has accepted a delivery that was created after a time."""
        query = {"endpointId": endpoint_id, "status": "succeeded", "createdAt": {"$gte": since}}
        return await self._rows.find_one(query, ["_id"]) is not None

    async def list_by_endpoint(
        self, endpoint_id: str, status: DeliveryStatus | None, window: Window
    ) -> list[Delivery]:
        """Return a page of an endpoint's deliveries, newest first."""
        query = {"endpointId": endpoint_id, **({"status": status} if status else {})}
        rows = self._rows.find(query).sort(NEWEST).skip(window.offset).limit(window.limit)
        return [from_document(row, Delivery) async for row in rows]

    async def discard(self, endpoint_id: str) -> None:
        """Delete the deliveries of a deleted endpoint."""
        with pymongo.timeout(BULK_SECONDS):
            await self._rows.delete_many({"endpointId": endpoint_id})

    async def delete_by_organization(self, organization_id: str) -> int:
        """Delete an organization's deliveries up to the write limit, and return their number."""
        return await mongo.delete_within_budget(self._rows, {"organizationId": organization_id})


def _retry_lane(endpoint_id: str) -> str:
    return f"{endpoint_id}:retries"


def _lane(delivery: Delivery) -> str:
    return _retry_lane(delivery.endpoint_id) if delivery.attempts else delivery.endpoint_id


def _document(delivery: Delivery) -> Document:
    return {**to_document(delivery), "lane": _lane(delivery)}


def _replay(endpoint_id: str, now: datetime) -> Document:
    return {"status": "pending", "failures": 0, "dueAt": now, "lane": _retry_lane(endpoint_id)}
