"""Reads a search page by page: streams of results one after the other, and cursors within them."""

from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Final

import bson
from bson.codec_options import CodecOptions

from services.events.domain.event import Event
from services.events.domain.search.criteria import Criteria
from services.events.domain.times import MAX_LENGTH
from services.events.storage import documents
from services.events.storage.search import filters
from services.events.storage.search.buckets import EXACT, TYPOS
from services.events.storage.search.distance_scan import DistanceScan
from services.events.storage.search.index_scan import DERIVED, Hit, IndexScan, ResultStream
from services.events.storage.search.places import Places
from services.events.storage.search.sort_keys import EARLIEST, SortKey
from services.events.storage.search.term_index import TermIndex
from services.events.storage.search.text_query import TextQuery
from services.kit.http.paging import Page, Window
from services.kit.storage.mongo import Collection, Document

KEYS: Final = {"date": "date", "instant": "createdAt", "title": "titleKey", "price": "leastPrice"}
BY_DATE = SortKey("date")
NEWEST = SortKey("createdAt", descending=True)
MOST_VOTED: Final = SortKey("popularity", descending=True)
AWARE: Final = CodecOptions[Document](tz_aware=True)

StreamKey = tuple[int, ...]


@dataclass(frozen=True)
class Position:
    """Where a page begins.

    Args:
        as_of: what was to come then counts as to come on all pages; see `Search._as_of`.
        stream: the one that the last page ended in.
        after: where in that stream.
        idf_weights: of the words, as they were on the first page.
        with_typos: whether typos count, where a page has decided that.
    """

    as_of: datetime
    stream: StreamKey | None = None
    after: list[Any] | None = None
    idf_weights: tuple[int, ...] = ()
    with_typos: bool | None = None

    @classmethod
    def decode(cls, position: bytes) -> "Position":
        """Return what `encode` wrote."""
        as_of, stream, after, idf_weights, *with_typos = bson.decode(position, AWARE).values()
        return cls(as_of, tuple(stream), after, tuple(idf_weights), *with_typos)

    def encode(self) -> bytes:
        """Return it as bytes."""
        return bson.encode({name: one for name, one in vars(self).items() if one is not None})


class Search:
    """One search."""

    def __init__(
        self,
        rows: Collection,
        term_index: TermIndex,
        places: Places,
        criteria: Criteria,
        now: datetime,
    ) -> None:
        self._rows = rows
        self._term_index = term_index
        self._places = places
        self._criteria = criteria
        self._now = now
        self._text: TextQuery | None = None

    async def page(self, asked: Window, position: bytes | None) -> Page[Event]:
        """Return a page; ``position`` is where the last one said that it goes on."""
        start = Position.decode(position) if position else Position(self._as_of())
        wanted = asked.limit + 1
        skip = asked.offset
        found: list[tuple[StreamKey, Hit]] = []
        async for key, stream in self._streams(start):
            after = start.after if key == start.stream else None
            hits = await stream.read(after, skip, wanted - len(found))
            found += [(key, hit) for hit in hits]
            if len(found) == wanted:
                break
            if skip:
                skip = 0 if hits else skip - await stream.size(skip)
        return await self._page(found, asked, start.as_of)

    def _as_of(self) -> datetime:
        """Return what parts coming from past events on all pages; it is a part of the cursor.

        Where the order does not depend on it, it is a midnight before the start of every ongoing
        event. An unchanged page thus keeps its ETag.
        """
        criteria = self._criteria
        if criteria.statuses != filters.COMING_ONLY and (criteria.texts or criteria.other):
            return self._now
        return self._now.replace(hour=0, minute=0, second=0, microsecond=0) - MAX_LENGTH

    async def _page(
        self, found: list[tuple[StreamKey, Hit]], asked: Window, as_of: datetime
    ) -> Page[Event]:
        shown = found[: asked.limit]
        rows = await self._rows_of([hit for _, hit in shown])
        has_more = len(found) > asked.limit
        position = b""
        if has_more:
            key, last = shown[-1]
            idf_weights = tuple(self._text.query.idf_weights) if self._text else ()
            with_typos = self._text.with_typos if self._text else None
            position = Position(as_of, key, last.position, idf_weights, with_typos).encode()
        return Page([documents.event(row) for row in rows], asked, has_more, position)

    async def _rows_of(self, hits: list[Hit]) -> list[Document]:
        """Return the documents of hits; one that was removed meanwhile is left out."""
        missing = [hit.id for hit in hits if hit.row is None]
        read: dict[str, Document] = {hit.id: hit.row for hit in hits if hit.row is not None}
        if missing:
            rows = self._rows.find({"_id": {"$in": missing}}, DERIVED).limit(len(missing))
            read |= {row["_id"]: row async for row in rows}
        return [read[hit.id] for hit in hits if hit.id in read]

    async def _streams(self, start: Position) -> AsyncIterator[tuple[StreamKey, ResultStream]]:
        """Yield the streams of a search from where a page begins, each with its key."""
        async for key, stream in self._all_streams(start):
            if start.stream is None or key >= start.stream:
                yield key, stream

    async def _all_streams(self, start: Position) -> AsyncIterator[tuple[StreamKey, ResultStream]]:
        criteria = self._criteria
        text = await self._text_query(start)
        if text and not (criteria.other or criteria.near or criteria.sort_by):
            async for keyed in self._by_relevance(text, start.stream):
                yield keyed
            return
        for number, stream in enumerate(await self._sorted(start.as_of)):
            yield (number,), stream

    async def _text_query(self, start: Position) -> TextQuery | None:
        """Return the words of the search, as they weighed on its first page."""
        if self._criteria.texts and self._text is None:
            text = self._text = await TextQuery.read(
                self._rows,
                self._term_index,
                self._criteria,
                self._now,
                start.as_of,
                start.idf_weights,
            )
            text.with_typos = start.with_typos
            if self._criteria.includes_drafts:
                await text.extend_to_drafts()
        return self._text

    async def _by_relevance(
        self, text: TextQuery, key: StreamKey | None
    ) -> AsyncIterator[tuple[StreamKey, ResultStream]]:
        first = key[0] if key else EXACT
        for stage in (EXACT, TYPOS)[first:]:
            if stage == TYPOS and not await text.allows_typos():
                return
            mode = key[1] if key and first == stage else None
            async for keyed in text.streams(stage, mode):
                yield keyed

    async def _sorted(self, as_of: datetime) -> list[ResultStream]:
        """Return the streams of a search that has another order than relevance."""
        criteria = self._criteria
        conditions = await self.conditions()
        if criteria.other is not None:
            return self._named(conditions, as_of)
        sort_key = SortKey(KEYS[criteria.sort_by or "date"], criteria.descending)
        if criteria.near is None:
            return [self._scan(sort_key, conditions)]
        nearest = DistanceScan(self._scan(sort_key, conditions), self._places, criteria.near)
        return [nearest, self._scan(sort_key, [*conditions, {"spot": None}])]

    @property
    def alternatives(self) -> list[Document]:
        """Conditions on the status."""
        return filters.alternatives(self._criteria.statuses, self._now)

    async def conditions(self, *, but: str = "") -> list[Document]:
        """Return all conditions but the status; ``but`` is a part of the search to leave out."""
        text = await self._text_query(Position(self._now))
        plain = filters.conditions(self._criteria, but=[but])
        return [*plain, await text.filter()] if text else plain

    async def query(self, *, but: str = "") -> Document:
        """Return the whole search as one condition, whatever its order."""
        conditions = await self.conditions(but=but)
        if self._criteria.other == "upcoming":
            conditions.append({"date": {"$gte": self._now}})
        return filters.every([filters.some(self.alternatives), *conditions])

    async def finds_any(self) -> bool:
        """Tell whether the search finds anything; no, where all events might be read for it."""
        text = await self._text_query(Position(self._now))
        if text and text.may_scan_all and self._criteria.organization_id is None:
            return False
        return await self._rows.find_one(await self.query(), {"_id": 1}) is not None

    def _scan(
        self,
        sort_key: SortKey,
        conditions: list[Document],
        alternatives: list[Document] | None = None,
    ) -> IndexScan:
        return IndexScan(self._rows, alternatives or self.alternatives, conditions, sort_key)

    def _named(self, conditions: list[Document], as_of: datetime) -> list[ResultStream]:
        criteria = self._criteria
        coming: Document = {"date": {"$gte": as_of}}
        if criteria.other == "upcoming":
            return [self._scan(BY_DATE, [*conditions, coming])]
        if criteria.other == "recently_added":
            return [self._scan(NEWEST, conditions)]
        if criteria.other == "popular":
            return self._popular(conditions, as_of)
        if criteria.other == "feed" and criteria.tags:
            liked = list(criteria.tags)
            return [
                self._scan(BY_DATE, [*conditions, {"tags": {way: liked}}])
                for way in ("$in", "$nin")
            ]
        return [self._scan(BY_DATE, conditions)]

    def _popular(self, conditions: list[Document], as_of: datetime) -> list[ResultStream]:
        """Return what is to come, then the rest.

        Completed events that are to come and published ones that are past hardly exist, but an
        index by votes would be walked to its end to find that out: they are read by date.
        """
        coming = filters.apart(self.alternatives, filters.COMPLETED)
        past = filters.apart(self.alternatives, filters.PUBLISHED)
        streams = [self._scan(MOST_VOTED, [*conditions, {"date": {"$gte": as_of}}], coming)]
        if self._criteria.statuses != filters.COMING_ONLY:
            spans: list[Document] = [{"date": {"$gte": EARLIEST, "$lt": as_of}}, {"date": None}]
            streams += [self._scan(MOST_VOTED, [*conditions, span], past) for span in spans]
        return list(streams)
