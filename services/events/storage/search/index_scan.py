"""The interface of search result streams, and a stream that reads events in index order."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple, Protocol

from services.events.storage.search import filters
from services.events.storage.search.sort_keys import SortKey
from services.kit.storage.mongo import Collection, Document

# Projection that omits lookup-only fields. Sort keys are included because cursors need them.
EVENT_PROJECTION = dict.fromkeys(
    (
        "terms",
        "geo",
        "placeId",
        "cityKey",
        "organizations",
        "priceBins",
        "termPairs",
        "request",
    ),
    0,
)
# MongoDB can merge only a limited number of index ranges (`$in` values) in sort order. Beyond that
# it sorts in memory, so queries aim to use at most this many.
MAX_MERGED_RANGES = 150


class Hit(NamedTuple):
    """A search hit: the event ID, its cursor position, and its document if already loaded."""

    id: str
    position: list[Any]
    row: Document | None = None


class ResultStream(Protocol):
    """An ordered segment of a search's results. A search reads its streams in sequence."""

    async def read(self, after: Sequence[Any] | None, skip: int, limit: int) -> list[Hit]:
        """Return up to `limit` hits after cursor position `after`, skipping the first `skip`."""
        ...

    async def size(self, limit: int) -> int:
        """Count the stream's hits, up to `limit`."""
        ...


@dataclass(frozen=True)
class IndexScan:
    """A stream of events that match any of `alternatives` and all `conditions`, in index order."""

    rows: Collection
    alternatives: Sequence[Document]
    conditions: Sequence[Document]
    sort_key: SortKey
    fields: Document = field(default_factory=lambda: dict(EVENT_PROJECTION))

    async def read(self, after: Sequence[Any] | None, skip: int, limit: int) -> list[Hit]:
        """Return up to `limit` hits after cursor position `after`, skipping the first `skip`."""
        rows: list[Document] = []
        steps = [({}, self.sort_key.sort)] if after is None else self.sort_key.seek(after)
        for seek_filter, sort in steps:
            if len(rows) < limit:
                rows += await self._find(seek_filter, sort, skip, limit - len(rows))
        return [Hit(row["_id"], self.sort_key.position(row), row) for row in rows]

    async def size(self, limit: int) -> int:
        """Count the matching events, up to `limit`."""
        query = filters.all_of([filters.any_of(self.alternatives), *self.conditions])
        return await self.rows.count_documents(query, limit=limit)

    async def _find(
        self, seek_filter: Document, sort: dict[str, int], skip: int, limit: int
    ) -> list[Document]:
        queries = [
            filters.all_of([query, *self.conditions, seek_filter]) for query in self.alternatives
        ]
        if len(queries) == 1:
            rows = self.rows.find(queries[0], self.fields).sort(sort)
            return await rows.skip(skip).limit(limit).to_list()
        top_stages: list[Document] = [{"$sort": sort}, {"$limit": skip + limit}]
        first, *others = [[{"$match": query}, *top_stages] for query in queries]
        stages: list[Document] = [
            {"$unionWith": {"coll": self.rows.name, "pipeline": other}} for other in others
        ]
        stages += [{"$sort": sort}, {"$skip": skip}, {"$limit": limit}, {"$project": self.fields}]
        cursor = await self.rows.aggregate([*first, *stages])
        return await cursor.to_list()
