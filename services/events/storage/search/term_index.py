"""The search vocabulary: one document per distinct word, used to expand query words.

A word is stored before its event and outside the event's transaction, so that events with the same
new word do not conflict. A background job recounts the events of each word and deletes unused
words.

Drafts and unlisted events are not indexed, because their words would affect other users' searches.
"""

import asyncio
import re
from collections import defaultdict
from collections.abc import Awaitable, Callable, Iterable, Sequence
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Final, NamedTuple

from bson import Regex
from pymongo import ASCENDING, IndexModel, UpdateOne

from services.events.domain.search import matching
from services.events.domain.search.query_term import QueryTerm
from services.events.storage.search import filters, term_pairs
from services.events.storage.search.key_cache import KeyCache
from services.kit.caching.query_cache import QueryCache
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo
from services.kit.storage.mongo import Collection, Document, Indexes, Mongo

COLLECTION = "search_words"
# A word document has `suffixes` for infix lookups, `deletes` for typo lookups, and `fields`, the
# codes of the event fields in which the word occurs.
INDEXES: Indexes = {
    COLLECTION: [
        IndexModel([("suffixes", ASCENDING)]),
        IndexModel([("deletes", ASCENDING)]),
        IndexModel([("countedAt", ASCENDING)]),
    ]
}
MAX_LISTED_WORDS: Final = 300
# A query word can match more than `MAX_LISTED_WORDS` indexed words. If those words occur in fewer
# events than this in total, up to `MAX_RARE_WORDS` are loaded to avoid a slow regex scan.
FREQUENT = 2_000
MAX_RARE_WORDS = 5_000
MAX_TYPO_CANDIDATES: Final = 1_000
MIN_HALF: Final = 3
# A word last counted in more events than this is assumed to be still in use.
MAX_EVENTS_TO_VERIFY: Final = 20
MAX_COUNTED: Final = 5_000
# RETENTION must exceed REFRESH_INTERVAL, so a word is never deleted while a save relies on it.
REFRESH_INTERVAL = timedelta(hours=6)
RETENTION = timedelta(hours=12)
RECOUNT_INTERVAL = timedelta(hours=3)
STATISTICS_TTL = timedelta(minutes=1)
PROJECTION: Final = {"fields": 1, "events": 1}
# The `fields` of a word that occurs only in the names of organizers and artists.
NAMES_ONLY: Final = ("p",)


class TermIndex:
    """The MongoDB repository of the distinct words that occur in public events."""

    def __init__(self, database: Mongo, events: Collection, *, clock: Clock = utc_now) -> None:
        self._words = database[COLLECTION]
        self._events = events
        self._clock = clock
        self._key_cache = KeyCache()
        self.lookups = QueryCache(self._words, PROJECTION)
        self._statistics = term_pairs.Statistics(0, 0)
        self._statistics_at = datetime.fromtimestamp(0, tz=UTC)

    async def statistics(self) -> term_pairs.Statistics:
        """Return the event counts used to plan searches, cached for one minute."""
        if self._clock() - self._statistics_at > STATISTICS_TTL:
            self._statistics = term_pairs.Statistics(
                await self._events.estimated_document_count(),
                await self._events.count_documents(
                    {term_pairs.FIELD: None}, limit=term_pairs.MAX_UNPAIRED
                ),
            )
            self._statistics_at = self._clock()
        return self._statistics

    async def is_empty(self) -> bool:
        """Return whether the word collection is empty."""
        return await self._words.find_one({"_id": {"$gt": ""}}, {"_id": 1}) is None

    async def add(self, terms: Iterable[str]) -> None:
        """Add words to the search vocabulary, or mark existing words as recently used.

        Args:
            terms: words prefixed with a field code, such as ``t:notte`` for "notte" in a title.
        """
        fields: defaultdict[str, set[str]] = defaultdict(set)
        for field, _, word in (term.partition(":") for term in terms):
            fields[word].add(field)
        now = self._clock()
        # Another process may have deleted such a word in `remove_unused_names`.
        self._key_cache.discard_with_fields(fields, NAMES_ONLY)
        missing = await self._key_cache.missing(self._words, fields, now - REFRESH_INTERVAL)
        if missing:
            changes = [_upsert(word, fields[word], now) for word in missing]
            await self._words.bulk_write(changes, ordered=False)
            self.lookups.clear()

    async def remove_unused_names(self, words: Iterable[str]) -> None:
        """Delete the words of an erased or changed name, unless a public event still uses them.

        Names are personal data, so they do not wait for `recount`.
        """
        for word in words:
            query = _public_with([f"p:{word}"])
            if await self._events.find_one(query, {"_id": 1}, session=mongo.session()) is None:
                await self._words.delete_one({"_id": word, "fields": NAMES_ONLY})

    def reader(self, *, fresh: bool) -> "TermReader":
        """Return a reader for word lookups. With `fresh`, the reader bypasses the cache."""
        return TermReader(partial(self.lookups.find, fresh=fresh), self._events)

    async def recount(self, limit: int) -> int:
        """Update the event counts of up to `limit` indexed words.

        Return how many were processed.
        Only words last counted more than `RECOUNT_INTERVAL` ago are processed. A word without
        events is deleted if no event was saved with it within `RETENTION`.
        """
        now = self._clock()
        due = {"countedAt": {"$lt": now - RECOUNT_INTERVAL}}
        rows = self._words.find(due, {"fields": 1, "seenAt": 1}).sort("countedAt").limit(limit)
        return sum([await self._recount(row, now) async for row in rows])

    async def _recount(self, row: Document, now: datetime) -> int:
        terms = [f"{field}:{row['_id']}" for field in row["fields"]]
        count = await self._events.count_documents(_public_with(terms), limit=MAX_COUNTED)
        unchanged = {"_id": row["_id"], "seenAt": row["seenAt"]}
        if count == 0 and row["seenAt"] < now - RETENTION:
            await self._words.delete_one(unchanged)
        else:
            await self._words.update_one(unchanged, {"$set": {"events": count, "countedAt": now}})
        return 1


class _Lookup(NamedTuple):
    """A query term and, if its word is two indexed words joined together, those two words."""

    term: QueryTerm
    halves: Sequence[str]


class TermReader:
    """Expands query words into the indexed terms that they match.

    Args:
        find: a function that returns word documents, given a filter and a limit.
        events: the events collection.
    """

    def __init__(
        self, find: Callable[[Document, int], Awaitable[list[Document]]], events: Collection
    ) -> None:
        self._find = find
        self._events = events

    async def query_terms(
        self, texts: Sequence[tuple[str, str]], splits: int | None = None
    ) -> list[QueryTerm]:
        """Look up the indexed words that each query word matches without typos.

        A word without matches may be split into two words: "lunapark" becomes "luna" and "park".

        Args:
            texts: (normalized word, codes of the fields to search) pairs.
            splits: how many words were split for the first result page, or None on that page. Later
                pages split equally many, rarest first, so that the query keeps its meaning.
        """
        looked_up = await self._look_up(texts)
        parts: dict[int, list[QueryTerm]] = {}
        for index in sorted(range(len(looked_up)), key=lambda index: looked_up[index].term.events):
            term, halves = looked_up[index]
            if not halves:
                continue
            should_split = await self._is_unused(term) if splits is None else len(parts) < splits
            if should_split and (split := await self._split(halves, term.fields)):
                parts[index] = split
        terms = [
            part for index, (term, _) in enumerate(looked_up) for part in parts.get(index, [term])
        ]
        if terms and all(term.too_many_matches for term in terms):
            longest = max(terms, key=lambda term: len(term.word))
            terms[terms.index(longest)] = await self._expanded(longest)
        return terms

    async def _split(self, halves: Sequence[str], fields: str) -> list[QueryTerm]:
        """Expand both halves of a split word. Return an empty list unless both have matches."""
        terms = [lookup.term for lookup in await self._look_up([(half, fields) for half in halves])]
        return terms if all(term.matches for term in terms) else []

    async def _is_unused(self, term: QueryTerm) -> bool:
        """Return whether no public event matches a query word.

        Rare words are checked against the events, because the word index retains a word for hours
        after its last event is gone.
        """
        if not term.matches or term.events > MAX_EVENTS_TO_VERIFY:
            return not term.matches
        return await self._events.find_one(_public_with(term.matches), {"_id": 1}) is None

    async def _expanded(self, truncated: QueryTerm) -> QueryTerm:
        """Load all prefix and infix matches of a term with too many matches, if they are rare.

        Matches that are not loaded need a regex scan over events. That scan fills a page quickly if
        matches are frequent, but reads every event if they are rare.
        """
        term = QueryTerm(truncated.word, truncated.fields)
        rows, term.prefixes_listed = await self._rare_words(_prefixed([term]))
        is_complete = False
        if term.prefixes_listed:
            infix_rows, is_complete = await self._rare_words(_infixed([term]))
            rows = [*rows, *infix_rows] if is_complete else rows
        term.too_many_matches = not is_complete
        for row in rows:
            term.add_match(row["_id"], row["fields"], row["events"])
        return term

    async def _rare_words(self, condition: Document) -> tuple[list[Document], bool]:
        """Return the word documents that match a filter, and whether the list is complete."""
        rows = await self._find(condition, MAX_LISTED_WORDS + 1)
        if len(rows) <= MAX_LISTED_WORDS or _are_frequent(rows):
            return rows, len(rows) <= MAX_LISTED_WORDS
        more = await self._find(condition, MAX_RARE_WORDS + 1)
        return (more, True) if len(more) <= MAX_RARE_WORDS else (rows, False)

    async def _look_up(self, texts: Sequence[tuple[str, str]]) -> list[_Lookup]:
        """Look up the matches without typos for each query word."""
        terms = [QueryTerm(word, fields) for word, fields in texts]
        # Query all words together. If the result is truncated, query each word separately.
        matches = [await self._matches(*terms)] * len(terms) if terms else []
        if len(terms) > 1 and len(matches[0]) > MAX_LISTED_WORDS:
            matches = await asyncio.gather(*map(self._matches, terms))
        for term, rows in zip(terms, matches, strict=True):
            term.too_many_matches = len(rows) > MAX_LISTED_WORDS
            for row in rows:
                term.add_match(row["_id"], row["fields"], row["events"])
        return list(map(_Lookup, terms, map(_halves, terms, matches)))

    async def _matches(self, *terms: QueryTerm) -> list[Document]:
        """Return indexed words that match a query term or a part of it, up to a limit."""
        halves = {half for term in terms for pair in _splits(term.word) for half in pair}
        query = {"$or": [_prefixed(terms, halves), _infixed(terms)]}
        return await self._find(query, MAX_LISTED_WORDS + 1)

    async def add_typo_matches(self, terms: Sequence[QueryTerm]) -> None:
        """Look up the typo matches of the query terms and add them in place."""
        deletes = sorted({variant for term in terms for variant in term.deletes()})
        exact_words = sorted({name[2:] for term in terms for name in term.typo_synonym_terms})
        synonyms = [{"_id": {"$in": exact_words}}] if exact_words else []
        query = {"$or": [{"deletes": {"$in": deletes}}, *synonyms]}
        rows = await self._find(query, MAX_TYPO_CANDIDATES)
        for term in terms:
            for row in rows if term.max_typos else ():
                term.add_typo_match(row["_id"], row["fields"], row["events"])


def _public_with(terms: Iterable[str]) -> Document:
    """Select listed, non-draft events that contain any of `terms`."""
    return {"terms": {"$in": list(terms)}, **filters.PUBLIC}


def _upsert(word: str, fields: set[str], now: datetime) -> UpdateOne:
    change = {
        "$set": {
            "seenAt": now,
            "suffixes": matching.suffixes(word),
            "deletes": sorted(matching.deletes(word)),
        },
        "$setOnInsert": {"events": 1, "countedAt": now},
        "$addToSet": {"fields": {"$each": sorted(fields)}},
    }
    return UpdateOne({"_id": word}, change, upsert=True)


def _are_frequent(words: Iterable[Document]) -> bool:
    return sum(int(word["events"]) for word in words) >= FREQUENT


def _splits(word: str) -> list[tuple[str, str]]:
    """Return the ways to split a word in two, most balanced first."""
    cuts = range(MIN_HALF, len(word) - MIN_HALF + 1)
    return [(word[:at], word[at:]) for at in sorted(cuts, key=lambda at: abs(len(word) - 2 * at))]


def _halves(term: QueryTerm, words: Iterable[Document]) -> Sequence[str]:
    if term.too_many_matches:
        return ()
    indexed = {word["_id"] for word in words}
    return next((pair for pair in _splits(term.word) if indexed.issuperset(pair)), ())


def _prefixed(terms: Sequence[QueryTerm], others: Iterable[str] = ()) -> Document:
    """Select indexed words that start with a term's stem, are its synonyms, or are in `others`."""
    exact_words = {*others, *(name[2:] for term in terms for name in term.synonym_terms)}
    stems = (_prefix_regex(term.stem) for term in terms)
    return {"_id": {"$in": [*sorted(exact_words), *stems]}}


def _infixed(terms: Sequence[QueryTerm]) -> Document:
    """Select indexed words that contain a query word after their first letter."""
    return {"suffixes": {"$in": [_prefix_regex(term.word) for term in terms]}}


def _prefix_regex(text: str) -> Regex[str]:
    return Regex(f"^{re.escape(text)}")
