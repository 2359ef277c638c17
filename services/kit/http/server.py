"""The Granian HTTP server, used by services without WebSockets."""

from granian.constants import HTTPModes, Interfaces
from granian.http import HTTP1Settings
from granian.server.embed import Server
from litestar.types import ASGIApp

# Timeout for request headers and idle connections. Clients need a shorter keep-alive timeout.
HEADER_MILLISECONDS = 10_000


def server(app: ASGIApp, *, address: str, port: int, connections: int) -> Server:
    """Create an embedded Granian server for an ASGI application."""
    return Server(
        app,
        address=address,
        port=port,
        interface=Interfaces.ASGI,
        http=HTTPModes.http1,
        http1_settings=HTTP1Settings(header_read_timeout=HEADER_MILLISECONDS),
        websockets=False,
        backlog=1_024,
        backpressure=connections,
        log_enabled=False,
    )
