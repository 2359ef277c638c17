"""What guests and members read most, asked before, beside plain routes that have the same bytes.

The processor time is that of service and database together.
"""

import json
import tempfile
import time
import uuid
from collections.abc import Mapping
from functools import partial
from statistics import fmean

from benchmarks.measuring import http_client, interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Bar, Figure
from client import Person, eventually
from local import ports
from local.processes import memory

# A round is several short turns: the machine's speed changes within a second.
REQUESTS, TURNS, ROUNDS = 1_000, 6, 5
LINES = 32
EVENTS = 25
TRIVIAL, EVENT, PAGE = Bar("at most", 2), Bar("at most", 2.5), Bar("at most", 3)
LATE, SEEN = Bar("at most", 4), Bar("at most", 100)
CHANGES = 100
# Of the short ones and of the long ones: each by itself is more than is kept.
FLOOD, KEPT = {"short": 30_000, "long": 5_000}, Bar("at most", 64)
PAGES = {
    "upcoming": "/search?limit=20&other=upcoming",
    "popular": "/search?limit=20&other=popular",
    "newest": "/search?limit=20&other=recently_added",
    "by tag": "/search?limit=20&tags=Party",
}


async def measure(env: Environment) -> list[Figure]:
    """Return each read's processor time as a share of the plain route's."""
    made = [await env.client.create_event(env.organizer) for _ in range(EVENTS)]
    member = await env.client.register("member")
    reads = {
        "a trivial route, with a token": ("/tags", member.auth, TRIVIAL),
        "event by id, with a token": (f"/{made[0]}", member.auth, EVENT),
        **{f"page of 20, {name}": (path, {}, PAGE) for name, path in PAGES.items()},
    }
    bodies = {}
    for number, (path, headers, _) in enumerate(reads.values()):
        asked = http_client.request("GET", path, headers)
        bodies[f"/{number}"] = (await http_client.once(env.port("events"), asked, 200)).decode()
    port = ports.free_ports()["events"]
    with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
        json.dump(bodies, file)
        file.flush()
        settings = {"PORT": str(port), "BODIES": file.name}
        async with processes.program("benchmarks.floors.plain_server", settings) as plain:
            await http_client.until_open(port)
            processes.pin(env.pid("events"), processes.SERVER_CORE)
            found = await _figures(env, reads, port, plain.pid)
    return [*found, await _seen(env, member), await _kept(env, f"/{made[0]}")]


async def _figures(
    env: Environment, reads: Mapping[str, tuple[str, dict[str, str], Bar]], port: int, plain: int
) -> list[Figure]:
    found = []
    for number, (name, (path, headers, bar)) in enumerate(reads.items()):
        asked = http_client.request("GET", path, headers)
        # The trivial one asks no database, which is busy with other things of its own.
        asks = [] if bar is TRIVIAL else [env.pid("mongod")]
        cost = partial(http_client.processor_time, count=REQUESTS, lines=LINES)
        product = partial(cost, env.port("events"), asked, [env.pid("events"), *asks])
        floor = partial(cost, port, http_client.request("GET", f"/{number}", {}), [plain])
        turns = await interleave.interleaved({"product": product, "plain": floor}, ROUNDS * TURNS)
        costs = {side: _per_round(measured) for side, measured in turns.items()}
        ratios = results.ratios(costs["product"], costs["plain"])
        found += [
            Figure(f"{name}, product / plain route", ratios, bar=bar),
            *(Figure(f"{name}, {side}", cost, "µs") for side, cost in costs.items()),
        ]
    path, headers, _ = reads["event by id, with a token"]
    product = partial(_late, env.port("events"), http_client.request("GET", path, headers))
    floor = partial(_late, port, http_client.request("GET", "/1", {}))
    waits = await interleave.interleaved({"product": product, "plain": floor}, ROUNDS)
    name = f"event by id, p99 at {http_client.CALM_PER_SECOND:g}/s"
    return [
        *found,
        Figure(f"{name}, product", waits["product"], "ms", LATE),
        Figure(f"{name}, plain", waits["plain"], "ms"),
    ]


def _per_round(turns: list[float]) -> list[float]:
    return [fmean(turns[at : at + TURNS]) for at in range(0, len(turns), TURNS)]


async def _late(port: int, asked: bytes) -> float:
    """Return how many milliseconds 99 % wait at most while there is little to do."""
    return 1_000 * results.quantile(await http_client.calm_waits(port, asked), 0.99)


async def _seen(env: Environment, member: Person) -> Figure:
    """Return how long after a profile's change was answered another replica still had the old."""
    look, late = http_client.request("GET", f"/{member.id}", {}), []
    async with env.replica("users") as port, http_client.connections(port, 1) as (guest,):
        for _ in range(ROUNDS):
            waits = []
            for _ in range(CHANGES):
                name = await _renamed(env, member)
                started = time.perf_counter()
                await eventually(partial(_shows, guest, look, name), every=0.002)
                waits.append(1_000 * (time.perf_counter() - started))
            late.append(results.quantile(waits, 0.99))
    return Figure("a change is seen by another replica's guests, p99", late, "ms", SEEN)


async def _kept(env: Environment, short: str) -> Figure:
    """Return by how much a fresh replica grows that is asked for more than it keeps."""
    paths = {"short": f"{short}?", "long": f"{PAGES['newest']}&"}
    async with (
        env.process("events", 0) as (port, pid),
        http_client.connections(port, LINES) as lines,
    ):
        before, most = memory(pid), 0
        for kind, count in FLOOD.items():
            asked = [http_client.request("GET", f"{paths[kind]}n={n}", {}) for n in range(count)]
            await http_client.as_fast_as_it_goes(lines, asked, 200)
            most = max(most, memory(pid))
    return Figure("kept answers, at most", [(most - before) / 2**20], "MiB", KEPT)


async def _shows(guest: http_client.Connection, look: bytes, name: bytes) -> bool:
    return name in await guest.ask(look, 200)


async def _renamed(env: Environment, member: Person) -> bytes:
    """Give somebody a name that they never had, and return it."""
    name = uuid.uuid4().hex
    body = {"accountDTO": {"darkMode": False, "language": "it"}, "profileDTO": {"name": name}}
    answer = await env.client.users("PUT", f"/{member.id}", json=body, headers=member.auth)
    answer.raise_for_status()
    return name.encode()
