"""Reads events in order of distance, breaking ties by the search's sort order.

Places are read in batches, nearest first. The events of a batch are sorted in memory, and a batch
with too many events is split. Events at a single distance are read in index order.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cmp_to_key
from typing import Any, Final

from services.events.domain.distance import Position
from services.events.storage.search import filters
from services.events.storage.search.index_scan import Hit, IndexScan
from services.events.storage.search.places import Places, group_by_distance
from services.kit.storage.mongo import Document

MAX_PLACES: Final = 1_024
# Fetch extra places, because some have no matching events and a second query costs more.
PLACES_PER_HIT: Final = 1.5
# A batch of places with too many events to sort is reduced by this factor.
SPLIT_FACTOR: Final = 8
MAX_SORTED: Final = 200

EquidistantPlaces = tuple[float, list[str]]


@dataclass(frozen=True)
class DistanceScan:
    """A result stream of events with coordinates, ordered by distance from `origin`."""

    scan: IndexScan
    places: Places
    origin: Position

    async def read(self, after: Sequence[Any] | None, skip: int, limit: int) -> list[Hit]:
        """Return the hits after a cursor position, which is [distance, sort value, event ID]."""
        needed_count = skip + limit
        results: list[Hit] = []
        distance = -1.0
        has_more = True
        batch_size = int(needed_count * PLACES_PER_HIT) + 1
        if after is not None:
            distance = after[0]
            results = await self._read_group(
                (distance, await self.places.at(self.origin, distance)), after[1:], needed_count
            )
        while has_more and len(results) < needed_count:
            places, has_more = await self.places.beyond(self.origin, distance, batch_size)
            place_groups = group_by_distance(places)
            results += await self._read_groups(place_groups, needed_count - len(results))
            distance = place_groups[-1][0] if place_groups else distance
            batch_size = min(batch_size * 4, MAX_PLACES)
        return results[skip:needed_count]

    async def size(self, limit: int) -> int:
        """Count the matching events that have coordinates, up to `limit`."""
        return await self._scan({"placeId": {"$gt": ""}}).size(limit)

    def _scan(self, condition: Document) -> IndexScan:
        return replace(self.scan, conditions=[*self.scan.conditions, condition])

    async def _read_groups(
        self, place_groups: Sequence[EquidistantPlaces], limit: int
    ) -> list[Hit]:
        """Return the first `limit` hits at a batch of places, nearest first."""
        if limit <= 0 or not place_groups:
            return []
        if len(place_groups) == 1:
            return await self._read_group(place_groups[0], None, limit)
        hits = await self._read_unsorted(place_groups)
        if len(hits) <= MAX_SORTED:
            return self._sorted(hits)[:limit]
        split = max(len(place_groups) // SPLIT_FACTOR, 1)
        results = await self._read_groups(place_groups[:split], limit)
        return results + await self._read_groups(place_groups[split:], limit - len(results))

    async def _read_group(
        self, group: EquidistantPlaces, after: Sequence[Any] | None, limit: int
    ) -> list[Hit]:
        """Return the hits at equally distant places, in the search's sort order."""
        distance, place_ids = group
        hits = await self._scan({"placeId": {"$in": place_ids}}).read(after, 0, limit)
        return [hit._replace(position=[distance, *hit.position]) for hit in hits]

    async def _read_unsorted(self, place_groups: Sequence[EquidistantPlaces]) -> list[Hit]:
        """Return unsorted search hits for the events at the given places.

        At most `MAX_SORTED + 1` are read, so the caller can detect that there are too many to sort.
        """
        distances = {
            place_id: distance for distance, place_ids in place_groups for place_id in place_ids
        }
        scan = self._scan({"placeId": {"$in": list(distances)}})
        sort_key = self.scan.sort_key
        query = filters.all_of([filters.any_of(scan.alternatives), *scan.conditions])
        rows = scan.rows.find(query, {"placeId": 1, sort_key.field: 1}).limit(MAX_SORTED + 1)
        return [
            Hit(row["_id"], [distances[row["placeId"]], *sort_key.position(row)])
            async for row in rows
        ]

    def _sorted(self, hits: Iterable[Hit]) -> list[Hit]:
        def compare(hit: Hit, other: Hit) -> int:
            (distance, *left) = hit.position
            (other_distance, *right) = other.position
            if distance != other_distance:
                return -1 if distance < other_distance else 1
            lower = _comparable(left)
            upper = _comparable(right)
            direction = -1 if self.scan.sort_key.descending else 1
            return 0 if lower == upper else -direction if lower < upper else direction

        return sorted(hits, key=cmp_to_key(compare))


def _comparable(position: Sequence[Any]) -> tuple[Any, ...]:
    value, event_id = position
    return (value is not None, value, event_id)
