"""When news goes out by each channel, and how long it is kept."""

from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest
from hypothesis import given
from hypothesis import strategies as st

from services.notifications.application import wording
from services.notifications.domain import Kind, ListedKind, Preferences, QuietHours, notification

ZONES = ("Europe/Rome", "Asia/Kolkata", "America/New_York", "UTC")
hours = st.integers(0, 23)
instants = st.integers(0, 366 * 24 * 60).map(
    lambda minutes: datetime(2026, 1, 1, tzinfo=UTC) + timedelta(minutes=minutes)
)


@given(
    kind=st.sampled_from(sorted(wording.LINES)),
    quiet=st.builds(QuietHours, hours, hours),
    zone=st.sampled_from(ZONES),
    now=instants,
    daily=st.booleans(),
)
def test_a_mail_is_due_within_two_days_and_never_in_quiet_hours(
    *, kind: ListedKind, quiet: QuietHours, zone: str, now: datetime, daily: bool
) -> None:
    wishes = Preferences(mailed=frozenset({kind}), quiet_hours=quiet, time_zone=zone, daily=daily)
    due = wishes.due(kind, now, now - timedelta(minutes=1))
    assert timedelta(minutes=14) <= due["mail"] - now <= timedelta(days=2)
    assert timedelta() <= due["push"] - now <= timedelta(days=1)
    for moment in due.values():
        assert not quiet.covers(moment.astimezone(ZoneInfo(zone)).hour)


def test_only_what_can_wait_waits_for_the_evening() -> None:
    now = datetime(2026, 5, 1, 8, tzinfo=UTC)
    wishes = Preferences(
        mailed=frozenset({"like", "reminder"}), daily=True, time_zone="Europe/Rome"
    )
    assert wishes.due("like", now, None)["mail"] == datetime(2026, 5, 1, 16, tzinfo=UTC)
    assert wishes.due("reminder", now, None)["mail"] == now + timedelta(minutes=5)
    assert wishes.due("follow", now, None) == {"push": now}


@pytest.mark.parametrize(("hour", "minute"), [(0, 57), (1, 20)])
def test_a_mail_waits_five_minutes_also_while_the_clocks_go_back(hour: int, minute: int) -> None:
    now = datetime(2026, 10, 25, hour, minute, tzinfo=UTC)
    due = Preferences(time_zone="Europe/Athens").due("reminder", now, None)
    assert due["mail"] == now + timedelta(minutes=5)


@pytest.mark.parametrize(
    ("begin", "end", "quiet"), [(1, 3, [1, 2]), (22, 1, [0, 22, 23]), (5, 5, [])]
)
def test_quiet_hours_have_their_first_and_not_their_last(
    begin: int, end: int, quiet: list[int]
) -> None:
    assert list(filter(QuietHours(begin, end).covers, range(24))) == quiet


def test_news_of_the_night_is_pushed_on_the_hour_of_the_next_morning() -> None:
    now = datetime(2026, 5, 1, 21, 30, 30, 30, tzinfo=UTC)
    wishes = Preferences(quiet_hours=QuietHours(23, 8), time_zone="Europe/Rome")
    assert wishes.due("like", now, None) == {"push": datetime(2026, 5, 2, 6, tzinfo=UTC)}


@pytest.mark.parametrize(
    ("kind", "lists", "days"),
    [("like", ["v1", "v2"], 180), ("reminder", ["v2"], 180), ("message", [], 7)],
)
def test_the_kind_says_where_news_is_listed_and_for_how_long(
    kind: Kind, lists: list[str], days: int
) -> None:
    now = datetime(2026, 5, 1, tzinfo=UTC)
    one = notification(kind, "anna", {}, ["night"], now)
    assert (one.lists, one.created_at, one.updated_at) == (lists, now, now)
    assert one.expires_at == now + timedelta(days=days)
