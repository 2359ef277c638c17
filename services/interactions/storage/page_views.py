"""Stores the page views per event and UTC day.

The counters have their own collection, because a write to an event's document would invalidate the
cached responses about the event.
"""

import secrets
from collections.abc import Mapping, Sequence
from datetime import UTC, date, datetime, time, timedelta

from pymongo import DESCENDING, IndexModel

from services.interactions.storage.relations import EVENTS
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Mongo

COUNTS = "page_views"
VISITS = "page_visits"
KEYS = "page_visit_keys"
KEY_BYTES = 32
# Measured from the start of the day. The extra hour allows for clock skew between servers.
RETENTION = timedelta(hours=25)
MAX_EVENTS = 5_000
INDEXES: mongo.Indexes = {
    COUNTS: [IndexModel(["eventId", "day"])],
    VISITS: [IndexModel("expiresAt", expireAfterSeconds=0)],
    KEYS: [IndexModel("expiresAt", expireAfterSeconds=0)],
}


class MongoPageViews:
    """MongoDB repository of page views."""

    def __init__(self, database: Mongo) -> None:
        self._counts = database[COUNTS]
        self._visits = database[VISITS]
        self._keys = database[KEYS]
        self._events = database[EVENTS]

    async def daily_key(self, day: date) -> bytes:
        """Return the random key for hashing a day's visits, creating it on first use."""
        query = {"_id": day.isoformat()}
        if row := await self._keys.find_one(query):
            return bytes(row["key"])
        new_row: Document = {"key": secrets.token_bytes(KEY_BYTES), "expiresAt": _expiry(day)}
        # The update returns a document only if a concurrent request has created the key first.
        row = await self._keys.find_one_and_update(query, {"$setOnInsert": new_row}, upsert=True)
        return bytes((row or new_row)["key"])

    async def add(self, event_id: str, day: date, visit_hash: str) -> bool:
        """Count a visit unless its hash is known. Return whether the visit was counted.

        Transactions would conflict on the counter of a popular event, so the two writes are
        separate. A crash between them loses one view, and never counts a view twice.
        """
        result = await self._visits.update_one(
            {"_id": visit_hash}, {"$setOnInsert": {"expiresAt": _expiry(day)}}, upsert=True
        )
        if result.upserted_id is None:
            return False
        await self._counts.update_one(
            {"_id": f"{event_id}:{day}"},
            {"$inc": {"count": 1}, "$setOnInsert": {"eventId": event_id, "day": day.isoformat()}},
            upsert=True,
        )
        return True

    async def by_day(self, creator_id: str, first: date, last: date) -> Mapping[str, int]:
        """Return the views of a creator's events by ISO date, oldest first."""
        period = {"day": {"$gte": first.isoformat(), "$lte": last.isoformat()}}
        return await self._sum_by("$day", {"creatorId": creator_id}, period)

    async def by_event(self, creator_id: str, event_ids: Sequence[str]) -> Mapping[str, int]:
        """Return the total views by event ID, omitting events that others created."""
        event_query = {"creatorId": creator_id, "_id": {"$in": list(event_ids)}}
        return await self._sum_by("$eventId", event_query, {})

    async def _sum_by(self, key: str, event_query: Document, period: Document) -> Mapping[str, int]:
        events = self._events.find(event_query, {"_id": 1}).sort("startsAt", DESCENDING)
        event_ids = [row["_id"] async for row in events.limit(MAX_EVENTS)]
        stages: list[Document] = [
            {"$match": {"eventId": {"$in": event_ids}, **period}},
            {"$group": {"_id": key, "count": {"$sum": "$count"}}},
            {"$sort": {"_id": 1}},
        ]
        return {row["_id"]: row["count"] async for row in await self._counts.aggregate(stages)}

    async def erase_event(self, event_id: str) -> None:
        """Delete an event's counters, up to the transaction's write budget."""
        await mongo.delete_within_budget(self._counts, {"eventId": event_id})


def _expiry(day: date) -> datetime:
    return datetime.combine(day, time.min, UTC) + RETENTION
