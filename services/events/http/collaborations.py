"""Routes for organizations that are invited to collaborate on an event."""

from typing import Annotated

from litestar import Controller, delete, get, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery

from services.contracts.teams import Permission
from services.events.application.collaborations import CollaborationUseCases
from services.events.domain.event import Event
from services.kit.caching.response_cache import invalidating
from services.kit.http import paging
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller
from services.kit.http.schemas import CursorPage, NaiveTimestamp, View, about
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import local_text

Collaborations = NamedDependency[CollaborationUseCases]


class InvitationView(View, frozen=True, kw_only=True):
    """A pending invitation to collaborate on an event."""

    event_id: Annotated[str, about("ID of the event.")]
    creator_id: Annotated[str, about("User ID of the organization that created the event.")]
    title: Annotated[str | None, about("Title of the event.")] = None
    date: Annotated[NaiveTimestamp | None, about("Start in UTC, without an offset.")] = None
    time_zone: Annotated[str | None, about("IANA time zone of the venue.")] = None


class InvitationPage(CursorPage[InvitationView], frozen=True, kw_only=True):
    """A page of invitations."""

    items: Annotated[list[InvitationView], about("The invitations on this page.")]


class CollaborationController(Controller):
    """The caller's invitations and collaborations."""

    tags = ("collaborations",)
    security = BEARER
    middleware = (invalidating,)

    @get(
        "/invitations",
        responses=documented(400, 401, 403, 503),
        summary="List invitations",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="listInvitations",
    )
    async def invitations(
        self,
        caller: Caller,
        collaborations: Collaborations,
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> InvitationPage:
        """Return the caller's pending invitations, newest event first."""
        window = paging.cursor_window(limit, cursor)
        return InvitationPage.of(await collaborations.invitations(caller, window), _view)

    @put(
        "/{event_id:str}/collaboration",
        status_code=204,
        responses=documented(401, 403, 404, 503, codes={409: ["invitation-held"]}),
        summary="Accept an invitation",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="acceptInvitation",
    )
    async def accept(
        self, event_id: FromPath[str], caller: Caller, collaborations: Collaborations
    ) -> None:
        """Become a collaborator. The event and its reviews then appear on the caller's page."""
        await collaborations.accept(caller, event_id)

    @delete(
        "/{event_id:str}/collaboration",
        responses=documented(401, 403, 404, 503),
        summary="Decline an invitation or leave an event",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="leaveEvent",
    )
    async def leave(
        self, event_id: FromPath[str], caller: Caller, collaborations: Collaborations
    ) -> None:
        """Remove the caller from the event. Reviews written before still count for the caller."""
        await collaborations.leave(caller, event_id)


def _view(event: Event) -> InvitationView:
    return InvitationView(
        event_id=event.id,
        creator_id=event.creator_id,
        title=event.title,
        date=local_text(event.date) if event.date else None,
        time_zone=event.time_zone,
    )
