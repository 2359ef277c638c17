"""Base structs of what is on the wire: camelCase names, and what every API answers alike."""

from collections.abc import Callable
from typing import Any, Generic, Self, TypeVar

import msgspec

from services.kit.http.paging import Page

T = TypeVar("T")
V = TypeVar("V")


def about(meaning: str, example: object) -> msgspec.Meta:
    """Return what an API document tells of a field; the viewer offers the example to be sent."""
    return msgspec.Meta(description=meaning, examples=[example])


class Input(msgspec.Struct, frozen=True, rename="camel"):
    """What clients send; what is absent has its default."""


class View(msgspec.Struct, frozen=True, rename="camel", omit_defaults=True):
    """What clients read; what has its default is absent instead of null."""


class Confirmation(View, frozen=True):
    """What was done."""

    message: str


class PageView(View, Generic[V], frozen=True, kw_only=True):
    """A page of a list.

    A subclass declares `items` once more, as API documents do not see the type of an inherited one.
    """

    items: list[V]
    limit: int
    offset: int
    has_more: bool

    @classmethod
    def of(cls, page: Page[T], view: Callable[[T], V], **fields: Any) -> Self:
        """Return a page for the wire.

        Args:
            page: from a use case.
            view: shows one of its items.
            fields: what a subclass has besides.
        """
        return cls(
            items=[view(item) for item in page.items],
            limit=page.window.limit,
            offset=page.window.offset,
            has_more=page.has_more,
            **fields,
        )
