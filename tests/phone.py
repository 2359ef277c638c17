"""A client of the socket contract, as the web app is one."""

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


class Phone:
    """Connects with a token, comes back by itself, and notes what it hears."""

    def __init__(
        self, url: str, auth: Mapping[str, object], headers: Mapping[str, str] | None = None
    ) -> None:
        self.url = url
        self.headers = dict(headers or {})
        self.auth = dict(auth)
        self.heard: list[tuple[str, dict[str, Any]]] = []
        self.heard_at = 0.0
        self.connections = 0
        self.refusal: object = None
        self.http = aiohttp.ClientSession()
        self.line = socketio.AsyncClient(
            http_session=self.http,
            handle_sigint=False,
            reconnection_delay=RETRY_SECONDS,
            reconnection_delay_max=RETRY_SECONDS,
        )
        self.line.on("connect", self._connected)
        self.line.on("connect_error", self._refused)
        self.line.on("*", self._hear)

    async def _connected(self) -> None:
        self.connections += 1

    async def _refused(self, reason: object) -> None:
        self.refusal = reason

    async def _hear(self, event: str, data: dict[str, Any]) -> None:
        self.heard.append((event, data))
        self.heard_at = time.perf_counter()
        if "number" in data and "cursor" in self.auth:
            self.auth["cursor"] = data["number"]

    def events(self, name: str) -> list[dict[str, Any]]:
        return [data for event, data in self.heard if event == name]

    async def has_heard(self, name: str, count: int = 1, *, seconds: float = 20.0) -> None:
        """Wait until an event has come so many times."""

        async def enough() -> bool:
            return len(self.events(name)) >= count

        await eventually(enough, seconds=seconds, every=0.01)

    def lose_line(self) -> None:
        """Have the connection end as it does when the network goes: without a word."""
        self.line.eio.ws._writer.transport.abort()

    async def connect(self) -> None:
        await self.line.connect(
            self.url,
            headers=self.headers,
            auth=lambda: self.auth,
            transports=TRANSPORTS,
            wait_timeout=20,
        )
        await self.has_heard("registered")

    async def hang_up(self) -> None:
        await self.line.shutdown()
        await self.http.close()


@asynccontextmanager
async def phone(
    url: str, headers: Mapping[str, str] | None = None, **auth: object
) -> AsyncIterator[Phone]:
    """Return a connected client, for the length of a block."""
    one = Phone(url, auth, headers)
    try:
        await one.connect()
        yield one
    finally:
        await one.hang_up()


async def refusal(url: str, **auth: object) -> object:
    """Return the reason for which a server does not let a client in."""
    one = Phone(url, auth)
    try:
        await one.connect()
    except RefusedError:
        return one.refusal
    finally:
        await one.hang_up()
    raise AssertionError("the client was let in")
