"""Several replicas of the ticketing service that compete for the data in one real MongoDB."""

import asyncio
import dataclasses
from collections import Counter
from collections.abc import AsyncIterator
from typing import Any

import pytest

from services.contracts.errors import RefusedError
from services.kit import database_context
from services.kit.identity.verifier import Identity
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.mongo import Mongo
from services.ticketing.catalog.application.ticket_types import Terms
from services.ticketing.checkout.domain import Item, Purchase
from services.ticketing.consistency.application.check import ConsistencyReport
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.core.storage.sales_commit import SalesCommit
from ticketing.fakes import Provider, signed_in
from ticketing.wiring import UseCases, all_indexes, core_on, without_lock

EVENT = "event"
URLS: dict[str, Any] = {"success_url": "http://localhost/x", "cancel_url": "http://localhost/y"}
REPLICAS = 3


def as_caller(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset(), "web", 0.0, has_stepped_up=True)


class StandaloneProvider(Provider):
    """A fake payment provider that does not need the fake database."""

    def __init__(self) -> None:
        self.sessions = {}
        self.payments = {}
        self.refunds = {}

    async def _called(self) -> None:
        await asyncio.sleep(0)

    async def _wrote(self) -> None:
        await asyncio.sleep(0)


class Replica(UseCases):
    """The use cases of one service replica, with its own MongoDB client."""

    def __init__(self, url: str, commit: type[SalesCommit] | None = None) -> None:
        self.database = Mongo(url, service="test")
        core = core_on(self.database)
        sales_commit = commit(self.database) if commit else without_lock(GroupCommit(self.database))
        super().__init__(dataclasses.replace(core, sales_commit=sales_commit))
        self.wire(StandaloneProvider())
        consistency = self.build_consistency()
        self.check = consistency.check
        self.monitor = consistency.monitor

    async def buy(self, type_id: str, buyer: str, count: int = 1, key: str | None = None) -> Order:
        items = [Item(type_id, "Ada")] * count
        purchase = Purchase(user_id=buyer, items=items, **URLS)
        return await self.checkouts.place(as_caller(buyer), purchase, key, check_login=signed_in)

    async def statement(self) -> ConsistencyReport:
        return await self.check.build(EVENT)


@pytest.fixture
async def replicas(mongo_url: str) -> AsyncIterator[list[Replica]]:
    instances = [Replica(mongo_url) for _ in range(REPLICAS)]
    await instances[0].database.ensure_indexes({**database_context.INDEXES, **all_indexes()})
    event = Event(creator_id="club", status="PUBLISHED", title="Notte")
    await instances[0].event_store.put(EVENT, event, 1)
    yield instances
    for replica in instances:
        await replica.database.close()


async def sell(replica: Replica, **terms: Any) -> TicketType:
    all_terms = Terms(**{"price": 15.0, "quantity": 50, **terms})
    return await replica.selling.create(as_caller("club"), EVENT, "STANDARD", all_terms)


async def buy_concurrently(replicas: list[Replica], type_id: str, buyers: int) -> Counter[str]:
    """Run concurrent purchases across the replicas and count their outcomes."""

    async def buy(number: int) -> str:
        try:
            await replicas[number % REPLICAS].buy(type_id, f"buyer-{number}")
        except RefusedError as error:
            return error.code
        return "held"

    return Counter(await asyncio.gather(*map(buy, range(buyers))))
