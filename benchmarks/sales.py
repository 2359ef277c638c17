"""One hot ticket type: purchases beside the driver's same transaction, and whole paid sales."""

import asyncio
import itertools
import json
import time
import uuid
from functools import partial
from urllib.parse import urlsplit

from benchmarks.measuring import http_client, interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.http_client import Connection
from benchmarks.measuring.processes import Program
from benchmarks.measuring.results import Bar, Figure
from client import Person, eventually
from services.kit import database_context
from services.kit.storage.mongo import Mongo
from services.ticketing.storage.stores import INDEXES

COUNT, LINES = 400, 32
SALES, TURNS = 240, 5
BUYERS = 20
OTHERS = ("users", "events", "media", "interactions", "chat", "notifications")
MANY = 900_000
DRIVER_BAR, HOLDS_BAR, SALES_BAR = Bar("at least", 0.5), Bar("at least", 100), Bar("at least", 60)
FORM = {"Content-Type": "application/x-www-form-urlencoded"}


class Sale:
    """Purchases of one organization's tickets, as requests.

    Args:
        env: the product.
        event_id: of the organization's event.
    """

    def __init__(self, env: Environment, event_id: str) -> None:
        self._env = env
        self._event_id = event_id
        self._names = itertools.count()
        self._buyers: list[Person] = []

    async def sell(self, price: int, quantity: int = MANY) -> str:
        """Return the id of a new type."""
        name = f"Type {next(self._names)}"
        terms = {"type": name, "price": price, "quantity": quantity}
        return await self._env.client.sell(self._env.organizer, self._event_id, **terms)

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
        processes.pin(env.pid("payments"), processes.other_core())
        sale = Sale(env, await env.client.create_event(env.organizer))
        await sale.invite()
        return [
            *await _beside_the_driver(env, database, sale),
            *await _paid(env, database, sale),
        ]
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
    async with processes.program("benchmarks.floors.bare_seller", {"MONGO_URL": url}) as program:
        sides = {
            "product": partial(_purchases, env, sale, type_id),
            "driver": partial(_driver, program),
        }
        found = await interleave.interleaved(sides, TURNS)
    speeds = {name: [COUNT / seconds for seconds in one] for name, one in found.items()}
    ratio = results.ratios(speeds["product"], speeds["driver"])
    what = f"free tickets of one type, {LINES} at a time"
    return [
        Figure(f"{what}, product / driver", ratio, bar=DRIVER_BAR),
        *(Figure(f"{what}, {name}", one, "per s") for name, one in speeds.items()),
    ]


async def _purchases(env: Environment, sale: Sale, type_id: str) -> float:
    asked = sale.purchases(type_id, COUNT)
    async with http_client.connections(env.port("ticketing"), LINES) as lines:
        return await http_client.as_fast_as_it_goes(lines, asked, 201)


async def _driver(program: Program) -> float:
    return float(await program.ask(f"{COUNT} {LINES}"))


async def _paid(env: Environment, database: Mongo, sale: Sale) -> list[Figure]:
    """Return how many holds, and how many whole sales, there are in a second.

    The services that only hear of orders stand still meanwhile: these two cores are for ticketing,
    its stores and the provider.
    """
    await sale.invite()
    with processes.held(*(env.pid(name) for name in OTHERS)):
        return await _paid_alone(env, database, sale)


async def _paid_alone(env: Environment, database: Mongo, sale: Sale) -> list[Figure]:
    holds, whole = [], []
    for _ in range(TURNS):
        type_id = await sale.sell(15)
        started = time.perf_counter()
        await _held(env, sale, type_id)
        holds.append(SALES / (time.perf_counter() - started))
        type_id = await sale.sell(15)
        started = time.perf_counter()
        await _sold(env, sale, type_id)
        rows, good = database["ticket_types"], {"_id": type_id, "sold": SALES}

        async def settled() -> object:
            return await rows.find_one(good)  # noqa: B023 - awaited in the same turn

        await eventually(settled, every=0.02)
        whole.append(SALES / (time.perf_counter() - started))
    return [
        Figure(f"holds with a payment page, {LINES} at a time", holds, "per s", HOLDS_BAR),
        Figure("whole sales: held, paid, told by webhook", whole, "per s", SALES_BAR),
    ]


async def _held(env: Environment, sale: Sale, type_id: str) -> None:
    """Have so many buyers hold a ticket."""
    async with http_client.connections(env.port("ticketing"), LINES) as lines:
        await http_client.as_fast_as_it_goes(lines, sale.purchases(type_id, SALES), 201)


async def _sold(env: Environment, sale: Sale, type_id: str) -> None:
    """Have so many buyers hold a ticket and pay it at once."""
    left = iter(sale.purchases(type_id, SALES))

    async def work(line: Connection, page: Connection) -> None:
        for asked in left:
            address = json.loads(await line.ask(asked, 201))["redirectUrl"]
            path = f"/pay{urlsplit(address).path}"
            await page.ask(http_client.request("POST", path, FORM, b"do=pay"), 303)

    async with (
        http_client.connections(env.port("ticketing"), LINES) as lines,
        http_client.connections(env.port("payments"), LINES) as pages,
    ):
        await asyncio.gather(*map(work, lines, pages))
