"""Tracks the avatars and posters that moderation measures hide (ADR 76).

Each version of a list is an immutable object, ``access/hidden/{list}/{version}``. The highest
version counts, so duplicate, late and concurrent messages need no lock. The objects contain only
hashes of IDs. Every replica holds the lists in memory.
"""

import asyncio
import hashlib
import time
import uuid
from collections.abc import Callable, Iterable
from contextlib import suppress
from typing import Final

import msgspec

from services.contracts.errors import UnavailableError
from services.media import domain
from services.media.application.ports import Store
from services.media.domain import Owner

LISTS: Final = f"{domain.ACCESS_RULES}/hidden/"
# This object changes with every list, so that checking for changes takes one request.
REVISION: Final = f"{domain.ACCESS_RULES}/hidden-revision"
MAX_AGE_SECONDS: Final = 1.0
CONCURRENT_READS: Final = 20
EMPTY_LIST_BYTES: Final = len(b"[]")
NEVER: Final = float("-inf")


class HiddenPictures:
    """Stores lists of hidden picture owners. Raises `UnavailableError` if the store is down."""

    def __init__(self, store: Store, *, timer: Callable[[], float] = time.monotonic) -> None:
        self._store = store
        self._timer = timer
        self._checked_at = NEVER
        self._revision: str | None = None
        self._hashes_by_key: dict[str, list[str]] = {}
        self._hashes: frozenset[str] = frozenset()
        self._loading = asyncio.Lock()

    async def replace_list(self, list_id: str, version: int, owners: Iterable[Owner]) -> None:
        """Store a version of a list, and delete all versions except the highest."""
        prefix = f"{LISTS}{_hash(list_id)}/"
        content = msgspec.json.encode([_hash(owner.prefix) for owner in owners])
        await self._store.put(f"{prefix}{version:020}", content, "application/json")
        for key in (await self._sorted_keys(prefix))[:-1]:
            await self._store.delete(key)
        await self._store.put(REVISION, uuid.uuid4().bytes, "application/octet-stream")
        self._checked_at = NEVER

    async def hides(self, owner: Owner) -> bool:
        """Return whether any list contains the owner, as of at most `MAX_AGE_SECONDS` ago."""
        await self._refresh()
        return _hash(owner.prefix) in self._hashes

    async def preload(self) -> None:
        """Load the lists at startup. If the store is down, the first request loads them instead."""
        with suppress(UnavailableError):
            await self._refresh()

    async def _refresh(self) -> None:
        now = self._timer()
        if now - self._checked_at >= MAX_AGE_SECONDS:
            revision = await self._store.head(REVISION)
            async with self._loading:
                if revision is not None and revision.etag != self._revision:
                    await self._load()
                    self._revision = revision.etag
            self._checked_at = now

    async def _load(self) -> None:
        sizes = {entry.key: entry.size async for entry in self._store.list_objects(LISTS)}
        latest_keys = {key.rpartition("/")[0]: key for key in sorted(sizes)}
        keys = [key for key in latest_keys.values() if sizes[key] > EMPTY_LIST_BYTES]
        new_keys = [key for key in keys if key not in self._hashes_by_key]
        for start in range(0, len(new_keys), CONCURRENT_READS):
            await asyncio.gather(*map(self._load_list, new_keys[start : start + CONCURRENT_READS]))
        self._hashes_by_key = {key: self._hashes_by_key[key] for key in keys}
        self._hashes = frozenset[str]().union(*self._hashes_by_key.values())

    async def _load_list(self, key: str) -> None:
        stored = await self._store.get(key)
        if stored is None:
            raise UnavailableError("the access rules of pictures are being updated")
        content = b"".join([chunk async for chunk in stored.content])
        self._hashes_by_key[key] = msgspec.json.decode(content, type=list[str])

    async def _sorted_keys(self, prefix: str) -> list[str]:
        return sorted([entry.key async for entry in self._store.list_objects(prefix)])


def _hash(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()
