"""Compares a query's word with an indexed one: equal, a part of it, or equal but for typos.

An indexed word is found by its suffixes (an infix is the prefix of one of them) and by its deletes,
which is what is left of it when letters are deleted (SymSpell): words that differ by a typo share
one. Sharing one is not enough, so the edit distance is computed before a word is taken.
"""

import unicodedata
from enum import IntEnum
from itertools import combinations
from typing import Final

TYPO_PREFIX: Final = 8
ONE_TYPO_FROM = 4
TWO_TYPOS_FROM = 8
# Where no indexed word matches, more is forgiven.
UNMATCHED_ONE_FROM = 3
UNMATCHED_TWO_FROM = 6
MAX_TYPOS: Final = 2
INFLECTED_FROM: Final = 5


class MatchKind(IntEnum):
    """How a query's word matches an indexed one, the better the greater."""

    TWO_TYPOS = 1
    TYPO = 2
    INFIX = 3
    PREFIX = 4
    INFLECTED = 5
    EXACT = 6


def suffixes(word: str) -> list[str]:
    """Return the proper suffixes of a word."""
    return [word[start:] for start in range(1, len(word))]


def deletes(word: str, most: int = MAX_TYPOS) -> set[str]:
    """Return the beginning of a word with up to so many letters deleted."""
    head = word[:TYPO_PREFIX]
    kept = range(max(len(head) - most, 1), len(head) + 1)
    return {"".join(letters) for count in kept for letters in combinations(head, count)}


def max_typos(word: str, *, unmatched: bool) -> int:
    """Return how many typos a query's word may have; figures are never mistyped.

    Of ideographs and syllables each says too much to be a slip of another.

    Args:
        word: folded.
        unmatched: whether no indexed word matches it without typos.
    """
    if any(map(str.isdigit, word)) or _has_wide(word):
        return 0
    one, two = (
        (UNMATCHED_ONE_FROM, UNMATCHED_TWO_FROM) if unmatched else (ONE_TYPO_FROM, TWO_TYPOS_FROM)
    )
    return (len(word) >= one) + (len(word) >= two)


def stem(word: str) -> str:
    """Return what the forms of a word have in common: concert of concerto and concerti."""
    inflected = len(word) >= INFLECTED_FROM and word.isalpha() and not _has_wide(word)
    return word[:-1] if inflected else word


def _has_wide(word: str) -> bool:
    return not word.isascii() and not {"W", "F"}.isdisjoint(map(unicodedata.east_asian_width, word))


def match_kind(word: str, indexed: str) -> MatchKind | None:
    """Return how a query's word matches an indexed one, ``None`` if only a typo can explain it."""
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


def edit_distance(one: str, other: str, most: int) -> int:
    """Return how many letters to add, drop, change or swap with the next turn one into the other.

    Returns:
        ``most + 1`` for anything above ``most``.
    """
    if abs(len(one) - len(other)) > most:
        return most + 1
    one, other = _core(one, other)
    before: list[int] = []
    row = list(range(len(other) + 1))
    for i, left in enumerate(one, 1):
        oldest = before
        before = row
        row = [i]
        for j, right in enumerate(other, 1):
            cost = min(before[j] + 1, row[j - 1] + 1, before[j - 1] + (left != right))
            if i > 1 and j > 1 and left == other[j - 2] and one[i - 2] == right:
                cost = min(cost, oldest[j - 2] + 1)
            row.append(cost)
        if min(row) > most:
            return most + 1
    return min(row[-1], most + 1)


def _core(one: str, other: str) -> tuple[str, str]:
    """Return two words without the beginning and the end that they share."""
    start = 0
    shorter = min(len(one), len(other))
    while start < shorter and one[start] == other[start]:
        start += 1
    end = 0
    while end < shorter - start and one[-1 - end] == other[-1 - end]:
        end += 1
    return one[start : len(one) - end], other[start : len(other) - end]


def typo_match_kind(word: str, indexed: str, most: int) -> MatchKind | None:
    """Return how a query's word matches an indexed one but for typos, ``None`` for more of them."""
    found = edit_distance(word, indexed, most)
    return None if found > most else MatchKind.TYPO if found <= 1 else MatchKind.TWO_TYPOS
