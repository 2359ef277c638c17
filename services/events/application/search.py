"""Event search, with cursors, facet counts and a suggestion when there are no results."""

from collections.abc import Mapping, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from itertools import islice
from typing import Final

from services.contracts.errors import ForbiddenError, TooManyRequestsError, UnauthenticatedError
from services.contracts.roles import ORGANIZATION
from services.events.application.models import SitemapEvent
from services.events.application.ports import Cursors, EventRepository
from services.events.domain import times
from services.events.domain.event import Event, Status, naive
from services.events.domain.search import cost, list_parameters
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import Facets
from services.events.domain.search.relaxation import relaxations
from services.events.domain.visibility import Visibility
from services.kit.http.paging import Page, Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.bulkhead import Bulkhead
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.outages import is_outage
from services.kit.runtime.time_zones import zone_at
from services.kit.storage.ports import Restrictions

MAX_RELAXATIONS: Final = 8
MAX_SITEMAP_EVENTS: Final = 1_000
PUBLISHED_OR_COMPLETED: Final = frozenset({Status.PUBLISHED, Status.COMPLETED})
# A page without its counts or its suggestion is cached only this long.
INCOMPLETE_FOR: Final = timedelta(seconds=1)


@dataclass(frozen=True)
class SearchResult:
    """One page of search results.

    Attributes:
        page: the events, each with its current status.
        cursor: the cursor of the next page, or None on the last page.
        facets: the facet counts, if requested and not omitted under load.
        suggestion: parameter changes that would give results, if the search has none.
        zone: the time zone used for `when` and the date facet, if either was requested.
        changes_at: when the page becomes stale as time passes (naive UTC), or None for never.
            Computed only for searches that may be cached.
    """

    page: Page[Event]
    cursor: str | None = None
    facets: Facets | None = None
    suggestion: Mapping[str, str] | None = None
    zone: str | None = None
    changes_at: datetime | None = None


@dataclass(frozen=True, kw_only=True)
class SearchEvents:
    """Searches events on behalf of a visitor, enforcing who may see drafts and unlisted events.

    Attributes:
        expensive_reads: limits the searches that may read much more than one page.
        optional_reads: limits facet counts and suggestions, which are omitted under load.
    """

    events: EventRepository
    cursors: Cursors
    restrictions: Restrictions
    expensive_reads: Bulkhead = field(default_factory=lambda: Bulkhead("searches", 2))
    optional_reads: Bulkhead = field(default_factory=lambda: Bulkhead("counts", 2))
    clock: Clock = utc_now

    async def search(
        self,
        visitor: Identity | None,
        criteria: Criteria,
        window: Window,
        *,
        cursor: str | None = None,
        facets: tuple[str, ...] | None = None,
        client_address: str = "",
    ) -> SearchResult:
        """Return a page of matching events. Drafts are visible only to their organization.

        Raises:
            UnauthenticatedError: an anonymous visitor requested drafts.
            ForbiddenError: the visitor requested another organization's drafts.
            InvalidError: the cursor belongs to a different search, or can no longer be continued.
            TooManyRequestsError: the search is expensive, and was not admitted in time.
        """
        effective = _authorize(visitor, criteria)
        owner_id = effective.organization_id if effective.includes_unlisted else None
        effective = replace(effective, visibility=Visibility(self.restrictions.active, owner_id))
        scope = effective.scope()
        position = self.cursors.decode(scope, cursor) if cursor else None
        client = (visitor.user_id if visitor else None) or client_address
        is_cheap = cost.is_cheap(effective, window.offset)
        kind = cost.kind(effective, window.offset)
        async with nullcontext() if is_cheap else self.expensive_reads.slot(kind, client):
            # A measure may have started while the search waited for its slot.
            visibility = Visibility(self.restrictions.active, owner_id)
            now = self.clock()
            effective = await self._with_cities(replace(effective, visibility=visibility))
            zone = await self._zone(effective, facets or (), now)
            effective = _with_time_range(effective, now, zone)
            page = await self._page(effective, window, now, position)
        # Convert to naive UTC once, instead of three times per event.
        now = naive(now)
        events = [visibility.redact(event).with_current_status(now) for event in page.items]
        result = SearchResult(
            Page(events, window, page.has_more),
            cursor=self.cursors.encode(scope, page.position) if page.has_more else None,
            zone=zone,
            changes_at=_changes_at(effective, page.items, now)
            if criteria.is_cacheable(facets)
            else None,
        )
        is_empty = position is None and window.offset == 0 and not events
        if facets is None and not is_empty:
            return result
        return await self._with_extras(result, effective, facets, client, is_empty=is_empty)

    async def sitemap(self) -> Sequence[SitemapEvent]:
        """Return the next public events, up to `MAX_SITEMAP_EVENTS`.

        Raises:
            TooManyRequestsError: the read was not admitted in time.
        """
        async with self.expensive_reads.slot("sitemap"):
            visibility = Visibility(self.restrictions.active)
            return await self.events.for_sitemap(visibility, self.clock(), MAX_SITEMAP_EVENTS)

    async def _page(
        self, criteria: Criteria, window: Window, now: datetime, position: bytes | None
    ) -> Page[Event]:
        if criteria.unparsable:
            return Page([], window, has_more=False)
        return await self.events.search(criteria, window, now, position)

    async def _with_extras(
        self,
        result: SearchResult,
        criteria: Criteria,
        facets: tuple[str, ...] | None,
        client: str,
        *,
        is_empty: bool,
    ) -> SearchResult:
        """Add the facet counts and the suggestion, unless they are not admitted or time out."""
        try:
            async with self.optional_reads.slot((cost.kind(criteria, 0), facets, is_empty), client):
                if facets is not None:
                    counts = await self._facets(criteria, facets, result.zone)
                    result = replace(result, facets=counts)
                if is_empty:
                    result = replace(result, suggestion=await self._suggestion(criteria))
        except Exception as error:
            if not (isinstance(error, TooManyRequestsError) or is_outage(error)):
                raise
            retry_at = naive(self.clock()) + INCOMPLETE_FOR
            return replace(result, changes_at=min(result.changes_at or retry_at, retry_at))
        return result

    async def _zone(self, criteria: Criteria, facets: Sequence[str], now: datetime) -> str | None:
        """Return the time zone for `when` and the date facet, or None if neither is requested.

        In order of precedence: the `timeZone` parameter, the zone at `near`, the most common zone
        among the results, UTC.
        """
        if criteria.when is None and "date" not in facets:
            return None
        zone = criteria.time_zone or (criteria.near and zone_at(*criteria.near))
        if zone is None and not criteria.unparsable:
            zone = await self.events.most_common_zone(criteria, now)
        return zone or "UTC"

    async def _with_cities(self, criteria: Criteria) -> Criteria:
        """Split the `cities` parameter at commas, except inside the names of known cities."""
        if not criteria.city_lists:
            return criteria
        ambiguous = list_parameters.ambiguous_values(criteria.city_lists)
        drafts_of = criteria.organization_id if criteria.includes_private else None
        known = await self.events.cities(ambiguous, drafts_of) if ambiguous else ()
        cities = list_parameters.values(criteria.city_lists, known)
        unparsable = criteria.unparsable if cities else (*criteria.unparsable, "cities")
        return replace(criteria, cities=cities, unparsable=unparsable)

    async def _facets(self, criteria: Criteria, names: Sequence[str], zone: str | None) -> Facets:
        if criteria.unparsable:
            return Facets(0, exact=True, counts={name: [] for name in names})
        return await self.events.facets(criteria, names, self.clock(), zone)

    async def _suggestion(self, criteria: Criteria) -> Mapping[str, str] | None:
        """Suggest a filter or word to drop from a search that has no results.

        Return the first parameter change that yields results, or None if none of those tried does.
        """
        for change, relaxed in islice(relaxations(criteria), MAX_RELAXATIONS):
            if await self.events.has_results(relaxed, self.clock()):
                return change
        return None


def may_have_written(caller: Identity) -> bool:
    """Return whether the caller can write events, so their searches must bypass caches."""
    return ORGANIZATION in caller.roles


def _changes_at(criteria: Criteria, items: Sequence[Event], now: datetime) -> datetime | None:
    """Return when a result page goes stale: an event starts or ends, or the `when` range ends."""
    moments = [event.changes_at(now) for event in items]
    if criteria.time_range is not None:
        moments.append(criteria.time_range.end)
    return min((moment for moment in moments if moment is not None), default=None)


def _with_time_range(criteria: Criteria, now: datetime, zone: str | None) -> Criteria:
    """Return the criteria with `when` resolved to a time range."""
    if criteria.when is None:
        return criteria
    return replace(criteria, time_range=times.time_range(criteria.when, naive(now), zone))


def _authorize(visitor: Identity | None, criteria: Criteria) -> Criteria:
    """Check that the visitor may search the requested statuses, and apply the default statuses."""
    is_owner = visitor is not None and visitor.user_id == criteria.organization_id
    requested = criteria.statuses or frozenset()
    if Status.DRAFT in requested and visitor is None:
        raise UnauthenticatedError("drafts are visible only to their organization")
    if Status.DRAFT in requested and not is_owner:
        raise ForbiddenError("drafts are visible only to their organization")
    if visitor is not None and may_have_written(visitor):
        criteria = replace(criteria, is_fresh=True, includes_unlisted=is_owner)
    if visitor is not None and is_owner:
        criteria = replace(criteria, event_ids=visitor.event_ids)
    if criteria.when is not None:
        return _with_when_statuses(criteria, requested)
    return replace(
        criteria, statuses=requested or (None if is_owner else frozenset({Status.PUBLISHED}))
    )


def _with_when_statuses(criteria: Criteria, requested: frozenset[Status]) -> Criteria:
    """Set the statuses to match in a search with the `when` parameter.

    The default includes COMPLETED, because an event without an end date has that status from its
    start, while it is still in progress.
    """
    statuses = requested or PUBLISHED_OR_COMPLETED
    if criteria.when != "now":
        return replace(criteria, statuses=statuses)
    unparsable = (
        criteria.unparsable
        if statuses & PUBLISHED_OR_COMPLETED
        else (*criteria.unparsable, "status")
    )
    return replace(
        criteria,
        statuses=statuses & PUBLISHED_OR_COMPLETED or PUBLISHED_OR_COMPLETED,
        unparsable=unparsable,
    )
