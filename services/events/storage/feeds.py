"""Feeds as they were made, and the events that they are made of."""

import asyncio
import uuid
from collections import Counter
from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Final

import msgspec
from pymongo import ASCENDING, DESCENDING, IndexModel

from services.events.domain.distance import Position
from services.events.domain.event import HALF_LIFE_SECONDS, Event
from services.events.domain.feed import Entry, Muted, Taste
from services.events.storage import documents
from services.events.storage.events import COLLECTION
from services.events.storage.search import filters
from services.events.storage.search.index_scan import DERIVED
from services.kit.runtime import write_budget
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Indexes, Mongo

FEEDS: Final = "feeds"
KEPT_FOR: Final = timedelta(hours=1)
# The document that says since when feeds are whole; it expires with those that it is about.
OLDEST: Final = "oldest"
# Each other position makes a feed.
MAX_PER_USER: Final = 20
MAX_OF_EACH: Final = 80
# With more of them than this, one organization crowds out others that somebody follows.
FAIR_SHARE: Final = MAX_OF_EACH // 4
# As many votes of today make a night popular: the logarithm of their number, see `with_vote`.
POPULAR_VOTES: Final = 3.0
SOONEST: Final[Document] = {"date": ASCENDING}
MOST_VOTED: Final[Document] = {"popularity": DESCENDING}
FEED_INDEXES: Indexes = {
    FEEDS: [
        IndexModel([("userId", ASCENDING), ("madeAt", DESCENDING)], name="of_user"),
        IndexModel("names", name="names"),
        IndexModel("madeAt", expireAfterSeconds=int(KEPT_FOR.total_seconds()), name="expiry"),
    ]
}


class MongoFeeds:
    """Feeds in one collection, made of the events in another."""

    def __init__(self, database: Mongo) -> None:
        self._feeds = database[FEEDS]
        self._events = database[COLLECTION]

    async def candidates(
        self, taste: Taste, now: datetime
    ) -> tuple[Sequence[Event], frozenset[str]]:
        """Return the next events of each reason and the next of all, and which are popular."""
        votes = now.timestamp() / HALF_LIFE_SECONDS + POPULAR_VOTES
        muted = taste.muted
        conditions: list[Document] = [
            {"tags": {"$in": sorted(set(taste.tags).difference(taste.muted.tags))}},
            {"_id": {"$in": sorted(taste.going)}},
            {},
        ]
        popular, *others = await asyncio.gather(
            self._coming({"popularity": {"$gte": votes}}, muted, now, MOST_VOTED),
            self._of_followed(taste, now),
            *(self._coming(one, muted, now) for one in conditions),
        )
        events = [event for found in (popular, *others) for event in found]
        return events, frozenset(event.id for event in popular)

    async def _of_followed(self, taste: Taste, now: datetime) -> list[Event]:
        """Return the next events of who is followed; where few fill the list, the others' too."""
        muted = taste.muted
        followed = taste.followed.difference(muted.organizations)
        found = await self._coming({"organizations": {"$in": sorted(followed)}}, muted, now)
        counts = Counter(
            one for event in found for one in (event.creator_id, *event.collaborator_ids)
        )
        others = sorted(one for one in followed if counts[one] <= FAIR_SHARE)
        if len(found) == MAX_OF_EACH and 0 < len(others) < len(followed):
            found += await self._coming({"organizations": {"$in": others}}, muted, now)
        return found

    async def _coming(
        self, condition: Document, muted: Muted, now: datetime, order: Document = SOONEST
    ) -> list[Event]:
        query = {**filters.published(now), **condition}
        if muted != Muted():  # in a form that no index is tried for
            query["$nor"] = [
                {"organizations": {"$in": muted.organizations}},
                {"tags": {"$in": muted.tags}},
            ]
        rows = self._events.find(query, DERIVED).sort(order).limit(MAX_OF_EACH)
        return [documents.event(row) async for row in rows]

    async def store(
        self, user_id: str, here: Position | None, now: datetime, entries: Sequence[Entry]
    ) -> str:
        """Store a feed and return its id; of a user's, the last 20 are kept."""
        feed_id = uuid.uuid4().hex
        names = {one for entry in entries for reason in entry.reasons for one in reason.user_ids}
        row = {"_id": feed_id, "userId": user_id, "madeAt": now, "here": here}
        row |= {"names": sorted(names), "entries": msgspec.to_builtins(entries)}
        await self._feeds.insert_one(row)
        await mongo.keep_newest(self._feeds, {"userId": user_id}, "madeAt", MAX_PER_USER)
        return feed_id

    async def latest(
        self, user_id: str, here: Position | None, since: datetime, limit: int
    ) -> tuple[str, Sequence[Entry]] | None:
        """Return the id and the beginning of a feed made since then, if nothing outdated it."""
        own = {"userId": user_id, "madeAt": {"$gt": since}, "here": here, "outdated": None}
        # Where all feeds were outdated after the last of these was made, that is what comes first.
        newest = [("madeAt", DESCENDING), ("_id", DESCENDING)]
        part = {"entries": {"$slice": [0, limit]}}
        row = await self._feeds.find_one({"$or": [{"_id": OLDEST}, own]}, part, sort=newest)
        if row is None or row["_id"] == OLDEST:
            return None
        return row["_id"], msgspec.convert(row["entries"], list[Entry])

    async def entries(self, feed_id: str, start: int, limit: int) -> Sequence[Entry] | None:
        """Return a part of a feed, ``None`` where it is no longer kept."""
        part = {"entries": {"$slice": [start, limit]}}
        row = await self._feeds.find_one({"_id": feed_id}, part)
        return None if row is None else msgspec.convert(row["entries"], list[Entry])

    async def outdate(self, *user_ids: str) -> None:
        """Have the next first page be of a new feed."""
        query = {"userId": {"$in": user_ids}}
        change = {"$set": {"outdated": True}}
        await self._feeds.update_many(query, change, session=mongo.session())

    async def outdate_all(self, now: datetime) -> None:
        """Have the next first page be of a new feed, for whoever's was made before."""
        # In no transaction: those of all partitions would be rivals, and twice does no harm.
        await self._feeds.update_one({"_id": OLDEST}, {"$max": {"madeAt": now}}, upsert=True)

    async def forget(self, user_id: str) -> None:
        """Delete a user's feeds, and those that name the user."""
        query = {"$or": [{"userId": user_id}, {"names": user_id}]}
        await mongo.delete_within_budget(self._feeds, query, write_budget.LARGE_ROW)
