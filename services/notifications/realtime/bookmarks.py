"""Server-side resume positions (bookmarks) for legacy clients, which send no cursor.

The server cannot distinguish the browser tabs of one login session. It stores one bookmark per
socket, and each new connection of that session takes one. A connection that finds no bookmark is
treated as a new tab.
"""

import asyncio
import re
import uuid
from collections.abc import Sequence

from engineio.async_socket import AsyncSocket
from engineio.packet import MESSAGE, PING, PONG, Packet

from services.kit.runtime.batching import Batcher
from services.notifications.application.ports import BookmarkStore
from services.notifications.domain import Bookmark, BookmarkChanges

MAX_BATCH_SIZE = 1_000
# This timeout outlasts any database write, so resume positions are never saved out of order.
TIMEOUT_SECONDS = 30.0
PONG_TIMEOUT_SECONDS = 0.5
_PUSH = re.compile(r'2\[.*"number":(\d+)\}\]', re.DOTALL)


class Bookmarks:
    """Saves the resume positions of this pod's legacy Socket.IO clients, in ordered batches."""

    def __init__(self, store: BookmarkStore) -> None:
        self.replica = uuid.uuid4().hex
        self._store = store
        self.save = Batcher(self._write, max_size=MAX_BATCH_SIZE, max_wait=TIMEOUT_SECONDS)

    async def take(self, session: str) -> Bookmark | None:
        """Remove and return a stored resume position for a reconnecting tab of a login session."""
        await self.save({})  # Flush pending writes, which may include this tab's bookmark.
        return await self._store.take_bookmark(session, self.replica)

    async def _write(self, batch: Sequence[BookmarkChanges]) -> Sequence[None]:
        if latest := {
            socket: bookmark for changes in batch for socket, bookmark in changes.items()
        }:
            await self._store.save_bookmarks(latest)
        return [None] * len(batch)


class Acknowledgements:
    """Tracks which pushes reached a legacy client, by sending a ping after each push.

    Engine.IO preserves packet order on every transport and across upgrades. A pong therefore
    confirms every packet sent before its ping.

    Private API: wraps `send` and `receive` of the Engine.IO socket, which has no hook for pongs.
    Without this tracking, legacy clients lose pushes when they reconnect.
    """

    def __init__(self, socket: AsyncSocket) -> None:
        self._queue = socket.queue
        self._write = socket.send
        self._read = socket.receive
        socket.send = self._send
        socket.receive = self._receive
        self._sent = self.confirmed = 0
        self.has_received_pong = False
        # Per outstanding ping: the last sequence number before it, and whether this class sent it.
        self._pings = [(0, False)] if socket.last_ping else []
        self._pong_received = asyncio.Event()

    def reset(self, number: int) -> None:
        """Treat all notifications up to a sequence number as sent and confirmed by the client."""
        self._sent = self.confirmed = number
        self._pings = [(number, is_ours) for _, is_ours in self._pings]

    async def is_alive(self) -> bool:
        """Ping the client, and return whether its pong arrives within half a second."""
        self._pong_received.clear()
        self._ping()
        try:
            async with asyncio.timeout(PONG_TIMEOUT_SECONDS):
                await self._pong_received.wait()
        except TimeoutError:
            return False
        return True

    async def settle(self) -> None:
        """Wait for the client to confirm all sent pushes, for at most two ping round trips."""
        for _ in range(2):
            if self.confirmed >= self._sent or not await self.is_alive():
                return

    async def _send(self, packet: Packet) -> None:
        await self._write(packet)
        if packet.packet_type == PING:
            self._pings.append((self._sent, False))
        elif packet.packet_type == MESSAGE and (pushed := _PUSH.fullmatch(packet.data)):
            self._sent = int(pushed[1])
            self._ping()

    async def _receive(self, packet: Packet) -> None:
        if packet.packet_type == PONG:
            self.has_received_pong = True
        is_expected_pong = packet.packet_type == PONG and self._pings
        number, is_ours = self._pings.pop(0) if is_expected_pong else (0, False)
        self.confirmed = max(self.confirmed, number)
        if not is_ours:
            await self._read(packet)
            return
        self._pong_received.set()
        if self._sent > number:
            self._ping()

    def _ping(self) -> None:
        """Send a confirmation ping, unless one is already outstanding."""
        if not any(is_ours for _, is_ours in self._pings):
            self._pings.append((self._sent, True))
            self._queue.put_nowait(Packet(PING))
