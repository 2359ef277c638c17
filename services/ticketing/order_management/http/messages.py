"""Routes for an organizer's messages to the ticket holders of an event."""

from typing import Annotated

from litestar import Controller, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, IdempotencyKey, reject_unknown_parameters
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.paging import cursor_window
from services.kit.http.schemas import CursorPage, Input, Timestamp, View, about
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import instant_text
from services.ticketing.core.http.parameters import Number
from services.ticketing.order_management.application.messages import OrganizerMessageUseCases
from services.ticketing.order_management.domain.messages import (
    MAX_SUBJECT,
    MAX_TEXT,
    OrganizerMessage,
)

Messages = NamedDependency[OrganizerMessageUseCases]


class OrganizerMessageInput(Input, frozen=True, forbid_unknown_fields=True):
    """A message to all ticket holders of an event."""

    subject: Annotated[str, about(f"One line of up to {MAX_SUBJECT} characters.", "New entrance")]
    text: Annotated[
        str, about(f"Plain text of up to {MAX_TEXT} characters.", "Please use the garden gate.")
    ]


class OrganizerMessageView(View, frozen=True, kw_only=True):
    """A sent message."""

    id: Annotated[str, about("ID of the message.")]
    subject: Annotated[str, about("Subject line of the message.")]
    text: Annotated[str, about("Body of the message, as plain text.")]
    recipient_count: Annotated[int, about("Number of ticket holders when it was sent.")]
    created_at: Annotated[Timestamp, about("Time at which the message was sent.")]


class OrganizerMessagePage(CursorPage[OrganizerMessageView], frozen=True, kw_only=True):
    """A page of sent messages, and the conditions for sending the next one."""

    items: Annotated[list[OrganizerMessageView], about("The messages on this page.")]
    recipient_count: Annotated[int, about("Current number of ticket holders.")]
    is_closed: Annotated[bool, about("Whether the event is cancelled or ended over a week ago.")]
    limited_until: Annotated[
        Timestamp | None,
        about("Earliest time for the next message, while the daily limit is reached."),
    ] = None


class OrganizerMessageController(Controller):
    """The messages from an event's creator to its ticket holders."""

    path = "/events/{event_id:str}/messages"
    tags = ("sales",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead()
    @get(
        responses=documented(400, 401, 403, 404, 503),
        summary="List messages to ticket holders",
        opt=team_permission(Permission.CONTACT_ATTENDEES),
        operation_id="listOrganizerMessages",
    )
    async def history(
        self,
        event_id: FromPath[str],
        caller: Caller,
        messages: Messages,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> OrganizerMessagePage:
        """Return the messages of the last 180 days to the event's creator, newest first."""
        history = await messages.history(caller, event_id, cursor_window(limit, cursor))
        return OrganizerMessagePage.of(
            history.page,
            _view,
            recipient_count=history.recipient_count,
            is_closed=history.is_closed,
            limited_until=history.limited_until and instant_text(history.limited_until),
        )

    @post(
        responses=documented(
            400,
            401,
            404,
            422,
            503,
            codes={403: ["email-not-verified"], 409: ["event-hidden"], 429: ["daily-limit"]},
        ),
        summary="Send a message to ticket holders",
        opt=team_permission(Permission.CONTACT_ATTENDEES),
        operation_id="sendOrganizerMessage",
    )
    async def send(
        self,
        event_id: FromPath[str],
        data: JSONBody[OrganizerMessageInput],
        caller: Caller,
        messages: Messages,
        key: IdempotencyKey = None,
    ) -> OrganizerMessageView:
        """Notify each ticket holder once, in the app and by email.

        The event's creator can send three messages in 24 hours. Requests with the same
        `Idempotency-Key` send only one message.
        """
        return _view(
            await messages.send(caller, event_id, subject=data.subject, text=data.text, key=key)
        )


def _view(message: OrganizerMessage) -> OrganizerMessageView:
    return OrganizerMessageView(
        id=message.id,
        subject=message.subject,
        text=message.text,
        recipient_count=message.recipient_count,
        created_at=instant_text(message.created_at),
    )
