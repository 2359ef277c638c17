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
from benchmarks.data.corpus import Corpus, GeneratedEvent
from benchmarks.measuring import interleave, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.results import Figure, Ratio
from services.contracts.roles import MEMBER
from services.events.application.feed import FeedUseCases
from services.events.application.models import Privacy, Profile, Relation, RelationKind
from services.events.storage.events import PRIVACY_SETTINGS, PROFILES, MongoEvents
from services.events.storage.feeds import FEED_INDEXES, FEEDS, MongoFeeds
from services.events.storage.search.index_scan import EVENT_PROJECTION
from services.events.storage.user_relations import (
    MUTED,
    RELATION_INDEXES,
    RELATIONS,
    MongoUserRelations,
)
from services.kit.http.cursors import Cursors
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo
from services.kit.storage.replica import MongoReplica
from services.kit.storage.restrictions import MongoRestrictions

EVENTS = 100_000
FOLLOWS = 500
LIKES = 1_000
PAGE: Final = 20
SAMPLES: Final = 60
USER: Final = "a-member"
CALLER: Final = Identity("s", USER, frozenset({MEMBER}), "web", 0.0)

Operation = Callable[[], Awaitable[Any]]


async def measure(env: Environment) -> list[Figure]:
    """Measure the latency of a feed page, with and without rebuilding the feed."""
    database = Mongo(env.setting("events", "MONGO_URL"), service="bench")
    events = list(Corpus(utc_now().replace(tzinfo=None)).events(EVENTS))
    try:
        await fill(database, events)
        await _store_relations(database, events)
        feed = FeedUseCases(
            events=MongoEvents(database),
            feeds=MongoFeeds(database),
            relations=MongoUserRelations(database),
            profiles=MongoReplica(database, PROFILES, Profile),
            privacy=MongoReplica(database, PRIVACY_SETTINGS, Privacy),
            cursors=Cursors(lambda: "secret"),
            restrictions=MongoRestrictions(database),
        )
        await feed.profiles.put(USER, Profile(MEMBER, "Member"), 1)
        variants = {
            name: partial(_median_latency, operation)
            for name, operation in _operations(database, feed).items()
        }
        return _figures(await interleave.interleaved(variants))
    finally:
        for name in (FEEDS, RELATIONS, MUTED):
            await database[name].drop()
        await fill(database, [])
        await database.close()


async def _store_relations(database: Mongo, events: Sequence[GeneratedEvent]) -> None:
    """Store the member's follows of event creators and a like of every hundredth event."""
    await database.ensure_indexes({**FEED_INDEXES, **RELATION_INDEXES})
    relations = MongoUserRelations(database)
    creator_ids = dict.fromkeys(generated.event.creator_id for generated in events)
    for creator_id in islice(creator_ids, FOLLOWS):
        await relations.put(Relation(RelationKind.FOLLOW, USER, creator_id), 1)
    for generated in events[:: EVENTS // LIKES]:
        event = generated.event
        await relations.put(Relation(RelationKind.LIKE, USER, event.id, None, event.tags), 1)


def _operations(database: Mongo, feed: FeedUseCases) -> dict[str, Operation]:
    rows = database["events"]

    async def find() -> Any:
        upcoming = {"status": "PUBLISHED", "date": {"$gt": utc_now()}}
        cursor = rows.find(upcoming, EVENT_PROJECTION).sort({"date": 1, "_id": 1})
        return await cursor.limit(PAGE + 1).to_list()

    async def page() -> Any:
        return await feed.page(CALLER, PAGE, origin=None, cursor=None)

    async def rebuild_and_read() -> Any:
        await feed.feeds.invalidate(USER)
        return await page()

    return {"driver query": find, "stored feed": page, "rebuilt feed": rebuild_and_read}


async def _median_latency(operation: Operation) -> float:
    """Return the median latency in milliseconds. Higher percentiles vary too much for a guard."""
    latencies = []
    await operation()
    for _ in range(SAMPLES):
        started = time.perf_counter()
        await operation()
        latencies.append((time.perf_counter() - started) * 1000)
    return results.quantile(latencies, 0.5)


def _figures(latencies: Mapping[str, Sequence[float]]) -> list[Figure]:
    stored = results.ratios(latencies["stored feed"], latencies["driver query"])
    rebuilt = results.ratios(latencies["rebuilt feed"], latencies["driver query"])
    return [
        Ratio("page of 20, p50, stored feed / driver query", stored, key="stored"),
        Ratio("page of 20, p50, rebuilt feed / driver query", rebuilt, key="rebuilt"),
        *(Figure(f"page of 20, p50, {name}", values, "ms") for name, values in latencies.items()),
    ]
