"""What interactions read from a query, checked."""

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
# Two years, also with a leap day.
MAX_PERIOD = timedelta(days=731)
STATUSES: tuple[str, ...] = get_args(EventStatus)
Limit = FromQuery[str | None]
Text = Annotated[str, QueryParameter(max_length=255)]


def window(limit: str | None, offset: str | None) -> paging.Window:
    """Return the part of a list that is asked for; see `paging.exact_window`."""
    return paging.exact_window(limit, offset, maximum=MAX_LIMIT)


def rating_of(text: str | None) -> int | None:
    """Return the rating that is asked for, ``None`` for any.

    Raises:
        InvalidError: it is none.
    """
    if not text:
        return None
    if text not in domain.RATINGS:
        raise InvalidError("rating: expected a whole number from 1 to 5", field="rating")
    return int(text)


def days(first: str, last: str) -> Sequence[date]:
    """Return the days from one to another, both included.

    Raises:
        InvalidError: no date, the last before the first, or more than two years after it.
    """
    start = _day("from", first)
    end = _day("to", last)
    if not timedelta() <= end - start <= MAX_PERIOD:
        raise InvalidError("to: expected a day from `from` to two years after it", field="to")
    return [start + timedelta(number) for number in range((end - start).days + 1)]


def _day(name: str, text: str) -> date:
    with suppress(ValueError):
        day = date.fromisoformat(text)
        # Other forms of ISO 8601 are read, too: 20260501, 2026-W18-5.
        if day.isoformat() == text:
            return day
    raise InvalidError(f"{name}: expected a date as YYYY-MM-DD", field=name)


def choice(name: str, text: str | None, known: Collection[str]) -> str | None:
    """Return a parameter's value, ``None`` where it has none.

    Raises:
        InvalidError: it is not among the known ones.
    """
    if not text:
        return None
    if text not in known:
        raise InvalidError(f"{name}: expected one of {', '.join(known)}", field=name)
    return text
