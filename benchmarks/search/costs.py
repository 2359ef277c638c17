"""CPU time of an uncached search request among 20,000 and 200,000 events.

The CPU time includes the service and the database. The reference is the raw driver, which runs
``$geoNear`` for distance searches and otherwise fetches the events of the result page by ID.
The "mixed-text" queries include typos, multiple words and suggestions.

The first screens are measured with the requests that the web app sends. The generated events have
no time zone, which is the worst case for "tonight".
"""

import itertools
import json
import os
import re
import time
import urllib.parse
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import asynccontextmanager
from datetime import timedelta
from functools import partial
from typing import Any, NamedTuple

import pymongo

from benchmarks.data.bulk_load import fill
from benchmarks.data.corpus import Corpus
from benchmarks.measuring import http_client, interleave, processes, results
from benchmarks.measuring.environment import UNLIMITED_READS, Environment
from benchmarks.measuring.http_client import UnexpectedResultError
from benchmarks.measuring.results import Figure, Ratio
from benchmarks.search import BASELINE_GEO_INDEX, COORDINATES, PAGE, PRICES, TEXT_QUERIES
from services.events.storage.search.index_scan import EVENT_PROJECTION
from services.frontend.domain.pages import EXPLORE_SEARCH, HOME_SEARCHES, PUBLIC_LISTS
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Collection, Document, Mongo

SMALL_SIZE = 20_000
LARGE_SIZE = 200_000
ROUND_SECONDS = 0.6
ROUNDS = 5
WORDS = ("techno", "jazz", "notte", "bologna", "karaoke")
CITIES = ("Bologna", "Milano", "Roma", "Berlin", "Cesena")
# The home page sends these searches in addition to those whose results its HTML contains.
NEWEST = "limit=20&other=recently_added"
CITY_LIST = "facets=cities&limit=1"

Query = dict[str, str]
Operation = Callable[[], Awaitable[Any]]


class Replica(NamedTuple):
    """A collection of generated events and the service replica that serves them."""

    rows: Collection
    port: int
    pid: int


async def measure(env: Environment) -> list[Figure]:
    """Measure the CPU time of each kind of search and its growth with the number of events."""
    async with (
        _replica_with_events(env, SMALL_SIZE) as small,
        _replica_with_events(env, LARGE_SIZE) as large,
    ):
        await env.wait_until_idle(small.pid, large.pid)
        database = env.pid("mongod")
        figures: list[Figure] = []
        for name, searches in first_screens().items():
            figures += await _screen_figures(name, searches, (small, large), database)
        for kind, queries in _queries().items():
            figures += await _figures(kind, queries, (small, large), database)
        return figures


def first_screens() -> dict[str, list[str]]:
    """Return the query strings of the searches that the home page and Explore send."""
    rows = [*HOME_SEARCHES, NEWEST]
    return {
        "home": [*rows, CITY_LIST],
        "home in a city": [
            search
            for city in CITIES
            for search in (*(f"{row}&cities={city}" for row in rows), CITY_LIST)
        ],
        "tonight": [HOME_SEARCHES[0]],
        "city list": [CITY_LIST],
        "Explore": [EXPLORE_SEARCH],
        "Explore in a city": [f"{EXPLORE_SEARCH}&cities={city}" for city in CITIES],
        "Explore, linked lists": [f"{EXPLORE_SEARCH}&{link}" for link in sorted(PUBLIC_LISTS)],
    }


async def _screen_figures(
    name: str, searches: Sequence[str], sizes: Sequence[Replica], database: int
) -> list[Figure]:
    """Measure the mean cost of a screen's searches at both sizes.

    Raises:
        UnexpectedResultError: The service omitted counts, which would make a search look cheap.
    """
    queries = [dict(urllib.parse.parse_qsl(search)) for search in searches]
    for replica, query in itertools.product(sizes, queries):
        page = json.loads(await http_client.once(replica.port, _request(query), 200))
        if "facets" in query and "facets" not in page:
            raise UnexpectedResultError(f"no counts for {query}")
    variants: dict[str, Operation] = {
        f"{count:,} events": partial(_product, replica, queries, database)
        for count, replica in zip((SMALL_SIZE, LARGE_SIZE), sizes, strict=True)
    }
    costs = await interleave.interleaved(variants, ROUNDS)
    small, large = costs.values()
    label = f"{name}, CPU time per search"
    return [
        Ratio(
            f"{label}, {LARGE_SIZE:,} / {SMALL_SIZE:,} events",
            results.ratios(large, small),
            key="-".join([*re.findall(r"\w+", name.lower()), "growth"]),
        ),
        *(Figure(f"{label}, {variant}", cost, "µs") for variant, cost in costs.items()),
    ]


def _queries() -> dict[str, list[Query]]:
    days = [str(utc_now().date() + timedelta(days=ahead)) for ahead in range(1, 30, 3)]
    return {
        "near": [{"near": f"{lat},{lon}"} for lat, lon in COORDINATES],
        "price": [{"price": f"{minimum},{maximum}"} for minimum, maximum in PRICES],
        "city": [{"cities": city} for city in CITIES],
        "dates": [
            {"startDate": f"{start}T00:00:00", "endDate": f"{end}T00:00:00"}
            for start, end in itertools.pairwise(days)
        ],
        "one-word": [{"query": word} for word in WORDS],
        "mixed-text": [{"query": typed} for typed, _ in TEXT_QUERIES],
        **{order: [{"other": order}] for order in ("upcoming", "popular", "recently_added")},
        "tag": [{"tags": "Party"}],
    }


@asynccontextmanager
async def _replica_with_events(env: Environment, count: int) -> AsyncIterator[Replica]:
    url = f"{await env.servers.mongodb()}/nights_{count}?authSource=admin&replicaSet=rs0"
    database = Mongo(url, service="bench")
    try:
        await fill(database, Corpus(utc_now().replace(tzinfo=None)).events(count))
        geo_index = pymongo.IndexModel([("geo", pymongo.GEOSPHERE)], name=BASELINE_GEO_INDEX)
        await database.ensure_indexes({"events": [geo_index]})
        async with env.process("events", 0, MONGO_URL=url, **UNLIMITED_READS) as (port, pid):
            processes.pin(pid, processes.SERVER_CORE)
            yield Replica(database["events"], port, pid)
    finally:
        await database.close()


async def _figures(
    kind: str, queries: Sequence[Query], sizes: Sequence[Replica], database: int
) -> list[Figure]:
    variants: dict[str, Operation] = {}
    for count, replica in zip((SMALL_SIZE, LARGE_SIZE), sizes, strict=True):
        baselines = [await _baseline_query(replica, query) for query in queries]
        variants[f"{count:,} events, product"] = partial(_product, replica, queries, database)
        variants[f"{count:,} events, driver"] = partial(_driver, baselines, database)
    costs = await interleave.interleaved(variants, ROUNDS)
    small, small_baseline, large, large_baseline = costs.values()
    label = f"{kind}, CPU time"
    growth = results.ratios(large, small)
    return [
        Ratio(
            f"{label}, {SMALL_SIZE:,} events, product / driver",
            results.ratios(small, small_baseline),
            key=kind,
        ),
        Figure(
            f"{label}, {LARGE_SIZE:,} events, product / driver",
            results.ratios(large, large_baseline),
        ),
        Ratio(f"{label}, {LARGE_SIZE:,} / {SMALL_SIZE:,} events", growth, key=f"{kind}-growth"),
        *(Figure(f"{label}, {variant}", cost, "µs") for variant, cost in costs.items()),
    ]


def _request(query: Query) -> bytes:
    query_string = urllib.parse.urlencode({"limit": PAGE.limit, **query})
    return http_client.request("GET", f"/search?{query_string}", {})


async def _product(replica: Replica, queries: Sequence[Query], database: int) -> float:
    async with http_client.connections(replica.port, 1) as (connection,):

        async def search(query: Query) -> None:
            # A unique URL bypasses the response cache.
            await connection.send(_request({**query, "n": str(time.time_ns())}), 200)

        return await _cost([partial(search, query) for query in queries], [replica.pid, database])


async def _driver(baselines: Sequence[Operation], database: int) -> float:
    return await _cost(baselines, [os.getpid(), database])


async def _baseline_query(replica: Replica, query: Query) -> Operation:
    """Return a function that runs the baseline driver query for a search.

    Raises:
        UnexpectedResultError: A filter matches no events, so its cost would be meaningless.
    """
    page = json.loads(await http_client.once(replica.port, _request(query), 200))
    ids = [event["eventId"] for event in page["items"]]
    if "near" in query:
        return partial(_nearest, replica.rows, *map(float, query["near"].split(",")))
    if not ids and "query" not in query:
        raise UnexpectedResultError(f"no results for {query}")
    return lambda: replica.rows.find({"_id": {"$in": ids}}, EVENT_PROJECTION).to_list()


async def _nearest(rows: Collection, lat: float, lon: float) -> list[Document]:
    near = {
        "near": {"type": "Point", "coordinates": [lon, lat]},
        "distanceField": "metres",
        "query": {"status": "PUBLISHED", "date": {"$gt": utc_now()}},
    }
    stages: list[Document] = [
        {"$geoNear": near},
        {"$limit": PAGE.limit},
        {"$project": EVENT_PROJECTION},
    ]
    return await (await rows.aggregate(stages)).to_list()


async def _cost(operations: Sequence[Operation], pids: Sequence[int]) -> float:
    """Return the CPU time that the given processes use per operation, in microseconds."""
    count = 0
    until = time.monotonic() + ROUND_SECONDS
    before = sum(map(processes.cpu_seconds, pids))
    while time.monotonic() < until:
        for operation in operations:
            await operation()
        count += len(operations)
    return (sum(map(processes.cpu_seconds, pids)) - before) / count * 1e6
