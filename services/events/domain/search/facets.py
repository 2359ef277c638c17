"""Search facets: result counts by tag, city, price band and date range."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import date, datetime, time, timedelta
from math import inf
from typing import Final

from services.contracts import nights
from services.contracts.errors import InvalidError
from services.events.domain import times

NAMES: Final = ("tags", "cities", "price", "date")
# The (minimum, maximum) bands of the price facet, inclusive and in major currency units.
PRICE_BANDS: Final = ((0.0, 0.0), (0.0, 10.0), (10.0, 20.0), (20.0, 50.0), (50.0, inf))


@dataclass(frozen=True)
class DateRange:
    """A named, inclusive date range in naive UTC. None means unbounded."""

    name: str
    start: datetime | None
    end: datetime | None


@dataclass(frozen=True)
class Count:
    """A facet value and its number of events. `dates` is set only for the date facet."""

    value: str
    count: int
    dates: DateRange | None = None


@dataclass(frozen=True)
class Facets:
    """The total and the facet counts of a search.

    Attributes:
        total: the number of matching events.
        exact: False if counting stopped at the limit.
        counts: the values of each facet, counted without the search's filter on that facet.
        sampled: the facets that were counted over only the first events, up to the limit.
    """

    total: int
    exact: bool
    counts: Mapping[str, Sequence[Count]] = field(default_factory=dict)
    sampled: Sequence[str] = ()


def names(text: str | None) -> tuple[str, ...]:
    """Parse the comma-separated `facets` parameter.

    Raises:
        InvalidError: a facet name is unknown.
    """
    requested = [name.strip() for name in (text or "").split(",") if name.strip()]
    if not set(requested) <= set(NAMES):
        raise InvalidError(f"facets: expected some of {', '.join(NAMES)}", field="facets")
    return tuple(name for name in NAMES if name in requested)


def date_ranges(now: datetime, zone: str | None) -> list[DateRange]:
    """Return the ranges of the date facet, such as today and this weekend, in a time zone.

    During a weekend, "weekend" covers only the remaining time.

    Args:
        now: the current time in naive UTC.
        zone: an IANA time zone name, or None for UTC.
    """
    today = nights.local(now, zone).date()
    second = now.replace(microsecond=0)
    weekend = times.time_range("weekend", second, zone)
    return [
        _days("today", today, 1, zone),
        _days("tomorrow", today + timedelta(days=1), 1, zone),
        DateRange("weekend", weekend.start, weekend.end.replace(microsecond=0)),
        _days("week", today, 7, zone),
        _days("month", today, 30, zone),
        DateRange("upcoming", second, None),
        DateRange("past", None, second),
    ]


def _days(name: str, first: date, count: int, zone: str | None) -> DateRange:
    midnight, end = (
        nights.instant(datetime.combine(day, time()), zone)
        for day in (first, first + timedelta(days=count))
    )
    return DateRange(name, midnight, end - timedelta(seconds=1))


def band_text(band: tuple[float, float]) -> str:
    """Format a price band as a value of the `price` parameter, such as "10,20"."""
    return ",".join("Infinity" if end == inf else f"{end:g}" for end in band)
