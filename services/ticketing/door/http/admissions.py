"""Routes with which an organizer's account checks in tickets."""

from typing import Annotated

from litestar import Controller, delete, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.contracts.errors import ForbiddenError, InvalidError
from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    Caller,
    IdempotencyKey,
    reject_unknown_parameters,
)
from services.kit.http.schemas import Input, Timestamp, View, about
from services.kit.http.teams import team_permission
from services.kit.identity.verifier import Identity
from services.ticketing.core.domain import short_codes, ticket_codes
from services.ticketing.core.http.money_schemas import EXAMPLE_ID, EXAMPLE_TICKET
from services.ticketing.core.http.schemas import (
    EXAMPLE_LINK,
    EventView,
    Generation,
    event_view,
    optional_time,
)
from services.ticketing.door.application.admissions import (
    Admission,
    AdmissionUseCases,
    RejectionReason,
    UnsignedTicket,
)

Admissions = NamedDependency[AdmissionUseCases]


class AdmissionInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A request to check in a ticket without its code."""

    generation: Generation = 0
    event_id: Annotated[
        str | None, about("ID of the event that attendees are being checked in for.", EXAMPLE_ID)
    ] = None


class AdmissionView(View, frozen=True, kw_only=True):
    """The result of a check-in."""

    ticket_id: Annotated[str, about("ID of the ticket.", EXAMPLE_TICKET)]
    admitted: Annotated[bool, about("Whether the attendee may enter.")]
    rejection_reason: Annotated[
        RejectionReason | None, about("Why the ticket was rejected. Absent if admitted.")
    ] = None
    used_at: Annotated[Timestamp | None, about("Time of the check-in, if there was one.")] = None
    attendee_name: Annotated[
        str,
        about("Name on the ticket. Empty for a member without `manage-door` or on `other-event`."),
    ]
    type: Annotated[
        str, about("Name of the ticket type. Empty for a team member on `other-event`.")
    ]
    event: Annotated[EventView, about("The event that the ticket is for.")]
    is_barred: Annotated[
        bool, about("For a caller with `manage-door`, whether the ticket's holder is barred.")
    ] = False


class ScanInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A request to check in a scanned ticket."""

    code: Annotated[
        str, about("The QR code's link, its last path segment, or a short code.", EXAMPLE_LINK)
    ]
    event_id: Annotated[
        str | None, about("ID of the event that attendees are being checked in for.", EXAMPLE_ID)
    ] = None


class AdmissionController(Controller):
    """Routes that check in a ticket by its ID."""

    path = "/tickets/{ticket_id:str}"
    tags = ("tickets",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @put(
        "/verify",
        responses=documented(401, 503, codes={403: ["forged", "replaced"]}),
        summary="Check in a ticket (legacy clients)",
        opt={**team_permission(Permission.MANAGE_DOOR, checks_event=True), **ALLOWS_SUSPENDED},
        operation_id="verifyTicket",
        legacy=True,
    )
    async def verify(
        self, ticket_id: FromPath[str], caller: Caller, admissions: Admissions
    ) -> bool:
        """Check in a ticket as the creator or a collaborator, and return whether it was valid.

        `ticket_id` is the last path segment of the QR code's link, or a ticket ID. After a reissue,
        the old code and the ticket ID both get status 403 with the error code `replaced`.
        The result is false before the door opens.
        """
        presented = ticket_codes.parse(ticket_id) or UnsignedTicket(ticket_id)
        admission = await admissions.admit(caller, presented, is_legacy=True)
        # Legacy clients display `false` as "already used", and any error except 403 as a success.
        if admission.rejection_reason == "replaced":
            raise ForbiddenError(
                "ticketId: this code was replaced, scan the reissued ticket",
                code="replaced",
                field="ticketId",
            )
        return admission.rejection_reason is None

    @post(
        "/admission",
        status_code=200,
        responses=documented(400, 401, 403, 404, 503),
        summary="Check in a ticket by ID",
        opt={**team_permission(Permission.MANAGE_DOOR, checks_event=True), **ALLOWS_SUSPENDED},
        operation_id="checkInTicket",
    )
    async def admit(
        self,
        ticket_id: FromPath[str],
        caller: Caller,
        admissions: Admissions,
        data: JSONBody[AdmissionInput | None] = None,
        key: IdempotencyKey = None,
    ) -> AdmissionView:
        """Check in a ticket, and return the attendee and the reason for any rejection.

        Repeating a successful request with the same `Idempotency-Key` succeeds again. A ticket for
        an event that has ended is rejected as `other-event`, unless `eventId` is that event. A
        ticket is `too-early` before the door's `validFrom`, which defaults to 12 hours before the
        start. It is `too-late` from the event's last entry or the door's `validUntil`, if set.

        A reissued ticket is rejected as `replaced` unless the request has its `generation` from the
        attendee list. Send scanned codes to `POST /admission`, which verifies their signature.
        """
        body = data or AdmissionInput()
        presented = UnsignedTicket(ticket_id, body.generation)
        admission = await admissions.admit(caller, presented, body.event_id, key=key)
        return admission_view(admission, caller, admissions)

    @delete(
        "/admission",
        responses=documented(401, 403, 409, 503),
        summary="Undo a check-in",
        opt={**team_permission(Permission.MANAGE_DOOR, checks_event=True), **ALLOWS_SUSPENDED},
        operation_id="undoCheckIn",
    )
    async def undo_check_in(
        self, ticket_id: FromPath[str], caller: Caller, admissions: Admissions
    ) -> None:
        """Make a ticket usable again, as the event's creator or a collaborator."""
        await admissions.undo_check_in(caller, ticket_id)


class ScannedCodeController(Controller):
    """Routes that check in a ticket by its code."""

    tags = ("tickets",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @post(
        "/admission",
        status_code=200,
        responses=documented(
            401,
            404,
            429,
            503,
            codes={400: ["unreadable-code", "unknown-short-code"], 403: ["forged"]},
        ),
        summary="Check in a scanned code",
        opt={**team_permission(Permission.CHECK_IN, checks_event=True), **ALLOWS_SUSPENDED},
        operation_id="checkInCode",
    )
    async def admit(
        self,
        data: JSONBody[ScanInput],
        caller: Caller,
        admissions: Admissions,
        key: IdempotencyKey = None,
    ) -> AdmissionView:
        """Verify a scanned code and check in its ticket, by the same rules as a check-in by ID.

        Characters that a hand scanner typed with Caps Lock or the wrong keyboard layout are
        corrected. The old code of a reissued ticket is rejected as `replaced`. A short code and the
        code of an outside ticket need `eventId`.
        """
        code = ticket_codes.parse(data.code)
        if code is None and data.event_id is not None:
            code = await admissions.resolve_outside_code(caller, data.code, data.event_id)
        if code is None and (short_code := short_codes.parse(data.code)):
            code = await admissions.resolve_short_code(caller, short_code, data.event_id)
        if code is None:
            raise InvalidError("code: expected a ticket code", code="unreadable-code", field="code")
        admission = await admissions.admit(caller, code, data.event_id, key=key)
        return admission_view(admission, caller, admissions)


def admission_view(
    admission: Admission, caller: Identity, admissions: AdmissionUseCases
) -> AdmissionView:
    """Convert a check-in result to what the caller may see of it."""
    # The other event can belong to another organization, or be outside the member's event limit.
    is_hidden = caller.actor_id is not None and admission.rejection_reason == "other-event"
    hides_names = admissions.door_access.hides_names(admission.event)
    shows_name = caller.can(Permission.MANAGE_DOOR) and not is_hidden and not hides_names
    return AdmissionView(
        ticket_id=admission.ticket.id,
        admitted=admission.rejection_reason is None,
        rejection_reason=admission.rejection_reason,
        used_at=optional_time(admission.used_at),
        attendee_name=admission.ticket.attendee_name if shows_name else "",
        type="" if is_hidden else admission.ticket.type_name,
        event=event_view(admission.order.event_id, admission.event),
        is_barred=admission.is_barred,
    )
