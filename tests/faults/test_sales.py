"""Tests that ticket stock and payments balance during component kills and demand spikes."""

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
from faults.harness.load_clients import LoadClients
from faults.harness.options import SHORT
from faults.harness.stack import FaultStack
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo
from services.ticketing.__main__ import statement
from services.ticketing.consistency.application.check import ConsistencyReport
from services.ticketing.core.storage.orders import MongoOrders
from simulators.payments.store import Store

SALES = 120 if SHORT else 500
WORKERS = 8
BUYERS = 12
COMPONENTS = ("ticketing", "mongod", "payments", "rabbitmq")
SHORT_COMPONENTS = ("ticketing", "mongod", "payments")
CONCURRENT_CHECKOUTS = 1_000
CAPACITY = 100
MAX_ATTEMPTS = 100
RUNS = 3 if SHORT else 20
NOTIFIED_SECONDS = 15
ABANDONED = 12
MAX_RELEASE_DELAY = timedelta(seconds=60)
DONE = {201, 409}

pytestmark = pytest.mark.faults


class Shop:
    """An organization with an event that it sells tickets for."""

    def __init__(self, clients: LoadClients, organizer: Person, event_id: str) -> None:
        self._clients = clients
        self._organizer = organizer
        self.event_id = event_id

    async def sell(self, price: int, quantity: int) -> str:
        """Create a ticket type and return its ID."""
        terms = {
            "type": uuid.uuid4().hex,
            "price": price,
            "quantity": quantity,
            "buyerLimit": quantity,
        }
        path = f"/events/{self.event_id}/ticket-types"

        async def create_ticket_type() -> Any:
            headers = self._organizer.auth
            response = await self._clients.request(
                "ticketing", "POST", path, json=terms, headers=headers
            )
            return response.json()["id"] if response.status_code == 201 else response

        return str(await self._clients.retry(create_ticket_type))

    async def final_statement(self) -> ConsistencyReport:
        """Return the event's sales statement once no holds or refunds are pending."""
        url = self._clients.stack.environment("ticketing")["MONGO_URL"]

        async def settled() -> ConsistencyReport | None:
            totals = await statement(url, self.event_id)
            return (
                None
                if totals.owed or any(ticket_type.held for ticket_type in totals.types)
                else totals
            )

        totals: ConsistencyReport = await eventually(settled, seconds=90, every=0.5)
        return totals


@pytest.fixture
async def shop(clients: LoadClients) -> Shop:
    organizer = await clients.organizer()
    return Shop(clients, organizer, await clients.publish(organizer))


def purchase(buyer: Person, type_id: str) -> dict[str, Any]:
    return {
        "userId": buyer.id,
        "items": [{"ticketTypeId": type_id, "attendeeName": "Ada"}],
        "successUrl": "http://localhost/x",
        "cancelUrl": "http://localhost/y",
    }


@pytest.mark.smoke
async def test_every_payment_gets_a_ticket_when_components_are_killed_during_sales(
    stack: FaultStack, clients: LoadClients, shop: Shop, rng: random.Random
) -> None:
    buyers = [await clients.register("member") for _ in range(BUYERS)]
    buyer_cycle = itertools.cycle(buyers)
    sale_numbers = iter(range(SALES))
    type_id = await shop.sell(15, SALES + ABANDONED)
    served = 0
    charged_before = _total_charged(stack)
    database = stack.database("ticketing")
    provider = f"http://127.0.0.1:{stack.setup.paths.ports['payments']}"

    async def hold(buyer: Person) -> Any:
        headers = {**buyer.auth, "Idempotency-Key": uuid.uuid4().hex}
        body = purchase(buyer, type_id)

        async def held() -> Any:
            response = await clients.request(
                "ticketing", "POST", "/checkout-sessions", json=body, headers=headers
            )
            has_session = response.status_code == 201 and "queuePosition" not in response.json()
            return response.json() if has_session else response

        return await clients.retry(held)

    async def buy(buyer: Person) -> None:
        payment_url = (await hold(buyer))["redirectUrl"]

        async def paid() -> Any:
            url = f"{provider}/pay{urlsplit(payment_url).path}"
            response = await clients.http.post(url, data={"do": "pay"})
            return True if response.status_code == 303 else response

        await clients.retry(paid)

    components = list(SHORT_COMPONENTS if SHORT else COMPONENTS)
    rng.shuffle(components)
    # Release the sales in shares, or they would all finish while one component restarts.
    share_released = [asyncio.Event() for _ in components]

    async def work() -> None:
        nonlocal served
        for number in sale_numbers:
            await share_released[number * len(components) // SALES].wait()
            await buy(next(buyer_cycle))
            served += 1

    abandoned = [(await hold(next(buyer_cycle)))["orderId"] for _ in range(ABANDONED)]
    expiries = await _expire_holds(database, abandoned)
    running = asyncio.gather(*(work() for _ in range(WORKERS)))
    for index, component in enumerate(components):
        share_released[index].set()
        threshold = 1 + int(SALES * (index + rng.random() / 2) / len(components))

        async def reached(threshold: int = threshold) -> bool:
            return served >= threshold

        await eventually(reached, seconds=120, every=0.02)
        assert served < SALES
        report.note(f"killed {component} after {served} of {SALES} sales")
        await stack.kill(component)
    await running
    totals = await shop.final_statement()
    assert await _max_release_delay(database, expiries) <= MAX_RELEASE_DELAY
    assert totals.problems == []
    assert (totals.types[0].sold, totals.received) == (SALES, SALES * 1_500)
    assert _total_charged(stack) - charged_before == totals.received
    assert totals.types[0].free == ABANDONED
    assert await _confirmed(database, shop.event_id) == SALES


async def _expire_holds(database: Mongo, order_ids: list[str]) -> dict[str, datetime]:
    """Make the orders' holds expire one second apart. Return the expiry times by order ID."""
    expiries = {key: utc_now() + timedelta(seconds=index) for index, key in enumerate(order_ids)}
    for order_id, end in expiries.items():
        assert await MongoOrders(database).shorten_hold(order_id, end)
    return expiries


async def _max_release_delay(database: Mongo, expiries: dict[str, datetime]) -> timedelta:
    """Return the longest delay between a hold's expiry and the outbox message of its release."""
    rows = database["outbox"].find({"key": {"$in": list(expiries)}})
    late: dict[str, timedelta] = {
        row["key"]: row["createdAt"] - expiries[row["key"]] async for row in rows
    }
    assert late.keys() == expiries.keys()
    report.measure("from hold expiry to release, during kills", max(late.values()).total_seconds())
    return max(late.values())


def _total_charged(stack: FaultStack) -> int:
    """Return the total that the payment simulator charged, in minor units."""
    store = Store(stack.setup.paths.folder("payments-data") / "payments.db")
    try:
        rows = store._connection.execute("SELECT body FROM objects WHERE id LIKE 'pi_%'").fetchall()
        return sum(json.loads(body)["amount"] for (body,) in rows)
    finally:
        store.close()


async def _confirmed(database: Mongo, event_id: str) -> int:
    """Return the number of confirmed orders, asserting that each was confirmed only once."""
    ids = [row["_id"] async for row in database["orders"].find({"eventId": event_id}, {"_id": 1})]
    query = {"key": {"$in": ids}, "routingKey": "payments.order.confirmed"}
    keys = [row["key"] async for row in database["outbox"].find(query, {"key": 1})]
    assert len(keys) == len(set(keys)), "an order was confirmed twice"
    return len(keys)


@pytest.mark.smoke
async def test_concurrent_checkouts_sell_each_ticket_once_and_reject_the_rest(
    stack: FaultStack, clients: LoadClients, checker: Checker, shop: Shop
) -> None:
    buyers = [await clients.register("member") for _ in range(BUYERS)]
    ports = [stack.supervisor.components[name].port for name in stack.replicas["ticketing"]]

    for _ in range(RUNS):
        type_id = await shop.sell(0, CAPACITY)
        requests = [_checkout(buyer, type_id) for buyer in buyers]
        attempts = zip(
            range(CONCURRENT_CHECKOUTS),
            itertools.cycle(ports),
            itertools.cycle(requests),
            strict=False,
        )
        statuses = Counter[int]()
        await asyncio.gather(*(_send(port, request, statuses) for _, port, request in attempts))
        report.note(f"responses to {CONCURRENT_CHECKOUTS} concurrent checkouts: {dict(statuses)}")
        assert statuses[201] + statuses[409] == CONCURRENT_CHECKOUTS, statuses
        # A starved machine can time out a commit. After its 503, the ticket may be sold.
        assert CAPACITY - statuses[503] <= statuses[201] <= CAPACITY, statuses
    totals = await shop.final_statement()
    assert totals.problems == []
    assert [ticket_type.sold for ticket_type in totals.types] == [CAPACITY] * RUNS
    # Notifications lag behind sales. Wait for them, so that the next test has empty queues.
    assert await checker.settle(seconds=SETTLED_SECONDS + RUNS * NOTIFIED_SECONDS) == []


async def _send(port: int, request: bytes, statuses: Counter[int]) -> None:
    """Send a request on a new connection, repeat it after a 429 or 503, and count each status."""
    for _ in range(MAX_ATTEMPTS):
        async with connections(port, 1) as (connection,):
            status = await connection.status(request)
        statuses[status] += 1
        if status not in {429, 503}:
            return
        await asyncio.sleep(1)


def _checkout(buyer: Person, type_id: str) -> bytes:
    """Return a checkout request as raw bytes.

    An ordinary HTTP client is too slow to send 1,000 requests concurrently, because a service
    closes connections that are idle for ten seconds.
    """
    headers = {**buyer.auth, "Content-Type": "application/json"}
    body = json.dumps(purchase(buyer, type_id)).encode()
    return http_request("POST", "/checkout-sessions", headers, body)
