"""Routes for an event's guest list and complimentary tickets."""

from datetime import datetime
from typing import Annotated, TypedDict

from litestar import Controller, delete, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody
from msgspec import Meta

from services.contracts.errors import InvalidError
from services.contracts.languages import DEFAULT_LANGUAGE, LANGUAGES
from services.contracts.orders import GUEST_RECIPIENT_PATH, GuestRecipient
from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import Parameters, documented
from services.kit.http.app import (
    BEARER,
    AnyRequest,
    Caller,
    IdempotencyKey,
    reject_unknown_parameters,
)
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.paging import Window, cursor_window, page_from_total
from services.kit.http.personal_data import check_service
from services.kit.http.schemas import DATE_TIME, CursorPage, Input, Timestamp, View, about
from services.kit.http.teams import team_permission
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import instant_text, utc
from services.ticketing.core.application.bulk_guard import BulkGuard
from services.ticketing.core.domain.emails import email_address, valid_language
from services.ticketing.core.domain.orders import GuestKind, Order
from services.ticketing.core.http.budgets import DOOR_READS
from services.ticketing.core.http.parameters import Number
from services.ticketing.core.http.schemas import EXAMPLE_TYPE
from services.ticketing.guest_hosts.domain import MAX_NAME
from services.ticketing.guest_list import domain
from services.ticketing.guest_list.application import GuestListUseCases
from services.ticketing.guest_list.domain import (
    MAX_COMPLIMENTARY_TICKETS,
    MAX_NOTE,
    MAX_PLUS_ONES,
    Invitation,
)

CONFLICTS = ["sold-out", "allowance-used", "guests-closed", "sales-stopped"]
Guests = NamedDependency[GuestListUseCases]
TicketTypeId = Annotated[
    str, Meta(max_length=255), about("ID of the ticket type whose stock is used.", EXAMPLE_TYPE)
]
GuestName = Annotated[str, about("Name of the guest.", "Ada Lovelace")]


class GuestChange(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The editable fields of a guest list entry. Omitted fields are reset to their default."""

    name: GuestName
    plus_ones: Annotated[
        int, Meta(ge=0, le=MAX_PLUS_ONES), about("Number of people who come with the guest.", 1)
    ] = 0
    valid_until: Annotated[
        Annotated[datetime, DATE_TIME] | None,
        about("Cut-off time, after which the guests cannot enter.", "2031-06-01T23:00:00Z"),
    ] = None
    note: Annotated[
        Annotated[str, Meta(max_length=MAX_NOTE)] | None,
        about("Remark that lead devices show.", "Backstage access"),
    ] = None
    host: Annotated[
        Annotated[str, Meta(max_length=MAX_NAME)] | None,
        about("Name of the host whose allowance is used.", "DJ Mia"),
    ] = None


class GuestInput(GuestChange, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A new guest list entry."""

    ticket_type_id: TicketTypeId


class ComplimentaryInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Complimentary tickets for one recipient."""

    ticket_type_id: TicketTypeId
    name: GuestName
    email: Annotated[str, about("Email address. It needs no account.", "ada@example.com")]
    quantity: Annotated[
        int, Meta(ge=1, le=MAX_COMPLIMENTARY_TICKETS), about("Number of tickets.", 2)
    ] = 1
    language: Annotated[
        str, about(f"Language of the email and the tickets: {', '.join(LANGUAGES)}.", "en")
    ] = DEFAULT_LANGUAGE


class GuestView(View, frozen=True, kw_only=True):
    """A guest list entry, or the complimentary tickets of one recipient."""

    id: Annotated[str, about("ID of the order that holds the tickets.")]
    name: Annotated[str, about("Name of the guest. Empty after the retention period.")]
    ticket_type_id: Annotated[str, about("ID of the ticket type.")]
    type: Annotated[str, about("Name of the ticket type.")]
    quantity: Annotated[int, about("Number of valid tickets: the guest and any plus-ones.")]
    arrived: Annotated[int, about("Number of tickets checked in.")]
    ticket_ids: Annotated[list[str], about("IDs of the valid tickets.")]
    unused_ticket_ids: Annotated[list[str], about("IDs of the tickets not yet checked in.")]
    created_at: Annotated[Timestamp, about("Time at which the guest was added.")]
    valid_until: Annotated[Timestamp | None, about("Cut-off time, if there is one.")] = None
    email: Annotated[str | None, about("Recipient of complimentary tickets.")] = None
    note: Annotated[str | None, about("Remark that lead devices show.")] = None
    host: Annotated[str | None, about("Name of the host who invited the guest.")] = None


class GuestPage(CursorPage[GuestView], frozen=True, kw_only=True):
    """A page of guests, with the totals of all pages."""

    items: Annotated[list[GuestView], about("The guests on this page.")]
    total_items: Annotated[int, about("Number of matching items on all pages.")]
    total_quantity: Annotated[int, about("Number of valid tickets on all pages.")]
    total_arrived: Annotated[int, about("Number of tickets checked in on all pages.")]


class GuestListController(Controller):
    """The guest list of an event. Guests have no QR code and are checked in by name."""

    path = "/events/{event_id:str}/guests"
    tags = ("guests",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead(budget=DOOR_READS)
    @get(
        responses=documented(400, 401, 404, 503, codes={403: ["step-up-required"]}),
        summary="List the guest list",
        operation_id="listGuests",
        opt=team_permission(Permission.MANAGE_DOOR),
    )
    async def list_guests(
        self,
        event_id: FromPath[str],
        caller: Caller,
        guests: Guests,
        bulk_guard: NamedDependency[BulkGuard],
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> GuestPage:
        """Return the entries and their arrivals to the event's creator, newest first."""
        page = await _page(guests, caller, event_id, "guest-list", cursor_window(limit, cursor))
        await bulk_guard.count_rows(caller, len(page.items))
        return page

    @post(
        responses=documented(
            401,
            403,
            404,
            422,
            503,
            codes={400: ["unknown-host"], 409: CONFLICTS},
        ),
        summary="Add a guest",
        operation_id="addGuest",
        opt=team_permission(Permission.MANAGE_DOOR),
    )
    async def add(
        self,
        event_id: FromPath[str],
        data: JSONBody[GuestInput],
        caller: Caller,
        guests: Guests,
        key: IdempotencyKey = None,
    ) -> GuestView:
        """Take one ticket for the guest and one for each plus-one from the ticket type's stock.

        The sale period and the buyer limits do not apply. Guests can be added until the event ends.
        Requests with the same `Idempotency-Key` add only one entry.
        """
        invitation = Invitation(
            kind="guest-list",
            type_id=data.ticket_type_id,
            name=domain.guest_name(data.name),
            quantity=1 + data.plus_ones,
            valid_until=cut_off(data.valid_until),
            note=domain.optional_line("note", data.note, MAX_NOTE),
            host=domain.optional_line("host", data.host, MAX_NAME),
        )
        return _view(await guests.invite(caller, event_id, invitation, key))

    @put(
        "/{order_id:str}",
        responses=documented(
            401,
            403,
            404,
            503,
            codes={400: ["unknown-host"], 409: [*CONFLICTS, "guests-arrived", "host-fixed"]},
        ),
        summary="Update a guest",
        operation_id="updateGuest",
        opt=team_permission(Permission.MANAGE_DOOR),
    )
    async def update(
        self,
        event_id: FromPath[str],
        order_id: FromPath[str],
        data: JSONBody[GuestChange],
        caller: Caller,
        guests: Guests,
    ) -> GuestView:
        """Replace the name, the number of plus-ones, the cut-off time, the note and the host."""
        order = await guests.edit(
            caller,
            event_id,
            order_id,
            name=domain.guest_name(data.name),
            quantity=1 + data.plus_ones,
            valid_until=cut_off(data.valid_until),
            note=domain.optional_line("note", data.note, MAX_NOTE),
            host=domain.optional_line("host", data.host, MAX_NAME),
        )
        return _view(order)

    @delete(
        "/{order_id:str}",
        responses=documented(400, 401, 403, 404, 503),
        summary="Remove a guest",
        operation_id="removeGuest",
        opt=team_permission(Permission.MANAGE_DOOR),
    )
    async def remove(
        self, event_id: FromPath[str], order_id: FromPath[str], caller: Caller, guests: Guests
    ) -> None:
        """Return the unused tickets to the stock. Guests who have arrived stay on the list."""
        await guests.revoke(caller, event_id, order_id, "guest-list")


class ComplimentaryController(Controller):
    """Free tickets that the organizer sends by email."""

    path = "/events/{event_id:str}/complimentary-tickets"
    tags = ("guests",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead()
    @get(
        responses=documented(400, 401, 404, 503, codes={403: ["step-up-required"]}),
        summary="List complimentary tickets",
        operation_id="listComplimentaryTickets",
        opt=team_permission(Permission.EDIT_EVENTS),
    )
    async def list_recipients(
        self,
        event_id: FromPath[str],
        caller: Caller,
        guests: Guests,
        bulk_guard: NamedDependency[BulkGuard],
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> GuestPage:
        """Return the recipients and their arrivals to the event's creator, newest first."""
        page = await _page(guests, caller, event_id, "complimentary", cursor_window(limit, cursor))
        await bulk_guard.count_rows(caller, len(page.items))
        return page

    @post(
        responses=documented(
            400,
            401,
            404,
            422,
            503,
            codes={
                403: ["email-not-verified"],
                409: ["sold-out", "guests-closed", "sales-stopped", "recipient-barred"],
                429: ["daily-limit"],
            },
        ),
        summary="Send complimentary tickets",
        operation_id="sendComplimentaryTickets",
        opt=team_permission(Permission.EDIT_EVENTS),
    )
    async def send(
        self,
        event_id: FromPath[str],
        data: JSONBody[ComplimentaryInput],
        caller: Caller,
        guests: Guests,
        key: IdempotencyKey = None,
    ) -> GuestView:
        """Take tickets from the ticket type's stock, and email them as a PDF.

        In 24 hours, an organization can send 100 such emails, and at most three to one address.
        Requests with the same `Idempotency-Key` send only one email.
        """
        invitation = Invitation(
            kind="complimentary",
            type_id=data.ticket_type_id,
            name=domain.guest_name(data.name),
            quantity=data.quantity,
            email=email_address(data.email),
            language=valid_language(data.language),
        )
        return _view(await guests.invite(caller, event_id, invitation, key))

    @delete(
        "/{order_id:str}",
        responses=documented(400, 401, 403, 404, 503),
        summary="Revoke complimentary tickets",
        operation_id="revokeComplimentaryTickets",
        opt=team_permission(Permission.EDIT_EVENTS),
    )
    async def revoke(
        self, event_id: FromPath[str], order_id: FromPath[str], caller: Caller, guests: Guests
    ) -> None:
        """Return the unused tickets to the stock, and notify the recipient by email."""
        await guests.revoke(caller, event_id, order_id, "complimentary")


@get(GUEST_RECIPIENT_PATH.replace("}", ":str}"), include_in_schema=False, security=BEARER)
async def guest_recipient(
    request: AnyRequest, order_id: FromPath[str], caller: Caller, guests: Guests
) -> GuestRecipient | None:
    """Return the recipient of complimentary tickets, for the emails about them."""
    check_service(request, caller)
    return await guests.recipient(order_id)


async def _page(
    guests: GuestListUseCases, caller: Identity, event_id: str, kind: GuestKind, window: Window
) -> GuestPage:
    orders, totals = await guests.list_by_event(caller, event_id, kind, window)
    return GuestPage.of(
        page_from_total(orders, window, totals.orders),
        _view,
        total_items=totals.orders,
        total_quantity=totals.tickets,
        total_arrived=totals.arrived,
    )


def cut_off(valid_until: datetime | None) -> datetime | None:
    """Return a request's cut-off time in UTC, or raise `InvalidError`."""
    try:
        return valid_until and utc(valid_until)
    except ValueError as error:
        raise InvalidError(f"validUntil: {error}", field="validUntil") from error


def _view(order: Order) -> GuestView:
    first = order.tickets[0]
    tickets = domain.valid_tickets(order)
    return GuestView(
        id=order.id,
        name=first.attendee_name,
        ticket_type_id=first.type_id,
        type=first.type_name,
        quantity=len(tickets),
        arrived=sum(ticket.status == "USED" for ticket in tickets),
        ticket_ids=[ticket.id for ticket in tickets],
        unused_ticket_ids=[ticket.id for ticket in tickets if ticket.status == "ACTIVE"],
        created_at=instant_text(order.created_at),
        valid_until=instant_text(order.valid_until) if order.valid_until else None,
        email=(order.guest and order.guest.email) or None,
        note=domain.entry_of(order).note or None,
        host=domain.entry_of(order).host or None,
    )


ROUTES = (GuestListController, ComplimentaryController, guest_recipient)
PARAMETERS: Parameters = {}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    guests: GuestListUseCases
