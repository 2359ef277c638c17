"""5,000 guests arrive within a minute and compete for 2,000 paid tickets.

The sale has three ticketing replicas, a slow mail relay, a payment provider with latency and a
rate limit, and a flood of searches. One replica is killed when half of the tickets are paid.
"""

import asyncio
import resource
import time
from collections import Counter
from contextlib import AsyncExitStack
from http import HTTPStatus

from benchmarks.measuring import processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Check, Figure
from benchmarks.onsale import conditions
from benchmarks.onsale.conditions import Replicas
from benchmarks.onsale.guests import Guest, Shop
from benchmarks.onsale.relay import slow_relay
from benchmarks.sales import Sale
from client import eventually
from services.ticketing.__main__ import statement
from services.ticketing.consistency.application.check import ConsistencyReport

GUESTS = 5_000
TICKETS = 2_000
PRICE = 15
REPLICAS = 3
ARRIVAL_SECONDS = 60
LATECOMER_SECONDS = 5
EMAIL_TIMEOUT_SECONDS = 600
# A repeated webhook or message would cause a second email only after a delay.
DUPLICATE_WINDOW_SECONDS = 30


async def measure(env: Environment) -> list[Figure]:
    """Run the sale once, and check its stock, its money and its emails."""
    _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
    async with AsyncExitStack() as stack:
        events_port = await stack.enter_async_context(conditions.large_catalogue(env))
        await env.reset()
        processes.pin(env.pid("mongod"), processes.SERVER_CORE, processes.load_core())
        stack.callback(processes.pin, env.pid("mongod"), processes.load_core())
        relay = await stack.enter_async_context(slow_relay(env))
        provider_port = await stack.enter_async_context(conditions.distant_provider(env))
        await stack.enter_async_context(env.stopped("ticketing"))
        replicas = await stack.enter_async_context(conditions.ticketing_replicas(env, REPLICAS))
        sale = Sale(env, "")
        type_id = await sale.sell_at_new_event(PRICE, TICKETS)
        shop = Shop(replicas.ports, relay, sale.event_id, type_id)
        await env.wait_until_idle(*replicas.pids)
        started = time.perf_counter()
        async with conditions.search_flood(events_port) as searches:
            await _sell(shop, replicas, provider_port)
        await _resell_abandoned_carts(shop, provider_port)
        await eventually(shop.has_emailed_all, seconds=EMAIL_TIMEOUT_SECONDS, every=1)
        await asyncio.sleep(DUPLICATE_WINDOW_SECONDS)
        report = await statement(env.setting("ticketing", "MONGO_URL"), sale.event_id)
    return [*_checks(shop, searches, report), *_figures(shop, searches, started)]


async def _sell(shop: Shop, replicas: Replicas, provider_port: int) -> None:
    async def visit(delay: float) -> None:
        await asyncio.sleep(delay)
        has_bought = await Guest(shop).buy_ticket(provider_port)
        if has_bought and len(shop.ordered_at) == TICKETS // 2:
            replicas.kill_first()

    async with asyncio.TaskGroup() as visits:
        for number in range(GUESTS):
            visits.create_task(visit(number * ARRIVAL_SECONDS / GUESTS))


async def _resell_abandoned_carts(shop: Shop, provider_port: int) -> None:
    """Buy the tickets of carts whose response was lost with the killed replica, as they expire."""
    while len(shop.ordered_at) < TICKETS:
        if not await Guest(shop).buy_ticket(provider_port):
            await asyncio.sleep(LATECOMER_SECONDS)


def _checks(shop: Shop, searches: Counter[int], report: ConsistencyReport) -> list[Figure]:
    (ticket_type,) = report.types
    statuses = shop.statuses + searches
    errors = sum(
        statuses[status] for status in statuses if status >= HTTPStatus.INTERNAL_SERVER_ERROR
    )
    emails = Counter(len(shop.relay.ticket_emails[address]) for address in shop.ordered_at)
    return [
        Check("guests who paid", [len(shop.ordered_at)], at_least=TICKETS, at_most=TICKETS),
        Check("tickets sold", [ticket_type.sold], at_least=TICKETS, at_most=TICKETS),
        Check("inconsistencies in stock or money", [len(report.problems)], at_most=0),
        Check("responses with status 5xx", [errors], at_most=0),
        Check("buyers with exactly one ticket email", [emails[1]], at_least=TICKETS),
    ]


def _figures(shop: Shop, searches: Counter[int], started: float) -> list[Figure]:
    payments = [paid_at - started for paid_at in shop.ordered_at.values()]
    delays = shop.email_delays()
    return [
        Figure("time until 99% of the tickets were paid", [results.quantile(payments, 0.99)], "s"),
        Figure("time from payment to ticket email, median", [results.quantile(delays, 0.5)], "s"),
        Figure("time from payment to ticket email, maximum", [max(delays)], "s"),
        Figure("guests' requests", [shop.statuses.total()]),
        Figure("guests' requests with status 429", [shop.statuses[HTTPStatus.TOO_MANY_REQUESTS]]),
        Figure("guests' requests without a response", [shop.statuses[0]]),
        Figure("searches", [searches.total()]),
        Figure("searches with status 200", [searches[HTTPStatus.OK]]),
    ]
