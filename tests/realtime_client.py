"""A Socket.IO test client that connects to the notifications service as the web app does."""

import time
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from typing import Any

import aiohttp
import socketio
from socketio.exceptions import ConnectionError as RefusedError

from client import eventually

TRANSPORTS = ["websocket"]
RETRY_SECONDS = 0.1


class RealtimeClient:
    """A Socket.IO client that reconnects automatically and records the events it receives.

    Attributes:
        requests_pages: Whether to request the remaining replay pages after reconnecting. A client
            with a cursor that has missed more than one page gets no new pushes until it does so.
    """

    def __init__(
        self,
        url: str,
        auth: Mapping[str, object],
        headers: Mapping[str, str] | None = None,
        websocket_options: Mapping[str, object] | None = None,
    ) -> None:
        self.url = url
        self.headers = dict(headers or {})
        self.auth = dict(auth)
        self.received: list[tuple[str, dict[str, Any]]] = []
        self.received_at = 0.0
        self.connections = 0
        self.requests_pages = False
        self.connect_error: object = None
        self.http = aiohttp.ClientSession()
        self.socket = socketio.AsyncClient(
            http_session=self.http,
            handle_sigint=False,
            reconnection_delay=RETRY_SECONDS,
            reconnection_delay_max=RETRY_SECONDS,
            websocket_extra_options=dict(websocket_options or {}),
        )
        self.socket.on("connect", self._on_connect)
        self.socket.on("connect_error", self._on_connect_error)
        self.socket.on("*", self._on_event)

    async def _on_connect(self) -> None:
        self.connections += 1

    async def _on_connect_error(self, reason: object) -> None:
        self.connect_error = reason

    async def _on_event(self, event: str, data: dict[str, Any]) -> None:
        self.received.append((event, data))
        self.received_at = time.perf_counter()
        if "number" in data and "cursor" in self.auth:
            self.auth["cursor"] = data["number"]
        if event == "resumed" and self.requests_pages:
            await self._request_next_page(data)

    async def _request_next_page(self, position: dict[str, Any]) -> None:
        if "error" in position:
            self.drop_connection()
        elif position["hasMore"]:
            cursor = {"cursor": position["number"]}
            await self.socket.emit("resume", cursor, callback=self._request_next_page)

    def events(self, name: str) -> list[dict[str, Any]]:
        return [data for event, data in self.received if event == name]

    async def wait_for(self, name: str, count: int = 1, *, seconds: float = 20.0) -> None:
        """Wait until the named event has been received `count` times."""

        async def enough() -> bool:
            return len(self.events(name)) >= count

        await eventually(enough, seconds=seconds, every=0.01)

    def drop_connection(self) -> None:
        """Abort the TCP connection without a close handshake, to simulate a network failure."""
        self.socket.eio.ws._writer.transport.abort()

    async def connect(self) -> None:
        await self.socket.connect(
            self.url,
            headers=self.headers,
            auth=lambda: self.auth,
            transports=TRANSPORTS,
            wait_timeout=20,
        )
        await self.wait_for("registered")

    async def close(self) -> None:
        await self.socket.shutdown()
        await self.http.close()


@asynccontextmanager
async def connected_client(
    url: str, headers: Mapping[str, str] | None = None, **auth: object
) -> AsyncIterator[RealtimeClient]:
    """Yield a connected client, and close it when the block exits."""
    client = RealtimeClient(url, auth, headers)
    try:
        await client.connect()
        yield client
    finally:
        await client.close()


async def connect_error(url: str, **auth: object) -> object:
    """Assert that the server rejects the connection, and return the error it sent."""
    client = RealtimeClient(url, auth)
    try:
        await client.connect()
    except RefusedError:
        return client.connect_error
    finally:
        await client.close()
    raise AssertionError("the server accepted the connection")
