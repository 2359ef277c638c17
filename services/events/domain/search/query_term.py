"""Expands one word of a query into the indexed terms that it may match, each with a weight.

A term is an indexed word with the field where it stands: ``t:`` title, ``n:`` place, ``c:`` city;
``g:`` is a tag's name as a whole.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Final

from services.events.domain.search import matching
from services.events.domain.search.matching import MatchKind
from services.events.domain.search.synonyms import CITIES_BY_WORD, TAGS_BY_WORD

WEIGHTS: Final[Mapping[MatchKind, Mapping[str, int]]] = {
    MatchKind.EXACT: {"t": 20, "n": 18, "c": 17, "g": 11},
    MatchKind.INFLECTED: {"t": 16, "n": 15, "c": 14, "g": 10},
    MatchKind.PREFIX: {"t": 13, "n": 12, "c": 12, "g": 8},
    MatchKind.INFIX: {"t": 7, "n": 6, "c": 6},
    MatchKind.TYPO: {"t": 5, "n": 4, "c": 4, "g": 3},
    MatchKind.TWO_TYPOS: {"t": 2, "n": 1, "c": 1, "g": 1},
}
# The least weight of a match without typos.
MIN_MATCH_WEIGHT: Final = 6
TEXT_FIELDS: Final = "tnc"
USUAL_ENDINGS: Final = "aeios"


def _synonyms() -> dict[str, tuple[str, ...]]:
    """Return the terms that a word means by itself: tags and cities in other languages."""
    found: defaultdict[str, list[str]] = defaultdict(list)
    for word, tags in TAGS_BY_WORD.items():
        found[word] += [f"g:{tag}" for tag in tags]
    for word, names in CITIES_BY_WORD.items():
        found[word] += [f"c:{name}" for name in names]
    return {word: tuple(terms) for word, terms in found.items()}


SYNONYMS: Final = _synonyms()
SORTED_SYNONYMS: Final = sorted(SYNONYMS)


def _by_delete() -> dict[str, list[str]]:
    found: defaultdict[str, list[str]] = defaultdict(list)
    for word in SYNONYMS:
        for rest in matching.deletes(word):
            found[rest].append(word)
    return dict(found)


SYNONYMS_BY_DELETE: Final = _by_delete()


@dataclass
class QueryTerm:
    """One word of a query.

    Args:
        word: folded.
        fields: where it may stand.
        matches: weights of indexed terms that match it without typos, synonyms among them.
        typo_matches: weights of indexed terms that match it but for typos.
        too_many_matches: so many indexed words match it that they are not listed.
        prefixes_listed: those that begin with it are listed all the same.
        events: in about how many events they are, at most.
        typo_events: how many of those are by typos.
    """

    word: str
    fields: str
    matches: dict[str, int] = field(default_factory=dict)
    typo_matches: dict[str, int] = field(default_factory=dict)
    too_many_matches: bool = False
    prefixes_listed: bool = False
    events: int = 0
    typo_events: int = 0
    # Weights that were computed: the events of one search share most of their terms.
    _unlisted: dict[str, int] = field(default_factory=dict, compare=False)

    @cached_property
    def stem(self) -> str:
        """What the word's forms have in common."""
        return matching.stem(self.word)

    @cached_property
    def synonym_terms(self) -> dict[str, MatchKind]:
        """Terms of tags and cities that the word means, or is the beginning of a word for."""
        found = dict[str, MatchKind]()
        for known in SORTED_SYNONYMS[bisect_left(SORTED_SYNONYMS, self.stem) :]:
            if not known.startswith(self.stem):
                break
            _keep_better(found, SYNONYMS[known], matching.match_kind(self.word, known))
        return found

    @cached_property
    def typo_synonym_terms(self) -> dict[str, MatchKind]:
        """Terms of tags and cities that the word means but for typos."""
        found = dict[str, MatchKind]()
        known = {one for rest in self.deletes() for one in SYNONYMS_BY_DELETE.get(rest, ())}
        for word in known:
            kind = matching.typo_match_kind(self.word, word, self.max_typos)
            _keep_better(found, SYNONYMS[word], kind)
        return found

    @property
    def is_city(self) -> bool:
        """Whether it is the name of a city that events are in."""
        return self.matches.get(f"c:{self.word}", 0) > 0

    @property
    def max_typos(self) -> int:
        """How many typos are allowed: more where nothing matches without."""
        return matching.max_typos(self.word, unmatched=not (self.matches or self.too_many_matches))

    def deletes(self) -> set[str]:
        """Return what the word shares with those that it may be a typo of."""
        return matching.deletes(self.word, self.max_typos) if self.max_typos else set()

    def add_match(self, indexed: str, fields: Iterable[str], events: int) -> None:
        """Add an indexed word or tag if it matches without typos, or is a synonym."""
        kind = matching.match_kind(self.word, indexed)
        if self._add(self.matches, indexed, fields, kind, self.synonym_terms):
            self.events += events

    def add_typo_match(self, indexed: str, fields: Iterable[str], events: int) -> None:
        """Add an indexed word or tag if it matches but for typos."""
        kind = matching.typo_match_kind(self.word, indexed, self.max_typos)
        if self._add(self.typo_matches, indexed, fields, kind, self.typo_synonym_terms):
            self.events += events
            self.typo_events += events

    def match_unindexed(self) -> None:
        """Match words that are not indexed, too: its forms, its synonyms, all that contain it."""
        self.too_many_matches = True
        self.prefixes_listed = False
        for form in (self.word, self.stem, *(self.stem + ending for ending in USUAL_ENDINGS)):
            self.add_match(form, self.fields, 0)
        for term in self.synonym_terms:
            self.add_match(term[2:], term[0], 0)

    def weight(self, term: str) -> int:
        """Return the weight of a term that matches without typos; 0 if it does not match."""
        found = self.matches.get(term, 0)
        listed = not self.too_many_matches
        if found or listed or term[0] not in self.fields or term[0] not in TEXT_FIELDS:
            return found
        if term not in self._unlisted:
            kind = matching.match_kind(self.word, term[2:])
            self._unlisted[term] = 0 if kind is None else WEIGHTS[kind][term[0]]
        return self._unlisted[term]

    def best_weight(self, terms: Sequence[str]) -> int:
        """Return the weight of the best of an event's terms, typos not counted."""
        if not self.too_many_matches:
            return _best(self.matches, terms)
        # Whatever matches without being listed has the word's stem in it.
        candidates = [term for term in terms if self.stem in term or term in self.matches]
        return max(map(self.weight, candidates), default=0)

    def best_typo_weight(self, terms: Sequence[str]) -> int:
        """Return the weight of the best of an event's terms that match but for typos."""
        return _best(self.typo_matches, terms)

    def _add(
        self,
        into: dict[str, int],
        indexed: str,
        fields: Iterable[str],
        kind: MatchKind | None,
        synonyms: Mapping[str, MatchKind],
    ) -> bool:
        added = False
        for name in fields:
            term = f"{name}:{indexed}"
            best = max(kind if name in TEXT_FIELDS and kind else 0, synonyms.get(term, 0))
            weight = WEIGHTS[MatchKind(best)].get(name, 0) if best and name in self.fields else 0
            if weight and term not in self.matches:
                into[term] = weight
                added = True
        return added


def _best(weights: Mapping[str, int], terms: Iterable[str]) -> int:
    return max(map(weights.__getitem__, weights.keys() & terms), default=0)


def _keep_better(found: dict[str, MatchKind], terms: Iterable[str], kind: MatchKind | None) -> None:
    if kind is not None:
        found |= {term: max(kind, found.get(term, kind)) for term in terms}
