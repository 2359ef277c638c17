"""Queries and maintains an organization's statistics per day and per event."""

from collections.abc import Mapping, Sequence
from datetime import date

import msgspec
from pymongo import DESCENDING

from services.contracts.messages import DELETED_USER_ID
from services.interactions.domain import DRAFT, Day, Event
from services.interactions.storage import daily_counts
from services.interactions.storage.daily_counts import DAILY_COUNTS, Change, day_id
from services.interactions.storage.relations import EVENTS
from services.kit.http.paging import Window
from services.kit.runtime import write_budget
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Mongo

# Maps a collection to the field that counts its documents per day.
COUNTERS = {"likes": "likes", "attendance": "participants"}


class MongoInsights:
    """MongoDB repository of organizations' statistics."""

    def __init__(self, database: Mongo) -> None:
        self._database = database
        self._days = database[DAILY_COUNTS]
        self._events = database[EVENTS]

    async def days(self, organization_id: str, first: date, last: date) -> Mapping[date, Day]:
        """Return an organization's counts for the days in a range that had activity."""
        rows = self._days.find(_between(organization_id, first, last))
        return {
            date.fromisoformat(row["_id"].rpartition(":")[2]): msgspec.convert(row, Day)
            async for row in rows
        }

    async def events(
        self, organization_id: str, window: Window
    ) -> tuple[Sequence[tuple[str, Event]], int]:
        """Return a page of the non-draft events an organization created, and their total count.

        The event with the most participants comes first.
        """
        query = {"creatorId": organization_id, "status": {"$nin": [None, DRAFT]}}
        rows = self._events.find(query).sort([("participants", DESCENDING), ("_id", DESCENDING)])
        rows = rows.skip(window.offset).limit(window.limit)
        events = [(row["_id"], msgspec.convert(row, Event)) async for row in rows]
        return events, await self._events.count_documents(query)

    async def credit_creator(self, event_id: str, creator_id: str) -> None:
        """Add an event's existing likes and attendance to its creator's daily statistics.

        This applies only while the local copy of the event has no creator, such as when an order
        arrives before the event itself.
        """
        # An event has a revision only after its first interaction.
        query = {"_id": event_id, "creatorId": None, "revision": {"$exists": True}}
        if await self._events.find_one(query, {"_id": 1}, session=mongo.session()):
            await self._count_event(event_id, creator_id, 1)

    async def erase_event(self, event_id: str) -> None:
        """Subtract an event's likes and participants from the daily counts, before its deletion."""
        row = await self._events.find_one({"_id": event_id}, session=mongo.session())
        if row is not None:
            await self._lock_last_day(row.get("creatorId") or "")
            await self._count_event(event_id, row.get("creatorId"), -1)

    async def _lock_last_day(self, organization_id: str) -> None:
        """Lock an organization's most recent daily statistics document.

        That document is written most often. Locking it first prevents a write conflict from
        aborting the transaction after a long aggregation.
        """
        await self._days.find_one_and_update(
            _between(organization_id, date.min, date.max),
            mongo.LOCK,
            sort=[("_id", DESCENDING)],
            session=mongo.session(),
        )

    async def _count_event(self, event_id: str, creator_id: str | None, by: int) -> None:
        at = {"$dateTrunc": {"date": "$createdAt", "unit": "day"}}
        group: Document = {"_id": at, "number": {"$sum": 1}}
        for collection, counter in COUNTERS.items():
            rows = await self._database[collection].aggregate(
                [{"$match": {"target": event_id}}, {"$group": group}], session=mongo.session()
            )
            changes = [
                Change(creator_id, row["_id"], counter, by * row["number"]) async for row in rows
            ]
            await daily_counts.count(self._days, changes)

    async def detach_events(self, creator_id: str) -> Sequence[str]:
        """Remove a creator from a small batch of events, and return the IDs of the events."""
        query = {"creatorId": creator_id}
        batch = await mongo.within_budget(self._events, query, write_budget.ROUND_TRIPS)
        event_ids = await self._events.distinct("_id", batch, session=mongo.session())
        change = {"$set": {"creatorId": DELETED_USER_ID}}
        await self._events.update_many(batch, change, session=mongo.session())
        return event_ids

    async def delete_daily_counts(self, organization_id: str) -> int:
        """Delete an organization's daily counts, and return the number of days."""
        all_days = _between(organization_id, date.min, date.max)
        return (await self._days.delete_many(all_days, session=mongo.session())).deleted_count


def _between(organization_id: str, first: date, last: date) -> Document:
    return {"_id": {"$gte": day_id(organization_id, first), "$lte": day_id(organization_id, last)}}
