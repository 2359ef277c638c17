"""The time from purchase to ticket email, at rest and during a campaign to 20,000 subscribers."""

import statistics
from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from benchmarks.measuring import interleave, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Check, Figure
from benchmarks.onsale.guests import Guest, Shop
from benchmarks.onsale.relay import Relay, slow_relay
from benchmarks.sales import Sale
from client import eventually
from moderation.administrators import administrator
from notifications.campaigns import steps
from teams.steps import verify_email

SUBSCRIBERS = 20_000
MIN_ORDERS = 12
# Several seconds at the default rate, so that the orders meet all phases of a batch.
MIN_CAMPAIGN_EMAILS = 50
MAX_ORDERS = 500
ROUNDS = 5
TARGET = 1.5


class Round(NamedTuple):
    """The median seconds from order to email. `starting` is while the recipients are queued."""

    starting: float
    sending: float


async def measure(env: Environment) -> list[Figure]:
    """Alternate between rest and a new campaign, with the default rate and the slow relay."""
    await verify_email(env.client, env.organizer)
    await env.reset()  # The new token shows the verified address.
    await steps.verify_organizer(env.client, env.organizer, await administrator(env.client))
    addresses = [f"subscriber-{number}@example.com" for number in range(SUBSCRIBERS)]
    await steps.import_subscribers(env.client, env.organizer, addresses)
    sale = Sale(env, "")
    type_id = await sale.sell_at_new_event()
    async with slow_relay(env) as relay:
        new_shop = partial(Shop, [env.port("ticketing")], relay, sale.event_id, type_id)
        variants = {
            "rest": partial(_at_rest, env, new_shop),
            "campaign": partial(_during_campaign, env, relay, new_shop),
        }
        rounds = await interleave.interleaved(variants, ROUNDS)
    rest = [measured.sending for measured in rounds["rest"]]
    figures = [Figure("time from order to ticket email at rest", rest, "s")]
    for phase in Round._fields:
        delays = [getattr(measured, phase) for measured in rounds["campaign"]]
        label = f"time from order to ticket email while a campaign is {phase}"
        figures.append(Figure(label, delays, "s"))
        figures.append(Check(f"{label} / at rest", results.ratios(delays, rest), at_most=TARGET))
    return figures


async def _at_rest(env: Environment, new_shop: Callable[[], Shop]) -> Round:
    await env.reset()
    delay = await _median_delay(new_shop(), lambda orders: orders >= MIN_ORDERS)
    return Round(delay, delay)


async def _during_campaign(env: Environment, relay: Relay, new_shop: Callable[[], Shop]) -> Round:
    await env.reset()
    shop = new_shop()
    before = relay.campaign_emails
    campaign_id = await steps.send_campaign(env.client, env.organizer, shop.event_id)
    starting = await _median_delay(shop, lambda _: relay.campaign_emails > before)
    enough = relay.campaign_emails + MIN_CAMPAIGN_EMAILS
    sending = await _median_delay(
        new_shop(), lambda orders: orders >= MIN_ORDERS and relay.campaign_emails >= enough
    )
    stopped = await steps.call(env.client, env.organizer, f"POST /campaigns/{campaign_id}/stop")
    if stopped["counts"]["recipients"] < SUBSCRIBERS:
        raise RuntimeError(f"the campaign was too small: {stopped['counts']}")
    return Round(starting, sending)


async def _median_delay(shop: Shop, is_enough: Callable[[int], bool]) -> float:
    """Order one ticket after the other, until `is_enough` accepts the number of orders."""
    for orders in range(1, MAX_ORDERS):
        await Guest(shop).order_free_ticket()
        await eventually(shop.has_emailed_all, seconds=60, every=0.02)
        if is_enough(orders):
            return statistics.median(shop.email_delays())
    raise RuntimeError("the campaign makes no progress")
