"""Pairs of terms that an event has, indexed: precomputed intersections of two terms' events.

The database cannot intersect two ranges of an index. For "jazz cesena" it would fetch every event
of the rarer word to compare the other; by their pair it fetches those that have both. A pair is
stored as a 32-bit hash, so whoever looks one up still compares the terms
(docs/adr/0044-term-pairs.md).
"""

import zlib
from collections.abc import Iterable, Sequence
from itertools import combinations, product
from typing import Final, NamedTuple

from services.events.domain.search import shingles
from services.events.storage.search.index_scan import MAX_MERGED_RANGES
from services.kit.storage.mongo import Document

FIELD: Final = "termPairs"
# Pairs grow by the square: these are 496. An event with more terms is read by every lookup.
MAX_TERMS: Final = 32
# From so many events without pairs on, as before a backfill, no lookup is made by pairs.
MAX_UNPAIRED: Final = 1_000
# To fetch so few events costs less than the many ranges of pairs do.
MIN_SAVED_EVENTS: Final = 30


class Statistics(NamedTuple):
    """About how many events there are, and how many of them have no pairs stored."""

    events: int
    unpaired: int


class Word(NamedTuple):
    """A word of a query: the terms that match it, and in about how many events they are."""

    terms: Sequence[str]
    events: int


def of(terms: Iterable[str]) -> list[int] | None:
    """Return the hashes of all pairs of an event's terms, ``None`` where it has too many."""
    words = {term for term in terms if not term.startswith(shingles.PREFIX)}
    return _hashes(combinations(words, 2)) if len(words) <= MAX_TERMS else None


def lookup(words: Sequence[Word], statistics: Statistics) -> Document | None:
    """Select the events that have the most selective two of some words, and those without pairs.

    Args:
        words: in the order of the query.
        statistics: of the collection.

    Returns:
        ``None`` where the rarest word by itself selects about as few.
    """
    rarest = min((word.events for word in words), default=0)
    if statistics.unpaired >= MAX_UNPAIRED or rarest < 2 * statistics.unpaired + MIN_SAVED_EVENTS:
        return None
    candidates = [
        (_expected(one, other, statistics, adjacent=later == earlier + 1), one, other)
        for (earlier, one), (later, other) in combinations(enumerate(words), 2)
        if _can_pair(one, other)
    ]
    if not candidates:
        return None
    expected, one, other = min(candidates)
    if expected > rarest:
        return None
    return {FIELD: {"$in": [None, *_hashes(product(one.terms, other.terms))]}}


def _can_pair(one: Word, other: Word) -> bool:
    # One term may answer both words, as the tag "Live Music" does: that is no pair.
    is_disjoint = set(one.terms).isdisjoint(other.terms)
    return is_disjoint and 0 < len(one.terms) * len(other.terms) <= MAX_MERGED_RANGES


def _expected(one: Word, other: Word, statistics: Statistics, *, adjacent: bool) -> float:
    """Estimate how many events have both; neighbours often come together: "street food"."""
    fewer, more = sorted((one.events, other.events))
    return fewer if adjacent else fewer * more / max(statistics.events, more, 1)


def _hashes(pairs: Iterable[tuple[str, str]]) -> list[int]:
    """Return CRC-32 of each pair, whatever its order, as BSON's int32; stored events have them."""
    texts = (f"{one}\n{other}" if one < other else f"{other}\n{one}" for one, other in pairs)
    return sorted({zlib.crc32(text.encode()) - 2**31 for text in texts})
