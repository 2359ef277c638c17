"""Base classes for API request and response bodies, with camelCase field names."""

from collections.abc import Callable
from typing import Any, Generic, Self, TypeVar

import msgspec

from services.kit.http.paging import Page

T = TypeVar("T")
V = TypeVar("V")


def about(description: str, example: object) -> msgspec.Meta:
    """Return a field's description and example for the OpenAPI document."""
    return msgspec.Meta(description=description, examples=[example])


class Input(msgspec.Struct, frozen=True, rename="camel"):
    """Base class of request bodies. Omitted fields take their defaults."""


class View(msgspec.Struct, frozen=True, rename="camel", omit_defaults=True):
    """Base class of response bodies. Fields that have their default value are omitted."""


class Confirmation(View, frozen=True):
    """A message confirming that the operation succeeded."""

    message: str


class PageView(View, Generic[V], frozen=True, kw_only=True):
    """Base class of paginated responses.

    Subclasses must redeclare `items`, because the OpenAPI generator cannot resolve its type here.
    """

    items: list[V]
    limit: int
    offset: int
    has_more: bool

    @classmethod
    def of(cls, page: Page[T], view: Callable[[T], V], **fields: Any) -> Self:
        """Convert a page of results to a response body.

        Args:
            page: The page returned by a use case.
            view: Converts one item to its response type.
            fields: Additional fields of the subclass.
        """
        return cls(
            items=[view(item) for item in page.items],
            limit=page.window.limit,
            offset=page.window.offset,
            has_more=page.has_more,
            **fields,
        )
