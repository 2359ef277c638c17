"""Pairs of words side by side, by which the words of a query are found as a phrase."""

from collections.abc import Sequence
from itertools import pairwise
from typing import Final

from services.events.domain.search import tokenizer
from services.events.domain.search.synonyms import STOP_WORDS

# Where a term stands in the title, the place or elsewhere, its field has another letter.
PREFIX: Final = "s:"


def telling(words: Sequence[str]) -> Sequence[str]:
    """Return words without stop words, or all where there are no others."""
    return [word for word in words if word not in STOP_WORDS] or words


def terms(words: Sequence[str]) -> list[str]:
    """Return the terms of a text's shingles; stop words between two words do not part them."""
    return [f"{PREFIX}{one} {other}" for one, other in pairwise(telling(words))]


def of_title(title: str | None) -> list[str]:
    """Return a title's shingles as it stands, and as a query has it: without repeated words."""
    standing = tokenizer.token_stream(title)[: tokenizer.MAX_WORDS]
    return list(dict.fromkeys([*terms(standing), *terms(list(dict.fromkeys(standing)))]))
