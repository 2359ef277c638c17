"""Baseline Litestar application that rejects every purchase as sold out.

The application has no authentication or database. It listens on ``PORT``.
"""

from typing import Any

from litestar import Litestar, get, post

from benchmarks.baselines import listener


@post("/checkout-sessions", status_code=409)
async def reject_purchase(data: dict[str, Any]) -> dict[str, Any]:
    """Respond to a purchase with a sold-out error."""
    return {"code": "sold-out", "userId": data["userId"]}


@get("/events/{event_id:str}/ticket-types")
async def browse() -> list[str]:
    """Return an empty list of ticket types."""
    return []


if __name__ == "__main__":
    listener.run(Litestar([reject_purchase, browse], openapi_config=None, logging_config=None))
