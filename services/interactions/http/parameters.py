"""Parses and validates the query parameters of the interactions API."""

from collections.abc import Collection
from typing import Annotated, get_args

from litestar.params import FromQuery, QueryParameter

from services.contracts.errors import InvalidError
from services.contracts.messages import EventStatus
from services.interactions import domain
from services.kit.http import paging

MAX_LIMIT = 100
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
