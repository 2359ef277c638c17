"""Shingles: pairs of adjacent title words, indexed to find phrase matches."""

from collections.abc import Sequence
from itertools import pairwise
from typing import Final

from services.events.domain.search import tokenizer
from services.events.domain.search.synonyms import STOP_WORDS

# Marks an indexed term as a pair of adjacent title words, as in "s:silent disco".
PREFIX: Final = "s:"


def significant_words(words: Sequence[str]) -> Sequence[str]:
    """Remove stop words from a list of words, unless it contains only stop words."""
    return [word for word in words if word not in STOP_WORDS] or words


def terms(words: Sequence[str]) -> list[str]:
    """Return an index term such as "s:silent disco" per adjacent word pair, skipping stop words."""
    return [f"{PREFIX}{first} {second}" for first, second in pairwise(significant_words(words))]


def title_terms(title: str | None) -> list[str]:
    """Return the index terms for a title's pairs of adjacent words (shingles).

    Pairs are built both before and after removing repeated words, because queries are deduplicated.
    """
    words = tokenizer.token_stream(title)[: tokenizer.MAX_WORDS]
    return list(dict.fromkeys([*terms(words), *terms(list(dict.fromkeys(words)))]))
