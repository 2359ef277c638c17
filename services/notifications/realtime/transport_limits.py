"""Protects Engine.IO transports from slow clients, floods, large bodies and stalled requests."""

import asyncio
import re
from collections.abc import Awaitable, Callable, Iterable, MutableMapping
from contextlib import suppress
from http import HTTPStatus
from typing import Any

Message = MutableMapping[str, Any]
Receive = Callable[[], Awaitable[Message]]
Send = Callable[[Message], Awaitable[None]]
App = Callable[[MutableMapping[str, Any], Receive, Send], Awaitable[None]]

PING = "2"
PONG = "3"
MAX_DIGITS = 12
# Valid client packets: close, probe, pong, message and upgrade. Others make Engine.IO raise.
_PACKET = re.compile(r"1$|2probe$|3$|4\w|5$")
# Time after which a blocked write marks the WebSocket as stalled.
WRITE_SECONDS = 15.0
ABNORMAL_CLOSURE = 1006
SCOPE_KEY = "guarded_websocket"
# WebSocket close codes that a browser sends when the user closes or leaves the page.
NORMAL_CLOSE_CODES = frozenset({1000, 1001})
# The request timeout must exceed a long poll and the interval between a client's pongs.
MAX_REQUEST_SECONDS = 40.0
# A POST request must time out before the gateway's response timeout does.
MAX_POST_SECONDS = 20.0
# Engine.IO queues its replies without limit, so frames are rate limited. Expected pongs are exempt.
MAX_FRAMES_PER_SECOND = 200
# Engine.IO has no timeout for a WebSocket's first three messages: connect, probe and upgrade.
OPENING_MESSAGES = 3


class FrameRate:
    """Counts a client's WebSocket frames per second."""

    def __init__(self) -> None:
        self._second = self._frames = 0

    @property
    def is_flood(self) -> bool:
        """Whether the client exceeded the frame limit in the most recently counted second."""
        return self._frames > MAX_FRAMES_PER_SECOND

    def count(self) -> None:
        """Count one received frame."""
        second = int(asyncio.get_running_loop().time())
        self._frames = self._frames + 1 if second == self._second else 1
        self._second = second


class GuardedWebSocket:
    """Wraps a WebSocket's ASGI `receive` and `send` with timeouts and a rate limit."""

    def __init__(self, receive: Receive, send: Send) -> None:
        self._receive = receive
        self._send = send
        self._is_stalled = False
        self._frames = FrameRate()
        self._unanswered_pings = 0
        self._opening = OPENING_MESSAGES
        self.closed_by_client = False

    async def send(self, message: Message) -> None:
        """Send a message with a timeout. After a timeout, all further messages are dropped.

        Without the timeout, uvicorn would wait forever for a client that does not read.
        """
        self._unanswered_pings += message.get("text") == PING
        if not self._is_stalled:
            try:
                async with asyncio.timeout(WRITE_SECONDS):
                    await self._send(message)
            except TimeoutError:
                self._is_stalled = True

    async def receive(self) -> Message:
        """Return the next message, or a disconnect if the client stalls, floods or is invalid."""
        disconnect = {"type": "websocket.disconnect", "code": ABNORMAL_CLOSURE}
        try:
            message = await (self._receive_with_timeout() if self._opening else self._receive())
        except TimeoutError:
            return disconnect
        if self._is_stalled or self._frames.is_flood:
            return disconnect
        if message["type"] != "websocket.receive":
            self.closed_by_client = message.get("code") in NORMAL_CLOSE_CODES
        elif not _PACKET.match(message.get("text") or ""):
            return disconnect
        if message.get("text") == PONG and self._unanswered_pings:
            self._unanswered_pings -= 1
        else:
            self._frames.count()
        return message

    async def _receive_with_timeout(self) -> Message:
        self._opening -= 1
        async with asyncio.timeout(MAX_REQUEST_SECONDS):
            return await self._receive()


def with_limits(app: App, *, max_bytes: int) -> App:
    """Wrap the Engine.IO ASGI app with size, time and rate limits.

    Each WebSocket gets a `GuardedWebSocket` in its scope. Oversized bodies are rejected by
    Content-Length before they are read, and every HTTP request has a timeout.
    """

    async def guard(scope: MutableMapping[str, Any], receive: Receive, send: Send) -> None:
        if scope["type"] == "websocket":
            scope[SCOPE_KEY] = websocket = GuardedWebSocket(receive, send)
            await app(scope, websocket.receive, websocket.send)
        elif not 0 <= _content_length(scope["headers"]) <= max_bytes:
            await send_rejection(send, HTTPStatus.REQUEST_ENTITY_TOO_LARGE)
        else:
            await _serve_with_timeout(app, scope, receive, send)

    return guard


async def _serve_with_timeout(app: App, scope: Message, receive: Receive, send: Send) -> None:
    """Serve a request with a timeout, and respond with 400 if the app sent no response.

    A missing response would otherwise be counted as a server error.
    """
    has_responded = False

    async def send_response(message: Message) -> None:
        nonlocal has_responded
        has_responded = True
        await send(message)

    seconds = MAX_POST_SECONDS if scope["method"] == "POST" else MAX_REQUEST_SECONDS
    with suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await app(scope, receive, send_response)
    if not has_responded:
        await send_rejection(send, HTTPStatus.BAD_REQUEST)


def is_polling_handshake(scope: Message) -> bool:
    """Return whether a request opens a new Engine.IO long-polling session."""
    return scope["type"] == "http" and b"sid=" not in scope["query_string"]


async def send_rejection(send: Send, status: HTTPStatus) -> None:
    """Send an empty response with the given status, and close the connection."""
    headers = [(b"connection", b"close")]
    await send({"type": "http.response.start", "status": status.value, "headers": headers})
    await send({"type": "http.response.body", "body": b""})


def _content_length(headers: Iterable[tuple[bytes, bytes]]) -> int:
    """Return the Content-Length, 0 if there is no body, or -1 if it is chunked or invalid."""
    by_name = dict(headers)
    if b"transfer-encoding" in by_name:
        return -1
    length = by_name.get(b"content-length", b"0")
    return int(length) if length.isdigit() and len(length) < MAX_DIGITS else -1
