"""Caches which words and places are already indexed, to avoid a query on each event save."""

from collections import OrderedDict
from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Final

from services.kit.storage.mongo import Collection

MAX_KEYS: Final = 20_000
PROJECTION: Final = {"fields": 1, "seenAt": 1}


class KeyCache:
    """An in-memory cache of the words or places that are already in the search index.

    Each entry has `seenAt`, when saving an event last refreshed the key. A word also has the codes
    of the event fields in which it occurs, such as "t" for the title.

    Args:
        max_size: the maximum number of cached keys.
    """

    def __init__(self, max_size: int = MAX_KEYS) -> None:
        self._rows: OrderedDict[str, tuple[datetime, frozenset[str]]] = OrderedDict()
        self._max_size = max_size

    def add(self, key: str, seen_at: datetime, fields: Iterable[str] = ()) -> None:
        """Cache a stored key, evicting the oldest entry if the cache is full."""
        self._rows[key] = (seen_at, frozenset(fields))
        self._rows.move_to_end(key)
        if len(self._rows) > self._max_size:
            self._rows.popitem(last=False)

    def discard_with_fields(self, keys: Iterable[str], fields: Iterable[str]) -> None:
        """Evict those of `keys` that are cached with exactly these field codes."""
        for key in keys:
            if key in self._rows and self._rows[key][1] == frozenset(fields):
                del self._rows[key]

    def has(self, key: str, since: datetime, fields: Iterable[str] = ()) -> bool:
        """Return whether a word or place is cached for all `fields` and refreshed after `since`."""
        seen_at, known = self._rows.get(key, (since, frozenset()))
        return seen_at > since and known.issuperset(fields)

    async def missing(
        self, rows: Collection, fields_by_key: Mapping[str, Iterable[str]], since: datetime
    ) -> list[str]:
        """Return the words or place IDs that must be written to the search index.

        Args:
            rows: the word or place collection, which is queried on a cache miss.
            fields_by_key: the keys to check, each with the event field codes that it must list.
            since: a key last refreshed at or before this time must be written again.
        """
        uncached = [
            key for key, fields in fields_by_key.items() if not self.has(key, since, fields)
        ]
        if not uncached:
            return []
        query = {"_id": {"$in": uncached}, "seenAt": {"$gt": since}}
        async for row in rows.find(query, PROJECTION).limit(len(uncached)):
            self.add(row["_id"], row["seenAt"], row.get("fields", ()))
        return [key for key in uncached if not self.has(key, since, fields_by_key[key])]
