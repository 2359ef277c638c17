"""Counting and reporting the views of event pages."""

import asyncio
from dataclasses import replace
from datetime import UTC, date, datetime, timedelta

import pytest

from client import random_ip_header
from in_process.backend import Backend
from interactions.seeding import seed_event
from interactions.test_storage import as_caller, build_stores
from services.contracts.errors import ForbiddenError, NotFoundError
from services.interactions.app import build_use_cases
from services.interactions.application.page_views import MAX_VISITORS_PER_ADDRESS, PageViewUseCases
from services.interactions.domain import Event
from services.interactions.storage.page_views import COUNTS, KEYS, VISITS
from services.kit.storage.mongo import Mongo

NOW = datetime(2099, 5, 1, 20, tzinfo=UTC)
ADDRESS = "203.0.113.7"
CLUB = as_caller("club")


@pytest.fixture
async def page_views(database: Mongo) -> PageViewUseCases:
    stores = build_stores(database)
    for event_id, status in {"party": "PUBLISHED", "gig": "PUBLISHED", "draft": "DRAFT"}.items():
        event = Event(creator_id="club", collaborator_ids=("band",), status=status)
        await stores.events.put(event_id, event, 1)
    return build_use_cases(stores, lambda: NOW).page_views


async def test_visitor_is_counted_once_per_event_and_day(page_views: PageViewUseCases) -> None:
    await asyncio.gather(*(page_views.record(None, "party", ADDRESS, "") for _ in range(5)))
    await page_views.record(None, "gig", ADDRESS, "")
    next_day = replace(page_views, clock=lambda: NOW + timedelta(days=1))
    await next_day.record(None, "party", ADDRESS, "")
    assert await page_views.by_event(CLUB, "club", ["party"]) == {"party": 2}
    assert await page_views.by_day(CLUB, "club", NOW.date(), NOW.date()) == {"2099-05-01": 2}


async def test_forged_user_agents_add_a_limited_number_of_views(
    page_views: PageViewUseCases,
) -> None:
    for number in range(MAX_VISITORS_PER_ADDRESS + 1):
        await page_views.record(None, "party", ADDRESS, f"Browser/{number}")
    counts = await page_views.by_event(CLUB, "club", ["party"])
    assert 1 < counts["party"] <= MAX_VISITORS_PER_ADDRESS


async def test_organizers_drafts_and_unknown_events_store_nothing(
    page_views: PageViewUseCases, database: Mongo
) -> None:
    for organizer_id in ("club", "band"):
        await page_views.record(as_caller(organizer_id), "party", ADDRESS, "")
    for event_id in ("draft", "unknown"):
        with pytest.raises(NotFoundError):
            await page_views.record(None, event_id, ADDRESS, "")
    assert await database[VISITS].count_documents({}) == 0
    assert await database[COUNTS].count_documents({}) == 0


async def test_view_stores_no_identity_and_leaves_cached_event_unchanged(
    page_views: PageViewUseCases, database: Mongo
) -> None:
    events = await database["events"].find().to_list()
    await page_views.record(as_caller("annabel"), "party", ADDRESS, "Firefox")
    rows = {name: await database[name].find().to_list() for name in (COUNTS, KEYS, VISITS)}
    assert not any(text in str(rows) for text in ("annabel", ADDRESS, "Firefox"))
    assert {row["expiresAt"].date() for row in rows[KEYS] + rows[VISITS]} == {date(2099, 5, 2)}
    assert await database["events"].find().to_list() == events


async def test_views_are_hidden_from_other_organizations(page_views: PageViewUseCases) -> None:
    await page_views.record(None, "party", ADDRESS, "")
    band = as_caller("band")
    assert await page_views.by_event(band, "band", ["party"]) == {}
    assert await page_views.by_day(band, "band", date.min, date.max) == {}
    with pytest.raises(ForbiddenError):
        await page_views.by_event(band, "club", ["party"])
    with pytest.raises(ForbiddenError):
        await page_views.by_day(band, "club", date.min, date.max)


async def test_deleting_event_deletes_its_views(
    page_views: PageViewUseCases, database: Mongo
) -> None:
    for event_id in ("party", "gig"):
        await page_views.record(None, event_id, ADDRESS, "")
    user_data = build_use_cases(build_stores(database)).user_data
    await database.transaction(lambda: user_data.erase_event("party"))
    assert await database[COUNTS].distinct("eventId") == ["gig"]


async def test_anonymous_requests_are_counted_without_cookies(backend: Backend) -> None:
    club = await backend.register("organization")
    event_id = await seed_event(backend, club, status="PUBLISHED")
    for headers in (random_ip_header(), random_ip_header(), club.auth):
        response = await backend.interactions("POST", f"/events/{event_id}/views", headers=headers)
        assert response.status_code == 204
        assert not response.cookies
    path = f"/organizations/{club.id}/views/events?eventIds={event_id}"
    response = await backend.interactions("GET", path, headers=club.auth)
    assert response.json() == {"items": [{"eventId": event_id, "views": 2}]}
