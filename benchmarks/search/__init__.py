"""A page of a search among 100,000 events, beside the raw driver's same find.

Before any time is taken, the answers are checked: each plan by index, distances against brute
force, and the written queries of the tests by their first hits.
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
from benchmarks.data.corpus import Corpus, Night
from benchmarks.measuring import http_client, interleave, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.explain_plans import CommandRecorder, Plan, explained
from benchmarks.measuring.http_client import Connection
from benchmarks.measuring.raw_driver import raw_driver
from benchmarks.measuring.results import Check, Figure, Ratio
from search import corpus
from services.events.domain.event import Status
from services.events.domain.search.criteria import Criteria, texts
from services.events.domain.search.synonyms import TAGS_BY_WORD
from services.events.storage.events import MongoEvents
from services.events.storage.search.index_scan import DERIVED
from services.kit.http.paging import Window
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Document, Mongo

EVENTS: Final = 100_000
NEAR_QUERIES: Final = 1_000
PAGE: Final = Window(20, 0)
# The driver's find by distance needs an index that the product has no use for.
OF_THE_DRIVER: Final = "driver"
SAMPLES: Final = 60
LATE: Final = 0.95
MAX_KEYS_PER_EVENT: Final = 3
MIN_RELEVANCE: Final = 0.9
EXPLORED: Final = frozenset({Status.PUBLISHED, Status.COMPLETED, Status.CANCELLED})

# What is typed, and the words that are meant by it.
TYPED: Final = (
    ("techno", "techno"),
    ("jazz", "jazz"),
    ("notte", "notte"),
    ("bologna", "bologna"),
    ("teatro verdi", "teatro verdi"),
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
    ("circolo aurora", "circolo aurora"),
    ("pub quiz dublin", "pub quiz dublin"),
    ("wine tasting", "wine tasting"),
    ("indie berlin", "indie berlin"),
    ("salsa napoli", "salsa napoli"),
    ("bolonga", "bologna"),
    ("eletronica", "elettronica"),
    ("halowen", "halloween"),
    ("karoake roma", "karaoke roma"),
    ("murder mistery dinner", "murder mystery dinner"),
    ("cocorico", "cocorico"),
    ("memorablia", "memorabilia"),
    ("umbria jazz", "umbria jazz"),
    ("oktoberfest", "oktoberfest"),
    ("mucassassina", "muccassassina"),
)
SPOTS: Final = ((44.14, 12.24), (45.46, 9.19), (41.9, 12.5), (52.52, 13.4), (51.5, -0.12), (38, 14))
PRICES: Final = ((0.0, 10.0), (10.0, 20.0), (15.0, 40.0), (50.0, 100.0), (200.0, 300.0))
PLAIN: Final[tuple[dict[str, Any], ...]] = (
    {},
    {"descending": True},
    {"sort_by": "title"},
    {"sort_by": "price"},
    {"sort_by": "instant", "descending": True},
    {"other": "upcoming"},
    {"other": "popular"},
    {"other": "recently_added"},
)

Ask = Callable[[], Awaitable[Any]]


@dataclass(frozen=True)
class Pair:
    """A search, the driver's same find, and the search as a request."""

    criteria: Criteria
    query: Document
    sort: Mapping[str, int] | None
    path: str


class Town:
    """The service's own database, with the nights in it."""

    def __init__(self, database: Mongo, nights: Sequence[Night], now: datetime) -> None:
        self.database = database
        self.rows = database["events"]
        self.events = MongoEvents(database)
        self.coming = corpus.coming(nights, now)
        self.now = now

    async def search(self, criteria: Criteria, position: bytes = b"") -> Any:
        """Return a page as the service reads it."""
        return await self.events.search(criteria, PAGE, self.now, position)

    async def find(self, pair: Pair) -> list[Document]:
        """Return the documents of the driver's same find."""
        rows = self.rows.find(pair.query, DERIVED)
        if pair.sort:
            rows = rows.sort(pair.sort)
        with raw_driver():
            return await rows.limit(PAGE.limit + 1).to_list()


async def measure(env: Environment) -> list[Figure]:
    """Return what was checked and how long pages take."""
    recorder = CommandRecorder()
    pymongo.monitoring.register(recorder)
    database = Mongo(env.url("events", "MONGO_URL"), service="bench")
    now = utc_now()
    nights = [*Corpus(now.replace(tzinfo=None)).nights(EVENTS), *corpus.realistic(now)]
    started = time.monotonic()
    try:
        await fill(database, nights)
        await database["events"].create_index([("geo", pymongo.GEOSPHERE)], name=OF_THE_DRIVER)
        filled = Figure("loading and indexing 100,000 events", [time.monotonic() - started], "s")
        town = Town(database, nights, now)
        checked = [*await _plans(town, recorder), *await _answers(town)]
        return [filled, *checked, *await _waits(town, env)]
    finally:
        await fill(database, [])
        await database.close()


def pairs(now: datetime) -> dict[str, list[Pair]]:
    """Return the searches whose pages are timed, by kind."""
    coming: Document = {"status": "PUBLISHED", "date": {"$gt": now}}
    by_date = {"date": 1, "_id": 1}
    found: defaultdict[str, list[Pair]] = defaultdict(list)
    for typed, meant in TYPED:
        query = {"$and": [_has(word) for word in meant.split()], **coming}
        criteria = Criteria(texts=texts({"query": typed}))
        found["text"].append(Pair(criteria, query, by_date, f"query={typed}"))
    for lat, lon in SPOTS:
        point = {"type": "Point", "coordinates": [lon, lat]}
        query = {**coming, "geo": {"$near": {"$geometry": point}}}
        found["near"].append(Pair(Criteria(near=(lat, lon)), query, None, f"near={lat},{lon}"))
    for least, most in PRICES:
        inside = {"prices": {"$elemMatch": {"price": {"$gte": least, "$lte": most}}}}
        priced = {"$or": [inside, {"isFree": True}]} if least == 0 else inside
        criteria = Criteria(price=(least, most))
        found["price"].append(
            Pair(criteria, {**coming, **priced}, by_date, f"price={least},{most}")
        )
    found["upcoming"] = [Pair(Criteria(other="upcoming"), coming, by_date, "other=upcoming")]
    return found


def _has(word: str) -> Document:
    tags = [f"g:{tag}" for tag in TAGS_BY_WORD.get(word, ())]
    return {"terms": {"$in": [*(f"{spot}:{word}" for spot in "tnc"), *tags]}}


async def _plans(town: Town, recorder: CommandRecorder) -> list[Figure]:
    """Explain every command that the timed searches and the plain pages send."""
    timed = [pair.criteria for kind in pairs(town.now).values() for pair in kind]
    wide = [Criteria(statuses=EXPLORED, texts=one.texts) for one in timed if one.texts]
    plans = [plan for one in (*timed, *wide) for plan in await _sent(town, recorder, one)]
    ratios = []
    for statuses in (frozenset({Status.PUBLISHED}), EXPLORED):
        for order in PLAIN:
            sent = await _sent(town, recorder, Criteria(statuses=statuses, **order))
            plans += sent
            ratios.append(sum(plan.keys for plan in sent) / (2 * PAGE.limit))
    scans = sum("COLLSCAN" in plan.stages for plan in plans)
    return [
        Figure("commands explained", [len(plans)]),
        Check("collection scans", [scans], at_most=0),
        Check("unfiltered page, index keys examined per event", ratios, at_most=MAX_KEYS_PER_EVENT),
    ]


async def _sent(town: Town, recorder: CommandRecorder, criteria: Criteria) -> list[Plan]:
    """Return the plans of a search's first page and of the one after it."""
    recorder.commands.clear()
    recorder.on = True
    page = await town.search(criteria)
    if page.has_more:
        await town.search(criteria, page.position)
    recorder.on = False
    return [one for sent in recorder.commands for one in await explained(town.database, sent)]


async def _answers(town: Town) -> list[Figure]:
    rows = corpus.table("queries.tsv")
    right = [await corpus.first_hit_fits(town.events, row, town.now) for row in rows]
    near = [await _near_is_right(town, here) for here in _somewhere(NEAR_QUERIES)]
    return [
        Check(
            f"share of {len(rows)} queries with the expected top result",
            [_share(right)],
            at_least=MIN_RELEVANCE,
        ),
        Check(
            f"share of {len(near)} distance searches that match brute force",
            [_share(near)],
            at_least=1,
        ),
    ]


def _somewhere(count: int) -> list[tuple[float, float]]:
    dice = random.Random(7)  # noqa: S311 - not a secret
    return [(dice.uniform(36, 60), dice.uniform(-9, 25)) for _ in range(count)]


async def _near_is_right(town: Town, here: tuple[float, float]) -> bool:
    page = await town.search(Criteria(near=here))
    found = [event.id for event in page.items]
    return found == corpus.nearest(town.coming, here, PAGE.limit)


async def _waits(town: Town, env: Environment) -> list[Figure]:
    async with http_client.connections(env.port("events"), 1) as (line,):
        sides = {kind: partial(_turn, town, line, asked) for kind, asked in pairs(town.now).items()}
        found = await interleave.interleaved(sides)
    return [one for kind, turns in found.items() for one in _figures(kind, turns)]


async def _turn(town: Town, line: Connection, asked: Sequence[Pair]) -> dict[str, list[float]]:
    """Return the seconds of each page: of the search, of the same find, of the request."""
    waits: defaultdict[str, list[float]] = defaultdict(list)
    for pair in [*asked] * (SAMPLES // len(asked)):
        path = urllib.parse.quote(f"/search?limit={PAGE.limit}&{pair.path}", safe="/?&=,")
        request = http_client.request("GET", path, {})
        sides: dict[str, Ask] = {
            "search": partial(town.search, pair.criteria),
            "find": partial(town.find, pair),
            "request": partial(line.ask, request, 200),
        }
        for name, side in sides.items():
            started = time.perf_counter()
            await side()
            waits[name].append(time.perf_counter() - started)
    return dict(waits)


def _figures(kind: str, turns: Sequence[Mapping[str, Sequence[float]]]) -> list[Figure]:
    late = {
        name: [results.quantile(turn[name], LATE) * 1000 for turn in turns] for name in turns[0]
    }
    percent = f"p{LATE * 100:.0f}"
    return [
        Ratio(
            f"{kind}, page of 20, {percent}, search / driver query",
            results.ratios(late["search"], late["find"]),
            key=kind,
        ),
        Figure(
            f"{kind}, {percent}, HTTP request / driver query",
            results.ratios(late["request"], late["find"]),
        ),
        *(Figure(f"{kind}, {percent}, {name}", values, "ms") for name, values in late.items()),
        Figure(f"{kind}, search / driver query, median per query", _each(kind, turns)),
    ]


def _each(kind: str, turns: Sequence[Mapping[str, Sequence[float]]]) -> list[float]:
    """Return each query's ratio of medians: a late find of one must not hide a late search."""
    count = len(pairs(utc_now())[kind])

    def median(name: str, number: int) -> float:
        return statistics.median(one for turn in turns for one in turn[name][number::count])

    return [median("search", number) / median("find", number) for number in range(count)]


def _share(right: Sequence[bool]) -> float:
    return sum(right) / len(right)
