"""CPU time of an uncached search request among 20,000 and 200,000 events.

The CPU time includes the service and the database. The reference is the raw driver, which runs
``$geoNear`` for distance searches and otherwise fetches the events of the result page by ID.
The "mixed-text" queries include typos, multiple words and suggestions.
"""

import itertools
import json
import os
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
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.http_client import WrongAnswerError
from benchmarks.measuring.raw_driver import raw_driver
from benchmarks.measuring.results import Figure, Ratio
from benchmarks.search import OF_THE_DRIVER, PAGE, PRICES, SPOTS, TYPED
from services.events.storage.search.index_scan import DERIVED
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Collection, Document, Mongo

FEW = 20_000
MANY = 200_000
TURN_SECONDS = 0.6
ROUNDS = 5
WORDS = ("techno", "jazz", "notte", "bologna", "karaoke")
CITIES = ("Bologna", "Milano", "Roma", "Berlin", "Cesena")

Query = dict[str, str]
Ask = Callable[[], Awaitable[Any]]


class Served(NamedTuple):
    """Events in a database of their own, and the replica that has them."""

    rows: Collection
    port: int
    pid: int


async def measure(env: Environment) -> list[Figure]:
    """Return each kind's cost beside its floor, and how it grows with the events."""
    async with _served(env, FEW) as few, _served(env, MANY) as many:
        await env.calm(few.pid, many.pid)
        database = env.pid("mongod")
        return [
            figure
            for kind, queries in _queries().items()
            for figure in await _figures(kind, queries, (few, many), database)
        ]


def _queries() -> dict[str, list[Query]]:
    days = [str(utc_now().date() + timedelta(days=ahead)) for ahead in range(1, 30, 3)]
    return {
        "near": [{"near": f"{lat},{lon}"} for lat, lon in SPOTS],
        "price": [{"price": f"{least},{most}"} for least, most in PRICES],
        "city": [{"cities": city} for city in CITIES],
        "dates": [
            {"startDate": f"{start}T00:00:00", "endDate": f"{end}T00:00:00"}
            for start, end in itertools.pairwise(days)
        ],
        "one-word": [{"query": word} for word in WORDS],
        "mixed-text": [{"query": typed} for typed, _ in TYPED],
        **{order: [{"other": order}] for order in ("upcoming", "popular", "recently_added")},
        "tag": [{"tags": "Party"}],
    }


@asynccontextmanager
async def _served(env: Environment, count: int) -> AsyncIterator[Served]:
    url = f"{await env.servers.mongodb()}/nights_{count}?authSource=admin&replicaSet=rs0"
    database = Mongo(url, service="bench")
    try:
        await fill(database, Corpus(utc_now().replace(tzinfo=None)).nights(count))
        by_place = pymongo.IndexModel([("geo", pymongo.GEOSPHERE)], name=OF_THE_DRIVER)
        await database.ensure_indexes({"events": [by_place]})
        async with env.process("events", 0, MONGO_URL=url) as (port, pid):
            processes.pin(pid, processes.SERVER_CORE)
            yield Served(database["events"], port, pid)
    finally:
        await database.close()


async def _figures(
    kind: str, queries: Sequence[Query], sizes: Sequence[Served], database: int
) -> list[Figure]:
    sides: dict[str, Ask] = {}
    for count, served in zip((FEW, MANY), sizes, strict=True):
        floors = [await _floor(served, query) for query in queries]
        sides[f"{count:,} events, product"] = partial(_product, served, queries, database)
        sides[f"{count:,} events, driver"] = partial(_driver, floors, database)
    costs = await interleave.interleaved(sides, ROUNDS)
    few, under_few, many, under_many = costs.values()
    label = f"{kind}, CPU time"
    growth = results.ratios(many, few)
    return [
        Ratio(
            f"{label}, {FEW:,} events, product / driver", results.ratios(few, under_few), key=kind
        ),
        Figure(f"{label}, {MANY:,} events, product / driver", results.ratios(many, under_many)),
        Ratio(f"{label}, {MANY:,} / {FEW:,} events", growth, key=f"{kind}-growth"),
        *(Figure(f"{label}, {side}", cost, "µs") for side, cost in costs.items()),
    ]


def _request(query: Query) -> bytes:
    asked = urllib.parse.urlencode({"limit": PAGE.limit, **query})
    return http_client.request("GET", f"/search?{asked}", {})


async def _product(served: Served, queries: Sequence[Query], database: int) -> float:
    async with http_client.connections(served.port, 1) as (line,):

        async def ask(query: Query) -> None:
            # By an address of its own, under which nothing is kept.
            await line.ask(_request({**query, "n": str(time.time_ns())}), 200)

        return await _cost([partial(ask, query) for query in queries], [served.pid, database])


async def _driver(floors: Sequence[Ask], database: int) -> float:
    with raw_driver():
        return await _cost(floors, [os.getpid(), database])


async def _floor(served: Served, query: Query) -> Ask:
    """Return what the driver asks for a search.

    Raises:
        WrongAnswerError: the search finds nothing, which would cost nothing.
    """
    page = json.loads(await http_client.once(served.port, _request(query), 200))
    ids = [one["eventId"] for one in page["items"]]
    if "near" in query:
        return partial(_nearest, served.rows, *map(float, query["near"].split(",")))
    if not ids and "query" not in query:
        raise WrongAnswerError(f"no results for {query}")
    return lambda: served.rows.find({"_id": {"$in": ids}}, DERIVED).to_list()


async def _nearest(rows: Collection, lat: float, lon: float) -> list[Document]:
    near = {
        "near": {"type": "Point", "coordinates": [lon, lat]},
        "distanceField": "metres",
        "query": {"status": "PUBLISHED", "date": {"$gt": utc_now()}},
    }
    stages: list[Document] = [
        {"$geoNear": near},
        {"$limit": PAGE.limit},
        {"$project": DERIVED},
    ]
    return await (await rows.aggregate(stages)).to_list()


async def _cost(asks: Sequence[Ask], pids: Sequence[int]) -> float:
    """Return the microseconds of processor time that one of these takes of some processes."""
    count = 0
    until = time.monotonic() + TURN_SECONDS
    before = sum(map(processes.cpu_seconds, pids))
    while time.monotonic() < until:
        for ask in asks:
            await ask()
        count += len(asks)
    return (sum(map(processes.cpu_seconds, pids)) - before) / count * 1e6
