"""python-socketio's rooms with an index by socket: its own look through all for each that goes."""

from collections import defaultdict

import socketio


class IndexedRooms(socketio.AsyncManager):  # type: ignore[misc]
    """Each socket and each user has a room, so that thousands would take seconds to go."""

    def __init__(self) -> None:
        super().__init__()
        self._rooms_of: defaultdict[str, set[str | None]] = defaultdict(set)

    def basic_enter_room(
        self, sid: str, namespace: str, room: str | None, eio_sid: str | None = None
    ) -> None:
        """Add a socket to a room; `None` is that of all."""
        super().basic_enter_room(sid, namespace, room, eio_sid)
        self._rooms_of[sid].add(room)

    def basic_leave_room(self, sid: str, namespace: str, room: str | None) -> None:
        """Take a socket out of a room."""
        super().basic_leave_room(sid, namespace, room)
        self._rooms_of.get(sid, set()).discard(room)

    def get_rooms(self, sid: str, namespace: str) -> list[str]:  # noqa: ARG002 - ids are unique
        """Return the named rooms that a socket is in."""
        return [room for room in self._rooms_of.get(sid, ()) if room is not None]

    def basic_disconnect(self, sid: str, namespace: str, **_: object) -> None:
        """Forget a socket."""
        for room in self._rooms_of.pop(sid, ()):
            self.basic_leave_room(sid, namespace, room)
        self.callbacks.pop(sid, None)
        for pending in (self.pending_connect, self.pending_disconnect):
            if sid in pending.get(namespace, ()):
                pending[namespace].remove(sid)
                if not pending[namespace]:
                    del pending[namespace]
