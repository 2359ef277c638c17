"""Pagination parameters: `limit` and `cursor`, or `limit` and `offset` on legacy routes."""

import base64
import re
from collections.abc import Sequence
from contextlib import suppress
from typing import Generic, TypeVar

import msgspec

from services.contracts.errors import InvalidError

T = TypeVar("T")

MAX_OFFSET = 1_000_000
MAX_DIGITS = 12
DEFAULT_PAGE_SIZE = 20
MAX_PAGE_SIZE = 100
CURSOR_BYTES = 6
_CURSOR = re.compile(r"[A-Za-z0-9_-]{8}")


class Window(msgspec.Struct, frozen=True):
    """The limit and offset of a requested result page."""

    limit: int
    offset: int


class Page(msgspec.Struct, Generic[T], frozen=True):
    """One page of results. ``position`` is a storage-specific cursor for the next page."""

    items: Sequence[T]
    window: Window
    has_more: bool
    position: bytes = b""


def window(limit: str | None, offset: str | None, *, default: int, maximum: int) -> Window:
    """Parse the limit and offset query parameters, clamping the limit to the maximum.

    Raises:
        InvalidError: A value is not an integer or is out of range.
    """
    return Window(
        limit=min(parse_integer("limit", limit, default, 1), maximum),
        offset=parse_integer("offset", offset, 0, 0),
    )


def exact_window(
    limit: str | None, offset: str | None, *, maximum: int, default: int | None = None
) -> Window:
    """Parse the limit and offset query parameters, rejecting a limit above the maximum.

    A missing limit falls back to `default`, and then to `maximum`.

    Raises:
        InvalidError: A value is not an integer or is out of range.
    """
    return Window(
        limit=parse_integer("limit", limit, default or maximum, 1, maximum),
        offset=parse_integer("offset", offset, 0, 0),
    )


def page_size(limit: str | None) -> int:
    """Parse the limit of a route with cursor pagination, clamping it to the maximum.

    Raises:
        InvalidError: The value is not a positive integer.
    """
    return min(parse_integer("limit", limit, DEFAULT_PAGE_SIZE, 1), MAX_PAGE_SIZE)


def cursor_window(limit: str | None, cursor: str | None) -> Window:
    """Parse the limit and cursor query parameters of a list that is read by offset.

    Raises:
        InvalidError: The limit or the cursor is invalid.
    """
    return Window(page_size(limit), decode_cursor(cursor, MAX_OFFSET))


def encode_cursor(position: int) -> str:
    """Return an opaque cursor for an offset or a sequence number.

    The cursor needs no signature, because a forged one only selects another page of the same list.
    """
    return base64.urlsafe_b64encode(position.to_bytes(CURSOR_BYTES)).decode()


def decode_cursor(cursor: str | None, maximum: int = 256**CURSOR_BYTES) -> int:
    """Return the position in a cursor from `encode_cursor`, or 0 if there is no cursor.

    Raises:
        InvalidError: The cursor is malformed, or its position exceeds the maximum.
    """
    if not cursor:
        return 0
    if _CURSOR.fullmatch(cursor):
        position = int.from_bytes(base64.urlsafe_b64decode(cursor))
        if position <= maximum:
            return position
    raise InvalidError("cursor: expected the nextCursor of the previous page", field="cursor")


def requested_offset(offset: str | None, cursor: str | None) -> int:
    """Return how many rows a request skips. Return 0 for values that its route will reject."""
    position = 0
    with suppress(InvalidError):
        position = parse_integer("offset", offset, 0, 0)
    with suppress(InvalidError):
        position = max(position, decode_cursor(cursor, MAX_OFFSET))
    return position


def page_from_lookahead(items: Sequence[T], requested: Window) -> Page[T]:
    """Build a page from up to ``limit + 1`` items. The extra item signals a next page."""
    return Page(items[: requested.limit], requested, len(items) > requested.limit)


def page_from_total(items: Sequence[T], requested: Window, total: int) -> Page[T]:
    """Build a page from its items and the total number of results."""
    return Page(items, requested, requested.offset + requested.limit < total)


def parse_integer(
    name: str, text: str | None, default: int, minimum: int, maximum: int = MAX_OFFSET
) -> int:
    """Parse an integer query parameter. Return the default if it is missing or empty.

    Raises:
        InvalidError: The value is not an integer between the minimum and the maximum.
    """
    if text is None or text == "":
        return default
    is_number = text.isascii() and text.isdigit() and len(text) <= MAX_DIGITS
    number = int(text) if is_number else minimum - 1
    if not minimum <= number <= maximum:
        raise InvalidError(
            f"{name}: expected a whole number from {minimum} to {maximum}", field=name
        )
    return number
