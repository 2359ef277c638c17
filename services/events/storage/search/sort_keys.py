"""Sort keys and range filters for keyset pagination."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any, Final

from services.kit.storage.mongo import Document

EARLIEST: Final = datetime(1, 1, 1, tzinfo=UTC)
NULLABLE: Final = "date"


@dataclass(frozen=True)
class SortKey:
    """A sort order on one field, with `_id` as the tie-breaker in the same direction."""

    field: str
    descending: bool = False

    @property
    def sort(self) -> dict[str, int]:
        """The MongoDB sort specification."""
        direction = -1 if self.descending else 1
        return {self.field: direction, "_id": direction}

    def position(self, row: Document) -> list[Any]:
        """Return a document's cursor position: its sort value and its ID."""
        return [row[self.field], row["_id"]]

    def seek(self, position: Sequence[Any]) -> list[tuple[Document, dict[str, int]]]:
        """Return the (filter, sort) queries that read, in sequence, everything after a position.

        The first query reads the remaining ties, sorted by `_id` alone so that an index provides
        the order. Nulls sort lowest and need their own query, because range operators skip them.
        """
        value, last_id = position
        operator = "$lt" if self.descending else "$gt"
        by_id = {"_id": self.sort["_id"]}
        equal: Document = {self.field: value, "_id": {operator: last_id}}
        if value is not None:
            queries = [(equal, by_id), ({self.field: {operator: value}}, self.sort)]
            nulls_follow = self.descending and self.field == NULLABLE
            return [*queries, ({self.field: None}, by_id)] if nulls_follow else queries
        if self.descending:
            return [(equal, by_id)]
        return [(equal, by_id), ({self.field: {"$gte": EARLIEST}}, self.sort)]


@dataclass(frozen=True)
class StartAndEnd(SortKey):
    """The order by start date in which the end breaks ties, for events that overlap a time range.

    An index in this order skips all the ended events of one start time with a single seek.
    """

    field: str = "date"

    @property
    def sort(self) -> dict[str, int]:
        """The MongoDB sort specification."""
        return dict.fromkeys((self.field, "endsAt", "_id"), -1 if self.descending else 1)

    def position(self, row: Document) -> list[Any]:
        """Return a document's cursor position: its start and end, and its ID."""
        return [[row[self.field], row["endsAt"]], row["_id"]]

    def seek(self, position: Sequence[Any]) -> list[tuple[Document, dict[str, int]]]:
        """Return the (filter, sort) queries that read, in sequence, everything after a position."""
        value, last_id = position
        if not isinstance(value, list):  # Release 0.2.0 issued this cursor.
            return super().seek(position)
        start, end = value
        ties = SortKey("endsAt", self.descending).seek([end, last_id])
        later = {self.field: {"$lt" if self.descending else "$gt": start}}
        return [*(({self.field: start, **query}, sort) for query, sort in ties), (later, self.sort)]
