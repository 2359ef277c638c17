"""Text search by relevance: matches without typos first, then matches with typos.

A small result set is loaded and scored in Python (`ScoredScan`). A large one would take too long,
so it is read in relevance buckets, from exact title matches down to infix matches. Each bucket is
an index scan in date order.
"""

from collections.abc import AsyncIterator, Iterator, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property
from typing import Any, Final, Self

from services.contracts.errors import InvalidError
from services.events.domain.search import scoring, synonyms
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.query_term import MIN_MATCH_WEIGHT, QueryTerm
from services.events.domain.search.scoring import Query
from services.events.storage.search import buckets, filters
from services.events.storage.search.buckets import TYPOS
from services.events.storage.search.index_scan import EVENT_PROJECTION, Hit, IndexScan, ResultStream
from services.events.storage.search.sort_keys import EARLIEST, SortKey
from services.events.storage.search.term_index import MAX_COUNTED, TermIndex, TermReader
from services.events.storage.search.term_pairs import Statistics
from services.kit.storage.mongo import Collection, Document

# Only this many query words are expanded with synonyms and typos. The rest match literally.
MAX_LOOKED_UP: Final = 12
# The two ways to read matches: scored individually, or in relevance buckets.
SCORED = 0
BUCKETS = 1
UPCOMING = 0
PAST = 1
UNDATED = 2
# Typo matches are included only if fewer events than this match without typos.
TYPOS_BELOW: Final = 20
# If a query word occurs in at most this many events, try scoring the matches individually.
MAX_SELECTIVE_EVENTS = 300
# With more matches than this, use relevance buckets instead of scoring each event.
MAX_SCORED = 200
# Later result pages may score more matches than the first page. Otherwise a few new events could
# force a switch to relevance buckets, which would change the order between pages.
MAX_SCORED_LATER = 2_000
# The assumed fraction of events that pass each non-text filter, for estimating result sizes.
FILTERED_SHARE = 0.2
# Up to this many matches, loading full documents is cheaper than a second query for the page.
MAX_READ_WHOLE = 150
SCORED_BY: Final = {"terms": 1, "date": 1}
WITH_TERMS: Final = {name: 0 for name in EVENT_PROJECTION if name != "terms"}

StreamKey = tuple[int, ...]
BY_DATE = SortKey("date")
LATEST_FIRST = SortKey("date", descending=True)


@dataclass
class TextQuery:
    """Plans the text part of a search and builds its MongoDB filters and result streams."""

    rows: Collection
    terms: TermReader
    statistics: Statistics
    query: Query
    criteria: Criteria
    now: datetime
    as_of: datetime
    # Whether typo matches are included. None until decided, then fixed for all later pages.
    with_typos: bool | None = None
    _are_typos_listed: bool = False

    @classmethod
    async def read(
        cls,
        rows: Collection,
        term_index: TermIndex,
        criteria: Criteria,
        now: datetime,
        as_of: datetime,
        idf_weights: Sequence[int] = (),
    ) -> Self:
        """Build a text query by looking up the search's words in the word index.

        Args:
            rows: the events collection.
            term_index: the index of the distinct words in public events.
            criteria: the parsed search parameters.
            now: the current time.
            as_of: the boundary between upcoming and past events, fixed for all result pages.
            idf_weights: the words' rarity multipliers from the cursor, so that scores are stable
                across pages. Empty on the first page.
        """
        required_words = synonyms.required_words(criteria.texts)
        required_texts = [text for text in criteria.texts if text in required_words]
        terms = term_index.reader(fresh=criteria.is_fresh)
        splits = len(idf_weights) - len(required_texts) if idf_weights else None
        required = await terms.query_terms(required_texts[:MAX_LOOKED_UP], splits)
        required += [_unexpanded_term(*text) for text in required_texts[MAX_LOOKED_UP:]]
        optional = [
            _unexpanded_term(*text) for text in criteria.texts if text not in required_words
        ]
        if len(idf_weights) != len(required):
            idf_weights = tuple(scoring.idf_weight(word.events) for word in required)
        query = Query(required, optional, idf_weights)
        return cls(rows, terms, await term_index.statistics(), query, criteria, now, as_of)

    async def allows_typos(self) -> bool:
        """Return whether the search includes typo matches, and load those matches if it does.

        Typos are tolerated if fewer than 20 events match without typos. The count ignores filters,
        so that adding a filter does not change which words match.
        """
        if self.with_typos is None:
            self.with_typos = await self._few_match()
        if self.with_typos and not self._are_typos_listed:
            self._are_typos_listed = True
            await self.terms.add_typo_matches(self.query.required[:MAX_LOOKED_UP])
        return self.with_typos

    async def extend_to_private(self) -> None:
        """Make the query words match drafts and unlisted events, whose words are not indexed."""
        await self.allows_typos()
        for word in self.query.required:
            word.match_unindexed()

    @property
    def may_scan_all(self) -> bool:
        """Whether the query could scan every event: it has several words and no usable index."""
        are_several = len(self.query.required) > 1
        return are_several and buckets.index_of(self.matching(MIN_MATCH_WEIGHT)) is None

    async def _few_match(self) -> bool:
        required = self.query.required
        if any(not word.too_many_matches and word.events < TYPOS_BELOW for word in required):
            return True
        exact = self.matching(MIN_MATCH_WEIGHT)
        index = buckets.index_of(exact)
        if index is None:  # Every query word is a substring of hundreds of indexed words.
            return False
        public = filters.all_of(
            [exact, filters.PUBLIC, filters.not_hidden(self.criteria.visibility)]
        )
        # A hinted find with `skip` is cheaper than a count, which runs as an aggregation.
        last = self.rows.find_one(public, {"_id": 1}, skip=TYPOS_BELOW - 1, hint=index)
        return await last is None

    async def filter(self) -> Document:
        """Return the text query as a filter, for searches that are not sorted by relevance."""
        return self.matching(1 if await self.allows_typos() else MIN_MATCH_WEIGHT)

    @cached_property
    def alternatives(self) -> list[Document]:
        """The search's status filters, of which an event must match one."""
        return filters.alternatives(self.criteria, self.now)

    @cached_property
    def conditions(self) -> list[Document]:
        """The search's filters other than status and text."""
        return filters.conditions(self.criteria)

    async def streams(
        self, stage: int, mode: int | None
    ) -> AsyncIterator[tuple[StreamKey, ResultStream]]:
        """Yield the text matches as consecutive result streams, most relevant stream first.

        Args:
            stage: `EXACT` for events that match without typos, `TYPOS` for those that need typos.
            mode: how the previous page ranked the matches: `SCORED` (each event individually) or
                `BUCKETS` (in tiers of match quality). None chooses by the number of matches.

        Yields:
            (key, stream) pairs. A pagination cursor stores the key to resume in that stream.

        Raises:
            InvalidError: `mode` is `SCORED`, but there are now too many matches to score.
        """
        required = self.query.required
        if stage == TYPOS and not any(word.typo_matches for word in required):
            return
        if stage != TYPOS and not all(word.matches or word.too_many_matches for word in required):
            return
        if mode != BUCKETS and (mode == SCORED or self._is_selective()):
            scored = ScoredScan(self, stage, MAX_SCORED_LATER if mode == SCORED else MAX_SCORED)
            if not await scored.overflows():
                yield (stage, SCORED, 0, 0, 0), scored
                return
            if mode == SCORED:
                raise InvalidError(
                    "cursor: the results have changed; omit it to start over", field="cursor"
                )
        ranked_buckets = list(buckets.relevance_buckets(self.query, stage, self.statistics))
        for undated in (False, True):
            for floor, condition in ranked_buckets:
                for period, stream in self._scans(condition, undated=undated):
                    yield (stage, BUCKETS, int(undated), -floor, period), stream

    def _is_selective(self) -> bool:
        """Estimate whether there are few enough matches to score each one."""
        if self.criteria.includes_private:
            return True
        required = self.query.required
        counts = [MAX_COUNTED if word.too_many_matches else word.events for word in required]
        if min(counts) <= MAX_SELECTIVE_EVENTS:
            return True
        if min(counts) >= MAX_COUNTED or (len(counts) == 1 and not self.conditions):
            return False
        total = max(self.statistics.events, 1)
        expected = total * FILTERED_SHARE ** len(self.conditions)
        for count in counts:
            expected *= min(count / total, 1)
        return expected < MAX_SCORED

    def matching(self, min_weight: int) -> Document:
        """Build a filter for events that match all required query words with `min_weight` or more.

        A weight measures match quality, from 1 (two typos) to 20 (exact word in the title).
        """
        return buckets.matching(self.query.required, min_weight, self.statistics)

    def _scans(self, condition: Document, *, undated: bool) -> Iterator[tuple[int, ResultStream]]:
        """Yield numbered index scans over the events that match `condition`, one per time period.

        Upcoming events come first (soonest first), then past events (latest first). With `undated`,
        only events without a date are scanned.
        """
        periods: list[tuple[Document, SortKey]] = [
            ({"date": {"$gte": self.as_of}}, BY_DATE),
            ({"date": {"$gte": EARLIEST, "$lt": self.as_of}}, LATEST_FIRST),
        ]
        if self.criteria.statuses == filters.PUBLISHED_ONLY:
            del periods[1:]
        if undated:
            periods = [({"date": None}, BY_DATE)] if len(periods) > 1 else []
        for period, (dates, sort_key) in enumerate(periods):
            conditions = [condition, dates, filters.any_of(self.alternatives), *self.conditions]
            yield period, IndexScan(self.rows, [{}], conditions, sort_key)


@dataclass
class ScoredScan:
    """A result stream that loads up to `max_hits` matches and sorts them by relevance score."""

    text: TextQuery
    stage: int
    max_hits: int
    _hits: list[Hit] = field(default_factory=list)
    _rows: list[Document] | None = None

    @cached_property
    def reads_documents(self) -> bool:
        """Whether few enough matches are expected to load full documents in the first query.

        The estimate assumes that words occur together, like "silent disco", except for city names.
        """
        words = self.text.query.required
        total = max(self.text.statistics.events, 1)
        expected: float = min((word.events for word in words if not word.is_city), default=total)
        for city in (word for word in words if word.is_city):
            expected *= min(city.events / total, 1)
        return expected <= MAX_READ_WHOLE

    async def overflows(self) -> bool:
        """Return whether there are too many matches to score individually."""
        return len(await self._read()) > self.max_hits

    async def read(self, after: Sequence[Any] | None, skip: int, limit: int) -> list[Hit]:
        """Return the hits after cursor position `after`, in order of relevance."""
        hits = await self._scored()
        remaining = hits if after is None else [hit for hit in hits if hit.position > list(after)]
        return remaining[skip : skip + limit]

    async def size(self, limit: int) -> int:
        """Count the matching events, up to `limit`."""
        return min(len(await self._scored()), limit)

    async def _read(self) -> list[Document]:
        if self._rows is None:
            text = self.text
            words = (
                buckets.matching_by_typos(text.query.required, text.statistics)
                if self.stage == TYPOS
                else text.matching(MIN_MATCH_WEIGHT)
            )
            conditions = [words, filters.any_of(text.alternatives), *text.conditions]
            fields = WITH_TERMS if self.reads_documents else SCORED_BY
            rows = text.rows.find(filters.all_of(conditions), fields)
            if not text.conditions:
                # Without a hint, the planner would also try every index that starts with `status`.
                rows = rows.hint(buckets.index_of(words))
            limit = self.max_hits + 1
            self._rows = await rows.batch_size(limit).limit(limit).to_list()
        return self._rows

    async def _scored(self) -> list[Hit]:
        if not self._hits:
            for row in await self._read():
                score = self.text.query.score(row["terms"], typos=self.stage == TYPOS)
                if score is not None:
                    position = [-score, *self._closeness(row), row["_id"]]
                    document = row if self.reads_documents else None
                    self._hits.append(Hit(row["_id"], position, document))
            self._hits.sort(key=lambda hit: hit.position)
        return self._hits

    def _closeness(self, row: Document) -> list[float]:
        """Return a sort key for equal scores: upcoming, past, then undated, nearest date first."""
        if row["date"] is None:
            return [UNDATED, 0]
        ahead = (row["date"] - self.text.as_of).total_seconds()
        return [UPCOMING, ahead] if ahead >= 0 else [PAST, -ahead]


def _unexpanded_term(word: str, fields: str) -> QueryTerm:
    """Build a query term that matches by pattern, without a lookup in the word index."""
    term = QueryTerm(word, fields, too_many_matches=True)
    term.add_match(word, fields, 0)
    return term
