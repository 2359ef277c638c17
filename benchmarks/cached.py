"""CPU time of cached reads, relative to plain routes that return the same bytes.

The CPU time includes the service and the database.
"""

import json
import tempfile
from collections.abc import Mapping
from functools import partial
from statistics import fmean
from typing import NamedTuple

from benchmarks.measuring import http_client, interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Figure, Ratio
from local import ports

# Each round averages several short samples, because CPU speed varies within a second.
REQUESTS = 1_000
SAMPLES_PER_ROUND = 6
ROUNDS = 5
CONCURRENCY = 32
EVENTS = 25
PAGES = {
    "upcoming": "/search?limit=20&other=upcoming",
    "popular": "/search?limit=20&other=popular",
    "newest": "/search?limit=20&other=recently_added",
    "tag": "/search?limit=20&tags=Party",
}


class Read(NamedTuple):
    """A GET request to measure."""

    label: str
    path: str
    headers: dict[str, str]
    uses_database: bool = True


async def measure(env: Environment) -> list[Figure]:
    """Measure the CPU time of each cached read and of the matching plain route."""
    event_ids = [await env.client.create_event(env.organizer) for _ in range(EVENTS)]
    member = await env.client.register("member")
    reads = {
        "trivial": Read("trivial route, authenticated", "/tags", member.auth, uses_database=False),
        "event": Read("event by ID, authenticated", f"/{event_ids[0]}", member.auth),
        **{key: Read(f"page of 20, {key}", path, {}) for key, path in PAGES.items()},
    }
    bodies = {}
    for number, read in enumerate(reads.values()):
        request = http_client.request("GET", read.path, read.headers)
        bodies[f"/{number}"] = (await http_client.once(env.port("events"), request, 200)).decode()
    port = ports.free_ports()["events"]
    with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
        json.dump(bodies, file)
        file.flush()
        settings = {"PORT": str(port), "BODIES": file.name}
        async with processes.program("benchmarks.baselines.plain_server", settings) as plain:
            await http_client.until_open(port)
            processes.pin(env.pid("events"), processes.SERVER_CORE)
            return await _figures(env, reads, port, plain.pid)


async def _figures(
    env: Environment, reads: Mapping[str, Read], port: int, baseline_pid: int
) -> list[Figure]:
    figures: list[Figure] = []
    for number, (key, read) in enumerate(reads.items()):
        request = http_client.request("GET", read.path, read.headers)
        # The database's background work would distort a route that never queries it.
        database = [env.pid("mongod")] if read.uses_database else []
        cost = partial(http_client.cpu_time_per_request, count=REQUESTS, concurrency=CONCURRENCY)
        product = partial(cost, env.port("events"), request, [env.pid("events"), *database])
        baseline = partial(cost, port, http_client.request("GET", f"/{number}", {}), [baseline_pid])
        samples = await interleave.interleaved(
            {"product": product, "plain": baseline}, ROUNDS * SAMPLES_PER_ROUND
        )
        costs = {variant: _per_round(measured) for variant, measured in samples.items()}
        ratios = results.ratios(costs["product"], costs["plain"])
        label = f"{read.label}, CPU time"
        figures += [
            Ratio(f"{label}, product / plain route", ratios, key=key),
            *(Figure(f"{label}, {variant}", cost, "µs") for variant, cost in costs.items()),
        ]
    return figures


def _per_round(samples: list[float]) -> list[float]:
    return [
        fmean(samples[start : start + SAMPLES_PER_ROUND])
        for start in range(0, len(samples), SAMPLES_PER_ROUND)
    ]
