"""The places where events are, each once: what a search by distance reads.

There are far fewer places than events, and what is near does not depend on what is searched for. A
place is written before the first event there and forgotten like a word (`term_index`).
"""

import math
from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import Final

from pymongo import ASCENDING, GEOSPHERE, IndexModel, UpdateOne

from services.events.domain.distance import Position, metres
from services.events.storage.search.known_keys import KnownKeys
from services.events.storage.search.term_index import COUNTED_FOR, REFRESH_INTERVAL, RETENTION
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.mongo import Collection, Document, Indexes, Mongo

COLLECTION = "places"
INDEXES: Indexes = {
    COLLECTION: [
        IndexModel([("geo", GEOSPHERE)], name="geo"),
        IndexModel([("countedAt", ASCENDING)], name="counted"),
    ]
}
# What the database's distances and ours may differ by, with room: most at the antipode, 0.2 m.
DOUBT_METRES: Final = 1.0

Far = tuple[float, str]


def name(point: Document) -> str:
    """Return the name of a place by its point."""
    lat, lon = _position(point)
    return f"{lat!r},{lon!r}"


class Places:
    """Places in one collection."""

    def __init__(self, database: Mongo, events: Collection, *, clock: Clock = utc_now) -> None:
        self._places = database[COLLECTION]
        self._events = events
        self._clock = clock
        self._known_keys = KnownKeys()

    async def add(self, points: Iterable[Document]) -> None:
        """Store the places that are not known; points are GeoJSON."""
        now = self._clock()
        named = {name(point): point for point in points}
        wanted = dict.fromkeys(named, ())
        fresh = await self._known_keys.missing(self._places, wanted, now - REFRESH_INTERVAL)
        if fresh:
            changes = [_upsert(named[place], now) for place in fresh]
            await self._places.bulk_write(changes, ordered=False)

    async def at(self, here: Position, distance: float) -> list[str]:
        """Return the places that are exactly so far away."""
        found = await self._near(here, distance - DOUBT_METRES, distance + DOUBT_METRES, 0)
        return [place for far, place in found if far == distance]

    async def beyond(self, here: Position, distance: float, limit: int) -> tuple[list[Far], bool]:
        """Return the nearest of what is further than a distance, and whether more follows.

        What is as far as the last that was read may not have been read, and is left to the next
        call.
        """
        read = await self._near(here, distance - DOUBT_METRES, None, limit)
        more = len(read) == limit
        edge = read[-1][0] - DOUBT_METRES if more else math.inf
        found = sorted(one for one in read if distance < one[0] <= edge)
        return (found, more) if found or not more else await self.beyond(here, distance, 2 * limit)

    async def _near(
        self, here: Position, least: float, most: float | None, limit: int
    ) -> list[Far]:
        lat, lon = here
        point: Document = {"$geometry": {"type": "Point", "coordinates": [lon, lat]}}
        point |= {"$minDistance": max(least, 0.0)}
        point |= {} if most is None else {"$maxDistance": most}
        rows = self._places.find({"geo": {"$near": point}}, {"geo.coordinates": 1}).limit(limit)
        return [(metres(here, _position(row["geo"])), row["_id"]) async for row in rows]

    async def recount(self, limit: int) -> int:
        """Look at the places that were looked at longest ago, forget those without events."""
        now = self._clock()
        due = {"countedAt": {"$lt": now - COUNTED_FOR}}
        rows = self._places.find(due, {"seenAt": 1}).sort("countedAt").limit(limit)
        return sum([await self._recount(row, now) async for row in rows])

    async def _recount(self, row: Document, now: datetime) -> int:
        used = await self._events.find_one({"spot": row["_id"]}, {"_id": 1}) is not None
        if not used and row["seenAt"] < now - RETENTION:
            await self._places.delete_one(row)
        else:
            await self._places.update_one(row, {"$set": {"countedAt": now}})
        return 1


def _position(point: Document) -> Position:
    lon, lat = point["coordinates"]
    return lat, lon


def _upsert(point: Document, now: datetime) -> UpdateOne:
    change = {"$set": {"seenAt": now, "geo": point}, "$setOnInsert": {"countedAt": now}}
    return UpdateOne({"_id": name(point)}, change, upsert=True)


def groups(found: Sequence[Far]) -> list[tuple[float, list[str]]]:
    """Return places that are equally far together, the nearest first."""
    together: dict[float, list[str]] = {}
    for far, place in found:
        together.setdefault(far, []).append(place)
    return sorted(together.items())
