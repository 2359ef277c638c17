"""Routes for the address that a guest buyer has typed in the checkout."""

from litestar import Controller, get, post, put
from litestar.di import NamedDependency
from litestar.params import JSONBody

from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, OPEN_TO_GUESTS, Caller, reject_unknown_parameters
from services.ticketing.guest_checkout.application.addresses import GuestAddresses
from services.ticketing.guest_checkout.application.authenticator import CHECKOUT_CLIENT
from services.ticketing.guest_checkout.http.routes import GuestBuyers
from services.ticketing.guest_checkout.http.schemas import GuestAddressInput, GuestAddressView

Addresses = NamedDependency[GuestAddresses]


class GuestAddressController(Controller):
    """Routes that take the token of one order."""

    path = "/guest-checkout/address"
    tags = ("guest checkout",)
    guards = (reject_unknown_parameters,)
    security = BEARER
    opt = OPEN_TO_GUESTS

    @get(
        "/",
        responses=documented(401, 403, 503),
        summary="Get the state of a guest buyer's address",
        operation_id="getGuestAddress",
    )
    async def state(
        self, caller: Caller, guest_buyers: GuestBuyers, guest_addresses: Addresses
    ) -> GuestAddressView:
        """Return whether the address is confirmed or can be corrected. Needs an order token."""
        order = await guest_buyers.own_order(caller)
        has_placed_order = caller.client == CHECKOUT_CLIENT
        return GuestAddressView(
            is_confirmed=not (order.guest_buyer and order.guest_buyer.is_unconfirmed),
            is_correctable=has_placed_order and guest_addresses.is_correctable(order),
            is_link_locked=not has_placed_order and guest_addresses.is_link_locked(order),
        )

    @put(
        "/",
        status_code=204,
        responses=documented(400, 401, 403, 503, codes={409: ["not-correctable"]}),
        summary="Correct a guest buyer's address",
        operation_id="correctGuestAddress",
    )
    async def correct(
        self,
        data: JSONBody[GuestAddressInput],
        caller: Caller,
        guest_buyers: GuestBuyers,
        guest_addresses: Addresses,
    ) -> None:
        """Replace the address, the emailed link and the ticket codes, and send the tickets again.

        Needs the `orderToken` of the checkout, which stays valid. The address of a paid order can
        be corrected three times within 24 hours, unless it is both confirmed and approved.
        """
        order = await guest_buyers.placed_order(caller)
        await guest_addresses.correct(order.id, data.email)

    @post(
        "/approval",
        status_code=204,
        responses=documented(401, 403, 503),
        summary="Approve a guest buyer's address",
        operation_id="approveGuestAddress",
    )
    async def approve(
        self, caller: Caller, guest_buyers: GuestBuyers, guest_addresses: Addresses
    ) -> None:
        """Unlock the emailed link, and let the account with this address claim the order.

        Needs the `orderToken` of the checkout.
        """
        await guest_addresses.approve((await guest_buyers.placed_order(caller)).id)
