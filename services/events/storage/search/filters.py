"""A search without its words, as conditions on events."""

from collections.abc import Iterable, Sequence
from datetime import UTC, datetime
from typing import Final

from services.events.domain.event import Status
from services.events.domain.search.criteria import Criteria
from services.events.domain.times import MAX_LENGTH, Stretch
from services.events.storage.search import price_bins
from services.kit.storage.mongo import Document

PUBLISHED = Status.PUBLISHED.value
COMPLETED = Status.COMPLETED.value
# As an expression, so that no index is tried for it.
NO_DRAFT: Final[Document] = {"$expr": {"$ne": ["$status", Status.DRAFT.value]}}
EVERY: Final = frozenset(Status)
# What of published events is past counts as completed, so these are upcoming or ongoing.
COMING_ONLY: Final = frozenset({Status.PUBLISHED})
COMPLETES_AT: Final[Document] = {"$ifNull": ["$endDate", "$date"]}
NOT_ARCHIVED: Final[Document] = {"isArchived": {"$ne": True}}


def published(now: datetime) -> Document:
    """Select published events that are upcoming or ongoing."""
    return {
        "status": PUBLISHED,
        "date": {"$gt": now - MAX_LENGTH},
        "$expr": {"$gt": [COMPLETES_AT, now]},
    }


def due_for_completion(now: datetime) -> Document:
    """Select events that are over but still stored as published."""
    return {"status": PUBLISHED, "date": {"$lte": now}, "$expr": {"$lte": [COMPLETES_AT, now]}}


def alternatives(statuses: frozenset[Status] | None, now: datetime) -> list[Document]:
    """Return conditions of which one must hold, so that a status is that of now.

    A published event counts as completed once it is over. Each condition is the beginning
    of an index's range, and no event fulfils two.
    """
    names = {status.value for status in statuses or EVERY}
    if {PUBLISHED, COMPLETED} <= names or not {PUBLISHED, COMPLETED} & names:
        return [_among(names)]
    if PUBLISHED in names:
        coming = published(now)
        others = names - {PUBLISHED}
        return [coming, _among(others)] if others else [coming]
    return [_among(names), due_for_completion(now) | NOT_ARCHIVED]


def apart(options: Sequence[Document], status: str) -> list[Document]:
    """Return alternatives with one status in a condition of its own."""
    found: list[Document] = []
    for option in options:
        names = option["status"].get("$in", []) if isinstance(option["status"], dict) else []
        if status in names and len(names) > 1:
            found += [{**option, **_among(set(names) - {status})}, {**option, "status": status}]
        else:
            found.append(option)
    return found


def conditions(criteria: Criteria, *, but: Iterable[str] = ()) -> list[Document]:
    """Return what must hold besides the status and the words.

    Args:
        criteria: the search.
        but: parts of it to leave out: tags, cities, price or date.
    """
    parts: dict[str, list[Document]] = {
        "tags": _tags(criteria),
        "cities": [{"cityKey": {"$in": list(criteria.cities)}}] if criteria.cities else [],
        "price": [_price(criteria.price, criteria.currency)] if criteria.price is not None else [],
        "date": [*_dates(criteria.start, criteria.end), *_during(criteria.stretch)],
        "organization": [{"organizations": criteria.organization_id}]
        if criteria.organization_id is not None
        else [],
    }
    left_out = set(but)
    return [one for name, found in parts.items() if name not in left_out for one in found]


def every(parts: Sequence[Document]) -> Document:
    """Return the conjunction of conditions."""
    wanted = [part for part in parts if part]
    return wanted[0] if len(wanted) == 1 else {"$and": wanted} if wanted else {}


def some(options: Sequence[Document]) -> Document:
    """Return the disjunction of alternatives."""
    return options[0] if len(options) == 1 else {"$or": list(options)}


def _among(names: Iterable[str]) -> Document:
    return {"status": {"$in": sorted(names)}, **NOT_ARCHIVED}


def _tags(criteria: Criteria) -> list[Document]:
    wanted = criteria.tags and criteria.other != "feed"
    return [{"tags": {"$in": list(criteria.tags)}}] if wanted else []


def _dates(start: datetime | None, end: datetime | None) -> list[Document]:
    found: list[Document] = []
    if start is not None:
        found.append({"date": {"$gte": start.replace(tzinfo=UTC)}})
    if end is not None:
        found.append({"date": {"$lte": end.replace(tzinfo=UTC)}})
    return found


def _during(stretch: Stretch | None) -> list[Document]:
    """Select what is on at some time of a stretch; nothing lasts so long that it began before."""
    if stretch is None:
        return []
    start, end = (moment.replace(tzinfo=UTC) for moment in (stretch.start, stretch.end))
    return [{"date": {"$gt": start - MAX_LENGTH, "$lte": end}}, {"endsAt": {"$gt": start}}]


def _price(searched: tuple[float, float], currency: str) -> Document:
    """Select events with a ticket in a range; a range from zero takes the free ones in."""
    least, most = price_bins.dollar_range(searched, currency)
    if least == 0:
        return {"leastPrice": {"$lte": most}}
    bounds = {"$gte": least, "$lte": most}
    bins = price_bins.between(least, most)
    return {"priceBins": {"$in": bins}, "prices": {"$elemMatch": {"price": bounds}}}
