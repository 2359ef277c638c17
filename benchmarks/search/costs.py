"""Processor time of a page that is not kept, among 20,000 events and among 200,000.

It is that of service and database together, for whole requests. The floor is that of the raw driver
and the database: their own nearest 20, or else the page's events, found by their ids.

The plain page of a text is that of one word. All kinds of text together, with typos, several words
and suggestions, are compared with the baseline: as a guest asks, whose words the replica has looked
up before, and as an organization does, for which it looks them up each time.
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
from benchmarks.measuring import baseline, http_client, interleave, processes, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.http_client import WrongAnswerError
from benchmarks.measuring.raw_driver import raw_driver
from benchmarks.measuring.results import Bar, Figure
from benchmarks.search import OF_THE_DRIVER, PAGE, PRICES, SPOTS, TYPED
from services.events.storage.search.index_scan import DERIVED
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Collection, Document, Mongo

FEW, MANY = 20_000, 200_000
TURN_SECONDS, ROUNDS = 0.6, 5
FLOOR_BAR, GROWTH_BAR, BASELINE_BAR = Bar("at most", 2), Bar("at most", 1.5), Bar("at most", 0.6)
WORDS = ("techno", "jazz", "notte", "bologna", "karaoke")
ANY_TEXT = "any text"
CITIES = ("Bologna", "Milano", "Roma", "Berlin", "Cesena")

Query = dict[str, str]
Ask = Callable[[], Awaitable[Any]]


class Served(NamedTuple):
    """Events in a database of their own, and the replica that has them."""

    url: str
    rows: Collection
    port: int
    pid: int


async def measure(env: Environment) -> list[Figure]:
    """Return each kind's cost beside its floor, and how it grows with the events."""
    async with _served(env, FEW) as few, _served(env, MANY) as many:
        await env.calm(few.pid, many.pid)
        database = env.pid("mongod")
        figures = [
            figure
            for kind, queries in _queries().items()
            for figure in await _figures(kind, queries, (few, many), database)
        ]
        # Last, as the baseline looks after the same collections in its own way.
        return [*figures, *await _beside_baseline(env, few), *await _beside_baseline(env, many)]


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
        "one word": [{"query": word} for word in WORDS],
        ANY_TEXT: [{"query": typed} for typed, _ in TYPED],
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
            yield Served(url, database["events"], port, pid)
    finally:
        await database.close()


async def _figures(
    kind: str, queries: Sequence[Query], sizes: Sequence[Served], database: int
) -> list[Figure]:
    sides: dict[str, Ask] = {}
    for count, served in zip((FEW, MANY), sizes, strict=True):
        floors = [await _floor(served, query) for query in queries]
        sides[f"{count:,}, product"] = partial(_product, served, queries, database)
        sides[f"{count:,}, floor"] = partial(_driver, floors, database)
    costs = await interleave.interleaved(sides, ROUNDS)
    few, under_few, many, under_many = costs.values()
    bar = None if kind == ANY_TEXT else FLOOR_BAR
    return [
        Figure(f"{kind}, {FEW:,}, product / floor", results.ratios(few, under_few), bar=bar),
        Figure(f"{kind}, {MANY:,}, product / floor", results.ratios(many, under_many), bar=bar),
        Figure(f"{kind}, {MANY:,} / {FEW:,}", results.ratios(many, few), bar=GROWTH_BAR),
        *(Figure(f"{kind}, {side}", cost, "µs") for side, cost in costs.items()),
    ]


async def _beside_baseline(env: Environment, served: Served) -> list[Figure]:
    queries, database = _queries()[ANY_TEXT], env.pid("mongod")
    async with env.process("events", 0, baseline.home(), MONGO_URL=served.url) as (port, pid):
        processes.pin(pid, processes.SERVER_CORE)
        await env.calm(pid)
        sides = {
            "guest": partial(_product, served, queries, database),
            "organization": partial(_product, served, queries, database, await env.sign_in()),
            "baseline": partial(_product, served._replace(port=port, pid=pid), queries, database),
        }
        guest, organization, before = (await interleave.interleaved(sides, ROUNDS)).values()
    what = f"{ANY_TEXT}, {await served.rows.estimated_document_count():,}"
    return [
        Figure(f"{what}, product / baseline", results.ratios(guest, before), bar=BASELINE_BAR),
        Figure(f"{what}, for an organization / baseline", results.ratios(organization, before)),
    ]


def _request(query: Query, headers: Query | None = None) -> bytes:
    asked = urllib.parse.urlencode({"limit": PAGE.limit, **query})
    return http_client.request("GET", f"/search?{asked}", headers or {})


async def _product(
    served: Served, queries: Sequence[Query], database: int, headers: Query | None = None
) -> float:
    async with http_client.connections(served.port, 1) as (line,):

        async def ask(query: Query) -> None:
            # By an address of its own, under which nothing is kept.
            await line.ask(_request({**query, "n": str(time.time_ns())}, headers), 200)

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
        raise WrongAnswerError(f"nothing is found by {query}")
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
    count, until = 0, time.monotonic() + TURN_SECONDS
    before = sum(map(processes.cpu_seconds, pids))
    while time.monotonic() < until:
        for ask in asks:
            await ask()
        count += len(asks)
    return (sum(map(processes.cpu_seconds, pids)) - before) / count * 1e6
