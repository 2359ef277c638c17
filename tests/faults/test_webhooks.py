"""Every order reaches a receiver that fails half of its requests, while ticketing is killed."""

import asyncio
import random
import uuid
from collections import Counter
from datetime import timedelta
from typing import Any

import pytest

from client import Client, Person, eventually
from faults.harness import report
from faults.harness.load_clients import LoadClients
from faults.harness.stack import FaultStack
from faults.test_sales import Shop, purchase
from services.kit.runtime.clock import utc_now
from services.ticketing.webhooks.application.recorder import MAX_AGE_SECONDS
from services.ticketing.webhooks.application.sender import CLAIM_TIMEOUT
from services.ticketing.webhooks.storage.deliveries import COLLECTION
from ticketing.webhooks.receiver import endpoint

ORDERS = 500
BUYERS = 4
# Fifteen failures in a row would end a delivery in about one of 65 runs.
MAX_FAILURES = 10

pytestmark = [pytest.mark.faults, pytest.mark.long]


async def test_every_order_is_delivered_despite_failures_and_kills(
    stack: FaultStack, clients: LoadClients, rng: random.Random
) -> None:
    replicas = stack.replicas["ticketing"]
    for name in replicas:
        await stack.change(name, environment={"WEBHOOKS_ALLOW_LOOPBACK": "true"})
    try:
        await _sell_and_deliver(stack, clients, rng)
    finally:
        for name in replicas:
            await stack.restore(name)


async def _sell_and_deliver(stack: FaultStack, clients: LoadClients, rng: random.Random) -> None:
    club = await clients.register("organization")
    shop = Shop(clients, club, await clients.publish(club))
    type_id = await shop.sell(0, ORDERS)
    buyers = [await clients.register("member") for _ in range(BUYERS)]
    deliveries = stack.database("ticketing")[COLLECTION]
    order_ids: set[str] = set()
    failures: Counter[str] = Counter()
    # Each share of the orders waits for a kill, so that the kills interrupt sales and deliveries.
    shares = [asyncio.Event() for _ in stack.replicas["ticketing"]]

    async def respond(event: Any) -> int:
        await asyncio.sleep(0.05)
        if rng.random() < 0.5 and failures[event["id"]] < MAX_FAILURES:
            failures[event["id"]] += 1
            return 500
        return 200

    async def buy_all(buyer: Person) -> None:
        count = ORDERS // BUYERS
        for number in range(count):
            await shares[number * len(shares) // count].wait()
            order_ids.add(await _buy(clients, buyer, type_id))

    async with Client(stack) as client, endpoint(client, club) as hook:
        hook.respond = respond
        await asyncio.sleep(MAX_AGE_SECONDS)
        buying = asyncio.gather(*map(buy_all, buyers))
        for index, name in enumerate(stack.replicas["ticketing"]):
            shares[index].set()

            async def is_halfway(index: int = index) -> bool:
                return len(order_ids) >= ORDERS * (index + 0.5) / len(shares)

            await eventually(is_halfway, seconds=120, every=0.02)
            await stack.kill(name)
        await buying

        async def is_delivered() -> bool:
            # Skip the long delays between retries. The claims of killed workers expire normally.
            later = {"dueAt": {"$gt": utc_now() + CLAIM_TIMEOUT + timedelta(seconds=1)}}
            await deliveries.update_many(later, {"$set": {"dueAt": utc_now()}})
            return {event["data"]["orderId"] for event in hook.accepted} == order_ids

        await eventually(is_delivered, seconds=300, every=0.5)
        await clients.sign_in(club)  # Deleting the endpoint needs a token that has not expired.
    assert len(order_ids) == len({event["id"] for event in hook.accepted}) == ORDERS
    assert failures.total() > ORDERS / 2
    report.note(f"{len(hook.requests)} webhook requests, {len(hook.accepted)} accepted")


async def _buy(clients: LoadClients, buyer: Person, type_id: str) -> str:
    key = {"Idempotency-Key": uuid.uuid4().hex}

    async def step() -> Any:
        response = await clients.request(
            "ticketing",
            "POST",
            "/checkout-sessions",
            json=purchase(buyer, type_id),
            headers={**buyer.auth, **key},
        )
        return response.json()["orderId"] if response.status_code == 201 else response

    return str(await clients.retry(step))
