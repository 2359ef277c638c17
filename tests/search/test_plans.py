"""Every command that a search or a change of an event sends: by index, a page by few keys."""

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
from search.corpus import NOW, Stocked, realistic
from services.events.application.ports import Profile, TicketType
from services.events.domain.event import Status
from services.events.domain.search.criteria import Criteria, texts
from services.events.domain.search.facets import NAMES
from services.events.domain.times import stretch
from services.events.storage.events import INDEXES, PROFILES, MongoEvents
from services.events.storage.events_by_organizer import MongoUserEvents
from services.events.storage.search import buckets, term_pairs
from services.events.storage.search.term_index import TermIndex
from services.kit.http.paging import Window
from services.kit.storage.mongo import Mongo
from services.kit.storage.replica import MongoReplica

P = Status.PUBLISHED
C = Status.COMPLETED
X = Status.CANCELLED
D = Status.DRAFT
STATUSES = [frozenset(one) for one in ({P}, {P, C, X}, {C}, {C, X}, {X}, {P, X})]
EXPLORED = frozenset({P, C, X})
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
    "dear": {"price": (25.0, 60.0)},
    "dates": {"start": NOW.replace(tzinfo=None), "end": (NOW + timedelta(9)).replace(tzinfo=None)},
    "organization": {"organization_id": "organization-7"},
    "tonight": {"stretch": stretch("tonight", NOW.replace(tzinfo=None), "Europe/Rome")},
}
WORDS = ("notte", "rock bologna", "eletronica milano", "ro", "zzzz")


def searches() -> dict[str, Criteria]:
    found = {}
    for (name, order), statuses in product(ORDERS.items(), (STATUSES[0], EXPLORED)):
        for other, narrowed in [("", {}), *FILTERS.items()]:
            found[f"{name} {other} {len(statuses)}"] = Criteria(
                statuses=statuses, **{**order, **narrowed}
            )
        for text in WORDS:
            words = texts({"query": text})
            criteria = Criteria(statuses=statuses, texts=words, **order)
            found[f"{name} {text} {len(statuses)}"] = criteria
    for statuses, text in product(STATUSES[1:4], WORDS):
        for name, narrowed in [("", {}), *FILTERS.items()]:
            words = texts({"query": text})
            criteria = Criteria(statuses=statuses, texts=words, **narrowed)
            found[f"{text} {name} {sorted(statuses)}"] = criteria
    own = Criteria(statuses=None, organization_id="organization-7")
    return found | {"own": own, "own drafts": replace(own, statuses=frozenset({D}))}


def shape(value: Any) -> Any:
    """Return what a command looks like whatever its values."""
    if isinstance(value, dict):
        return tuple((name, shape(inner)) for name, inner in value.items() if name != "lsid")
    if isinstance(value, list):
        return frozenset(shape(inner) for inner in value)
    return type(value)


async def recorded(work: Callable[[], Awaitable[Any]]) -> list[dict[str, Any]]:
    """Return what a piece of work asks the database for."""
    RECORDER.commands.clear()
    RECORDER.on = True
    try:
        await work()
    finally:
        RECORDER.on = False
    assert RECORDER.commands
    return list(RECORDER.commands)


async def sent(database: Mongo, work: Callable[[], Awaitable[Any]]) -> list[Plan]:
    """Return the plans of what a piece of work asks the database for."""
    return [plan for one in await recorded(work) for plan in await explained(database, one)]


async def pages(stocked: Stocked, criteria: Criteria) -> None:
    """Read the first page, the one after it, and one by its offset."""
    first = await stocked.events.search(criteria, Window(20, 0), NOW)
    if first.has_more:
        await stocked.events.search(criteria, Window(20, 0), NOW, first.position)
        await stocked.events.search(criteria, Window(20, 30), NOW)


async def test_no_search_scans_the_collection(stocked: Stocked) -> None:
    shapes = {}
    for criteria in searches().values():
        for command in await recorded(partial(pages, stocked, criteria)):
            shapes[shape(command)] = command
    plans = [plan for one in shapes.values() for plan in await explained(stocked.database, one)]
    assert [plan.command for plan in plans if "COLLSCAN" in plan.stages] == []
    assert len(plans) > 200


async def test_no_facet_scans_the_collection(stocked: Stocked) -> None:
    for narrowed in FILTERS.values():
        criteria = Criteria(statuses=EXPLORED, texts=texts({"query": "rock"}), **narrowed)
        for work in (
            partial(stocked.events.facets, criteria, NAMES, NOW),
            partial(stocked.events.usual_zone, criteria, NOW),
            partial(stocked.events.cities, ["bologna, it", "cesena"], "club"),
        ):
            plans = await sent(stocked.database, work)
            assert not any("COLLSCAN" in plan.stages for plan in plans)


@pytest.mark.parametrize("statuses", STATUSES, ids=lambda one: "+".join(sorted(one)))
@pytest.mark.parametrize("order", PLAIN)
async def test_a_plain_page_looks_at_few_keys(
    stocked: Stocked, order: str, statuses: frozenset[Status]
) -> None:
    criteria = Criteria(statuses=statuses, **PLAIN[order])
    position = b""
    for _ in range(4):
        page = await stocked.events.search(criteria, Window(20, 0), NOW, position)
        again = partial(stocked.events.search, criteria, Window(20, 0), NOW, position)
        plans = await sent(stocked.database, again)
        returned = len(page.items) + page.has_more
        assert sum(plan.keys for plan in plans) <= MAX_KEYS * max(returned, 1), plans
        position = page.position
        if not page.has_more:
            break


@pytest.mark.parametrize("prices", [(10.0, 20.0), (200.0, 300.0), (26.0, 27.0), (90.0, inf)])
async def test_a_page_of_a_price_looks_at_few_keys_however_rare_it_is(
    stocked: Stocked, prices: tuple[float, float]
) -> None:
    criteria = Criteria(statuses=STATUSES[0], price=prices)
    search = partial(stocked.events.search, criteria, Window(20, 0), NOW)
    plans = await sent(stocked.database, search)
    assert sum(plan.keys for plan in plans) <= MAX_KEYS * 21, plans


async def test_typos_are_looked_for_without_reading_the_words_events_again(
    stocked: Stocked,
) -> None:
    async def keys(condition: Any) -> int:
        plans = await sent(stocked.database, lambda: rows.find(condition).to_list())
        return sum(plan.keys for plan in plans)

    rows = stocked.database["events"]
    index = TermIndex(stocked.database, rows)
    words = await index.reader(fresh=True).query_terms(texts({"query": "karaoke night"}))
    words[0].add_typo_match("karaoki", "t", 1)
    statistics = await index.statistics()
    assert await keys(buckets.matching_by_typos(words, statistics)) <= 1
    assert await keys(buckets.matching(words, 1, statistics)) > 1


@pytest.mark.parametrize("query", ["jazz cesena", "street food torino", "circolo aurora"])
async def test_several_words_read_the_events_that_have_two_of_them_not_all_of_the_rarest(
    stocked: Stocked, monkeypatch: pytest.MonkeyPatch, query: str
) -> None:
    async def keys() -> int:
        criteria = Criteria(statuses=EXPLORED, texts=texts({"query": query}))
        search = partial(stocked.events.search, criteria, Window(20, 0), NOW)
        return sum(plan.keys for plan in await sent(stocked.database, search))

    by_pairs = await keys()
    monkeypatch.setattr(term_pairs, "lookup", lambda *_: None)
    assert 2 * by_pairs < await keys()


async def test_a_page_through_a_scan_would_be_noticed(stocked: Stocked) -> None:
    """The negative control of the tests above."""
    rows = stocked.database["events"]
    plans = await sent(stocked.database, lambda: rows.find({"description": "x"}).to_list())
    assert "COLLSCAN" in plans[0].stages


@pytest.fixture
async def written(database: Mongo) -> MongoEvents:
    await database.ensure_indexes(INDEXES)
    events = MongoEvents(database)
    for night in realistic():
        await events.insert(night.event, night.popularity)
    return events


async def test_no_change_of_an_event_scans_a_collection(
    written: MongoEvents, database: Mongo
) -> None:
    night = realistic()[0]
    profiles = MongoReplica(database, PROFILES, Profile)
    user_events = MongoUserEvents(database)

    async def everything() -> None:
        await written.get(night.event.id)
        await written.insert(structs.replace(night.event, id="new", title="Brand new words"), 1.0)
        await written.save(structs.replace(night.event, title="Quite another title", version=2))
        await written.set_price("t1", TicketType(10.0, night.event.id), 1)
        await written.set_price("t1", TicketType(12.0), 2)
        await written.drop_price("t1")
        await written.set_popularities(await written.popularities([night.event.id]))
        await written.newest(10)
        await written.past(NOW, 10)
        await written.move(night.event.id, P, C)
        await user_events.open_ids("somebody", NOW)
        await user_events.ended_between("somebody", NOW - timedelta(days=1), NOW)
        assert [event async for event in user_events.created_by("somebody")]
        assert not [event async for event in user_events.collaborated_by("nobody")]
        await user_events.remove_collaborator("somebody")
        await user_events.clear_creator("somebody")
        await written.remove("new")
        await written.index_maintenance.prepare()
        await written.index_maintenance.run_once()
        await profiles.put("o", Profile("organization", "O"), 1)
        await profiles.get_many(["o"])
        await profiles.get("o")
        await profiles.delete("o")

    plans = await sent(database, everything)
    assert [plan.command for plan in plans if "COLLSCAN" in plan.stages] == []


async def test_whose_night_is_on_is_found_though_it_counts_as_completed(
    written: MongoEvents, database: Mongo
) -> None:
    began = {"on": timedelta(hours=1), "over": timedelta(days=2), "ahead": -timedelta(hours=1)}
    for name, ago in began.items():
        facts = {"id": name, "creator_id": "club", "status": P if name == "ahead" else C}
        date = (NOW - ago).replace(tzinfo=None)
        event = structs.replace(realistic()[0].event, date=date, end_date=None, **facts)
        await written.insert(event, 1.0)
    found = await MongoUserEvents(database).open_ids("club", NOW)
    assert sorted(found) == ["ahead", "on"]
    for days, expected in ((3, ["over"]), (0.1, [])):
        ended = await MongoUserEvents(database).ended_between("club", NOW - timedelta(days), NOW)
        assert [event.id for event in ended] == expected
