"""Keeps what searches read in step with the events: terms, places and the bins of prices."""

import asyncio
from collections.abc import Sequence
from datetime import timedelta
from typing import Final

from services.events.domain.search import shingles
from services.events.storage.search.places import Places
from services.events.storage.search.price_bins import BinRepair
from services.events.storage.search.term_index import TermIndex
from services.kit.storage.leases import Lease
from services.kit.storage.mongo import Collection, Document, Mongo

BATCH: Final = 200
PAUSE_SECONDS: Final = 60.0


class IndexMaintenance:
    """One service's; several replicas may do all of it at once without harm."""

    def __init__(
        self, database: Mongo, events: Collection, term_index: TermIndex, places: Places
    ) -> None:
        self._events = events
        self._term_index = term_index
        self._places = places
        self._bins = BinRepair(events)
        self._lease = Lease(database, "vocabulary", term=timedelta(seconds=2 * PAUSE_SECONDS))

    async def prepare(self) -> None:
        """Index the terms and places of all events where the collection of terms was lost."""
        if await self._term_index.is_empty():
            await self._reindex()

    async def run(self) -> None:
        """Recount terms and places, and repair bins, until cancelled."""
        try:
            while True:
                busy = await self._lease.claim() and await self.run_once()
                await asyncio.sleep(0 if busy else PAUSE_SECONDS)
        finally:
            await self._lease.release()

    async def run_once(self) -> bool:
        """Do a batch of each and tell whether more waits."""
        steps = self._term_index.recount, self._places.recount, self._bins.advance
        return BATCH in [await step(BATCH) for step in steps]

    async def index(self, events: Sequence[Document]) -> None:
        """Store the terms and places of events that are not there yet, before the events are.

        Args:
            events: their documents, or of each the ``terms`` and ``geo``.
        """
        terms = (term for event in events for term in event["terms"])
        await self._term_index.add(one for one in terms if not one.startswith(shingles.PREFIX))
        points = (event["geo"] for event in events)
        await self._places.add(point for point in points if point is not None)

    async def _reindex(self) -> None:
        last, rows = "", [Document()]
        while rows:
            query = {"_id": {"$gt": last}}
            found = self._events.find(query, {"terms": 1, "geo": 1}).sort("_id").limit(BATCH)
            rows = await found.to_list()
            await self.index(rows)
            last = rows[-1]["_id"] if rows else last
