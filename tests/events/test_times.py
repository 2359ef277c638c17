"""Tests of event end times, time zones and the "tonight" and "weekend" ranges."""

from datetime import UTC, datetime, timedelta

import pytest
from msgspec.structs import asdict

from error_assertions import raised_error
from services.contracts import nights, texts
from services.events.domain import times
from services.events.domain.event import Event, EventValues, Location, Status
from services.events.domain.search import facets
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import DateRange
from services.events.domain.search.relaxation import relaxations
from services.events.domain.times import TimeRange

ROME = "Europe/Rome"


def at(text: str) -> datetime:
    return datetime.fromisoformat(text)


def make_event(date: str | None, end: str | None = None, zone: str | None = ROME) -> Event:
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
        ("2026-06-06T01:00", ROME, "2026-06-06T05:00"),  # A 03:00 start lasts four hours.
        ("2026-06-06T03:59", ROME, "2026-06-06T07:59"),
        ("2026-06-06T04:00", ROME, "2026-06-07T04:00"),  # 06:00 belongs to the new day.
        ("2026-10-24T20:00", ROME, "2026-10-25T05:00"),  # Daylight saving time ends.
        ("2026-03-28T21:00", ROME, "2026-03-29T04:00"),  # Daylight saving time starts.
        ("2026-06-06T02:00", "America/New_York", "2026-06-06T10:00"),
        ("2026-06-05T12:00", "Asia/Kolkata", "2026-06-06T00:30"),
    ],
)
def test_event_without_end_date_ends_at_6am_local_time(
    date: str, zone: str | None, expected: str
) -> None:
    assert make_event(date, zone=zone).ends_at == at(expected)


def test_event_with_end_date_ends_at_that_date() -> None:
    longest = make_event("2026-10-24T20:00", "2026-10-25T04:00")
    assert longest.ends_at == at("2026-10-25T04:00")
    assert longest.ends_at - at("2026-10-24T20:00") == timedelta(hours=8)
    assert make_event(None).ends_at is None


@pytest.mark.parametrize("status", list(Status))
def test_event_is_ongoing_between_start_and_end(status: Status) -> None:
    takes_place = status in {Status.PUBLISHED, Status.COMPLETED}
    event = Event(
        **{**asdict(make_event("2026-06-05T20:00", "2026-06-05T23:00")), "status": status}
    )
    ongoing = [
        event.with_current_status(at(moment).replace(tzinfo=UTC)).ongoing
        for moment in (
            "2026-06-05T19:59",
            "2026-06-05T20:00",
            "2026-06-05T22:59",
            "2026-06-05T23:00",
        )
    ]
    assert ongoing == [False, takes_place, takes_place, False]
    assert not make_event(None).ongoing_at(at("2026-06-05T20:00"))


def test_started_event_without_end_date_is_completed_and_ongoing() -> None:
    shown = make_event("2026-06-05T20:00").with_current_status(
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
def test_night_of_date_before_6am_is_previous_day(moment: str, day: str) -> None:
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
def test_when_range_covers_only_remaining_time(name: str, now: str, start: str, end: str) -> None:
    assert times.time_range(name, at(now), ROME) == TimeRange(at(start), at(end))


def test_when_and_time_zone_parameters_reject_unknown_names() -> None:
    assert times.when("tonight") == "tonight"
    assert times.when(" ") is times.when(None) is None
    expected = ("when", "when: expected one of now, tonight, weekend, or a date (YYYY-MM-DD)")
    assert raised_error(lambda: times.when("yesterday")) == expected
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
        error = raised_error(lambda wrong=wrong: texts.time_zone(wrong))  # type: ignore[misc]
        assert error == ("timeZone", "timeZone: expected the name of a zone like Europe/Rome")


@pytest.mark.parametrize(
    "end", ["2026-06-05T20:00", "2026-06-05T19:00", "2026-06-19T20:01", "2027-06-05T20:00"]
)
def test_end_date_must_be_within_14_days_after_start(end: str) -> None:
    expected = ("endDate", "endDate: expected a time after date, at most 14 days later")
    assert raised_error(lambda: times.check_end(at("2026-06-05T20:00"), at(end))) == expected
    assert raised_error(lambda: times.check_end(None, at(end))) == expected
    draft = EventValues(status=Status.DRAFT, date=at("2026-06-05T20:00"), end_date=at(end))
    old = Event(**{**asdict(make_event(None)), "status": Status.DRAFT})
    assert raised_error(lambda: draft.applied_to(old, old.created_at)) == expected
    times.check_end(at("2026-06-05T20:00"), at("2026-06-19T20:00"))
    times.check_end(None, None)


def test_year_outside_1900_to_2999_is_rejected() -> None:
    times.check_year("date", None)
    times.check_year("date", at("2999-12-31T23:59"))
    for wrong in ("1899-12-31T23:59", "3000-01-01T00:00", "9999-12-31T23:59"):
        error = raised_error(lambda wrong=wrong: times.check_year("date", at(wrong)))  # type: ignore[misc]
        assert error == ("date", "date: expected a year from 1900 to 2999")


NOW = at("2026-06-01T12:00").replace(tzinfo=UTC)
OLD = make_event("2026-07-01T20:00", "2026-07-02T02:00")


def test_rescheduling_without_end_date_keeps_duration() -> None:
    later = at("2026-07-08T21:00")
    same_duration = EventValues(status=Status.PUBLISHED, date=later, keeps_duration=True)
    assert same_duration.applied_to(OLD, NOW).end_date == at("2026-07-09T03:00")
    end_removed = EventValues(status=Status.PUBLISHED, date=later)
    assert end_removed.applied_to(OLD, NOW).end_date is None
    undated = EventValues(status=Status.CANCELLED, keeps_duration=True)
    assert undated.applied_to(OLD, NOW).end_date is None
    without_end = make_event("2026-07-01T20:00")
    assert same_duration.applied_to(without_end, NOW).end_date is None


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
def test_time_zone_changes_only_with_new_location_or_explicit_zone(
    draft: dict[str, object], zone: str
) -> None:
    fields: dict[str, object] = {"status": Status.PUBLISHED, "date": OLD.date, **draft}
    assert EventValues(**fields).applied_to(OLD, NOW).time_zone == zone  # type: ignore[arg-type]


def test_date_facet_ranges_use_local_days() -> None:
    ranges = {span.name: span for span in facets.date_ranges(at("2026-06-05T22:30"), ROME)}
    assert ranges["today"] == DateRange("today", at("2026-06-05T22:00"), at("2026-06-06T21:59:59"))
    assert ranges["weekend"] == DateRange(
        "weekend", at("2026-06-05T22:30"), at("2026-06-08T03:59:59")
    )
    longest = {span.name: span for span in facets.date_ranges(at("2026-10-25T12:00"), ROME)}[
        "today"
    ]
    assert longest == DateRange("today", at("2026-10-24T22:00"), at("2026-10-25T22:59:59"))


def test_relaxing_when_filter_restores_default_statuses() -> None:
    statuses = frozenset({Status.PUBLISHED, Status.COMPLETED})
    criteria = Criteria(
        when="now", time_range=TimeRange(at("2026-06-05"), at("2026-06-05")), statuses=statuses
    )
    assert list(relaxations(criteria)) == [({"when": ""}, Criteria())]
