"""Routes that read a holder's tickets, as JSON, PDF or wallet pass."""

from functools import partial

from litestar import Controller, Response, get
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts.branding import active_branding
from services.contracts.orders import TICKETS_PDF_PATH
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    BEARER,
    OPEN_TO_GUESTS,
    AnyConnection,
    AnyRequest,
    Caller,
    dependency,
    reject_unknown_parameters,
)
from services.kit.http.download_links import Download
from services.kit.http.expensive_reads import DEEP_PAGES, ExpensiveRead
from services.kit.http.paging import page_from_total
from services.kit.http.personal_data import check_service
from services.kit.identity.verifier import Identity
from services.ticketing.core.http.documents import PDF, document
from services.ticketing.core.http.orders import Orders
from services.ticketing.core.http.parameters import (
    STATUSES,
    Choice,
    EventId,
    Number,
    choice,
    window,
)
from services.ticketing.core.http.schemas import IdPage, TicketView
from services.ticketing.tickets.application import EVENT_PDF_WINDOW, TicketUseCases
from services.ticketing.tickets.http.schemas import KeyList, KeyView, TicketPage, held_ticket_view

PKPASS = "application/vnd.apple.pkpass"
Tickets = NamedDependency[TicketUseCases]


async def _read_state(connection: AnyConnection, caller: Identity) -> str:
    tickets: TicketUseCases = await dependency(connection, "tickets")
    path = connection.path_params
    if "ticket_id" in path:
        return await tickets.digest([await tickets.get(caller, path["ticket_id"])])
    if "order_id" in path:
        order = await tickets.order(caller, path["order_id"])
        return await tickets.digest([(order, ticket) for ticket in order.tickets])
    held, _ = await tickets.list_by_user(
        caller, path["user_id"], path["event_id"], EVENT_PDF_WINDOW
    )
    return await tickets.digest(held)


TICKETS_PDF = Download(
    state=_read_state, file_name=lambda: f"{active_branding().ascii_name}-tickets.pdf"
)


class OrderTicketsController(Controller):
    """Routes for the tickets of an order."""

    path = "/orders/{order_id:str}"
    tags = ("orders",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @TICKETS_PDF
    @ExpensiveRead()
    @get(
        "/pdf",
        media_type=PDF,
        responses=documented(401, 403, 404, 429, 503),
        summary="Download an order's tickets as PDF",
        opt=OPEN_TO_GUESTS,
        operation_id="getOrderPdf",
        legacy=True,
    )
    async def pdf(
        self, order_id: FromPath[str], caller: Caller, tickets: Tickets
    ) -> Response[bytes]:
        """Return a PDF with one page for each ticket that the buyer has not transferred."""
        return document(await tickets.order_pdf(caller, order_id), f"order-{order_id}.pdf")


class TicketController(Controller):
    """Routes for a single ticket."""

    path = "/tickets/{ticket_id:str}"
    tags = ("tickets",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        "/",
        responses=documented(401, 403, 404, 503),
        summary="Get a ticket",
        opt=OPEN_TO_GUESTS,
        operation_id="getTicket",
        legacy=True,
    )
    async def ticket(
        self, ticket_id: FromPath[str], caller: Caller, tickets: Tickets
    ) -> TicketView:
        """Return a ticket. Only its holder can read it."""
        order_and_ticket = await tickets.get(caller, ticket_id)
        codes = await tickets.get_codes([order_and_ticket])
        return held_ticket_view(order_and_ticket, codes)

    @TICKETS_PDF
    @ExpensiveRead()
    @get(
        "/pdf",
        media_type=PDF,
        responses=documented(401, 403, 404, 429, 503),
        summary="Download a ticket as PDF",
        opt=OPEN_TO_GUESTS,
        operation_id="getTicketPdf",
        legacy=True,
    )
    async def pdf(
        self, ticket_id: FromPath[str], caller: Caller, tickets: Tickets
    ) -> Response[bytes]:
        """Return the ticket as a PDF with its QR code."""
        name = f"ticket-{ticket_id}.pdf"
        return document(await tickets.ticket_pdf(caller, ticket_id), name)

    @Download(state=_read_state, is_attachment=False)
    @ExpensiveRead()
    @get(
        "/pkpass",
        media_type=PKPASS,
        responses=documented(401, 403, 404, 409, 503),
        summary="Download an Apple Wallet pass",
        opt=OPEN_TO_GUESTS,
        operation_id="getWalletPass",
    )
    async def wallet_pass(
        self, ticket_id: FromPath[str], caller: Caller, tickets: Tickets
    ) -> Response[bytes]:
        """Return a ticket that can be scanned as a wallet pass, or 404 without Apple Wallet."""
        package = await tickets.ticket_pass(caller, ticket_id)
        return document(package, f"{ticket_id.replace('_', '-')}.pkpass", PKPASS)


@get(
    "/ticket-keys",
    tags=["tickets"],
    summary="List ticket verification keys",
    operation_id="listTicketKeys",
)
async def ticket_keys(tickets: Tickets) -> KeyList:
    """Return the public keys for verifying tickets offline. A key is added every 90 days.

    Each ticket code contains a key's `kid` and an Ed25519 signature. See docs/ticket-codes.md.
    """
    keys = tickets.keys.public_keys()
    return KeyList([KeyView(kid, x, "OKP", "Ed25519") for kid, x in keys.items()])


class UserController(Controller):
    """Routes for the tickets of one user."""

    path = "/users/{user_id:str}"
    tags = ("tickets",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @DEEP_PAGES
    @get(
        "/tickets",
        responses=documented(400, 401, 403, 503),
        summary="List a user's tickets",
        opt=OPEN_TO_GUESTS,
        operation_id="listUserTickets",
        legacy=True,
    )
    async def tickets(
        self,
        user_id: FromPath[str],
        caller: Caller,
        tickets: Tickets,
        orders: Orders,
        event_id: EventId = None,
        limit: Number = None,
        offset: Number = None,
    ) -> TicketPage:
        """Return the tickets that the caller holds, newest order first."""
        page_window = window(limit, offset)
        items, total = await tickets.list_by_user(caller, user_id, event_id, page_window)
        to_view = partial(
            held_ticket_view,
            codes=await tickets.get_codes(items),
            without_refund=await orders.without_refund([order for order, _ in items]),
        )
        return TicketPage.of(page_from_total(items, page_window, total), to_view, total_items=total)

    @DEEP_PAGES
    @get(
        "/events",
        responses=documented(400, 401, 403, 503),
        summary="List a user's booked events",
        operation_id="listUserEvents",
        legacy=True,
    )
    async def events(
        self,
        user_id: FromPath[str],
        caller: Caller,
        tickets: Tickets,
        status: Choice = None,
        order: Choice = None,
        limit: Number = None,
        offset: Number = None,
    ) -> IdPage:
        """Return the IDs of the events that the caller has tickets for, sorted by event date."""
        page_window = window(limit, offset)
        event_status = choice("status", status, STATUSES)
        latest_first = choice("order", order, ("asc", "desc")) == "desc"
        event_ids, total = await tickets.event_ids(
            caller, user_id, event_status, page_window, latest_first=latest_first
        )
        return IdPage.of(page_from_total(event_ids, page_window, total), str, total_items=total)

    @TICKETS_PDF
    @ExpensiveRead()
    @get(
        "/events/{event_id:str}/pdf",
        media_type=PDF,
        responses=documented(401, 403, 404, 409, 429, 503),
        summary="Download a user's tickets for an event as PDF",
        opt=OPEN_TO_GUESTS,
        operation_id="getUserEventTicketsPdf",
        legacy=True,
    )
    async def pdf(
        self, user_id: FromPath[str], event_id: FromPath[str], caller: Caller, tickets: Tickets
    ) -> Response[bytes]:
        """Return the caller's tickets that can still be scanned, with one page per ticket."""
        content = await tickets.event_pdf(caller, user_id, event_id)
        return document(content, f"tickets-{user_id}-{event_id}.pdf")


@get(
    TICKETS_PDF_PATH.replace("}", ":str}"),
    media_type="application/pdf",
    include_in_schema=False,
    security=BEARER,
)
async def confirmation_pdf(
    request: AnyRequest,
    order_id: FromPath[str],
    caller: Caller,
    tickets: NamedDependency[TicketUseCases],
) -> bytes:
    """Return the valid tickets of an order, for the confirmation email."""
    check_service(request, caller)
    return await tickets.confirmation_pdf(order_id)
