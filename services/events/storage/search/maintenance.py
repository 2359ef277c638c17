"""Keeps what searches read in step with the events: terms, places, price bins and term pairs."""

import asyncio
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime, timedelta
from typing import Final

from pymongo import UpdateOne

from services.events.domain.event import Status
from services.events.domain.search import shingles
from services.events.storage.search import price_bins, term_pairs
from services.events.storage.search.places import Places
from services.events.storage.search.term_index import TermIndex
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.leases import Lease
from services.kit.storage.mongo import Collection, Document, Mongo

BATCH: Final = 200
PAUSE_SECONDS: Final = 60.0
# Between two walks of the backfill.
INITIAL_BACKOFF = timedelta(minutes=30)
MAX_PAUSE = timedelta(days=1)
BACKOFF_FACTOR: Final = 4
PROJECTION: Final = ("leastPrice", "prices", "priceBins", "terms", term_pairs.FIELD)


class IndexMaintenance:
    """One service's; several replicas may do all of it at once without harm."""

    def __init__(
        self, database: Mongo, events: Collection, term_index: TermIndex, places: Places
    ) -> None:
        self._events = events
        self._term_index = term_index
        self._places = places
        self._reindexing = database["reindexing"]
        self._backfill = Backfill(events)
        self._lease = Lease(database, "vocabulary", term=timedelta(seconds=2 * PAUSE_SECONDS))

    async def prepare(self) -> None:
        """Index the terms and places of all events where the collection of terms was lost.

        A mark stands for as long as that takes, so that it is done again after a crash.
        """
        mark = {"_id": "terms"}
        if await self._term_index.is_empty() or await self._reindexing.find_one(mark):
            await self._reindexing.replace_one(mark, mark, upsert=True)
            await self._reindex()
            await self._reindexing.delete_one(mark)

    async def run(self) -> None:
        """Recount terms and places, and backfill, until cancelled."""
        clock = asyncio.get_running_loop().time
        try:
            while True:
                started = clock()
                busy = await self._lease.claim() and await self.run_once()
                # As long as the batch took: searches share the process and the database with it.
                await asyncio.sleep(clock() - started if busy else PAUSE_SECONDS)
        finally:
            await self._lease.release()

    async def run_once(self) -> bool:
        """Do a batch of each and tell whether more waits."""
        steps = self._term_index.recount, self._places.recount, self._backfill.advance
        return BATCH in [await step(BATCH) for step in steps]

    async def index(self, events: Sequence[Document]) -> None:
        """Store the terms and places of events that are not there yet, before the events are.

        Args:
            events: their documents, or of each the ``status``, ``terms`` and ``geo``.
        """
        public = (event for event in events if event["status"] != Status.DRAFT.value)
        terms = (term for event in public for term in event["terms"])
        await self._term_index.add(one for one in terms if not one.startswith(shingles.PREFIX))
        points = (event["geo"] for event in events)
        await self._places.add(point for point in points if point is not None)

    async def _reindex(self) -> None:
        last = ""
        while rows := await _page_after(self._events, last, ("status", "terms", "geo"), BATCH):
            await self.index(rows)
            last = rows[-1]["_id"]


class Backfill:
    """Walks all events by id, and stores the price bins and term pairs that are missing or stale.

    A version that does not know these fields leaves them as they are when it changes a price or a
    title. It only runs beside a process that has just started: so there is a walk at once, one
    after half an hour, and ever fewer while all is well.
    """

    def __init__(self, events: Collection, *, clock: Clock = utc_now) -> None:
        self._events = events
        self._clock = clock
        self._last = ""
        self._due = datetime.fromtimestamp(0, tz=UTC)
        self._pause = INITIAL_BACKOFF

    async def advance(self, limit: int) -> int:
        """Check the next events of the walk; return how many, 0 between two walks."""
        if self._clock() < self._due:
            return 0
        rows = await _page_after(self._events, self._last, PROJECTION, limit)
        if repairs := [repair for row in rows for repair in _repairs(row)]:
            await self._events.bulk_write(repairs, ordered=False)
            self._pause = INITIAL_BACKOFF
        if len(rows) < limit:
            self._last = ""
            self._due = self._clock() + self._pause
            self._pause = min(BACKOFF_FACTOR * self._pause, MAX_PAUSE)
        else:
            self._last = rows[-1]["_id"]
        return len(rows)


async def _page_after(
    events: Collection, last_id: str, fields: Sequence[str], limit: int
) -> list[Document]:
    rows = events.find({"_id": {"$gt": last_id}}, fields, batch_size=limit)
    return await rows.sort("_id").limit(limit).to_list()


def _repairs(row: Document) -> Iterator[UpdateOne]:
    converted = [price_bins.converted(entry) for entry in row["prices"]]
    if converted != row["prices"]:  # A new release has other exchange rates.
        yield UpdateOne({"_id": row["_id"], "prices": row["prices"]}, price_bins.update(converted))
    prices = [row["leastPrice"], *(price["price"] for price in row["prices"])]
    if sorted(row.get("priceBins", ())) != price_bins.of(prices):
        yield UpdateOne({"_id": row["_id"]}, [price_bins.STAGE])
    pairs = term_pairs.of(row["terms"])
    if row.get(term_pairs.FIELD) != pairs:
        # Whoever saves other terms meanwhile stores their pairs, too.
        unchanged = {"_id": row["_id"], "terms": row["terms"]}
        yield UpdateOne(unchanged, {"$set": {term_pairs.FIELD: pairs}}, hint="_id_")
