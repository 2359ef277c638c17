"""Indexes each pair of an event's terms, to speed up multi-word searches (ADR 44).

MongoDB does not intersect two ranges of an index, so for "jazz cesena" it would fetch every event
with the rarer word. The pair index finds only events with both words. Pairs are stored as 32-bit
hashes that can collide, so queries must still filter on the terms.
"""

import zlib
from collections.abc import Iterable, Sequence
from itertools import combinations, product
from typing import Final, NamedTuple

from services.events.domain.search import shingles
from services.events.storage.search.index_scan import MAX_MERGED_RANGES
from services.kit.storage.mongo import Document

FIELD: Final = "termPairs"
# 32 terms make 496 pairs. An event with more terms stores no pairs and matches every pair lookup.
MAX_TERMS: Final = 32
# Pair lookups are disabled once this many events have too many terms to store pairs.
MAX_UNPAIRED: Final = 1_000
# For a word in fewer events than this, fetching them all is cheaper than a pair lookup.
MIN_SAVED_EVENTS: Final = 30


class Statistics(NamedTuple):
    """The estimated number of events, and the number of events without stored term pairs."""

    events: int
    unpaired: int


class Word(NamedTuple):
    """The terms that a query word matches, and the estimated number of events with those terms."""

    terms: Sequence[str]
    events: int


def pair_hashes(terms: Iterable[str]) -> list[int] | None:
    """Hash each pair of an event's terms, except shingles. Return None above `MAX_TERMS` terms."""
    words = {term for term in terms if not term.startswith(shingles.PREFIX)}
    return _hashes(combinations(words, 2)) if len(words) <= MAX_TERMS else None


def lookup(words: Sequence[Word], statistics: Statistics) -> Document | None:
    """Build an index filter for events that contain the most selective pair of query words.

    Events with too many words to have their pairs indexed always pass the filter.

    Args:
        words: the query words, in query order.
        statistics: the counts of the events collection.

    Returns:
        The filter, or None if no pair is usable or the rarest word alone is about as selective.
    """
    rarest = min((word.events for word in words), default=0)
    if statistics.unpaired >= MAX_UNPAIRED or rarest < 2 * statistics.unpaired + MIN_SAVED_EVENTS:
        return None
    candidates = [
        (_expected(first, second, statistics, adjacent=later == earlier + 1), first, second)
        for (earlier, first), (later, second) in combinations(enumerate(words), 2)
        if _can_pair(first, second)
    ]
    if not candidates:
        return None
    expected, first, second = min(candidates)
    if expected > rarest:
        return None
    return {FIELD: {"$in": [None, *_hashes(product(first.terms, second.terms))]}}


def _can_pair(first: Word, second: Word) -> bool:
    # Two words cannot be paired if one term matches both, like the tag "Live Music".
    is_disjoint = set(first.terms).isdisjoint(second.terms)
    return is_disjoint and 0 < len(first.terms) * len(second.terms) <= MAX_MERGED_RANGES


def _expected(first: Word, second: Word, statistics: Statistics, *, adjacent: bool) -> float:
    """Estimate how many events have both words, assuming that adjacent words occur together."""
    fewer, more = sorted((first.events, second.events))
    return fewer if adjacent else fewer * more / max(statistics.events, more, 1)


def _hashes(pairs: Iterable[tuple[str, str]]) -> list[int]:
    """Hash unordered term pairs to int32 with CRC-32. Stored events depend on this format."""
    texts = (
        f"{first}\n{second}" if first < second else f"{second}\n{first}" for first, second in pairs
    )
    return sorted({zlib.crc32(text.encode()) - 2**31 for text in texts})
