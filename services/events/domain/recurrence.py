"""Expands the rule of a series to night-of dates, and gives each date its start and end."""

from datetime import date, datetime, time, timedelta
from enum import StrEnum
from typing import Final

import msgspec
from dateutil import rrule

from services.contracts import nights
from services.contracts.errors import InvalidError
from services.events.domain.times import MAX_LENGTH, YEARS

MAX_INTERVAL: Final = 8
LAST_WEEK: Final = -1
# Not every month has a fifth weekday, so the fifth is always "the last".
WEEKS_OF_MONTH: Final = (1, 2, 3, 4, LAST_WEEK)


class Frequency(StrEnum):
    """How a rule repeats."""

    WEEKLY = "weekly"
    MONTHLY = "monthly"


class Rule(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The night-of dates of a series.

    Attributes:
        starts_on: the first date. It also determines the weekday.
        interval: the number of weeks between the nights of a weekly rule.
        week: which of the month's weekdays a monthly rule selects, or -1 for the last.
        until: the last possible date.
    """

    frequency: Frequency
    starts_on: date
    interval: int = 1
    week: int | None = None
    until: date | None = None

    def check(self) -> None:
        """Raise `InvalidError` unless the rule is valid and includes its first date."""
        for name, day in (("rule.startsOn", self.starts_on), ("rule.until", self.until)):
            if day is not None and day.year not in YEARS:
                raise _invalid(name, f"a year from {YEARS[0]} to {YEARS[-1]}")
        if self.frequency is Frequency.WEEKLY:
            if not 1 <= self.interval <= MAX_INTERVAL:
                raise _invalid("rule.interval", f"1 to {MAX_INTERVAL} weeks")
            if self.week is not None:
                raise _invalid("rule.week", "no value in a weekly rule")
        elif self.interval != 1:
            raise _invalid("rule.interval", "1 in a monthly rule")
        elif self.week not in WEEKS_OF_MONTH:
            raise _invalid("rule.week", "1 to 4, or -1 for the last")
        elif not msgspec.structs.replace(self, until=None).includes(self.starts_on):
            raise _invalid("rule.week", "the week of the month that the first date is in")

    def dates(self, first: date, last: date) -> list[date]:
        """Return the rule's dates in an inclusive range."""
        expansion = rrule.rrule(
            rrule.WEEKLY if self.frequency is Frequency.WEEKLY else rrule.MONTHLY,
            dtstart=_midnight(self.starts_on),
            interval=self.interval,
            byweekday=rrule.weekday(self.starts_on.weekday(), self.week),
            until=_midnight(min(last, self.until or last)),
        )
        return [moment.date() for moment in expansion if moment.date() >= first]

    def includes(self, day: date) -> bool:
        """Return whether a date is one of the rule's dates."""
        return bool(self.dates(day, day))


class Hours(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The start and end of a night on the venue's clock.

    Attributes:
        start: the time of day. A time before 06:00 is on the day after the night-of date.
        minutes: how far the venue's clock advances until the end, or None without an end.
    """

    start: time
    minutes: int | None = None
    time_zone: str | None = None

    @classmethod
    def of(cls, start: datetime, end: datetime | None, zone: str | None) -> "Hours":
        """Return the hours of an event with these naive UTC dates."""
        local_start = nights.local(start, zone)
        minutes = None
        if end is not None:
            on_clock = nights.local(end, zone) - local_start
            # In the hour that repeats, the clock can show the end before the start.
            length = on_clock if on_clock > timedelta(0) else end - start
            minutes = max(length // timedelta(minutes=1), 1)
        return cls(start=local_start.time().replace(fold=0), minutes=minutes, time_zone=zone)

    def on(self, night: date) -> tuple[datetime, datetime | None]:
        """Return the start and end on a night-of date, in naive UTC.

        A time that the clocks skip is one hour later. A time that they repeat is its first
        occurrence. RFC 5545 has the same rules.
        """
        day = night + timedelta(days=1) if self.start < nights.MORNING else night
        local_start = datetime.combine(day, self.start)
        start = nights.instant(local_start, self.time_zone)
        if self.minutes is None:
            return start, None
        length = timedelta(minutes=self.minutes)
        end = nights.instant(local_start + length, self.time_zone)
        # A skipped start can move past the end.
        return start, min(end if end > start else start + length, start + MAX_LENGTH)


def _midnight(day: date) -> datetime:
    return datetime.combine(day, time())


def _invalid(field: str, expected: str) -> InvalidError:
    return InvalidError(f"{field}: expected {expected}", field=field)
