"""Pushes: what users are told at once, numbered for each of them, and sent in that order and once.

What is stored is the truth. A push that comes by itself is sent if it is the next one; otherwise
everything that is missing is read.
"""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Annotated, Any, Protocol

import msgspec

from services.kit.runtime.batching import Batcher
from services.notifications.realtime.bookmarks import BookmarkStore

# Above that, clients count wrongly.
Number = Annotated[int, msgspec.Meta(ge=0, le=2**53)]
PAGE = 100
# A page of long messages ends earlier: it waits in memory for each socket that asks for it.
PAGE_BYTES = 200_000
USERS_AT_ONCE = 1_000
UNKNOWN = -1


class Push(msgspec.Struct, frozen=True):
    """What one user is told.

    Args:
        number: counts up for each user, in the order in which it was stored.
        event: the name under which sockets hear of it.
        data: what it says.
    """

    number: int
    event: str
    data: Mapping[str, Any]


class Journal(BookmarkStore, Protocol):
    """What is stored for users. A number may be missing, where something was taken back."""

    async def newest(self, user_ids: Collection[str]) -> Mapping[str, int]:
        """Return the highest number of each user who was ever told something."""
        ...

    async def after(self, user_id: str, number: int, limit: int) -> Sequence[Push]:
        """Return what came after a number, in order."""
        ...

    async def has_left(self, user_id: str, session: str) -> bool:
        """Tell whether an account was deleted, or a session ended: a token may outlive both."""
        ...

    async def end_session(self, session: str) -> None:
        """Note that a session has ended."""
        ...

    async def ended_sessions(self) -> Collection[str]:
        """Return the sessions that ended since the last call that succeeded, or just before."""
        ...

    async def partners(self, user_id: str) -> Collection[str]:
        """Return the IDs of a user's conversation partners, except where a block applies."""
        ...

    async def have_written(self, one: str, other: str) -> bool:
        """Return whether two users are conversation partners and neither blocks the other."""
        ...


class Position(msgspec.Struct, frozen=True, rename="camel"):
    """Up to which number a socket was told, and whether there is more to ask for."""

    number: int
    has_more: bool


# Sends an event with its data to a user's sockets, or to one of them alone.
Send = Callable[[str, Mapping[str, Any], str], Awaitable[None]]


@dataclass
class _Reader:
    sockets: set[str] = field(default_factory=set)
    number: int = UNKNOWN
    lock: asyncio.Lock = field(default_factory=asyncio.Lock)


class Readers:
    """The users who are connected to this replica, and up to which number each was told.

    Args:
        journal: what is stored for them.
        send: reaches those of a user's sockets that `admit` let in, or a single one.
        admit: lets a socket have what its user is sent from now on.
    """

    def __init__(
        self, journal: Journal, send: Send, admit: Callable[[str, str], Awaitable[None]]
    ) -> None:
        self._journal = journal
        self._send = send
        self._admit = admit
        self._readers: dict[str, _Reader] = {}
        # When a replica ends, all its users come at once.
        self._newest = Batcher(self._find_newest, max_size=USERS_AT_ONCE)

    def sockets(self, user_id: str) -> Collection[str]:
        """Return a user's sockets here."""
        reader = self._readers.get(user_id)
        return frozenset(reader.sockets) if reader else frozenset()

    async def add(self, user_id: str, socket: str, cursor: int) -> int:
        """Note a new socket, and return the number after which it has to be told everything.

        Where its `cursor` is ahead of this replica, the user's other sockets catch up first.
        """
        reader = self._readers.setdefault(user_id, _Reader())
        reader.sockets.add(socket)
        async with reader.lock:
            if reader.number == UNKNOWN:
                reader.number = await self._newest(user_id)
            elif cursor > reader.number:
                await self._tell_missing(user_id, reader)
            return reader.number

    async def _find_newest(self, user_ids: Sequence[str]) -> Sequence[int]:
        found = await self._journal.newest(user_ids)
        return [found.get(user_id, 0) for user_id in user_ids]

    def remove(self, user_id: str, socket: str) -> None:
        """Forget a socket."""
        reader = self._readers[user_id]
        reader.sockets.discard(socket)
        if not reader.sockets:
            del self._readers[user_id]

    async def resume(self, user_id: str, socket: str, number: int) -> Position:
        """Send one socket what came after a number, at most a page, and admit it after the last."""
        reader = self._readers.get(user_id)
        if reader is None:  # gone again
            return Position(number, has_more=False)
        async with reader.lock:
            is_behind = number < reader.number
            found = await self._journal.after(user_id, number, PAGE + 1) if is_behind else ()
            # What is newer than that comes to all sockets of the user, this one among them.
            missed = [push for push in found if push.number <= reader.number]
            page = _first_page(missed)
            for push in page:
                await self._push(push, socket)
            if len(page) < len(missed):
                return Position(page[-1].number, has_more=True)
            await self._admit(user_id, socket)
            return Position(reader.number, has_more=False)

    async def tell(self, user_id: str, number: int, push: Push | None = None) -> None:
        """Tell a user everything up to a number; `push` is what has that number, if it is known."""
        reader = self._readers.get(user_id)
        if reader is None:
            return
        async with reader.lock:
            if reader.number == UNKNOWN or number <= reader.number:
                return
            if push is not None and number == reader.number + 1:
                await self._push(push, user_id)
            else:
                await self._tell_missing(user_id, reader)
            reader.number = max(reader.number, number)

    async def catch_up(self) -> None:
        """Tell everybody here what is stored for them and did not come by itself."""
        everybody = list(self._readers)
        for start in range(0, len(everybody), USERS_AT_ONCE):
            user_ids = everybody[start : start + USERS_AT_ONCE]
            for user_id, number in (await self._journal.newest(user_ids)).items():
                await self.tell(user_id, number)

    async def _tell_missing(self, user_id: str, reader: _Reader) -> None:
        while found := await self._journal.after(user_id, reader.number, PAGE):
            for push in found:
                await self._push(push, user_id)
                reader.number = push.number

    async def _push(self, push: Push, to: str) -> None:
        await self._send(push.event, {**push.data, "number": push.number}, to)


def _first_page(pushes: Sequence[Push]) -> Sequence[Push]:
    size = 0
    for count, push in enumerate(pushes, start=1):
        size += len(msgspec.json.encode(push.data))
        if count == PAGE or size >= PAGE_BYTES:
            return pushes[:count]
    return pushes
