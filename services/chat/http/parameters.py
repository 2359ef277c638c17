"""Parses and validates the query parameters of the chat API."""

from typing import Annotated

from litestar.params import FromQuery, QueryParameter

from services.kit.http import paging

MAX_LIMIT = 100
CONVERSATION_PAGE = 20
MESSAGE_PAGE = 50
Limit = FromQuery[str | None]
Text = Annotated[str, QueryParameter(max_length=255)]
RecipientId = Annotated[str, QueryParameter(name="recipientId", max_length=255)]


def parse_window(limit: str | None, offset: str | None, default: int) -> paging.Window:
    """Parse the `limit` and `offset` parameters. See `paging.exact_window`."""
    return paging.exact_window(limit, offset, default=default, maximum=MAX_LIMIT)


def parse_before(text: str | None) -> int | None:
    """Parse the `before` parameter as a message number. Return None if it is absent.

    Raises:
        InvalidError: the value is not a positive integer.
    """
    return paging.parse_integer("before", text, 0, 1) or None
