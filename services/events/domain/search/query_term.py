"""Expands a query word into the indexed terms that it matches, each with a weight.

A term is a word prefixed with its field: ``t:`` title, ``n:`` venue name, ``c:`` city, ``p:``
people (the organizer and the line-up). A ``g:`` term holds a whole tag name.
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
    MatchKind.EXACT: {"t": 20, "n": 18, "p": 18, "c": 17, "g": 11},
    MatchKind.INFLECTED: {"t": 16, "n": 15, "p": 15, "c": 14, "g": 10},
    MatchKind.PREFIX: {"t": 13, "n": 12, "p": 12, "c": 12, "g": 8},
    MatchKind.INFIX: {"t": 7, "n": 6, "p": 6, "c": 6},
    MatchKind.TYPO: {"t": 5, "n": 4, "p": 4, "c": 4, "g": 3},
    MatchKind.TWO_TYPOS: {"t": 2, "n": 1, "p": 1, "c": 1, "g": 1},
}
# The lowest weight of a match without typos. All typo matches weigh less.
MIN_MATCH_WEIGHT: Final = 6
TEXT_FIELDS: Final = "tncp"
USUAL_ENDINGS: Final = "aeios"


def _synonyms() -> dict[str, tuple[str, ...]]:
    """Map each synonym to the tag and city terms that it stands for."""
    terms_by_word: defaultdict[str, list[str]] = defaultdict(list)
    for word, tags in TAGS_BY_WORD.items():
        terms_by_word[word] += [f"g:{tag}" for tag in tags]
    for word, names in CITIES_BY_WORD.items():
        terms_by_word[word] += [f"c:{name}" for name in names]
    return {word: tuple(terms) for word, terms in terms_by_word.items()}


SYNONYMS: Final = _synonyms()
SORTED_SYNONYMS: Final = sorted(SYNONYMS)


def _by_delete() -> dict[str, list[str]]:
    words_by_delete: defaultdict[str, list[str]] = defaultdict(list)
    for word in SYNONYMS:
        for variant in matching.deletes(word):
            words_by_delete[variant].append(word)
    return dict(words_by_delete)


SYNONYMS_BY_DELETE: Final = _by_delete()


@dataclass
class QueryTerm:
    """A query word and the indexed terms that it matches.

    Attributes:
        word: the case- and accent-folded query word.
        fields: the codes of the fields to search.
        matches: the weights of the terms that match without typos, including synonyms.
        typo_matches: the weights of the terms that match only with typos.
        too_many_matches: `matches` is incomplete, so terms must also be matched by pattern.
        prefixes_listed: `matches` has all prefix matches, even if `too_many_matches` is set.
        events: an estimated upper bound on the number of matching events.
        typo_events: the part of `events` that comes from typo matches.
    """

    word: str
    fields: str
    matches: dict[str, int] = field(default_factory=dict)
    typo_matches: dict[str, int] = field(default_factory=dict)
    too_many_matches: bool = False
    prefixes_listed: bool = False
    events: int = 0
    typo_events: int = 0
    # Cache of computed term weights. The results of one search share most of their terms.
    _unlisted: dict[str, int] = field(default_factory=dict, compare=False)

    @cached_property
    def stem(self) -> str:
        """The stem that the query word shares with its inflected forms."""
        return matching.stem(self.word)

    @cached_property
    def synonym_terms(self) -> dict[str, MatchKind]:
        """The tags and cities that the query word refers to by synonym, each with its match kind.

        For example, "rome" yields the city term ``c:roma``. Prefixes and inflections count too.
        """
        kinds = dict[str, MatchKind]()
        for known in SORTED_SYNONYMS[bisect_left(SORTED_SYNONYMS, self.stem) :]:
            if not known.startswith(self.stem):
                break
            _keep_better(kinds, SYNONYMS[known], matching.match_kind(self.word, known))
        return kinds

    @cached_property
    def typo_synonym_terms(self) -> dict[str, MatchKind]:
        """The tag and city terms with a synonym that matches the query word with typos."""
        kinds = dict[str, MatchKind]()
        known = {
            synonym for variant in self.deletes() for synonym in SYNONYMS_BY_DELETE.get(variant, ())
        }
        for word in known:
            kind = matching.typo_match_kind(self.word, word, self.max_typos)
            _keep_better(kinds, SYNONYMS[word], kind)
        return kinds

    @property
    def is_city(self) -> bool:
        """Whether the query word is an indexed city name."""
        return self.matches.get(f"c:{self.word}", 0) > 0

    @property
    def max_typos(self) -> int:
        """The number of typos tolerated, which is higher if the word has no other matches."""
        return matching.max_typos(self.word, unmatched=not (self.matches or self.too_many_matches))

    def deletes(self) -> set[str]:
        """Return the query word's variants with letters deleted, for looking up typo candidates."""
        return matching.deletes(self.word, self.max_typos) if self.max_typos else set()

    def add_match(self, indexed: str, fields: Iterable[str], events: int) -> None:
        """Record an indexed word as a match if it fits the query word directly or as a synonym.

        Args:
            indexed: a word or tag name from the word index.
            fields: the codes of the event fields in which it occurs, such as "t" for the title.
            events: the number of events that contain it.
        """
        kind = matching.match_kind(self.word, indexed)
        if self._add(self.matches, indexed, fields, kind, self.synonym_terms):
            self.events += events

    def add_typo_match(self, indexed: str, fields: Iterable[str], events: int) -> None:
        """Add an indexed word or tag if it matches the query word with typos."""
        kind = matching.typo_match_kind(self.word, indexed, self.max_typos)
        if self._add(self.typo_matches, indexed, fields, kind, self.typo_synonym_terms):
            self.events += events
            self.typo_events += events

    def match_unindexed(self) -> None:
        """Enable matching of words missing from the word index, such as those only in drafts."""
        self.too_many_matches = True
        self.prefixes_listed = False
        for form in (self.word, self.stem, *(self.stem + ending for ending in USUAL_ENDINGS)):
            self.add_match(form, self.fields, 0)
        for term in self.synonym_terms:
            self.add_match(term[2:], term[0], 0)

    def weight(self, term: str) -> int:
        """Return how well an indexed term such as ``t:jazz`` matches the query word.

        Higher weights are better. A term that does not match, or only with typos, weighs 0.
        """
        listed_weight = self.matches.get(term, 0)
        is_complete = not self.too_many_matches
        if listed_weight or is_complete or term[0] not in self.fields or term[0] not in TEXT_FIELDS:
            return listed_weight
        if term not in self._unlisted:
            kind = matching.match_kind(self.word, term[2:])
            self._unlisted[term] = 0 if kind is None else WEIGHTS[kind][term[0]]
        return self._unlisted[term]

    def best_weight(self, terms: Sequence[str]) -> int:
        """Return the highest match weight among an event's terms, ignoring typo matches."""
        if not self.too_many_matches:
            return _best(self.matches, terms)
        # A term that is not in `matches` can only match if it contains the query word's stem.
        candidates = [term for term in terms if self.stem in term or term in self.matches]
        return max(map(self.weight, candidates), default=0)

    def best_typo_weight(self, terms: Sequence[str]) -> int:
        """Return the highest weight among an event's terms that match only with typos."""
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


def _keep_better(kinds: dict[str, MatchKind], terms: Iterable[str], kind: MatchKind | None) -> None:
    if kind is not None:
        kinds |= {term: max(kind, kinds.get(term, kind)) for term in terms}
