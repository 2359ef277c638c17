"""Builds the MongoDB filters for all search criteria except text."""

from collections.abc import Iterable, Sequence
from datetime import UTC, datetime
from typing import Final

from services.events.domain.event import Status
from services.events.domain.search.criteria import Criteria
from services.events.domain.times import MAX_DEFAULT_LENGTH, MAX_LENGTH, TimeRange
from services.events.domain.visibility import Visibility
from services.events.storage.search import price_bins
from services.kit.storage.mongo import Document

PUBLISHED = Status.PUBLISHED.value
COMPLETED = Status.COMPLETED.value
LISTED: Final[Document] = {"isUnlisted": {"$ne": True}}
# `$expr` stops the query planner from trying the status indexes for this filter.
PUBLIC: Final[Document] = {"$expr": {"$ne": ["$status", Status.DRAFT.value]}, **LISTED}
ALL_STATUSES: Final = frozenset(Status)
# Searching only PUBLISHED returns upcoming and ongoing events, since past ones count as completed.
PUBLISHED_ONLY: Final = frozenset({Status.PUBLISHED})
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


def alternatives(criteria: Criteria, now: datetime) -> list[Document]:
    """Return disjoint filters for a search's statuses and visibility. An event must match one."""
    listed = {} if criteria.includes_unlisted else LISTED
    visible = not_hidden(criteria.visibility, criteria.organization_id)
    options = _by_status(criteria.statuses, now)
    if criteria.time_range and not criteria.time_range.by_start:
        options = _with_recent_completed(options, criteria.time_range.start.replace(tzinfo=UTC))
    return [option | listed | visible for option in options]


def _with_recent_completed(options: Sequence[Document], moment: datetime) -> list[Document]:
    """Limit the completed events to those that can still be in progress at a current or later time.

    An event with an end date is not completed before its end. The others last at most a day, so
    the scan skips the completed events of the preceding two weeks.
    """
    recent = {"date": {"$gt": moment - MAX_DEFAULT_LENGTH}}
    return [
        option | recent if option["status"] in (COMPLETED, {"$in": [COMPLETED]}) else option
        for option in isolate_status(options, COMPLETED)
    ]


def not_hidden(visibility: Visibility, organization_id: str | None = None) -> Document:
    """Exclude the events that moderation measures hide, except those that the viewer created.

    Args:
        visibility: the measures and the viewer.
        organization_id: the organization that the query filters by. If it is hidden, the events
            that it collaborates on are excluded too.
    """
    restrictions = visibility.restrictions
    hidden: list[Document] = []
    if restrictions.hidden_events:
        hidden.append({"_id": {"$in": list(restrictions.hidden_events)}})
    if restrictions.hidden_users:
        hidden.append({"creatorId": {"$in": list(restrictions.hidden_users)}})
    if organization_id in restrictions.hidden_users:
        hidden.append({"organizations": organization_id})
    if not hidden:
        return {}
    # `$nor` stops the query planner from trying these fields' indexes.
    return {"$nor": [{"$or": hidden, "creatorId": {"$ne": visibility.viewer_id}}]}


def _by_status(statuses: frozenset[Status] | None, now: datetime) -> list[Document]:
    """Return disjoint filters whose union is the events with one of `statuses` at time `now`.

    A past event counts as completed even if it is still stored as published. Each filter can use an
    index that starts with `status`.
    """
    names = {status.value for status in statuses or ALL_STATUSES}
    if {PUBLISHED, COMPLETED} <= names or not {PUBLISHED, COMPLETED} & names:
        return [_status_in(names)]
    if PUBLISHED in names:
        upcoming = published(now)
        others = names - {PUBLISHED}
        return [upcoming, _status_in(others)] if others else [upcoming]
    return [_status_in(names), due_for_completion(now) | NOT_ARCHIVED]


def isolate_status(options: Sequence[Document], status: str) -> list[Document]:
    """Move `status` out of each multi-status `$in` filter into a separate filter.

    The filters still match the same events, but MongoDB can choose a different index for each.
    """
    split: list[Document] = []
    for option in options:
        names = option["status"].get("$in", []) if isinstance(option["status"], dict) else []
        if status in names and len(names) > 1:
            split += [{**option, **_status_in(set(names) - {status})}, {**option, "status": status}]
        else:
            split.append(option)
    return split


def conditions(criteria: Criteria, *, exclude: Iterable[str] = ()) -> list[Document]:
    """Return the filters for tags, cities, price, date, organization and event limit.

    Args:
        criteria: the search.
        exclude: the names of the filters to omit: "tags", "cities", "price" or "date".
    """
    parts: dict[str, list[Document]] = {
        "tags": _tags(criteria),
        "cities": [{"cityKey": {"$in": list(criteria.cities)}}] if criteria.cities else [],
        "price": [_price(criteria.price, criteria.currency)] if criteria.price is not None else [],
        "date": [*_dates(criteria.start, criteria.end), *_during(criteria.time_range)],
        "organization": [{"organizations": criteria.organization_id}]
        if criteria.organization_id is not None
        else [],
        "events": []
        if criteria.event_ids is None
        else [{"_id": {"$in": sorted(criteria.event_ids)}}],
    }
    left_out = set(exclude)
    return [clause for name, clauses in parts.items() if name not in left_out for clause in clauses]


def all_of(parts: Sequence[Document]) -> Document:
    """Combine filters with `$and`, skipping empty filters."""
    non_empty = [part for part in parts if part]
    return non_empty[0] if len(non_empty) == 1 else {"$and": non_empty} if non_empty else {}


def any_of(options: Sequence[Document]) -> Document:
    """Combine filters with `$or`."""
    return options[0] if len(options) == 1 else {"$or": list(options)}


def _status_in(names: Iterable[str]) -> Document:
    return {"status": {"$in": sorted(names)}, **NOT_ARCHIVED}


def _tags(criteria: Criteria) -> list[Document]:
    filters_by_tag = criteria.tags and criteria.other != "feed"
    return [{"tags": {"$in": list(criteria.tags)}}] if filters_by_tag else []


def _dates(start: datetime | None, end: datetime | None) -> list[Document]:
    clauses: list[Document] = []
    if start is not None:
        clauses.append({"date": {"$gte": start.replace(tzinfo=UTC)}})
    if end is not None:
        clauses.append({"date": {"$lte": end.replace(tzinfo=UTC)}})
    return clauses


def _during(time_range: TimeRange | None) -> list[Document]:
    """Select events that overlap a time range. The maximum duration bounds the index scan."""
    if time_range is None:
        return []
    if time_range.by_start:
        return _dates(time_range.start, time_range.end)
    start, end = (moment.replace(tzinfo=UTC) for moment in (time_range.start, time_range.end))
    return [{"date": {"$gt": start - MAX_LENGTH, "$lte": end}}, {"endsAt": {"$gt": start}}]


def _price(searched: tuple[float, float], currency: str) -> Document:
    """Select events with a ticket in a price range. A minimum of 0 includes free events."""
    minimum, maximum = price_bins.dollar_range(searched, currency)
    if minimum == 0:
        return {"leastPrice": {"$lte": maximum}}
    bounds = {"$gte": minimum, "$lte": maximum}
    bins = price_bins.bins_for_range(minimum, maximum)
    return {"priceBins": {"$in": bins}, "prices": {"$elemMatch": {"price": bounds}}}
