"""Runs a baseline application on the same HTTP server that the services use."""

import os
from typing import Any

import uvloop

from services.kit.http.server import server

# The limit exceeds the needs of every benchmark, so that no connection has to wait.
CONNECTIONS = 2_000


def run(app: Any) -> None:
    """Serve an ASGI application on ``PORT`` until the process is terminated."""
    port = int(os.environ["PORT"])
    uvloop.run(server(app, address="127.0.0.1", port=port, connections=CONNECTIONS).serve())
