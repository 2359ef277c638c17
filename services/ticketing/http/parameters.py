"""What ticketing reads from a query, checked."""

from typing import Annotated, get_args

from litestar.params import FromQuery, QueryParameter

from services.contracts.errors import InvalidError
from services.contracts.messages import EventStatus
from services.kit.http import paging
from services.ticketing.domain import money

MAX_LIMIT = 100
STATUSES = tuple(status for status in get_args(EventStatus) if status != "DRAFT")
Number = FromQuery[str | None]
Choice = FromQuery[str | None]
EventId = Annotated[str | None, QueryParameter(name="eventId", max_length=255)]
Name = Annotated[str, QueryParameter(max_length=200)]
MinPrice = Annotated[str | None, QueryParameter(name="minPrice")]
MaxPrice = Annotated[str | None, QueryParameter(name="maxPrice")]
RedirectTo = Annotated[str, QueryParameter(name="redirect_to", max_length=2_048)]
Token = Annotated[str, QueryParameter(max_length=2_000)]


def window(limit: str | None, offset: str | None) -> paging.Window:
    """Return the part of a list that is asked for; at most 100, which is also the default."""
    return paging.window(limit, offset, default=MAX_LIMIT, maximum=MAX_LIMIT)


def price(name: str, text: str | None) -> float | None:
    """Return a price in the major unit, ``None`` for none.

    Raises:
        InvalidError: no number from 0 on.
    """
    if not text:
        return None
    try:
        value = float(text)
    except ValueError:
        value = -1.0
    if not 0 <= value <= money.MAX_AMOUNT:
        raise InvalidError(f"{name}: expected a number from 0 on", field=name)
    return value


def choice(name: str, text: str | None, known: tuple[str, ...]) -> str | None:
    """Return a parameter's value, ``None`` where it has none.

    Raises:
        InvalidError: it is not among the known ones.
    """
    if text and text not in known:
        raise InvalidError(f"{name}: expected one of {', '.join(known)}", field=name)
    return text or None
