"""A TCP proxy that adds network delay and spreads connections like a Kubernetes Service."""

import asyncio
import random
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from typing import cast


class _Endpoint(asyncio.Protocol):
    """One side of a proxied connection. It passes what it receives to its peer after a delay."""

    def __init__(self, delay: float) -> None:
        self._delay = delay
        self.transport: asyncio.Transport
        self.peer: _Endpoint | None = None
        # None stands for the end of the stream.
        self._in_flight: list[bytes | None] = []

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast("asyncio.Transport", transport)
        self.transport.pause_reading()

    def data_received(self, data: bytes) -> None:
        self._send(data)

    def connection_lost(self, _error: Exception | None) -> None:
        self._send(None)

    def _send(self, data: bytes | None) -> None:
        self._in_flight.append(data)
        asyncio.get_running_loop().call_later(self._delay, self._deliver_oldest)

    def _deliver_oldest(self) -> None:
        data = self._in_flight.pop(0)
        if self.peer is None or self.peer.transport.is_closing():
            return
        if data is None:
            self.peer.transport.close()
        else:
            self.peer.transport.write(data)


@asynccontextmanager
async def proxy(port: int, targets: Sequence[int], *, round_trip: float = 0) -> AsyncIterator[None]:
    """Forward each connection to a random target for the duration of the block.

    Args:
        port: The local port to listen on.
        targets: Local ports. The caller may change the list while the proxy runs.
        round_trip: The delay to add, in seconds. Each direction gets half of it.
    """
    loop = asyncio.get_running_loop()
    connecting: set[asyncio.Task[None]] = set()

    async def connect(client: _Endpoint) -> None:
        target = random.choice(targets)  # noqa: S311 - not a secret
        try:
            _, server = await loop.create_connection(
                lambda: _Endpoint(round_trip / 2), "127.0.0.1", target
            )
        except OSError:
            client.transport.abort()
            return
        client.peer = server
        server.peer = client
        if client.transport.is_closing():
            server.transport.close()
            return
        server.transport.resume_reading()
        client.transport.resume_reading()

    def accept() -> _Endpoint:
        client = _Endpoint(round_trip / 2)
        task = loop.create_task(connect(client))
        connecting.add(task)
        task.add_done_callback(connecting.discard)
        return client

    listener = await loop.create_server(accept, "127.0.0.1", port, backlog=4_096)
    try:
        yield
    finally:
        listener.close()
