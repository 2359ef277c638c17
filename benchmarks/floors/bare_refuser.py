"""A plain Litestar route that reads a purchase and refuses it: the floor of a rush.

It has no token, no database and no winners. The port comes from ``PORT``.
"""

from typing import Any

from litestar import Litestar, get, post

from benchmarks.floors import listener


@post("/checkout-sessions", status_code=409)
async def refuse(data: dict[str, Any]) -> dict[str, Any]:
    """Tell a buyer that all is sold."""
    return {"code": "sold-out", "userId": data["userId"]}


@get("/events/{event_id:str}/ticket-types")
async def browse() -> list[str]:
    """Answer who only looks."""
    return []


if __name__ == "__main__":
    listener.run(Litestar([refuse, browse], openapi_config=None, logging_config=None))
