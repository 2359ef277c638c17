"""Socket.IO as cheap as it gets, so that thousands of clients are not what is measured."""

import asyncio
import json
import time
from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import WebSocketException

from benchmarks.measuring.http_client import ANSWER_SECONDS, WrongAnswerError

# Packets of Engine.IO 4 and Socket.IO 5.
PING = "2"
PONG = "3"
CONNECT = "40"
REFUSED = "44"
REGISTERED = '42["registered"'
MESSAGE = '42["message"'


class Manners(NamedTuple):
    """How a client comes back: after a pause in seconds, so many times, and with its cursor.

    One with a cursor is the web app, which subscribes to nobody's presence outside of a chat.
    """

    name: str
    pause: float
    tries: int
    has_cursor: bool


AT_ONCE = Manners("clients with a cursor", 0.05, 200, has_cursor=True)
OLDER = Manners("legacy clients", 3.0, 5, has_cursor=False)


class SocketClient:
    """Stays connected, and notes when each chat message came, by `time.perf_counter`.

    Args:
        ports: of the replicas; like the gateway, each try goes on to the next one that listens.
        token: whose socket it is.
        manners: how it comes back.
    """

    def __init__(self, ports: Sequence[int], token: str, manners: Manners) -> None:
        self._ports = ports
        self._manners = manners
        self._auth: dict[str, object] = {"token": token}
        self._auth |= {"cursor": 2**53, "presence": []} if manners.has_cursor else {}
        self._lost_at = 0.0
        self.connected = asyncio.Event()
        self.heard: list[tuple[str, float]] = []
        self.absences: list[float] = []

    async def run(self) -> None:
        """Listen until cancelled.

        Raises:
            WrongAnswerError: it is refused, or has given up.
        """
        failures = 0
        while failures < self._manners.tries:
            await self._try()
            failures = 0 if self.connected.is_set() else failures + 1
            if self.connected.is_set():
                self.connected.clear()
                self._lost_at = time.perf_counter()
            await asyncio.sleep(self._manners.pause)
        raise WrongAnswerError(f"not connected after {failures} tries")

    async def _try(self) -> None:
        for port in self._ports:
            url = f"ws://127.0.0.1:{port}/socket.io/?EIO=4&transport=websocket"
            with suppress(OSError, WebSocketException):
                async with connect(
                    url, proxy=None, ping_interval=None, open_timeout=ANSWER_SECONDS
                ) as line:
                    await line.recv()
                    await line.send(CONNECT + json.dumps(self._auth))
                    async for packet in line:
                        await self._hear(line, str(packet))
            if self.connected.is_set():
                return

    async def _hear(self, line: ClientConnection, packet: str) -> None:
        if packet == PING:
            await line.send(PONG)
        elif packet.startswith(REFUSED):
            raise WrongAnswerError(packet)
        elif packet.startswith(REGISTERED):
            self.connected.set()
            self.absences += [time.perf_counter() - self._lost_at] if self._lost_at else []
        elif packet.startswith("42"):
            self._note(packet)

    def _note(self, packet: str) -> None:
        if '"number":' not in packet:  # who came or went
            return
        data = json.loads(packet[2:])[1]
        if self._manners.has_cursor:
            self._auth["cursor"] = data["number"]
        if packet.startswith(MESSAGE):
            self.heard.append((data["metadata"]["messageId"], time.perf_counter()))
