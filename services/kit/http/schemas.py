"""Base classes for API request and response bodies, with camelCase field names."""

from collections.abc import Callable
from typing import Annotated, Any, Generic, Self, TypeVar

import msgspec

from services.contracts.moderation import MAX_FACTS, MAX_REFERENCE
from services.kit.http.paging import Page, encode_cursor

T = TypeVar("T")
V = TypeVar("V")

DATE_TIME = msgspec.Meta(extra_json_schema={"format": "date-time"})
# Times are sent as text, because existing clients cannot parse msgspec's microseconds.
Timestamp = Annotated[str, DATE_TIME]
# The contract sends the start and end of an event in UTC without an offset, which is not RFC 3339.
NaiveTimestamp = Annotated[str, msgspec.Meta(extra_json_schema={"format": "date-time-local"})]
Date = Annotated[str, msgspec.Meta(extra_json_schema={"format": "date"})]


def about(description: str, example: object = None) -> msgspec.Meta:
    """Return a field's description for the API documents. Request fields also need an example."""
    return msgspec.Meta(description=description, examples=None if example is None else [example])


class Input(msgspec.Struct, frozen=True, rename="camel"):
    """Base class of request bodies. Omitted fields take their defaults."""


class ReasonsInput(Input, frozen=True, kw_only=True):
    """Base class of the administrators' requests that send a statement of reasons."""

    facts: Annotated[
        Annotated[str, msgspec.Meta(max_length=MAX_FACTS)] | None,
        about("Shown to the affected user, so it must not name a reporter.", "No such venue."),
    ] = None
    reference: Annotated[
        Annotated[str, msgspec.Meta(max_length=MAX_REFERENCE)] | None,
        about("The law, or the clause of the terms. Shown to the affected user.", "Section 4"),
    ] = None


class View(msgspec.Struct, frozen=True, rename="camel", omit_defaults=True):
    """Base class of response bodies. Fields that have their default value are omitted."""


class Confirmation(View, frozen=True):
    """A message confirming that the operation succeeded."""

    message: Annotated[str, about("Confirmation in English. The wording can change.")]


class PageView(View, Generic[V], frozen=True, kw_only=True):
    """Base class of the pages of legacy routes.

    Subclasses must redeclare `items`, because the OpenAPI generator cannot resolve its type here.
    """

    items: list[V]
    limit: Annotated[int, about("Page size that was applied.")]
    offset: Annotated[int, about("Number of items that were skipped.")]
    has_more: Annotated[bool, about("Whether another page follows.")]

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


class CursorPage(View, Generic[V], frozen=True, kw_only=True):
    """Base class of the pages of all other routes. Subclasses must redeclare `items`."""

    items: list[V]
    has_more: Annotated[bool, about("Whether another page follows.")]
    next_cursor: Annotated[
        str | None, about("The `cursor` of the next page. Absent on the last page.")
    ] = None

    @classmethod
    def of(cls, page: Page[T], view: Callable[[T], V], **fields: Any) -> Self:
        """Convert a page that was requested with `cursor_window`. See `PageView.of`."""
        next_offset = page.window.offset + page.window.limit
        return cls(
            items=[view(item) for item in page.items],
            has_more=page.has_more,
            next_cursor=encode_cursor(next_offset) if page.has_more else None,
            **fields,
        )
