"""What chat reads from a query, checked."""

from typing import Annotated

from litestar.params import FromQuery, QueryParameter

from services.kit.http import paging

MAX_LIMIT = 100
CONVERSATIONS = 20
MESSAGES = 50
Limit = FromQuery[str | None]
Text = Annotated[str, QueryParameter(max_length=255)]
RecipientId = Annotated[str, QueryParameter(name="recipientId", max_length=255)]


def window(limit: str | None, offset: str | None, default: int) -> paging.Window:
    """Return the part of a list that is asked for; see `paging.exact_window`."""
    return paging.exact_window(limit, offset, default=default, maximum=MAX_LIMIT)


def number(text: str | None) -> int | None:
    """Return before which message is read, ``None`` for from the newest on.

    Raises:
        InvalidError: it is no number of a message.
    """
    return paging.whole("before", text, 0, 1) or None
