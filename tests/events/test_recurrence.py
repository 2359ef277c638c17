"""The dates and hours of a series, and the plans for its changes."""

import uuid
from datetime import UTC, date, datetime, time, timedelta
from typing import Any

import pytest
from msgspec.structs import replace

from services.contracts import nights
from services.contracts.errors import InvalidError
from services.events.domain import series_changes
from services.events.domain.event import Status
from services.events.domain.feed import FeedSignals, ranked
from services.events.domain.publication import Decision
from services.events.domain.recurrence import Frequency, Hours, Rule
from services.events.domain.series import Series, Template

ROME = "Europe/Rome"
FRIDAY = date(2031, 3, 7)
NOW = datetime(2031, 3, 3, 12, tzinfo=UTC)
WEEKLY = Rule(frequency=Frequency.WEEKLY, starts_on=FRIDAY)
SERIES = Series(
    id="series",
    creator_id="club",
    created_at=NOW,
    slug_code="k7qm4x2p",
    secret=str(uuid.UUID(int=1)),
    managed_by="club",
    rule=WEEKLY,
    hours=Hours(start=time(23), minutes=360, time_zone=ROME),
    template=Template(title="Venerdì"),
)


def test_nights_at_one_in_rome_are_on_saturday_and_listed_under_friday() -> None:
    hours = Hours(start=time(1), minutes=300, time_zone=ROME)
    fridays = WEEKLY.dates(FRIDAY, date(2031, 11, 30))
    starts = [hours.on(friday)[0] for friday in fridays]

    assert len(fridays) == 39
    assert {f"{nights.local(start, ROME):%a %H:%M}" for start in starts} == {"Sat 01:00"}
    assert [nights.night_of(start, ROME) for start in starts] == fridays
    assert {start.hour for start in starts} == {0, 23}


@pytest.mark.parametrize(
    ("night", "start", "minutes", "expected"),
    [
        (date(2031, 3, 29), time(23), 360, ("23:00", "05:00", 5)),
        (date(2031, 10, 25), time(23), 360, ("23:00", "05:00", 7)),
        (date(2031, 3, 29), time(2, 30), 150, ("03:30", "05:00", 1.5)),
        (date(2031, 3, 29), time(2, 30), 30, ("03:30", "04:00", 0.5)),
        (date(2031, 10, 25), time(2, 30), 150, ("02:30", "05:00", 3.5)),
    ],
)
def test_hours_when_the_clocks_change_follow_the_venues_clock(
    night: date, start: time, minutes: int, expected: tuple[str, str, float]
) -> None:
    begins, ends = Hours(start=start, minutes=minutes, time_zone=ROME).on(night)

    assert ends is not None
    on_clock = [f"{nights.local(moment, ROME):%H:%M}" for moment in (begins, ends)]
    assert (*on_clock, (ends - begins) / timedelta(hours=1)) == expected


def test_hours_of_a_night_with_a_clock_change_are_those_on_the_clock() -> None:
    start, end = SERIES.hours.on(date(2031, 3, 29))
    assert Hours.of(start, end, ROME) == SERIES.hours


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"interval": 3}, ["03-28", "04-18", "05-09", "05-30"]),
        ({"until": date(2031, 3, 21)}, ["03-14", "03-21"]),
        ({"frequency": Frequency.MONTHLY, "week": 1}, ["04-04", "05-02"]),
        ({"frequency": Frequency.MONTHLY, "week": -1}, ["03-28", "04-25", "05-30"]),
    ],
)
def test_rule_expands_to_its_dates(fields: dict[str, Any], expected: list[str]) -> None:
    dates = replace(WEEKLY, **fields).dates(date(2031, 3, 8), date(2031, 5, 31))
    assert [f"{day:%m-%d}" for day in dates] == expected


@pytest.mark.parametrize(
    ("fields", "field"),
    [
        ({"interval": 0}, "rule.interval"),
        ({"week": 1}, "rule.week"),
        ({"frequency": Frequency.MONTHLY}, "rule.week"),
        ({"frequency": Frequency.MONTHLY, "week": 2}, "rule.week"),
        ({"until": date.max}, "rule.until"),
    ],
)
def test_invalid_rule_names_its_field(fields: dict[str, Any], field: str) -> None:
    with pytest.raises(InvalidError) as raised:
        replace(WEEKLY, **fields).check()
    assert raised.value.field == field


def test_night_id_cannot_be_derived_without_the_secret() -> None:
    other = replace(SERIES, secret=str(uuid.UUID(int=2)))
    assert SERIES.night_id(FRIDAY) == replace(SERIES, version=9).night_id(FRIDAY)
    assert SERIES.night_id(FRIDAY) != other.night_id(FRIDAY)


def test_plan_never_removes_a_published_night_because_an_order_can_arrive() -> None:
    slots = SERIES.free_slots(NOW)[:2]
    published, draft = (SERIES.new_night(slot, NOW) for slot in slots)
    old = SERIES.with_slots(NOW, slots)
    ended = replace(old, rule=replace(WEEKLY, until=NOW.date()))
    events = [replace(published, status=Status.PUBLISHED), draft]

    _, (kept, deleted) = series_changes.plan(
        old, ended, events, spread=None, committed_ids=(), now=NOW
    )

    assert kept.values is not None
    assert (kept.values.date, kept.occurrence.decision) == (published.date, Decision.CANCEL)
    assert deleted.values is None


def test_feed_has_only_the_best_night_of_a_series() -> None:
    events = [
        replace(SERIES.new_night(slot, NOW), status=Status.PUBLISHED)
        for slot in SERIES.free_slots(NOW)
    ]
    entries = ranked(reversed(events), FeedSignals(), NOW)
    assert [entry.event_id for entry in entries] == [events[0].id]


def test_old_rule_continues_until_a_later_rule_starts() -> None:
    saturday = FRIDAY + timedelta(weeks=12, days=1)
    new = replace(SERIES, rule=replace(WEEKLY, starts_on=saturday))

    new, _ = series_changes.plan(SERIES, new, [], spread=None, committed_ids=(), now=NOW)

    fridays = [FRIDAY + timedelta(weeks=weeks) for weeks in range(12)]
    assert new.free_slots(NOW, saturday) == [*fridays, saturday]
    ended = replace(new, rule=replace(new.rule, until=fridays[1]))
    assert ended.free_slots(NOW, saturday) == fridays[:2]


def test_changed_rule_moves_no_night_to_the_date_of_another() -> None:
    slots = SERIES.free_slots(NOW)[:2]
    first, second = (SERIES.new_night(slot, NOW) for slot in slots)
    saturday = FRIDAY + timedelta(days=1)
    moved = replace(second, date=SERIES.hours.on(saturday)[0], end_date=None)
    old = SERIES.with_slots(NOW, slots)
    new = replace(old, rule=replace(WEEKLY, starts_on=saturday))

    _, plans = series_changes.plan(old, new, [first, moved], spread=None, committed_ids=(), now=NOW)

    assert plans[0].values is None
