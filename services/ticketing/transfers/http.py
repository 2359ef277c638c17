"""Routes that transfer a ticket to another user."""

from functools import partial
from typing import Annotated, Literal, TypedDict

from litestar import Controller, delete, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody
from msgspec import Meta
from msgspec.structs import replace

from services.contracts.orders import HELD_TICKET_PDF_PATH
from services.kit.http.api_docs.openapi import Parameters, described, documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    OPEN_TO_GUESTS,
    AnyRequest,
    Caller,
    reject_unknown_parameters,
)
from services.kit.http.expensive_reads import DEEP_PAGES
from services.kit.http.paging import cursor_window
from services.kit.http.personal_data import check_service
from services.kit.http.schemas import CursorPage, Input, NaiveTimestamp, Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.ticketing.core.domain.questions import MAX_QUESTIONS, Reply
from services.ticketing.core.http.documents import PDF
from services.ticketing.core.http.money_schemas import EXAMPLE_ID, EXAMPLE_TICKET
from services.ticketing.core.http.parameters import Number
from services.ticketing.core.http.question_schemas import (
    ANSWER_ERRORS,
    AnswerInput,
    ConfirmedAge,
    QuestionView,
    question_view,
)
from services.ticketing.tickets.http.routes import Tickets
from services.ticketing.transfers.application.transfers import (
    Attendee,
    Invitee,
    TransferDetails,
    TransferUseCases,
)
from services.ticketing.transfers.domain import TransferStatus

Transfers = NamedDependency[TransferUseCases]
Status = Annotated[TransferStatus, about("Only an `offered` transfer can be accepted.")]
TypeName = Annotated[str, about("Name of the ticket type.")]
ExpiresAt = Annotated[Timestamp, about("Time at which the offer expires unless it is accepted.")]
EventId = Annotated[str, about("ID of the event.")]
EventTitle = Annotated[str | None, about("Title of the event.")]
OBSTACLES = ["not-transferable", "transfers-disabled", "transfer-limit"]


class TransferTokenInput(Input, frozen=True, forbid_unknown_fields=True):
    """Identifies a transfer by the secret of its link."""

    token: Annotated[
        str, Meta(max_length=200), about("The fragment of the link `/transfers#TOKEN`.", "x")
    ]


class TransferAcceptanceInput(TransferTokenInput, frozen=True, forbid_unknown_fields=True):
    """A request to become the holder of an offered ticket."""

    attendee_name: Annotated[str, about("Attendee name to print on the ticket.", "Ada Lovelace")]
    language: Annotated[str, about("Language of a guest buyer's emails.", "en")] = "en"
    answers: Annotated[
        Annotated[list[AnswerInput], Meta(max_length=MAX_QUESTIONS)] | None,
        about("The answers to the `questions` of `previewTicketTransfer`.", []),
    ] = None
    confirmed_age: ConfirmedAge = None

    def attendee(self) -> Attendee:
        """Convert the request to the use cases' type."""
        replies = [Reply(answer.question, answer.value) for answer in self.answers or ()]
        return Attendee(self.attendee_name, replies, self.confirmed_age)


class TransferOfferInput(Input, frozen=True, forbid_unknown_fields=True):
    """The recipient of an offer that is sent by email."""

    email: Annotated[str | None, about("Email address of the recipient.", "grace@example.com")] = (
        None
    )
    language: Annotated[str, about("Language of the email.", "en")] = "en"


class TicketTransferView(View, frozen=True, kw_only=True):
    """A transfer as its sender or recipient sees it."""

    id: Annotated[str, about("ID of the transfer.")]
    ticket_id: Annotated[str, about("ID of the ticket.", EXAMPLE_TICKET)]
    event_id: EventId
    event_title: EventTitle = None
    type: TypeName
    direction: Annotated[
        Literal["sent", "received"], about("Whether the caller is the sender or the recipient.")
    ]
    status: Status
    created_at: Annotated[Timestamp, about("Time at which the ticket was offered.")]
    expires_at: ExpiresAt
    token: Annotated[
        str | None, about("Secret of the link `/transfers#TOKEN`. Present while it is `offered`.")
    ] = None
    email: Annotated[str | None, about("Address that an open offer was emailed to.")] = None
    link_token: Annotated[
        str | None, about("Token that opens the ticket, for a guest buyer who has just accepted.")
    ] = None


class TicketTransferPage(CursorPage[TicketTransferView], frozen=True, kw_only=True):
    """A page of transfers."""

    items: Annotated[list[TicketTransferView], about("The transfers on this page.")]


class TransferPreviewView(View, frozen=True, kw_only=True):
    """What anyone with a transfer's link can see."""

    status: Status
    expires_at: ExpiresAt
    type: TypeName
    sender_name: Annotated[
        str | None, about("Display name of the sender. Absent for a hidden or deleted account.")
    ] = None
    event_id: EventId
    event_title: EventTitle = None
    date: Annotated[NaiveTimestamp | None, about("Start in UTC, without an offset.")] = None
    time_zone: Annotated[str | None, about("IANA time zone of the venue.")] = None
    location_name: Annotated[str | None, about("Name of the venue.")] = None
    minimum_age: Annotated[
        int | None, about("Minimum age in years. Ask the recipient to confirm it.")
    ] = None
    questions: Annotated[
        list[QuestionView] | None, about("The questions that the recipient must be asked.")
    ] = None


class TicketTransferController(Controller):
    """Routes for ticket transfers. Tokens are sent in the body, so that no log records them."""

    tags = ("tickets",)
    guards = (reject_unknown_parameters,)

    @post(
        "/tickets/{ticket_id:str}/transfer",
        status_code=200,
        security=BEARER,
        responses=documented(
            400,
            401,
            404,
            503,
            codes={
                403: ["email-not-verified", "barred"],
                409: [*OBSTACLES, "transfer-pending", "guest-checkout-unavailable"],
                429: ["daily-limit"],
            },
        ),
        summary="Offer a ticket for transfer",
        opt=OPEN_TO_GUESTS,
        operation_id="createTicketTransfer",
    )
    async def offer(
        self,
        ticket_id: FromPath[str],
        caller: Caller,
        transfers: Transfers,
        data: JSONBody[TransferOfferInput | None] = None,
    ) -> TicketTransferView:
        """Create a link for the caller's ticket, or return the ticket's open offer.

        The ticket stays valid until the offer is accepted. The offer expires after 48 hours, or
        at the end of the event. With an `email`, the recipient gets a link with which they can
        accept without an account.
        """
        invitee = Invitee(data.email, data.language) if data and data.email is not None else None
        return _view(await transfers.offer(caller, ticket_id, invitee), caller.as_user())

    @delete(
        "/transfers/{transfer_id:str}",
        security=BEARER,
        responses=documented(401, 403, 404, 503, codes={409: ["transfer-closed"]}),
        summary="Withdraw a ticket transfer",
        opt={**OPEN_TO_GUESTS, **ALLOWS_SUSPENDED},
        operation_id="withdrawTicketTransfer",
    )
    async def withdraw(
        self, transfer_id: FromPath[str], caller: Caller, transfers: Transfers
    ) -> None:
        """Invalidate the link of the caller's offer. An accepted transfer cannot be withdrawn."""
        await transfers.withdraw(caller, transfer_id)

    @DEEP_PAGES
    @get(
        "/users/{user_id:str}/transfers",
        security=BEARER,
        responses=documented(400, 401, 403, 503),
        summary="List a user's ticket transfers",
        opt=OPEN_TO_GUESTS,
        operation_id="listTicketTransfers",
    )
    async def list_by_user(
        self,
        user_id: FromPath[str],
        caller: Caller,
        transfers: Transfers,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> TicketTransferPage:
        """Return the transfers that the caller sent or accepted, newest first."""
        page = await transfers.list_by_user(caller, user_id, cursor_window(limit, cursor))
        return TicketTransferPage.of(page, partial(_view, user_id=user_id))

    @post(
        "/transfer-preview",
        status_code=200,
        responses=documented(400, 404, 503),
        summary="Preview a ticket transfer",
        opt=ALLOWS_SUSPENDED,
        operation_id="previewTicketTransfer",
    )
    async def preview(
        self, data: JSONBody[TransferTokenInput], transfers: Transfers
    ) -> TransferPreviewView:
        """Return the event, ticket type and sender of a link. This changes nothing."""
        transfer, event, sender_name, questions = await transfers.preview(data.token)
        views = [question_view(replace(question, type_ids=None)) for question in questions]
        return TransferPreviewView(
            status=transfer.status,
            expires_at=instant_text(transfer.expires_at),
            type=transfer.type_name,
            sender_name=sender_name or None,
            event_id=transfer.event_id,
            event_title=event.title,
            date=event.date,
            time_zone=event.time_zone or None,
            location_name=event.location_name or None,
            minimum_age=event.minimum_age or None,
            questions=views or None,
        )

    @post(
        "/transfer-acceptance",
        status_code=200,
        security=BEARER,
        responses=documented(
            400,
            401,
            404,
            503,
            codes={
                400: ANSWER_ERRORS,
                403: ["email-not-verified", "barred"],
                409: [*OBSTACLES, "transfer-closed", "own-transfer", "buyer-limit"],
            },
        ),
        summary="Accept a ticket transfer",
        opt=OPEN_TO_GUESTS,
        operation_id="acceptTicketTransfer",
    )
    async def accept(
        self, data: JSONBody[TransferAcceptanceInput], caller: Caller, transfers: Transfers
    ) -> TicketTransferView:
        """Make the caller the ticket's holder, and invalidate the ticket's previous code.

        Repeating the request as the same user succeeds and changes nothing. Without an account,
        authenticate with a guest token, or with the token from the email about this offer.
        """
        details = await transfers.accept(caller, data.token, data.attendee(), data.language)
        return _view(details, caller.as_user())


@get(
    HELD_TICKET_PDF_PATH.replace("}", ":str}"),
    media_type=PDF,
    include_in_schema=False,
    security=BEARER,
)
async def held_ticket_pdf(
    request: AnyRequest,
    user_id: FromPath[str],
    ticket_id: FromPath[str],
    caller: Caller,
    tickets: Tickets,
) -> bytes:
    """Return one valid ticket, for an email to its current holder."""
    check_service(request, caller)
    return await tickets.held_ticket_pdf(user_id, ticket_id)


def _view(details: TransferDetails, user_id: str) -> TicketTransferView:
    transfer, event, token, email, link_token = details
    return TicketTransferView(
        id=transfer.id,
        ticket_id=transfer.ticket_id,
        event_id=transfer.event_id,
        event_title=event.title if event else None,
        type=transfer.type_name,
        direction="sent" if transfer.sender_id == user_id else "received",
        status=transfer.status,
        created_at=instant_text(transfer.created_at),
        expires_at=instant_text(transfer.expires_at),
        token=token,
        email=email,
        link_token=link_token,
    )


ROUTES = (TicketTransferController, held_ticket_pdf)
PARAMETERS: Parameters = {
    "transfer_id": described("Ticket transfer ID.", f"transfer_{EXAMPLE_ID}", format="id")
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    transfers: TransferUseCases
