"""Tests of the `when` search filter, time zones and city facet labels."""

import uuid
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from client import Person, local_date
from fakes import Restrictions
from in_process.backend import Backend
from services.events.application.search import SearchEvents
from services.events.domain.event import Event, Location, Status
from services.events.domain.search.criteria import Criteria
from services.kit.http.cursors import Cursors
from services.kit.http.paging import Window
from services.kit.runtime.clock import utc_now

# Friday at 23:00 in Rome.
FRIDAY = datetime(2026, 6, 5, 21, tzinfo=UTC)


async def add(events_api: Backend, organizer: str, date: datetime, **fields: Any) -> str:
    defaults: dict[str, Any] = {
        "id": str(uuid.uuid4()),
        "creator_id": organizer,
        "status": Status.PUBLISHED,
        "created_at": date - timedelta(days=30),
        "title": "Notte",
        "location": Location(name="Sala", city="Roma"),
        "date": date.replace(tzinfo=None),
        "time_zone": "Europe/Rome",
    }
    event = Event(**{**defaults, **fields})
    await events_api.dependency("events", "events").events.insert(event, 1.0)
    return event.id


EVENTS: dict[str, tuple[float, dict[str, Any]]] = {
    "on since an hour": (-1, {}),
    "on, completed already": (-2, {"status": Status.COMPLETED}),
    "on since yesterday": (-26, {"end_date": FRIDAY.replace(tzinfo=None) + timedelta(hours=5)}),
    "over": (-5, {"end_date": FRIDAY.replace(tzinfo=None) - timedelta(hours=1)}),
    "yesterday's": (-26, {}),
    "cancelled": (-1, {"status": Status.CANCELLED}),
    "draft": (-1, {"status": Status.DRAFT}),
    "after midnight": (3, {}),
    "saturday's": (24, {}),
    "sunday's": (48, {}),
    "sunday's, after midnight": (53, {}),
    "monday's": (72, {}),
}
CURSORS = Cursors(lambda: "s")
ONGOING = {"on since an hour", "on, completed already", "on since yesterday"}
TONIGHT = ONGOING | {"after midnight"}
WEEKEND = TONIGHT | {"saturday's", "sunday's", "sunday's, after midnight"}


@pytest.fixture(scope="module")
async def organizer(events_api: Backend) -> str:
    organizer = f"org-{uuid.uuid4()}"
    for title, (hours, fields) in EVENTS.items():
        await add(events_api, organizer, FRIDAY + timedelta(hours=hours), title=title, **fields)
    return organizer


async def search_titles(events_api: Backend, **criteria: Any) -> set[str]:
    use_case = SearchEvents(
        events=events_api.dependency("events", "events").events,
        cursors=CURSORS,
        restrictions=Restrictions(),
        clock=lambda: FRIDAY,
    )
    parameters = Criteria(**{"statuses": None, **criteria})
    result = await use_case.search(None, parameters, Window(20, 0))
    assert all(event.ongoing is (event.title in ONGOING) for event in result.page.items)
    return {event.title or "" for event in result.page.items}


async def test_when_filter_with_date_finds_events_of_that_night(
    events_api: Backend, organizer: str
) -> None:
    sunday = await search_titles(events_api, organization_id=organizer, when="2026-06-07")
    assert sunday == {"sunday's", "sunday's, after midnight"}
    monday = await search_titles(events_api, organization_id=organizer, when="2026-06-08")
    assert monday == {"monday's"}


async def test_when_filter_finds_events_now_tonight_and_this_weekend(
    events_api: Backend, organizer: str
) -> None:
    for when, expected in (("now", ONGOING), ("tonight", TONIGHT), ("weekend", WEEKEND)):
        assert await search_titles(events_api, organization_id=organizer, when=when) == expected, (
            when
        )
    completed = frozenset({Status.COMPLETED})
    tonight = {"organization_id": organizer, "when": "tonight"}
    assert await search_titles(events_api, **tonight, statuses=completed) == ONGOING - {
        "on since yesterday"
    }
    both = frozenset({Status.PUBLISHED, Status.CANCELLED})
    assert await search_titles(events_api, **tonight, statuses=both) == {
        "on since yesterday",
        "after midnight",
        "cancelled",
    }
    cancelled = frozenset({Status.CANCELLED})
    assert (
        await search_titles(events_api, organization_id=organizer, when="now", statuses=cancelled)
        == set()
    )
    assert await search_titles(events_api, organization_id=organizer) == TONIGHT - ONGOING | {
        "on since yesterday",
        "saturday's",
        "sunday's",
        "sunday's, after midnight",
        "monday's",
    }


async def test_tonight_uses_requested_time_zone(events_api: Backend, organizer: str) -> None:
    # In Tokyo it is Saturday 06:00, so "tonight" starts twelve hours later.
    tokyo = {"organization_id": organizer, "when": "tonight", "time_zone": "Asia/Tokyo"}
    assert await search_titles(events_api, **tokyo) == set()


async def test_search_route_with_when_now_returns_ongoing_event(events_api: Backend) -> None:
    organizer = f"org-{uuid.uuid4()}"
    ongoing_id = await add(events_api, organizer, utc_now() - timedelta(minutes=5))
    await add(events_api, organizer, utc_now() + timedelta(days=30))
    page = await events_api.events(
        "GET", "/search", params={"organizationId": organizer, "when": "now"}
    )
    (event,) = page.json()["items"]
    assert (event["eventId"], event["ongoing"], event["status"]) == (ongoing_id, True, "COMPLETED")
    assert page.json()["timeZone"] == "Europe/Rome"
    assert (await events_api.events("GET", f"/{ongoing_id}")).json()["ongoing"] is True
    usual = await events_api.events("GET", "/search", params={"organizationId": organizer})
    assert [ongoing_id == item["eventId"] for item in usual.json()["items"]] == [False]
    assert "ongoing" not in usual.json()["items"][0]
    assert "timeZone" not in usual.json()


@pytest.mark.parametrize(
    ("query", "field"),
    [({"when": "yesterday"}, "when"), ({"timeZone": "Rome"}, "timeZone"), ({"when": "("}, "when")],
)
async def test_invalid_when_or_time_zone_returns_400_with_field(
    events_api: Backend, query: dict[str, str], field: str
) -> None:
    response = await events_api.events("GET", "/search", params=query)
    assert (response.status_code, response.json()["error"].startswith(f"{field}: ")) == (400, True)


@pytest.fixture(scope="module")
async def creator(events_api: Backend) -> Person:
    return await events_api.register("organization")


async def test_event_update_maintains_end_date_and_time_zone(
    events_api: Backend, creator: Person
) -> None:
    first = datetime.fromisoformat(local_date(days=3))
    start, end, later, later_end = (
        (first + timedelta(hours=n)).isoformat() for n in (0, 6, 24, 30)
    )
    event_id = await events_api.create_event(creator, date=start, endDate=end)

    async def update(**fields: Any) -> dict[str, Any]:
        body = {"status": "PUBLISHED", "date": start, **fields}
        response = await events_api.events("PUT", f"/{event_id}", json=body, headers=creator.auth)
        assert response.status_code == 200, response.text
        event: dict[str, Any] = (await events_api.events("GET", f"/{event_id}")).json()
        return event

    event = (await events_api.events("GET", f"/{event_id}")).json()
    assert (event["endDate"], event["timeZone"]) == (end, "Europe/Rome")
    assert (await update())["endDate"] == end
    assert (await update(date=later))["endDate"] == later_end
    assert "endDate" not in await update(endDate=None)
    assert (await update(timeZone="Europe/Paris"))["timeZone"] == "Europe/Paris"
    tokyo = {"city": "Tokyo", "lat": 35.68, "lon": 139.69}
    assert (await update(location=tokyo))["timeZone"] == "Asia/Tokyo"


@pytest.mark.parametrize(
    ("fields", "field"),
    [
        ({"endDate": local_date(days=9)}, "endDate"),
        ({"endDate": local_date(days=25)}, "endDate"),
        ({"endDate": "soon"}, "endDate"),
        ({"endDate": "2030-01-01T20:00:00Z"}, "endDate"),
        ({"timeZone": "Rome"}, "timeZone"),
        ({"date": "9999-12-31T23:59"}, "date"),
    ],
)
async def test_invalid_event_date_or_time_zone_returns_400_with_field(
    events_api: Backend, creator: Person, fields: dict[str, Any], field: str
) -> None:
    response = await events_api.post_event(creator, **fields)
    assert (response.status_code, response.json()["error"].startswith(f"{field}: ")) == (400, True)


async def test_date_facet_uses_requested_or_inferred_time_zone(events_api: Backend) -> None:
    organizer = f"org-{uuid.uuid4()}"
    for number in range(3):
        await add(
            events_api, organizer, utc_now() + timedelta(days=number + 1), time_zone="Asia/Tokyo"
        )
    parameters = {"organizationId": organizer, "facets": "date"}
    for query, zone in (
        ({}, "Asia/Tokyo"),
        ({"timeZone": "America/New_York"}, "America/New_York"),
        ({"near": "44.14,12.24"}, "Europe/Rome"),
        ({"title": "nowhere"}, "UTC"),
    ):
        page = (await events_api.events("GET", "/search", params={**parameters, **query})).json()
        assert page["timeZone"] == zone
        days = {item["value"]: item for item in page["facets"]["date"]}
        for name, day in days.items():
            if name in {"upcoming", "past"} or zone == "UTC":
                continue
            narrowed = {**parameters, "startDate": day["startDate"], "endDate": day["endDate"]}
            total = (await events_api.events("GET", "/search", params=narrowed)).json()["total"]
            assert total == day["count"], name


@pytest.mark.parametrize(
    ("spellings", "label"),
    [
        (["forlì", " Forlì ", "FORLÌ", "Forlì"], "Forlì"),
        (["FORLÌ", "forlì", "Forlì"], "Forlì"),
        (["forlì", "forlì", "Forlì"], "forlì"),
        (["San  Marino", "San\u00a0Marino", "san marino"], "San Marino"),
        (["FORLÌ", "FORLÌ", "Forli\u0300", "Forlì", "Forlì"], "Forlì"),
    ],
)
async def test_city_facet_label_is_most_common_spelling(
    events_api: Backend, creator: Person, spellings: list[str], label: str
) -> None:
    title = f"Citta{uuid.uuid4().hex[:8]}"
    for city in spellings:
        await events_api.create_event(creator, title=title, location={"city": city})
    parameters = {"title": title, "facets": "cities"}
    page = (await events_api.events("GET", "/search", params=parameters)).json()
    assert page["facets"]["cities"] == [{"value": label, "count": len(spellings)}]
