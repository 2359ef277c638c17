"""What a search can be narrowed down by: each value with the parameters that choose it."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import date, datetime, time, timedelta
from math import inf
from typing import Final

from services.contracts import nights
from services.contracts.errors import InvalidError
from services.events.domain import times

NAMES: Final = ("tags", "cities", "price", "date")
# In major units; a band is what the price parameter of the same two numbers finds.
PRICE_BANDS: Final = ((0.0, 0.0), (0.0, 10.0), (10.0, 20.0), (20.0, 50.0), (50.0, inf))


@dataclass(frozen=True)
class DateRange:
    """A named stretch of time, both ends included; naive UTC, ``None`` for open."""

    name: str
    start: datetime | None
    end: datetime | None


@dataclass(frozen=True)
class Count:
    """A value and how many events have it; ``dates`` where it is a stretch of time."""

    value: str
    count: int
    dates: DateRange | None = None


@dataclass(frozen=True)
class Facets:
    """How many events a search finds, and how many each narrower one would.

    Args:
        total: of the search itself.
        exact: false where there are so many that only a part was counted.
        counts: per name, without what the search itself chose of that name.
    """

    total: int
    exact: bool
    counts: Mapping[str, Sequence[Count]] = field(default_factory=dict)


def names(text: str | None) -> tuple[str, ...]:
    """Return the known names of a CSV.

    Raises:
        InvalidError: an unknown one.
    """
    asked = [name.strip() for name in (text or "").split(",") if name.strip()]
    if not set(asked) <= set(NAMES):
        raise InvalidError(f"facets: expected some of {', '.join(NAMES)}", field="facets")
    return tuple(name for name in NAMES if name in asked)


def date_ranges(now: datetime, zone: str | None) -> list[DateRange]:
    """Return the stretches of time that people choose from, by the days of a time zone.

    The weekend is what is left of it, as `when` means it.

    Args:
        now: naive UTC.
        zone: its IANA name, ``None`` for UTC.
    """
    today = nights.local(now, zone).date()
    second = now.replace(microsecond=0)
    weekend = times.stretch("weekend", second, zone)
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
    """Return a band as the price parameter that chooses it."""
    return ",".join("Infinity" if end == inf else f"{end:g}" for end in band)
