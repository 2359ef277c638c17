"""To which day a night belongs and when it ends, for every context that knows events (ADR 21).

Instants are naive UTC, as events hold them. A night belongs to the day on which it began: until six
in the morning it is still yesterday's.
"""

from datetime import UTC, date, datetime, time, timedelta
from typing import Final
from zoneinfo import ZoneInfo

MORNING: Final = time(6)
MIN_LENGTH: Final = timedelta(hours=4)


def local(moment: datetime, zone: str | None) -> datetime:
    """Return the wall clock's time of an instant, without zone."""
    return moment.replace(tzinfo=UTC).astimezone(_zone(zone)).replace(tzinfo=None)


def instant(wall: datetime, zone: str | None) -> datetime:
    """Return the instant at which a wall clock shows a time, the first if it does so twice."""
    return wall.replace(tzinfo=_zone(zone)).astimezone(UTC).replace(tzinfo=None)


def _zone(name: str | None) -> ZoneInfo:
    return ZoneInfo(name or "UTC")


def night_of(moment: datetime, zone: str | None) -> date:
    """Return the day that the night of an instant began on."""
    return (local(moment, zone) - timedelta(hours=MORNING.hour)).date()


def morning_after(day: date, zone: str | None) -> datetime:
    """Return when the night of a day is over."""
    return instant(datetime.combine(day + timedelta(days=1), MORNING), zone)


def end_of(start: datetime, end: datetime | None, zone: str | None) -> datetime:
    """Return when something ends that may not say so itself."""
    return end or max(morning_after(night_of(start, zone), zone), start + MIN_LENGTH)
