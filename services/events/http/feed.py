"""Routes for the personalized feed and for muting organizations and tags."""

from litestar import Controller, get, put
from litestar.di import NamedDependency
from litestar.params import FromQuery, JSONBody

from services.events.application.feed import FeedPage, FeedUseCases, Item
from services.events.domain.feed import Muted, Reason
from services.events.domain.search import criteria
from services.events.http import schemas
from services.events.http.controllers import MediaUrl
from services.events.http.schemas import (
    FeedEvent,
    FeedView,
    MutedInput,
    MutedView,
    NamedArtistView,
    NamedView,
    ReasonView,
)
from services.kit.http import paging
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import ALLOWS_SUSPENDED, BEARER, LOW_RISK, Caller

MAX_PAGE_SIZE = 20


class FeedController(Controller):
    """The caller's personalized event feed."""

    path = "/feed"
    tags = ("feed",)

    @get(
        "/",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 429, 503),
        summary="Get your feed",
        opt=LOW_RISK,
        operation_id="getFeed",
    )
    async def page(
        self,
        caller: Caller,
        feed: NamedDependency[FeedUseCases],
        media: NamedDependency[MediaUrl],
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
        near: FromQuery[str | None] = None,
        city: FromQuery[str | None] = None,
    ) -> FeedView:
        """Return recommended upcoming events, best match first, each with up to three reasons.

        `city` limits the feed to one city, ignoring case and accents. A page has at most 20 events.

        To get the next page, pass `nextCursor` as `cursor` with the same `near` and `city`. The
        order is stable across pages. Cursors expire one hour after the feed was built.
        """
        page_size = min(paging.page_size(limit), MAX_PAGE_SIZE)
        page = await feed.page(
            caller,
            page_size,
            origin=criteria.near(near),
            cursor=cursor or None,
            city=criteria.city_key(city),
        )
        return FeedView(
            items=[_event(item, page, media.url) for item in page.items],
            has_more=page.cursor is not None,
            next_cursor=page.cursor,
        )

    @get(
        "/muted",
        security=BEARER,
        responses=documented(401, 403, 503),
        summary="List muted organizations and tags",
        operation_id="getFeedMutes",
    )
    async def muted(self, caller: Caller, feed: NamedDependency[FeedUseCases]) -> MutedView:
        """Return the organizations and tags that are excluded from your feed."""
        return _muted(await feed.muted(caller))

    @put(
        "/muted",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        summary="Mute organizations and tags",
        opt=ALLOWS_SUSPENDED,
        operation_id="setFeedMutes",
    )
    async def mute(
        self, data: JSONBody[MutedInput], caller: Caller, feed: NamedDependency[FeedUseCases]
    ) -> MutedView:
        """Replace the lists of organizations and tags that are excluded from your feed."""
        return _muted(await feed.mute(caller, data.organizations, data.tags))


def _muted(muted: Muted) -> MutedView:
    return MutedView(organizations=list(muted.organizations), tags=list(muted.tags))


def _event(item: Item, page: FeedPage, media: str) -> FeedEvent:
    event = schemas.view(item.event, media)
    fields = {name: getattr(event, name) for name in event.__struct_fields__}
    return FeedEvent(**fields, reasons=[_reason(reason, item, page) for reason in item.reasons])


def _reason(reason: Reason, item: Item, page: FeedPage) -> ReasonView:
    names = {act.artist_id: act.name for act in item.event.lineup}
    artists = [NamedArtistView(artist_id=key, name=names[key]) for key in reason.artist_ids]
    users = [
        NamedView(user_id=user_id, name=page.profiles[user_id].name) for user_id in reason.user_ids
    ]
    return ReasonView(
        code=reason.code,
        users=users or None,
        artists=artists or None,
        tags=list(reason.tags) or None,
        kilometres=reason.kilometres,
    )
