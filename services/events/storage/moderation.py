"""MongoDB queries for the administrators' event search and for the content of hidden users."""

import re
from collections.abc import Sequence
from typing import Final

import pymongo
from bson import Regex
from pymongo import DESCENDING, ReturnDocument

from services.events.domain.event import Event, Status
from services.events.domain.search.query_term import TEXT_FIELDS
from services.events.storage import documents
from services.events.storage.events import COLLECTION, SEARCH_SECONDS
from services.events.storage.search import filters
from services.events.storage.search.index_scan import EVENT_PROJECTION
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.runtime import write_budget
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Mongo

PICTURE_LISTS: Final = "hidden_picture_lists"
# A message with this many event IDs takes 2 MB.
MAX_EVENT_IDS: Final = 50_000
NOT_DRAFT: Final[Document] = {
    "status": {"$in": [status.value for status in Status if status is not Status.DRAFT]}
}


class MongoAdminSearch:
    """Searches the events' own terms, because the word index omits unlisted events."""

    def __init__(self, database: Mongo) -> None:
        self._events = database[COLLECTION]

    async def search(
        self, words: Sequence[str], organizer_id: str | None, window: Window
    ) -> Page[Event]:
        """Return the events, except drafts, that match all word prefixes, newest first."""
        conditions = [NOT_DRAFT]
        for word in words:
            prefixes = [Regex(f"^{field}:{re.escape(word)}") for field in TEXT_FIELDS]
            conditions.append({"terms": {"$in": prefixes}})
        if organizer_id is not None:
            conditions.append({"organizations": organizer_id})
        rows = self._events.find(filters.all_of(conditions), EVENT_PROJECTION)
        rows = rows.sort({"createdAt": DESCENDING, "_id": DESCENDING})
        rows = rows.skip(window.offset).limit(window.limit + 1)
        with pymongo.timeout(SEARCH_SECONDS):
            return page_from_lookahead([documents.event(row) async for row in rows], window)


class MongoHiddenContent:
    """Finds the events of hidden users, and stores the versions of the lists of hidden pictures."""

    def __init__(self, database: Mongo) -> None:
        self._events = database[COLLECTION]
        self._lists = database[PICTURE_LISTS]

    async def event_ids(self, creator_id: str) -> list[str]:
        """Return up to `MAX_EVENT_IDS` IDs of a user's events, published events first."""
        rows = self._events.find({"creatorId": creator_id}, {"_id": 1}, session=mongo.session())
        return [row["_id"] async for row in rows.sort("status", DESCENDING).limit(MAX_EVENT_IDS)]

    async def hide_permanently(self, creator_id: str) -> list[str]:
        """Hide as many of a user's events as the write budget allows, and return their IDs."""
        remaining = {"creatorId": creator_id, "isHiddenPermanently": {"$ne": True}}
        batch = await mongo.within_budget(self._events, remaining, write_budget.LARGE_ROW)
        event_ids: list[str] = await self._events.distinct("_id", batch, session=mongo.session())
        # Archived, unlisted events are in no list, so the list queries need no further filter.
        flags = {"isHiddenPermanently": True, "isArchived": True, "isUnlisted": True}
        await self._events.update_many(batch, {"$set": flags}, session=mongo.session())
        return event_ids

    async def next_list_version(self, list_id: str) -> int:
        """Increase and return the version of a list of hidden pictures.

        The version is at least the time in milliseconds. It therefore still increases after the
        database was restored to an earlier time than the bucket.
        """
        version = {"$max": [{"$add": ["$version", 1]}, {"$toLong": "$$NOW"}]}
        row = await self._lists.find_one_and_update(
            {"_id": list_id},
            [{"$set": {"version": version}}],
            upsert=True,
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        return int((row or {})["version"])
