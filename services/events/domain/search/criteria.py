"""What a search asks for, read from the query the way the contract says."""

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
from services.events.domain.search import lists, tokenizer
from services.events.domain.times import Stretch

MAX_TEXT: Final = 200
MAX_VALUES = 100
MAX_CITIES = 20
SORTS: Final = ("date", "instant", "title", "price")
TEXTS: Final = {"title": "t", "query": "tncg", "city": "c", "location_name": "n"}

FIRST = "00:00"
LAST = "23:59:59.999"
_MOMENT = re.compile(
    r"(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d{1,6})?)?)(Z|[ +-]\d\d:\d\d)?)?", re.ASCII
)
# Digits can be matched in one way only: else a long row of them takes quadratic time to refuse.
_NUMBER = re.compile(r"[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d{1,3})?", re.ASCII | re.IGNORECASE)


@dataclass(frozen=True, kw_only=True)
class Criteria:
    """A search; empty fields do not filter.

    Args:
        statuses: any of; ``None`` for all, drafts included.
        texts: per word the fields it may stand in: t title, n place, c city.
        tags: any of.
        city_lists: what stands between the commas of the lists of cities; one with commas in its
            name is told from several by the names that are stored.
        cities: any of, folded, each a city's whole name.
        unreadable: parameters that nothing can fulfil, as there is nothing to read in them.
        start: not before, naive UTC.
        end: not after, naive UTC.
        when: now, tonight or weekend.
        time_zone: whose days and nights are meant; ``None`` for those of the place.
        stretch: what ``when`` means at the instant of the search.
        organization_id: creator or collaborator.
        sort_by: ``None`` for relevance where there are texts, else by date.
        descending: the other way round.
        near: latitude and longitude.
        price: least and most, in major units.
        currency: the ISO 4217 code of `price` and of the price facet.
        other: upcoming, popular, recently_added or feed.
        is_fresh: who asks may just have written an event, and must find it on any replica.
    """

    statuses: frozenset[Status] | None = frozenset({Status.PUBLISHED})
    texts: tuple[tuple[str, str], ...] = ()
    tags: tuple[str, ...] = ()
    city_lists: tuple[tuple[str, ...], ...] = ()
    cities: tuple[str, ...] = ()
    unreadable: tuple[str, ...] = ()
    start: datetime | None = None
    end: datetime | None = None
    when: str | None = None
    time_zone: str | None = None
    stretch: Stretch | None = None
    organization_id: str | None = None
    sort_by: str | None = None
    descending: bool = False
    near: tuple[float, float] | None = None
    price: tuple[float, float] | None = None
    currency: str = "USD"
    other: str | None = None
    is_fresh: bool = False

    @property
    def is_common(self) -> bool:
        """Whether many ask for the same, and time changes what they get at known moments only."""
        filters = (self.texts, self.city_lists, self.start, self.end, self.near, self.price)
        return not any(filters) and self.when != "now"

    @property
    def includes_drafts(self) -> bool:
        """Whether drafts are among what is searched; then it names their organization."""
        return self.statuses is None or Status.DRAFT in self.statuses

    def scope(self) -> bytes:
        """Return the search as bytes, the same for the same search in every process."""
        statuses = None if self.statuses is None else sorted(self.statuses)
        asked = {name: one for name, one in vars(self).items() if name != "is_fresh"}
        return repr({**asked, "statuses": statuses}).encode()


def statuses(given: Sequence[str]) -> frozenset[Status]:
    """Return the known statuses of lists; published ones where only unknown ones were named.

    Raises:
        InvalidError: too many.
    """
    known = {status.value: status for status in Status}
    names = lists.values(lists.parts("status", given, MAX_VALUES))
    found = frozenset(known[name.upper()] for name in names if name.upper() in known)
    return found or (frozenset({Status.PUBLISHED}) if any(map(str.strip, given)) else found)


def texts(given: Mapping[str, str | None]) -> tuple[tuple[str, str], ...]:
    """Return the folded words of texts with the fields that each may stand in.

    Raises:
        InvalidError: a text longer than 200 characters, or of more words than anybody types.
    """
    found = []
    for name, fields in TEXTS.items():
        text = given.get(name) or ""
        if len(text) > MAX_TEXT:
            raise InvalidError(f"{name}: at most {MAX_TEXT} characters", field=name)
        tokens = tokenizer.query_tokens(text)
        if len(tokens) > tokenizer.MAX_QUERY_WORDS:
            raise InvalidError(f"{name}: at most {tokenizer.MAX_QUERY_WORDS} words", field=name)
        found += [(word, fields) for word in tokens]
    return tuple(found)


def unreadable(
    texts: Mapping[str, str | None],
    moments: Mapping[str, str | None],
    tags: tuple[str, ...] | None,
    other: str | None = None,
) -> tuple[str, ...]:
    """Return the names of parameters that hold something, but nothing that an event could have.

    Args:
        texts: what has words, by name.
        moments: what is a date-time, by name.
        tags: as they were read; a feed is not filtered by them.
        other: the list that is asked for.
    """
    found = [name for name, text in _said(texts) if not tokenizer.query_tokens(text)]
    found += [name for name, text in _said(moments) if moment(text) is None]
    return (*found, *(["tags"] if tags is None and other != "feed" else []))


def _said(given: Mapping[str, str | None]) -> list[tuple[str, str]]:
    return [(name, text) for name, text in given.items() if text and text.strip()]


def tags(given: Sequence[str]) -> tuple[str, ...] | None:
    """Return the known tags of lists, ``None`` where only unknown ones were named.

    Raises:
        InvalidError: too many.
    """
    pieces = lists.parts("tags", given, MAX_VALUES)
    known = event.tags(list(lists.values(pieces)))
    return known if known or not pieces else None


def city_lists(given: Sequence[str]) -> tuple[tuple[str, ...], ...]:
    """Return what stands between the commas of lists of cities, folded.

    Raises:
        InvalidError: more than 20.
    """
    pieces = lists.parts("cities", given, MAX_CITIES, key=tokenizer.name_key)
    return tuple(map(tuple, pieces))


def moment(text: str | None, *, last: bool = False) -> datetime | None:
    """Return a date-time, naive UTC; a mere date is its first moment, or the last.

    Returns:
        ``None`` also for what cannot be read.
    """
    found = _MOMENT.fullmatch((text or "").strip())
    if not found:
        return None
    day, clock, zone = found.groups()
    # A plus that was not escaped arrives as a space.
    zone = (zone or "Z").replace(" ", "+")
    with suppress(ValueError, OverflowError):
        at = datetime.fromisoformat(f"{day}T{clock or (LAST if last else FIRST)}{zone}")
        return at.astimezone(UTC).replace(tzinfo=None)
    return None


def near(text: str | None) -> tuple[float, float] | None:
    """Return a position.

    Raises:
        InvalidError: not ``lat,lon`` in degrees.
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
    """Return a range of prices; the upper end may be the word Infinity.

    Raises:
        InvalidError: not ``min,max``, negative, or the wrong way round.
    """
    if not (text or "").strip():
        return None
    try:
        low, high = (text or "").split(",")
        least = _number(low)
        most = inf if high.strip() == "Infinity" else _number(high)
    except ValueError:
        least = -1.0
        most = -1.0
    if not (isfinite(least) and 0 <= least <= most):
        raise InvalidError("price: expected min,max, like 0,20 or 10,Infinity", field="price")
    return least, most


def _number(text: str) -> float:
    """Return a decimal number; `float` alone takes much more for one."""
    if not _NUMBER.fullmatch(text.strip()):
        raise ValueError("expected a decimal number")
    return float(text)
