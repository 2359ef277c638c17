"""Insights: the days of an organization and the counters of its events, read by their indexes."""

from collections.abc import Mapping, Sequence
from datetime import date

import msgspec
from pymongo import DESCENDING

from services.interactions.domain import DRAFT, Day, Event
from services.interactions.storage import days
from services.interactions.storage.days import DAYS, Change, day_id
from services.interactions.storage.relations import EVENTS
from services.kit.http.paging import Window
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Mongo

# The counters of the collections whose rows name only the event; a review names its creator, too.
COUNTERS = {"likes": "likes", "attendance": "participants"}


class MongoInsights:
    """What is counted for organizations."""

    def __init__(self, database: Mongo) -> None:
        self._database = database
        self._days = database[DAYS]
        self._events = database[EVENTS]

    async def days(self, organization_id: str, first: date, last: date) -> Mapping[date, Day]:
        """Return the days from one to another on which something was done."""
        rows = self._days.find(_between(organization_id, first, last))
        return {
            date.fromisoformat(row["_id"].rpartition(":")[2]): msgspec.convert(row, Day)
            async for row in rows
        }

    async def events(
        self, organization_id: str, asked: Window
    ) -> tuple[Sequence[tuple[str, Event]], int]:
        """Return events that an organization published, by participants, and how many there are."""
        query = {"creatorId": organization_id, "status": {"$nin": [None, DRAFT]}}
        rows = self._events.find(query).sort([("participants", DESCENDING), ("_id", DESCENDING)])
        rows = rows.skip(asked.offset).limit(asked.limit)
        found = [(row["_id"], msgspec.convert(row, Event)) async for row in rows]
        return found, await self._events.count_documents(query)

    async def adopt_event(self, event_id: str, creator_id: str) -> None:
        """Count what was done about an event before its creator was known, if it was not."""
        query = {"_id": event_id, "creatorId": None}
        if await self._events.find_one(query, {"_id": 1}, session=mongo.session()):
            await self._count_event(event_id, creator_id, 1)

    async def forget_event(self, event_id: str) -> None:
        """Take an event's likes and guests off the days; to be called before it is removed."""
        row = await self._events.find_one({"_id": event_id}, session=mongo.session())
        if row is not None:
            await self._lock_last_day(row.get("creatorId") or "")
            await self._count_event(event_id, row.get("creatorId"), -1)

    async def _lock_last_day(self, organization_id: str) -> None:
        """Write the day that others write all the time: after a long count it would be too late."""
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
            await days.count(self._days, changes)

    async def forget_organization(self, organization_id: str) -> int:
        """Delete all days of an organization; return how many."""
        every = _between(organization_id, date.min, date.max)
        return (await self._days.delete_many(every, session=mongo.session())).deleted_count


def _between(organization_id: str, first: date, last: date) -> Document:
    return {"_id": {"$gte": day_id(organization_id, first), "$lte": day_id(organization_id, last)}}
