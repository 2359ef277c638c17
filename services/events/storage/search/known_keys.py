"""Caches which keys a collection has, so that a save need not ask again."""

from collections import OrderedDict
from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Final

from services.kit.storage.mongo import Collection

MAX_KEYS: Final = 20_000
PROJECTION: Final = {"spots": 1, "seenAt": 1}


class KnownKeys:
    """An LRU cache of rows' keys, each with its `seenAt` and the fields of events that have it.

    Args:
        most: how many keys are kept; the least recently used make room.
    """

    def __init__(self, most: int = MAX_KEYS) -> None:
        self._rows: OrderedDict[str, tuple[datetime, frozenset[str]]] = OrderedDict()
        self._most = most

    def add(self, key: str, seen_at: datetime, fields: Iterable[str] = ()) -> None:
        """Remember a row as it is stored."""
        self._rows[key] = (seen_at, frozenset(fields))
        self._rows.move_to_end(key)
        if len(self._rows) > self._most:
            self._rows.popitem(last=False)

    def has(self, key: str, since: datetime, fields: Iterable[str] = ()) -> bool:
        """Tell whether a key is cached with all these fields, and was used after a moment."""
        seen_at, known = self._rows.get(key, (since, frozenset()))
        return seen_at > since and known.issuperset(fields)

    async def missing(
        self, rows: Collection, wanted: Mapping[str, Iterable[str]], since: datetime
    ) -> list[str]:
        """Return the keys that need writing: not stored, lacking a field, or unused since then."""
        asked = [key for key, fields in wanted.items() if not self.has(key, since, fields)]
        if not asked:
            return []
        query = {"_id": {"$in": asked}, "seenAt": {"$gt": since}}
        async for row in rows.find(query, PROJECTION).limit(len(asked)):
            self.add(row["_id"], row["seenAt"], row.get("spots", ()))
        return [key for key in asked if not self.has(key, since, wanted[key])]
