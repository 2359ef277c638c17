"""Limits on the transports of Engine.IO: slow readers, floods, long bodies, endless requests."""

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
# Close, the upgrade's probe, pong, message, upgrade: Engine.IO answers others with a traceback.
_PACKET = re.compile(r"1$|2probe$|3$|4\w|5$")
# For how long a client may take nothing of what is written to it.
WRITE_SECONDS = 15.0
ABNORMAL_CLOSURE = 1006
KEY = "line"
# How a browser closes the line of a page that is left: nobody comes back to it.
LEAVING = frozenset({1000, 1001})
# Longer than a client without WebSockets waits for news, and than any is silent between pongs.
MAX_REQUEST_SECONDS = 40.0
# Shorter than the gateway waits for an answer.
MAX_POST_SECONDS = 20.0
# Besides answers to pings. Engine.IO answers some by itself, into a queue without a limit.
MAX_FRAMES_PER_SECOND = 200
# ASGI's connect, the probe and the upgrade: Engine.IO has a timeout for later ones only.
OPENING_MESSAGES = 3


class FrameRate:
    """Counts a client's frames by the second."""

    def __init__(self) -> None:
        self._second = self._frames = 0

    @property
    def is_flood(self) -> bool:
        """Whether the second of the last frame had too many."""
        return self._frames > MAX_FRAMES_PER_SECOND

    def count(self) -> None:
        """Count one more."""
        second = int(asyncio.get_running_loop().time())
        self._frames = self._frames + 1 if second == self._second else 1
        self._second = second


class Line:
    """One WebSocket.

    Args:
        receive: gets what the client sends.
        send: sends to the client.
    """

    def __init__(self, receive: Receive, send: Send) -> None:
        self._receive = receive
        self._send = send
        self._is_stalled = False
        self._frames = FrameRate()
        self._unanswered_pings = 0
        self._opening = OPENING_MESSAGES
        self.has_left = False

    async def send(self, message: Message) -> None:
        """Send something, or give the line up: the server would wait for ever, even to close it."""
        self._unanswered_pings += message.get("text") == PING
        if not self._is_stalled:
            try:
                async with asyncio.timeout(WRITE_SECONDS):
                    await self._send(message)
            except TimeoutError:
                self._is_stalled = True

    async def receive(self) -> Message:
        """Return what the client says; one that stalls, floods or talks nonsense counts as gone."""
        gone = {"type": "websocket.disconnect", "code": ABNORMAL_CLOSURE}
        try:
            message = await (self._receive_in_time() if self._opening else self._receive())
        except TimeoutError:
            return gone
        if self._is_stalled or self._frames.is_flood:
            return gone
        if message["type"] != "websocket.receive":
            self.has_left = message.get("code") in LEAVING
        elif not _PACKET.match(message.get("text") or ""):
            return gone
        if message.get("text") == PONG and self._unanswered_pings:
            self._unanswered_pings -= 1
        else:
            self._frames.count()
        return message

    async def _receive_in_time(self) -> Message:
        self._opening -= 1
        async with asyncio.timeout(MAX_REQUEST_SECONDS):
            return await self._receive()


def guarded(app: App, *, most_bytes: int) -> App:
    """Return Engine.IO's application with what it lacks.

    Its WebSockets have their `Line` in their scope. A body is refused by its length before it is
    read, and no request lasts for ever: after one that is too long, Engine.IO itself would wait.
    """

    async def guard(scope: MutableMapping[str, Any], receive: Receive, send: Send) -> None:
        if scope["type"] == "websocket":
            scope[KEY] = line = Line(receive, send)
            await app(scope, line.receive, line.send)
        elif not 0 <= _length(scope["headers"]) <= most_bytes:
            await refuse(send, HTTPStatus.REQUEST_ENTITY_TOO_LARGE)
        else:
            await _serve_in_time(app, scope, receive, send)

    return guard


async def _serve_in_time(app: App, scope: Message, receive: Receive, send: Send) -> None:
    """Serve a request, or refuse it in the end: no answer at all would count as our failure."""
    is_answered = False

    async def answer(message: Message) -> None:
        nonlocal is_answered
        is_answered = True
        await send(message)

    seconds = MAX_POST_SECONDS if scope["method"] == "POST" else MAX_REQUEST_SECONDS
    with suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await app(scope, receive, answer)
    if not is_answered:
        await refuse(send, HTTPStatus.BAD_REQUEST)


def is_polling_handshake(scope: Message) -> bool:
    """Tell whether a request to Engine.IO would open a session without a WebSocket."""
    return scope["type"] == "http" and b"sid=" not in scope["query_string"]


async def refuse(send: Send, status: HTTPStatus) -> None:
    """Answer with a status alone, and close the connection."""
    headers = [(b"connection", b"close")]
    await send({"type": "http.response.start", "status": status.value, "headers": headers})
    await send({"type": "http.response.body", "body": b""})


def _length(headers: Iterable[tuple[bytes, bytes]]) -> int:
    """Return how long a body says that it is, 0 without one, -1 where it does not say."""
    named = dict(headers)
    if b"transfer-encoding" in named:
        return -1
    length = named.get(b"content-length", b"0")
    return int(length) if length.isdigit() and len(length) < MAX_DIGITS else -1
