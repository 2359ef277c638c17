"""Builds MongoDB filters for text search, and splits the matches into relevance buckets.

A bucket holds the events with similar match quality, such as all exact title matches. Reading the
buckets from best to worst ranks a large result set without scoring each event. Match quality is a
weight from 1 (two typos) to 20 (exact word in the title).
"""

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

# A search has two stages: matches without typos, then matches with typos.
EXACT = 0
TYPOS = 1
EXACT_WEIGHTS: Final = WEIGHTS[MatchKind.EXACT]
# Results of a multi-word query are ranked in tiers with these minimum match weights: every word
# matches exactly in the title, at least as well as an exact city, or as well as an exact tag.
BUCKET_FLOORS: Final = (EXACT_WEIGHTS["t"], EXACT_WEIGHTS["c"], EXACT_WEIGHTS["g"])
# Phrase matches rank first, followed by matches that also contain the query's stop words.
STOP_WORD_BONUS = 100
PHRASE_BONUS = 200
MIN_STOP_WORD_LENGTH: Final = 4
TERMS_INDEX = "terms_1_date_1__id_1"
PAIRS_INDEX = "termPairs_1_date_1__id_1"


def matching(words: Sequence[QueryTerm], min_weight: int, statistics: Statistics) -> Document:
    """Build a filter for events that match every query word with at least `min_weight`.

    Only the most selective word pair, or else the rarest word, can use an index. This saves the
    query planner from trying a plan for each word.
    """
    listed = [
        term_pairs.Word(_terms(word, min_weight), word.events)
        for word in words
        if not word.too_many_matches
    ]
    if paired := term_pairs.lookup(listed, statistics):
        return filters.all_of([paired, _unindexed_filters(words, min_weight)])
    rarest, *others = sorted(words, key=lambda word: (word.too_many_matches, word.events))
    return filters.all_of(
        [_indexed_filter(rarest, min_weight), _unindexed_filters(others, min_weight)]
    )


def matching_by_typos(words: Sequence[QueryTerm], statistics: Statistics) -> Document:
    """Build a filter for events that match all query words when typos are tolerated.

    Events that also match without typos may be omitted, because the search has already returned
    them. If the typo matches are rarer than every query word, only they are read from the index.
    """
    typos = sorted({term for word in words for term in word.typo_matches})
    are_rarer = sum(word.typo_events for word in words) < min(word.events for word in words)
    if not are_rarer or len(typos) > MAX_MERGED_RANGES:
        return matching(words, 1, statistics)
    return filters.all_of([{"terms": {"$in": typos}}, _unindexed_filters(words, 1)])


def index_of(condition: Document) -> str | None:
    """Return the name of the index that a text filter uses, or None if it uses no term index."""
    while "$and" in condition:
        condition = condition["$and"][0]
    if term_pairs.FIELD in condition:
        return PAIRS_INDEX
    return TERMS_INDEX if "terms" in condition else None


def relevance_buckets(
    query: Query, stage: int, statistics: Statistics
) -> Iterator[tuple[int, Document]]:
    """Split a query's matches into disjoint buckets of similar relevance, best bucket first.

    Args:
        query: the parsed text query.
        stage: `EXACT` for events that match without typos, `TYPOS` for those that need typos.
        statistics: event counts for choosing an index.

    Yields:
        (rank, MongoDB filter) pairs. The rank derives from the bucket's minimum match weight, so a
            cursor that stores the rank stays valid when events are added or removed.
    """
    excluded = [_unindexed_filters(query.required, MIN_MATCH_WEIGHT)] if stage == TYPOS else []
    phrase = _phrase(query.required) if stage == EXACT else None
    if phrase:
        yield PHRASE_BONUS, phrase
        excluded.append(phrase)
    long_stop_words = [word for word in query.optional if len(word.word) >= MIN_STOP_WORD_LENGTH]
    if long_stop_words and stage == EXACT:
        stop_words = matching(long_stop_words, EXACT_WEIGHTS["c"], statistics)
        for floor in (EXACT_WEIGHTS["c"], WEIGHTS[MatchKind.PREFIX]["c"]):
            complete = filters.all_of([matching(query.required, floor, statistics), stop_words])
            yield STOP_WORD_BONUS + floor, _without(complete, excluded)
            excluded.append(complete)
    better: list[Document] = []
    for floor in _floors(query.required, stage):
        condition = matching(query.required, floor, statistics)
        yield floor, _without(condition, [*excluded, *better])
        better = [_unindexed_filters(query.required, floor)]


def _phrase(words: Sequence[QueryTerm]) -> Document | None:
    """Build a filter for events whose title contains the query words as a phrase.

    If no title contains the last word, it is treated as a prefix, since the user may be typing.
    """
    terms = shingles.terms([word.word for word in words])
    if not terms or any("t" not in word.fields for word in words):
        return None
    prefix = f"t:{words[-1].word}"
    endings = [term.removeprefix(prefix) for term in words[-1].matches if term.startswith(prefix)]
    if "" in endings or not 0 < len(endings) <= MAX_MERGED_RANGES:
        return {"terms": {"$all": terms}}
    *whole, last = terms
    completed = {"terms": {"$in": [last + ending for ending in endings]}}
    return filters.all_of([completed, *(_unindexed_filter([term]) for term in whole)])


def _floors(words: Sequence[QueryTerm], stage: int) -> list[int]:
    """Return the minimum match weight of each relevance bucket, highest first."""
    if stage == TYPOS:
        return sorted(
            {weight for word in words for weight in word.typo_matches.values()}, reverse=True
        )
    if len(words) > 1:
        best = min(_best(word) for word in words)
        return [*(floor for floor in BUCKET_FLOORS if floor <= best), MIN_MATCH_WEIGHT]
    (word,) = words
    partial = {
        weight for kind in (MatchKind.PREFIX, MatchKind.INFIX) for weight in WEIGHTS[kind].values()
    }
    unlisted = partial if word.too_many_matches else set[int]()
    return sorted({*word.matches.values(), *unlisted}, reverse=True)


def _best(word: QueryTerm) -> int:
    listed = max(word.matches.values(), default=0)
    return max(listed, *WEIGHTS[MatchKind.PREFIX].values()) if word.too_many_matches else listed


def _without(condition: Document, excluded: Sequence[Document]) -> Document:
    return filters.all_of([condition, {"$nor": list(excluded)}]) if excluded else condition


def _indexed_filter(word: QueryTerm, min_weight: int) -> Document:
    """Build a filter for one query word that uses the terms index if that is efficient."""
    terms = _terms(word, min_weight)
    # Too many index ranges force an in-memory sort, which is only cheap for few events.
    is_broad = len(terms) > MAX_MERGED_RANGES and word.events >= MAX_COUNTED
    if is_broad or (word.too_many_matches and _patterns(word, min_weight)):
        return _unindexed_filter(terms)
    return {"terms": {"$in": terms}}


def _unindexed_filters(words: Sequence[QueryTerm], min_weight: int) -> Document:
    return filters.all_of([_unindexed_filter(_terms(word, min_weight)) for word in words])


def _unindexed_filter(terms: Sequence[Any]) -> Document:
    """Build a filter for any of `terms`, as a double negation so that it uses no index."""
    return {"$nor": [{"terms": {"$nin": list(terms)}}]}


def _terms(word: QueryTerm, min_weight: int) -> list[Any]:
    with_typos = {**word.typo_matches, **word.matches}
    weights = with_typos if min_weight < MIN_MATCH_WEIGHT else word.matches
    terms = [term for term, weight in weights.items() if weight >= min_weight]
    return [*terms, *(_patterns(word, min_weight) if word.too_many_matches else ())]


def _patterns(word: QueryTerm, min_weight: int) -> list[re.Pattern[str]]:
    """Return regular expressions that match a query word as a prefix or infix of a term."""
    text = re.escape(word.word)
    prefixes = [] if word.prefixes_listed else [(MatchKind.PREFIX, "")]
    return [
        re.compile(f"^{field}:{middle}{text}")
        for kind, middle in (*prefixes, (MatchKind.INFIX, ".*"))
        for field in word.fields
        if field in TEXT_FIELDS and WEIGHTS[kind][field] >= min_weight
    ]
