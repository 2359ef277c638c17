"""Classifies searches by what they can cost the database (ADR 116)."""

from collections.abc import Hashable
from typing import Final

from services.events.domain.search.criteria import Criteria

MAX_CHEAP_OFFSET: Final = 200
# A shorter word matches so many indexed words that the search may scan all events.
MIN_SELECTIVE_LETTERS: Final = 3
MAX_DISTINGUISHED_WORDS: Final = 3


def is_cheap(criteria: Criteria, offset: int) -> bool:
    """Return whether one index both filters and orders the search, so that it reads one page."""
    if criteria.texts or criteria.near or offset > MAX_CHEAP_OFFSET:
        return False
    if _order(criteria) != "date":
        return not _filters(criteria)
    if criteria.when and (criteria.tags or criteria.price or criteria.other):
        return False  # The scan fetches the events that end before the period starts.
    # Each of these values is the first field of an index that continues with the date.
    cities = sum(map(len, criteria.city_lists))
    others = (criteria.price, criteria.organization_id)
    return len(criteria.tags) + cities + sum(value is not None for value in others) <= 1


def kind(criteria: Criteria, offset: int) -> Hashable:
    """Return a key that searches of similar cost share. It omits the values of the filters."""
    words = [word for word, _ in criteria.texts]
    return (
        _filters(criteria),
        _order(criteria),
        criteria.statuses,
        len(str(offset)) if offset > MAX_CHEAP_OFFSET else 0,
        min(len(words), MAX_DISTINGUISHED_WORDS),
        all(len(word) < MIN_SELECTIVE_LETTERS for word in words),
    )


def _filters(criteria: Criteria) -> frozenset[str]:
    values = {
        "tags": criteria.tags,
        "cities": criteria.city_lists,
        "price": criteria.price,
        "date": criteria.start or criteria.end or criteria.when,
        "organization": criteria.organization_id,
        "near": criteria.near,
    }
    return frozenset(name for name, value in values.items() if value)


def _order(criteria: Criteria) -> str:
    if criteria.other in {"popular", "recently_added", "feed"}:
        return criteria.other
    return "date" if criteria.other else criteria.sort_by or "date"
