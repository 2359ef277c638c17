"""Validates event dates and resolves the `when` search parameter to a time range.

All datetimes are naive UTC.
"""

from dataclasses import dataclass
from datetime import date, datetime, time, timedelta
from typing import Final

from services.contracts.errors import InvalidError
from services.contracts.nights import instant, morning_after, night_of

WHEN_VALUES: Final = ("now", "tonight", "weekend")
EVENING: Final = time(18)
MAX_LENGTH: Final = timedelta(days=14)
# An event without an end date ends at the next 06:00, on a day of up to 26 hours.
MAX_DEFAULT_LENGTH: Final = timedelta(hours=26)
MILLISECOND: Final = timedelta(milliseconds=1)
FRIDAY: Final = 4
# Years are bounded so that time zone conversions cannot overflow `datetime`.
YEARS: Final = range(1900, 3_000)


@dataclass(frozen=True)
class TimeRange:
    """An inclusive time range. An event matches if it overlaps the range.

    With `by_start`, an event matches only if it starts within the range.
    """

    start: datetime
    end: datetime
    by_start: bool = False


def when(name: str | None) -> str | None:
    """Validate the `when` search parameter. Return None if it is blank.

    Raises:
        InvalidError: the value is not "now", "tonight", "weekend" or a date.
    """
    value = (name or "").strip()
    if value and value not in WHEN_VALUES and not _is_date(value):
        expected = f"expected one of {', '.join(WHEN_VALUES)}, or a date (YYYY-MM-DD)"
        raise InvalidError(f"when: {expected}", field="when")
    return value or None


def _is_date(text: str) -> bool:
    try:
        return date.fromisoformat(text).year in YEARS
    except ValueError:
        return False


def time_range(name: str, now: datetime, zone: str | None) -> TimeRange:
    """Resolve a valid `when` parameter to a time range.

    In local time, tonight is 18:00 to 06:00, and the weekend is Friday 18:00 to Monday 06:00. Both
    start no earlier than `now`. A date matches the events with that night-of date.
    """
    if name not in WHEN_VALUES:
        day = date.fromisoformat(name)
        start = morning_after(day - timedelta(days=1), zone)
        return TimeRange(start, morning_after(day, zone) - MILLISECOND, by_start=True)
    if name == "now":
        return TimeRange(now, now)
    first = last = night_of(now, zone)
    if name == "weekend":
        first += timedelta(days=FRIDAY - first.weekday())
        last += timedelta(days=6 - last.weekday())
    evening = instant(datetime.combine(first, EVENING), zone)
    return TimeRange(max(now, evening), morning_after(last, zone) - MILLISECOND)


def check_end(start: datetime | None, end: datetime | None) -> None:
    """Check that an event's end, if set, is after its start and at most 14 days later.

    Raises:
        InvalidError: the end is out of range, or there is no start.
    """
    if end is None:
        return
    if start is None or not start < end <= start + MAX_LENGTH:
        expected = f"expected a time after date, at most {MAX_LENGTH.days} days later"
        raise InvalidError(f"endDate: {expected}", field="endDate")


def check_year(field: str, moment: datetime | None) -> None:
    """Check that a date's year is between 1900 and 2999.

    Raises:
        InvalidError: the year is out of range.
    """
    if moment is not None and moment.year not in YEARS:
        expected = f"expected a year from {YEARS[0]} to {YEARS[-1]}"
        raise InvalidError(f"{field}: {expected}", field=field)
