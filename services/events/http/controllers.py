"""Decode, guard, call a use case, encode."""

from http import HTTPStatus
from typing import Annotated

import msgspec
from litestar import Controller, Response, delete, get, post, put
from litestar.di import NamedDependency
from litestar.openapi.datastructures import ResponseSpec
from litestar.params import FromPath, JSONBody, MultipartBody, QueryParameter

from services.contracts.errors import InvalidError
from services.contracts.pictures import MAX_PICTURE_BYTES
from services.events.application.events import EventUseCases
from services.events.domain.event import TAGS, Status
from services.events.http import schemas
from services.events.http.public_responses import share_event
from services.events.http.schemas import (
    CreatedView,
    EventForm,
    EventInput,
    EventPage,
    EventView,
    PosterForm,
    TagCategory,
)
from services.kit.caching.response_cache import cacheable, invalidating
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, IdempotencyKey, Visitor
from services.kit.http.multipart import file_limit, json_part
from services.kit.http.schemas import Confirmation
from services.kit.runtime.clock import utc_now

# A poster and the text of an event.
FORM_BYTES = MAX_PICTURE_BYTES + 1_500_000
POSTER_LIMIT = file_limit(MAX_PICTURE_BYTES)
DEFAULT_LIMIT = 10
PARTLY = {
    207: ResponseSpec(
        CreatedView, description="Created, but without its poster.", generate_examples=False
    )
}


class MediaAddress(msgspec.Struct, frozen=True):
    """Where pictures are seen."""

    url: str


class EventController(Controller):
    """Events."""

    path = "/"
    tags = ("events",)
    middleware = (invalidating,)

    @post(
        "/",
        security=BEARER,
        request_max_body_size=FORM_BYTES,
        opt=POSTER_LIMIT,
        summary="Create an event",
        responses=documented(400, 401, 403, 413, 422, 503) | PARTLY,
    )
    async def create(
        self,
        caller: Caller,
        events: NamedDependency[EventUseCases],
        data: MultipartBody[EventForm],
        key: IdempotencyKey = None,
    ) -> Response[CreatedView]:
        """Create a draft, or publish at once; the poster is needed to publish.

        Sent again with its `Idempotency-Key`, it answers with the same event while that exists.
        """
        event_input = json_part(data.event, EventInput, "event")
        if event_input.creator_id is None:
            raise InvalidError("creatorId: is required", field="creatorId")
        poster = await data.poster.read() if data.poster is not None else None
        created = await events.create(
            caller, event_input.creator_id, schemas.draft(event_input), poster, key
        )
        status = HTTPStatus.MULTI_STATUS if created.poster_error else HTTPStatus.CREATED
        body = CreatedView(event_id=created.id, error=created.poster_error)
        return Response(body, status_code=status)

    @get("/", responses=documented(429, 503), summary="All published events, newest first")
    async def list_all(
        self, events: NamedDependency[EventUseCases], media: NamedDependency[MediaAddress]
    ) -> EventPage:
        """Return at most a thousand."""
        page = await events.list_published()
        found = EventPage.of(page, lambda event: schemas.view(event, media.url))
        return msgspec.structs.replace(found, limit=DEFAULT_LIMIT, offset=0)

    @get("/tags", summary="Tags by category", sync_to_thread=False)
    def all_tags(self) -> list[TagCategory]:
        """Return them in the order to show them."""
        return [TagCategory(category, list(tags)) for category, tags in TAGS.items()]

    @get("/tags/{category:str}", summary="Tags of a category", sync_to_thread=False)
    def category_tags(self, category: FromPath[str]) -> list[str]:
        """Return none for an unknown category."""
        return list(TAGS.get(category, ()))

    @get(
        "/{event_id:str}",
        middleware=[cacheable],
        responses=documented(404, 503),
        summary="An event",
    )
    async def get_event(
        self,
        event_id: FromPath[str],
        visitor: Visitor,
        events: NamedDependency[EventUseCases],
        media: NamedDependency[MediaAddress],
    ) -> EventView:
        """Return an event; drafts exist for their creator and collaborators only."""
        asked_at = utc_now()
        event = await events.get(visitor, event_id)
        share_event(event, asked_at)
        view = schemas.view(event, media.url)
        if visitor and visitor.user_id == event.creator_id and event.invited_ids:
            return msgspec.structs.replace(view, invited_ids=list(event.invited_ids))
        return view

    @put(
        "/{event_id:str}",
        security=BEARER,
        responses=documented(400, 401, 403, 503),
        summary="Change an event",
    )
    async def update(
        self,
        event_id: FromPath[str],
        data: JSONBody[EventInput],
        caller: Caller,
        events: NamedDependency[EventUseCases],
    ) -> Confirmation:
        """Replace it; absent title, description, location and collaborators stay."""
        await events.update(caller, event_id, schemas.draft(data))
        return Confirmation("Event updated successfully")

    @delete(
        "/{event_id:str}",
        status_code=200,
        security=BEARER,
        responses=documented(400, 401, 403, 409, 503),
        summary="Cancel, archive or delete an event",
    )
    async def remove(
        self,
        event_id: FromPath[str],
        caller: Caller,
        events: NamedDependency[EventUseCases],
        expected: Annotated[str | None, QueryParameter(name="ifStatus")] = None,
    ) -> Confirmation:
        """Cancel a published event and refund its tickets. Only the creator can do this.

        Any other event is deleted, unless it has orders. Such an event is archived: it is no longer
        listed, but its page, orders and reviews remain.
        """
        if expected is not None and expected not in Status.__members__:
            raise InvalidError(
                f"ifStatus: expected one of {', '.join(Status.__members__)}", field="ifStatus"
            )
        done = await events.delete(caller, event_id, None if expected is None else Status[expected])
        return Confirmation(f"Event {done} successfully")

    @post(
        "/{event_id:str}/poster",
        status_code=200,
        security=BEARER,
        request_max_body_size=FORM_BYTES,
        opt=POSTER_LIMIT,
        summary="Set the poster",
        responses=documented(400, 401, 403, 404, 413, 503),
    )
    async def set_poster(
        self,
        event_id: FromPath[str],
        caller: Caller,
        events: NamedDependency[EventUseCases],
        data: MultipartBody[PosterForm],
    ) -> Confirmation:
        """Store the form's ``poster``."""
        content = await data.poster.read()
        if not content:
            raise InvalidError("poster: expected a picture in the form field", field="poster")
        await events.set_poster(caller, event_id, content)
        return Confirmation("Poster updated successfully")

    @delete(
        "/{event_id:str}/poster",
        status_code=200,
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        summary="Remove the poster",
    )
    async def remove_poster(
        self, event_id: FromPath[str], caller: Caller, events: NamedDependency[EventUseCases]
    ) -> Confirmation:
        """Go back to the default poster."""
        await events.set_poster(caller, event_id, None)
        return Confirmation("Poster deleted successfully")
