"""Bookmarks: where each page of a client that tells no cursor is, so that it can go on from there.

The pages of a session cannot be told apart. So each has a bookmark, and each that connects takes
one: as many go on as were cut off, on whatever replica, and a further one is a new page.
"""

import asyncio
import re
import uuid
from collections.abc import Mapping, Sequence
from typing import Protocol

import msgspec
from engineio.async_socket import AsyncSocket
from engineio.packet import MESSAGE, PING, PONG, Packet

from services.kit.runtime.batching import Batcher

MAX_TOGETHER = 1_000
# Longer than a write may take: the later word about a socket has to be the last.
TIMEOUT_SECONDS = 30.0
ANSWER_SECONDS = 0.5
_PUSH = re.compile(r'2\[.*"number":(\d+)\}\]', re.DOTALL)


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


class Acknowledgements:
    """Which pushes have arrived at a client that acknowledges none: a ping follows each.

    Packets keep their order, by polling, by WebSocket and over an upgrade. So a pong proves that
    all arrived that was sent before its ping.

    Args:
        engine: the connection, whose packets pass through this from now on.
    """

    def __init__(self, engine: AsyncSocket) -> None:
        self._queue = engine.queue
        self._write = engine.send
        self._read = engine.receive
        engine.send = self._send
        engine.receive = self._receive
        self._sent = self.confirmed = 0
        self.has_received_pong = False
        # Of each ping without an answer: the last push before it, and whether it is one of ours.
        self._pings = [(0, False)] if engine.last_ping else []
        self._answered = asyncio.Event()

    def begin(self, number: int) -> None:
        """Take all pushes up to a number as arrived, and no others."""
        self._sent = self.confirmed = number
        self._pings = [(number, is_ours) for _, is_ours in self._pings]

    async def is_alive(self) -> bool:
        """Ask for a sign of life, and wait for it half a second."""
        self._answered.clear()
        self._ask()
        try:
            async with asyncio.timeout(ANSWER_SECONDS):
                await self._answered.wait()
        except TimeoutError:
            return False
        return True

    async def settle(self) -> None:
        """Wait for the pong that is on its way, and for one about what was sent after its ping."""
        for _ in range(2):
            if self.confirmed >= self._sent or not await self.is_alive():
                return

    async def _send(self, packet: Packet) -> None:
        await self._write(packet)
        if packet.packet_type == PING:
            self._pings.append((self._sent, False))
        elif packet.packet_type == MESSAGE and (pushed := _PUSH.fullmatch(packet.data)):
            self._sent = int(pushed[1])
            self._ask()

    async def _receive(self, packet: Packet) -> None:
        if packet.packet_type == PONG:
            self.has_received_pong = True
        is_answer = packet.packet_type == PONG and self._pings
        number, is_ours = self._pings.pop(0) if is_answer else (0, False)
        self.confirmed = max(self.confirmed, number)
        if not is_ours:
            await self._read(packet)
            return
        self._answered.set()
        if self._sent > number:
            self._ask()

    def _ask(self) -> None:
        """Send a ping, unless one of ours is on its way."""
        if not any(is_ours for _, is_ours in self._pings):
            self._pings.append((self._sent, True))
            self._queue.put_nowait(Packet(PING))
