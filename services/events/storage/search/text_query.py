"""Searches by words: first what matches them all, then what matches but for typos, the best first.

Few matches are read and scored one by one (`ScoredScan`). Where there are many, reading them all
would take longer than anybody waits: they come in relevance buckets, each a scan of an index, from
what has every word in its title down to what has one as a part of another word.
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
from services.events.storage.search.index_scan import DERIVED, Hit, IndexScan, ResultStream
from services.events.storage.search.sort_keys import EARLIEST, SortKey
from services.events.storage.search.term_index import MAX_COUNTED, TermIndex, TermReader
from services.events.storage.search.term_pairs import Statistics
from services.kit.storage.mongo import Collection, Document

# So many words are looked up with their forms and typos; more of them must stand as they are.
MAX_LOOKED_UP: Final = 12
# How a stage is read: scored one by one, or by buckets.
SCORED = 0
BUCKETS = 1
UPCOMING = 0
PAST = 1
UNDATED = 2
TYPOS_BELOW: Final = 20
# A word in so few events, past ones among them, has its matches scored one by one.
FEW = 300
# With more matches than this, a page fills soon enough bucket by bucket.
MAX_SCORED = 200
# On later pages, which keep the order of the first, however many events have come since.
MAX_SCORED_LATER = 2_000
FILTERED_SHARE = 0.2
# To read so many whole events, about half of which are past, costs what a second command does.
MAX_READ_WHOLE = 150
SCORED_BY: Final = {"terms": 1, "date": 1}
WITH_TERMS: Final = {name: 0 for name in DERIVED if name != "terms"}

StreamKey = tuple[int, ...]
BY_DATE = SortKey("date")
LATEST_FIRST = SortKey("date", descending=True)


@dataclass
class TextQuery:
    """The words of a search as the database is asked for them."""

    rows: Collection
    terms: TermReader
    statistics: Statistics
    query: Query
    criteria: Criteria
    now: datetime
    as_of: datetime
    # Whether typos count, once that is decided; later pages keep what the first one decided.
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
        """Look a search's words up; ``idf_weights`` are those of its first page, one per term."""
        must = synonyms.required_words(criteria.texts)
        asked = [one for one in criteria.texts if one in must]
        terms = term_index.reader(fresh=criteria.is_fresh)
        splits = len(idf_weights) - len(asked) if idf_weights else None
        required = await terms.query_terms(asked[:MAX_LOOKED_UP], splits)
        required += [_as_it_is(*one) for one in asked[MAX_LOOKED_UP:]]
        optional = [_as_it_is(*one) for one in criteria.texts if one not in must]
        if len(idf_weights) != len(required):
            idf_weights = tuple(scoring.idf_weight(word.events) for word in required)
        query = Query(required, optional, idf_weights)
        return cls(rows, terms, await term_index.statistics(), query, criteria, now, as_of)

    async def allows_typos(self) -> bool:
        """Tell whether typos count: only where hardly any event matches the words as they are.

        Filters are left out of it, so that a search means the same words with and without them.
        """
        if self.with_typos is None:
            self.with_typos = await self._few_match()
        if self.with_typos and not self._are_typos_listed:
            self._are_typos_listed = True
            await self.terms.add_typo_matches(self.query.required[:MAX_LOOKED_UP])
        return self.with_typos

    async def extend_to_drafts(self) -> None:
        """Have the words compared with one organization's events: drafts are not in `TermIndex`."""
        await self.allows_typos()
        for word in self.query.required:
            word.match_unindexed()

    @property
    def may_scan_all(self) -> bool:
        """Whether no index finds the words, and, as they are several, no event may have them."""
        are_several = len(self.query.required) > 1
        return are_several and buckets.index_of(self.matching(MIN_MATCH_WEIGHT)) is None

    async def _few_match(self) -> bool:
        required = self.query.required
        if any(not one.too_many_matches and one.events < TYPOS_BELOW for one in required):
            return True
        exact = self.matching(MIN_MATCH_WEIGHT)
        index = buckets.index_of(exact)
        if index is None:  # each is a part of hundreds of words
            return False
        public = filters.every([exact, filters.NO_DRAFT])
        # A count is an aggregation, and without the hint the planner would race other indexes.
        last = self.rows.find_one(public, {"_id": 1}, skip=TYPOS_BELOW - 1, hint=index)
        return await last is None

    async def filter(self) -> Document:
        """Return the words as a condition, for a search that has another order."""
        return self.matching(1 if await self.allows_typos() else MIN_MATCH_WEIGHT)

    @cached_property
    def alternatives(self) -> list[Document]:
        """Conditions on the status."""
        return filters.alternatives(self.criteria.statuses, self.now)

    @cached_property
    def conditions(self) -> list[Document]:
        """All conditions but status and words."""
        return filters.conditions(self.criteria)

    async def streams(
        self, stage: int, mode: int | None
    ) -> AsyncIterator[tuple[StreamKey, ResultStream]]:
        """Yield the streams of a stage; ``mode`` is the one that an earlier page was read in."""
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
                raise InvalidError("cursor: too much has changed; leave it out", field="cursor")
        found = list(buckets.relevance_buckets(self.query, stage, self.statistics))
        for undated in (False, True):
            for floor, condition in found:
                for when, stream in self._scans(condition, undated=undated):
                    yield (stage, BUCKETS, int(undated), -floor, when), stream

    def _is_selective(self) -> bool:
        """Tell whether matches are likely few enough to be scored one by one."""
        if self.criteria.includes_drafts:
            return True
        required = self.query.required
        counts = [MAX_COUNTED if word.too_many_matches else word.events for word in required]
        if min(counts) <= FEW:
            return True
        if min(counts) >= MAX_COUNTED or (len(counts) == 1 and not self.conditions):
            return False
        total = max(self.statistics.events, 1)
        expected = total * FILTERED_SHARE ** len(self.conditions)
        for count in counts:
            expected *= min(count / total, 1)
        return expected < MAX_SCORED

    def matching(self, least: int) -> Document:
        """Select events in which each required word matches with at least a weight."""
        return buckets.matching(self.query.required, least, self.statistics)

    def _scans(self, condition: Document, *, undated: bool) -> Iterator[tuple[int, ResultStream]]:
        """Yield what is to come, soonest first, then what is past, latest first."""
        whens: list[tuple[Document, SortKey]] = [
            ({"date": {"$gte": self.as_of}}, BY_DATE),
            ({"date": {"$gte": EARLIEST, "$lt": self.as_of}}, LATEST_FIRST),
        ]
        if self.criteria.statuses == filters.COMING_ONLY:
            del whens[1:]
        if undated:
            whens = [({"date": None}, BY_DATE)] if len(whens) > 1 else []
        for when, (dates, sort_key) in enumerate(whens):
            conditions = [condition, dates, filters.some(self.alternatives), *self.conditions]
            yield when, IndexScan(self.rows, [{}], conditions, sort_key)


@dataclass
class ScoredScan:
    """All matches, scored one by one, if they are no more than ``most``."""

    text: TextQuery
    stage: int
    most: int
    _hits: list[Hit] = field(default_factory=list)
    _found: list[Document] | None = None

    @cached_property
    def reads_documents(self) -> bool:
        """Whether so few are likely that their documents are read at once.

        Words of titles may always come together, as "silent disco" does; a city has its share.
        """
        words = self.text.query.required
        total = max(self.text.statistics.events, 1)
        expected: float = min((one.events for one in words if not one.is_city), default=total)
        for city in (one for one in words if one.is_city):
            expected *= min(city.events / total, 1)
        return expected <= MAX_READ_WHOLE

    async def overflows(self) -> bool:
        """Tell whether there are too many."""
        return len(await self._read()) > self.most

    async def read(self, after: Sequence[Any] | None, skip: int, limit: int) -> list[Hit]:
        """Return the best after a position."""
        hits = await self._scored()
        left = hits if after is None else [hit for hit in hits if hit.position > list(after)]
        return left[skip : skip + limit]

    async def size(self, most: int) -> int:
        """Return how many there are, at most so many."""
        return min(len(await self._scored()), most)

    async def _read(self) -> list[Document]:
        if self._found is None:
            text = self.text
            words = (
                buckets.matching_by_typos(text.query.required, text.statistics)
                if self.stage == TYPOS
                else text.matching(MIN_MATCH_WEIGHT)
            )
            conditions = [words, filters.some(text.alternatives), *text.conditions]
            fields = WITH_TERMS if self.reads_documents else SCORED_BY
            rows = text.rows.find(filters.every(conditions), fields)
            if not text.conditions:
                # The planner would race every index that begins with the status against it.
                rows = rows.hint(buckets.index_of(words))
            most = self.most + 1
            self._found = await rows.batch_size(most).limit(most).to_list()
        return self._found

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
        if row["date"] is None:
            return [UNDATED, 0]
        ahead = (row["date"] - self.text.as_of).total_seconds()
        return [UPCOMING, ahead] if ahead >= 0 else [PAST, -ahead]


def _as_it_is(word: str, fields: str) -> QueryTerm:
    """Return the query term of a word that nobody looks up."""
    term = QueryTerm(word, fields, too_many_matches=True)
    term.add_match(word, fields, 0)
    return term
