"""Computes the relevance score of an event for a text query."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import starmap
from operator import mul
from typing import Final

from services.events.domain.search import shingles
from services.events.domain.search.matching import MatchKind
from services.events.domain.search.query_term import WEIGHTS, QueryTerm

PHRASE_BONUS = 8
WHOLE_TITLE_BONUS = 6
# A matching stop word adds a quarter of its match weight to the score.
STOP_WORD_DIVISOR: Final = 4
MIN_STOP_WORD_WEIGHT: Final = WEIGHTS[MatchKind.PREFIX]["c"]
SAME_WORD: Final = WEIGHTS[MatchKind.INFLECTED]["c"]
# Words that occur in at most this many events get a higher weight. See `idf_weight`.
RARE = 30
UNCOMMON = 600


def idf_weight(events: int) -> int:
    """Return a word's rarity multiplier (1 to 3), given the number of events that contain it."""
    return 3 if events <= RARE else 2 if events <= UNCOMMON else 1


@dataclass(frozen=True)
class Query:
    """A parsed text query that can score events.

    Attributes:
        required: the words that an event must match.
        optional: stop words, which raise the score if they match.
        idf_weights: the rarity multiplier of each required word.
    """

    required: Sequence[QueryTerm]
    optional: Sequence[QueryTerm] = ()
    idf_weights: Sequence[int] = ()
    # Cache for `_is_query_word`. The results of one search share most of their title words.
    _query_word_cache: dict[str, bool] = field(default_factory=dict, init=False, compare=False)

    def score(self, terms: Sequence[str], *, typos: bool) -> int | None:
        """Return an event's relevance score, or None if a required word does not match.

        Args:
            terms: the event's search terms.
            typos: if True, tolerate typos and return None for events that match without them.
        """
        weights = [word.best_weight(terms) for word in self.required]
        if typos == all(weights):
            return None
        if typos:
            pairs = zip(weights, self.required, strict=True)
            weights = [weight or word.best_typo_weight(terms) for weight, word in pairs]
            if not all(weights):
                return None
        total: int = sum(starmap(mul, zip(weights, self.idf_weights, strict=True)))
        return total + self._stop_word_bonus(terms) + self._title_bonus(terms)

    def _stop_word_bonus(self, terms: Sequence[str]) -> int:
        """Return the score bonus for stop words.

        Prefixes count, as the user may still be typing.
        """
        if not self.optional:
            return 0
        weights = [word.best_weight(terms) for word in self.optional]
        return sum(
            weight // STOP_WORD_DIVISOR for weight in weights if weight >= MIN_STOP_WORD_WEIGHT
        )

    def _title_bonus(self, terms: Sequence[str]) -> int:
        title_words = shingles.significant_words([term[2:] for term in terms if term[0] == "t"])
        is_phrase = len(self.required) > 1 and (
            self._phrase in " ".join(title_words)
            # An event's word list has no duplicates, which can break up a phrase. So also check the
            # indexed pairs of adjacent title words (shingles).
            or (bool(self._shingles) and self._shingles.issubset(terms))
        )
        is_whole_title = title_words and all(map(self._is_query_word, title_words))
        return (PHRASE_BONUS if is_phrase else 0) + (WHOLE_TITLE_BONUS if is_whole_title else 0)

    @cached_property
    def _phrase(self) -> str:
        return " ".join(term.word for term in self.required)

    @cached_property
    def _shingles(self) -> frozenset[str]:
        return frozenset(shingles.terms([term.word for term in self.required]))

    def _is_query_word(self, word: str) -> bool:
        """Return whether a title word equals a query word or is an inflected form of one."""
        if word not in self._query_word_cache:
            self._query_word_cache[word] = any(
                term.weight(f"t:{word}") >= SAME_WORD for term in self.required
            )
        return self._query_word_cache[word]
