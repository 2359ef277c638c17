"""The search route: parses query parameters and formats result pages."""

import re
from typing import Annotated

from litestar import Controller, get
from litestar.di import NamedDependency, Provide
from litestar.params import FromQuery, QueryParameter

from services.contracts.errors import InvalidError
from services.contracts.teams import Permission
from services.contracts.texts import time_zone
from services.events.application.search import SearchEvents, SearchResult
from services.events.domain import times
from services.events.domain.search import criteria as parse
from services.events.domain.search import facets as search_facets
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import Count, Facets
from services.events.http import schemas
from services.events.http.cache_policy import cache_list_response
from services.events.http.controllers import CLIENT_ADDRESS, DEFAULT_LIMIT, MediaUrl
from services.events.http.schemas import FacetValue, SearchPage
from services.kit.caching.response_cache import cacheable_unless
from services.kit.http import paging
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import Visitor
from services.kit.http.client_address import ClientAddress
from services.kit.http.paging import Window
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import local_text
from services.kit.runtime.exchange_rates import units_per_dollar

MAX_PAGE_SIZE = 20
# Query strings that match this pattern skip the response cache. This is only an optimization: the
# handler decides whether a response may be cached.
UNCACHEABLE_QUERY = re.compile(
    rb"\b(title|query|city|location_name|startDate|endDate|near|price|cursor)=[^&]"
    rb"|\bwhen=(now|\d)|DRAFT"
    rb"|\bfacets=[^&=]*date|^(?=.*\bfacets=)(?=.*\b(when|other)=[^&])"
)


def provide_criteria(  # noqa: PLR0913, PLR0917 - one argument per query parameter
    status: FromQuery[list[str] | None] = None,
    title: FromQuery[str | None] = None,
    query_text: Annotated[str | None, QueryParameter(name="query")] = None,
    tags: FromQuery[list[str] | None] = None,
    startDate: FromQuery[str | None] = None,  # noqa: N803 - API parameter name
    endDate: FromQuery[str | None] = None,  # noqa: N803 - API parameter name
    organizationId: FromQuery[str | None] = None,  # noqa: N803 - API parameter name
    city: FromQuery[str | None] = None,
    cities: FromQuery[list[str] | None] = None,
    location_name: FromQuery[str | None] = None,
    sortBy: FromQuery[str | None] = None,  # noqa: N803 - API parameter name
    sortOrder: FromQuery[str | None] = None,  # noqa: N803 - API parameter name
    near: FromQuery[str | None] = None,
    price: FromQuery[str | None] = None,
    currency: FromQuery[str | None] = None,
    other: FromQuery[str | None] = None,
    when: FromQuery[str | None] = None,
    timeZone: FromQuery[str | None] = None,  # noqa: N803 - API parameter name
) -> Criteria:
    """Parse the query parameters into search criteria."""
    texts = {"title": title, "query": query_text, "city": city, "location_name": location_name}
    moments = {"startDate": startDate, "endDate": endDate}
    known_tags = parse.tags(tags or ())
    other = (other or "").strip() or None
    return Criteria(
        statuses=parse.statuses(status or ()) or None,
        texts=parse.texts(texts),
        tags=known_tags or (),
        city_lists=parse.city_lists(cities or ()),
        unparsable=parse.unparsable(texts, moments, known_tags, other),
        start=parse.moment(startDate),
        end=parse.moment(endDate, last=True),
        when=times.when(when),
        time_zone=time_zone(timeZone),
        organization_id=(organizationId or "").strip() or None,
        sort_by=sortBy if sortBy in parse.SORTS else None,
        descending=sortOrder == "desc",
        near=parse.near(near),
        price=parse.price(price),
        currency=_currency(currency),
        other=other,
    )


def _currency(text: str | None) -> str:
    code = (text or "").strip() or "USD"
    if code not in units_per_dollar():
        raise InvalidError("currency: expected an ISO 4217 code, such as EUR", field="currency")
    return code


class SearchController(Controller):
    """Event search."""

    path = "/search"
    tags = ("events",)
    dependencies = {"criteria": Provide(provide_criteria, sync_to_thread=False)}  # noqa: RUF012 - Litestar class setting

    @get(
        "/",
        middleware=[
            cacheable_unless(lambda scope: bool(UNCACHEABLE_QUERY.search(scope["query_string"])))
        ],
        responses=documented(400, 401, 403, 429, 503),
        dependencies=CLIENT_ADDRESS,
        summary="Search events",
        opt=team_permission(Permission.READ_EVENTS, checks_event=True),
        operation_id="searchEvents",
        legacy=True,
    )
    async def search(  # noqa: PLR0913 - one argument per query parameter or dependency
        self,
        visitor: Visitor,
        search: NamedDependency[SearchEvents],
        media: NamedDependency[MediaUrl],
        limit: FromQuery[str | None] = None,
        offset: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
        facets: FromQuery[str | None] = None,
        *,
        criteria: NamedDependency[Criteria],
        client_address: ClientAddress,
    ) -> SearchPage:
        """Search events by text, filters and distance. Text search tolerates accents and typos.

        Blank parameters are ignored. An invalid `price` or `near` returns 400. A text, tag or date
        filter that cannot be parsed matches no events.

        To get the next page, repeat the request with `nextCursor` as `cursor`. Added or removed
        events do not shift later pages, but an event whose rank changes may be repeated or skipped.

        Use `facets` to get the total and the result counts by tag, city, price or date. Counting
        stops at 1,000 events. Under load, the response has no counts and no `didYouMean`, and a
        search that is expensive to answer can get a 429.
        """
        window = _window(limit, offset, cursor)
        names = None if facets is None else search_facets.names(facets)
        result = await search.search(
            visitor,
            criteria,
            window,
            cursor=cursor or None,
            facets=names,
            client_address=client_address,
        )
        if criteria.is_cacheable(names) and not cursor:
            cache_list_response(result.changes_at, by_popularity=criteria.other == "popular")
        return _view(result, media.url)


def _window(limit: str | None, offset: str | None, cursor: str | None) -> Window:
    window = paging.window(limit, offset, default=DEFAULT_LIMIT, maximum=MAX_PAGE_SIZE)
    if cursor and window.offset:
        raise InvalidError("offset: cannot be combined with a cursor", field="offset")
    return window


def _view(result: SearchResult, media: str) -> SearchPage:
    facets = result.facets
    return SearchPage.of(
        result.page,
        lambda event: schemas.view(event, media),
        next_cursor=result.cursor,
        total=None if facets is None else facets.total,
        total_is_exact=None if facets is None else facets.exact,
        facets=None if facets is None else _facets(facets),
        sampled_facets=list(facets.sampled) if facets and facets.sampled else None,
        time_zone=result.zone,
        did_you_mean=None if result.suggestion is None else dict(result.suggestion),
    )


def _facets(facets: Facets) -> dict[str, list[FacetValue]]:
    return {
        name: [_value(facet_count) for facet_count in counts]
        for name, counts in facets.counts.items()
    }


def _value(facet_count: Count) -> FacetValue:
    start, end = (
        (facet_count.dates.start, facet_count.dates.end) if facet_count.dates else (None, None)
    )
    return FacetValue(
        value=facet_count.value,
        count=facet_count.count,
        start_date=None if start is None else local_text(start),
        end_date=None if end is None else local_text(end),
    )
