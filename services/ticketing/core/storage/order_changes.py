"""Finds the orders that have changed since a reader processed them (ADR 117).

Every release increments an order's ``version`` with each change. A reader stores the version that
it has processed in the order, and one index holds both numbers. Versions are small, so a few index
seeks find all orders in which they differ.
"""

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from pymongo import ASCENDING, IndexModel

from services.kit.storage import mongo
from services.kit.storage.mongo import Document

# Unpaid orders are not tracked, so that readers never write an order during its checkout.
SETTLED: Document = {"status": {"$in": ["COMPLETED", "CANCELLED"]}}
# The first version is not stored, because it is the default. `$inc` turns it into 1, not into 2.
STORED_VERSION: Document = {"$ifNull": ["$version", 0]}
# The fields of an order's summary that a writer removes. An erased name must not stay in them.
OUTDATED_FIELDS = ("summary.version", "summary.search")


@dataclass(frozen=True)
class ProcessedVersion:
    """The field in which one reader stores the `STORED_VERSION` that it has processed.

    Args:
        path: the path of the field.
        other_keys: further fields to add to the index.
    """

    path: str
    other_keys: Sequence[str] = ()

    @property
    def keys(self) -> list[tuple[str, int]]:
        """The keys of the index, which queries need as a hint."""
        names = ("eventId", "status", self.path, "version", *self.other_keys)
        return [(name, ASCENDING) for name in names]

    @property
    def index(self) -> IndexModel:
        """The index on the orders collection."""
        return IndexModel(self.keys, partialFilterExpression=SETTLED)

    async def changed(self, orders: mongo.Collection, event_ids: Collection[str]) -> list[Document]:
        """Return the branches of an `$or` that selects the changed orders of these events."""
        scope = {"eventId": {"$in": list(event_ids)}, **SETTLED}
        versions = await orders.distinct(self.path, scope, hint=self.keys, session=mongo.session())
        return [
            {**scope, self.path: None},
            *(
                {**scope, self.path: version, "version": {"$gt": version}}
                for version in versions
                if version is not None
            ),
        ]


class ChangedEvents:
    """The events whose orders this process has seen change. A restart loses them."""

    def __init__(self) -> None:
        self._event_ids: set[str] = set()
        self._has_events = asyncio.Event()

    def add(self, event_id: str) -> None:
        """Record that an order of an event has changed."""
        self._event_ids.add(event_id)
        self._has_events.set()

    async def wait(self) -> None:
        """Wait until an event is recorded."""
        await self._has_events.wait()

    def take(self) -> Collection[str]:
        """Return the recorded events, and forget them."""
        event_ids = self._event_ids
        self._event_ids = set()
        self._has_events.clear()
        return event_ids
