"""Keeps the search data in sync with events: indexed words, places and dollar prices."""

import asyncio
from collections.abc import Sequence
from datetime import timedelta
from typing import Final

from services.events.domain.event import Status
from services.events.domain.search import shingles
from services.events.storage.search import price_bins
from services.events.storage.search.places import Places
from services.events.storage.search.term_index import TermIndex
from services.kit.storage.leases import Lease
from services.kit.storage.mongo import Collection, Document, Mongo

BATCH: Final = 200
PAUSE_SECONDS: Final = 60.0
INDEXED_FIELDS: Final = ("status", "isUnlisted", "terms", "geo")


class IndexMaintenance:
    """Maintains the search collections. Safe to run in several pods concurrently."""

    def __init__(
        self, database: Mongo, events: Collection, term_index: TermIndex, places: Places
    ) -> None:
        self._events = events
        self._term_index = term_index
        self._places = places
        self._rebuilds = database["search_rebuilds"]
        # The ID of the last event that `refresh_prices` checked, or None once it has finished.
        self._price_cursor: str | None = ""
        self._lease = Lease(
            database, "search-maintenance", term=timedelta(seconds=2 * PAUSE_SECONDS)
        )

    async def prepare(self) -> None:
        """Rebuild the word and place collections from the events if the word collection is empty.

        A marker document exists during the rebuild, so that the rebuild restarts after a crash.
        """
        marker = {"_id": "terms"}
        if await self._term_index.is_empty() or await self._rebuilds.find_one(marker):
            await self._rebuilds.replace_one(marker, marker, upsert=True)
            await self._reindex()
            await self._rebuilds.delete_one(marker)

    async def run(self) -> None:
        """Run search maintenance until cancelled. Only the pod that holds the lease does work."""
        clock = asyncio.get_running_loop().time
        try:
            while True:
                started = clock()
                busy = await self._lease.claim() and await self.run_once()
                # Pause for as long as the batch took, to leave capacity for searches.
                await asyncio.sleep(clock() - started if busy else PAUSE_SECONDS)
        finally:
            await self._lease.release()

    async def run_once(self) -> bool:
        """Run one batch of each maintenance task. Return True if more work may remain."""
        steps = self._term_index.recount, self._places.recount, self.refresh_prices
        return BATCH in [await step(BATCH) for step in steps]

    async def index(self, events: Sequence[Document]) -> None:
        """Add the words and places of events to the search collections, before saving the events.

        The words of drafts and unlisted events are skipped, so that they cannot affect other users'
        searches.

        Args:
            events: event documents with at least the `INDEXED_FIELDS`.
        """
        public = (
            event
            for event in events
            if event["status"] != Status.DRAFT.value and not event.get("isUnlisted")
        )
        terms = (term for event in public for term in event["terms"])
        await self._term_index.add(term for term in terms if not term.startswith(shingles.PREFIX))
        points = (event["geo"] for event in events)
        await self._places.add(point for point in points if point is not None)

    async def _reindex(self) -> None:
        last = ""
        while rows := await _page_after(self._events, last, INDEXED_FIELDS, BATCH):
            await self.index(rows)
            last = rows[-1]["_id"]

    async def refresh_prices(self, limit: int) -> int:
        """Recompute the dollar prices of the next `limit` events and return how many were read.

        Exchange rates ship with a package and change only on upgrade, so each process makes one
        pass. With a stale rate, a search for up to 20 EUR could miss a ticket that costs 20 EUR.
        """
        if self._price_cursor is None:
            return 0
        rows = await _page_after(self._events, self._price_cursor, ("prices",), limit)
        for row in rows:
            prices = [price_bins.with_dollar_price(entry) for entry in row["prices"]]
            if prices != row["prices"]:
                unchanged = {"_id": row["_id"], "prices": row["prices"]}
                await self._events.update_one(unchanged, price_bins.update(prices))
        self._price_cursor = rows[-1]["_id"] if len(rows) == limit else None
        return len(rows)


async def _page_after(
    events: Collection, last_id: str, fields: Sequence[str], limit: int
) -> list[Document]:
    rows = events.find({"_id": {"$gt": last_id}}, fields, batch_size=limit)
    return await rows.sort("_id").limit(limit).to_list()
