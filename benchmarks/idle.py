"""What each service costs while only Prometheus asks: memory, series and processor time."""

from prometheus_client.parser import text_string_to_metric_families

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
    return [figure for name in SERVICES for figure in await _figures(env, name)]


async def _figures(env: Environment, name: str) -> list[Figure]:
    port, pids = env.port(name), [env.pid(name)]
    families = text_string_to_metric_families((await http_client.once(port, SCRAPE, 200)).decode())
    samples = [sample for family in families for sample in family.samples]
    memory = [one.value / 2**20 for one in samples if one.name == "process_resident_memory_bytes"]
    costs = [
        await http_client.processor_time(port, SCRAPE, pids, count=SCRAPES, lines=1)
        for _ in range(ROUNDS)
    ]
    shares = [100 * cost / 1e6 / SCRAPE_INTERVAL_SECONDS for cost in costs]
    return [
        Figure(f"{name}, resident memory", memory, "MiB", MEMORY),
        Figure(f"{name}, series", [len(samples)], "count", SERIES),
        Figure(f"{name}, being scraped", shares, "% of a core", SHARE),
    ]
