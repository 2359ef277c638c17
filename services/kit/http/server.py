"""The HTTP server of services without sockets."""

from granian.constants import HTTPModes, Interfaces
from granian.http import HTTP1Settings
from granian.server.embed import Server
from litestar.types import ASGIApp

# For a request's head, and for the next request; whoever keeps connections does so for less.
HEADER_MILLISECONDS = 10_000


def server(app: ASGIApp, *, address: str, port: int, connections: int) -> Server:
    """Return what serves an application, with `serve` and `stop`."""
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
