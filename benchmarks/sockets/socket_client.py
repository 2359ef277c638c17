"""A minimal Socket.IO client, light enough to run thousands without distorting results."""

import asyncio
import json
import time
from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import WebSocketException

from benchmarks.measuring.http_client import RESPONSE_TIMEOUT_SECONDS, UnexpectedResultError

# Packets of Engine.IO 4 and Socket.IO 5.
PING = "2"
PONG = "3"
CONNECT = "40"
CONNECT_ERROR = "44"
REGISTERED = '42["registered"'
MESSAGE = '42["message"'


class ReconnectPolicy(NamedTuple):
    """A client's reconnection behaviour: delay in seconds, attempts, and use of a resume cursor.

    A client with a cursor models the web app, which has no presence subscriptions outside a chat.
    """

    name: str
    delay: float
    max_attempts: int
    has_cursor: bool


CURSOR_CLIENT = ReconnectPolicy("clients with a cursor", 0.05, 200, has_cursor=True)
LEGACY_CLIENT = ReconnectPolicy("legacy clients", 3.0, 5, has_cursor=False)


class SocketClient:
    """A reconnecting client that records the `time.perf_counter` at which each message arrives.

    Args:
        ports: The ports of the replicas. Like the gateway, the client tries them in order.
        token: The user's access token.
        policy: The reconnection behaviour.
    """

    def __init__(self, ports: Sequence[int], token: str, policy: ReconnectPolicy) -> None:
        self._ports = ports
        self._policy = policy
        self._auth: dict[str, object] = {"token": token}
        self._auth |= {"cursor": 2**53, "presence": []} if policy.has_cursor else {}
        self._lost_at = 0.0
        self.connected = asyncio.Event()
        self.received: list[tuple[str, float]] = []
        self.reconnect_seconds: list[float] = []

    async def run(self) -> None:
        """Receive messages until cancelled, reconnecting when the connection is lost.

        Raises:
            UnexpectedResultError: The server rejected the connection, or all attempts failed.
        """
        failures = 0
        while failures < self._policy.max_attempts:
            await self._connect_and_receive()
            failures = 0 if self.connected.is_set() else failures + 1
            if self.connected.is_set():
                self.connected.clear()
                self._lost_at = time.perf_counter()
            await asyncio.sleep(self._policy.delay)
        raise UnexpectedResultError(f"not connected after {failures} tries")

    async def _connect_and_receive(self) -> None:
        for port in self._ports:
            url = f"ws://127.0.0.1:{port}/socket.io/?EIO=4&transport=websocket"
            with suppress(OSError, WebSocketException):
                async with connect(
                    url, proxy=None, ping_interval=None, open_timeout=RESPONSE_TIMEOUT_SECONDS
                ) as connection:
                    await connection.recv()
                    await connection.send(CONNECT + json.dumps(self._auth))
                    async for packet in connection:
                        await self._handle_packet(connection, str(packet))
            if self.connected.is_set():
                return

    async def _handle_packet(self, connection: ClientConnection, packet: str) -> None:
        if packet == PING:
            await connection.send(PONG)
        elif packet.startswith(CONNECT_ERROR):
            raise UnexpectedResultError(packet)
        elif packet.startswith(REGISTERED):
            self.connected.set()
            self.reconnect_seconds += [time.perf_counter() - self._lost_at] if self._lost_at else []
        elif packet.startswith("42"):
            self._record_event(packet)

    def _record_event(self, packet: str) -> None:
        if '"number":' not in packet:  # Presence updates have no sequence number.
            return
        data = json.loads(packet[2:])[1]
        if self._policy.has_cursor:
            self._auth["cursor"] = data["number"]
        if packet.startswith(MESSAGE):
            self.received.append((data["metadata"]["messageId"], time.perf_counter()))
