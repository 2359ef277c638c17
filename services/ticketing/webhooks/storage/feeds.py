"""Stores each organization's feed and its messages.

A message is inserted in the transaction of its order, with ``dueAt`` and without ``position``. A
job numbers it afterwards, so that orders share no counter and positions are committed in order.
"""

from collections.abc import Sequence
from datetime import datetime
from functools import partial

from pymongo import IndexModel, ReturnDocument, UpdateOne

from services.kit.runtime.poller import Poller
from services.kit.sequences import EPOCH
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.webhooks.domain.messages import RETENTION, Feed, Message

FEEDS = "webhook_feeds"
MESSAGES = "webhook_messages"
OWNER = "data.organizationId"
UNPUBLISHED: Document = {"dueAt": {"$exists": True}}
INDEXES: mongo.Indexes = {
    FEEDS: [IndexModel("expiresAt", expireAfterSeconds=0)],
    MESSAGES: [
        IndexModel([OWNER, "position"]),
        IndexModel(["dueAt", OWNER], partialFilterExpression=UNPUBLISHED),
        IndexModel([OWNER, "dueAt", "data.version"], partialFilterExpression=UNPUBLISHED),
        IndexModel("publishedAt", expireAfterSeconds=int(RETENTION.total_seconds())),
    ],
}


class MongoFeeds:
    """The MongoDB repository of feeds and messages."""

    def __init__(self, database: Mongo) -> None:
        self._feeds = database[FEEDS]
        self._messages = database[MESSAGES]
        self.poller = Poller(partial(mongo.next_due, self._messages, {}))

    async def get(self, organization_id: str) -> Feed | None:
        """Return an organization's feed, or None."""
        row = await self._feeds.find_one({"_id": organization_id}, session=mongo.session())
        return from_document(row, Feed) if row else None

    async def organization_ids(self) -> frozenset[str]:
        """Return the organizations that have a feed. This ignores the caller's transaction."""
        return frozenset(await self._feeds.distinct("_id"))

    async def open(self, organization_id: str, now: datetime, *, has_endpoints: bool) -> Feed:
        """Create a feed or renew its expiry, and lock it until the transaction ends."""
        session = mongo.session()
        # The messages of a feed that has expired can still exist.
        latest = await self._messages.find_one(
            {OWNER: organization_id}, sort=[("position", -1)], session=session
        )
        change = {
            "$setOnInsert": {"epoch": _epoch(now), "position": (latest or {}).get("position", 0)},
            "$set": {"expiresAt": None if has_endpoints else now + RETENTION},
            **mongo.LOCK,
        }
        row = await self._feeds.find_one_and_update(
            {"_id": organization_id},
            change,
            upsert=True,
            return_document=ReturnDocument.AFTER,
            session=session,
        )
        return from_document(row or {}, Feed)

    async def start_epoch(self, organization_id: str, now: datetime) -> None:
        """Invalidate a feed's cursors, and raise the versions of its next messages."""
        epoch = {"$max": [{"$add": ["$epoch", 1]}, _epoch(now)]}
        await self._feeds.update_one(
            {"_id": organization_id}, [{"$set": {"epoch": epoch}}], session=mongo.session()
        )

    async def append(self, messages: Sequence[Message]) -> None:
        """Store unpublished messages in the caller's transaction."""
        rows = [{**to_document(message), "dueAt": message.timestamp} for message in messages]
        await mongo.insert(self._messages, rows)
        mongo.after_commit(self.poller.wake)

    async def contains(self, message_id: str) -> bool:
        """Return whether a message exists."""
        return (
            await self._messages.find_one({"_id": message_id}, session=mongo.session()) is not None
        )

    async def owners_of_unpublished(self) -> Sequence[str]:
        """Return the organizations that have unpublished messages."""
        return await self._messages.distinct(OWNER, UNPUBLISHED)

    async def unpublished(self, organization_id: str, limit: int) -> list[Message]:
        """Return an organization's oldest unpublished messages."""
        rows = self._messages.find({OWNER: organization_id, **UNPUBLISHED}, session=mongo.session())
        rows = rows.sort(["dueAt", "data.version"]).limit(limit)
        return [from_document(row, Message) async for row in rows]

    async def publish(self, feed: Feed, messages: Sequence[Message], now: datetime) -> None:
        """Give messages the next positions of a feed that was read in the same transaction."""
        session = mongo.session()
        await self._feeds.update_one(
            {"_id": feed.id}, {"$inc": {"position": len(messages)}}, session=session
        )
        updates = []
        for position, message in enumerate(messages, feed.position + 1):
            fields = {
                "position": position,
                "publishedAt": now,
                "data.version": message.data.version,
            }
            updates.append(
                UpdateOne({"_id": message.id}, {"$set": fields, "$unset": {"dueAt": ""}})
            )
        await self._messages.bulk_write(updates, session=session)

    async def discard(self, messages: Sequence[Message]) -> None:
        """Delete messages."""
        query = {"_id": {"$in": [message.id for message in messages]}}
        await self._messages.delete_many(query, session=mongo.session())

    async def read(self, organization_id: str, after: int, limit: int) -> dict[int, Message]:
        """Return the published messages after a position, by position."""
        query = {OWNER: organization_id, "position": {"$gt": after}}
        rows = self._messages.find(query).sort("position").limit(limit)
        return {row["position"]: from_document(row, Message) async for row in rows}

    async def delete_by_organization(self, organization_id: str) -> int:
        """Delete a feed and its messages up to the write limit. Return the number of messages."""
        await self._feeds.delete_one({"_id": organization_id}, session=mongo.session())
        return await mongo.delete_within_budget(self._messages, {OWNER: organization_id})


def _epoch(now: datetime) -> int:
    return int((now - EPOCH).total_seconds())
