"""Searching events: a page with its cursor, facets, and a suggestion where nothing is found."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from itertools import islice
from typing import Final

from services.contracts.errors import ForbiddenError, UnauthenticatedError
from services.contracts.roles import ORGANIZATION
from services.events.application.ports import Cursors, EventRepository
from services.events.domain import times
from services.events.domain.event import Event, Status, naive
from services.events.domain.search import lists
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import Facets
from services.events.domain.search.relaxation import relaxations
from services.kit.http.paging import Page, Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.time_zones import zone_at

MAX_RELAXATIONS: Final = 8
HELD: Final = frozenset({Status.PUBLISHED, Status.COMPLETED})


@dataclass(frozen=True)
class SearchResult:
    """A page of a search.

    Args:
        page: the events, as they are to be shown now.
        cursor: where the next page starts, ``None`` on the last.
        facets: if they were asked for.
        suggestion: parameters to change, as nothing was found otherwise.
        zone: whose days and nights were meant, where some were.
        changes_at: when time changes the page, naive UTC; ``None`` where it does not.
    """

    page: Page[Event]
    cursor: str | None = None
    facets: Facets | None = None
    suggestion: Mapping[str, str] | None = None
    zone: str | None = None
    changes_at: datetime | None = None


@dataclass(frozen=True, kw_only=True)
class SearchEvents:
    """The use case, on ports."""

    events: EventRepository
    cursors: Cursors
    clock: Clock = utc_now

    async def search(
        self,
        visitor: Identity | None,
        criteria: Criteria,
        asked: Window,
        *,
        cursor: str | None = None,
        facets: Sequence[str] | None = None,
    ) -> SearchResult:
        """Return what a search finds; drafts only for their organization.

        Raises:
            UnauthenticatedError: drafts without a token.
            ForbiddenError: drafts of others.
            InvalidError: a cursor that is not of this search.
        """
        seen = _seen(visitor, criteria)
        scope = seen.scope()
        position = self.cursors.open(scope, cursor) if cursor else None
        now = self.clock()
        seen = await self._with_cities(seen)
        zone = await self._zone(seen, facets or (), now)
        seen = _during(seen, now, zone)
        if seen.unreadable:
            page: Page[Event] = Page([], asked, has_more=False)
        else:
            page = await self.events.search(seen, asked, now, position)
        # Converted once: each event would do so three times.
        now = naive(now)
        shown = [event.with_current_status(now) for event in page.items]
        first = position is None and asked.offset == 0
        return SearchResult(
            Page(shown, asked, page.has_more),
            self.cursors.seal(scope, page.position) if page.has_more else None,
            None if facets is None else await self._facets(seen, facets, zone),
            await self._suggestion(seen) if first and not shown else None,
            zone,
            _changes_at(seen, page.items, now),
        )

    async def _zone(self, seen: Criteria, facets: Sequence[str], now: datetime) -> str | None:
        """Return the time zone whose days a search means, ``None`` where none are asked for.

        It is the one that was named, else that of `near`, else where most of what is found is.
        """
        if seen.when is None and "date" not in facets:
            return None
        zone = seen.time_zone or (seen.near and zone_at(*seen.near))
        if zone is None and not seen.unreadable:
            zone = await self.events.usual_zone(seen, now)
        return zone or "UTC"

    async def _with_cities(self, seen: Criteria) -> Criteria:
        """Return a search with its lists of cities read: by commas, but for the names with some."""
        if not seen.city_lists:
            return seen
        doubtful = lists.doubtful(seen.city_lists)
        drafts_of = seen.organization_id if seen.includes_drafts else None
        known = await self.events.cities(doubtful, drafts_of) if doubtful else ()
        cities = lists.values(seen.city_lists, known)
        unreadable = seen.unreadable if cities else (*seen.unreadable, "cities")
        return replace(seen, cities=cities, unreadable=unreadable)

    async def _facets(self, seen: Criteria, names: Sequence[str], zone: str | None) -> Facets:
        if seen.unreadable:
            return Facets(0, exact=True, counts={name: [] for name in names})
        return await self.events.facets(seen, names, self.clock(), zone)

    async def _suggestion(self, seen: Criteria) -> Mapping[str, str] | None:
        """Return the least change with which the search finds something."""
        for change, wider in islice(relaxations(seen), MAX_RELAXATIONS):
            if await self.events.finds_any(wider, self.clock()):
                return change
        return None


def may_have_written(caller: Identity) -> bool:
    """Tell whether somebody may just have stored an event, which any search must find at once."""
    return ORGANIZATION in caller.roles


def _changes_at(seen: Criteria, items: Sequence[Event], now: datetime) -> datetime | None:
    """Return when time changes a page: an event on it does, or the night that was meant is over."""
    moments = [event.changes_at(now) for event in items]
    if seen.stretch is not None:
        moments.append(seen.stretch.end)
    return min((one for one in moments if one is not None), default=None)


def _during(seen: Criteria, now: datetime, zone: str | None) -> Criteria:
    """Return a search with the stretch of time that it means now."""
    if seen.when is None:
        return seen
    return replace(seen, stretch=times.stretch(seen.when, naive(now), zone))


def _seen(visitor: Identity | None, criteria: Criteria) -> Criteria:
    """Return the search as somebody may make it."""
    own = visitor is not None and visitor.user_id == criteria.organization_id
    requested = criteria.statuses or frozenset()
    if Status.DRAFT in requested and visitor is None:
        raise UnauthenticatedError("drafts are seen by their organization only")
    if Status.DRAFT in requested and not own:
        raise ForbiddenError("drafts are seen by their organization only")
    if visitor is not None and may_have_written(visitor):
        criteria = replace(criteria, is_fresh=True)
    if criteria.when is not None:
        return _held(criteria, requested)
    return replace(criteria, statuses=requested or (None if own else frozenset({Status.PUBLISHED})))


def _held(criteria: Criteria, requested: frozenset[Status]) -> Criteria:
    """Return a search for a stretch of time: what began counts as completed while it is on."""
    statuses = requested or HELD
    if criteria.when != "now":
        return replace(criteria, statuses=statuses)
    unreadable = criteria.unreadable if statuses & HELD else (*criteria.unreadable, "status")
    return replace(criteria, statuses=statuses & HELD or HELD, unreadable=unreadable)
