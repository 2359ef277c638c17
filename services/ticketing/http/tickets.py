"""Buying tickets, having them, and being let in with them."""

from functools import partial

from litestar import Controller, Response, delete, get, head, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody
from litestar.response import Redirect

from services.contracts.errors import InvalidError, RefusedError
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    BEARER,
    DEFERS_SESSION_CHECK,
    REVEALS_CREDENTIAL,
    AnyRequest,
    Caller,
    IdempotencyKey,
    check_names,
    check_session,
)
from services.kit.http.paging import counted
from services.kit.runtime import logs
from services.ticketing.application.checkout import CheckoutUseCases
from services.ticketing.application.refunds import RefundUseCases
from services.ticketing.application.tickets import TicketUseCases
from services.ticketing.http import schemas
from services.ticketing.http.addresses import ReturnAddress
from services.ticketing.http.orders import Orders
from services.ticketing.http.pacing import paced
from services.ticketing.http.parameters import (
    STATUSES,
    Choice,
    EventId,
    Number,
    RedirectTo,
    Token,
    choice,
    window,
)
from services.ticketing.http.schemas import (
    AdmissionInput,
    AdmissionView,
    CheckoutView,
    IdPage,
    KeyList,
    KeyView,
    OrderView,
    PurchaseInput,
    Received,
    RefundInput,
    TicketPage,
    TicketView,
)

PDF = "application/pdf"
PKPASS = "application/vnd.apple.pkpass"
SIGNATURE = "stripe-signature"
Checkouts = NamedDependency[CheckoutUseCases]
Tickets = NamedDependency[TicketUseCases]
Refunds = NamedDependency[RefundUseCases]

log = logs.get(__name__)


class CheckoutController(Controller):
    """Buying."""

    path = "/checkout-sessions"
    tags = ("checkout",)

    @post(
        "/",
        guards=[check_names],
        middleware=[paced],
        opt=DEFERS_SESSION_CHECK,
        security=BEARER,
        responses=documented(400, 401, 403, 404, 409, 422, 429, 503),
        summary="Buy tickets",
    )
    async def place(
        self,
        request: AnyRequest,
        data: JSONBody[PurchaseInput],
        caller: Caller,
        checkouts: Checkouts,
        key: IdempotencyKey = None,
    ) -> CheckoutView:
        """Hold tickets for half an hour and return where they are paid.

        With an `Idempotency-Key` the same purchase is made once, however often it is sent.
        """
        check = partial(check_session, request)
        order = await checkouts.place(caller, data.purchase(), key, check_session=check)
        return schemas.checkout(order)

    @get("/{session_id:str}/cancel", status_code=302, summary="Give a purchase up")
    async def cancel(
        self,
        session_id: FromPath[str],
        checkouts: Checkouts,
        back: NamedDependency[ReturnAddress],
        redirect_to: RedirectTo = "",
        token: Token = "",
    ) -> Redirect:
        """Release the tickets of who comes from the payment page by its own link, and lead back."""
        try:
            await checkouts.cancel(token)
        except RefusedError as error:
            log.warning("a purchase ends by itself later", session=session_id, error=str(error))
        return Redirect(back.checked(redirect_to), status_code=302)

    @head("/{session_id:str}/cancel", status_code=302, include_in_schema=False)
    async def look(
        self, back: NamedDependency[ReturnAddress], redirect_to: RedirectTo = ""
    ) -> Response[None]:
        """Tell programs that preview a link where it leads; nothing is given up by that."""
        return Response(None, headers={"Location": back.checked(redirect_to)})


@post(
    "/webhooks/stripe",
    status_code=200,
    tags=["checkout"],
    responses=documented(400, 503),
    summary="What the payment provider tells",
)
async def payment_webhook(request: AnyRequest, checkouts: Checkouts) -> Received:
    """Store signed news of payments; it has its effect soon after."""
    signature = request.headers.get(SIGNATURE)
    if not signature:
        raise InvalidError(f"{SIGNATURE}: is required", field=SIGNATURE)
    return Received(await checkouts.receive_webhook(await request.body(), signature))


class OrderController(Controller):
    """What was bought together."""

    path = "/orders/{order_id:str}"
    tags = ("orders",)
    guards = (check_names,)
    security = BEARER
    opt = REVEALS_CREDENTIAL

    @get("/", responses=documented(401, 403, 404, 503), summary="An order")
    async def order(self, order_id: FromPath[str], caller: Caller, orders: Orders) -> OrderView:
        """Return an order to its buyer or to the event's creator."""
        return schemas.order(await orders.get(caller, order_id), caller.user_id)

    @get("/pdf", media_type=PDF, responses=documented(401, 403, 404, 429, 503), summary="As PDF")
    async def pdf(
        self, order_id: FromPath[str], caller: Caller, tickets: Tickets
    ) -> Response[bytes]:
        """Return all its tickets, a page each."""
        return _document(await tickets.order_pdf(caller, order_id), f"order-{order_id}.pdf")

    @post(
        "/cancellation",
        status_code=200,
        responses=documented(401, 403, 404, 503),
        summary="Release the hold of an unpaid order",
    )
    async def cancel(
        self, order_id: FromPath[str], caller: Caller, orders: Orders, checkouts: Checkouts
    ) -> OrderView:
        """Cancel an unpaid order, as its buyer or the event's creator. A paid order stays paid."""
        await checkouts.give_up((await orders.get(caller, order_id)).order)
        return schemas.order(await orders.get(caller, order_id), caller.user_id)

    @post(
        "/refund",
        status_code=200,
        responses=documented(400, 401, 403, 404, 409, 503),
        summary="Pay tickets back",
    )
    async def refund(
        self,
        order_id: FromPath[str],
        caller: Caller,
        refunds: Refunds,
        orders: Orders,
        data: JSONBody[RefundInput | None] = None,
    ) -> OrderView:
        """Take tickets back, as who created the event; the money follows by itself."""
        await refunds.refund(caller, order_id, (data or RefundInput()).ticket_ids)
        return schemas.order(await orders.get(caller, order_id), caller.user_id)

    @post(
        "/refund/retry",
        status_code=200,
        responses=documented(401, 403, 404, 503),
        summary="Retry a failed refund",
        operation_id="retryRefund",
    )
    async def retry_refund(
        self, order_id: FromPath[str], caller: Caller, refunds: Refunds, orders: Orders
    ) -> OrderView:
        """Refund the `owed` amount again, as the buyer or the event's creator."""
        await refunds.retry(caller, order_id)
        return schemas.order(await orders.get(caller, order_id), caller.user_id)


class TicketController(Controller):
    """Single tickets."""

    path = "/tickets/{ticket_id:str}"
    tags = ("tickets",)
    guards = (check_names,)
    security = BEARER
    opt = REVEALS_CREDENTIAL

    @get("/", responses=documented(401, 403, 404, 503), summary="A ticket")
    async def ticket(
        self, ticket_id: FromPath[str], caller: Caller, tickets: Tickets
    ) -> TicketView:
        """Return it to who bought it."""
        found = await tickets.get(caller, ticket_id)
        return schemas.ticket(found, await tickets.codes([found]))

    @get("/pdf", media_type=PDF, responses=documented(401, 403, 404, 429, 503), summary="As PDF")
    async def pdf(
        self, ticket_id: FromPath[str], caller: Caller, tickets: Tickets
    ) -> Response[bytes]:
        """Return it with its code."""
        name = f"ticket-{ticket_id}.pdf"
        return _document(await tickets.ticket_pdf(caller, ticket_id), name)

    @get(
        "/pkpass",
        media_type=PKPASS,
        responses=documented(401, 403, 404, 409, 503),
        summary="As pass for Apple Wallet",
    )
    async def wallet_pass(
        self, ticket_id: FromPath[str], caller: Caller, tickets: Tickets
    ) -> Response[bytes]:
        """Return a good ticket, signed; 404 where the product has no certificate for it."""
        package = await tickets.ticket_pass(caller, ticket_id)
        return _document(package, f"{ticket_id.replace('_', '-')}.pkpass", PKPASS)

    @put("/verify", responses=documented(401, 403, 503), summary="Let somebody in")
    async def verify(
        self, ticket_id: FromPath[str], caller: Caller, tickets: Tickets, s: Choice = None
    ) -> bool:
        """Tell whether somebody is let in with it now: once, by those who make the event."""
        # Its clients cannot name the night, and would show a refusal as a ticket that is used.
        return (await tickets.admit(caller, ticket_id, s, is_legacy=True)).refusal is None

    @post(
        "/admission",
        status_code=200,
        responses=documented(400, 401, 403, 404, 503),
        summary="Let somebody in, or learn why not",
    )
    async def admit(
        self,
        ticket_id: FromPath[str],
        caller: Caller,
        tickets: Tickets,
        data: JSONBody[AdmissionInput | None] = None,
        key: IdempotencyKey = None,
    ) -> AdmissionView:
        """Do what `verify` does, and tell whose ticket it is, why not, and since when.

        A check whose answer was lost is repeated with its `Idempotency-Key`, and admits again.
        A ticket of a night that has ended is refused as `other-event`, unless `eventId` names it.
        More than 12 hours before the start, a ticket is rejected as `too-early`.
        """
        shown = data or AdmissionInput()
        found = await tickets.admit(caller, ticket_id, shown.signature, shown.event_id, key=key)
        return schemas.admission(found)

    @delete(
        "/admission",
        responses=documented(401, 403, 409, 503),
        summary="Undo a check-in",
        operation_id="undoCheckIn",
    )
    async def undo_check_in(
        self, ticket_id: FromPath[str], caller: Caller, tickets: Tickets
    ) -> None:
        """Make a ticket usable again, as the event's creator or a collaborator."""
        await tickets.undo_check_in(caller, ticket_id)

    @post(
        "/return",
        status_code=204,
        responses=documented(401, 403, 404, 409, 503),
        summary="Return a free ticket",
        operation_id="returnFreeTicket",
    )
    async def return_ticket(
        self, ticket_id: FromPath[str], caller: Caller, refunds: Refunds
    ) -> None:
        """Cancel the caller's unused free ticket, so that another user can take it."""
        await refunds.return_free_ticket(caller, ticket_id)


@get("/ticket-keys", tags=["tickets"], summary="Keys that tickets are signed with")
async def ticket_keys(tickets: Tickets) -> KeyList:
    """Return the public keys, for doors without a network; every 90 days there is one more.

    The `s` of a ticket's code is a `kid`, a dot, and the signature of the ticket's id as base64url.
    """
    keys = tickets.keys.public_keys()
    return KeyList([KeyView(kid, x, "OKP", "Ed25519") for kid, x in keys.items()])


class UserController(Controller):
    """What somebody has."""

    path = "/users/{user_id:str}"
    tags = ("tickets",)
    guards = (check_names,)
    security = BEARER
    opt = REVEALS_CREDENTIAL

    @get("/tickets", responses=documented(400, 401, 403, 503), summary="Tickets of a user")
    async def tickets(
        self,
        user_id: FromPath[str],
        caller: Caller,
        tickets: Tickets,
        event_id: EventId = None,
        limit: Number = None,
        offset: Number = None,
    ) -> TicketPage:
        """Return them, the last bought first."""
        asked = window(limit, offset)
        found, total = await tickets.page(caller, user_id, event_id, asked)
        shown = partial(schemas.ticket, codes=await tickets.codes(found))
        return TicketPage.of(counted(found, asked, total), shown, total_items=total)

    @get("/events", responses=documented(400, 401, 403, 503), summary="Nights of a user")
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
        """Return ids of the events that they have tickets of, by date."""
        asked = window(limit, offset)
        wanted = choice("status", status, STATUSES)
        newest = choice("order", order, ("asc", "desc")) == "desc"
        found, total = await tickets.event_ids(caller, user_id, wanted, asked, newest=newest)
        return IdPage.of(counted(found, asked, total), str, total_items=total)

    @get(
        "/events/{event_id:str}/pdf",
        media_type=PDF,
        responses=documented(401, 403, 404, 409, 429, 503),
        summary="Tickets of an event as PDF",
    )
    async def pdf(
        self, user_id: FromPath[str], event_id: FromPath[str], caller: Caller, tickets: Tickets
    ) -> Response[bytes]:
        """Return all that are good, a page each."""
        content = await tickets.event_pdf(caller, user_id, event_id)
        return _document(content, f"tickets-{user_id}-{event_id}.pdf")


def _document(content: bytes, name: str, media_type: str = PDF) -> Response[bytes]:
    headers = {"Content-Disposition": f'inline; filename="{name}"'}
    return Response(content, media_type=media_type, headers=headers)
