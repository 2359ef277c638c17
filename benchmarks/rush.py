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
TICKETS = 100
BROWSE_REQUESTS_PER_SECOND = 50
BROWSE_SECONDS = 1
P95 = 0.95
ROUNDS = 5
BOUGHT = 201
SOLD_OUT = 409


class Scenario(NamedTuple):
    """A ticket rush scenario. The web app sends idempotency keys, but older clients do not."""

    key: str
    label: str
    price: int
    idempotent: bool
    suspended: Sequence[str] = OTHER_SERVICES
    own_sessions: bool = False


KINDS = (
    Scenario("free", "free tickets", 0, idempotent=False),
    Scenario("paid", "paid tickets, idempotency keys", 15, idempotent=True),
    Scenario(
        "all-services", "free tickets, all services running", 0, idempotent=False, suspended=()
    ),
    Scenario(
        "sessions", "paid tickets, unverified sessions", 15, idempotent=True, own_sessions=True
    ),
)


class RoundResult(NamedTuple):
    """The number of incorrect responses in one round, and its p95 latencies in milliseconds."""

    incorrect: int
    sold_out_p95: float
    browsing_p95: float


async def measure(env: Environment) -> list[Figure]:
    """Measure the latency of sold-out responses and of concurrent browsing in each scenario."""
    processes.pin(env.pid("ticketing"), processes.SERVER_CORE, processes.load_core())
    async with AsyncExitStack() as stack:
        extra_ports = [await stack.enter_async_context(env.replica("ticketing")) for _ in range(2)]
        ports = [env.port("ticketing"), *extra_ports]
        baseline_ports = [await _start_baseline(stack) for _ in ports]
        return [
            figure
            for scenario in KINDS
            for figure in await _figures(env, ports, baseline_ports, scenario)
        ]


async def _start_baseline(stack: AsyncExitStack) -> int:
    """Start a baseline server on both CPU cores and return its port."""
    port, pid = await stack.enter_async_context(plain_app())
    processes.pin(pid, processes.SERVER_CORE, processes.load_core())
    return port


async def _figures(
    env: Environment, ports: Sequence[int], baseline_ports: Sequence[int], scenario: Scenario
) -> list[Figure]:
    sale = Sale(env, await env.client.create_event(env.organizer))
    await (sale.register_buyers(BUYERS) if scenario.own_sessions else sale.register_buyers())
    rushes: list[RoundResult] = []
    baseline_p95 = []
    for _ in range(ROUNDS + 1):
        if scenario.own_sessions:
            # Rotate the replicas, so that a buyer returns to a replica only after its cached
            # session check has expired.
            ports = [*ports[1:], ports[0]]
            await asyncio.sleep(ALIVE_SECONDS / (len(ports) if rushes else 1))
        # The buyer limit reads a buyer's orders for the event, so rounds must not share one.
        type_id = await sale.sell_at_new_event(scenario.price, TICKETS)
        purchases = sale.purchases(type_id, BUYERS, idempotent=scenario.idempotent)
        browse_request = http_client.request("GET", f"/events/{sale.event_id}/ticket-types", {})
        async with env.without_consumers(*scenario.suspended):
            baseline_p95.append(
                (await _rush(baseline_ports, purchases, browse_request)).sold_out_p95
            )
            rushes.append(await _rush(ports, purchases, browse_request))
    # Skip the warm-up round, in which the replicas open their database connections.
    _, sold_out_p95, browsing_p95 = zip(*rushes[1:], strict=True)
    label = f"{scenario.label}, sold-out response, p95"
    incorrect = sum(rush.incorrect for rush in rushes)
    return [
        Check(f"{scenario.label}, incorrect responses", [incorrect], at_most=0),
        Ratio(
            f"{label}, product / plain route",
            results.ratios(sold_out_p95, baseline_p95[1:]),
            key=scenario.key,
        ),
        Figure(f"{label}, product", sold_out_p95, "ms"),
        Figure(f"{label}, plain route", baseline_p95[1:], "ms"),
        Figure(f"{scenario.label}, concurrent browsing, p95", browsing_p95, "ms"),
    ]


async def _rush(
    ports: Sequence[int], purchases: Sequence[bytes], browse_request: bytes
) -> RoundResult:
    latencies: defaultdict[int, list[float]] = defaultdict(list)

    async def buy(connection: Connection, request: bytes) -> None:
        started = time.perf_counter()
        status = await connection.status(request)
        latencies[status].append(time.perf_counter() - started)

    async with AsyncExitStack() as stack:
        buyers = await _connect(stack, ports, BUYERS)
        # Each browsing request has its own connection, so that requests do not queue.
        browsers = await _connect(stack, ports, BROWSE_REQUESTS_PER_SECOND * BROWSE_SECONDS)
        browse_load = http_client.send_at_rate(
            browsers,
            browse_request,
            200,
            per_second=BROWSE_REQUESTS_PER_SECOND,
            seconds=BROWSE_SECONDS,
        )
        browse_latencies, _ = await asyncio.gather(
            browse_load, asyncio.gather(*map(buy, buyers, purchases))
        )
    incorrect = (
        abs(len(latencies[BOUGHT]) - TICKETS)
        + BUYERS
        - len(latencies[BOUGHT])
        - len(latencies[SOLD_OUT])
    )
    return RoundResult(
        incorrect,
        *(
            1_000 * results.quantile(samples, P95)
            for samples in (latencies[SOLD_OUT], browse_latencies)
        ),
    )


async def _connect(stack: AsyncExitStack, ports: Sequence[int], count: int) -> list[Connection]:
    """Open ``count`` connections, distributed round-robin across the replicas."""
    pool: list[Connection] = []
    for port in itertools.islice(itertools.cycle(ports), count):
        pool += await stack.enter_async_context(http_client.connections(port, 1))
    return pool
