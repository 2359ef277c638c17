"""Suggests which filter or word to drop from a search that has no results."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Final

from services.events.domain.event import Status
from services.events.domain.search.criteria import FIELDS_BY_PARAMETER, Criteria

# The default statuses of a search without the `when` parameter.
DEFAULT_STATUSES: Final = frozenset({Status.PUBLISHED})
ALL: Final = frozenset(Status)

Change = Mapping[str, str]


def relaxations(criteria: Criteria) -> Iterator[tuple[Change, Criteria]]:
    """Yield variants of a search with one constraint removed, least important first.

    Yields:
        The changed parameters (an empty value means "omit") and the relaxed criteria.
    """
    if criteria.unparsable:
        yield dict.fromkeys(criteria.unparsable, ""), replace(criteria, unparsable=())
        return
    if criteria.price is not None:
        yield {"price": ""}, replace(criteria, price=None)
    if criteria.start is not None or criteria.end is not None:
        yield {"startDate": "", "endDate": ""}, replace(criteria, start=None, end=None)
    if criteria.when is not None:
        statuses = (criteria.statuses or ALL) & DEFAULT_STATUSES or criteria.statuses
        yield {"when": ""}, replace(criteria, when=None, time_range=None, statuses=statuses)
    if criteria.tags and criteria.other != "feed":
        yield {"tags": ""}, replace(criteria, tags=())
    if criteria.cities:
        yield {"cities": ""}, replace(criteria, cities=())
    for dropped in reversed(criteria.texts):
        texts = tuple(text for text in criteria.texts if text != dropped)
        (name,) = (name for name, fields in FIELDS_BY_PARAMETER.items() if fields == dropped[1])
        remaining = " ".join(word for word, fields in texts if fields == dropped[1])
        if texts or remaining:
            yield {name: remaining}, replace(criteria, texts=texts)
