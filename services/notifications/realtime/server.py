"""The HTTP server of services with sockets: it ends although clients stay connected."""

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

from services.notifications.realtime.line import App, FrameRate

# Longer than the gateway keeps an idle connection, so that it never writes to one that just closed.
IDLE_SECONDS = 120
CLOSE_SECONDS = 3
BACKLOG = 1_024
# As much as the other services read: which of the headers is too long is for the service to say.
HEADER_BYTES = 400_000
COLLECTION_SECONDS = 60.0
# Collections of younger objects after which a full one comes sooner; Python's own number is 10.
FULL_COLLECTION_THRESHOLD = 100

Drain = Callable[[Callable[[], None]], Awaitable[None]]


class SocketServer:
    """Serves HTTP and WebSockets.

    Args:
        app: what answers.
        drain: sends clients away before the rest is closed; it is given what stops listening.
        address: to listen on.
        port: to listen on.
        connections: how many may be open at once.
        message_bytes: the longest message that a socket may send.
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
                ws=_Protocol,
                ws_max_size=message_bytes,
                # Every browser offers it. It doubles a socket's memory, and pushes are short.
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
        """Take no more connections, and close those that there are."""
        self._server.should_exit = True


async def collect_garbage() -> None:
    """Make full collections rare, and have one each minute for closed sockets; until cancelled.

    The timers of heartbeats live long enough to count as old. Among 5,000 sockets they set off a
    full collection every few seconds, which stopped the process for a second and found nothing.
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
    """Leave out text that is no UTF-8: any stranger could fill the log with errors by it."""
    return not str(record.msg).startswith("Invalid UTF-8")


class _HttpProtocol(H11Protocol):
    """Limits the wait for a request's head: uvicorn does so only for silence after a response."""

    _deadline: asyncio.TimerHandle | None = None

    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        super().connection_made(transport)
        self._limit(awaits_head=True)

    def data_received(self, data: bytes) -> None:
        super().data_received(data)
        self._limit(awaits_head=self.conn.their_state is h11.IDLE)

    def connection_lost(self, exc: Exception | None) -> None:
        self._limit(awaits_head=False)
        super().connection_lost(exc)

    def _limit(self, *, awaits_head: bool) -> None:
        if awaits_head and self._deadline is None:
            self._deadline = self.loop.call_later(self.timeout_keep_alive, self.transport.abort)
        elif not awaits_head and self._deadline is not None:
            self._deadline.cancel()
            self._deadline = None


class _Protocol(WebSocketsSansIOProtocol):
    """Limits the frames that `Line` never sees: uvicorn buffers pongs and fragments without end."""

    @cached_property
    def _rate(self) -> FrameRate:
        return FrameRate()

    def handle_ping(self) -> None:
        if self._admit():
            super().handle_ping()

    def handle_pong(self, event: Frame) -> None:
        if self._admit():
            super().handle_pong(event)

    def handle_cont(self, event: Frame) -> None:
        if self._admit():
            super().handle_cont(event)

    def _admit(self) -> bool:
        self._rate.count()
        if self._rate.is_flood:
            self.transport.abort()  # `close` would wait for the client to read
        return not self.transport.is_closing()


class _Server(uvicorn.Server):
    def __init__(self, config: uvicorn.Config, drain: Drain) -> None:
        super().__init__(config)
        self._drain = drain

    async def shutdown(self, sockets: list[socket.socket] | None = None) -> None:
        """Drain, and close what is left."""
        await self._drain(self._stop_listening)
        await super().shutdown(sockets)

    def _stop_listening(self) -> None:
        for listener in self.servers:
            listener.close()

    @contextmanager
    def capture_signals(self) -> Iterator[None]:
        """Leave signals to whoever runs the service."""
        yield
