"""Relevance buckets: conditions on events, by the least weight of a query's words."""

import re
from collections.abc import Iterator, Sequence
from typing import Any, Final

from services.events.domain.search import shingles
from services.events.domain.search.matching import MatchKind
from services.events.domain.search.query_term import (
    MIN_MATCH_WEIGHT,
    TEXT_FIELDS,
    WEIGHTS,
    QueryTerm,
)
from services.events.domain.search.scoring import Query
from services.events.storage.search import filters, term_pairs
from services.events.storage.search.index_scan import MAX_MERGED_RANGES
from services.events.storage.search.term_index import MAX_COUNTED
from services.events.storage.search.term_pairs import Statistics
from services.kit.storage.mongo import Document

# Stages of a search: what matches without typos, then what matches but for typos.
EXACT = 0
TYPOS = 1
EXACT_WEIGHTS: Final = WEIGHTS[MatchKind.EXACT]
# Of several words: all in the title; all as they are; as tags too; as parts of other words.
BUCKET_FLOORS: Final = (EXACT_WEIGHTS["t"], EXACT_WEIGHTS["c"], EXACT_WEIGHTS["g"])
# What has the stop words too comes before what has not, and the words side by side before that.
STOP_WORD_BONUS = 100
PHRASE_BONUS = 200
MIN_TELLING_LENGTH: Final = 4
TERMS_INDEX = "spoken"
PAIRS_INDEX = "paired"


def matching(words: Sequence[QueryTerm], least: int, statistics: Statistics) -> Document:
    """Select events in which each word matches with at least a weight.

    A pair of the words is looked up in an index, or else the rarest word, and the others are
    compared in what that finds: the database would try each in turn to find out the same.
    """
    listed = [
        term_pairs.Word(_terms(word, least), word.events)
        for word in words
        if not word.too_many_matches
    ]
    if paired := term_pairs.lookup(listed, statistics):
        return filters.every([paired, _all_compared(words, least)])
    rarest, *others = sorted(words, key=lambda word: (word.too_many_matches, word.events))
    return filters.every([_looked_up(rarest, least), _all_compared(others, least)])


def matching_by_typos(words: Sequence[QueryTerm], statistics: Statistics) -> Document:
    """Select events in which each word matches; those that need no typo for it may be left out.

    Where typos are rarer than any of the words, they are looked up instead: the events of the
    rarest word have been read already, to find what matches without typos.
    """
    typos = sorted({term for word in words for term in word.typo_matches})
    are_rarer = sum(word.typo_events for word in words) < min(word.events for word in words)
    if not are_rarer or len(typos) > MAX_MERGED_RANGES:
        return matching(words, 1, statistics)
    return filters.every([{"terms": {"$in": typos}}, _all_compared(words, 1)])


def index_of(condition: Document) -> str | None:
    """Return the index in which a condition of this module is looked up, if in any."""
    while "$and" in condition:
        condition = condition["$and"][0]
    if term_pairs.FIELD in condition:
        return PAIRS_INDEX
    return TERMS_INDEX if "terms" in condition else None


def relevance_buckets(
    query: Query, stage: int, statistics: Statistics
) -> Iterator[tuple[int, Document]]:
    """Yield conditions that exclude each other, the best first, each with a number.

    The number is the weight of the weakest word, so that it stays the same while events come and
    go.
    """
    done = [_all_compared(query.required, MIN_MATCH_WEIGHT)] if stage == TYPOS else []
    phrase = _phrase(query.required) if stage == EXACT else None
    if phrase:
        yield PHRASE_BONUS, phrase
        done.append(phrase)
    telling = [word for word in query.optional if len(word.word) >= MIN_TELLING_LENGTH]
    if telling and stage == EXACT:
        stop_words = matching(telling, EXACT_WEIGHTS["c"], statistics)
        for floor in (EXACT_WEIGHTS["c"], WEIGHTS[MatchKind.PREFIX]["c"]):
            complete = filters.every([matching(query.required, floor, statistics), stop_words])
            yield STOP_WORD_BONUS + floor, _without(complete, done)
            done.append(complete)
    better: list[Document] = []
    for floor in _floors(query.required, stage):
        here = matching(query.required, floor, statistics)
        yield floor, _without(here, [*done, *better])
        better = [_all_compared(query.required, floor)]


def _phrase(words: Sequence[QueryTerm]) -> Document | None:
    """Select events whose title has several words side by side, in their order.

    A last word that no title has is still being typed: it stands for those that begin with it.
    """
    terms = shingles.terms([word.word for word in words])
    if not terms or any("t" not in word.fields for word in words):
        return None
    begun = f"t:{words[-1].word}"
    endings = [term.removeprefix(begun) for term in words[-1].matches if term.startswith(begun)]
    if "" in endings or not 0 < len(endings) <= MAX_MERGED_RANGES:
        return {"terms": {"$all": terms}}
    *whole, last = terms
    completed = {"terms": {"$in": [last + ending for ending in endings]}}
    return filters.every([completed, *(_compared([term]) for term in whole)])


def _floors(words: Sequence[QueryTerm], stage: int) -> list[int]:
    """Return the least weight of each bucket, the best first."""
    if stage == TYPOS:
        return sorted({one for word in words for one in word.typo_matches.values()}, reverse=True)
    if len(words) > 1:
        best = min(_best(word) for word in words)
        return [*(floor for floor in BUCKET_FLOORS if floor <= best), MIN_MATCH_WEIGHT]
    (word,) = words
    partial = {
        one for kind in (MatchKind.PREFIX, MatchKind.INFIX) for one in WEIGHTS[kind].values()
    }
    unlisted = partial if word.too_many_matches else set[int]()
    return sorted({*word.matches.values(), *unlisted}, reverse=True)


def _best(word: QueryTerm) -> int:
    listed = max(word.matches.values(), default=0)
    return max(listed, *WEIGHTS[MatchKind.PREFIX].values()) if word.too_many_matches else listed


def _without(condition: Document, done: Sequence[Document]) -> Document:
    return filters.every([condition, {"$nor": list(done)}]) if done else condition


def _looked_up(word: QueryTerm, least: int) -> Document:
    """Select events with a term that matches a word so well, by index if it can be."""
    terms = _terms(word, least)
    # Ranges that cannot be merged are sorted, which pays for few events only.
    is_broad = len(terms) > MAX_MERGED_RANGES and word.events >= MAX_COUNTED
    if is_broad or (word.too_many_matches and _patterns(word, least)):
        return _compared(terms)
    return {"terms": {"$in": terms}}


def _all_compared(words: Sequence[QueryTerm], least: int) -> Document:
    return filters.every([_compared(_terms(word, least)) for word in words])


def _compared(terms: Sequence[Any]) -> Document:
    """Select events with one of some terms, in a form that no index is tried for."""
    return {"$nor": [{"terms": {"$nin": list(terms)}}]}


def _terms(word: QueryTerm, least: int) -> list[Any]:
    with_typos = {**word.typo_matches, **word.matches}
    weights = with_typos if least < MIN_MATCH_WEIGHT else word.matches
    terms = [term for term, weight in weights.items() if weight >= least]
    return [*terms, *(_patterns(word, least) if word.too_many_matches else ())]


def _patterns(word: QueryTerm, least: int) -> list[re.Pattern[str]]:
    """Return patterns of terms in place of a list of them."""
    text = re.escape(word.word)
    prefixes = [] if word.prefixes_listed else [(MatchKind.PREFIX, "")]
    return [
        re.compile(f"^{field}:{middle}{text}")
        for kind, middle in (*prefixes, (MatchKind.INFIX, ".*"))
        for field in word.fields
        if field in TEXT_FIELDS and WEIGHTS[kind][field] >= least
    ]
