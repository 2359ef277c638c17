"""Bookmarks: where each page of a client that tells no cursor is, so that it can go on from there.

The pages of a session cannot be told apart. So each has a bookmark, and each that connects takes
one: as many go on as were cut off, on whatever replica, and a further one is a new page.
"""

import uuid
from collections.abc import Mapping, Sequence
from typing import Protocol

import msgspec

from services.kit.runtime.batching import Batcher

MAX_TOGETHER = 1_000
# Longer than a write may take: the later word about a socket has to be the last.
TIMEOUT_SECONDS = 30.0


class Bookmark(msgspec.Struct, frozen=True):
    """Up to which number a page of a session had everything.

    Args:
        session: whose page it is.
        number: of the last push that surely arrived.
        replica: where it is connected, or was until that died; empty once its line is lost.
    """

    session: str
    number: int
    replica: str = ""


# By socket; ``None`` for a page that was left.
Changes = Mapping[str, Bookmark | None]


class BookmarkStore(Protocol):
    """Keeps each bookmark for half a minute after it was written."""

    async def keep_bookmarks(self, changes: Changes) -> None:
        """Store or remove the bookmarks of sockets."""
        ...

    async def take_bookmark(self, session: str, replica: str) -> Bookmark | None:
        """Remove and return one of a session that is not connected to a replica, if there is any.

        One whose line is lost comes first, and of several the one that is furthest behind.
        """
        ...


class Bookmarks:
    """One replica's way to the store: changes are written together, and in their order."""

    def __init__(self, store: BookmarkStore) -> None:
        self.replica = uuid.uuid4().hex
        self._store = store
        self.keep = Batcher(self._write, max_size=MAX_TOGETHER, patience=TIMEOUT_SECONDS)

    async def take(self, session: str) -> Bookmark | None:
        """Remove and return the bookmark of a page that may be the one who comes."""
        await self.keep({})  # its loss may still be on the way to the store
        return await self._store.take_bookmark(session, self.replica)

    async def _write(self, batch: Sequence[Changes]) -> Sequence[None]:
        if latest := {socket: one for changes in batch for socket, one in changes.items()}:
            await self._store.keep_bookmarks(latest)
        return [None] * len(batch)
