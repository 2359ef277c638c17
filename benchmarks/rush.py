"""1,000 concurrent buyers compete for 100 tickets on three replicas while other users browse.

The reference is the same load on three plain applications that always respond with "sold out".
Except in one scenario, the other services are suspended, which leaves both cores to ticketing.

Three scenarios share twenty new tokens. In the fourth, as in a real sale, each buyer has a separate
session that the replica must verify with Keycloak.
"""

import asyncio
import itertools
import time
from collections import defaultdict
from collections.abc import Sequence
from contextlib import AsyncExitStack
from typing import NamedTuple

from benchmarks.measuring import http_client, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.http_client import Connection
from benchmarks.measuring.plain_app import plain_app
from benchmarks.measuring.results import Check, Figure, Ratio
from benchmarks.sales import OTHER_SERVICES, Sale
from services.kit.identity.session_check import ALIVE_SECONDS

BUYERS = 1_000
PLACES = 100
LOOKS_PER_SECOND = 50
LOOKING_SECONDS = 1
LATE = 0.95
ROUNDS = 5
BOUGHT = 201
SOLD_OUT = 409


class Kind(NamedTuple):
    """A kind of rush; the web app sends idempotency keys, older clients do not."""

    key: str
    label: str
    price: int
    keyed: bool
    held: Sequence[str] = OTHER_SERVICES
    own_sessions: bool = False


KINDS = (
    Kind("free", "free tickets", 0, keyed=False),
    Kind("paid", "paid tickets, idempotency keys", 15, keyed=True),
    Kind("all-services", "free tickets, all services running", 0, keyed=False, held=()),
    Kind("sessions", "paid tickets, unverified sessions", 15, keyed=True, own_sessions=True),
)


class Rush(NamedTuple):
    """How many answers of one rush were wrong, and how long 95 % waited, in milliseconds."""

    wrong: int
    losers: float
    browsing: float


async def measure(env: Environment) -> list[Figure]:
    """Return how buyers fare who get no ticket, and those who only look."""
    processes.pin(env.pid("ticketing"), processes.SERVER_CORE, processes.other_core())
    async with AsyncExitStack() as running:
        more = [await running.enter_async_context(env.replica("ticketing")) for _ in range(2)]
        ports = [env.port("ticketing"), *more]
        plain = [await _refuser(running) for _ in ports]
        return [figure for kind in KINDS for figure in await _figures(env, ports, plain, kind)]


async def _refuser(running: AsyncExitStack) -> int:
    """Start a floor on both cores, which ends with the stack, and return its port."""
    port, pid = await running.enter_async_context(plain_app())
    processes.pin(pid, processes.SERVER_CORE, processes.other_core())
    return port


async def _figures(
    env: Environment, ports: Sequence[int], plain: Sequence[int], kind: Kind
) -> list[Figure]:
    sale = Sale(env, await env.client.create_event(env.organizer))
    await (sale.invite(BUYERS) if kind.own_sessions else sale.invite())
    rushes: list[Rush] = []
    floors = []
    for _ in range(ROUNDS + 1):
        if kind.own_sessions:
            # Each comes to the next replica, and to the same again when that has forgotten them.
            ports = [*ports[1:], ports[0]]
            await asyncio.sleep(ALIVE_SECONDS / (len(ports) if rushes else 1))
        # The buyer limit reads a buyer's orders for the event, so rounds must not share one.
        type_id = await sale.sell_at_new_event(kind.price, PLACES)
        purchases = sale.purchases(type_id, BUYERS, keyed=kind.keyed)
        look = http_client.request("GET", f"/events/{sale.event_id}/ticket-types", {})
        async with env.without_consumers(*kind.held):
            floors.append((await _rush(plain, purchases, look)).losers)
            rushes.append(await _rush(ports, purchases, look))
    # In the first one, the replicas open their connections to the database.
    _, losers, browsing = zip(*rushes[1:], strict=True)
    label = f"{kind.label}, sold-out response, p95"
    wrong = sum(rush.wrong for rush in rushes)
    return [
        Check(f"{kind.label}, incorrect responses", [wrong], at_most=0),
        Ratio(f"{label}, product / plain route", results.ratios(losers, floors[1:]), key=kind.key),
        Figure(f"{label}, product", losers, "ms"),
        Figure(f"{label}, plain route", floors[1:], "ms"),
        Figure(f"{kind.label}, concurrent browsing, p95", browsing, "ms"),
    ]


async def _rush(ports: Sequence[int], purchases: Sequence[bytes], look: bytes) -> Rush:
    waits: defaultdict[int, list[float]] = defaultdict(list)

    async def buy(line: Connection, asked: bytes) -> None:
        started = time.perf_counter()
        status = await line.status(asked)
        waits[status].append(time.perf_counter() - started)

    async with AsyncExitStack() as opened:
        buyers = await _connect(opened, ports, BUYERS)
        # One for each look, so that none waits for the one before.
        lookers = await _connect(opened, ports, LOOKS_PER_SECOND * LOOKING_SECONDS)
        looks = http_client.at_a_rate(
            lookers, look, 200, per_second=LOOKS_PER_SECOND, seconds=LOOKING_SECONDS
        )
        seen, _ = await asyncio.gather(looks, asyncio.gather(*map(buy, buyers, purchases)))
    wrong = abs(len(waits[BOUGHT]) - PLACES) + BUYERS - len(waits[BOUGHT]) - len(waits[SOLD_OUT])
    return Rush(wrong, *(1_000 * results.quantile(one, LATE) for one in (waits[SOLD_OUT], seen)))


async def _connect(opened: AsyncExitStack, ports: Sequence[int], count: int) -> list[Connection]:
    """Return connections to the replicas in turn, which are closed with the stack."""
    lines: list[Connection] = []
    for port in itertools.islice(itertools.cycle(ports), count):
        lines += await opened.enter_async_context(http_client.connections(port, 1))
    return lines
