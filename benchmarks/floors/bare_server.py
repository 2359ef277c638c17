"""The least that could answer ``GET /{event_id}``: no framework, no token, no log, no measures.

It does the same find with the same driver options and encodes the same answer. Address and port
come from ``MONGO_URL`` and ``PORT``.
"""

import os
from typing import Any

import msgspec

from benchmarks.floors import listener
from benchmarks.measuring.raw_driver import raw_driver
from services.contracts import nights
from services.events.storage.search.index_scan import DERIVED
from services.kit.storage.mongo import Document, Mongo

HEADERS = [(b"content-type", b"application/json")]


class BareServer:
    """An ASGI application of one route."""

    def __init__(self, url: str) -> None:
        self._rows = Mongo(url, service="bare")["events"]
        self._encode = msgspec.json.Encoder().encode

    async def __call__(self, scope: Any, receive: Any, send: Any) -> None:
        """Serve one connection."""
        if scope["type"] == "lifespan":
            await _lifespan(receive, send)
            return
        row = await self._rows.find_one({"_id": scope["path"][1:]}, DERIVED)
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
    }


def _instant(moment: Any) -> str:
    return str(moment.replace(tzinfo=None).isoformat(timespec="milliseconds")) + "Z"


def main() -> None:
    """Serve until ended."""
    with raw_driver():
        listener.run(BareServer(os.environ["MONGO_URL"]))


if __name__ == "__main__":
    main()
