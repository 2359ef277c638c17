"""Routes for buying without an account, and for the link to a guest buyer's order."""

from litestar import Controller, Response, delete, get, post
from litestar.di import NamedDependency, Provide
from litestar.params import FromPath, FromQuery, JSONBody
from msgspec.structs import asdict

from services.contracts import guest_buyers as contract
from services.contracts.guest_buyers import CodeEmail, GuestBuyerContact
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    BEARER,
    AnyRequest,
    Caller,
    IdempotencyKey,
    reject_unknown_parameters,
)
from services.kit.http.client_address import ClientAddress, provide_client_address
from services.kit.http.paging import cursor_window, page_from_lookahead
from services.kit.http.personal_data import check_service
from services.kit.identity.verifier import bearer_token
from services.kit.runtime.clock import instant_text
from services.ticketing.accounting.application.reports import MoneyReports
from services.ticketing.checkout.http.purchases import (
    CHECKOUT_ERRORS,
    Prefer,
    Sessions,
    checkout_response,
)
from services.ticketing.checkout.http.schemas import GuestPurchaseInput
from services.ticketing.core.domain import holders
from services.ticketing.core.domain.events import User
from services.ticketing.core.domain.orders import GuestBuyer, Order, OrderDetails
from services.ticketing.core.http import schemas
from services.ticketing.core.http.documents import PDF, document
from services.ticketing.core.http.parameters import Number
from services.ticketing.guest_checkout.application.buyers import GuestBuyerUseCases, OrderAccess
from services.ticketing.guest_checkout.application.confirmations import GuestConfirmations
from services.ticketing.guest_checkout.application.personal_data import GuestBuyerData
from services.ticketing.guest_checkout.domain import ConfirmedAddress
from services.ticketing.guest_checkout.http import schemas as views
from services.ticketing.payments.http.routes import Payments
from services.ticketing.refunds.http import (
    Refunds,
    ReturnInput,
    ReturnQuoteView,
    TicketIds,
    return_quote_view,
)
from services.ticketing.tickets.application import TicketUseCases
from services.ticketing.tickets.http.routes import PKPASS, Tickets
from services.ticketing.tickets.http.ticketed_events import ticketed_event_view

GuestBuyers = NamedDependency[GuestBuyerUseCases]
Confirmations = NamedDependency[GuestConfirmations]
Address = NamedDependency[ConfirmedAddress]
Access = NamedDependency[OrderAccess]
TOKEN_ERRORS = {401: ["invalid-guest-token"]}
LINK_ERRORS = {404: ["order-claimed"]}


async def provide_address(request: AnyRequest, guest_buyers: GuestBuyers) -> ConfirmedAddress:
    """Authenticate the guest token in the `Authorization` header."""
    return guest_buyers.authenticate(_token(request))


async def provide_access(request: AnyRequest, guest_buyers: GuestBuyers) -> OrderAccess:
    """Open the order in the path with the order token in the `Authorization` header."""
    return await guest_buyers.open(request.path_params["order_id"], _token(request))


def _token(request: AnyRequest) -> str:
    return bearer_token(request.headers.get("authorization", ""))


class GuestCheckoutController(Controller):
    """Routes that confirm an email address and place orders for it."""

    path = "/guest-checkout"
    tags = ("guest checkout",)
    guards = (reject_unknown_parameters,)
    dependencies = {  # noqa: RUF012 - Litestar's declaration
        "address": Provide(provide_address),
        "client_address": Provide(provide_client_address, sync_to_thread=False),
    }

    @get(
        "/",
        summary="Check whether guest checkout is available",
        operation_id="getGuestCheckoutStatus",
    )
    async def status(self, guest_confirmations: Confirmations) -> views.GuestCheckoutStatusView:
        """Return whether tickets can be bought without an account."""
        return views.GuestCheckoutStatusView(guest_confirmations.is_available)

    @post(
        "/codes",
        status_code=202,
        responses=documented(
            400,
            404,
            503,
            codes={409: ["guest-checkout-unavailable", "sales-stopped"], 429: ["too-many-codes"]},
        ),
        summary="Request a confirmation code",
        operation_id="requestGuestCode",
    )
    async def request_code(
        self,
        data: JSONBody[views.GuestCodeInput],
        client_address: ClientAddress,
        guest_confirmations: Confirmations,
    ) -> views.GuestConfirmationView:
        """Email a six-digit code that is valid for 10 minutes and five attempts.

        The response does not depend on whether the address has an account or orders.
        """
        confirmation = await guest_confirmations.request_code(
            data.email, data.language, data.event_id, client_address
        )
        return views.GuestConfirmationView(
            confirmation_id=confirmation.id, expires_at=instant_text(confirmation.expires_at)
        )

    @post(
        "/tokens",
        status_code=200,
        responses=documented(503, codes={400: ["wrong-code", "code-expired"]}),
        summary="Exchange a code for a guest token",
        operation_id="createGuestToken",
    )
    async def confirm(
        self, data: JSONBody[views.GuestTokenInput], guest_confirmations: Confirmations
    ) -> views.GuestTokenView:
        """Return a token that is valid for one hour. The request can be retried for a minute."""
        token, address = await guest_confirmations.confirm(data.confirmation_id, data.code)
        return views.GuestTokenView(guest_token=token, expires_at=instant_text(address.expires_at))

    @post(
        "/sessions",
        responses=documented(400, 404, 422, 503, codes={**CHECKOUT_ERRORS, **TOKEN_ERRORS}),
        summary="Create a Checkout Session as a guest buyer",
        operation_id="createGuestCheckoutSession",
    )
    async def place(
        self,
        data: JSONBody[GuestPurchaseInput],
        address: Address,
        client_address: ClientAddress,
        guest_buyers: GuestBuyers,
        payment_sessions: Sessions,
        key: IdempotencyKey = None,
        prefer: Prefer = None,
    ) -> views.GuestCheckoutView:
        """Hold tickets like `createCheckoutSession`. Needs a guest token.

        Store `orderToken` before redirecting the buyer. Do not put it in `successUrl`, which the
        payment provider receives.
        """
        purchase = data.purchase_for(guest_buyers.buyer_id(address))
        order = await guest_buyers.place(address, purchase, key, client_address)
        checkout = asdict(await checkout_response(order, payment_sessions, prefer))
        return views.GuestCheckoutView(**checkout, order_token=guest_buyers.token(order))

    @get(
        "/orders",
        responses=documented(400, 503, codes=TOKEN_ERRORS),
        summary="List the orders of a guest buyer",
        operation_id="listGuestOrders",
    )
    async def list_orders(
        self,
        address: Address,
        guest_buyers: GuestBuyers,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> views.GuestOrderLinkPage:
        """Return the confirmed address's orders and their tokens. Needs a guest token."""

        def view(order: Order) -> views.GuestOrderLinkView:
            return views.GuestOrderLinkView(
                order_id=order.id,
                order_token=guest_buyers.token(order),
                order_number=order.number,
                status=order.status,
                created_at=instant_text(order.created_at),
                event_id=order.event_id,
                event_title=order.checkout.title,
            )

        window = cursor_window(limit, cursor)
        orders = await guest_buyers.list_orders(address, window)
        return views.GuestOrderLinkPage.of(page_from_lookahead(orders, window), view)

    @post(
        "/claims",
        status_code=200,
        security=BEARER,
        responses=documented(401, 403, 503),
        summary="Claim guest orders",
        operation_id="claimGuestOrders",
    )
    async def claim(self, caller: Caller, guest_buyers: GuestBuyers) -> views.OrderClaimView:
        """Move up to 100 orders of the caller's verified email address to the caller's account.

        Their links stop working. Orders that are waiting for a payment are left for a later
        request. An account whose address is not verified claims nothing.
        """
        return views.OrderClaimView(await guest_buyers.claim(caller))


class GuestBuyerOrderController(Controller):
    """Routes that take one order's token instead of a user's access token."""

    path = "/guest-orders/{order_id:str}"
    tags = ("guest checkout",)
    guards = (reject_unknown_parameters,)
    dependencies = {"access": Provide(provide_access)}  # noqa: RUF012 - Litestar's declaration

    @get(
        "/",
        responses=documented(503, codes=LINK_ERRORS),
        summary="Get a guest order",
        operation_id="getGuestOrder",
    )
    async def order(
        self, access: Access, guest_buyers: GuestBuyers, tickets: Tickets
    ) -> views.GuestOrderView:
        """Return the order, its ticket codes and its event. Needs the order token."""
        return await _view(access.order, guest_buyers, tickets)

    @get(
        "/pdf",
        media_type=PDF,
        responses=documented(429, 503, codes=LINK_ERRORS),
        summary="Download a guest order's tickets as PDF",
        operation_id="getGuestOrderPdf",
    )
    async def pdf(self, access: Access, tickets: Tickets) -> Response[bytes]:
        """Return a PDF with one page per ticket. Needs the order token."""
        content = await tickets.order_pdf(access.buyer, access.order.id)
        return document(content, f"order-{access.order.id}.pdf")

    @get(
        "/tickets/{ticket_id:str}/pkpass",
        media_type=PKPASS,
        responses=documented(409, 503, codes=LINK_ERRORS),
        summary="Download a guest buyer's Apple Wallet pass",
        operation_id="getGuestWalletPass",
    )
    async def wallet_pass(
        self, ticket_id: FromPath[str], access: Access, tickets: Tickets
    ) -> Response[bytes]:
        """Return an active ticket as a wallet pass, like `getWalletPass`. Needs the order token."""
        package = await tickets.ticket_pass(access.buyer, access.ticket_id(ticket_id))
        return document(package, f"{ticket_id.replace('_', '-')}.pkpass", PKPASS)

    @get(
        "/receipts/{receipt_id:str}/pdf",
        media_type=PDF,
        responses=documented(429, 503, codes=LINK_ERRORS),
        summary="Download a guest order's receipt or credit note",
        operation_id="getGuestReceiptPdf",
    )
    async def receipt_pdf(
        self,
        receipt_id: FromPath[str],
        access: Access,
        money_reports: NamedDependency[MoneyReports],
    ) -> Response[bytes]:
        """Return one of the documents in the order's `receipts`. Needs the order token."""
        receipt, pdf = await money_reports.receipt_pdf(access.buyer, access.receipt_id(receipt_id))
        return document(pdf, f"{receipt.kind}-{receipt.number}.pdf")

    @post(
        "/cancellation",
        status_code=204,
        responses=documented(503, codes=LINK_ERRORS),
        summary="Cancel an unpaid guest order",
        operation_id="cancelGuestOrder",
    )
    async def cancel(self, access: Access, payments: Payments) -> None:
        """Release the held tickets. A paid order stays paid. Needs the order token."""
        await payments.cancel_order(access.order)

    @get(
        "/return-quote",
        responses=documented(400, 503, codes={**LINK_ERRORS, 409: ["not-refundable"]}),
        summary="Get the refund for returning a guest buyer's tickets",
        operation_id="getGuestReturnQuote",
    )
    async def quote_return(
        self, access: Access, refunds: Refunds, ticket_ids: TicketIds = ""
    ) -> ReturnQuoteView:
        """Return what the buyer would get back now. Needs the order token."""
        chosen_ids = ticket_ids.split(",") if ticket_ids else None
        quote = await refunds.quote_return(access.buyer, access.order.id, chosen_ids)
        return return_quote_view(quote)

    @post(
        "/return",
        status_code=204,
        responses=documented(
            400, 403, 503, codes={**LINK_ERRORS, 409: ["not-refundable", "amount-changed"]}
        ),
        summary="Return a guest buyer's tickets for a refund",
        operation_id="returnGuestTickets",
    )
    async def return_tickets(
        self, data: JSONBody[ReturnInput], access: Access, refunds: Refunds
    ) -> None:
        """Put tickets back on sale, and refund the quoted amount. Needs the order token."""
        await refunds.return_tickets(
            access.buyer, access.order.id, data.ticket_ids, data.expected_amount
        )

    @post(
        "/tickets/{ticket_id:str}/return",
        status_code=204,
        responses=documented(403, 409, 503, codes=LINK_ERRORS),
        summary="Return a guest buyer's free ticket",
        operation_id="returnGuestFreeTicket",
    )
    async def return_free_ticket(
        self, ticket_id: FromPath[str], access: Access, refunds: Refunds
    ) -> None:
        """Put an unused zero-price ticket back on sale. Needs the order token."""
        await refunds.return_free_ticket(access.buyer, access.ticket_id(ticket_id))

    @post(
        "/refund/retry",
        status_code=204,
        responses=documented(403, 503, codes=LINK_ERRORS),
        summary="Retry a guest order's failed refund",
        operation_id="retryGuestRefund",
    )
    async def retry_refund(self, access: Access, refunds: Refunds) -> None:
        """Schedule a failed refund again. Needs the order token."""
        await refunds.retry(access.buyer, access.order.id)

    @get(
        "/personal-data",
        responses=documented(503, codes=LINK_ERRORS),
        summary="Export a guest buyer's data",
        operation_id="exportGuestData",
    )
    async def export(self, access: Access) -> views.GuestDataView:
        """Return the personal data that is stored with this order. Needs the order token."""
        order = holders.as_seen_by_payer(access.order)
        return views.GuestDataView(
            email=(order.guest_buyer or GuestBuyer()).email,
            language=order.checkout.language,
            promo_code=order.code.text if order.code else None,
            ref=order.ref,
            order=schemas.order_view(OrderDetails(order, User()), viewer_id=None),
        )

    @delete(
        "/personal-data",
        responses=documented(503, codes=LINK_ERRORS),
        summary="Erase a guest buyer's data",
        operation_id="eraseGuestData",
    )
    async def erase(
        self, access: Access, guest_buyer_data: NamedDependency[GuestBuyerData]
    ) -> None:
        """Erase the email address and the attendee names of this order. Needs the order token.

        The link stops working, and no more emails are sent. An unpaid order is cancelled, and
        unused free tickets go back on sale. Paid tickets that were downloaded stay valid.
        """
        await guest_buyer_data.erase(access.order)


async def _view(
    order: Order, guest_buyers: GuestBuyerUseCases, tickets: TicketUseCases
) -> views.GuestOrderView:
    # A restore to before a claim can leave a guest order with transferred tickets.
    items = [(order, ticket) for ticket in holders.tickets_of(order, order.user_id)]
    codes = await tickets.get_codes(items)
    event = await guest_buyers.event_of(order)
    return views.GuestOrderView(
        email=(order.guest_buyer or GuestBuyer()).email,
        order=schemas.order_view(OrderDetails(order, User()), order.user_id),
        tickets=[schemas.ticket_view(item, codes) for item in items],
        event=None if event is None else ticketed_event_view(order.event_id, event),
    )


@get(contract.CONTACT_PATH.replace("}", ":str}"), include_in_schema=False, security=BEARER)
async def guest_buyer_contact(
    request: AnyRequest, order_id: FromPath[str], caller: Caller, guest_buyers: GuestBuyers
) -> GuestBuyerContact | None:
    """Return the recipient of the emails about a guest buyer's order."""
    check_service(request, caller)
    return await guest_buyers.contact(order_id)


@get(contract.CODE_EMAIL_PATH.replace("}", ":str}"), include_in_schema=False, security=BEARER)
async def guest_code_email(
    request: AnyRequest,
    confirmation_id: FromPath[str],
    caller: Caller,
    guest_confirmations: Confirmations,
) -> CodeEmail | None:
    """Return a confirmation code and its recipient."""
    check_service(request, caller)
    return await guest_confirmations.code_email(confirmation_id)
