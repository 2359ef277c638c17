"""The product's server with nothing around it, for the floors that it is compared with."""

import os
from typing import Any

import uvloop

from services.kit.http.server import server

# More than any benchmark opens: who is beyond it waits until another one hangs up.
CONNECTIONS = 2_000


def run(app: Any) -> None:
    """Serve an ASGI application at the port that ``PORT`` names, until ended."""
    port = int(os.environ["PORT"])
    uvloop.run(server(app, address="127.0.0.1", port=port, connections=CONNECTIONS).serve())
