"""Tests that the first screens read few events, and that expensive searches are limited."""

from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import replace
from datetime import timedelta
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from msgspec import structs
from pymongo.errors import ExecutionTimeout

from benchmarks.measuring.explain_plans import Plan
from in_process.backend import Backend
from search.corpus import NOW, SearchCorpus, handwritten_events
from search.test_query_plans import MAX_KEYS, query_plans, searches
from services.events.application.search import SearchEvents
from services.events.domain.event import Status
from services.events.domain.search import cost
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import PRICE_BANDS, band_text
from services.events.domain.times import time_range
from services.events.storage import events as storage
from services.events.storage.search import facets
from services.kit.http.paging import Window
from services.kit.runtime.bulkhead import Bulkhead
from services.kit.storage.mongo import Mongo

ROOT = Path(__file__).parents[2]
PAGE = Window(20, 0)
STARTED = frozenset({Status.PUBLISHED, Status.COMPLETED})


def keys(plans: list[Plan]) -> int:
    return sum(plan.keys for plan in plans)


async def test_zone_lookup_reads_only_a_sample_if_no_event_has_a_zone(corpus: SearchCorpus) -> None:
    lookup = partial(corpus.events.most_common_zone, Criteria(statuses=STARTED), NOW)
    assert await lookup() is None
    assert keys(await query_plans(corpus.database, lookup)) <= 3 * storage.ZONE_SAMPLE_SIZE


@pytest.mark.parametrize("when", ["now", "tonight", "weekend"])
async def test_period_fetches_no_event_that_has_ended(corpus: SearchCorpus, when: str) -> None:
    period = time_range(when, NOW.replace(tzinfo=None), "UTC")
    search = partial(corpus.events.search, Criteria(statuses=STARTED, time_range=period), PAGE, NOW)
    page = await search()
    plans = await query_plans(corpus.database, search)
    assert sum(plan.documents for plan in plans) <= len(page.items) + 2


@pytest.mark.parametrize("descending", [False, True])
async def test_cursor_of_period_returns_each_event_once(
    database: Mongo, *, descending: bool
) -> None:
    await database.ensure_indexes(storage.INDEXES)
    events = storage.MongoEvents(database)
    tonight = time_range("tonight", NOW.replace(tzinfo=None), "UTC")
    # The IDs are in the opposite order of the ends, and two events share their start and end.
    hours = {"d": (1, 2), "b": (1, 3), "c": (1, 3), "a": (1, 4), "e": (2, 3)}
    for event_id, offsets in hours.items():
        start, end = (tonight.start + timedelta(hours=offset) for offset in offsets)
        fields = {"id": event_id, "status": Status.PUBLISHED, "date": start, "end_date": end}
        await events.insert(structs.replace(handwritten_events()[0].event, **fields), 1.0)
    criteria = Criteria(statuses=STARTED, time_range=tonight, descending=descending)
    event_ids = []
    position = None
    for _ in hours:
        page = await events.search(criteria, Window(1, 0), NOW, position)
        event_ids += [event.id for event in page.items]
        position = page.position
    assert event_ids == list(reversed(hours) if descending else hours)
    assert not page.has_more


async def test_only_facets_above_the_limit_are_marked_as_sampled(
    corpus: SearchCorpus, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(facets, "MAX_COUNTED", 100)
    count = partial(corpus.events.facets, Criteria(cities=("cesena",)), ("tags", "cities"), NOW)
    counted = await count()
    assert counted.exact
    assert counted.sampled == ["cities"]
    assert keys(await query_plans(corpus.database, count)) <= MAX_KEYS * 100


async def test_search_that_counts_as_cheap_reads_about_one_page(corpus: SearchCorpus) -> None:
    cheap_count = 0
    for name, criteria in searches().items():
        # The use case resolves these parameters after it has classified the search.
        requested = replace(
            criteria,
            city_lists=(criteria.cities,) if criteria.cities else (),
            when="tonight" if criteria.time_range else None,
        )
        if cost.is_cheap(requested, 0):
            cheap_count += 1
            search = partial(corpus.events.search, criteria, PAGE, NOW)
            assert keys(await query_plans(corpus.database, search)) <= 2 * MAX_KEYS * 21, name
    assert cheap_count > 20


@asynccontextmanager
async def exhausted(limit: Bulkhead, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[None]:
    """Take both slots of a bulkhead, and let no caller wait."""
    async with AsyncExitStack() as slots:
        for _ in range(2):
            await slots.enter_async_context(limit.slot())
        monkeypatch.setattr(limit, "_wait_seconds", 0)
        yield


@pytest.fixture(scope="module")
async def own_events(events_api: Backend) -> dict[str, str]:
    organizer = await events_api.register("organization")
    await events_api.create_event(organizer)
    return {"organizationId": organizer.id}


async def get_page(events_api: Backend, **query: str) -> dict[str, Any]:
    response = await events_api.events("GET", "/search", params=query)
    page: dict[str, Any] = response.raise_for_status().json()
    return page


async def test_search_under_load_returns_results_without_counts_or_suggestion(
    events_api: Backend, own_events: dict[str, str], monkeypatch: pytest.MonkeyPatch
) -> None:
    search: SearchEvents = events_api.dependency("events", "search")
    counted = await get_page(events_api, **own_events, facets="tags")
    assert "didYouMean" in await get_page(events_api, **own_events, tags="Halloween")
    async with exhausted(search.optional_reads, monkeypatch):
        page = await get_page(events_api, **own_events, facets="tags")
        assert "didYouMean" not in await get_page(events_api, **own_events, tags="Halloween")
    assert page["items"] == counted["items"] != []
    assert counted.keys() - page.keys() == {"total", "totalIsExact", "facets"}


async def test_page_whose_counts_time_out_has_results_and_expires_within_a_second(
    events_api: Backend, own_events: dict[str, str], monkeypatch: pytest.MonkeyPatch
) -> None:
    async def time_out(*_: object) -> None:
        raise ExecutionTimeout("operation exceeded time limit", 50)

    search: SearchEvents = events_api.dependency("events", "search")
    monkeypatch.setattr(search.events, "facets", time_out)
    criteria = Criteria(organization_id=own_events["organizationId"])
    result = await search.search(None, criteria, PAGE, facets=("tags",))
    assert result.page.items
    assert result.facets is None
    assert result.changes_at
    assert result.changes_at <= search.clock().replace(tzinfo=None) + timedelta(seconds=1)


async def test_exhausted_limit_rejects_expensive_reads_but_not_cheap_ones(
    events_api: Backend, monkeypatch: pytest.MonkeyPatch
) -> None:
    member = await events_api.register()
    search: SearchEvents = events_api.dependency("events", "search")
    expensive = ["query=notte", "near=44,12", "offset=5000", "sortBy=title&tags=Rock"]
    cheap = ["when=tonight&cities=Roma", "other=popular", "price=5,20&facets=tags"]
    async with exhausted(search.expensive_reads, monkeypatch):
        for path in (*(f"/search?{query}" for query in expensive), "/", "/sitemap", "/feed"):
            response = await events_api.events("GET", path, headers=member.auth)
            assert response.status_code == 429, path
        for query in cheap:
            assert (await events_api.events("GET", f"/search?{query}")).status_code == 200, query


async def test_obsolete_indexes_are_dropped_and_a_second_start_changes_nothing(
    database: Mongo,
) -> None:
    rows = database[storage.COLLECTION]
    await database.ensure_indexes(storage.INDEXES)
    needed = await rows.index_information()
    await rows.create_index(["creatorId", "status"])
    await rows.create_index("collaboratorIds")
    for _ in range(2):
        await database.drop_indexes(storage.COLLECTION, storage.OBSOLETE_INDEXES)
        assert await rows.index_information() == needed


def test_web_app_has_the_price_bands_of_the_facet() -> None:
    bands = ", ".join(f'"{band_text(band)}"' for band in PRICE_BANDS)
    assert f"[{bands}]" in (ROOT / "web/src/events/explore/filterOptions.ts").read_text()
