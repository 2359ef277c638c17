"""Baseline for cached reads: plain Litestar routes that return fixed response bodies.

``BODIES`` names a JSON file that maps URL paths to bodies. The server listens on ``PORT``.
"""

import json
import os
from pathlib import Path

from litestar import Litestar, get
from litestar.handlers import HTTPRouteHandler

from benchmarks.baselines import listener


def route(path: str, body: bytes) -> HTTPRouteHandler:
    """Build a GET route that always returns ``body``."""

    @get(path, media_type="application/json", name=path)
    async def handler() -> bytes:
        return body

    return handler


def main() -> None:
    """Run the server until the process is terminated."""
    bodies = json.loads(Path(os.environ["BODIES"]).read_bytes())
    routes = [route(path, body.encode()) for path, body in bodies.items()]
    listener.run(Litestar(routes, openapi_config=None, logging_config=None))


if __name__ == "__main__":
    main()
