"""The terms that events have, each word once: what the words of a query are looked up in.

A word is written before the event that has it, outside of that event's transaction: a word without
events does no harm, and two events with the same new word do not get in each other's way. In how
many events a word is gets counted now and then; the count only decides how a search is read. A
word that no event has any more is deleted.

Drafts have no part in it: which words there are decides what a query means, for everybody.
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
from services.events.storage.search.known_keys import KnownKeys
from services.kit.caching.query_cache import QueryCache
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.mongo import Collection, Document, Indexes, Mongo

COLLECTION = "words"
# Fields of a word: `ends` are its suffixes, `rests` its deletes (`matching`), `spots` the fields of
# events that it stands in.
INDEXES: Indexes = {
    COLLECTION: [
        IndexModel([("ends", ASCENDING)], name="ends"),
        IndexModel([("rests", ASCENDING)], name="rests"),
        IndexModel([("countedAt", ASCENDING)], name="counted"),
    ]
}
MAX_LISTED_WORDS: Final = 300
# Where that many words are in fewer events than FREQUENT, more are listed.
FREQUENT = 2_000
MAX_RARE_WORDS = 5_000
MAX_TYPO_CANDIDATES: Final = 1_000
MIN_HALF: Final = 3
# A word that was counted in more events is taken to be in one still.
MAX_DOUBTED: Final = 20
MAX_COUNTED: Final = 5_000
# A save relies on words seen within the first, and none is deleted that was seen within the second.
REFRESH_INTERVAL = timedelta(hours=6)
RETENTION = timedelta(hours=12)
COUNTED_FOR = timedelta(hours=3)
STATISTICS_FOR = timedelta(minutes=1)
PROJECTION: Final = {"spots": 1, "events": 1}


class TermIndex:
    """Words in one collection."""

    def __init__(self, database: Mongo, events: Collection, *, clock: Clock = utc_now) -> None:
        self._words = database[COLLECTION]
        self._events = events
        self._clock = clock
        self._known_keys = KnownKeys()
        self.lookups = QueryCache(self._words, PROJECTION)
        self._statistics = term_pairs.Statistics(0, 0)
        self._statistics_at = datetime.fromtimestamp(0, tz=UTC)

    async def statistics(self) -> term_pairs.Statistics:
        """Return the counts by which a search is planned; they are up to a minute old."""
        if self._clock() - self._statistics_at > STATISTICS_FOR:
            self._statistics = term_pairs.Statistics(
                await self._events.estimated_document_count(),
                await self._events.count_documents(
                    {term_pairs.FIELD: None}, limit=term_pairs.MAX_UNPAIRED
                ),
            )
            self._statistics_at = self._clock()
        return self._statistics

    async def is_empty(self) -> bool:
        """Tell whether there is not a single word."""
        return await self._words.find_one({"_id": {"$gt": ""}}, {"_id": 1}) is None

    async def add(self, terms: Iterable[str]) -> None:
        """Store the words that are not there yet, each given as a term: ``t:notte``."""
        fields: defaultdict[str, set[str]] = defaultdict(set)
        for field, _, word in (term.partition(":") for term in terms):
            fields[word].add(field)
        now = self._clock()
        missing = await self._known_keys.missing(self._words, fields, now - REFRESH_INTERVAL)
        if missing:
            changes = [_upsert(word, fields[word], now) for word in missing]
            await self._words.bulk_write(changes, ordered=False)
            self.lookups.clear()

    def reader(self, *, fresh: bool) -> "TermReader":
        """Return what looks words up; `fresh`: also those that another replica just stored."""
        return TermReader(partial(self.lookups.find, fresh=fresh), self._events)

    async def recount(self, limit: int) -> int:
        """Count the events of the words that were counted longest ago; return how many words.

        One without events is deleted, unless an event that is being saved may rely on it.
        """
        now = self._clock()
        due = {"countedAt": {"$lt": now - COUNTED_FOR}}
        rows = self._words.find(due, {"spots": 1, "seenAt": 1}).sort("countedAt").limit(limit)
        return sum([await self._recount(row, now) async for row in rows])

    async def _recount(self, row: Document, now: datetime) -> int:
        terms = [f"{field}:{row['_id']}" for field in row["spots"]]
        count = await self._events.count_documents(_public_with(terms), limit=MAX_COUNTED)
        same = {"_id": row["_id"], "seenAt": row["seenAt"]}
        if count == 0 and row["seenAt"] < now - RETENTION:
            await self._words.delete_one(same)
        else:
            await self._words.update_one(same, {"$set": {"events": count, "countedAt": now}})
        return 1


class _Lookup(NamedTuple):
    """A query term, and two indexed words that make up its word, if there are such."""

    term: QueryTerm
    halves: Sequence[str]


class TermReader:
    """Makes query terms of a query's words.

    Args:
        find: returns up to so many indexed words that fulfil a condition.
        events: those that the words are of.
    """

    def __init__(
        self, find: Callable[[Document, int], Awaitable[list[Document]]], events: Collection
    ) -> None:
        self._find = find
        self._events = events

    async def query_terms(
        self, texts: Sequence[tuple[str, str]], splits: int | None = None
    ) -> list[QueryTerm]:
        """Return a query term per word; one that no event has is also tried as two.

        Args:
            texts: folded words, each with the fields where it may stand.
            splits: how many the first page took for two; the rarest are so again, come what may.
        """
        looked_up = await self._looked_up(texts)
        parts: dict[int, list[QueryTerm]] = {}
        for at in sorted(range(len(looked_up)), key=lambda at: looked_up[at].term.events):
            term, halves = looked_up[at]
            if not halves:
                continue
            is_due = await self._is_unused(term) if splits is None else len(parts) < splits
            if is_due and (split := await self._split(halves, term.fields)):
                parts[at] = split
        found = [one for at, (term, _) in enumerate(looked_up) for one in parts.get(at, [term])]
        if found and all(term.too_many_matches for term in found):
            longest = max(found, key=lambda term: len(term.word))
            found[found.index(longest)] = await self._expanded(longest)
        return found

    async def _split(self, halves: Sequence[str], fields: str) -> list[QueryTerm]:
        """Return the query terms of a word's halves, or none unless both match in these fields."""
        found = [one.term for one in await self._looked_up([(half, fields) for half in halves])]
        return found if all(term.matches for term in found) else []

    async def _is_unused(self, term: QueryTerm) -> bool:
        """Tell whether no event matches: a word outlives its last event by hours."""
        if not term.matches or term.events > MAX_DOUBTED:
            return not term.matches
        return await self._events.find_one(_public_with(term.matches), {"_id": 1}) is None

    async def _expanded(self, cut_off: QueryTerm) -> QueryTerm:
        """Return a query term with its prefix matches listed, and then its infix matches, if rare.

        What is not listed is compared with one event after the other. That fills a page soon where
        matches are frequent, and reads all events where they are not: many words end in "ght", and
        none begins with it.
        """
        term = QueryTerm(cut_off.word, cut_off.fields)
        rows, term.prefixes_listed = await self._rare_words(_prefixed([term]))
        is_complete = False
        if term.prefixes_listed:
            inside, is_complete = await self._rare_words(_infixed([term]))
            rows = [*rows, *inside] if is_complete else rows
        term.too_many_matches = not is_complete
        for row in rows:
            term.add_match(row["_id"], row["spots"], row["events"])
        return term

    async def _rare_words(self, condition: Document) -> tuple[list[Document], bool]:
        """Return words that fulfil a condition, and whether these are all."""
        rows = await self._find(condition, MAX_LISTED_WORDS + 1)
        if len(rows) <= MAX_LISTED_WORDS or _are_frequent(rows):
            return rows, len(rows) <= MAX_LISTED_WORDS
        more = await self._find(condition, MAX_RARE_WORDS + 1)
        return (more, True) if len(more) <= MAX_RARE_WORDS else (rows, False)

    async def _looked_up(self, texts: Sequence[tuple[str, str]]) -> list[_Lookup]:
        """Return query terms with what they match without typos."""
        found = [QueryTerm(word, fields) for word, fields in texts]
        # One command for all words, unless it is cut off: then it is not known for which of them.
        matches = [await self._matches(*found)] * len(found) if found else []
        if len(found) > 1 and len(matches[0]) > MAX_LISTED_WORDS:
            matches = await asyncio.gather(*map(self._matches, found))
        for term, rows in zip(found, matches, strict=True):
            term.too_many_matches = len(rows) > MAX_LISTED_WORDS
            for row in rows:
                term.add_match(row["_id"], row["spots"], row["events"])
        return list(map(_Lookup, found, map(_halves, found, matches)))

    async def _matches(self, *terms: QueryTerm) -> list[Document]:
        """Return indexed words that match any, or are its half; above a limit they are cut off."""
        halves = {half for term in terms for pair in _splits(term.word) for half in pair}
        either = {"$or": [_prefixed(terms, halves), _infixed(terms)]}
        return await self._find(either, MAX_LISTED_WORDS + 1)

    async def add_typo_matches(self, terms: Sequence[QueryTerm]) -> None:
        """Add to query terms what they match but for typos."""
        deletes = sorted({rest for term in terms for rest in term.deletes()})
        named = sorted({name[2:] for term in terms for name in term.typo_synonym_terms})
        synonyms = [{"_id": {"$in": named}}] if named else []
        either = {"$or": [{"rests": {"$in": deletes}}, *synonyms]}
        rows = await self._find(either, MAX_TYPO_CANDIDATES)
        for term in terms:
            for row in rows if term.max_typos else ():
                term.add_typo_match(row["_id"], row["spots"], row["events"])


def _public_with(terms: Iterable[str]) -> Document:
    """Select events that have any of some terms and are no drafts."""
    return {"terms": {"$in": list(terms)}, **filters.NO_DRAFT}


def _upsert(word: str, fields: set[str], now: datetime) -> UpdateOne:
    change = {
        "$set": {
            "seenAt": now,
            "ends": matching.suffixes(word),
            "rests": sorted(matching.deletes(word)),
        },
        "$setOnInsert": {"events": 1, "countedAt": now},
        "$addToSet": {"spots": {"$each": sorted(fields)}},
    }
    return UpdateOne({"_id": word}, change, upsert=True)


def _are_frequent(words: Iterable[Document]) -> bool:
    return sum(int(word["events"]) for word in words) >= FREQUENT


def _splits(word: str) -> list[tuple[str, str]]:
    """Return the ways to cut a word in two, those with the longest shorter part first."""
    cuts = range(MIN_HALF, len(word) - MIN_HALF + 1)
    return [(word[:at], word[at:]) for at in sorted(cuts, key=lambda at: abs(len(word) - 2 * at))]


def _halves(term: QueryTerm, words: Iterable[Document]) -> Sequence[str]:
    if term.too_many_matches:
        return ()
    indexed = {word["_id"] for word in words}
    return next((pair for pair in _splits(term.word) if indexed.issuperset(pair)), ())


def _prefixed(terms: Sequence[QueryTerm], others: Iterable[str] = ()) -> Document:
    """Select words that begin like any of these or mean the same, and some others."""
    named = {*others, *(name[2:] for term in terms for name in term.synonym_terms)}
    stems = (_beginning(term.stem) for term in terms)
    return {"_id": {"$in": [*sorted(named), *stems]}}


def _infixed(terms: Sequence[QueryTerm]) -> Document:
    """Select words that have any of these after their first letter."""
    return {"ends": {"$in": [_beginning(term.word) for term in terms]}}


def _beginning(text: str) -> Regex[str]:
    return Regex(f"^{re.escape(text)}")
