"""How long nights last, whose day they belong to, and what tonight means."""

from datetime import UTC, datetime, timedelta

import pytest
from msgspec.structs import asdict

from error_assertions import refusal
from services.contracts import nights, texts
from services.events.domain import times
from services.events.domain.event import Draft, Event, Location, Status
from services.events.domain.search import facets
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import DateRange
from services.events.domain.search.relaxation import relaxations
from services.events.domain.times import Stretch

ROME = "Europe/Rome"


def at(text: str) -> datetime:
    return datetime.fromisoformat(text)


def night(date: str | None, end: str | None = None, zone: str | None = ROME) -> Event:
    return Event(
        id="e",
        creator_id="c",
        status=Status.PUBLISHED,
        created_at=at("2026-01-01T00:00").replace(tzinfo=UTC),
        title="Notte",
        location=Location(city="Roma"),
        date=None if date is None else at(date),
        end_date=None if end is None else at(end),
        time_zone=zone,
    )


@pytest.mark.parametrize(
    ("date", "zone", "expected"),
    [
        ("2026-06-05T20:00", ROME, "2026-06-06T04:00"),  # 22:00 to 06:00
        ("2026-06-05T20:00", None, "2026-06-06T06:00"),
        ("2026-06-06T01:00", ROME, "2026-06-06T05:00"),  # 03:00, four hours at least
        ("2026-06-06T03:59", ROME, "2026-06-06T07:59"),
        ("2026-06-06T04:00", ROME, "2026-06-07T04:00"),  # 06:00 begins the next day
        ("2026-10-24T20:00", ROME, "2026-10-25T05:00"),  # the night of 25 hours
        ("2026-03-28T21:00", ROME, "2026-03-29T04:00"),  # the night of 23 hours
        ("2026-06-06T02:00", "America/New_York", "2026-06-06T10:00"),
        ("2026-06-05T12:00", "Asia/Kolkata", "2026-06-06T00:30"),
    ],
)
def test_a_night_without_an_end_lasts_until_six_in_its_place(
    date: str, zone: str | None, expected: str
) -> None:
    assert night(date, zone=zone).ends_at == at(expected)


def test_a_night_with_an_end_lasts_until_then() -> None:
    longest = night("2026-10-24T20:00", "2026-10-25T04:00")
    assert longest.ends_at == at("2026-10-25T04:00")
    assert longest.ends_at - at("2026-10-24T20:00") == timedelta(hours=8)
    assert night(None).ends_at is None


@pytest.mark.parametrize("status", list(Status))
def test_an_event_is_on_from_its_date_until_its_end(status: Status) -> None:
    held = status in {Status.PUBLISHED, Status.COMPLETED}
    event = Event(**{**asdict(night("2026-06-05T20:00", "2026-06-05T23:00")), "status": status})
    found = [
        event.with_current_status(at(moment).replace(tzinfo=UTC)).ongoing
        for moment in (
            "2026-06-05T19:59",
            "2026-06-05T20:00",
            "2026-06-05T22:59",
            "2026-06-05T23:00",
        )
    ]
    assert found == [False, held, held, False]
    assert not night(None).ongoing_at(at("2026-06-05T20:00"))


def test_what_is_on_counts_as_completed_as_before() -> None:
    shown = night("2026-06-05T20:00").with_current_status(
        at("2026-06-05T21:00").replace(tzinfo=UTC)
    )
    assert (shown.status, shown.ongoing) == (Status.COMPLETED, True)


@pytest.mark.parametrize(
    ("moment", "day"),
    [
        ("2026-06-05T21:00", "2026-06-05"),
        ("2026-06-06T00:30", "2026-06-05"),
        ("2026-06-06T03:59", "2026-06-05"),
        ("2026-06-06T04:00", "2026-06-06"),
    ],
)
def test_a_night_past_midnight_belongs_to_the_day_it_began(moment: str, day: str) -> None:
    assert nights.night_of(at(moment), ROME).isoformat() == day


@pytest.mark.parametrize(
    ("name", "now", "start", "end"),
    [
        ("now", "2026-06-05T21:00", "2026-06-05T21:00", "2026-06-05T21:00"),
        ("tonight", "2026-06-05T10:00", "2026-06-05T16:00", "2026-06-06T03:59:59.999"),
        ("tonight", "2026-06-05T20:00", "2026-06-05T20:00", "2026-06-06T03:59:59.999"),
        ("tonight", "2026-06-06T01:00", "2026-06-06T01:00", "2026-06-06T03:59:59.999"),
        ("tonight", "2026-10-24T20:00", "2026-10-24T20:00", "2026-10-25T04:59:59.999"),
        ("weekend", "2026-06-03T10:00", "2026-06-05T16:00", "2026-06-08T03:59:59.999"),
        ("weekend", "2026-06-06T10:00", "2026-06-06T10:00", "2026-06-08T03:59:59.999"),
        ("weekend", "2026-06-08T01:00", "2026-06-08T01:00", "2026-06-08T03:59:59.999"),
        ("weekend", "2026-06-08T04:00", "2026-06-12T16:00", "2026-06-15T03:59:59.999"),
    ],
)
def test_tonight_and_the_weekend_are_what_is_left_of_them(
    name: str, now: str, start: str, end: str
) -> None:
    assert times.stretch(name, at(now), ROME) == Stretch(at(start), at(end))


def test_stretches_and_zones_are_named() -> None:
    assert times.when("tonight") == "tonight"
    assert times.when(" ") is times.when(None) is None
    expected = ("when", "when: expected one of now, tonight, weekend")
    assert refusal(lambda: times.when("yesterday")) == expected
    assert texts.time_zone(" Europe/Rome ") == ROME
    assert texts.time_zone("Asia/Calcutta") == "Asia/Calcutta"
    assert texts.time_zone("") is texts.time_zone(None) is None
    for wrong in (
        "Rome",
        "europe/rome",
        "../etc/passwd",
        "+02:00",
        "\u200b",
        "Europe",
        "localtime",
        "Factory",
    ):
        found = refusal(lambda wrong=wrong: texts.time_zone(wrong))  # type: ignore[misc]
        assert found == ("timeZone", "timeZone: expected the name of a zone like Europe/Rome")


@pytest.mark.parametrize(
    "end", ["2026-06-05T20:00", "2026-06-05T19:00", "2026-06-19T20:01", "2027-06-05T20:00"]
)
def test_an_end_is_after_the_beginning_and_within_two_weeks(end: str) -> None:
    expected = ("endDate", "endDate: expected a time after date, at most 14 days later")
    assert refusal(lambda: times.check_end(at("2026-06-05T20:00"), at(end))) == expected
    assert refusal(lambda: times.check_end(None, at(end))) == expected
    draft = Draft(status=Status.DRAFT, date=at("2026-06-05T20:00"), end_date=at(end))
    old = Event(**{**asdict(night(None)), "status": Status.DRAFT})
    assert refusal(lambda: draft.applied_to(old, old.created_at)) == expected
    times.check_end(at("2026-06-05T20:00"), at("2026-06-19T20:00"))
    times.check_end(None, None)


def test_years_are_those_of_people_s_plans() -> None:
    times.check_year("date", None)
    times.check_year("date", at("2999-12-31T23:59"))
    for wrong in ("1899-12-31T23:59", "3000-01-01T00:00", "9999-12-31T23:59"):
        found = refusal(lambda wrong=wrong: times.check_year("date", at(wrong)))  # type: ignore[misc]
        assert found == ("date", "date: expected a year from 1900 to 2999")


NOW = at("2026-06-01T12:00").replace(tzinfo=UTC)
OLD = night("2026-07-01T20:00", "2026-07-02T02:00")


def test_an_end_that_is_not_named_moves_along() -> None:
    later = at("2026-07-08T21:00")
    kept = Draft(status=Status.PUBLISHED, date=later, keeps_length=True)
    assert kept.applied_to(OLD, NOW).end_date == at("2026-07-09T03:00")
    gone = Draft(status=Status.PUBLISHED, date=later)
    assert gone.applied_to(OLD, NOW).end_date is None
    undated = Draft(status=Status.CANCELLED, keeps_length=True)
    assert undated.applied_to(OLD, NOW).end_date is None
    never = night("2026-07-01T20:00")
    assert kept.applied_to(never, NOW).end_date is None


@pytest.mark.parametrize(
    ("draft", "zone"),
    [
        ({}, ROME),
        ({"location": OLD.location, "place_zone": "Europe/Paris"}, ROME),
        ({"location": Location(city="Paris"), "place_zone": "Europe/Paris"}, "Europe/Paris"),
        ({"location": Location(city="Paris")}, ROME),
        ({"time_zone": "Asia/Tokyo", "place_zone": "Europe/Paris"}, "Asia/Tokyo"),
    ],
)
def test_a_zone_stays_as_long_as_its_place(draft: dict[str, object], zone: str) -> None:
    whole: dict[str, object] = {"status": Status.PUBLISHED, "date": OLD.date, **draft}
    assert Draft(**whole).applied_to(OLD, NOW).time_zone == zone  # type: ignore[arg-type]


def test_days_to_choose_from_are_those_of_the_zone() -> None:
    found = {one.name: one for one in facets.date_ranges(at("2026-06-05T22:30"), ROME)}
    assert found["today"] == DateRange("today", at("2026-06-05T22:00"), at("2026-06-06T21:59:59"))
    assert found["weekend"] == DateRange(
        "weekend", at("2026-06-05T22:30"), at("2026-06-08T03:59:59")
    )
    longest = {one.name: one for one in facets.date_ranges(at("2026-10-25T12:00"), ROME)}["today"]
    assert longest == DateRange("today", at("2026-10-24T22:00"), at("2026-10-25T22:59:59"))


def test_a_stretch_is_left_out_with_what_it_takes_in_besides() -> None:
    held = frozenset({Status.PUBLISHED, Status.COMPLETED})
    asked = Criteria(when="now", stretch=Stretch(at("2026-06-05"), at("2026-06-05")), statuses=held)
    assert list(relaxations(asked)) == [({"when": ""}, Criteria())]
