"""Latency of a feed page among 100,000 events, relative to a raw driver query for 20 events.

The member follows 500 organizations and likes 1,000 events. Reading a stored feed and rebuilding
the feed are measured separately.
"""

import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial
from itertools import islice
from typing import Any, Final

from benchmarks.data.bulk_load import fill
from benchmarks.data.corpus import Corpus, Night
from benchmarks.measuring import interleave, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.raw_driver import raw_driver
from benchmarks.measuring.results import Figure, Ratio
from services.contracts.roles import MEMBER
from services.events.application.feed import FeedUseCases
from services.events.application.ports import Privacy, Profile, Tie, TieKind
from services.events.storage.events import PROFILES, MongoEvents
from services.events.storage.feeds import FEED_INDEXES, FEEDS, MongoFeeds
from services.events.storage.search.index_scan import DERIVED
from services.events.storage.tastes import MUTED, TASTE_INDEXES, TIES, MongoTastes
from services.kit.http.cursors import Cursors
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo
from services.kit.storage.replica import MongoReplica

EVENTS = 100_000
FOLLOWS = 500
LIKES = 1_000
PAGE: Final = 20
SAMPLES: Final = 60
USER: Final = "a-member"
CALLER: Final = Identity("s", USER, frozenset({MEMBER}), "web", 0.0)

Ask = Callable[[], Awaitable[Any]]


async def measure(env: Environment) -> list[Figure]:
    """Return how long pages of a feed take, and making one."""
    database = Mongo(env.url("events", "MONGO_URL"), service="bench")
    nights = list(Corpus(utc_now().replace(tzinfo=None)).nights(EVENTS))
    try:
        await fill(database, nights)
        await _tie(database, nights)
        feed = FeedUseCases(
            MongoEvents(database),
            MongoFeeds(database),
            MongoTastes(database),
            MongoReplica(database, PROFILES, Profile),
            MongoReplica(database, "privacy", Privacy),
            Cursors(lambda: "secret"),
        )
        sides = {name: partial(_turn, ask) for name, ask in _asked(database, feed).items()}
        return _figures(await interleave.interleaved(sides))
    finally:
        for name in (FEEDS, TIES, MUTED):
            await database[name].drop()
        await fill(database, [])
        await database.close()


async def _tie(database: Mongo, nights: Sequence[Night]) -> None:
    """Have the member follow who makes events, and like every hundredth."""
    await database.ensure_indexes({**FEED_INDEXES, **TASTE_INDEXES})
    tastes = MongoTastes(database)
    makers = dict.fromkeys(night.event.creator_id for night in nights)
    for maker in islice(makers, FOLLOWS):
        await tastes.put(Tie(TieKind.FOLLOW, USER, maker), 1)
    for night in nights[:: EVENTS // LIKES]:
        event = night.event
        await tastes.put(Tie(TieKind.LIKE, USER, event.id, None, event.tags), 1)


def _asked(database: Mongo, feed: FeedUseCases) -> dict[str, Ask]:
    rows = database["events"]

    async def find() -> Any:
        coming = {"status": "PUBLISHED", "date": {"$gt": utc_now()}}
        found = rows.find(coming, DERIVED).sort({"date": 1, "_id": 1})
        with raw_driver():
            return await found.limit(PAGE + 1).to_list()

    async def page() -> Any:
        return await feed.page(CALLER, PAGE, here=None, cursor=None)

    async def made() -> Any:
        await feed.feeds.outdate(USER)
        return await page()

    return {"driver query": find, "stored feed": page, "rebuilt feed": made}


async def _turn(ask: Ask) -> float:
    """Return the median latency in milliseconds. Higher percentiles vary too much for a guard."""
    waits = []
    await ask()
    for _ in range(SAMPLES):
        started = time.perf_counter()
        await ask()
        waits.append((time.perf_counter() - started) * 1000)
    return results.quantile(waits, 0.5)


def _figures(found: Mapping[str, Sequence[float]]) -> list[Figure]:
    stored = results.ratios(found["stored feed"], found["driver query"])
    rebuilt = results.ratios(found["rebuilt feed"], found["driver query"])
    return [
        Ratio("page of 20, p50, stored feed / driver query", stored, key="stored"),
        Ratio("page of 20, p50, rebuilt feed / driver query", rebuilt, key="rebuilt"),
        *(Figure(f"page of 20, p50, {name}", values, "ms") for name, values in found.items()),
    ]
