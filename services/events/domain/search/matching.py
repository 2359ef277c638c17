"""Matches a query word against an indexed word: exact, inflected, prefix, infix or by typo.

Infix matches are looked up as prefixes of a word's suffixes. Typo candidates are looked up by their
"deletes", the variants of a word with letters removed (SymSpell), and then verified by edit
distance.
"""

import unicodedata
from enum import IntEnum
from itertools import combinations
from typing import Final

TYPO_PREFIX: Final = 8
ONE_TYPO_FROM = 4
TWO_TYPOS_FROM = 8
# A query word that matches nothing as typed tolerates one and two typos from these lengths on.
UNMATCHED_ONE_FROM = 3
UNMATCHED_TWO_FROM = 6
MAX_TYPOS: Final = 2
INFLECTED_FROM: Final = 5


class MatchKind(IntEnum):
    """How a query word matches an indexed word. Higher values are better matches."""

    TWO_TYPOS = 1
    TYPO = 2
    INFIX = 3
    PREFIX = 4
    INFLECTED = 5
    EXACT = 6


def suffixes(word: str) -> list[str]:
    """Return the proper suffixes of a word."""
    return [word[start:] for start in range(1, len(word))]


def deletes(word: str, max_edits: int = MAX_TYPOS) -> set[str]:
    """Return all variants of a word's first 8 letters with up to `max_edits` letters deleted."""
    head = word[:TYPO_PREFIX]
    lengths = range(max(len(head) - max_edits, 1), len(head) + 1)
    return {"".join(letters) for count in lengths for letters in combinations(head, count)}


def max_typos(word: str, *, unmatched: bool) -> int:
    """Return the number of typos tolerated in a query word, based on its length.

    Words with digits or CJK characters tolerate none, because one character changes the meaning.

    Args:
        word: the case- and accent-folded query word.
        unmatched: whether no indexed word matches without typos, which raises the tolerance.
    """
    if any(map(str.isdigit, word)) or _has_wide(word):
        return 0
    one_typo_from, two_typos_from = (
        (UNMATCHED_ONE_FROM, UNMATCHED_TWO_FROM) if unmatched else (ONE_TYPO_FROM, TWO_TYPOS_FROM)
    )
    return (len(word) >= one_typo_from) + (len(word) >= two_typos_from)


def stem(word: str) -> str:
    """Drop the last letter of a long word, so that "concerto" and "concerti" share a stem."""
    inflected = len(word) >= INFLECTED_FROM and word.isalpha() and not _has_wide(word)
    return word[:-1] if inflected else word


def _has_wide(word: str) -> bool:
    return not word.isascii() and not {"W", "F"}.isdisjoint(map(unicodedata.east_asian_width, word))


def match_kind(word: str, indexed: str) -> MatchKind | None:
    """Return how a query word matches an indexed word without typos, or None if it does not."""
    if indexed == word:
        return MatchKind.EXACT
    if _is_inflected(word, indexed):
        return MatchKind.INFLECTED
    if indexed.startswith(word):
        return MatchKind.PREFIX
    return MatchKind.INFIX if word in indexed else None


def _is_inflected(word: str, indexed: str) -> bool:
    root = stem(word)
    if root == word or not indexed.startswith(root):
        return False
    return len(indexed) <= len(word) or (indexed.startswith(word) and len(indexed) == len(word) + 1)


def edit_distance(first: str, second: str, max_edits: int) -> int:
    """Return the number of insertions, deletions, substitutions and swaps between two words.

    This is the optimal string alignment distance, capped at `max_edits + 1`.
    """
    if abs(len(first) - len(second)) > max_edits:
        return max_edits + 1
    first, second = _strip_common_affixes(first, second)
    before: list[int] = []
    row = list(range(len(second) + 1))
    for i, left in enumerate(first, 1):
        oldest = before
        before = row
        row = [i]
        for j, right in enumerate(second, 1):
            cost = min(before[j] + 1, row[j - 1] + 1, before[j - 1] + (left != right))
            if i > 1 and j > 1 and left == second[j - 2] and first[i - 2] == right:
                cost = min(cost, oldest[j - 2] + 1)
            row.append(cost)
        if min(row) > max_edits:
            return max_edits + 1
    return min(row[-1], max_edits + 1)


def _strip_common_affixes(first: str, second: str) -> tuple[str, str]:
    """Strip the common prefix and suffix from two words."""
    start = 0
    shorter = min(len(first), len(second))
    while start < shorter and first[start] == second[start]:
        start += 1
    end = 0
    while end < shorter - start and first[-1 - end] == second[-1 - end]:
        end += 1
    return first[start : len(first) - end], second[start : len(second) - end]


def typo_match_kind(word: str, indexed: str, max_edits: int) -> MatchKind | None:
    """Classify two words as `TYPO` or `TWO_TYPOS` apart. Return None beyond `max_edits` edits."""
    distance = edit_distance(word, indexed, max_edits)
    return (
        None if distance > max_edits else MatchKind.TYPO if distance <= 1 else MatchKind.TWO_TYPOS
    )
