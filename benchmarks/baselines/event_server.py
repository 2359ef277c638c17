"""Baseline for ``GET /{event_id}`` without a framework, authentication, logging or metrics.

The query, driver options and response match those of the events service. The server is configured
with ``MONGO_URL`` and ``PORT``.
"""

import os
from typing import Any

import msgspec

from benchmarks.baselines import listener
from services.contracts import nights
from services.events.domain import slugs
from services.events.storage.search.index_scan import EVENT_PROJECTION
from services.kit.storage.mongo import Document, Mongo

HEADERS = [(b"content-type", b"application/json")]


class EventServer:
    """An ASGI application that returns an event by ID."""

    def __init__(self, url: str) -> None:
        self._rows = Mongo(url, service="bare")["events"]
        self._encode = msgspec.json.Encoder().encode

    async def __call__(self, scope: Any, receive: Any, send: Any) -> None:
        """Handle an HTTP request or the ASGI lifespan protocol."""
        if scope["type"] == "lifespan":
            await _lifespan(receive, send)
            return
        row = await self._rows.find_one({"_id": scope["path"][1:]}, EVENT_PROJECTION)
        body = self._encode(_view(row or {}))
        length = (b"content-length", str(len(body)).encode())
        await send({"type": "http.response.start", "status": 200, "headers": [*HEADERS, length]})
        await send({"type": "http.response.body", "body": body})


async def _lifespan(receive: Any, send: Any) -> None:
    await receive()
    await send({"type": "lifespan.startup.complete"})
    await receive()
    await send({"type": "lifespan.shutdown.complete"})


def _view(row: Document) -> Document:
    location = row["location"]
    place = {name: value for name, value in location.items() if value is not None}
    date = row["date"].replace(tzinfo=None)
    return {
        "eventId": row["_id"],
        "status": row["status"],
        "instant": _instant(row["createdAt"]),
        "creatorId": row["creatorId"],
        "isFree": row["isFree"],
        "collaboratorIds": row["collaboratorIds"],
        "title": row["title"],
        "poster": row["poster"],
        "tags": row["tags"],
        "date": date.isoformat(),
        "nightOf": str(nights.night_of(date, row["timeZone"])),
        "timeZone": row["timeZone"],
        "location": place,
        "slug": slugs.build(row["title"], row["slugCode"]),
        "organizer": {"userId": row["creatorId"], "name": row["creatorName"]},
    }


def _instant(moment: Any) -> str:
    return str(moment.replace(tzinfo=None).isoformat(timespec="milliseconds")) + "Z"


def main() -> None:
    """Run the server until the process is terminated."""
    listener.run(EventServer(os.environ["MONGO_URL"]))


if __name__ == "__main__":
    main()
