"""Parses and validates the query parameters of the interactions API."""

from collections.abc import Collection, Sequence
from contextlib import suppress
from datetime import date, timedelta
from typing import Annotated, get_args

from litestar.params import FromQuery, QueryParameter

from services.contracts.errors import InvalidError
from services.contracts.messages import EventStatus
from services.interactions import domain
from services.kit.http import paging

MAX_LIMIT = 100
# The longest statistics period is two years, including a leap day.
MAX_PERIOD = timedelta(days=731)
STATUSES: tuple[str, ...] = get_args(EventStatus)
Limit = FromQuery[str | None]
Text = Annotated[str, QueryParameter(max_length=255)]


def parse_window(limit: str | None, offset: str | None) -> paging.Window:
    """Parse the `limit` and `offset` parameters. See `paging.exact_window`."""
    return paging.exact_window(limit, offset, maximum=MAX_LIMIT)


def parse_rating(text: str | None) -> int | None:
    """Parse the `rating` filter. Return None if it is absent or empty.

    Raises:
        InvalidError: the value is not an integer from 1 to 5.
    """
    if not text:
        return None
    if text not in domain.RATINGS:
        raise InvalidError("rating: expected a whole number from 1 to 5", field="rating")
    return int(text)


def days(first: str, last: str) -> Sequence[date]:
    """Parse the `from` and `to` parameters into a list of days that includes both.

    Raises:
        InvalidError: a date is malformed, or the period is negative or longer than two years.
    """
    start = _day("from", first)
    end = _day("to", last)
    if not timedelta() <= end - start <= MAX_PERIOD:
        raise InvalidError("to: expected a day from `from` to two years after it", field="to")
    return [start + timedelta(number) for number in range((end - start).days + 1)]


def _day(name: str, text: str) -> date:
    with suppress(ValueError):
        day = date.fromisoformat(text)
        # `fromisoformat` also accepts forms such as 20260501 and 2026-W18-5, which the API does
        # not.
        if day.isoformat() == text:
            return day
    raise InvalidError(f"{name}: expected a date as YYYY-MM-DD", field=name)


def choice(name: str, text: str | None, allowed: Collection[str]) -> str | None:
    """Parse a parameter with a fixed set of values. Return None if it is absent or empty.

    Raises:
        InvalidError: the value is not in `allowed`.
    """
    if not text:
        return None
    if text not in allowed:
        raise InvalidError(f"{name}: expected one of {', '.join(allowed)}", field=name)
    return text
