"""Caches which words and places are already indexed, to avoid a query on each event save."""

from collections import OrderedDict
from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Final

from services.kit.storage.mongo import Collection

MAX_KEYS: Final = 20_000
PROJECTION: Final = {"fields": 1, "seenAt": 1}


class KeyCache:
    """An LRU cache of indexed words or places, each with its `seenAt` time and field codes.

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

    def has(self, key: str, since: datetime, fields: Iterable[str] = ()) -> bool:
        """Return whether a key is cached with all `fields` and a `seenAt` later than `since`."""
        seen_at, known = self._rows.get(key, (since, frozenset()))
        return seen_at > since and known.issuperset(fields)

    async def missing(
        self, rows: Collection, wanted: Mapping[str, Iterable[str]], since: datetime
    ) -> list[str]:
        """Return the keys to upsert: those not stored, lacking a field, or stale as of `since`."""
        uncached = [key for key, fields in wanted.items() if not self.has(key, since, fields)]
        if not uncached:
            return []
        query = {"_id": {"$in": uncached}, "seenAt": {"$gt": since}}
        async for row in rows.find(query, PROJECTION).limit(len(uncached)):
            self.add(row["_id"], row["seenAt"], row.get("fields", ()))
        return [key for key in uncached if not self.has(key, since, wanted[key])]
