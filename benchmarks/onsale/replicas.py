"""Purchase throughput on one ticket type with four ticketing replicas, relative to one.

The other services are suspended, which leaves both cores to ticketing and MongoDB.
"""

import dataclasses
from contextlib import AsyncExitStack
from functools import partial

from benchmarks.measuring import http_client, interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Figure, Ratio
from benchmarks.onsale.conditions import distant_replica_set, ticketing_replicas
from benchmarks.sales import OTHER_SERVICES, Sale

MANY = 4
ORDERS = 1_500
WARM_UP_ORDERS = 200
BUYERS = 200
CONCURRENCY = 64
ROUNDS = 3


async def measure(env: Environment) -> list[Figure]:
    """Measure with the stack's single MongoDB member, and with a replica set at a distance."""
    processes.pin(env.pid("mongod"), processes.SERVER_CORE, processes.load_core())
    try:
        async with env.stopped("ticketing"):
            figures = await _figures(env, "one member", "local")
            async with distant_replica_set() as url:
                return figures + await _figures(env, "three members", "distant", MONGO_URL=url)
    finally:
        processes.pin(env.pid("mongod"), processes.load_core())


async def _figures(env: Environment, label: str, key: str, **settings: str) -> list[Figure]:
    # A new database knows only the accounts that register from now on.
    env = dataclasses.replace(env, organizer=await env.client.register("organization"))
    sale = Sale(env, "")
    await sale.register_buyers(BUYERS)
    variants = {str(count): partial(_rate, env, sale, count, settings) for count in (1, MANY)}
    one, many = (await interleave.interleaved(variants, ROUNDS)).values()
    label = f"{label}, sales per second"
    return [
        Ratio(
            f"{label}, {MANY} replicas / 1",
            results.ratios(many, one),
            key=key,
            higher_is_better=True,
        ),
        Figure(f"{label}, 1 replica", one),
        Figure(f"{label}, {MANY} replicas", many),
    ]


async def _rate(env: Environment, sale: Sale, count: int, settings: dict[str, str]) -> float:
    async with AsyncExitStack() as stack:
        replicas = await stack.enter_async_context(ticketing_replicas(env, count, **settings))
        type_id = await sale.sell_at_new_event()
        await stack.enter_async_context(
            env.without_consumers(*OTHER_SERVICES, wait_for=replicas.pids)
        )
        pool = []
        for port in replicas.ports:
            pool += await stack.enter_async_context(
                http_client.connections(port, CONCURRENCY // count)
            )
        await http_client.send_all(pool, sale.purchases(type_id, WARM_UP_ORDERS), 201)
        purchases = sale.purchases(type_id, ORDERS, idempotent=True)
        return ORDERS / await http_client.send_all(pool, purchases, 201)
