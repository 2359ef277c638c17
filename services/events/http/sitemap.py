"""The route from which the frontend service builds its sitemap."""

from typing import Annotated

from litestar import get
from litestar.di import NamedDependency

from services.events.application.models import SitemapEvent
from services.events.application.search import SearchEvents
from services.events.domain import slugs
from services.events.http.cache_policy import LIST_SOURCES
from services.kit.caching.response_cache import Public, cacheable, mark_public
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import reject_unknown_parameters
from services.kit.http.schemas import View, about


class SitemapEventView(View, frozen=True, kw_only=True):
    """The identifiers of an event's page and of its organizer's page."""

    event_id: Annotated[str, about("ID of the event.")]
    slug: Annotated[str | None, about("Name of the event in URLs.")] = None
    organizer_id: Annotated[
        str | None, about("ID of the creator. Absent if the account was deleted.")
    ] = None


class SitemapView(View, frozen=True, kw_only=True):
    """The events that search engines should index."""

    items: Annotated[list[SitemapEventView], about("The events, earliest first.")]


@get(
    "/sitemap",
    tags=["events"],
    middleware=[cacheable],
    # An arbitrary query string would bypass the response cache.
    guards=[reject_unknown_parameters],
    responses=documented(400, 429, 503),
    operation_id="listSitemapEvents",
    summary="List events for the sitemap",
)
async def list_sitemap_events(search: NamedDependency[SearchEvents]) -> SitemapView:
    """Return up to 1,000 public events that are upcoming or ongoing."""
    events = await search.sitemap()
    # The response needs no expiry time, because the completion job updates each event that ends.
    mark_public(Public(source_ids=LIST_SOURCES, is_writer=lambda _: False))
    return SitemapView(items=[_view(event) for event in events])


def _view(event: SitemapEvent) -> SitemapEventView:
    return SitemapEventView(
        event_id=event.id,
        slug=event.slug_code and slugs.build(event.title, event.slug_code),
        organizer_id=event.creator_id if event.creator_name else None,
    )
