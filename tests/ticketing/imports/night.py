"""An event whose organizer imports files."""

from dataclasses import dataclass, replace
from typing import Any, Self

import httpx

from client import local_date
from in_process.backend import Backend
from ticketing.door.harness import Door


@dataclass
class Night:
    """An event that starts in three hours, with five paid tickets of the type "Early"."""

    door: Door
    type_id: str

    @classmethod
    async def open(cls, backend: Backend) -> Self:
        door = await Door.open(backend)
        return cls(
            door, await backend.sell(door.sale.club, door.sale.event_id, type="Early", quantity=5)
        )

    async def next_night(self, **fields: Any) -> Self:
        """Return another event of the same organizer."""
        sale = self.door.sale
        event_id = await self.backend.create_event(
            sale.club, unlisted=True, date=local_date(hours=3), **fields
        )
        type_id = await self.backend.sell(sale.club, event_id, type="Early", quantity=5)
        door = replace(self.door, sale=replace(sale, event_id=event_id, type_id=type_id))
        return replace(self, door=door, type_id=type_id)

    @property
    def backend(self) -> Backend:
        return self.door.backend

    @property
    def event_id(self) -> str:
        return self.door.sale.event_id

    async def send(self, method: str, path: str, **body: Any) -> httpx.Response:
        return await self.door.send(method, f"/events/{self.event_id}/{path}", **body)

    async def items(self, path: str) -> Any:
        return (await self.send("GET", path)).raise_for_status().json()["items"]

    async def import_tickets(self, text: str | None, **fields: Any) -> Any:
        body = {"text": text, "ticketTypeId": self.type_id, "source": "Tickety", **fields}
        return (await self.send("POST", "outside-tickets/imports", **body)).json()

    async def import_guests(self, text: str, **fields: Any) -> Any:
        body = {"text": text, "ticketTypeId": self.type_id, **fields}
        return (await self.send("POST", "guests/imports", **body)).json()

    async def available(self, type_id: str = "") -> int:
        row = await self.door.database["ticket_types"].find_one({"_id": type_id or self.type_id})
        assert row is not None
        return int(row["free"])

    async def stored(self) -> str:
        """Return the text of the event's orders in the database."""
        return repr(await self.door.database["orders"].find({"eventId": self.event_id}).to_list())


def effects(result: Any) -> dict[str, int]:
    """Return the counts of an import that are not zero."""
    names = ("added", "updated", "unchanged", "cancelled", "skipped", "invalid")
    return {name: result[name] for name in names if result[name]}


def errors(result: Any) -> dict[int, str]:
    return {error["row"]: error["code"] for error in result["errors"]}
