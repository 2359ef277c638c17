"""A WebSocket as a client that may be gone: what was written to it may never have arrived.

Every ping is answered on the same line. So the answer proves that all arrived that was sent before.
"""

import asyncio
import re
from collections import deque
from collections.abc import Awaitable, Callable, Iterable, MutableMapping
from contextlib import suppress
from http import HTTPStatus
from typing import Any

Message = MutableMapping[str, Any]
Receive = Callable[[], Awaitable[Message]]
Send = Callable[[Message], Awaitable[None]]
App = Callable[[MutableMapping[str, Any], Receive, Send], Awaitable[None]]

PING, PONG = "2", "3"
MAX_DIGITS = 12
_PUSH = re.compile(r'^42\[.*"number":(\d+)\}\]$', re.DOTALL)
ANSWER_SECONDS = 0.5
# For how long a client may take nothing of what is written to it.
WRITE_SECONDS = 15.0
ABNORMAL_CLOSURE = 1006
KEY = "line"
# How a browser closes the line of a page that is left: nobody comes back to it.
LEAVING = frozenset({1000, 1001})
# Longer than a client without WebSockets waits for news.
MAX_REQUEST_SECONDS = 40.0
# Shorter than the gateway waits for an answer.
MAX_POST_SECONDS = 20.0
# Besides answers to pings. Engine.IO answers some by itself, into a queue without a limit.
MAX_FRAMES_PER_SECOND = 200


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
        self._second = self._frames = 0
        self.counts = False
        self._sent = 0
        # Of each ping without an answer: the last push before it, and whether it is one of ours.
        self._pings: deque[tuple[int, bool]] = deque()
        self._is_asking = False
        self._answered = asyncio.Event()
        self.confirmed = 0
        self.has_left = False

    def begin(self, number: int) -> None:
        """Find out from now on which pushes arrive; all up to a number have."""
        self.counts, self._sent, self.confirmed = True, number, number

    async def send(self, message: Message) -> None:
        """Send something; after a push, ask whether it arrived."""
        text = message.get("text") or ""
        if text == PING:
            self._pings.append((self._sent, False))
        await self._write(message)
        if self.counts and (pushed := _PUSH.search(text)):
            self._sent = int(pushed[1])
            await self._ask()

    async def _write(self, message: Message) -> None:
        """Send something, or give the line up: the server would wait for ever, even to close it."""
        if not self._is_stalled:
            try:
                async with asyncio.timeout(WRITE_SECONDS):
                    await self._send(message)
            except TimeoutError:
                self._is_stalled = True

    async def receive(self) -> Message:
        """Return what the client says, but for the answers to our own questions."""
        while True:
            message = await self._receive()
            if self._is_stalled or self._frames > MAX_FRAMES_PER_SECOND:
                return {"type": "websocket.disconnect", "code": ABNORMAL_CLOSURE}
            if message["type"] == "websocket.disconnect":
                self.has_left = message.get("code") in LEAVING
            if message.get("text") != PONG or not self._pings:
                self._count_frame()
                return message
            number, is_ours = self._pings.popleft()
            self.confirmed = max(self.confirmed, number)
            if not is_ours:
                return message
            self._is_asking = False
            self._answered.set()
            if self._sent > number:
                await self._ask()

    def _count_frame(self) -> None:
        second = int(asyncio.get_running_loop().time())
        self._frames = self._frames + 1 if second == self._second else 1
        self._second = second

    async def is_alive(self) -> bool:
        """Ask for a sign of life, and wait for it half a second."""
        self._answered.clear()
        await self._ask()
        try:
            async with asyncio.timeout(ANSWER_SECONDS):
                await self._answered.wait()
        except TimeoutError:
            return False
        return True

    async def _ask(self) -> None:
        """Send a ping, unless one of ours is on its way."""
        if not self._is_asking:
            self._is_asking = True
            self._pings.append((self._sent, True))
            await self._write({"type": "websocket.send", "text": PING, "bytes": None})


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
            await _refuse(send, HTTPStatus.REQUEST_ENTITY_TOO_LARGE)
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
        await _refuse(send, HTTPStatus.BAD_REQUEST)


async def _refuse(send: Send, status: HTTPStatus) -> None:
    await send({"type": "http.response.start", "status": status.value, "headers": []})
    await send({"type": "http.response.body", "body": b""})


def _length(headers: Iterable[tuple[bytes, bytes]]) -> int:
    """Return how long a body says that it is, 0 without one, -1 where it does not say."""
    named = dict(headers)
    if b"transfer-encoding" in named:
        return -1
    length = named.get(b"content-length", b"0")
    return int(length) if length.isdigit() and len(length) < MAX_DIGITS else -1
