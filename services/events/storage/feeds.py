"""MongoDB storage of ranked feeds, and the queries for their candidate events."""

import asyncio
import uuid
from collections import Counter
from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Final

import msgspec
from pymongo import ASCENDING, DESCENDING, IndexModel

from services.contracts.distance import Position
from services.events.domain.event import HALF_LIFE_SECONDS, Event
from services.events.domain.feed import Entry, FeedSignals, Muted
from services.events.storage import documents
from services.events.storage.artists import MongoArtistFollows
from services.events.storage.events import COLLECTION, PROFILES
from services.events.storage.search import filters
from services.kit.runtime import write_budget
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Indexes, Mongo

FEEDS: Final = "feeds"
RETENTION: Final = timedelta(hours=1)
# Limit the stored feeds per user, because every distinct `near` position or city creates a feed.
MAX_PER_USER: Final = 20
MAX_CANDIDATES_PER_QUERY: Final = 80
# An organization with more feed candidates than this crowds out other followed organizations.
FAIR_SHARE: Final = MAX_CANDIDATES_PER_QUERY // 4
# An event is popular if its score equals at least 2 ** 3 likes given right now. See `with_vote`.
POPULAR_VOTES_LOG2: Final = 3.0
SOONEST: Final[Document] = {"date": ASCENDING}
MOST_POPULAR: Final[Document] = {"popularity": DESCENDING}
# Candidates are only ranked, so they need few fields. Each feed page loads its events in full.
RANKING_PROJECTION: Final[Document] = {
    "creatorId": 1,
    "collaboratorIds": 1,
    "status": 1,
    "createdAt": 1,
    "date": 1,
    "endDate": 1,
    "tags": 1,
    "lineup.name": 1,
    "lineup.artistId": 1,
    "location.lat": 1,
    "location.lon": 1,
    "prices": {"$literal": []},
}
FEED_INDEXES: Indexes = {
    FEEDS: [
        IndexModel([("userId", ASCENDING), ("createdAt", DESCENDING)]),
        IndexModel("mentionedUserIds"),
        IndexModel("createdAt", expireAfterSeconds=int(RETENTION.total_seconds())),
    ]
}


class MongoFeeds:
    """Stores ranked feeds for one hour and loads candidate events for new feeds."""

    def __init__(self, database: Mongo) -> None:
        self._feeds = database[FEEDS]
        self._events = database[COLLECTION]
        self._profiles = database[PROFILES]
        self._artist_follows = MongoArtistFollows(database)

    async def followed_artist_ids(self, user_id: str) -> Sequence[str]:
        """Return the IDs of the artists that a user follows."""
        return [follow.artist_id for follow in await self._artist_follows.of_user(user_id)]

    async def candidates(
        self, signals: FeedSignals, now: datetime
    ) -> tuple[Sequence[Event], frozenset[str]]:
        """Return the candidate events for a feed, and the IDs of the popular ones.

        There is one query each for popular events, followed organizations, followed artists, liked
        tags, events that friends attend, and the next events overall. The events have only the
        fields for ranking.
        """
        votes = now.timestamp() / HALF_LIFE_SECONDS + POPULAR_VOTES_LOG2
        conditions: list[Document] = [{}]
        if tags := set(signals.tags).difference(signals.muted.tags):
            conditions.append({"tags": {"$in": sorted(tags)}})
        if signals.artists:
            conditions.append({"lineup.artistId": {"$in": sorted(signals.artists)}})
        if signals.going:
            conditions.append({"_id": {"$in": sorted(signals.going)}})
        popular, *others = await asyncio.gather(
            self._find_upcoming({"popularity": {"$gte": votes}}, signals, now, MOST_POPULAR),
            self._find_followed_events(signals, now),
            *(self._find_upcoming(condition, signals, now) for condition in conditions),
        )
        events = {event.id: event for batch in (popular, *others) for event in batch}
        return list(events.values()), frozenset(event.id for event in popular)

    async def _find_followed_events(self, signals: FeedSignals, now: datetime) -> list[Event]:
        """Return the next events of followed organizations.

        If a few organizations fill the result, a second query adds the events of the others.
        """
        followed = signals.followed.difference(signals.muted.organizations)
        if not followed:
            return []
        events = await self._find_upcoming(
            {"organizations": {"$in": sorted(followed)}}, signals, now
        )
        counts = Counter(
            user_id for event in events for user_id in (event.creator_id, *event.collaborator_ids)
        )
        others = sorted(user_id for user_id in followed if counts[user_id] <= FAIR_SHARE)
        if len(events) == MAX_CANDIDATES_PER_QUERY and 0 < len(others) < len(followed):
            events += await self._find_upcoming({"organizations": {"$in": others}}, signals, now)
        return events

    async def _find_upcoming(
        self, condition: Document, signals: FeedSignals, now: datetime, order: Document = SOONEST
    ) -> list[Event]:
        muted = signals.muted
        query = {**filters.published(now), **filters.LISTED, **condition}
        if signals.city is not None:
            query["cityKey"] = signals.city
        if muted != Muted():  # `$nor` stops the query planner from trying these fields' indexes.
            query["$nor"] = [
                {"organizations": {"$in": muted.organizations}},
                {"tags": {"$in": muted.tags}},
            ]
        query = filters.all_of([query, filters.not_hidden(signals.visibility)])
        rows = (
            self._events.find(query, RANKING_PROJECTION).sort(order).limit(MAX_CANDIDATES_PER_QUERY)
        )
        return [documents.event(row) async for row in rows]

    async def store(
        self,
        user_id: str,
        origin: Position | None,
        now: datetime,
        entries: Sequence[Entry],
        *,
        city: str | None = None,
        version: int = 0,
    ) -> str:
        """Store a feed and return its ID. Only a user's 20 newest feeds are retained."""
        feed_id = uuid.uuid4().hex
        mentioned_ids = {
            mentioned_id
            for entry in entries
            for reason in entry.reasons
            for mentioned_id in reason.user_ids
        }
        row = {"_id": feed_id, "userId": user_id, "createdAt": now, "origin": origin, "city": city}
        row |= {"mentionedUserIds": sorted(mentioned_ids), "entries": msgspec.to_builtins(entries)}
        await self._feeds.insert_one({**row, "version": version})
        await mongo.trim_to_newest(self._feeds, {"userId": user_id}, "createdAt", MAX_PER_USER)
        return feed_id

    async def latest(
        self,
        user_id: str,
        origin: Position | None,
        since: datetime,
        limit: int,
        *,
        city: str | None = None,
        version: int = 0,
    ) -> tuple[str, Sequence[Entry]] | None:
        """Return the ID and first entries of the newest feed of a `version` built after `since`."""
        query = {
            "userId": user_id,
            "createdAt": {"$gt": since},
            "origin": origin,
            "city": city,
            "version": version,
        }
        projection = {"entries": {"$slice": [0, limit]}}
        row = await self._feeds.find_one(query, projection, sort=[("createdAt", DESCENDING)])
        if row is None:
            return None
        return row["_id"], msgspec.convert(row["entries"], list[Entry])

    async def entries(self, feed_id: str, start: int, limit: int) -> Sequence[Entry] | None:
        """Return a slice of a stored feed, or None if the feed has expired."""
        projection = {"entries": {"$slice": [start, limit]}}
        row = await self._feeds.find_one({"_id": feed_id}, projection)
        return None if row is None else msgspec.convert(row["entries"], list[Entry])

    async def invalidate(self, *user_ids: str) -> None:
        """Mark the users' feeds as stale, so the next first-page request rebuilds them."""
        change = {"$inc": {"feedVersion": 1}}
        await self._profiles.update_many(
            {"_id": {"$in": user_ids}}, change, session=mongo.session()
        )

    async def version(self, user_id: str) -> int:
        """Return how often a user's feeds have been invalidated."""
        row = await self._profiles.find_one({"_id": user_id}, {"feedVersion": 1})
        return int((row or {}).get("feedVersion", 0))

    async def erase(self, user_id: str) -> None:
        """Delete a user's feeds and feeds that mention the user, up to the write budget."""
        query = {"$or": [{"userId": user_id}, {"mentionedUserIds": user_id}]}
        await mongo.delete_within_budget(self._feeds, query, write_budget.LARGE_ROW)
