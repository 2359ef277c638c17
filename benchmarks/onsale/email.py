"""Guests order free tickets with a confirmation code, with a slow and an instant mail relay."""

import asyncio
import statistics
import time
from contextlib import AsyncExitStack
from functools import partial
from typing import NamedTuple

from benchmarks.measuring import interleave, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Check, Comparison, Figure, Ratio
from benchmarks.onsale.guests import Guest, Shop
from benchmarks.onsale.relay import SLOW_REPLY_SECONDS, Relay, slow_relay
from benchmarks.sales import CONCURRENCY, Sale
from client import eventually

ORDERS = 320
ROUNDS = 3
EMAIL_TIMEOUT_SECONDS = 300


class Rush(NamedTuple):
    """The result of one round. The delay is the median time from order to email, in seconds."""

    orders_per_second: float
    email_delay: float
    duplicate_emails: int


async def measure(env: Environment, other: Environment | None = None) -> list[Figure]:
    """Measure the order rate and the delay of ticket emails, optionally against another commit."""
    async with AsyncExitStack() as stack:
        relay = await stack.enter_async_context(slow_relay(env))
        variants = {
            "slow": partial(_rush, env, relay, SLOW_REPLY_SECONDS),
            "instant": partial(_rush, env, relay, 0),
        }
        if other:
            other_relay = await stack.enter_async_context(slow_relay(other))
            variants["other"] = partial(_rush, other, other_relay, SLOW_REPLY_SECONDS)
        rushes = await interleave.interleaved(variants, ROUNDS)
    rates = {name: [rush.orders_per_second for rush in rushes[name]] for name in rushes}
    delays = {name: [rush.email_delay for rush in rushes[name]] for name in rushes}
    durations = [ORDERS / rate for rate in rates["slow"]]
    duplicates = sum(rush.duplicate_emails for rush in (*rushes["slow"], *rushes["instant"]))
    figures = [
        Check("duplicate ticket emails", [duplicates], at_most=0),
        Ratio(
            "guest orders per second, slow / instant relay",
            results.ratios(rates["slow"], rates["instant"]),
            key="rate",
            higher_is_better=True,
        ),
        Ratio(
            "slow relay, time from order to ticket email / duration of the rush",
            results.ratios(delays["slow"], durations),
            key="delay",
        ),
        Figure("instant relay, guest orders", rates["instant"], "per s"),
        Figure("instant relay, time from order to ticket email", delays["instant"], "s"),
    ]
    for label, values, unit in (
        ("slow relay, guest orders", rates, "per s"),
        ("slow relay, time from order to ticket email", delays, "s"),
    ):
        if other:
            figures.append(Comparison(label, values["slow"], unit, other=values["other"]))
        else:
            figures.append(Figure(label, values["slow"], unit))
    return figures


async def _rush(env: Environment, relay: Relay, reply_seconds: float) -> Rush:
    await env.reset()
    relay.reply_seconds = reply_seconds
    sale = Sale(env, "")
    type_id = await sale.sell_at_new_event()
    shop = Shop([env.port("ticketing")], relay, sale.event_id, type_id)
    guests = iter([Guest(shop) for _ in range(ORDERS)])

    async def order_in_turn() -> None:
        for guest in guests:
            await guest.order_free_ticket()

    await env.wait_until_idle()
    started = time.perf_counter()
    await asyncio.gather(*(order_in_turn() for _ in range(CONCURRENCY)))
    rate = ORDERS / (time.perf_counter() - started)
    await eventually(shop.has_emailed_all, seconds=EMAIL_TIMEOUT_SECONDS, every=0.5)
    await env.wait_until_idle()
    emails = sum(len(relay.ticket_emails[address]) for address in shop.ordered_at)
    return Rush(rate, statistics.median(shop.email_delays()), emails - ORDERS)
