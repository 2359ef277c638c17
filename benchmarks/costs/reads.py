"""The cost of cache hits, cache misses and feed pages among 5,000 events, and reads during likes.

The CPU time is that of the events service and the database.
"""

import asyncio
import itertools
import os
import sys
import time
import uuid
from collections.abc import AsyncIterator, Iterable, Iterator, Sequence
from contextlib import asynccontextmanager
from functools import partial

from benchmarks.cached import PAGES
from benchmarks.costs import rounds
from benchmarks.costs.meter import Meter, open_meter
from benchmarks.costs.rounds import Round, Sample
from benchmarks.data import load_events
from benchmarks.measuring import http_client
from benchmarks.measuring.environment import UNLIMITED_READS, Environment
from benchmarks.measuring.http_client import UnexpectedResultError
from benchmarks.measuring.results import Figure
from benchmarks.reads import CONCURRENCY
from benchmarks.search import COORDINATES, PRICES
from client import Person, local_date
from services.kit.storage.mongo import Mongo

ROUNDS = 5
EVENTS = 5_000
HITS = 2_000
EVENT_MISSES = 400
SEARCHES = 80
MEMBERS = 16
LIKES_PER_SECOND = 5
RATE_CONCURRENCY = 32
RATE_SECONDS = 2.4
UPCOMING = PAGES["upcoming"]


async def measure(*envs: Environment) -> list[Figure]:
    """Measure the cost of each read, and how much likes slow down a cached list."""
    return await rounds.run(_scenario, envs, ROUNDS)


@asynccontextmanager
async def _scenario(env: Environment) -> AsyncIterator[dict[str, Round]]:
    await _load_events(env, EVENTS)
    by_id = itertools.cycle([f"/{event_id}?" for event_id in await _published_ids(env)])
    by_price = itertools.cycle([f"/search?limit=20&price={low},{high}" for low, high in PRICES])
    nearby = itertools.cycle([f"/search?limit=20&near={lat},{lon}" for lat, lon in COORDINATES])
    members = [await env.client.register() for _ in range(MEMBERS)]
    event_id = await env.client.create_event(env.organizer, date=local_date(days=2))
    await env.wait_until_idle()
    if event_id not in (await env.client.events("GET", UPCOMING)).text:
        raise UnexpectedResultError("the event to like is not on the page of upcoming events")
    async with env.reconfigured("events", **UNLIMITED_READS), open_meter(env) as meter:
        hits = partial(_hits, env, meter)
        misses = partial(_misses, env, meter)
        yield {
            "GET event, cache hit": partial(hits, f"/{event_id}"),
            "GET event, cache miss": partial(misses, by_id, EVENT_MISSES),
            "GET event, cache miss, one client": partial(misses, by_id, EVENT_MISSES, clients=1),
            "upcoming, cache hit": partial(hits, UPCOMING),
            "upcoming, cache miss": partial(misses, itertools.repeat(UPCOMING), SEARCHES),
            "search by price, never cached": partial(misses, by_price, SEARCHES),
            "search by distance, never cached": partial(misses, nearby, SEARCHES),
            "upcoming": partial(_during_likes, env, meter, members[0], event_id),
            "first page of a new feed": partial(_new_feeds, env, meter, members),
            "first feed page after a publication": partial(_after_publication, env, meter, members),
        }
    await _load_events(env, 0)


async def _load_events(env: Environment, count: int) -> None:
    settings = {
        "PYTHONPATH": str(env.servers.checkout),
        "MONGO_URL": env.setting("events", "MONGO_URL"),
    }
    process = await asyncio.create_subprocess_exec(
        sys.executable, load_events.__file__, str(count), env=os.environ | settings
    )
    if await process.wait():
        raise UnexpectedResultError("the generated events were not stored")


async def _published_ids(env: Environment) -> list[str]:
    database = Mongo(env.setting("events", "MONGO_URL"), service="bench")
    try:
        return await database["events"].distinct("_id", {"status": "PUBLISHED"})
    finally:
        await database.close()


async def _hits(env: Environment, meter: Meter, path: str) -> Sample:
    return await _cost(env, meter, [http_client.request("GET", path, {})] * HITS)


async def _misses(
    env: Environment, meter: Meter, paths: Iterator[str], count: int, clients: int = CONCURRENCY
) -> Sample:
    unique_paths = [f"{next(paths)}&n={uuid.uuid4().hex}" for _ in range(count)]
    requests = [http_client.request("GET", path, {}) for path in unique_paths]
    return await _cost(env, meter, requests, clients)


async def _new_feeds(env: Environment, meter: Meter, members: Sequence[Person]) -> Sample:
    # Saving the mutes discards a member's stored feed.
    mutes: dict[str, list[str]] = {"organizations": [], "tags": []}
    for member in members:
        response = await env.client.events("PUT", "/feed/muted", json=mutes, headers=member.auth)
        response.raise_for_status()
    return await _cost(env, meter, _feed_requests(members))


async def _after_publication(env: Environment, meter: Meter, members: Sequence[Person]) -> Sample:
    await env.client.create_event(env.organizer)
    await meter.until_drained()
    return await _cost(env, meter, _feed_requests(members))


def _feed_requests(members: Iterable[Person]) -> list[bytes]:
    return [http_client.request("GET", "/feed?limit=20", member.auth) for member in members]


async def _cost(
    env: Environment, meter: Meter, requests: Sequence[bytes], clients: int = CONCURRENCY
) -> Sample:
    async with http_client.connections(env.port("events"), clients) as pool:
        start = await meter.snapshot()
        seconds = await http_client.send_all(pool, requests, 200)
        end = await meter.snapshot()
    used = sum(end.cpu_seconds[name] - start.cpu_seconds[name] for name in ("events", "mongod"))
    return {
        ("CPU time", "µs"): 1e6 * used / len(requests),
        ("rate", "per s"): len(requests) / seconds,
        **meter.commands(start, end, len(requests)),
    }


async def _during_likes(env: Environment, meter: Meter, member: Person, event_id: str) -> Sample:
    at_rest = await _upcoming_rate(env)
    during_likes, _ = await asyncio.gather(_upcoming_rate(env), _toggle_like(env, member, event_id))
    await meter.until_drained()
    return {
        ("rate at rest", "per s"): at_rest,
        ("rate during likes", "per s"): during_likes,
        ("rate during likes / rate at rest", ""): during_likes / at_rest,
    }


async def _upcoming_rate(env: Environment) -> float:
    request = http_client.request("GET", UPCOMING, {})
    deadline = time.perf_counter() + RATE_SECONDS

    async def count_responses(connection: http_client.Connection) -> int:
        count = 0
        while time.perf_counter() < deadline:
            await connection.send(request, 200)
            count += 1
        return count

    async with http_client.connections(env.port("events"), RATE_CONCURRENCY) as pool:
        return sum(await asyncio.gather(*map(count_responses, pool))) / RATE_SECONDS


async def _toggle_like(env: Environment, member: Person, event_id: str) -> None:
    path = f"/events/{event_id}/likes"
    like = http_client.request("POST", path, member.auth), 201
    unlike = http_client.request("DELETE", f"{path}/{member.id}", member.auth), 200
    async with http_client.connections(env.port("interactions"), 1) as (connection,):
        for request in (like, unlike) * round(RATE_SECONDS * LIKES_PER_SECOND / 2):
            await asyncio.gather(connection.send(*request), asyncio.sleep(1 / LIKES_PER_SECOND))
