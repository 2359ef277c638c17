"""Dates the demo events relative to the time of seeding."""

from datetime import date, datetime, time, timedelta
from typing import NamedTuple
from zoneinfo import ZoneInfo

from services.contracts.nights import MORNING
from services.seed.events import DemoEvent

WEEKDAYS = ("Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday")
DAY = timedelta(days=1)
# An upcoming event must not start while the seed is still running.
MIN_NOTICE = timedelta(minutes=10)
# The API rejects past dates, so running and past events start right after they are created.
START_DELAY = timedelta(seconds=20)
# A past event must last long enough for its tickets to be sold and checked in.
PAST_DURATION = timedelta(seconds=25)
# After backdating, these periods leave room for the check-ins and for the reviews and replies.
RUNNING_SINCE = timedelta(hours=2)
MIN_AGE = timedelta(days=4)


class Schedule(NamedTuple):
    """An event's start and end, in the venue's time zone."""

    start: datetime
    end: datetime

    @property
    def night(self) -> date:
        """The night-of date, which is the previous day for a start before 06:00."""
        return (self.start - timedelta(hours=MORNING.hour)).date()


def schedule_of(event: DemoEvent, now: datetime) -> Schedule:
    """Return when an event takes place if it is seeded at `now`, an aware UTC time."""
    zone = ZoneInfo(event.venue.city.time_zone)
    if event.state in {"running", "past"}:
        start = now.replace(microsecond=0) + START_DELAY
        end = start + PAST_DURATION if event.state == "past" else _nearest_hour(start + DAY)
        return Schedule(start.astimezone(zone), end.astimezone(zone))
    return _next_occurrence(event, now)


def backdated_schedule_of(event: DemoEvent, now: datetime) -> Schedule:
    """Return when an event that is seeded at `now` takes place once the demo is backdated."""
    if event.state == "running":
        zone = ZoneInfo(event.venue.city.time_zone)
        start = now.replace(minute=0, second=0, microsecond=0) - RUNNING_SINCE
        return Schedule(start.astimezone(zone), (start + DAY).astimezone(zone))
    return _next_occurrence(event, now - MIN_AGE if event.state == "past" else now)


def _next_occurrence(event: DemoEvent, now: datetime) -> Schedule:
    zone = ZoneInfo(event.venue.city.time_zone)
    opens, closes = map(time.fromisoformat, event.hours.split("-"))
    start = datetime.combine(now.astimezone(zone).date(), opens, zone)
    if start < now + MIN_NOTICE:
        start += DAY
    if event.day:
        days = (WEEKDAYS.index(event.day) - start.weekday()) % len(WEEKDAYS)
        start += timedelta(days=days, weeks=event.weeks_ahead)
    end = datetime.combine(start.date(), closes, zone)
    return Schedule(start, end if end > start else end + DAY)


def set_times(event: DemoEvent, schedule: Schedule) -> list[dict[str, str | None]]:
    """Return the line-up in the API's format. The acts of a running event share it equally."""
    if event.state == "past":
        return [{"name": name} for name in event.lineup]
    starts = list(event.lineup.values())
    if event.state == "running":
        length = DAY / len(starts)
        starts = [f"{schedule.end + index * length:%H:%M}" for index in range(len(starts))]
        starts[0] = f"{schedule.start:%H:%M}"
    ends = [*starts[1:], f"{schedule.end:%H:%M}"]
    return [
        {"name": name, "startTime": start, "endTime": end}
        for name, start, end in zip(event.lineup, starts, ends, strict=True)
    ]


def _nearest_hour(moment: datetime) -> datetime:
    return (moment + timedelta(minutes=30)).replace(minute=0, second=0)
