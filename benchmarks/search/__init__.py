"""Search latency among 100,000 events, relative to an equivalent raw driver query.

Correctness is checked first: queries must use indexes, distance searches must match brute force,
and the test suite's sample queries must return the expected top result.
"""

import random
import statistics
import time
import urllib.parse
from collections import defaultdict
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import Any, Final

import pymongo
import pymongo.monitoring

from benchmarks.data.bulk_load import fill
from benchmarks.data.corpus import Corpus, GeneratedEvent
from benchmarks.measuring import http_client, interleave, results
from benchmarks.measuring.environment import UNLIMITED_READS, Environment
from benchmarks.measuring.explain_plans import CommandRecorder, Plan, explained
from benchmarks.measuring.http_client import Connection
from benchmarks.measuring.results import Check, Figure, Ratio
from search import corpus
from services.events.domain.event import Status
from services.events.domain.search.criteria import Criteria, texts
from services.events.domain.search.synonyms import TAGS_BY_WORD
from services.events.storage.events import MongoEvents
from services.events.storage.search.index_scan import EVENT_PROJECTION
from services.kit.http.paging import Window
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Document, Mongo

EVENTS: Final = 100_000
NEAR_QUERIES: Final = 1_000
PAGE: Final = Window(20, 0)
# The baseline's distance query needs a geospatial index that the service does not use.
BASELINE_GEO_INDEX: Final = "driver"
SAMPLES: Final = 60
P95: Final = 0.95
MAX_KEYS_PER_EVENT: Final = 3
MIN_RELEVANCE: Final = 0.9
PUBLIC_STATUSES: Final = frozenset({Status.PUBLISHED, Status.COMPLETED, Status.CANCELLED})

# Each pair is a query as the user types it and the intended search terms.
TEXT_QUERIES: Final = (
    ("techno", "techno"),
    ("jazz", "jazz"),
    ("notte", "notte"),
    ("bologna", "bologna"),
    ("teatro brina", "teatro brina"),
    ("rock bologna", "rock bologna"),
    ("techno a Rimini", "techno rimini"),
    ("jazz in centro a Cesena", "jazz cesena"),
    ("festa universitaria milano", "festa universitaria milano"),
    ("halloween horror roma", "halloween horror roma"),
    ("capodanno in piazza", "capodanno piazza"),
    ("silent disco", "silent disco"),
    ("street food torino", "street food torino"),
    ("karaoke night verona", "karaoke night verona"),
    ("drum & bass london", "drum bass london"),
    ("circolo albarina", "circolo albarina"),
    ("pub quiz dublin", "pub quiz dublin"),
    ("wine tasting", "wine tasting"),
    ("indie berlin", "indie berlin"),
    ("salsa napoli", "salsa napoli"),
    ("bolonga", "bologna"),
    ("eletronica", "elettronica"),
    ("halowen", "halloween"),
    ("karoake roma", "karaoke roma"),
    ("murder mistery dinner", "murder mystery dinner"),
    ("lunarico", "lunarico"),
    ("nostalgteca", "nostalgiteca"),
    ("tufo jazz", "tufo jazz"),
    ("oktoberfest", "oktoberfest"),
    ("zucaspaziale", "zuccaspaziale"),
)
COORDINATES: Final = (
    (44.14, 12.24),
    (45.46, 9.19),
    (41.9, 12.5),
    (52.52, 13.4),
    (51.5, -0.12),
    (38, 14),
)
PRICES: Final = ((0.0, 10.0), (10.0, 20.0), (15.0, 40.0), (50.0, 100.0), (200.0, 300.0))
SORT_OPTIONS: Final[tuple[dict[str, Any], ...]] = (
    {},
    {"descending": True},
    {"sort_by": "title"},
    {"sort_by": "price"},
    {"sort_by": "instant", "descending": True},
    {"other": "upcoming"},
    {"other": "popular"},
    {"other": "recently_added"},
)

Operation = Callable[[], Awaitable[Any]]


@dataclass(frozen=True)
class SearchCase:
    """One search in three forms: service criteria, a driver query and a URL query string."""

    criteria: Criteria
    query: Document
    sort: Mapping[str, int] | None
    path: str


class Dataset:
    """The database of the events service, loaded with generated events."""

    def __init__(self, database: Mongo, events: Sequence[GeneratedEvent], now: datetime) -> None:
        self.database = database
        self.rows = database["events"]
        self.events = MongoEvents(database)
        self.upcoming = corpus.upcoming_by_position(events, now)
        self.now = now

    async def search(self, criteria: Criteria, position: bytes = b"") -> Any:
        """Return a page of results from the service's search implementation."""
        return await self.events.search(criteria, PAGE, self.now, position)

    async def find(self, case: SearchCase) -> list[Document]:
        """Run the equivalent raw driver query and return its documents."""
        rows = self.rows.find(case.query, EVENT_PROJECTION)
        if case.sort:
            rows = rows.sort(case.sort)
        return await rows.limit(PAGE.limit + 1).to_list()


async def measure(env: Environment) -> list[Figure]:
    """Check the correctness of search results and measure search latency."""
    recorder = CommandRecorder()
    pymongo.monitoring.register(recorder)
    database = Mongo(env.setting("events", "MONGO_URL"), service="bench")
    now = utc_now()
    events = [*Corpus(now.replace(tzinfo=None)).events(EVENTS), *corpus.handwritten_events(now)]
    started = time.monotonic()
    try:
        await fill(database, events)
        await database["events"].create_index([("geo", pymongo.GEOSPHERE)], name=BASELINE_GEO_INDEX)
        filled = Figure("loading and indexing 100,000 events", [time.monotonic() - started], "s")
        dataset = Dataset(database, events, now)
        checked = [*await _plans(dataset, recorder), *await _check_results(dataset)]
        return [filled, *checked, *await _latencies(dataset, env)]
    finally:
        await fill(database, [])
        await database.close()


def search_cases(now: datetime) -> dict[str, list[SearchCase]]:
    """Return the search cases to time, grouped by kind of search."""
    upcoming: Document = {"status": "PUBLISHED", "date": {"$gt": now}}
    by_date = {"date": 1, "_id": 1}
    cases: defaultdict[str, list[SearchCase]] = defaultdict(list)
    for typed, intended in TEXT_QUERIES:
        query = {"$and": [_term_filter(word) for word in intended.split()], **upcoming}
        criteria = Criteria(texts=texts({"query": typed}))
        cases["text"].append(SearchCase(criteria, query, by_date, f"query={typed}"))
    for lat, lon in COORDINATES:
        point = {"type": "Point", "coordinates": [lon, lat]}
        query = {**upcoming, "geo": {"$near": {"$geometry": point}}}
        cases["near"].append(
            SearchCase(Criteria(near=(lat, lon)), query, None, f"near={lat},{lon}")
        )
    for minimum, maximum in PRICES:
        inside = {"prices": {"$elemMatch": {"price": {"$gte": minimum, "$lte": maximum}}}}
        priced = {"$or": [inside, {"isFree": True}]} if minimum == 0 else inside
        criteria = Criteria(price=(minimum, maximum))
        cases["price"].append(
            SearchCase(criteria, {**upcoming, **priced}, by_date, f"price={minimum},{maximum}")
        )
    cases["upcoming"] = [
        SearchCase(Criteria(other="upcoming"), upcoming, by_date, "other=upcoming")
    ]
    return cases


def _term_filter(word: str) -> Document:
    tags = [f"g:{tag}" for tag in TAGS_BY_WORD.get(word, ())]
    return {"terms": {"$in": [*(f"{prefix}:{word}" for prefix in "tnc"), *tags]}}


async def _plans(dataset: Dataset, recorder: CommandRecorder) -> list[Figure]:
    """Check the query plans of the timed searches and of unfiltered result pages."""
    timed = [case.criteria for kind in search_cases(dataset.now).values() for case in kind]
    wide = [
        Criteria(statuses=PUBLIC_STATUSES, texts=criteria.texts)
        for criteria in timed
        if criteria.texts
    ]
    plans = [
        plan
        for criteria in (*timed, *wide)
        for plan in await _explain_search(dataset, recorder, criteria)
    ]
    ratios = []
    for statuses in (frozenset({Status.PUBLISHED}), PUBLIC_STATUSES):
        for order in SORT_OPTIONS:
            page_plans = await _explain_search(
                dataset, recorder, Criteria(statuses=statuses, **order)
            )
            plans += page_plans
            ratios.append(sum(plan.keys for plan in page_plans) / (2 * PAGE.limit))
    scans = sum("COLLSCAN" in plan.stages for plan in plans)
    return [
        Figure("commands explained", [len(plans)]),
        Check("collection scans", [scans], at_most=0),
        Check("unfiltered page, index keys examined per event", ratios, at_most=MAX_KEYS_PER_EVENT),
    ]


async def _explain_search(
    dataset: Dataset, recorder: CommandRecorder, criteria: Criteria
) -> list[Plan]:
    """Return the query plans for the first two result pages of a search."""
    recorder.commands.clear()
    recorder.on = True
    page = await dataset.search(criteria)
    if page.has_more:
        await dataset.search(criteria, page.position)
    recorder.on = False
    return [
        plan for command in recorder.commands for plan in await explained(dataset.database, command)
    ]


async def _check_results(dataset: Dataset) -> list[Figure]:
    rows = corpus.table("queries.tsv")
    correct = [
        await corpus.has_expected_first_hit(dataset.events, row, dataset.now) for row in rows
    ]
    near = [
        await _matches_brute_force(dataset, origin) for origin in _random_coordinates(NEAR_QUERIES)
    ]
    return [
        Check(
            f"share of {len(rows)} queries with the expected top result",
            [_share(correct)],
            at_least=MIN_RELEVANCE,
        ),
        Check(
            f"share of {len(near)} distance searches that match brute force",
            [_share(near)],
            at_least=1,
        ),
    ]


def _random_coordinates(count: int) -> list[tuple[float, float]]:
    rng = random.Random(7)  # noqa: S311 - not a secret
    return [(rng.uniform(36, 60), rng.uniform(-9, 25)) for _ in range(count)]


async def _matches_brute_force(dataset: Dataset, origin: tuple[float, float]) -> bool:
    page = await dataset.search(Criteria(near=origin))
    event_ids = [event.id for event in page.items]
    return event_ids == corpus.nearest(dataset.upcoming, origin, PAGE.limit)


async def _latencies(dataset: Dataset, env: Environment) -> list[Figure]:
    async with (
        env.reconfigured("events", **UNLIMITED_READS),
        http_client.connections(env.port("events"), 1) as (connection,),
    ):
        variants = {
            kind: partial(_measure_round, dataset, connection, cases)
            for kind, cases in search_cases(dataset.now).items()
        }
        timings = await interleave.interleaved(variants)
    return [figure for kind, rounds in timings.items() for figure in _figures(kind, rounds)]


async def _measure_round(
    dataset: Dataset, connection: Connection, cases: Sequence[SearchCase]
) -> dict[str, list[float]]:
    """Return latencies in seconds of the search call, the driver query and the HTTP request."""
    latencies: defaultdict[str, list[float]] = defaultdict(list)
    for case in [*cases] * (SAMPLES // len(cases)):
        path = urllib.parse.quote(f"/search?limit={PAGE.limit}&{case.path}", safe="/?&=,")
        request = http_client.request("GET", path, {})
        variants: dict[str, Operation] = {
            "search": partial(dataset.search, case.criteria),
            "find": partial(dataset.find, case),
            "request": partial(connection.send, request, 200),
        }
        for name, variant in variants.items():
            started = time.perf_counter()
            await variant()
            latencies[name].append(time.perf_counter() - started)
    return dict(latencies)


def _figures(kind: str, rounds: Sequence[Mapping[str, Sequence[float]]]) -> list[Figure]:
    p95 = {
        name: [results.quantile(samples[name], P95) * 1000 for samples in rounds]
        for name in rounds[0]
    }
    percent = f"p{P95 * 100:.0f}"
    return [
        Ratio(
            f"{kind}, page of 20, {percent}, search / driver query",
            results.ratios(p95["search"], p95["find"]),
            key=kind,
        ),
        Figure(
            f"{kind}, {percent}, HTTP request / driver query",
            results.ratios(p95["request"], p95["find"]),
        ),
        *(Figure(f"{kind}, {percent}, {name}", values, "ms") for name, values in p95.items()),
        Figure(f"{kind}, search / driver query, median per query", _ratios_per_query(kind, rounds)),
    ]


def _ratios_per_query(kind: str, rounds: Sequence[Mapping[str, Sequence[float]]]) -> list[float]:
    """Return the ratio of median latencies per query, so that one slow search stands out."""
    count = len(search_cases(utc_now())[kind])

    def median(name: str, number: int) -> float:
        return statistics.median(
            latency for samples in rounds for latency in samples[name][number::count]
        )

    return [median("search", number) / median("find", number) for number in range(count)]


def _share(correct: Sequence[bool]) -> float:
    return sum(correct) / len(correct)
