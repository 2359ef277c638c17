"""Limits and offsets, in the page shapes of the contract."""

from collections.abc import Sequence
from typing import Generic, TypeVar

import msgspec

from services.contracts.errors import InvalidError

T = TypeVar("T")

MAX_OFFSET = 1_000_000
MAX_DIGITS = 12


class Window(msgspec.Struct, frozen=True):
    """Which part of a list is asked for."""

    limit: int
    offset: int


class Page(msgspec.Struct, Generic[T], frozen=True):
    """A part of a list, whether more follows, and from where, in the words of its storage."""

    items: Sequence[T]
    window: Window
    has_more: bool
    position: bytes = b""


def window(limit: str | None, offset: str | None, *, default: int, maximum: int) -> Window:
    """Return the window that a query names; a limit above the maximum is clamped.

    Raises:
        InvalidError: not whole numbers, a limit below 1 or an offset below 0.
    """
    return Window(
        limit=min(whole("limit", limit, default, 1), maximum),
        offset=whole("offset", offset, 0, 0),
    )


def exact_window(
    limit: str | None, offset: str | None, *, maximum: int, default: int | None = None
) -> Window:
    """Return the window that a query names; without a limit and a default, up to the maximum.

    Raises:
        InvalidError: not whole numbers, a limit that is not from 1 to the maximum, or an offset
            below 0.
    """
    return Window(
        limit=whole("limit", limit, default or maximum, 1, maximum),
        offset=whole("offset", offset, 0, 0),
    )


def cut(found: Sequence[T], asked: Window) -> Page[T]:
    """Return the page of rows that were read with ``limit + 1``."""
    return Page(found[: asked.limit], asked, len(found) > asked.limit)


def counted(found: Sequence[T], asked: Window, total: int) -> Page[T]:
    """Return the page of rows of a list that has `total` in all."""
    return Page(found, asked, asked.offset + asked.limit < total)


def whole(name: str, text: str | None, default: int, least: int, most: int = MAX_OFFSET) -> int:
    """Return the whole number that a parameter names, the default for an absent or empty one.

    Raises:
        InvalidError: it is none from the least to the most.
    """
    if text is None or text == "":
        return default
    plain = text.isascii() and text.isdigit() and len(text) <= MAX_DIGITS
    number = int(text) if plain else least - 1
    if not least <= number <= most:
        raise InvalidError(f"{name}: expected a whole number from {least} to {most}", field=name)
    return number
