"""The HTTP server of services with sockets: it ends although clients stay connected."""

import socket
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager

import uvicorn

from services.kit.live.line import App

# Longer than the gateway keeps an idle connection, so that it never writes to one that just closed.
IDLE_SECONDS = 120
CLOSE_SECONDS = 3
BACKLOG = 1_024
# As much as the other services read: which of the headers is too long is for the service to say.
HEADER_BYTES = 400_000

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
        self._server = _Server(
            uvicorn.Config(
                app,
                host=address,
                port=port,
                ws="websockets-sansio",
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
