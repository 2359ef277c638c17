"""Purchase throughput on one contended ticket type, relative to the raw driver's transaction."""

import itertools
import json
import uuid
from collections.abc import Iterator
from functools import partial

from benchmarks.measuring import http_client, interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.processes import Program
from benchmarks.measuring.results import Figure, Ratio
from client import Person
from services.kit import database_context
from services.kit.storage.mongo import Mongo
from services.ticketing.storage.stores import INDEXES

COUNT = 400
LINES = 32
ROUNDS = 5
BUYERS = 20
MANY = 900_000
OTHER_SERVICES = ("users", "events", "media", "interactions", "chat", "notifications")


class Sale:
    """Purchases of one organization's tickets, as requests.

    Args:
        env: the product.
        event_id: of the organization's event.
    """

    def __init__(self, env: Environment, event_id: str) -> None:
        self._env = env
        self.event_id = event_id
        self._names = itertools.count()
        self._buyers: list[Person] = []

    async def sell_at_new_event(self, price: int = 0, quantity: int = MANY) -> str:
        """Create another event and return the ID of its ticket type."""
        self.event_id = await self._env.client.create_event(self._env.organizer)
        return await self.sell(price, quantity)

    async def sell(self, price: int, quantity: int = MANY) -> str:
        """Return the id of a new type."""
        name = f"Type {next(self._names)}"
        terms = {"type": name, "price": price, "quantity": quantity, "buyerLimit": MANY}
        return await self._env.client.sell(self._env.organizer, self.event_id, **terms)

    async def invite(self, count: int = BUYERS) -> None:
        """Have new buyers from now on: tokens live for minutes, and unpaid tickets are limited."""
        self._buyers = [await self._env.client.register() for _ in range(count)]

    def purchases(self, type_id: str, count: int, *, keyed: bool = False) -> list[bytes]:
        """Return so many purchases, by all buyers in turn; `keyed`: with idempotency keys."""
        turns = itertools.cycle(self._buyers)
        return [self._purchase(type_id, next(turns), keyed=keyed) for _ in range(count)]

    def _purchase(self, type_id: str, buyer: Person, *, keyed: bool) -> bytes:
        body = {
            "userId": buyer.id,
            "items": [{"ticketTypeId": type_id, "attendeeName": "Ada"}],
            "successUrl": "http://localhost/x",
            "cancelUrl": "http://localhost/y",
        }
        headers = {**buyer.auth, "Content-Type": "application/json"}
        if keyed:
            headers["Idempotency-Key"] = uuid.uuid4().hex
        return http_client.request("POST", "/checkout-sessions", headers, json.dumps(body).encode())


async def measure(env: Environment) -> list[Figure]:
    """Return how fast tickets are sold."""
    database = Mongo(env.url("ticketing", "MONGO_URL"), service="bench")
    try:
        processes.pin(env.pid("ticketing"), processes.SERVER_CORE)
        sale = Sale(env, await env.client.create_event(env.organizer))
        await sale.invite()
        return await _beside_the_driver(env, database, sale)
    finally:
        await database.close()


async def _beside_the_driver(env: Environment, database: Mongo, sale: Sale) -> list[Figure]:
    type_id = await sale.sell(0)
    (first,) = sale.purchases(type_id, 1)
    await http_client.once(env.port("ticketing"), first, 201)
    url = f"{await env.servers.mongodb()}/bare_sales?authSource=admin&replicaSet=rs0"
    bare = Mongo(url, service="bench")
    await bare.ensure_indexes({**database_context.INDEXES, **INDEXES})
    query = {"tickets.typeId": type_id}
    order = await database["orders"].find_one(query) or {}
    await bare["orders"].insert_one(order)
    await bare["outbox"].insert_one(await database["outbox"].find_one({"key": order["_id"]}) or {})
    await bare["ticket_types"].insert_one({"_id": type_id, "free": MANY, "sold": 0})
    await bare.close()
    # The buyer limit reads a buyer's orders for the event. One event per round keeps them few.
    type_ids = iter([await sale.sell_at_new_event() for _ in range(ROUNDS + 1)])
    async with processes.program("benchmarks.floors.bare_seller", {"MONGO_URL": url}) as program:
        sides = {
            "product": partial(_purchases, env, sale, type_ids),
            "driver": partial(_driver, program),
        }
        # Consumers of the product's orders would take CPU time from the driver's rounds.
        async with env.without_consumers(*OTHER_SERVICES):
            found = await interleave.interleaved(sides, ROUNDS)
    speeds = {name: [COUNT / seconds for seconds in one] for name, one in found.items()}
    ratio = results.ratios(speeds["product"], speeds["driver"])
    what = f"free tickets of one type, concurrency {LINES}, throughput"
    return [
        Ratio(f"{what}, product / driver", ratio, key="purchase", higher_is_better=True),
        *(Figure(f"{what}, {name}", one, "per s") for name, one in speeds.items()),
    ]


async def _purchases(env: Environment, sale: Sale, type_ids: Iterator[str]) -> float:
    asked = sale.purchases(next(type_ids), COUNT)
    async with http_client.connections(env.port("ticketing"), LINES) as lines:
        return await http_client.as_fast_as_it_goes(lines, asked, 201)


async def _driver(program: Program) -> float:
    return float(await program.ask(f"{COUNT} {LINES}"))
