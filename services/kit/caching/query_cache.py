"""Keeps what queries of a collection found until the collection changes; for one that seldom does.

Any change ends all results, told by the collection's change stream. While that may have missed
something, or does not run, every query reaches the database.
"""

import hashlib
from typing import Final

import bson

from services.kit.caching.change_stream import ChangeStream
from services.kit.storage.mongo import Collection, Document

# Each result counts as one row more. Rows of a few short fields take 5 MB.
MAX_ROWS: Final = 10_000


class QueryCache:
    """The results of one collection's queries, in one process.

    Args:
        rows: the collection.
        projection: the fields that are read.
    """

    def __init__(self, rows: Collection, projection: Document) -> None:
        self._rows = rows
        self._projection = projection
        self._results: dict[bytes, list[Document]] = {}
        self._size = 0
        self.changes = ChangeStream(
            rows, "", changed=lambda _: self.clear(), interrupted=self.clear
        )

    def clear(self) -> None:
        """Forget all results, and keep none of the queries that are under way."""
        self._results = {}
        self._size = 0

    async def find(self, query: Document, limit: int, *, fresh: bool = False) -> list[Document]:
        """Return up to so many rows, which callers share and must not change.

        Args:
            query: what they fulfil.
            limit: how many at most.
            fresh: the caller may just have changed the collection, in another process.
        """
        key = hashlib.blake2b(bson.encode({"query": query, "limit": limit})).digest()
        results = self._results
        if key in results and self.changes.is_whole and not fresh:
            return results[key]
        rows = self._rows.find(query, self._projection, batch_size=limit)
        found = await rows.limit(limit).to_list()
        if results is self._results and key not in results:
            results[key] = found
            self._size += len(found) + 1
            if self._size > MAX_ROWS:
                self.clear()
        return found
