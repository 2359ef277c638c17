"""Subclasses of python-socketio that work around leaks and unsafe input handling.

Each override of a private method states the bug it fixes. The reproductions are in
`tests/notifications/test_realtime.py`. Remove an override when they pass without it.
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable
from typing import Any
from urllib.parse import parse_qs

import socketio
from engineio.packet import NOOP, Packet
from engineio.payload import Payload
from socketio import exceptions, packet

from services.notifications.realtime.bookmarks import Acknowledgements
from services.notifications.realtime.transport_limits import (
    SCOPE_KEY,
    GuardedWebSocket,
    Message,
    Receive,
    Send,
)

# Limit CONNECT packets per connection, because each rejection is buffered until it is read.
MAX_CONNECTS = 10
CLOSE_SECONDS = 5.0
SERVICE_RESTART = 1012

Poll = Callable[[], Awaitable[list[Packet]]]

# Replaces Engine.IO's logger, which logs a traceback for every malformed request body.
LOG = logging.getLogger(__name__)
LOG.setLevel(logging.ERROR)
LOG.addFilter(lambda record: record.msg != "post request handler error")
# Engine.IO logs the first client mistake of each kind as an error, with client-supplied text.
LOG.addFilter(lambda record: "(further occurrences of this error" not in str(record.msg))


class ClientManager(socketio.AsyncManager):  # type: ignore[misc]
    """Fixes a leak in python-socketio's list of pending disconnects."""

    def pre_disconnect(self, sid: str, namespace: str) -> object:
        """Mark a socket as disconnecting, at most once.

        During a handshake, the library adds an entry for every DISCONNECT packet but removes only
        one.
        """
        if self.is_pre_disconnected(sid, namespace):
            return self.eio_sid_from_sid(sid, namespace)
        return super().pre_disconnect(sid, namespace)


class Engine(socketio.AsyncServer):  # type: ignore[misc]
    """The Socket.IO server of one replica. Methods identify connections by Engine.IO ID."""

    def __init__(self, ping_seconds: int, pong_seconds: int, max_bytes: int) -> None:
        super().__init__(
            client_manager=ClientManager(),
            async_mode="asgi",
            logger=LOG,
            engineio_logger=LOG,
            cors_allowed_origins="*",
            ping_interval=ping_seconds,
            ping_timeout=pong_seconds,
            max_http_buffer_size=max_bytes,
        )

    def websocket(self, engine_id: str) -> GuardedWebSocket | None:
        """Return a connection's WebSocket, or None if the client uses long polling."""
        socket = self.eio.sockets.get(engine_id)
        return (
            self.environ.get(engine_id, {}).get(SCOPE_KEY) if socket and socket.upgraded else None
        )

    def closed_by_client(self, engine_id: str) -> bool:
        """Return whether a client disconnected deliberately rather than losing its connection.

        An Engine.IO close packet does not count, because clients also send it after a failed poll.
        """
        websocket = self.websocket(engine_id)
        return bool(
            self.environ.get(engine_id, {}).get("left")
            or (websocket and websocket.closed_by_client)
        )

    def backlog(self, engine_id: str) -> asyncio.Queue[object]:
        """Return the packets that wait to be written to a client."""
        socket = self.eio.sockets.get(engine_id)
        return asyncio.Queue() if socket is None else socket.queue

    def acknowledgements(self, engine_id: str, number: int) -> Acknowledgements | None:
        """Start tracking which notifications after sequence number `number` reach a client.

        Return the tracker, or None if the client has disconnected.
        """
        socket = self.eio.sockets.get(engine_id)
        environ = self.environ.get(engine_id)
        if socket is None or environ is None:
            return None
        tracker = environ["acks"] = environ.get("acks") or Acknowledgements(socket)
        tracker.reset(number)
        return tracker

    async def close_transport(self, engine_id: str) -> None:
        """Close the transport without a DISCONNECT packet, so that the client reconnects."""
        async with asyncio.timeout(CLOSE_SECONDS):
            if websocket := self.websocket(engine_id):
                await websocket.send({"type": "websocket.close", "code": SERVICE_RESTART})
            elif socket := self.eio.sockets.pop(engine_id, None):
                await socket.close(wait=False, abort=True)
                socket.queue.put_nowait(Packet(NOOP))  # Completes the pending long poll.
                socket.queue.put_nowait(None)  # Aborts a WebSocket upgrade in progress.

    async def handle_request(self, scope: Message, receive: Receive, send: Send) -> None:
        """Handle an Engine.IO request, allowing at most one WebSocket per connection."""
        if scope["type"] == "websocket":
            engine_id, *_ = parse_qs(scope["query_string"].decode("latin-1")).get("sid", [""])
            environ = self.environ.get(engine_id, {})
            if environ.get(SCOPE_KEY):
                await send({"type": "websocket.close"})  # 403
                return
            environ[SCOPE_KEY] = scope[SCOPE_KEY]
        await super().handle_request(scope, receive, send)

    async def _handle_eio_connect(self, eio_sid: str, environ: dict[str, Any]) -> None:
        """Remember a new connection's WebSocket, or limit its payloads if it uses polling."""
        environ[SCOPE_KEY] = environ["asgi.scope"].get(SCOPE_KEY)
        if environ[SCOPE_KEY] is None:
            socket = self.eio.sockets[eio_sid]
            socket.poll = _limit_payload_size(socket.poll)
        await super()._handle_eio_connect(eio_sid, environ)

    async def _trigger_event(self, event: str, namespace: str, *args: object) -> object:
        """Reject a client if the connect handler crashes. The library would leak its socket."""
        try:
            return await super()._trigger_event(event, namespace, *args)
        except Exception as error:
            if event != "connect" or isinstance(error, exceptions.ConnectionRefusedError):
                raise
            LOG.exception("socket connect handler failed")
        await super()._trigger_event(
            "disconnect", namespace, args[0], self.reason.SERVER_DISCONNECT
        )
        return False

    async def _handle_eio_message(self, eio_sid: str, data: object) -> None:
        """Drop malformed packets and events with reserved names.

        The library logs a traceback for each malformed packet. It also passes a client event named
        ``connect`` to the connect handler, with arguments that the client controls.
        """
        if isinstance(data, str) and self._is_expected(eio_sid, data):
            await super()._handle_eio_message(eio_sid, data)

    def _is_expected(self, eio_sid: str, text: str) -> bool:
        try:
            decoded = packet.Packet(encoded_packet=text)
        except (ValueError, RecursionError):
            return False
        match decoded.packet_type, decoded.data:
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


def _limit_payload_size(poll: Poll) -> Poll:
    """Limit a poll to 16 packets, because python-engineio's client disconnects on more."""
    waiting: list[Packet] = []

    async def limited_poll() -> list[Packet]:
        if not waiting:
            waiting.extend(await poll())
        payload = waiting[: Payload.max_decode_packets]
        del waiting[: len(payload)]
        return payload

    return limited_poll
