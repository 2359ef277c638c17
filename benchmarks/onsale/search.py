"""Purchase throughput while an anonymous client floods the search, relative to no searches."""

from contextlib import AsyncExitStack
from functools import partial

from benchmarks.measuring import http_client, interleave, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Figure, Ratio
from benchmarks.onsale.conditions import large_catalogue, search_flood
from benchmarks.sales import CONCURRENCY, OTHER_SERVICES, Sale

ORDERS = 2_000
BUYERS = 200
ROUNDS = 3


async def measure(env: Environment) -> list[Figure]:
    """Measure the rate of sales with and without the flood."""
    async with large_catalogue(env) as events_port:
        await env.reset()
        sale = Sale(env, "")
        await sale.register_buyers(BUYERS)
        variants = {
            "flood": partial(_rate, env, sale, events_port),
            "no searches": partial(_rate, env, sale, None),
        }
        rates = await interleave.interleaved(variants, ROUNDS)
    return [
        Ratio(
            "sales per second, flood / no searches",
            results.ratios(*rates.values()),
            key="flood",
            higher_is_better=True,
        ),
        *(Figure(f"sales per second, {name}", values) for name, values in rates.items()),
    ]


async def _rate(env: Environment, sale: Sale, flooded_port: int | None) -> float:
    purchases = sale.purchases(await sale.sell_at_new_event(), ORDERS)
    async with AsyncExitStack() as stack:
        await stack.enter_async_context(env.without_consumers(*OTHER_SERVICES))
        if flooded_port:
            await stack.enter_async_context(search_flood(flooded_port))
        async with http_client.connections(env.port("ticketing"), CONCURRENCY) as pool:
            return ORDERS / await http_client.send_all(pool, purchases, 201)
