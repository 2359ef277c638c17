"""Checks with `explain` that event searches and writes use indexes and examine few keys."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import replace
from datetime import timedelta
from functools import partial
from itertools import product
from math import inf
from typing import Any

import pymongo.monitoring
import pytest
from msgspec import structs

from benchmarks.measuring.explain_plans import CommandRecorder, Plan, explained
from search.corpus import NOW, SearchCorpus, handwritten_events
from services.events.application.models import Profile, TicketType
from services.events.domain.event import Status
from services.events.domain.search.criteria import Criteria, texts
from services.events.domain.search.facets import NAMES
from services.events.domain.times import time_range
from services.events.domain.visibility import UNRESTRICTED
from services.events.storage.events import INDEXES, PROFILES, MongoEvents
from services.events.storage.events_by_organizer import MongoUserEvents
from services.events.storage.search import buckets, term_pairs
from services.events.storage.search.term_index import TermIndex
from services.kit.http.paging import Window
from services.kit.storage.mongo import Mongo
from services.kit.storage.replica import MongoReplica

PUBLISHED = Status.PUBLISHED
COMPLETED = Status.COMPLETED
CANCELLED = Status.CANCELLED
DRAFT = Status.DRAFT
STATUSES = [
    frozenset(group)
    for group in (
        {PUBLISHED},
        {PUBLISHED, COMPLETED, CANCELLED},
        {COMPLETED},
        {COMPLETED, CANCELLED},
        {CANCELLED},
        {PUBLISHED, CANCELLED},
    )
]
PUBLIC_STATUSES = frozenset({PUBLISHED, COMPLETED, CANCELLED})
MAX_KEYS = 3
RECORDER = CommandRecorder()
pymongo.monitoring.register(RECORDER)

PLAIN: dict[str, dict[str, Any]] = {
    "date": {},
    "date, latest first": {"descending": True},
    "instant": {"sort_by": "instant", "descending": True},
    "title": {"sort_by": "title"},
    "price": {"sort_by": "price"},
    "price, highest first": {"sort_by": "price", "descending": True},
    "upcoming": {"other": "upcoming"},
    "recently added": {"other": "recently_added"},
    "popular": {"other": "popular"},
}
ORDERS = {
    **PLAIN,
    "feed": {"other": "feed"},
    "near": {"near": (44.14, 12.24)},
    "near, by title": {"near": (45.46, 9.19), "sort_by": "title", "descending": True},
}
FILTERS: dict[str, dict[str, Any]] = {
    "tags": {"tags": ("Rock", "Pop", "Halloween")},
    "cities": {"cities": ("bologna", "cesena")},
    "cheap": {"price": (0.0, 12.0)},
    "expensive": {"price": (25.0, 60.0)},
    "dates": {"start": NOW.replace(tzinfo=None), "end": (NOW + timedelta(9)).replace(tzinfo=None)},
    "organization": {"organization_id": "organization-7"},
    "tonight": {"time_range": time_range("tonight", NOW.replace(tzinfo=None), "Europe/Rome")},
}
WORDS = ("notte", "rock bologna", "eletronica milano", "ro", "zzzz")


def searches() -> dict[str, Criteria]:
    cases = {}
    for (name, order), statuses in product(ORDERS.items(), (STATUSES[0], PUBLIC_STATUSES)):
        for other, narrowed in [("", {}), *FILTERS.items()]:
            cases[f"{name} {other} {len(statuses)}"] = Criteria(
                statuses=statuses, **{**order, **narrowed}
            )
        for text in WORDS:
            words = texts({"query": text})
            criteria = Criteria(statuses=statuses, texts=words, **order)
            cases[f"{name} {text} {len(statuses)}"] = criteria
    for statuses, text in product(STATUSES[1:4], WORDS):
        for name, narrowed in [("", {}), *FILTERS.items()]:
            words = texts({"query": text})
            criteria = Criteria(statuses=statuses, texts=words, **narrowed)
            cases[f"{text} {name} {sorted(statuses)}"] = criteria
    own = Criteria(statuses=None, organization_id="organization-7")
    return cases | {"own": own, "own drafts": replace(own, statuses=frozenset({DRAFT}))}


def shape(value: Any) -> Any:
    """Return the structure of a MongoDB command, with values replaced by their types."""
    if isinstance(value, dict):
        return tuple((name, shape(inner)) for name, inner in value.items() if name != "lsid")
    if isinstance(value, list):
        return frozenset(shape(inner) for inner in value)
    return type(value)


async def record_commands(work: Callable[[], Awaitable[Any]]) -> list[dict[str, Any]]:
    """Run `work` and return the MongoDB commands that it sent."""
    RECORDER.commands.clear()
    RECORDER.on = True
    try:
        await work()
    finally:
        RECORDER.on = False
    assert RECORDER.commands
    return list(RECORDER.commands)


async def query_plans(database: Mongo, work: Callable[[], Awaitable[Any]]) -> list[Plan]:
    """Run `work` and return the query plans of its MongoDB commands."""
    return [
        plan for query in await record_commands(work) for plan in await explained(database, query)
    ]


async def pages(corpus: SearchCorpus, criteria: Criteria) -> None:
    """Read a search's first page, its second page by cursor, and another page by offset."""
    first = await corpus.events.search(criteria, Window(20, 0), NOW)
    if first.has_more:
        await corpus.events.search(criteria, Window(20, 0), NOW, first.position)
        await corpus.events.search(criteria, Window(20, 30), NOW)


async def test_no_search_scans_the_collection(corpus: SearchCorpus) -> None:
    shapes = {}
    for criteria in searches().values():
        for command in await record_commands(partial(pages, corpus, criteria)):
            shapes[shape(command)] = command
    plans = [plan for query in shapes.values() for plan in await explained(corpus.database, query)]
    assert [plan.command for plan in plans if "COLLSCAN" in plan.stages] == []
    assert len(plans) > 200


async def test_no_facet_scans_the_collection(corpus: SearchCorpus) -> None:
    for narrowed in FILTERS.values():
        criteria = Criteria(statuses=PUBLIC_STATUSES, texts=texts({"query": "rock"}), **narrowed)
        for work in (
            partial(corpus.events.facets, criteria, NAMES, NOW),
            partial(corpus.events.most_common_zone, criteria, NOW),
            partial(corpus.events.cities, ["bologna, it", "cesena"], "club"),
        ):
            plans = await query_plans(corpus.database, work)
            assert not any("COLLSCAN" in plan.stages for plan in plans)


@pytest.mark.parametrize("statuses", STATUSES, ids=lambda group: "+".join(sorted(group)))
@pytest.mark.parametrize("order", PLAIN)
async def test_unfiltered_page_examines_few_index_keys(
    corpus: SearchCorpus, order: str, statuses: frozenset[Status]
) -> None:
    criteria = Criteria(statuses=statuses, **PLAIN[order])
    position = b""
    for _ in range(4):
        page = await corpus.events.search(criteria, Window(20, 0), NOW, position)
        again = partial(corpus.events.search, criteria, Window(20, 0), NOW, position)
        plans = await query_plans(corpus.database, again)
        returned = len(page.items) + page.has_more
        assert sum(plan.keys for plan in plans) <= MAX_KEYS * max(returned, 1), plans
        position = page.position
        if not page.has_more:
            break


@pytest.mark.parametrize("prices", [(10.0, 20.0), (200.0, 300.0), (26.0, 27.0), (90.0, inf)])
async def test_price_filter_examines_few_index_keys_even_for_rare_prices(
    corpus: SearchCorpus, prices: tuple[float, float]
) -> None:
    criteria = Criteria(statuses=STATUSES[0], price=prices)
    search = partial(corpus.events.search, criteria, Window(20, 0), NOW)
    plans = await query_plans(corpus.database, search)
    assert sum(plan.keys for plan in plans) <= MAX_KEYS * 21, plans


async def test_distance_search_reads_places_and_events_once(corpus: SearchCorpus) -> None:
    search = partial(corpus.events.search, Criteria(near=(45.46, 9.19)), Window(10, 0), NOW)
    assert len(await record_commands(search)) == 2


async def test_concurrent_event_reads_share_one_query(corpus: SearchCorpus) -> None:
    first_id, second_id = (sample.event.id for sample in corpus.samples[:2])

    async def read() -> None:
        event_ids = (second_id, "unknown", first_id, second_id)
        events = await asyncio.gather(*map(corpus.events.get, event_ids))
        assert [event and event.id for event in events] == [second_id, None, first_id, second_id]

    assert len(await record_commands(read)) == 1


async def test_typo_stage_does_not_rescan_exact_matches(
    corpus: SearchCorpus,
) -> None:
    async def keys(condition: Any) -> int:
        plans = await query_plans(corpus.database, lambda: rows.find(condition).to_list())
        return sum(plan.keys for plan in plans)

    rows = corpus.database["events"]
    index = TermIndex(corpus.database, rows)
    words = await index.reader(fresh=True).query_terms(texts({"query": "karaoke night"}))
    words[0].add_typo_match("karaoki", "t", 1)
    statistics = await index.statistics()
    assert await keys(buckets.matching_by_typos(words, statistics)) <= 1
    assert await keys(buckets.matching(words, 1, statistics)) > 1


@pytest.mark.parametrize("query", ["jazz cesena", "street food torino", "circolo albarina"])
async def test_pair_index_halves_keys_examined_for_multi_word_query(
    corpus: SearchCorpus, monkeypatch: pytest.MonkeyPatch, query: str
) -> None:
    async def keys() -> int:
        criteria = Criteria(statuses=PUBLIC_STATUSES, texts=texts({"query": query}))
        search = partial(corpus.events.search, criteria, Window(20, 0), NOW)
        return sum(plan.keys for plan in await query_plans(corpus.database, search))

    by_pairs = await keys()
    monkeypatch.setattr(term_pairs, "lookup", lambda *_: None)
    assert 2 * by_pairs < await keys()


async def test_unindexed_query_is_detected_as_collection_scan(corpus: SearchCorpus) -> None:
    """Negative control: the query plan checks must be able to detect a collection scan."""
    rows = corpus.database["events"]
    plans = await query_plans(corpus.database, lambda: rows.find({"description": "x"}).to_list())
    assert "COLLSCAN" in plans[0].stages


@pytest.fixture
async def repository(database: Mongo) -> MongoEvents:
    await database.ensure_indexes(INDEXES)
    events = MongoEvents(database)
    for sample in handwritten_events():
        await events.insert(sample.event, sample.popularity)
    return events


async def test_event_writes_cause_no_collection_scan(
    repository: MongoEvents, database: Mongo
) -> None:
    sample = handwritten_events()[0]
    profiles = MongoReplica(database, PROFILES, Profile)
    user_events = MongoUserEvents(database)

    async def everything() -> None:
        await repository.get(sample.event.id)
        await repository.insert(
            structs.replace(sample.event, id="new", title="Brand new words"), 1.0
        )
        await repository.save(structs.replace(sample.event, title="Quite another title", version=2))
        await repository.set_price("t1", TicketType(10.0, sample.event.id), 1)
        await repository.set_price("t1", TicketType(12.0), 2)
        await repository.drop_price("t1")
        await repository.by_slug_code("k7qm4x2p")
        await repository.set_creator_name("organizer", "Old Name")
        await repository.set_creator_name("organizer", None)
        await repository.set_popularities(await repository.popularities([sample.event.id]))
        await repository.list_published(10, UNRESTRICTED)
        await repository.due_for_completion(NOW, 10)
        await repository.change_status(sample.event.id, PUBLISHED, COMPLETED)
        await user_events.open_ids("organizer", NOW)
        await user_events.ended_between("organizer", NOW - timedelta(days=1), NOW)
        assert [event async for event in user_events.created_by("organizer")]
        assert not [event async for event in user_events.collaborated_by("nobody")]
        await user_events.remove_collaborator("organizer")
        await user_events.clear_creator("organizer")
        await repository.remove("new")
        await repository.index_maintenance.prepare()
        await repository.index_maintenance.run_once()
        await profiles.put("o", Profile("organization", "O"), 1)
        await profiles.get_many(["o"])
        await profiles.get("o")
        await profiles.delete("o")

    plans = await query_plans(database, everything)
    assert [plan.command for plan in plans if "COLLSCAN" in plan.stages] == []


async def test_open_ids_include_ongoing_event_with_completed_status(
    repository: MongoEvents, database: Mongo
) -> None:
    started_ago = {
        "on": timedelta(hours=1),
        "over": timedelta(days=2),
        "ahead": -timedelta(hours=1),
    }
    for name, ago in started_ago.items():
        fields = {
            "id": name,
            "creator_id": "club",
            "status": PUBLISHED if name == "ahead" else COMPLETED,
        }
        date = (NOW - ago).replace(tzinfo=None)
        event = structs.replace(handwritten_events()[0].event, date=date, end_date=None, **fields)
        await repository.insert(event, 1.0)
    open_ids = await MongoUserEvents(database).open_ids("club", NOW)
    assert sorted(open_ids) == ["ahead", "on"]
    for days, expected in ((3, ["over"]), (0.1, [])):
        ended = await MongoUserEvents(database).ended_between("club", NOW - timedelta(days), NOW)
        assert [event.id for event in ended] == expected
