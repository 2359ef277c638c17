"""Sends a user's presence changes to the sockets of their conversation partners."""

from collections.abc import Callable, Collection, Sequence

import socketio

from services.notifications.realtime.broadcasts import Announced

# The room of those who subscribe to all partners. A user ID is appended for a single partner.
ROOM = "presence:"
MAX_SUBSCRIPTIONS = 100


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

    async def subscribe(self, socket: str, user_ids: Sequence[str] | None) -> None:
        """Have a socket hear of these users and no others from now on; `None` means all."""
        for room in self._server.rooms(socket):
            if room.startswith(ROOM):
                await self._server.leave_room(socket, room)
        for room in [ROOM] if user_ids is None else [ROOM + one for one in user_ids]:
            await self._server.enter_room(socket, room)

    async def tell(self, update: Announced) -> None:
        """Send a change to the sockets that may see it and have subscribed to it."""
        rooms = {ROOM, ROOM + update.user_id}
        sockets = [
            socket
            for user_id in update.audience
            for socket in self._sockets_of(user_id)
            if not rooms.isdisjoint(self._server.rooms(socket))
        ]
        if sockets:  # An empty list would broadcast to every socket.
            payload = {"userId": update.user_id, "timestamp": update.timestamp}
            await self._server.emit(update.event, payload, to=sockets)
