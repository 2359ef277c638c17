"""A box office on the in-process backend, with access to the stored data."""

from collections import Counter
from dataclasses import dataclass
from datetime import datetime
from typing import Any

import pytest

from client import local_date
from in_process.backend import Backend
from services.kit.storage.mongo import Document, Mongo
from ticketing.box_office.harness import BoxOffice
from ticketing.live_sale import LiveSale
from ticketing.wiring import UseCases, core_on

START_MINUTES = 180


@dataclass
class Night(BoxOffice):
    """An event that starts in three hours. Its tickets are free online, and 15 USD at the door."""

    sale: LiveSale

    @classmethod
    async def open(cls, backend: Backend, *, quantity: int = 100, quota: int = 5) -> "Night":
        club = await backend.register("organization")
        date = local_date(hours=START_MINUTES // 60)
        event_id = await backend.create_event(club, date=date, timeZone="UTC", unlisted=True)
        type_id = await backend.sell(club, event_id, price=0, quantity=quantity, vatRate=10)
        await backend.drain()
        sale = LiveSale(backend, club, event_id, type_id, datetime.fromisoformat(date))
        night = cls(backend, club, event_id, type_id, sale)
        await night.set_prices({"amount": 15}, quota=quota)
        return night

    @property
    def backend(self) -> Backend:
        return self.sale.backend

    @property
    def database(self) -> Mongo:
        return self.backend.databases["ticketing"]

    @property
    def use_cases(self) -> Any:
        return self.backend.dependency("ticketing", "box_office")

    async def orders(self) -> list[Document]:
        query = {"eventId": self.event_id, "channel": "door"}
        return await self.database["orders"].find(query).sort("createdAt").to_list()

    async def stock(self) -> tuple[int, int, int]:
        """Return the free, the allotted and the sold tickets, which must be consistent."""
        pod = UseCases(core_on(self.database))
        pod.wire(None)
        report = await pod.build_consistency().check.build(self.event_id)
        assert (report.problems, report.unpaid) == ([], 0)
        ticket_type = next(item for item in report.types if item.id == self.type_id)
        return ticket_type.free, ticket_type.allotted, ticket_type.sold

    async def ledger(self) -> dict[str, int]:
        """Return the non-zero balances of all ledger entries about the event."""
        query = {"$or": [{"_id": {"$regex": self.event_id}}, {"eventId": self.event_id}]}
        balances: Counter[str] = Counter()
        async for row in self.database["ledger"].find(query):
            balances.update(row["moved"])
        return {account: amount for account, amount in balances.items() if amount}


@pytest.fixture
async def night(backend: Backend) -> Night:
    return await Night.open(backend)
