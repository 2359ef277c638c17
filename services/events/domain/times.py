"""When a night is: how long it may be, and which stretch of time people mean by tonight; no I/O.

Instants are naive UTC, as events hold them.
"""

from dataclasses import dataclass
from datetime import datetime, time, timedelta
from typing import Final

from services.contracts.errors import InvalidError
from services.contracts.nights import instant, morning_after, night_of

WHENS: Final = ("now", "tonight", "weekend")
EVENING: Final = time(18)
MAX_LENGTH: Final = timedelta(days=14)
LAST_MOMENT: Final = timedelta(milliseconds=1)
FRIDAY: Final = 4
# Beyond these years the calendar ends before a night does, in one zone or another.
YEARS: Final = range(1900, 3_000)


@dataclass(frozen=True)
class Stretch:
    """A stretch of time, both ends included; what lasts beyond its start and begins by its end."""

    start: datetime
    end: datetime


def when(name: str | None) -> str | None:
    """Return the name of a stretch of time; blank is none.

    Raises:
        InvalidError: an unknown one.
    """
    found = (name or "").strip()
    if found and found not in WHENS:
        raise InvalidError(f"when: expected one of {', '.join(WHENS)}", field="when")
    return found or None


def stretch(name: str, now: datetime, zone: str | None) -> Stretch:
    """Return what is left of a stretch of time, seen from an instant.

    Tonight is from six in the evening until six in the morning, the weekend from Friday's evening
    until Monday's morning.
    """
    if name == "now":
        return Stretch(now, now)
    first = last = night_of(now, zone)
    if name == "weekend":
        first += timedelta(days=FRIDAY - first.weekday())
        last += timedelta(days=6 - last.weekday())
    evening = instant(datetime.combine(first, EVENING), zone)
    return Stretch(max(now, evening), morning_after(last, zone) - LAST_MOMENT)


def check_end(start: datetime | None, end: datetime | None) -> None:
    """Check that something ends after it began, and not weeks later.

    Raises:
        InvalidError: it does not.
    """
    if end is None:
        return
    if start is None or not start < end <= start + MAX_LENGTH:
        expected = f"expected a time after date, at most {MAX_LENGTH.days} days later"
        raise InvalidError(f"endDate: {expected}", field="endDate")


def check_year(field: str, moment: datetime | None) -> None:
    """Check that a date is one that people plan for.

    Raises:
        InvalidError: names the field.
    """
    if moment is not None and moment.year not in YEARS:
        expected = f"expected a year from {YEARS[0]} to {YEARS[-1]}"
        raise InvalidError(f"{field}: {expected}", field=field)
