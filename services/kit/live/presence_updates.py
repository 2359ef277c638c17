"""Tells sockets who comes and goes: of those whom they subscribe to, or else of everybody.

Everybody told of everybody grows with the square of who is connected. Existing clients expect it,
so they get it at a pace that leaves time for pushes; of a user whose turn has not come only the
last change is told.
"""

import asyncio
from collections.abc import Callable, Collection, Sequence

import socketio

from services.kit.live.broadcasts import Announced

# The room of those who hear of everybody; with a user's id after it, of those who subscribe to one.
ROOM = "presence:"
MAX_SUBSCRIPTIONS = 100
# About a tenth of a core.
PACKETS_PER_SECOND = 2_000
# Sent in one go, while pushes wait.
BURST = 100
MAX_WAITING = 100


class PresenceUpdates:
    """Who of a replica's sockets hears of whom.

    Args:
        server: has the sockets and their rooms.
        sockets_of: returns a user's sockets here.
    """

    def __init__(
        self, server: socketio.AsyncServer, sockets_of: Callable[[str], Collection[str]]
    ) -> None:
        self._server = server
        self._sockets_of = sockets_of
        self._waiting: dict[str, Announced] = {}
        self._has_news = asyncio.Event()

    async def subscribe(self, socket: str, user_ids: Sequence[str] | None) -> None:
        """Have a socket hear of these users and no others from now on; `None` means all."""
        for room in self._server.rooms(socket):
            if room.startswith(ROOM):
                await self._server.leave_room(socket, room)
        for room in [ROOM] if user_ids is None else [ROOM + one for one in user_ids]:
            await self._server.enter_room(socket, room)

    async def tell(self, news: Announced) -> None:
        """Tell a user's subscribers now, and who hears of everybody in turn."""
        await self._emit(news, ROOM + news.user_id)
        self._waiting[news.user_id] = news
        if len(self._waiting) > MAX_WAITING:
            del self._waiting[next(iter(self._waiting))]
        self._has_news.set()

    async def tell_everybody(self) -> None:
        """Tell what waits to those who hear of everybody, until cancelled."""
        while True:
            await self._has_news.wait()
            self._has_news.clear()
            while self._waiting:
                news = self._waiting.pop(next(iter(self._waiting)))
                sockets = [one for one, _ in self._server.manager.get_participants("/", ROOM)]
                for start in range(0, len(sockets), BURST):
                    burst = sockets[start : start + BURST]
                    await self._emit(news, burst)
                    await asyncio.sleep(len(burst) / PACKETS_PER_SECOND)

    async def _emit(self, news: Announced, to: str | list[str]) -> None:
        about = {"userId": news.user_id, "timestamp": news.timestamp}
        besides = [one for user in (news.user_id, *news.apart) for one in self._sockets_of(user)]
        await self._server.emit(news.event, about, to=to, skip_sid=besides)
