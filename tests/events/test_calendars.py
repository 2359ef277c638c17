"""Calendars, as the programs read them that subscribe to them."""

from datetime import UTC, datetime, timedelta
from typing import Any

import icalendar

from alone import Alone
from client import Person, local_date
from services.events.application.ports import Tie, TieKind
from services.events.domain.event import Event


async def read(alone: Alone, path: str) -> dict[str, dict[str, Any]]:
    """Return a calendar's events by their UIDs."""
    answer = await alone.events("GET", path)
    assert answer.status_code == 200, answer.text
    assert answer.headers["content-type"].startswith("text/calendar")
    calendar = icalendar.Calendar.from_ical(answer.content)
    assert {"VERSION", "PRODID"} <= set(calendar)
    return {str(one["UID"]): dict(one) for one in calendar.walk("VEVENT")}


async def stored(alone: Alone, event_id: str) -> Event:
    return await alone.use_cases.get(None, event_id)


async def like(alone: Alone, who: Person, event_id: str, *, until: datetime | None = None) -> None:
    tie = Tie(TieKind.LIKE, who.id, event_id, until, since=datetime.now(UTC))
    await alone.tastes.put(tie, 2 if until else 1)


async def test_an_event_says_when_and_where_it_is_and_each_change_counts(alone: Alone) -> None:
    club = await alone.register("organization")
    title = "Notte; con, \\ e accenti: perché"
    event_id = await alone.create_event(
        club, title=title, date="2030-06-01T20:00:00", endDate="2030-06-02T03:00:00"
    )
    before = (await read(alone, f"/{event_id}/calendar"))[event_id]
    assert str(before["SUMMARY"]) == title
    assert before["DTSTART"].dt == datetime(2030, 6, 1, 20, tzinfo=UTC)
    assert before["DTEND"].dt == datetime(2030, 6, 2, 3, tzinfo=UTC)
    assert str(before["LOCATION"]) == "Teatro Verdi, Cesena"
    assert before["STATUS"] == "CONFIRMED"
    moved = {"status": "PUBLISHED", "date": "2030-06-01T21:00:00"}
    answer = await alone.events("PUT", f"/{event_id}", json=moved, headers=club.auth)
    assert answer.status_code == 200, answer.text
    between = (await read(alone, f"/{event_id}/calendar"))[event_id]
    assert between["DTEND"].dt == datetime(2030, 6, 2, 4, tzinfo=UTC)
    await alone.events("DELETE", f"/{event_id}", headers=club.auth)
    after = (await read(alone, f"/{event_id}/calendar"))[event_id]
    assert after["STATUS"] == "CANCELLED"
    versions = [one["SEQUENCE"] for one in (before, between, after)]
    assert [one - versions[0] for one in versions] == [0, 1, 2]
    assert before["LAST-MODIFIED"].dt <= between["LAST-MODIFIED"].dt <= after["LAST-MODIFIED"].dt


async def test_an_organizations_calendar_has_what_everybody_may_see(alone: Alone) -> None:
    club, other = [await alone.register("organization") for _ in range(2)]
    shown = await alone.create_event(club)
    helped = await alone.create_event(other, collaboratorIds=[club.id])
    await alone.create_event(club, status="DRAFT")
    await alone.create_event(other)
    assert set(await read(alone, f"/organizations/{club.id}/calendar")) == {shown, helped}
    for unknown in ("nobody", (await alone.register()).id):
        answer = await alone.events("GET", f"/organizations/{unknown}/calendar")
        assert answer.status_code == 404


async def test_whoever_knows_the_newest_address_reads_somebodys_nights(alone: Alone) -> None:
    club, anna = await alone.register("organization"), await alone.register()
    liked, held, left = [await alone.create_event(club) for _ in range(3)]
    await like(alone, anna, liked)
    await like(alone, anna, left)
    await like(alone, anna, left, until=datetime.now(UTC))
    going = Tie(TieKind.ATTENDANCE, anna.id, held, (await stored(alone, held)).ends_at)
    await alone.tastes.put(going, 1)
    assert (await alone.events("GET", "/calendar", headers=anna.auth)).status_code == 404
    first, second = [
        (await alone.events("POST", "/calendar", headers=anna.auth)).json()["url"] for _ in range(2)
    ]
    assert (await alone.events("GET", "/calendar", headers=anna.auth)).json() == {"url": second}
    path = second.removeprefix("http://events.test")
    nights = await read(alone, path)
    assert {key: one["STATUS"] for key, one in nights.items()} == {
        liked: "TENTATIVE",
        held: "CONFIRMED",
    }
    old = await alone.events("GET", first.removeprefix("http://events.test"))
    assert old.status_code == 404
    assert (await alone.events("DELETE", "/calendar", headers=anna.auth)).status_code == 204
    assert (await alone.events("GET", path)).status_code == 404


async def test_a_night_that_was_paid_back_stays_only_as_a_cancelled_one(alone: Alone) -> None:
    club, anna = await alone.register("organization"), await alone.register()
    cancelled, returned = [await alone.create_event(club) for _ in range(2)]
    await alone.events("DELETE", f"/{cancelled}", headers=club.auth)
    for event_id in (cancelled, returned):
        end = (await stored(alone, event_id)).ends_at
        await alone.tastes.put(Tie(TieKind.ATTENDANCE, anna.id, event_id, end, is_refunded=True), 1)
    answer = await alone.events("POST", "/calendar", headers=anna.auth)
    nights = await read(alone, answer.json()["url"].removeprefix("http://events.test"))
    assert {key: night["STATUS"] for key, night in nights.items()} == {cancelled: "CANCELLED"}


async def test_a_night_that_is_long_over_is_in_no_calendar(alone: Alone) -> None:
    club, anna = await alone.register("organization"), await alone.register()
    event_id = await alone.create_event(club, date=local_date(days=1))
    await like(alone, anna, event_id)
    answer = await alone.events("POST", "/calendar", headers=anna.auth)
    path = answer.json()["url"].removeprefix("http://events.test")
    assert set(await read(alone, path)) == {event_id}
    event = await stored(alone, event_id)
    long_ago = event.next(date=datetime.now(UTC).replace(tzinfo=None) - timedelta(days=40))
    await alone.use_cases.events.save(long_ago)
    assert await read(alone, path) == {}
    assert await read(alone, f"/organizations/{club.id}/calendar") == {}


async def test_a_place_at_the_meridian_has_no_exponent(alone: Alone) -> None:
    place = {"name": "Observatory", "lat": 51.5, "lon": -0.00005}
    event_id = await alone.create_event(await alone.register("organization"), location=place)
    answer = await alone.events("GET", f"/{event_id}/calendar")
    assert "GEO:51.500000;-0.000050" in answer.text.splitlines()
