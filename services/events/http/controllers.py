"""Routes for creating, reading, updating and deleting events, and for posters and tags."""

from http import HTTPStatus
from typing import Annotated

import msgspec
from litestar import Controller, Response, delete, get, post, put
from litestar.di import NamedDependency, Provide
from litestar.openapi.datastructures import ResponseSpec
from litestar.params import FromPath, FromQuery, JSONBody, MultipartBody, QueryParameter

from services.contracts.errors import InvalidError
from services.contracts.pictures import MAX_PICTURE_BYTES
from services.contracts.teams import Permission
from services.events.application.events import EventUseCases
from services.events.domain.event import HIDDEN_EVENT, TAGS, Status
from services.events.http import schemas
from services.events.http.cache_policy import cache_event_response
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
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    AnyRequest,
    Caller,
    IdempotencyKey,
    Visitor,
    dependency,
)
from services.kit.http.client_address import ClientAddress, provide_client_address
from services.kit.http.multipart import file_limit, json_part
from services.kit.http.schemas import Confirmation
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import instant_text, utc_now

# Maximum size of a multipart request: the poster plus room for the event JSON.
FORM_BYTES = MAX_PICTURE_BYTES + 1_500_000
POSTER_LIMIT = file_limit(MAX_PICTURE_BYTES)
DEFAULT_LIMIT = 10
CLIENT_ADDRESS = {"client_address": Provide(provide_client_address, sync_to_thread=False)}
CREATED_WITHOUT_POSTER = {
    207: ResponseSpec(
        CreatedView,
        description="The event was created, but the poster could not be stored.",
        generate_examples=False,
    )
}


class MediaUrl(msgspec.Struct, frozen=True):
    """The public base URL of the media service, which serves posters."""

    url: str


class EventController(Controller):
    """Events, their posters and the available tags."""

    path = "/"
    tags = ("events",)
    middleware = (invalidating,)

    @post(
        "/",
        security=BEARER,
        request_max_body_size=FORM_BYTES,
        opt={**POSTER_LIMIT, **team_permission(Permission.EDIT_EVENTS)},
        summary="Create an event",
        operation_id="createEvent",
        legacy=True,
        responses=documented(400, 401, 403, 413, 422, 503) | CREATED_WITHOUT_POSTER,
    )
    async def create(
        self,
        caller: Caller,
        events: NamedDependency[EventUseCases],
        data: MultipartBody[EventForm],
        key: IdempotencyKey = None,
    ) -> Response[CreatedView]:
        """Create a draft or a published event. Creating a published event requires a poster.

        A retry with the same `Idempotency-Key` returns the same event, as long as the event exists.
        """
        event_input = json_part(data.event, EventInput, "event")
        if event_input.creator_id is None:
            raise InvalidError("creatorId: is required", field="creatorId")
        poster = await data.poster.read() if data.poster is not None else None
        created = await events.create(
            caller, event_input.creator_id, schemas.event_values(event_input), poster, key
        )
        status = HTTPStatus.MULTI_STATUS if created.poster_error else HTTPStatus.CREATED
        body = CreatedView(event_id=created.id, error=created.poster_error)
        return Response(body, status_code=status)

    @get(
        "/",
        responses=documented(429, 503),
        summary="List published events",
        operation_id="listEvents",
        dependencies=CLIENT_ADDRESS,
        legacy=True,
    )
    async def list_all(
        self,
        events: NamedDependency[EventUseCases],
        media: NamedDependency[MediaUrl],
        client_address: ClientAddress,
    ) -> EventPage:
        """Return up to 1,000 published events, newest first."""
        page = await events.list_published(client_address)
        page_view = EventPage.of(page, lambda event: schemas.view(event, media.url))
        return msgspec.structs.replace(page_view, limit=DEFAULT_LIMIT, offset=0)

    @get(
        "/tags",
        summary="List tags by category",
        operation_id="listTags",
        legacy=True,
        sync_to_thread=False,
    )
    def all_tags(self) -> list[TagCategory]:
        """Return all tag categories and their tags, in display order."""
        return [TagCategory(category, list(tags)) for category, tags in TAGS.items()]

    @get(
        "/tags/{category:str}",
        summary="List a category's tags",
        operation_id="listCategoryTags",
        legacy=True,
        sync_to_thread=False,
    )
    def category_tags(self, category: FromPath[str]) -> list[str]:
        """Return the tags of a category, or an empty list if the category is unknown."""
        return list(TAGS.get(category, ()))

    @get(
        "/{event_id:str}",
        middleware=[cacheable],
        responses=documented(404, 503),
        summary="Get an event",
        opt=team_permission(Permission.READ_EVENTS, checks_event=True),
        operation_id="getEvent",
        legacy=True,
    )
    async def get_event(
        self, request: AnyRequest, event_id: FromPath[str], visitor: Visitor
    ) -> EventView:
        """Return an event by its ID, or by its current or any earlier slug.

        Drafts are visible only to their creator and collaborators. The nil UUID, which public
        reviews of unlisted events refer to, returns a fixed placeholder.
        """
        # Injecting several objects starts a task for each, which is a quarter of this route's cost.
        events: EventUseCases = await dependency(request, "events")
        media: MediaUrl = await dependency(request, "media")
        if event_id == HIDDEN_EVENT.id:
            return schemas.view(HIDDEN_EVENT, media.url)
        requested_at = utc_now()
        event = await events.get(visitor, event_id)
        cache_event_response(event, requested_at)
        view = schemas.view(event, media.url)
        if visitor is None or visitor.user_id != event.creator_id:
            return view
        pending = event.pending_cancellation
        return msgspec.structs.replace(
            view,
            invited_ids=list(event.invited_ids) or None,
            cancellation_due_at=instant_text(pending.due_at) if pending else None,
        )

    @put(
        "/{event_id:str}",
        security=BEARER,
        responses=documented(
            401,
            503,
            codes={
                400: ["event-has-orders"],
                403: ["step-up-required"],
                409: ["date-taken", "event-hidden"],
            },
        ),
        summary="Update an event",
        opt=team_permission(Permission.EDIT_EVENTS, Permission.REFUND),
        operation_id="updateEvent",
        legacy=True,
    )
    async def update(
        self,
        event_id: FromPath[str],
        data: JSONBody[EventInput],
        caller: Caller,
        events: NamedDependency[EventUseCases],
        *,
        immediate: FromQuery[bool] = False,
    ) -> Confirmation:
        """Replace an event.

        Omitted tags and an omitted date are removed. Other omitted fields are kept: use `clear` to
        remove them. Without `endDate`, the event keeps its duration. The time zone is kept unless
        the request has a time zone or a location. A cancellation can be delayed, as in
        `deleteEvent`. Without step-up, an event with orders also holds new invitations for a day.
        """
        await events.update(caller, event_id, schemas.event_values(data), may_delay=not immediate)
        return Confirmation("Event updated successfully")

    @delete(
        "/{event_id:str}",
        status_code=200,
        security=BEARER,
        responses=documented(400, 401, 409, 503, codes={403: ["step-up-required"]}),
        summary="Cancel, archive or delete an event",
        opt={**team_permission(Permission.EDIT_EVENTS, Permission.REFUND), **ALLOWS_SUSPENDED},
        operation_id="deleteEvent",
        legacy=True,
    )
    async def remove(
        self,
        event_id: FromPath[str],
        caller: Caller,
        events: NamedDependency[EventUseCases],
        expected: Annotated[str | None, QueryParameter(name="ifStatus")] = None,
        *,
        immediate: FromQuery[bool] = False,
    ) -> Confirmation:
        """Cancel a published event and refund its tickets. Only the creator can do this.

        Any other event is deleted, unless it has orders. Such an event is archived: it is no longer
        listed, but its page, orders and reviews remain.

        Without a step-up token, an event with orders stays published for 24 hours. It is then
        cancelled, unless an owner has objected or a ticket has been checked in.
        """
        if expected is not None and expected not in Status.__members__:
            raise InvalidError(
                f"ifStatus: expected one of {', '.join(Status.__members__)}", field="ifStatus"
            )
        outcome = await events.delete(
            caller,
            event_id,
            None if expected is None else Status[expected],
            may_delay=not immediate,
        )
        outcome = "cancelled" if outcome == "scheduled" else outcome
        return Confirmation(f"Event {outcome} successfully")

    @post(
        "/{event_id:str}/poster",
        status_code=200,
        security=BEARER,
        request_max_body_size=FORM_BYTES,
        opt={**POSTER_LIMIT, **team_permission(Permission.EDIT_EVENTS)},
        summary="Upload a poster",
        operation_id="uploadPoster",
        legacy=True,
        responses=documented(400, 401, 403, 404, 413, 503),
    )
    async def set_poster(
        self,
        event_id: FromPath[str],
        caller: Caller,
        events: NamedDependency[EventUseCases],
        data: MultipartBody[PosterForm],
    ) -> Confirmation:
        """Replace the event's poster with the image in the `poster` form field."""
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
        summary="Delete a poster",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="deletePoster",
        legacy=True,
    )
    async def remove_poster(
        self, event_id: FromPath[str], caller: Caller, events: NamedDependency[EventUseCases]
    ) -> Confirmation:
        """Delete the event's poster. The event then shows the default poster."""
        await events.set_poster(caller, event_id, None)
        return Confirmation("Poster deleted successfully")
