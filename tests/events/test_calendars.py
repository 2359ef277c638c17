"""Calendars, as the programs read them that subscribe to them."""

from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import urlsplit

import icalendar

from client import Person, local_date
from in_process.backend import Backend
from services.events.application.ports import Tie, TieKind
from services.events.domain.event import Event
from services.events.storage.tastes import MongoTastes


async def read(events_api: Backend, path: str) -> dict[str, dict[str, Any]]:
    """Return a calendar's events by their UIDs."""
    answer = await events_api.events("GET", path)
    assert answer.status_code == 200, answer.text
    assert answer.headers["content-type"].startswith("text/calendar")
    calendar = icalendar.Calendar.from_ical(answer.content)
    assert {"VERSION", "PRODID"} <= set(calendar)
    return {str(one["UID"]): dict(one) for one in calendar.walk("VEVENT")}


async def stored(events_api: Backend, event_id: str) -> Event:
    event: Event = await events_api.dependency("events", "events").get(None, event_id)
    return event


async def like(
    events_api: Backend, who: Person, event_id: str, *, until: datetime | None = None
) -> None:
    tie = Tie(TieKind.LIKE, who.id, event_id, until, since=datetime.now(UTC))
    await MongoTastes(events_api.databases["events"]).put(tie, 2 if until else 1)


async def test_an_event_says_when_and_where_it_is_and_each_change_counts(
    events_api: Backend,
) -> None:
    club = await events_api.register("organization")
    title = "Notte; con, \\ e accenti: perché"
    event_id = await events_api.create_event(
        club, title=title, date="2030-06-01T20:00:00", endDate="2030-06-02T03:00:00"
    )
    before = (await read(events_api, f"/{event_id}/calendar"))[event_id]
    assert str(before["SUMMARY"]) == title
    assert before["DTSTART"].dt == datetime(2030, 6, 1, 20, tzinfo=UTC)
    assert before["DTEND"].dt == datetime(2030, 6, 2, 3, tzinfo=UTC)
    assert str(before["LOCATION"]) == "Teatro Verdi, Cesena"
    assert before["STATUS"] == "CONFIRMED"
    moved = {"status": "PUBLISHED", "date": "2030-06-01T21:00:00"}
    answer = await events_api.events("PUT", f"/{event_id}", json=moved, headers=club.auth)
    assert answer.status_code == 200, answer.text
    between = (await read(events_api, f"/{event_id}/calendar"))[event_id]
    assert between["DTEND"].dt == datetime(2030, 6, 2, 4, tzinfo=UTC)
    await events_api.events("DELETE", f"/{event_id}", headers=club.auth)
    after = (await read(events_api, f"/{event_id}/calendar"))[event_id]
    assert after["STATUS"] == "CANCELLED"
    versions = [one["SEQUENCE"] for one in (before, between, after)]
    assert [one - versions[0] for one in versions] == [0, 1, 2]
    assert before["LAST-MODIFIED"].dt <= between["LAST-MODIFIED"].dt <= after["LAST-MODIFIED"].dt


async def test_an_organizations_calendar_has_what_everybody_may_see(events_api: Backend) -> None:
    club, other = [await events_api.register("organization") for _ in range(2)]
    shown = await events_api.create_event(club)
    helped = await events_api.create_event(other, collaboratorIds=[club.id])
    await events_api.accept_invitation(club, helped)
    await events_api.create_event(club, status="DRAFT")
    await events_api.create_event(other)
    assert set(await read(events_api, f"/organizations/{club.id}/calendar")) == {shown, helped}
    for unknown in ("nobody", (await events_api.register()).id):
        answer = await events_api.events("GET", f"/organizations/{unknown}/calendar")
        assert answer.status_code == 404


async def test_whoever_knows_the_newest_address_reads_somebodys_nights(events_api: Backend) -> None:
    club = await events_api.register("organization")
    anna = await events_api.register()
    liked, held, left = [await events_api.create_event(club) for _ in range(3)]
    await like(events_api, anna, liked)
    await like(events_api, anna, left)
    await like(events_api, anna, left, until=datetime.now(UTC))
    going = Tie(TieKind.ATTENDANCE, anna.id, held, (await stored(events_api, held)).ends_at)
    await MongoTastes(events_api.databases["events"]).put(going, 1)
    assert (await events_api.events("GET", "/calendar", headers=anna.auth)).status_code == 404
    first, second = [
        (await events_api.events("POST", "/calendar", headers=anna.auth)).json()["url"]
        for _ in range(2)
    ]
    assert (await events_api.events("GET", "/calendar", headers=anna.auth)).json() == {
        "url": second
    }
    path = urlsplit(second).path
    nights = await read(events_api, path)
    assert {key: one["STATUS"] for key, one in nights.items()} == {
        liked: "TENTATIVE",
        held: "CONFIRMED",
    }
    old = await events_api.events("GET", urlsplit(first).path)
    assert old.status_code == 404
    assert (await events_api.events("DELETE", "/calendar", headers=anna.auth)).status_code == 204
    assert (await events_api.events("GET", path)).status_code == 404


async def test_a_night_that_was_paid_back_stays_only_as_a_cancelled_one(
    events_api: Backend,
) -> None:
    club = await events_api.register("organization")
    anna = await events_api.register()
    cancelled, returned = [await events_api.create_event(club) for _ in range(2)]
    await events_api.events("DELETE", f"/{cancelled}", headers=club.auth)
    for event_id in (cancelled, returned):
        end = (await stored(events_api, event_id)).ends_at
        await MongoTastes(events_api.databases["events"]).put(
            Tie(TieKind.ATTENDANCE, anna.id, event_id, end, is_refunded=True), 1
        )
    answer = await events_api.events("POST", "/calendar", headers=anna.auth)
    nights = await read(events_api, urlsplit(answer.json()["url"]).path)
    assert {key: night["STATUS"] for key, night in nights.items()} == {cancelled: "CANCELLED"}


async def test_a_night_that_is_long_over_is_in_no_calendar(events_api: Backend) -> None:
    club = await events_api.register("organization")
    anna = await events_api.register()
    event_id = await events_api.create_event(club, date=local_date(days=1))
    await like(events_api, anna, event_id)
    answer = await events_api.events("POST", "/calendar", headers=anna.auth)
    path = urlsplit(answer.json()["url"]).path
    assert set(await read(events_api, path)) == {event_id}
    event = await stored(events_api, event_id)
    long_ago = event.next(date=datetime.now(UTC).replace(tzinfo=None) - timedelta(days=40))
    await events_api.dependency("events", "events").events.save(long_ago)
    assert await read(events_api, path) == {}
    assert await read(events_api, f"/organizations/{club.id}/calendar") == {}


async def test_a_place_at_the_meridian_has_no_exponent(events_api: Backend) -> None:
    place = {"name": "Observatory", "lat": 51.5, "lon": -0.00005}
    event_id = await events_api.create_event(
        await events_api.register("organization"), location=place
    )
    answer = await events_api.events("GET", f"/{event_id}/calendar")
    assert "GEO:51.500000;-0.000050" in answer.text.splitlines()
