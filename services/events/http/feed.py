"""The feed on the wire: its pages with their reasons, and what it leaves out."""

from litestar import Controller, get, put
from litestar.di import NamedDependency
from litestar.params import FromQuery, JSONBody

from services.events.application.feed import FeedPage, FeedUseCases, Item
from services.events.domain.feed import Muted, Reason
from services.events.domain.search import criteria
from services.events.http import schemas
from services.events.http.controllers import DEFAULT_LIMIT, MediaAddress
from services.events.http.schemas import (
    FeedEvent,
    FeedView,
    MutedInput,
    MutedView,
    NamedView,
    ReasonView,
)
from services.kit.http import paging
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller

MAX_PAGE_SIZE = 20


class FeedController(Controller):
    """Nights for whoever asks."""

    path = "/feed"
    tags = ("feed",)

    @get("/", security=BEARER, responses=documented(400, 401, 403, 404, 503), summary="One's feed")
    async def page(
        self,
        caller: Caller,
        feed: NamedDependency[FeedUseCases],
        media: NamedDependency[MediaAddress],
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
        near: FromQuery[str | None] = None,
    ) -> FeedView:
        """Return nights to come, the likeliest to please first, each with its reasons.

        `cursor` is the `nextCursor` of the page before, with the same `near`: all pages are of one
        feed, which is kept for an hour.
        """
        asked = paging.window(limit, None, default=DEFAULT_LIMIT, maximum=MAX_PAGE_SIZE).limit
        page = await feed.page(caller, asked, here=criteria.near(near), cursor=cursor or None)
        return FeedView(
            items=[_event(item, page, media.url) for item in page.items],
            limit=asked,
            has_more=page.cursor is not None,
            next_cursor=page.cursor,
        )

    @get(
        "/muted",
        security=BEARER,
        responses=documented(401, 403, 503),
        summary="What one's feed leaves out",
    )
    async def muted(self, caller: Caller, feed: NamedDependency[FeedUseCases]) -> MutedView:
        """Return organizations and tags."""
        return _muted(await feed.muted(caller))

    @put(
        "/muted",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        summary="Leave organizations and tags out of one's feed",
    )
    async def mute(
        self, data: JSONBody[MutedInput], caller: Caller, feed: NamedDependency[FeedUseCases]
    ) -> MutedView:
        """Replace what was left out before."""
        return _muted(await feed.mute(caller, data.organizations, data.tags))


def _muted(muted: Muted) -> MutedView:
    return MutedView(organizations=list(muted.organizations), tags=list(muted.tags))


def _event(item: Item, page: FeedPage, media: str) -> FeedEvent:
    event = schemas.view(item.event, media)
    fields = {name: getattr(event, name) for name in event.__struct_fields__}
    return FeedEvent(**fields, reasons=[_reason(one, page) for one in item.reasons])


def _reason(reason: Reason, page: FeedPage) -> ReasonView:
    users = [NamedView(user_id=one, name=page.profiles[one].name) for one in reason.user_ids]
    return ReasonView(
        code=reason.code.value,
        users=users or None,
        tags=list(reason.tags) or None,
        kilometres=reason.kilometres,
    )
