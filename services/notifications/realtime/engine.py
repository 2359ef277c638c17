"""python-socketio's server with what it lacks: rooms by socket, a filter, and hanging up."""

import asyncio
import logging
from collections import defaultdict
from collections.abc import Awaitable, Callable
from typing import Any
from urllib.parse import parse_qs

import socketio
from engineio.packet import NOOP, Packet
from engineio.payload import Payload
from socketio import exceptions, packet

from services.notifications.realtime.bookmarks import Acknowledgements
from services.notifications.realtime.line import KEY, Line, Message, Receive, Send

# On one connection; each refusal waits in memory until the client reads it.
MAX_CONNECTS = 10
CLOSE_SECONDS = 5.0
SERVICE_RESTART = 1012

Poll = Callable[[], Awaitable[list[Packet]]]

# Engine.IO's own logger would write beside ours, and a traceback for each body that is no packet.
LOG = logging.getLogger(__name__)
LOG.setLevel(logging.ERROR)
LOG.addFilter(lambda record: record.msg != "post request handler error")
# It calls a client's first mistake of each kind an error, in the client's own words.
LOG.addFilter(lambda record: "(further occurrences of this error" not in str(record.msg))


class IndexedRooms(socketio.AsyncManager):  # type: ignore[misc]
    """Rooms with an index by socket: the library looks through all for each socket that goes."""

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

    def pre_disconnect(self, sid: str, namespace: str) -> object:
        """Note once that a socket goes; while it connects, the library notes each goodbye."""
        if self.is_pre_disconnected(sid, namespace):
            return self.eio_sid_from_sid(sid, namespace)
        return super().pre_disconnect(sid, namespace)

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


class Engine(socketio.AsyncServer):  # type: ignore[misc]
    """The connections of one replica, by their Engine.IO ids, whatever their transport."""

    def __init__(self, ping_seconds: int, pong_seconds: int, max_bytes: int) -> None:
        super().__init__(
            client_manager=IndexedRooms(),
            async_mode="asgi",
            logger=LOG,
            engineio_logger=LOG,
            cors_allowed_origins="*",
            ping_interval=ping_seconds,
            ping_timeout=pong_seconds,
            max_http_buffer_size=max_bytes,
        )

    def line(self, engine_id: str) -> Line | None:
        """Return the WebSocket that a connection began as or was upgraded to."""
        engine = self.eio.sockets.get(engine_id)
        return self.environ.get(engine_id, {}).get(KEY) if engine and engine.upgraded else None

    def has_left(self, engine_id: str) -> bool:
        """Tell whether a client went on purpose; Engine.IO's close also follows a failed poll."""
        line = self.line(engine_id)
        return bool(self.environ.get(engine_id, {}).get("left") or (line and line.has_left))

    def backlog(self, engine_id: str) -> asyncio.Queue[object]:
        """Return the packets that wait to be written to a client."""
        engine = self.eio.sockets.get(engine_id)
        return asyncio.Queue() if engine is None else engine.queue

    def acknowledgements(self, engine_id: str, number: int) -> Acknowledgements | None:
        """Find out from now on which pushes after a number arrive; ``None`` if the client went."""
        engine = self.eio.sockets.get(engine_id)
        environ = self.environ.get(engine_id)
        if engine is None or environ is None:
            return None
        found = environ["acks"] = environ.get("acks") or Acknowledgements(engine)
        found.begin(number)
        return found

    async def hang_up(self, engine_id: str) -> None:
        """Close a transport without a goodbye, after which a client would not come back."""
        async with asyncio.timeout(CLOSE_SECONDS):
            if line := self.line(engine_id):
                await line.send({"type": "websocket.close", "code": SERVICE_RESTART})
            elif engine := self.eio.sockets.pop(engine_id, None):
                await engine.close(wait=False, abort=True)
                engine.queue.put_nowait(Packet(NOOP))  # ends the poll; the next one is refused
                engine.queue.put_nowait(None)  # ends an upgrade that is under way

    async def handle_request(self, scope: Message, receive: Receive, send: Send) -> None:
        """Serve a request, and note the WebSocket of an upgrade; a connection has one at most."""
        if scope["type"] == "websocket":
            engine_id, *_ = parse_qs(scope["query_string"].decode("latin-1")).get("sid", [""])
            environ = self.environ.get(engine_id, {})
            if environ.get(KEY):
                await send({"type": "websocket.close"})  # 403
                return
            environ[KEY] = scope[KEY]
        await super().handle_request(scope, receive, send)

    async def _handle_eio_connect(self, eio_sid: str, environ: dict[str, Any]) -> None:
        environ[KEY] = environ["asgi.scope"].get(KEY)
        if environ[KEY] is None:
            engine = self.eio.sockets[eio_sid]
            engine.poll = _in_short_payloads(engine.poll)
        await super()._handle_eio_connect(eio_sid, environ)

    async def _trigger_event(self, event: str, namespace: str, *args: object) -> object:
        """Refuse a client whose admission breaks: the library would keep its socket for ever."""
        try:
            return await super()._trigger_event(event, namespace, *args)
        except Exception as error:
            if event != "connect" or isinstance(error, exceptions.ConnectionRefusedError):
                raise
            LOG.exception("a socket was not admitted")
        await super()._trigger_event(
            "disconnect", namespace, args[0], self.reason.SERVER_DISCONNECT
        )
        return False

    async def _handle_eio_message(self, eio_sid: str, data: object) -> None:
        """Drop packets that no client of ours sends.

        The library logs a traceback for each, and gives an event that a client calls ``connect`` to
        the handler of connections, with the client's own arguments.
        """
        if isinstance(data, str) and self._is_expected(eio_sid, data):
            await super()._handle_eio_message(eio_sid, data)

    def _is_expected(self, eio_sid: str, text: str) -> bool:
        try:
            found = packet.Packet(encoded_packet=text)
        except (ValueError, RecursionError):
            return False
        match found.packet_type, found.data:
            case packet.EVENT, [str(name), *_]:
                return name not in {*self.reserved_events, "*"}
            case packet.CONNECT, _ if environ := self.environ.get(eio_sid):
                environ["left"] = False
                environ["connects"] = count = int(environ.get("connects", 0)) + 1
                return count <= MAX_CONNECTS
            case packet.DISCONNECT, _ if environ := self.environ.get(eio_sid):
                environ["left"] = True
                return True
        return False


def _in_short_payloads(poll: Poll) -> Poll:
    """Return a poll for 16 packets at a time: the library's own client hangs up on more."""
    waiting: list[Packet] = []

    async def short() -> list[Packet]:
        if not waiting:
            waiting.extend(await poll())
        payload = waiting[: Payload.max_decode_packets]
        del waiting[: len(payload)]
        return payload

    return short
