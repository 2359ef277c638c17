"""Sales while parts die, and a rush: places and money add up, and nobody pays for nothing."""

import asyncio
import itertools
import json
import random
import uuid
from collections import Counter
from datetime import datetime, timedelta
from typing import Any
from urllib.parse import urlsplit

import pytest

from benchmarks.measuring.http_client import connections
from benchmarks.measuring.http_client import request as http_request
from client import Person, eventually
from faults.harness import report
from faults.harness.checker import SETTLED_SECONDS, Checker
from faults.harness.load_clients import Crowd
from faults.harness.options import SHORT
from faults.harness.stack import FaultStack
from local.payments.store import Store
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo
from services.ticketing.__main__ import statement
from services.ticketing.application.statement import Statement
from services.ticketing.storage.orders import MongoOrders

SALES = 120 if SHORT else 500
WORKERS = 8
BUYERS = 12
PARTS = ("ticketing", "mongod", "payments", "rabbitmq")
SHORT_PARTS = ("ticketing", "mongod", "payments")
RUSH = 1_000
PLACES = 100
RUNS = 3 if SHORT else 20
NOTIFIED_SECONDS = 15
ABANDONED = 12
MAX_OVERSTAY = timedelta(seconds=60)
DONE = {201, 409}

pytestmark = pytest.mark.faults


class Shop:
    """An organization with an event that it sells tickets for."""

    def __init__(self, crowd: Crowd, organizer: Person, event_id: str) -> None:
        self._crowd = crowd
        self._organizer = organizer
        self.event_id = event_id

    async def sell(self, price: int, quantity: int) -> str:
        """Return the id of a new type."""
        terms = {
            "type": uuid.uuid4().hex,
            "price": price,
            "quantity": quantity,
            "buyerLimit": quantity,
        }
        path = f"/events/{self.event_id}/ticket-types"

        async def made() -> Any:
            headers = self._organizer.auth
            answer = await self._crowd.ask("ticketing", "POST", path, json=terms, headers=headers)
            return answer.json()["id"] if answer.status_code == 201 else answer

        return str(await self._crowd.until_told(made))

    async def accounts(self) -> Statement:
        """Return what was sold, once nothing is under way."""
        url = self._crowd.stack.environment("ticketing")["MONGO_URL"]

        async def settled() -> Statement | None:
            found = await statement(url, self.event_id)
            return None if found.owed or any(one.held for one in found.types) else found

        found: Statement = await eventually(settled, seconds=90, every=0.5)
        return found


@pytest.fixture
async def shop(crowd: Crowd) -> Shop:
    organizer = await crowd.organizer()
    return Shop(crowd, organizer, await crowd.publish(organizer))


def purchase(buyer: Person, type_id: str) -> dict[str, Any]:
    return {
        "userId": buyer.id,
        "items": [{"ticketTypeId": type_id, "attendeeName": "Ada"}],
        "successUrl": "http://localhost/x",
        "cancelUrl": "http://localhost/y",
    }


@pytest.mark.smoke
async def test_every_payment_has_its_ticket_when_parts_are_killed_during_sales(
    stack: FaultStack, crowd: Crowd, shop: Shop, seeded: random.Random
) -> None:
    buyers = [await crowd.register("member") for _ in range(BUYERS)]
    turns = itertools.cycle(buyers)
    left = iter(range(SALES))
    type_id = await shop.sell(15, SALES + ABANDONED)
    served = 0
    taken_before = _taken(stack)
    database = stack.database("ticketing")
    provider = f"http://127.0.0.1:{stack.setup.site.ports['payments']}"

    async def hold(buyer: Person) -> Any:
        headers = {**buyer.auth, "Idempotency-Key": uuid.uuid4().hex}
        body = purchase(buyer, type_id)

        async def held() -> Any:
            answer = await crowd.ask(
                "ticketing", "POST", "/checkout-sessions", json=body, headers=headers
            )
            return answer.json() if answer.status_code == 201 else answer

        return await crowd.until_told(held)

    async def buy(buyer: Person) -> None:
        page = (await hold(buyer))["redirectUrl"]

        async def paid() -> Any:
            url = f"{provider}/pay{urlsplit(page).path}"
            answer = await crowd.http.post(url, data={"do": "pay"})
            return True if answer.status_code == 303 else answer

        await crowd.until_told(paid)

    parts = list(SHORT_PARTS if SHORT else PARTS)
    seeded.shuffle(parts)
    # Each kill has its share of the sales: else they would all be over while one part comes back.
    begun = [asyncio.Event() for _ in parts]

    async def work() -> None:
        nonlocal served
        for number in left:
            await begun[number * len(parts) // SALES].wait()
            await buy(next(turns))
            served += 1

    abandoned = [(await hold(next(turns)))["orderId"] for _ in range(ABANDONED)]
    ends = await _run_out(database, abandoned)
    running = asyncio.gather(*(work() for _ in range(WORKERS)))
    for place, part in enumerate(parts):
        begun[place].set()
        wanted = 1 + int(SALES * (place + seeded.random() / 2) / len(parts))

        async def reached(wanted: int = wanted) -> bool:
            return served >= wanted

        await eventually(reached, seconds=120, every=0.02)
        assert served < SALES
        report.note(f"killed {part} after {served} of {SALES} sales")
        await stack.kill(part)
    await running
    found = await shop.accounts()
    assert await _longest_overstay(database, ends) <= MAX_OVERSTAY
    assert found.problems == []
    assert (found.types[0].sold, found.received) == (SALES, SALES * 1_500)
    assert _taken(stack) - taken_before == found.received
    assert found.types[0].free == ABANDONED
    assert await _confirmed(database, shop.event_id) == SALES


async def _run_out(database: Mongo, order_ids: list[str]) -> dict[str, datetime]:
    """Have a hold end each second from now on, amid the kills; return when each does."""
    ends = {key: utc_now() + timedelta(seconds=place) for place, key in enumerate(order_ids)}
    for order_id, end in ends.items():
        assert await MongoOrders(database).shorten_hold(order_id, end)
    return ends


async def _longest_overstay(database: Mongo, ends: dict[str, datetime]) -> timedelta:
    """Return how long after its end the latest of some holds was told of as given up."""
    rows = database["outbox"].find({"key": {"$in": list(ends)}})
    late: dict[str, timedelta] = {
        row["key"]: row["createdAt"] - ends[row["key"]] async for row in rows
    }
    assert late.keys() == ends.keys()
    report.measure(
        "from a hold's end to its release, amid kills", max(late.values()).total_seconds()
    )
    return max(late.values())


def _taken(stack: FaultStack) -> int:
    """Return what the provider took, in minor units."""
    store = Store(stack.setup.site.folder("payments-data") / "payments.db")
    try:
        rows = store._rows.execute("SELECT body FROM objects WHERE id LIKE 'pi_%'").fetchall()
        return sum(json.loads(body)["amount"] for (body,) in rows)
    finally:
        store.close()


async def _confirmed(database: Mongo, event_id: str) -> int:
    """Return how many orders were told of as paid, each once."""
    ids = [row["_id"] async for row in database["orders"].find({"eventId": event_id}, {"_id": 1})]
    told = {"key": {"$in": ids}, "routingKey": "payments.order.confirmed"}
    keys = [row["key"] async for row in database["outbox"].find(told, {"key": 1})]
    assert len(keys) == len(set(keys)), "an order was confirmed twice"
    return len(keys)


@pytest.mark.smoke
async def test_a_rush_sells_every_place_once_and_answers_everybody(
    stack: FaultStack, crowd: Crowd, checker: Checker, shop: Shop
) -> None:
    buyers = [await crowd.register("member") for _ in range(BUYERS)]
    ports = [stack.supervisor.parts[name].port for name in stack.replicas["ticketing"]]

    for _ in range(RUNS):
        type_id = await shop.sell(0, PLACES)
        requests = [_checkout(buyer, type_id) for buyer in buyers]
        turns = zip(range(RUSH), itertools.cycle(ports), itertools.cycle(requests), strict=False)
        answers = await asyncio.gather(*(_status(port, request) for _, port, request in turns))
        assert Counter(answers) == {201: PLACES, 409: RUSH - PLACES}
    assert (await shop.accounts()).problems == []
    # Places are sold faster than buyers are notified, and the next test begins with empty queues.
    assert await checker.settle(seconds=SETTLED_SECONDS + RUNS * NOTIFIED_SECONDS) == []


async def _status(port: int, request: bytes) -> int:
    """Ask over a connection of its own, as a thousand people do; again while there are too many."""
    while True:
        async with connections(port, 1) as (line,):
            if (status := await line.status(request)) != 429:
                return status
        await asyncio.sleep(1)


def _checkout(buyer: Person, type_id: str) -> bytes:
    """Return a purchase as bytes: a client that makes a thousand at once is too slow to send them.

    A service closes a connection on which nothing has come for ten seconds.
    """
    headers = {**buyer.auth, "Content-Type": "application/json"}
    body = json.dumps(purchase(buyer, type_id)).encode()
    return http_request("POST", "/checkout-sessions", headers, body)
