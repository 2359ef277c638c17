"""A uvicorn server that drains Socket.IO connections on shutdown.

The subclasses override undocumented uvicorn methods, and each states why. The reproductions are in
`tests/notifications/test_realtime.py`. Remove an override when they pass without it.
"""

import asyncio
import gc
import logging
import socket
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from functools import cached_property

import h11
import uvicorn
from uvicorn.protocols.http.h11_impl import H11Protocol
from uvicorn.protocols.websockets.websockets_sansio_impl import WebSocketsSansIOProtocol
from websockets.frames import Frame

from services.notifications.realtime.transport_limits import App, FrameRate

# Longer than the gateway's idle timeout, so the gateway never reuses a just-closed connection.
IDLE_SECONDS = 120
CLOSE_SECONDS = 3
BACKLOG = 1_024
# The same header limit as the other services, so that the app reports which header is too long.
HEADER_BYTES = 400_000
COLLECTION_SECONDS = 60.0
# Number of generation 1 collections before a full garbage collection. Python's default is 10.
FULL_COLLECTION_THRESHOLD = 100

Drain = Callable[[Callable[[], None]], Awaitable[None]]


class SocketServer:
    """Serves HTTP and WebSockets.

    Args:
        app: the ASGI application.
        drain: disconnects clients on shutdown. It receives a callback that stops listening.
        address: the IP address to listen on.
        port: the port to listen on.
        connections: the maximum number of concurrent connections.
        message_bytes: the maximum size of an incoming WebSocket message.
    """

    def __init__(
        self,
        app: App,
        drain: Drain,
        *,
        address: str,
        port: int,
        connections: int,
        message_bytes: int,
    ) -> None:
        logging.getLogger("uvicorn.error").addFilter(_is_worth_logging)
        self._server = _Server(
            uvicorn.Config(
                app,
                host=address,
                port=port,
                http=_HttpProtocol,
                ws=_WebSocketProtocol,
                ws_max_size=message_bytes,
                # Compression doubles the memory per socket, and pushes are small anyway.
                ws_per_message_deflate=False,
                lifespan="off",
                h11_max_incomplete_event_size=HEADER_BYTES,
                log_config=None,
                access_log=False,
                proxy_headers=False,
                server_header=False,
                backlog=BACKLOG,
                limit_concurrency=connections,
                timeout_keep_alive=IDLE_SECONDS,
                timeout_graceful_shutdown=CLOSE_SECONDS,
            ),
            drain,
        )

    async def serve(self) -> None:
        """Serve until stopped."""
        await self._server.serve()

    def stop(self) -> None:
        """Start a graceful shutdown."""
        self._server.should_exit = True


async def collect_garbage() -> None:
    """Run full garbage collections once a minute instead of at Python's default rate.

    Heartbeat timers live long enough to reach the oldest generation. With 5,000 sockets they
    triggered a full collection every few seconds, each pausing the process for a second.
    """
    young, middle, old = gc.get_threshold()
    gc.set_threshold(young, middle, FULL_COLLECTION_THRESHOLD)
    try:
        while True:
            await asyncio.sleep(COLLECTION_SECONDS)
            gc.collect()
    finally:
        gc.set_threshold(young, middle, old)


def _is_worth_logging(record: logging.LogRecord) -> bool:
    """Drop uvicorn's "Invalid UTF-8" errors, with which any client could flood the log."""
    return not str(record.msg).startswith("Invalid UTF-8")


class _HttpProtocol(H11Protocol):
    """Adds a timeout for request headers (Slowloris). uvicorn would wait for them forever."""

    _deadline: asyncio.TimerHandle | None = None

    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        super().connection_made(transport)
        self._update_deadline(awaits_head=True)

    def data_received(self, data: bytes) -> None:
        super().data_received(data)
        self._update_deadline(awaits_head=self.conn.their_state is h11.IDLE)

    def connection_lost(self, exc: Exception | None) -> None:
        self._update_deadline(awaits_head=False)
        super().connection_lost(exc)

    def _update_deadline(self, *, awaits_head: bool) -> None:
        if awaits_head and self._deadline is None:
            self._deadline = self.loop.call_later(self.timeout_keep_alive, self.transport.abort)
        elif not awaits_head and self._deadline is not None:
            self._deadline.cancel()
            self._deadline = None


class _WebSocketProtocol(WebSocketsSansIOProtocol):
    """Rate limits ping, pong and continuation frames, which never reach the ASGI app.

    uvicorn would buffer its pongs and the client's fragments without limit.
    """

    @cached_property
    def _rate(self) -> FrameRate:
        return FrameRate()

    def handle_ping(self) -> None:
        if self._allow_frame():
            super().handle_ping()

    def handle_pong(self, event: Frame) -> None:
        if self._allow_frame():
            super().handle_pong(event)

    def handle_cont(self, event: Frame) -> None:
        if self._allow_frame():
            super().handle_cont(event)

    def _allow_frame(self) -> bool:
        self._rate.count()
        if self._rate.is_flood:
            self.transport.abort()  # `close` would wait for the client to read the buffer.
        return not self.transport.is_closing()


class _Server(uvicorn.Server):
    def __init__(self, config: uvicorn.Config, drain: Drain) -> None:
        super().__init__(config)
        self._drain = drain

    async def shutdown(self, sockets: list[socket.socket] | None = None) -> None:
        """Drain the sockets first. uvicorn would close them before pushes are confirmed."""
        await self._drain(self._stop_listening)
        await super().shutdown(sockets)

    def _stop_listening(self) -> None:
        for listener in self.servers:
            listener.close()

    @contextmanager
    def capture_signals(self) -> Iterator[None]:
        """Install no signal handlers, because the service runner handles signals."""
        yield
