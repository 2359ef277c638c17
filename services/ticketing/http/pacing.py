"""Pacing: of requests that arrive all at once, a few begin in each iteration of the event loop.

An iteration that begins a thousand takes a third of a second. Every answer of the database waits
for it, and so would whoever only looks at what is sold. Buyers are answered no sooner by this.
"""

import asyncio
from typing import Final

from litestar.types import ASGIApp, Receive, Scope, Send

AT_ONCE: Final = 8


def paced(app: ASGIApp) -> ASGIApp:
    """Middleware of a route that is rushed; requests begin in the order in which they came.

    A turn ends before the body is read, so a slow client holds up nobody.
    """
    turns = asyncio.Semaphore(AT_ONCE)

    async def serve(scope: Scope, receive: Receive, send: Send) -> None:
        async with turns:
            await asyncio.sleep(0)
        await app(scope, receive, send)

    return serve
