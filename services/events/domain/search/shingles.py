"""Shingles: pairs of adjacent title words, indexed to find phrase matches."""

from collections.abc import Sequence
from itertools import pairwise
from typing import Final

from services.events.domain.search import tokenizer
from services.events.domain.search.synonyms import STOP_WORDS

# The term prefix of shingles. Single words use the prefix of their field, such as "t:".
PREFIX: Final = "s:"


def significant_words(words: Sequence[str]) -> Sequence[str]:
    """Remove stop words from a list of words, unless it contains only stop words."""
    return [word for word in words if word not in STOP_WORDS] or words


def terms(words: Sequence[str]) -> list[str]:
    """Return one shingle term per pair of adjacent words, skipping stop words."""
    return [f"{PREFIX}{first} {second}" for first, second in pairwise(significant_words(words))]


def of_title(title: str | None) -> list[str]:
    """Return a title's shingles both with and without repeated words, since queries drop them."""
    words = tokenizer.token_stream(title)[: tokenizer.MAX_WORDS]
    return list(dict.fromkeys([*terms(words), *terms(list(dict.fromkeys(words)))]))
