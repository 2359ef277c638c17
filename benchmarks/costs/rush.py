"""The cost of a sale in a rush of 500 free tickets, until every buyer has a confirmation email."""

import itertools
import time
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from functools import partial

from benchmarks.costs import rounds
from benchmarks.costs.meter import Meter, open_meter
from benchmarks.costs.rounds import Round, Sample
from benchmarks.measuring import http_client
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Figure
from benchmarks.sales import CONCURRENCY, Sale

ROUNDS = 2
TICKETS = 500
WARM_UP_TICKETS = 40
BUYERS = 100


async def measure(*envs: Environment) -> list[Figure]:
    """Measure the cost of a sale, and how long the work continues after the last sale."""
    return await rounds.run(_scenario, envs, ROUNDS)


@asynccontextmanager
async def _scenario(env: Environment) -> AsyncIterator[dict[str, Round]]:
    sale = Sale(env, await env.client.create_event(env.organizer))
    await sale.register_buyers(BUYERS)
    quantities = itertools.chain([WARM_UP_TICKETS], itertools.repeat(TICKETS))
    async with open_meter(env) as meter:
        yield {"sale": partial(_rush, env, meter, sale, quantities)}


async def _rush(env: Environment, meter: Meter, sale: Sale, quantities: Iterator[int]) -> Sample:
    quantity = next(quantities)
    purchases = sale.purchases(await sale.sell_at_new_event(0, quantity), quantity)
    start = await meter.start()
    async with http_client.connections(env.port("ticketing"), CONCURRENCY) as pool:
        await http_client.send_all(pool, purchases, 201)
    sold_out_at = time.perf_counter()
    drained = await meter.until_drained()
    emailed = await meter.until_emails_sent()
    sample = {
        ("time to sell out", "s"): sold_out_at - start.seconds,
        ("time from the last sale to empty queues", "s"): drained.seconds - sold_out_at,
        ("time from the last sale to the last email", "s"): emailed.seconds - sold_out_at,
    }
    for period, end in (("until empty queues", drained), ("until the last email", emailed)):
        for (label, unit), value in meter.cost(start, end, quantity).items():
            sample[f"{period}, {label}", unit] = value
    return sample
