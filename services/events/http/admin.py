"""Routes through which administrators find and cancel events."""

from typing import Annotated, Literal

from litestar import get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody, QueryParameter

from services.contracts.messages import EventStatus
from services.events.application.administration import Administration, ModeratedEvent
from services.events.domain import slugs
from services.events.domain.event import Event
from services.kit.http import paging
from services.kit.http.admin import AdminController
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import Caller
from services.kit.http.schemas import CursorPage, ReasonsInput, Timestamp, View, about
from services.kit.runtime.clock import instant_text, utc
from services.kit.statements import Reasons

Listing = Literal["listed", "unlisted", "archived"]


class AdminEventView(View, frozen=True, kw_only=True):
    """An event and the moderation measures that affect it."""

    event_id: Annotated[str, about("ID of the event.")]
    title: Annotated[str, about("Title of the event.")]
    status: Annotated[EventStatus, about("Lifecycle status of the event.")]
    visibility: Annotated[Listing, about("Whether the event is listed when no measure hides it.")]
    creator_id: Annotated[str, about("User ID of the organization that created the event.")]
    is_hidden: Annotated[bool, about("Whether a measure hides the event or its creator.")]
    is_cancellable: Annotated[bool, about("Whether the event is upcoming or in progress.")]
    measures: Annotated[list[str], about("Measures in force against the event.")]
    creator_measures: Annotated[list[str], about("Measures in force against the creator.")]
    creator_name: Annotated[str | None, about("Display name of the creator.")] = None
    slug: Annotated[str | None, about("Name of the event in URLs.")] = None
    starts_at: Annotated[Timestamp | None, about("Start of the event.")] = None
    time_zone: Annotated[str | None, about("IANA time zone of the venue.")] = None


class AdminEventPage(CursorPage[AdminEventView], frozen=True, kw_only=True):
    """A page of events for administrators."""

    items: Annotated[list[AdminEventView], about("The events on this page.")]


class CancellationInput(ReasonsInput, frozen=True, kw_only=True):
    """The reasons for a cancellation. The audit log records only the code."""

    reason: Annotated[str, about("Code of up to 50 lowercase letters, digits or hyphens.", "fraud")]
    case_id: Annotated[
        str | None, about("ID of the moderation case.", "7c1d2f60-3b5e-4a89-b1c4-9e0f5d6a2b37")
    ] = None


class AdminEventController(AdminController):
    """All events except drafts, including hidden, unlisted and archived events."""

    @get(
        "/events",
        responses=documented(400, 401, 403, 503),
        summary="Search all events",
        operation_id="searchEventsAsAdmin",
    )
    async def search(
        self,
        administration: NamedDependency[Administration],
        text: Annotated[str | None, QueryParameter(name="q")] = None,
        organizer_id: Annotated[str | None, QueryParameter(name="organizerId")] = None,
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> AdminEventPage:
        """Return events, newest first, including hidden, unlisted and archived ones."""
        window = paging.cursor_window(limit, cursor)
        page = await administration.search((text or "").strip(), organizer_id or None, window)
        return AdminEventPage.of(page, _view)

    @post(
        "/events/{event_id:str}/cancellation",
        status_code=200,
        responses=documented(400, 401, 404, 409, 503, codes={403: ["step-up-required"]}),
        summary="Cancel an event and refund its buyers",
        operation_id="cancelEventAsAdmin",
    )
    async def cancel(
        self,
        event_id: FromPath[str],
        data: JSONBody[CancellationInput],
        caller: Caller,
        administration: NamedDependency[Administration],
    ) -> AdminEventView:
        """Cancel an event irreversibly. The ticketing service then refunds all its orders.

        The creator receives a statement of reasons, and can appeal.
        Repeating the request has no effect. An event that has ended returns 409.
        """
        reasons = Reasons(data.reason, data.facts, data.reference)
        return _view(await administration.cancel(caller, event_id, reasons, data.case_id))


def _view(moderated: ModeratedEvent) -> AdminEventView:
    event = moderated.event
    return AdminEventView(
        event_id=event.id,
        title=event.title or "",
        status=event.status.value,
        visibility=_listing(event),
        creator_id=event.creator_id,
        is_hidden=moderated.is_hidden,
        is_cancellable=moderated.is_cancellable,
        measures=sorted(moderated.measures),
        creator_measures=sorted(moderated.creator_measures),
        creator_name=event.creator_name,
        slug=event.slug_code and slugs.build(event.title, event.slug_code),
        starts_at=instant_text(utc(event.date)) if event.date else None,
        time_zone=event.time_zone,
    )


def _listing(event: Event) -> Listing:
    if event.is_archived:
        return "archived"
    return "unlisted" if event.is_unlisted else "listed"
