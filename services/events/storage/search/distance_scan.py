"""Scans events by distance, the nearest first; what is equally far in the order of the search.

Places come from the nearest outwards, and with each the events there. One place, or several that
are equally far, is a scan of an index; of many at once all that fits is read and sorted, as long
as that is little.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cmp_to_key
from typing import Any, Final

from services.events.domain.distance import Position
from services.events.storage.search import filters
from services.events.storage.search.index_scan import Hit, IndexScan
from services.events.storage.search.places import Places, groups
from services.kit.storage.mongo import Document

MAX_PLACES: Final = 1_024
# Some places have nothing that fits, and asking again costs more than reading them.
PLACES_PER_HIT: Final = 1.5
# Of places where more happens than is sorted, so many times fewer are looked at next.
FEWER: Final = 8
MAX_SORTED: Final = 200

Group = tuple[float, list[str]]


@dataclass(frozen=True)
class DistanceScan:
    """What a scan would find that has coordinates, by distance in metres."""

    scan: IndexScan
    places: Places
    here: Position

    async def read(self, after: Sequence[Any] | None, skip: int, limit: int) -> list[Hit]:
        """Return hits after a position: distance, value and id."""
        wanted = skip + limit
        found: list[Hit] = []
        far = -1.0
        more = True
        asked = int(wanted * PLACES_PER_HIT) + 1
        if after is not None:
            far = after[0]
            found = await self._at((far, await self.places.at(self.here, far)), after[1:], wanted)
        while more and len(found) < wanted:
            read, more = await self.places.beyond(self.here, far, asked)
            around = groups(read)
            found += await self._among(around, wanted - len(found))
            far = around[-1][0] if around else far
            asked = min(asked * 4, MAX_PLACES)
        return found[skip:wanted]

    async def size(self, most: int) -> int:
        """Return how many there are, at most so many."""
        return await self._scan({"spot": {"$gt": ""}}).size(most)

    def _scan(self, condition: Document) -> IndexScan:
        return replace(self.scan, conditions=[*self.scan.conditions, condition])

    async def _among(self, around: Sequence[Group], limit: int) -> list[Hit]:
        """Return the first hits of several places, the nearest place first."""
        if limit <= 0 or not around:
            return []
        if len(around) == 1:
            return await self._at(around[0], None, limit)
        hits = await self._all(around)
        if len(hits) <= MAX_SORTED:
            return self._sorted(hits)[:limit]
        near = max(len(around) // FEWER, 1)
        found = await self._among(around[:near], limit)
        return found + await self._among(around[near:], limit - len(found))

    async def _at(self, group: Group, after: Sequence[Any] | None, limit: int) -> list[Hit]:
        """Return hits at one distance, in the order of the search."""
        far, names = group
        hits = await self._scan({"spot": {"$in": names}}).read(after, 0, limit)
        return [hit._replace(position=[far, *hit.position]) for hit in hits]

    async def _all(self, around: Sequence[Group]) -> list[Hit]:
        """Return all hits of several places in no order, or one too many."""
        far = {name: distance for distance, names in around for name in names}
        scan = self._scan({"spot": {"$in": list(far)}})
        sort_key = self.scan.sort_key
        query = filters.every([filters.some(scan.alternatives), *scan.conditions])
        rows = scan.rows.find(query, {"spot": 1, sort_key.field: 1}).limit(MAX_SORTED + 1)
        return [Hit(row["_id"], [far[row["spot"]], *sort_key.position(row)]) async for row in rows]

    def _sorted(self, hits: Iterable[Hit]) -> list[Hit]:
        def compare(one: Hit, other: Hit) -> int:
            (far, *left) = one.position
            (away, *right) = other.position
            if far != away:
                return -1 if far < away else 1
            lower = _comparable(left)
            upper = _comparable(right)
            way = -1 if self.scan.sort_key.descending else 1
            return 0 if lower == upper else -way if lower < upper else way

        return sorted(hits, key=cmp_to_key(compare))


def _comparable(position: Sequence[Any]) -> tuple[Any, ...]:
    value, last = position
    return (value is not None, value, last)
