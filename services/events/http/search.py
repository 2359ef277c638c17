"""The search: its parameters, and its pages on the wire."""

import re
from typing import Annotated

from litestar import Controller, get
from litestar.di import NamedDependency, Provide
from litestar.params import FromQuery, QueryParameter

from services.contracts.errors import InvalidError
from services.contracts.texts import time_zone
from services.events.application.search import SearchEvents, SearchResult
from services.events.domain import times
from services.events.domain.search import criteria as parse
from services.events.domain.search import facets as narrowing
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import Count, Facets
from services.events.http import schemas
from services.events.http.controllers import DEFAULT_LIMIT, MediaAddress
from services.events.http.public_responses import share_list
from services.events.http.schemas import FacetValue, SearchPage
from services.kit.caching.response_cache import cacheable_unless
from services.kit.http import paging
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import Visitor
from services.kit.http.paging import Window
from services.kit.runtime.clock import local_text
from services.kit.runtime.exchange_rates import units_per_dollar

MAX_PAGE_SIZE = 20
# Parameters with which a page is not shared. One that is missing here costs time, nothing else.
NEVER_KEPT = re.compile(
    rb"\b(title|query|city|cities|location_name|startDate|endDate|near|price|cursor|facets)=[^&]"
    rb"|\bwhen=now|DRAFT"
)


def provide_criteria(  # noqa: PLR0913, PLR0917 - the contract's parameters
    status: FromQuery[list[str] | None] = None,
    title: FromQuery[str | None] = None,
    words: Annotated[str | None, QueryParameter(name="query")] = None,
    tags: FromQuery[list[str] | None] = None,
    startDate: FromQuery[str | None] = None,  # noqa: N803 - the wire's name
    endDate: FromQuery[str | None] = None,  # noqa: N803 - the wire's name
    organizationId: FromQuery[str | None] = None,  # noqa: N803 - the wire's name
    city: FromQuery[str | None] = None,
    cities: FromQuery[list[str] | None] = None,
    location_name: FromQuery[str | None] = None,
    sortBy: FromQuery[str | None] = None,  # noqa: N803 - the wire's name
    sortOrder: FromQuery[str | None] = None,  # noqa: N803 - the wire's name
    near: FromQuery[str | None] = None,
    price: FromQuery[str | None] = None,
    currency: FromQuery[str | None] = None,
    other: FromQuery[str | None] = None,
    when: FromQuery[str | None] = None,
    timeZone: FromQuery[str | None] = None,  # noqa: N803 - the wire's name
) -> Criteria:
    """Return what is searched for."""
    texts = {"title": title, "query": words, "city": city, "location_name": location_name}
    moments = {"startDate": startDate, "endDate": endDate}
    liked = parse.tags(tags or ())
    other = (other or "").strip() or None
    return Criteria(
        statuses=parse.statuses(status or ()) or None,
        texts=parse.texts(texts),
        tags=liked or (),
        city_lists=parse.city_lists(cities or ()),
        unreadable=parse.unreadable(texts, moments, liked, other),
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
    """Finding events."""

    path = "/search"
    tags = ("events",)
    dependencies = {"criteria": Provide(provide_criteria, sync_to_thread=False)}  # noqa: RUF012 - as the framework reads it

    @get(
        "/",
        middleware=[cacheable_unless(lambda scope: bool(NEVER_KEPT.search(scope["query_string"])))],
        responses=documented(400, 401, 403, 503),
        summary="Find events",
    )
    async def search(
        self,
        visitor: Visitor,
        search: NamedDependency[SearchEvents],
        media: NamedDependency[MediaAddress],
        limit: FromQuery[str | None] = None,
        offset: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
        facets: FromQuery[str | None] = None,
        *,
        criteria: NamedDependency[Criteria],
    ) -> SearchPage:
        """Words forgive accents and typos; `near` sorts by distance; lists are CSV.

        What cannot be read is refused (`price`, `near`) or finds nothing; blank is as if absent.
        `cursor` is the `nextCursor` of the page before, with the same other parameters: it goes on
        where that page ended, whatever was added or removed meanwhile; an event whose place in the
        order changes, as by likes, may come twice or not at all. `facets` (tags, cities, price,
        date) adds the total and what the search could be narrowed down by.
        """
        asked = _window(limit, offset, cursor)
        names = None if facets is None else narrowing.names(facets)
        result = await search.search(visitor, criteria, asked, cursor=cursor or None, facets=names)
        if criteria.is_common and not cursor and names is None:
            share_list(result.changes_at)
        return _view(result, media.url)


def _window(limit: str | None, offset: str | None, cursor: str | None) -> Window:
    asked = paging.window(limit, offset, default=DEFAULT_LIMIT, maximum=MAX_PAGE_SIZE)
    if cursor and asked.offset:
        raise InvalidError("offset: expected none beside a cursor", field="offset")
    return asked


def _view(result: SearchResult, media: str) -> SearchPage:
    counted = result.facets
    return SearchPage.of(
        result.page,
        lambda event: schemas.view(event, media),
        next_cursor=result.cursor,
        total=None if counted is None else counted.total,
        total_is_exact=None if counted is None else counted.exact,
        facets=None if counted is None else _facets(counted),
        time_zone=result.zone,
        did_you_mean=None if result.suggestion is None else dict(result.suggestion),
    )


def _facets(counted: Facets) -> dict[str, list[FacetValue]]:
    return {name: [_value(one) for one in counts] for name, counts in counted.counts.items()}


def _value(one: Count) -> FacetValue:
    start, end = (one.dates.start, one.dates.end) if one.dates else (None, None)
    return FacetValue(
        value=one.value,
        count=one.count,
        start_date=None if start is None else local_text(start),
        end_date=None if end is None else local_text(end),
    )
