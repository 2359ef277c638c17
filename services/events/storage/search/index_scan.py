"""Streams of a search's results, and the one that scans an index in its order."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple, Protocol

from services.events.storage.search import filters
from services.events.storage.search.sort_keys import SortKey
from services.kit.storage.mongo import Collection, Document

# What events are only found by; sort keys are read, as cursors hold them.
DERIVED = dict.fromkeys(
    (
        "terms",
        "geo",
        "spot",
        "cityKey",
        "organizations",
        "endsAt",
        "priceBins",
        "termPairs",
        "request",
    ),
    0,
)
# Above so many terms an index's ranges cannot be merged in order any more.
MAX_MERGED_RANGES = 150


class Hit(NamedTuple):
    """An event that was found, where it stands in its stream, and its document if it was read."""

    id: str
    position: list[Any]
    row: Document | None = None


class ResultStream(Protocol):
    """A part of a search's results, with an order of its own."""

    async def read(self, after: Sequence[Any] | None, skip: int, limit: int) -> list[Hit]:
        """Return hits after a position, some skipped."""
        ...

    async def size(self, most: int) -> int:
        """Return how many hits there are, at most so many."""
        ...


@dataclass(frozen=True)
class IndexScan:
    """Events that fulfil one of the alternatives and all conditions, in the order of an index."""

    rows: Collection
    alternatives: Sequence[Document]
    conditions: Sequence[Document]
    sort_key: SortKey
    fields: Document = field(default_factory=lambda: dict(DERIVED))

    async def read(self, after: Sequence[Any] | None, skip: int, limit: int) -> list[Hit]:
        """Return hits after a position."""
        found: list[Document] = []
        steps = [({}, self.sort_key.sort)] if after is None else self.sort_key.seek(after)
        for onward, sort in steps:
            if len(found) < limit:
                found += await self._find(onward, sort, skip, limit - len(found))
        return [Hit(row["_id"], self.sort_key.position(row), row) for row in found]

    async def size(self, most: int) -> int:
        """Return how many there are, at most so many."""
        query = filters.every([filters.some(self.alternatives), *self.conditions])
        return await self.rows.count_documents(query, limit=most)

    async def _find(
        self, onward: Document, sort: dict[str, int], skip: int, limit: int
    ) -> list[Document]:
        queries = [filters.every([one, *self.conditions, onward]) for one in self.alternatives]
        if len(queries) == 1:
            rows = self.rows.find(queries[0], self.fields).sort(sort)
            return await rows.skip(skip).limit(limit).to_list()
        most: list[Document] = [{"$sort": sort}, {"$limit": skip + limit}]
        first, *others = [[{"$match": one}, *most] for one in queries]
        stages: list[Document] = [
            {"$unionWith": {"coll": self.rows.name, "pipeline": other}} for other in others
        ]
        stages += [{"$sort": sort}, {"$skip": skip}, {"$limit": limit}, {"$project": self.fields}]
        cursor = await self.rows.aggregate([*first, *stages])
        return await cursor.to_list()
