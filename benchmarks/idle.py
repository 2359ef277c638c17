"""What each service costs while only Prometheus asks: memory, series and processor time.

Some libraries are loaded by the first request that needs them, and stay; so memory is told a
second time, after an event with a place, its calendar, a purchase and its ticket as PDF.
"""

from prometheus_client.parser import text_string_to_metric_families
from prometheus_client.samples import Sample

from benchmarks.measuring import http_client
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Bar, Figure
from services.catalogue import SERVICES

SCRAPE = http_client.request("GET", "/metrics", {})
SCRAPE_INTERVAL_SECONDS = 15
SCRAPES, ROUNDS = 40, 3
MEMORY, SERIES, SHARE = Bar("at most", 75), Bar("at most", 2_000), Bar("at most", 1)


async def measure(env: Environment) -> list[Figure]:
    """Return the figures of all services; it has to run before they are put under load."""
    unused = [figure for name in SERVICES for figure in await _figures(env, name)]
    await _use_once(env)
    await env.calm()
    used = {name: _memory(await _samples(env.port(name))) for name in SERVICES}
    return [*unused, *(Figure(f"{name}, memory after use", used[name], "MiB") for name in used)]


async def _use_once(env: Environment) -> None:
    client, buyer = env.client, await env.client.register()
    event_id = await client.create_event(env.organizer)
    (await client.events("GET", f"/{event_id}/calendar")).raise_for_status()
    bought = (await client.checkout(buyer, await client.sell(env.organizer, event_id))).json()
    await client.choose(bought["redirectUrl"], "pay")
    await client.order(buyer, bought["orderId"], "COMPLETED")
    path = f"/orders/{bought['orderId']}/pdf"
    (await client.ticketing("GET", path, headers=buyer.auth)).raise_for_status()


async def _samples(port: int) -> list[Sample]:
    families = text_string_to_metric_families((await http_client.once(port, SCRAPE, 200)).decode())
    return [sample for family in families for sample in family.samples]


def _memory(samples: list[Sample]) -> list[float]:
    return [one.value / 2**20 for one in samples if one.name == "process_resident_memory_bytes"]


async def _figures(env: Environment, name: str) -> list[Figure]:
    port, pids = env.port(name), [env.pid(name)]
    samples = await _samples(port)
    costs = [
        await http_client.processor_time(port, SCRAPE, pids, count=SCRAPES, lines=1)
        for _ in range(ROUNDS)
    ]
    shares = [100 * cost / 1e6 / SCRAPE_INTERVAL_SECONDS for cost in costs]
    return [
        Figure(f"{name}, resident memory", _memory(samples), "MiB", MEMORY),
        Figure(f"{name}, series", [len(samples)], "count", SERIES),
        Figure(f"{name}, being scraped", shares, "% of a core", SHARE),
    ]
