"""Executes an event search and returns one page of results.

The results are a sequence of ordered segments called streams, such as upcoming events followed by
past events. A page is filled by reading the streams in order.
"""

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
from services.events.storage.search.index_scan import EVENT_PROJECTION, Hit, IndexScan, ResultStream
from services.events.storage.search.places import Places
from services.events.storage.search.sort_keys import EARLIEST, SortKey, StartAndEnd
from services.events.storage.search.term_index import TermIndex
from services.events.storage.search.text_query import TextQuery
from services.kit.http.paging import Page, Window
from services.kit.storage.mongo import Collection, Document

SORT_FIELDS: Final = {
    "date": "date",
    "instant": "createdAt",
    "title": "titleKey",
    "price": "leastPrice",
}
BY_DATE = SortKey("date")
NEWEST = SortKey("createdAt", descending=True)
MOST_POPULAR: Final = SortKey("popularity", descending=True)
AWARE: Final = CodecOptions[Document](tz_aware=True)

StreamKey = tuple[int, ...]


@dataclass(frozen=True)
class Position:
    """The contents of a search cursor.

    Attributes:
        as_of: the boundary between upcoming and past events, fixed for all pages.
        stream: the key of the result stream in which the previous page ended.
        after: the position of the previous page's last hit in that stream.
        idf_weights: the rarity weights of the query words, fixed on the first page.
        with_typos: whether typo matches are included, or None if not yet decided.
    """

    as_of: datetime
    stream: StreamKey | None = None
    after: list[Any] | None = None
    idf_weights: tuple[int, ...] = ()
    with_typos: bool | None = None

    @classmethod
    def decode(cls, position: bytes) -> "Position":
        """Decode a cursor position from BSON."""
        as_of, stream, after, idf_weights, *with_typos = bson.decode(position, AWARE).values()
        return cls(as_of, tuple(stream), after, tuple(idf_weights), *with_typos)

    def encode(self) -> bytes:
        """Encode the cursor position as BSON."""
        return bson.encode({name: value for name, value in vars(self).items() if value is not None})


class Search:
    """Executes one search against MongoDB."""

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

    async def page(self, window: Window, position: bytes | None) -> Page[Event]:
        """Return a page of results, continuing from the previous page's `position` if given.

        Raises:
            InvalidError: so many matches were added that the previous page's order cannot continue.
        """
        start = Position.decode(position) if position else Position(self._as_of())
        needed_count = window.limit + 1
        skip = window.offset
        results: list[tuple[StreamKey, Hit]] = []
        async for key, stream in self._streams(start):
            after = start.after if key == start.stream else None
            hits = await stream.read(after, skip, needed_count - len(results))
            results += [(key, hit) for hit in hits]
            if len(results) == needed_count:
                break
            if skip:
                skip = 0 if hits else skip - await stream.size(skip)
        return await self._page(results, window, start.as_of)

    def _as_of(self) -> datetime:
        """Return the boundary between upcoming and past events, to be stored in the cursor.

        If the order does not depend on the boundary, use a midnight before the start of every
        ongoing event. The cursor and ETag of an unchanged page then stay the same all day.
        """
        criteria = self._criteria
        if criteria.statuses != filters.PUBLISHED_ONLY and (criteria.texts or criteria.other):
            return self._now
        return self._now.replace(hour=0, minute=0, second=0, microsecond=0) - MAX_LENGTH

    async def _page(
        self, results: list[tuple[StreamKey, Hit]], window: Window, as_of: datetime
    ) -> Page[Event]:
        shown = results[: window.limit]
        rows = await self._load_documents([hit for _, hit in shown])
        has_more = len(results) > window.limit
        position = b""
        if has_more:
            key, last = shown[-1]
            idf_weights = tuple(self._text.query.idf_weights) if self._text else ()
            with_typos = self._text.with_typos if self._text else None
            position = Position(as_of, key, last.position, idf_weights, with_typos).encode()
        return Page([documents.event(row) for row in rows], window, has_more, position)

    async def _load_documents(self, hits: list[Hit]) -> list[Document]:
        """Load the event documents of search hits, skipping events deleted in the meantime."""
        missing = [hit.id for hit in hits if hit.row is None]
        rows_by_id: dict[str, Document] = {hit.id: hit.row for hit in hits if hit.row is not None}
        if missing:
            rows = self._rows.find({"_id": {"$in": missing}}, EVENT_PROJECTION).limit(len(missing))
            rows_by_id |= {row["_id"]: row async for row in rows}
        return [rows_by_id[hit.id] for hit in hits if hit.id in rows_by_id]

    async def _streams(self, start: Position) -> AsyncIterator[tuple[StreamKey, ResultStream]]:
        """Yield the (key, stream) segments of the results, skipping those read by earlier pages."""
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
        """Build the text query once, reusing the word weights stored in the cursor."""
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
            if self._criteria.includes_private:
                await text.extend_to_private()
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
        """Return the result streams of a search that is not sorted by relevance."""
        criteria = self._criteria
        conditions = await self.conditions()
        if criteria.other is not None:
            return self._preset_streams(conditions, as_of)
        sort_key = self._sort_key()
        if criteria.near is None:
            return [self._scan(sort_key, conditions)]
        nearest = DistanceScan(self._scan(sort_key, conditions), self._places, criteria.near)
        return [nearest, self._scan(sort_key, [*conditions, {"placeId": None}])]

    def _sort_key(self) -> SortKey:
        criteria = self._criteria
        field = SORT_FIELDS[criteria.sort_by or "date"]
        is_overlap = criteria.time_range is not None and not criteria.time_range.by_start
        # The index of any other filter has no end date.
        is_narrowed = (
            criteria.texts or criteria.near or filters.conditions(criteria, exclude=["date"])
        )
        if field == "date" and is_overlap and not is_narrowed:
            return StartAndEnd(descending=criteria.descending)
        return SortKey(field, criteria.descending)

    @property
    def alternatives(self) -> list[Document]:
        """The search's status filters, of which an event must match one."""
        return filters.alternatives(self._criteria, self._now)

    async def conditions(self, *, exclude: str = "") -> list[Document]:
        """Return the search's filters, except for the status and the filter named by `exclude`."""
        text = await self._text_query(Position(self._now))
        plain = filters.conditions(self._criteria, exclude=[exclude])
        return [*plain, await text.filter()] if text else plain

    async def _match_conditions(self, *, exclude: str = "") -> list[Document]:
        """Return `conditions` and the filter that the preset list "upcoming" implies."""
        conditions = await self.conditions(exclude=exclude)
        if self._criteria.other == "upcoming":
            conditions.append({"date": {"$gte": self._now}})
        return conditions

    async def sample_stages(self, limit: int, *, exclude: str = "") -> list[Document]:
        """Return pipeline stages that select up to `limit` results, upcoming events first."""
        conditions = await self._match_conditions(exclude=exclude)
        upcoming: Document = {"date": {"$gte": self._now}}
        limit_stage: Document = {"$limit": limit}
        stages: list[Document] = []
        for span, direction in ((upcoming, 1), ({"$nor": [upcoming]}, -1)):
            # The sort keeps the planner on a date index. Text matches could need a sort in memory.
            order = [] if self._criteria.texts else [{"$sort": {"date": direction}}]
            for alternative in self.alternatives:
                query = filters.all_of([alternative, *conditions, span])
                branch = [{"$match": query}, *order, limit_stage]
                union = {"$unionWith": {"coll": self._rows.name, "pipeline": branch}}
                stages += [union, limit_stage] if stages else branch
        return stages

    async def has_results(self) -> bool:
        """Return whether the search has at least one result.

        Return False without checking if the text query has no usable index and could scan every
        event.
        """
        text = await self._text_query(Position(self._now))
        if text and text.may_scan_all and self._criteria.organization_id is None:
            return False
        query = filters.all_of([filters.any_of(self.alternatives), *await self._match_conditions()])
        return await self._rows.find_one(query, {"_id": 1}) is not None

    def _scan(
        self,
        sort_key: SortKey,
        conditions: list[Document],
        alternatives: list[Document] | None = None,
    ) -> IndexScan:
        return IndexScan(self._rows, alternatives or self.alternatives, conditions, sort_key)

    def _preset_streams(self, conditions: list[Document], as_of: datetime) -> list[ResultStream]:
        criteria = self._criteria
        upcoming: Document = {"date": {"$gte": as_of}}
        if criteria.other == "upcoming":
            return [self._scan(BY_DATE, [*conditions, upcoming])]
        if criteria.other == "recently_added":
            return [self._scan(NEWEST, conditions)]
        if criteria.other == "popular":
            return self._popular(conditions, as_of)
        if criteria.other == "feed" and criteria.tags:
            liked = list(criteria.tags)
            return [
                self._scan(BY_DATE, [*conditions, {"tags": {operator: liked}}])
                for operator in ("$in", "$nin")
            ]
        return [self._scan(BY_DATE, conditions)]

    def _popular(self, conditions: list[Document], as_of: datetime) -> list[ResultStream]:
        """Return result streams ordered by popularity: upcoming events first, then the rest.

        Upcoming completed events and past published events are rare, so looking for them would scan
        the whole popularity index. They get separate filters that can use the date index.
        """
        upcoming = filters.isolate_status(self.alternatives, filters.COMPLETED)
        past = filters.isolate_status(self.alternatives, filters.PUBLISHED)
        streams = [self._scan(MOST_POPULAR, [*conditions, {"date": {"$gte": as_of}}], upcoming)]
        if self._criteria.statuses != filters.PUBLISHED_ONLY:
            spans: list[Document] = [{"date": {"$gte": EARLIEST, "$lt": as_of}}, {"date": None}]
            streams += [self._scan(MOST_POPULAR, [*conditions, span], past) for span in spans]
        return list(streams)
