"""What is on, tonight and at the weekend; whose days are meant; and how cities are written."""

import uuid
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from client import Person, local_date
from in_process.backend import Backend
from services.events.application.search import SearchEvents
from services.events.domain.event import Event, Location, Status
from services.events.domain.search.criteria import Criteria
from services.kit.http.cursors import Cursors
from services.kit.http.paging import Window
from services.kit.runtime.clock import utc_now

# A Friday; in Rome it is 23:00.
FRIDAY = datetime(2026, 6, 5, 21, tzinfo=UTC)


async def add(events_api: Backend, organizer: str, date: datetime, **fields: Any) -> str:
    whole: dict[str, Any] = {
        "id": str(uuid.uuid4()),
        "creator_id": organizer,
        "status": Status.PUBLISHED,
        "created_at": date - timedelta(days=30),
        "title": "Notte",
        "location": Location(name="Sala", city="Roma"),
        "date": date.replace(tzinfo=None),
        "time_zone": "Europe/Rome",
    }
    event = Event(**{**whole, **fields})
    await events_api.dependency("events", "events").events.insert(event, 1.0)
    return event.id


NIGHTS: dict[str, tuple[float, dict[str, Any]]] = {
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
OURS = Cursors(lambda: "s")
ON = {"on since an hour", "on, completed already", "on since yesterday"}
TONIGHT = ON | {"after midnight"}
WEEKEND = TONIGHT | {"saturday's", "sunday's", "sunday's, after midnight"}


@pytest.fixture(scope="module")
async def organizer(events_api: Backend) -> str:
    organizer = f"org-{uuid.uuid4()}"
    for title, (hours, fields) in NIGHTS.items():
        await add(events_api, organizer, FRIDAY + timedelta(hours=hours), title=title, **fields)
    return organizer


async def found(events_api: Backend, **criteria: Any) -> set[str]:
    finding = SearchEvents(
        events=events_api.dependency("events", "events").events, cursors=OURS, clock=lambda: FRIDAY
    )
    asked = Criteria(**{"statuses": None, **criteria})
    result = await finding.search(None, asked, Window(20, 0))
    assert all(event.ongoing is (event.title in ON) for event in result.page.items)
    return {event.title or "" for event in result.page.items}


async def test_what_is_on_tonight_and_at_the_weekend_is_found(
    events_api: Backend, organizer: str
) -> None:
    for when, expected in (("now", ON), ("tonight", TONIGHT), ("weekend", WEEKEND)):
        assert await found(events_api, organization_id=organizer, when=when) == expected, when
    begun = frozenset({Status.COMPLETED})
    tonight = {"organization_id": organizer, "when": "tonight"}
    assert await found(events_api, **tonight, statuses=begun) == ON - {"on since yesterday"}
    both = frozenset({Status.PUBLISHED, Status.CANCELLED})
    assert await found(events_api, **tonight, statuses=both) == {
        "on since yesterday",
        "after midnight",
        "cancelled",
    }
    gone = frozenset({Status.CANCELLED})
    assert await found(events_api, organization_id=organizer, when="now", statuses=gone) == set()
    assert await found(events_api, organization_id=organizer) == TONIGHT - ON | {
        "on since yesterday",
        "saturday's",
        "sunday's",
        "sunday's, after midnight",
        "monday's",
    }


async def test_tonight_is_that_of_the_zone_that_is_named(
    events_api: Backend, organizer: str
) -> None:
    # In Tokyo it is six on Saturday morning: the next night begins twelve hours later.
    tokyo = {"organization_id": organizer, "when": "tonight", "time_zone": "Asia/Tokyo"}
    assert await found(events_api, **tokyo) == set()


async def test_the_endpoint_knows_what_is_on(events_api: Backend) -> None:
    organizer = f"org-{uuid.uuid4()}"
    on = await add(events_api, organizer, utc_now() - timedelta(minutes=5))
    await add(events_api, organizer, utc_now() + timedelta(days=30))
    page = await events_api.events(
        "GET", "/search", params={"organizationId": organizer, "when": "now"}
    )
    (event,) = page.json()["items"]
    assert (event["eventId"], event["ongoing"], event["status"]) == (on, True, "COMPLETED")
    assert page.json()["timeZone"] == "Europe/Rome"
    assert (await events_api.events("GET", f"/{on}")).json()["ongoing"] is True
    usual = await events_api.events("GET", "/search", params={"organizationId": organizer})
    assert [on == one["eventId"] for one in usual.json()["items"]] == [False]
    assert "ongoing" not in usual.json()["items"][0]
    assert "timeZone" not in usual.json()


@pytest.mark.parametrize(
    ("query", "field"),
    [({"when": "yesterday"}, "when"), ({"timeZone": "Rome"}, "timeZone"), ({"when": "("}, "when")],
)
async def test_a_wrong_time_is_named(
    events_api: Backend, query: dict[str, str], field: str
) -> None:
    answer = await events_api.events("GET", "/search", params=query)
    assert (answer.status_code, answer.json()["error"].startswith(f"{field}: ")) == (400, True)


@pytest.fixture(scope="module")
async def maker(events_api: Backend) -> Person:
    return await events_api.register("organization")


async def test_an_event_has_an_end_and_the_zone_of_its_place(
    events_api: Backend, maker: Person
) -> None:
    first = datetime.fromisoformat(local_date(days=3))
    start, end, later, later_end = (
        (first + timedelta(hours=n)).isoformat() for n in (0, 6, 24, 30)
    )
    event_id = await events_api.create_event(maker, date=start, endDate=end)

    async def after(**fields: Any) -> dict[str, Any]:
        body = {"status": "PUBLISHED", "date": start, **fields}
        answer = await events_api.events("PUT", f"/{event_id}", json=body, headers=maker.auth)
        assert answer.status_code == 200, answer.text
        seen: dict[str, Any] = (await events_api.events("GET", f"/{event_id}")).json()
        return seen

    seen = (await events_api.events("GET", f"/{event_id}")).json()
    assert (seen["endDate"], seen["timeZone"]) == (end, "Europe/Rome")
    assert (await after())["endDate"] == end
    assert (await after(date=later))["endDate"] == later_end
    assert "endDate" not in await after(endDate=None)
    assert (await after(timeZone="Europe/Paris"))["timeZone"] == "Europe/Paris"
    tokyo = {"city": "Tokyo", "lat": 35.68, "lon": 139.69}
    assert (await after(location=tokyo))["timeZone"] == "Asia/Tokyo"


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
async def test_a_wrong_end_is_named(
    events_api: Backend, maker: Person, fields: dict[str, Any], field: str
) -> None:
    answer = await events_api.post_event(maker, **fields)
    assert (answer.status_code, answer.json()["error"].startswith(f"{field}: ")) == (400, True)


async def test_days_are_those_of_the_caller_or_of_the_place(events_api: Backend) -> None:
    organizer = f"org-{uuid.uuid4()}"
    for number in range(3):
        await add(
            events_api, organizer, utc_now() + timedelta(days=number + 1), time_zone="Asia/Tokyo"
        )
    asked = {"organizationId": organizer, "facets": "date"}
    for query, zone in (
        ({}, "Asia/Tokyo"),
        ({"timeZone": "America/New_York"}, "America/New_York"),
        ({"near": "44.14,12.24"}, "Europe/Rome"),
        ({"title": "nowhere"}, "UTC"),
    ):
        page = (await events_api.events("GET", "/search", params={**asked, **query})).json()
        assert page["timeZone"] == zone
        days = {one["value"]: one for one in page["facets"]["date"]}
        for name, day in days.items():
            if name in {"upcoming", "past"} or zone == "UTC":
                continue
            narrowed = {**asked, "startDate": day["startDate"], "endDate": day["endDate"]}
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
async def test_a_city_is_labelled_as_it_is_written_most(
    events_api: Backend, maker: Person, spellings: list[str], label: str
) -> None:
    title = f"Citta{uuid.uuid4().hex[:8]}"
    for city in spellings:
        await events_api.create_event(maker, title=title, location={"city": city})
    asked = {"title": title, "facets": "cities"}
    page = (await events_api.events("GET", "/search", params=asked)).json()
    assert page["facets"]["cities"] == [{"value": label, "count": len(spellings)}]
