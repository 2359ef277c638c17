"""Search criteria and the parsers for the search endpoint's query parameters."""

import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from math import inf, isfinite
from typing import Final

from services.contracts.errors import InvalidError
from services.events.domain import event
from services.events.domain.event import Status
from services.events.domain.search import list_parameters, tokenizer
from services.events.domain.times import TimeRange
from services.events.domain.visibility import UNRESTRICTED, Visibility

MAX_TEXT: Final = 200
MAX_VALUES = 100
MAX_CITIES = 20
SORTS: Final = ("date", "instant", "title", "price")
FIELDS_BY_PARAMETER: Final = {"title": "t", "query": "tncpg", "city": "c", "location_name": "n"}

START_OF_DAY = "00:00"
END_OF_DAY = "23:59:59.999"
_MOMENT = re.compile(
    r"(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d{1,6})?)?)(Z|[ +-]\d\d:\d\d)?)?", re.ASCII
)
# The number pattern is unambiguous, to avoid quadratic backtracking on long digit strings.
_NUMBER = re.compile(r"[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d{1,3})?", re.ASCII | re.IGNORECASE)


@dataclass(frozen=True, kw_only=True)
class Criteria:
    """The parsed parameters of a search. Empty fields do not filter.

    Attributes:
        statuses: the statuses to match, or None for all, including drafts.
        texts: (word, fields) pairs. The field codes are t (title), n (venue), c (city),
            p (organizer and line-up) and g (tag).
        tags: an event must have at least one of these tags.
        city_lists: the `cities` parameters split at every comma, before resolving to `cities`.
        cities: full city names, case- and accent-folded. An event must be in one of them.
        unparsable: the names of parameters without a usable value. If any, nothing matches.
        start: the earliest start date, in naive UTC.
        end: the latest start date, in naive UTC.
        when: "now", "tonight", "weekend" or a night-of date.
        time_zone: the time zone for `when` and the date facet, or None to infer it.
        time_range: `when`, resolved at the time of the search.
        organization_id: the ID of the creator or a collaborator.
        sort_by: the sort field. None sorts text searches by relevance and others by date.
        descending: whether to reverse the sort order.
        near: the (latitude, longitude) to sort by distance from.
        price: the minimum and maximum price, in major currency units.
        currency: the ISO 4217 code of `price` and of the price facet.
        other: a preset list: "upcoming", "popular", "recently_added" or "feed".
        is_fresh: whether to bypass the word cache, so that organizers see their own writes.
        includes_unlisted: whether unlisted events match. Requires `organization_id` to be set.
        event_ids: the events that the calling team member is limited to, or None for all.
        visibility: the moderation measures that exclude events.
    """

    statuses: frozenset[Status] | None = frozenset({Status.PUBLISHED})
    texts: tuple[tuple[str, str], ...] = ()
    tags: tuple[str, ...] = ()
    city_lists: tuple[tuple[str, ...], ...] = ()
    cities: tuple[str, ...] = ()
    unparsable: tuple[str, ...] = ()
    start: datetime | None = None
    end: datetime | None = None
    when: str | None = None
    time_zone: str | None = None
    time_range: TimeRange | None = None
    organization_id: str | None = None
    sort_by: str | None = None
    descending: bool = False
    near: tuple[float, float] | None = None
    price: tuple[float, float] | None = None
    currency: str = "USD"
    other: str | None = None
    is_fresh: bool = False
    includes_unlisted: bool = False
    event_ids: frozenset[str] | None = None
    visibility: Visibility = UNRESTRICTED

    def is_cacheable(self, facets: Sequence[str] | None) -> bool:
        """Return whether the results, with these facets, may be cached.

        Searches by text, date, position or price rarely repeat. Searches for "now", and counts that
        depend on the current time, become stale at unpredictable times.
        """
        if facets is not None and ("date" in facets or self.when or self.other):
            return False
        filters = (self.texts, self.start, self.end, self.near, self.price)
        return not any(filters) and self.when in {None, "tonight", "weekend"}

    @property
    def includes_drafts(self) -> bool:
        """Whether the search includes drafts, which requires `organization_id` to be set."""
        return self.statuses is None or Status.DRAFT in self.statuses

    @property
    def includes_private(self) -> bool:
        """Whether the search includes drafts or unlisted events, whose words are not indexed."""
        return self.includes_drafts or self.includes_unlisted

    def scope(self) -> bytes:
        """Serialize the criteria deterministically, to bind a cursor to its search."""
        statuses = None if self.statuses is None else sorted(self.statuses)
        per_caller = {"is_fresh", "includes_unlisted", "event_ids", "visibility"}
        fields = {name: value for name, value in vars(self).items() if name not in per_caller}
        return repr({**fields, "statuses": statuses}).encode()


def statuses(parameters: Sequence[str]) -> frozenset[Status]:
    """Parse the `status` parameters. If all given statuses are unknown, return PUBLISHED.

    Raises:
        InvalidError: there are too many values.
    """
    known = {status.value: status for status in Status}
    names = list_parameters.values(
        list_parameters.split_at_commas("status", parameters, MAX_VALUES)
    )
    parsed = frozenset(known[name.upper()] for name in names if name.upper() in known)
    return parsed or (frozenset({Status.PUBLISHED}) if any(map(str.strip, parameters)) else parsed)


def texts(parameters: Mapping[str, str | None]) -> tuple[tuple[str, str], ...]:
    """Tokenize the text parameters into (word, codes of the fields to search) pairs.

    Raises:
        InvalidError: a text exceeds 200 characters or 40 words.
    """
    words = []
    for name, fields in FIELDS_BY_PARAMETER.items():
        text = parameters.get(name) or ""
        if len(text) > MAX_TEXT:
            raise InvalidError(f"{name}: at most {MAX_TEXT} characters", field=name)
        tokens = tokenizer.query_tokens(text)
        if len(tokens) > tokenizer.MAX_QUERY_WORDS:
            raise InvalidError(f"{name}: at most {tokenizer.MAX_QUERY_WORDS} words", field=name)
        words += [(word, fields) for word in tokens]
    return tuple(words)


def unparsable(
    texts: Mapping[str, str | None],
    moments: Mapping[str, str | None],
    tags: tuple[str, ...] | None,
    other: str | None = None,
) -> tuple[str, ...]:
    """Return the names of the search parameters that are not blank but have no usable value.

    Args:
        texts: the text parameters by name.
        moments: the date parameters by name.
        tags: the parsed tags, or None if all were unknown.
        other: the requested preset list. The "feed" preset does not filter by tags.
    """
    names = [name for name, text in _non_blank(texts) if not tokenizer.query_tokens(text)]
    names += [name for name, text in _non_blank(moments) if moment(text) is None]
    return (*names, *(["tags"] if tags is None and other != "feed" else []))


def _non_blank(parameters: Mapping[str, str | None]) -> list[tuple[str, str]]:
    return [(name, text) for name, text in parameters.items() if text and text.strip()]


def tags(parameters: Sequence[str]) -> tuple[str, ...] | None:
    """Parse the `tags` parameters. Return None if all given tags are unknown.

    Raises:
        InvalidError: there are too many values.
    """
    pieces = list_parameters.split_at_commas("tags", parameters, MAX_VALUES)
    known = event.tags(list(list_parameters.values(pieces)))
    return known if known or not pieces else None


def city_lists(parameters: Sequence[str]) -> tuple[tuple[str, ...], ...]:
    """Normalize each `cities` parameter and split it at every comma.

    Raises:
        InvalidError: there are more than 20 values.
    """
    pieces = list_parameters.split_at_commas(
        "cities", parameters, MAX_CITIES, key=tokenizer.name_key
    )
    return tuple(map(tuple, pieces))


def city_key(text: str | None) -> str | None:
    """Fold the case and accents of the feed's `city` parameter. Return None if it is blank.

    Raises:
        InvalidError: the name exceeds 200 characters.
    """
    if len(text or "") > MAX_TEXT:
        raise InvalidError(f"city: at most {MAX_TEXT} characters", field="city")
    return tokenizer.name_key(text or "") or None


def moment(text: str | None, *, last: bool = False) -> datetime | None:
    """Parse an ISO 8601 date or datetime to naive UTC. Return None if it is blank or invalid.

    A date without a time means the start of that day, or its end if `last` is True.
    """
    match = _MOMENT.fullmatch((text or "").strip())
    if not match:
        return None
    day, clock, zone = match.groups()
    # An unescaped "+" in a query string is decoded as a space.
    zone = (zone or "Z").replace(" ", "+")
    with suppress(ValueError, OverflowError):
        at = datetime.fromisoformat(
            f"{day}T{clock or (END_OF_DAY if last else START_OF_DAY)}{zone}"
        )
        return at.astimezone(UTC).replace(tzinfo=None)
    return None


def near(text: str | None) -> tuple[float, float] | None:
    """Parse the `near` parameter to (latitude, longitude). Return None if it is blank.

    Raises:
        InvalidError: the value is not ``lat,lon`` in degrees.
    """
    if not (text or "").strip():
        return None
    try:
        lat, lon = (_number(part) for part in (text or "").split(","))
    except ValueError:
        lat = inf
        lon = inf
    if not (abs(lat) <= 90 and abs(lon) <= 180):  # noqa: PLR2004 - degrees
        raise InvalidError("near: expected lat,lon in degrees, like 44.14,12.24", field="near")
    return lat, lon


def price(text: str | None) -> tuple[float, float] | None:
    """Parse the `price` parameter to (minimum, maximum). The maximum may be "Infinity".

    Raises:
        InvalidError: the value is not ``min,max`` with 0 <= min <= max.
    """
    if not (text or "").strip():
        return None
    try:
        low, high = (text or "").split(",")
        minimum = _number(low)
        maximum = inf if high.strip() == "Infinity" else _number(high)
    except ValueError:
        minimum = -1.0
        maximum = -1.0
    if not (isfinite(minimum) and 0 <= minimum <= maximum):
        raise InvalidError("price: expected min,max, like 0,20 or 10,Infinity", field="price")
    return minimum, maximum


def _number(text: str) -> float:
    """Parse a decimal number, rejecting other forms that `float` accepts, such as "nan"."""
    if not _NUMBER.fullmatch(text.strip()):
        raise ValueError("expected a decimal number")
    return float(text)
