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

# A round is several short turns: the machine's speed changes within a second.
REQUESTS = 1_000
TURNS = 6
ROUNDS = 5
LINES = 32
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
    """Return each read's processor time as a share of the plain route's."""
    made = [await env.client.create_event(env.organizer) for _ in range(EVENTS)]
    member = await env.client.register("member")
    reads = {
        "trivial": Read("trivial route, authenticated", "/tags", member.auth, uses_database=False),
        "event": Read("event by ID, authenticated", f"/{made[0]}", member.auth),
        **{key: Read(f"page of 20, {key}", path, {}) for key, path in PAGES.items()},
    }
    bodies = {}
    for number, read in enumerate(reads.values()):
        asked = http_client.request("GET", read.path, read.headers)
        bodies[f"/{number}"] = (await http_client.once(env.port("events"), asked, 200)).decode()
    port = ports.free_ports()["events"]
    with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
        json.dump(bodies, file)
        file.flush()
        settings = {"PORT": str(port), "BODIES": file.name}
        async with processes.program("benchmarks.floors.plain_server", settings) as plain:
            await http_client.until_open(port)
            processes.pin(env.pid("events"), processes.SERVER_CORE)
            return await _figures(env, reads, port, plain.pid)


async def _figures(
    env: Environment, reads: Mapping[str, Read], port: int, plain: int
) -> list[Figure]:
    figures: list[Figure] = []
    for number, (key, read) in enumerate(reads.items()):
        asked = http_client.request("GET", read.path, read.headers)
        # The database's background work would distort a route that never queries it.
        database = [env.pid("mongod")] if read.uses_database else []
        cost = partial(http_client.processor_time, count=REQUESTS, lines=LINES)
        product = partial(cost, env.port("events"), asked, [env.pid("events"), *database])
        floor = partial(cost, port, http_client.request("GET", f"/{number}", {}), [plain])
        turns = await interleave.interleaved({"product": product, "plain": floor}, ROUNDS * TURNS)
        costs = {side: _per_round(measured) for side, measured in turns.items()}
        ratios = results.ratios(costs["product"], costs["plain"])
        label = f"{read.label}, CPU time"
        figures += [
            Ratio(f"{label}, product / plain route", ratios, key=key),
            *(Figure(f"{label}, {side}", cost, "µs") for side, cost in costs.items()),
        ]
    return figures


def _per_round(turns: list[float]) -> list[float]:
    return [fmean(turns[at : at + TURNS]) for at in range(0, len(turns), TURNS)]
