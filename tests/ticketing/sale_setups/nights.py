"""Weekly nights on the in-process backend, joined to a series as the events service does it."""

import uuid
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any, Self

import httpx

from in_process.backend import Backend
from services.contracts import event_lookup, sale_setup
from ticketing.live_sale import LiveSale


@dataclass
class Series:
    """A series whose first night sells STANDARD at 15 USD."""

    first: LiveSale
    id: str = field(default_factory=lambda: f"series_{uuid.uuid4()}")

    @classmethod
    async def open(cls, backend: Backend, **terms: Any) -> Self:
        series = cls(await LiveSale.open(backend, **terms))
        await series.take(series.first)
        return series

    async def internal(self, method: str, path: str, body: object) -> httpx.Response:
        backend = self.first.backend
        url = path.format(series_id=self.id)
        return await backend.ticketing(method, url, json=body, headers=await backend.service())

    async def send_night(
        self, method: str, path: str, night: LiveSale, **fields: str
    ) -> httpx.Response:
        backend = night.backend
        lookup = event_lookup.PATH.format(event_id=night.event_id)
        payload = await backend.events("GET", lookup, headers=await backend.service())
        return await self.internal(method, path, payload.json() | fields)

    async def take(self, night: LiveSale) -> None:
        (await self.send_night("PUT", sale_setup.SETUP_PATH, night)).raise_for_status()

    async def apply(self, night: LiveSale) -> set[str]:
        """Apply the setup, and return the changes as "setting result name"."""
        response = await self.send_night("POST", sale_setup.NIGHT_PATH, night)
        return described(response.raise_for_status().json())

    async def add_night(self, weeks: int = 1) -> LiveSale:
        night = await other_event(self.first, weeks)
        await self.apply(night)
        night.type_id = (await types_of(night))["STANDARD"]["id"]
        await night.backend.drain()
        return night


def described(night_changes: Any) -> set[str]:
    return {"{setting} {result} {name}".format(**item).strip() for item in night_changes["changes"]}


async def other_event(sale: LiveSale, weeks: int = 1, **fields: Any) -> LiveSale:
    """Return a later event of the same organizer, without ticket types."""
    start = sale.start + timedelta(weeks=weeks)
    event_id = await sale.backend.create_event(
        sale.club, date=start.isoformat(), unlisted=True, **fields
    )
    return LiveSale(sale.backend, sale.club, event_id, "", start)


async def types_of(sale: LiveSale) -> dict[str, Any]:
    return {item["type"]: item for item in await sale.call("GET", "ticket-types")}
