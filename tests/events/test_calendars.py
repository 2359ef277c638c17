"""Tests of the iCalendar routes, parsing the responses as a calendar app would."""

from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import urlsplit

import icalendar

from client import Person, local_date
from in_process.backend import Backend
from services.events.application.models import Relation, RelationKind
from services.events.domain.event import Event
from services.events.storage.user_relations import MongoUserRelations


async def read_calendar(events_api: Backend, path: str) -> dict[str, dict[str, Any]]:
    """Return a calendar's events by their UIDs."""
    response = await events_api.events("GET", path)
    assert response.status_code == 200, response.text
    assert response.headers["content-type"].startswith("text/calendar")
    calendar = icalendar.Calendar.from_ical(response.content)
    assert {"VERSION", "PRODID"} <= set(calendar)
    return {str(entry["UID"]): dict(entry) for entry in calendar.walk("VEVENT")}


async def stored(events_api: Backend, event_id: str) -> Event:
    event: Event = await events_api.dependency("events", "events").get(None, event_id)
    return event


async def like(
    events_api: Backend, user: Person, event_id: str, *, until: datetime | None = None
) -> None:
    relation = Relation(RelationKind.LIKE, user.id, event_id, until, since=datetime.now(UTC))
    await MongoUserRelations(events_api.databases["events"]).put(relation, 2 if until else 1)


async def test_event_calendar_has_time_and_location_and_increments_sequence_on_change(
    events_api: Backend,
) -> None:
    club = await events_api.register("organization")
    title = "Notte; con, \\ e accenti: perché"
    event_id = await events_api.create_event(
        club, title=title, date="2030-06-01T20:00:00", endDate="2030-06-02T03:00:00"
    )
    before = (await read_calendar(events_api, f"/{event_id}/calendar"))[event_id]
    assert str(before["SUMMARY"]) == title
    assert before["DTSTART"].dt == datetime(2030, 6, 1, 20, tzinfo=UTC)
    assert before["DTEND"].dt == datetime(2030, 6, 2, 3, tzinfo=UTC)
    assert str(before["LOCATION"]) == "Teatro Brina, Cesena"
    assert before["STATUS"] == "CONFIRMED"
    moved = {"status": "PUBLISHED", "date": "2030-06-01T21:00:00"}
    response = await events_api.events("PUT", f"/{event_id}", json=moved, headers=club.auth)
    assert response.status_code == 200, response.text
    between = (await read_calendar(events_api, f"/{event_id}/calendar"))[event_id]
    assert between["DTEND"].dt == datetime(2030, 6, 2, 4, tzinfo=UTC)
    await events_api.events("DELETE", f"/{event_id}", headers=club.auth)
    after = (await read_calendar(events_api, f"/{event_id}/calendar"))[event_id]
    assert after["STATUS"] == "CANCELLED"
    versions = [entry["SEQUENCE"] for entry in (before, between, after)]
    assert [version - versions[0] for version in versions] == [0, 1, 2]
    assert before["LAST-MODIFIED"].dt <= between["LAST-MODIFIED"].dt <= after["LAST-MODIFIED"].dt


async def test_organization_calendar_lists_own_and_collaborated_events_without_drafts(
    events_api: Backend,
) -> None:
    club, other = [await events_api.register("organization") for _ in range(2)]
    shown = await events_api.create_event(club)
    collaborated = await events_api.create_event(other, collaboratorIds=[club.id])
    await events_api.accept_invitation(club, collaborated)
    await events_api.create_event(club, status="DRAFT")
    await events_api.create_event(other)
    assert set(await read_calendar(events_api, f"/organizations/{club.id}/calendar")) == {
        shown,
        collaborated,
    }
    for unknown in ("nobody", (await events_api.register()).id):
        response = await events_api.events("GET", f"/organizations/{unknown}/calendar")
        assert response.status_code == 404


async def test_personal_calendar_is_readable_only_at_newest_url(events_api: Backend) -> None:
    club = await events_api.register("organization")
    anna = await events_api.register()
    liked, booked, unliked = [await events_api.create_event(club) for _ in range(3)]
    await like(events_api, anna, liked)
    await like(events_api, anna, unliked)
    await like(events_api, anna, unliked, until=datetime.now(UTC))
    going = Relation(
        RelationKind.ATTENDANCE, anna.id, booked, (await stored(events_api, booked)).ends_at
    )
    await MongoUserRelations(events_api.databases["events"]).put(going, 1)
    assert (await events_api.events("GET", "/calendar", headers=anna.auth)).status_code == 404
    first, second = [
        (await events_api.events("POST", "/calendar", headers=anna.auth)).json()["url"]
        for _ in range(2)
    ]
    assert (await events_api.events("GET", "/calendar", headers=anna.auth)).json() == {
        "url": second
    }
    path = urlsplit(second).path
    entries = await read_calendar(events_api, path)
    assert {key: entry["STATUS"] for key, entry in entries.items()} == {
        liked: "TENTATIVE",
        booked: "CONFIRMED",
    }
    old = await events_api.events("GET", urlsplit(first).path)
    assert old.status_code == 404
    assert (await events_api.events("DELETE", "/calendar", headers=anna.auth)).status_code == 204
    assert (await events_api.events("GET", path)).status_code == 404


async def test_personal_calendar_lists_refunded_event_only_if_cancelled(
    events_api: Backend,
) -> None:
    club = await events_api.register("organization")
    anna = await events_api.register()
    cancelled, returned = [await events_api.create_event(club) for _ in range(2)]
    await events_api.events("DELETE", f"/{cancelled}", headers=club.auth)
    for event_id in (cancelled, returned):
        end = (await stored(events_api, event_id)).ends_at
        await MongoUserRelations(events_api.databases["events"]).put(
            Relation(RelationKind.ATTENDANCE, anna.id, event_id, end, is_refunded=True), 1
        )
    response = await events_api.events("POST", "/calendar", headers=anna.auth)
    entries = await read_calendar(events_api, urlsplit(response.json()["url"]).path)
    assert {key: entry["STATUS"] for key, entry in entries.items()} == {cancelled: "CANCELLED"}


async def test_calendars_omit_events_older_than_30_days(events_api: Backend) -> None:
    club = await events_api.register("organization")
    anna = await events_api.register()
    event_id = await events_api.create_event(club, date=local_date(days=1))
    await like(events_api, anna, event_id)
    response = await events_api.events("POST", "/calendar", headers=anna.auth)
    path = urlsplit(response.json()["url"]).path
    assert set(await read_calendar(events_api, path)) == {event_id}
    event = await stored(events_api, event_id)
    long_ago = event.next(date=datetime.now(UTC).replace(tzinfo=None) - timedelta(days=40))
    await events_api.dependency("events", "events").events.save(long_ago)
    assert await read_calendar(events_api, path) == {}
    assert await read_calendar(events_api, f"/organizations/{club.id}/calendar") == {}


async def test_calendar_coordinates_near_zero_are_written_without_exponent(
    events_api: Backend,
) -> None:
    place = {"name": "Observatory", "lat": 51.5, "lon": -0.00005}
    event_id = await events_api.create_event(
        await events_api.register("organization"), location=place
    )
    response = await events_api.events("GET", f"/{event_id}/calendar")
    assert "GEO:51.500000;-0.000050" in response.text.splitlines()
