"""Scores how well an event answers the words of a query."""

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
# A stop word adds a quarter of its weight.
STOP_WORD_DIVISOR: Final = 4
MIN_STOP_WORD_WEIGHT: Final = WEIGHTS[MatchKind.PREFIX]["c"]
SAME_WORD: Final = WEIGHTS[MatchKind.INFLECTED]["c"]
# Up to so many events a word counts as rare, and weighs more than its neighbours.
RARE = 30
UNCOMMON = 600


def idf_weight(events: int) -> int:
    """Return the factor of a word that so many events have: the rarer, the greater."""
    return 3 if events <= RARE else 2 if events <= UNCOMMON else 1


@dataclass(frozen=True)
class Query:
    """The words of a search.

    Args:
        required: an event must match all of them.
        optional: stop words, which only make an event better.
        idf_weights: of the required, in their order.
    """

    required: Sequence[QueryTerm]
    optional: Sequence[QueryTerm] = ()
    idf_weights: Sequence[int] = ()
    # The events of one search share most of their titles' words.
    _named: dict[str, bool] = field(default_factory=dict, init=False, compare=False)

    def score(self, terms: Sequence[str], *, typos: bool) -> int | None:
        """Return an event's score, ``None`` if a required word is missing.

        Args:
            terms: the event's.
            typos: score what matches by typos only; ``None`` then also for what needs none.
        """
        weights = [word.best_weight(terms) for word in self.required]
        if typos == all(weights):
            return None
        if typos:
            pairs = zip(weights, self.required, strict=True)
            weights = [found or word.best_typo_weight(terms) for found, word in pairs]
            if not all(weights):
                return None
        total: int = sum(starmap(mul, zip(weights, self.idf_weights, strict=True)))
        return total + self._stop_word_bonus(terms) + self._title_bonus(terms)

    def _stop_word_bonus(self, terms: Sequence[str]) -> int:
        """Return what stop words add, of which the last may still be being typed."""
        if not self.optional:
            return 0
        found = [word.best_weight(terms) for word in self.optional]
        return sum(one // STOP_WORD_DIVISOR for one in found if one >= MIN_STOP_WORD_WEIGHT)

    def _title_bonus(self, terms: Sequence[str]) -> int:
        telling = shingles.telling([term[2:] for term in terms if term[0] == "t"])
        phrase = len(self.required) > 1 and (
            self._phrase in " ".join(telling)
            # Terms have each word once: only shingles know where it stands a second time.
            or (bool(self._shingles) and self._shingles.issubset(terms))
        )
        whole = telling and all(map(self._names, telling))
        return (PHRASE_BONUS if phrase else 0) + (WHOLE_TITLE_BONUS if whole else 0)

    @cached_property
    def _phrase(self) -> str:
        return " ".join(one.word for one in self.required)

    @cached_property
    def _shingles(self) -> frozenset[str]:
        return frozenset(shingles.terms([one.word for one in self.required]))

    def _names(self, word: str) -> bool:
        """Tell whether a title's word is one of the query, or a form of one."""
        if word not in self._named:
            self._named[word] = any(one.weight(f"t:{word}") >= SAME_WORD for one in self.required)
        return self._named[word]
