"""Routes for buying without an account, and for the link to a guest buyer's order."""

from litestar import Controller, delete, get, post
from litestar.di import NamedDependency, Provide
from litestar.params import FromPath, FromQuery, JSONBody
from msgspec import to_builtins

from services.contracts import guest_buyers as contract
from services.contracts.branding import active_branding
from services.contracts.guest_buyers import CodeEmail, GuestBuyerContact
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
from services.kit.http.client_address import ClientAddress, provide_client_address
from services.kit.http.download_links import Download
from services.kit.http.expensive_reads import DEEP_PAGES
from services.kit.http.paging import cursor_window, page_from_lookahead
from services.kit.http.personal_data import check_service
from services.kit.identity.verifier import Identity, bearer_token
from services.kit.runtime.clock import instant_text
from services.ticketing.core.domain import holders
from services.ticketing.core.domain.events import User
from services.ticketing.core.domain.orders import GuestBuyer, Order, OrderDetails
from services.ticketing.core.http import schemas
from services.ticketing.core.http.parameters import Number
from services.ticketing.guest_checkout.application.buyers import GuestBuyerUseCases
from services.ticketing.guest_checkout.application.confirmations import GuestConfirmations
from services.ticketing.guest_checkout.application.contacts import GuestContacts
from services.ticketing.guest_checkout.application.links import GuestLinkUseCases
from services.ticketing.guest_checkout.application.personal_data import GuestBuyerData
from services.ticketing.guest_checkout.domain import ConfirmedAddress
from services.ticketing.guest_checkout.http import schemas as views

GuestBuyers = NamedDependency[GuestBuyerUseCases]
GuestLinks = NamedDependency[GuestLinkUseCases]
Confirmations = NamedDependency[GuestConfirmations]
Address = NamedDependency[ConfirmedAddress]
TOKEN_ERRORS = {401: ["invalid-guest-token"]}


async def provide_address(request: AnyRequest, guest_buyers: GuestBuyers) -> ConfirmedAddress:
    """Authenticate the guest token in the `Authorization` header."""
    return guest_buyers.authenticate(_token(request))


def _token(request: AnyRequest) -> str:
    return bearer_token(request.headers.get("authorization", ""))


class GuestCheckoutController(Controller):
    """Routes that confirm an email address and find its orders."""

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
        "/returns",
        status_code=200,
        responses=documented(400),
        summary="Exchange a return token for an order token",
        operation_id="exchangeReturnToken",
    )
    async def exchange_return_token(
        self, data: JSONBody[views.ReturnTokenInput], guest_buyers: GuestBuyers
    ) -> views.OrderTokenView:
        """Return the `orderToken` of the checkout, for 90 minutes after the order was placed.

        The payment page can send the buyer back to another browser, which has not stored it.
        """
        return views.OrderTokenView(guest_buyers.exchange_return_token(data.return_token))

    @DEEP_PAGES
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
        guest_links: GuestLinks,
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
        return views.GuestOrderLinkPage.of(
            page_from_lookahead(orders, window),
            view,
            link_tokens=[] if cursor else await guest_links.tokens(address.email),
        )

    @post(
        "/claims",
        status_code=200,
        security=BEARER,
        responses=documented(401, 403, 503),
        summary="Claim guest orders",
        operation_id="claimGuestOrders",
    )
    async def claim(
        self, caller: Caller, guest_buyers: GuestBuyers, guest_links: GuestLinks
    ) -> views.OrderClaimView:
        """Move up to 100 orders of the caller's verified email address to the caller's account.

        Up to 100 received tickets and waiting list entries move too.
        Their links stop working. Orders that are waiting for a payment are left for a later
        request. An account whose address is not verified claims nothing.
        """
        return views.OrderClaimView(
            await guest_buyers.claim(caller) + await guest_links.claim(caller)
        )


async def _read_link_generation(connection: AnyConnection, caller: Identity) -> str:
    """Return a value that changes when the caller's emailed link is revoked."""
    guest_links: GuestLinkUseCases = await dependency(connection, "guest_links")
    if link := await guest_links.own_link(caller):
        return str(link.generation)
    guest_buyers: GuestBuyerUseCases = await dependency(connection, "guest_buyers")
    order = await guest_buyers.own_order(caller)
    return str((order.guest_buyer or GuestBuyer()).link_generation)


class GuestDataController(Controller):
    """Routes for the personal data of a guest buyer. Accounts use the users service instead."""

    path = "/guest-checkout/personal-data"
    tags = ("guest checkout",)
    guards = (reject_unknown_parameters,)
    security = BEARER
    opt = OPEN_TO_GUESTS

    @Download(
        state=_read_link_generation,
        file_name=lambda: f"{active_branding().ascii_name.lower()}-export.json",
    )
    @get(
        "/",
        responses=documented(401, 403, 503),
        summary="Export a guest buyer's data",
        operation_id="exportGuestData",
    )
    async def export(
        self, caller: Caller, guest_buyers: GuestBuyers, guest_links: GuestLinks
    ) -> views.GuestDataView:
        """Return the personal data behind an order token, or behind the token of another link."""
        records = await guest_links.export(caller.as_user())
        if link := await guest_links.own_link(caller):
            records += [to_builtins(message) for message in link.messages]
            return views.GuestDataView(email=link.email, language=link.language, records=records)
        order = holders.as_seen_by_payer(await guest_buyers.own_order(caller))
        return views.GuestDataView(
            email=(order.guest_buyer or GuestBuyer()).email,
            language=order.checkout.language,
            promo_code=order.code.text if order.code else None,
            ref=order.ref,
            records=records,
            order=schemas.detailed_order_view(OrderDetails(order, User()), viewer_id=None),
        )

    @delete(
        "/",
        responses=documented(401, 403, 503),
        summary="Erase a guest buyer's data",
        operation_id="eraseGuestData",
    )
    async def erase(
        self,
        caller: Caller,
        guest_buyers: GuestBuyers,
        guest_links: GuestLinks,
        guest_buyer_data: NamedDependency[GuestBuyerData],
    ) -> None:
        """Erase the email address and the attendee names behind an order token or another link.

        The link stops working, and no more emails are sent. An unpaid order is cancelled, and
        unused free tickets go back on sale. Paid tickets that were downloaded stay valid.
        """
        if link := await guest_links.own_link(caller):
            await guest_links.erase(link.id)
        else:
            await guest_buyer_data.erase(await guest_buyers.own_order(caller))


@get(contract.CONTACT_PATH.replace("}", ":str}"), include_in_schema=False, security=BEARER)
async def guest_buyer_contact(
    request: AnyRequest,
    order_id: FromPath[str],
    caller: Caller,
    guest_contacts: NamedDependency[GuestContacts],
) -> GuestBuyerContact | None:
    """Return the recipient of the emails about a guest buyer's order or other link."""
    check_service(request, caller)
    return await guest_contacts.get(order_id)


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
