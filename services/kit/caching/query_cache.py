"""A cache of query results for a collection that rarely changes.

Any change to the collection clears the cache. The cache is bypassed while the change stream is
lagging or stopped.
"""

import hashlib
from typing import Final

import bson

from services.kit.caching.change_stream import ChangeStream
from services.kit.storage.mongo import Collection, Document

# Maximum number of cached documents, plus one per query. Small documents take about 5 MB in total.
MAX_ROWS: Final = 10_000


class QueryCache:
    """An in-process cache of one collection's query results.

    Args:
        collection: The collection to query.
        projection: The fields to read.
    """

    def __init__(self, collection: Collection, projection: Document) -> None:
        self._collection = collection
        self._projection = projection
        self._results: dict[bytes, list[Document]] = {}
        self._size = 0
        self.changes = ChangeStream(
            collection, changed=lambda _: self.clear(), interrupted=self.clear
        )

    def clear(self) -> None:
        """Drop all cached results, and prevent in-flight queries from being cached."""
        self._results = {}
        self._size = 0

    async def find(self, query: Document, limit: int, *, fresh: bool = False) -> list[Document]:
        """Return matching documents, from the cache if possible. Callers must not modify them.

        Args:
            query: MongoDB filter.
            limit: Maximum number of documents.
            fresh: Bypass the cache, so that the caller sees a write it made through another
                service instance.
        """
        self.changes.keep_open()
        key = hashlib.blake2b(bson.encode({"query": query, "limit": limit})).digest()
        results = self._results
        if key in results and self.changes.is_up_to_date and not fresh:
            return results[key]
        cursor = self._collection.find(query, self._projection, batch_size=limit)
        documents = await cursor.limit(limit).to_list()
        if results is self._results and key not in results:
            results[key] = documents
            self._size += len(documents) + 1
            if self._size > MAX_ROWS:
                self.clear()
        return documents
