"""Turns the tokens of guest buyers into identities, which the ordinary routes accept (ADR 101)."""

from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.errors import ForbiddenError, UnauthenticatedError
from services.contracts.guest_buyers import is_order, recipient_id
from services.contracts.messages import DELETED_USER_ID
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.ticketing.core.application.ports import Orders
from services.ticketing.core.domain.orders import GuestBuyer, Order
from services.ticketing.core.storage.guest_links import MongoGuestLinks
from services.ticketing.guest_checkout import domain
from services.ticketing.guest_checkout.application.addresses import GuestAddresses
from services.ticketing.guest_checkout.application.secrets import GuestSecrets

# The `Identity.client` of a checkout token, which only the browser that placed the order has.
CHECKOUT_CLIENT = "guest-checkout"


@dataclass(frozen=True, kw_only=True)
class GuestAuthenticator:
    """Authenticates the callers of routes with `OPEN_TO_GUESTS` who have no account.

    A guest token proves an email address, and its user ID owns nothing. An order token proves no
    address, and its user ID is the `buyer_id` of exactly one order. The token of a `GuestLink` is
    the same for one received ticket or one place on a waiting list.
    """

    orders: Orders
    guest_links: MongoGuestLinks
    addresses: GuestAddresses
    secrets: GuestSecrets
    clock: Clock = utc_now

    async def authenticate(self, token: str, *, is_read: bool) -> Identity | None:
        """Return the identity of a guest token or an order token, or None for any other token.

        Raises:
            UnauthenticatedError: the token has expired or was revoked (``invalid-guest-token``), or
                an account has claimed the order (``order-claimed``).
            ForbiddenError: the link is locked, and the request is not a read (``link-locked``).
        """
        if link := self.secrets.link(token):
            if not is_order(link[0]):
                return await self._open_guest_link(*link)
            return await self._open_link(*link, is_read=is_read)
        if checkout := self.secrets.checkout(token):
            return await self._open_checkout(*checkout)
        if not self.secrets.is_guest_token(token):
            return None
        email = self.secrets.confirmed_address(token, self.clock()).email
        return guest_identity(recipient_id("address"), email)

    async def _open_guest_link(self, link_id: str, generation: int) -> Identity:
        link = await self.guest_links.get(link_id)
        if link is not None and not link.email:
            raise UnauthenticatedError("the link now belongs to an account", code="order-claimed")
        if link is None or link.generation != generation:
            raise _revoked_error()
        # The link to a waiting list entry must be enough to buy its offer before it expires.
        return guest_identity(link.user_id, link.email if link_id.startswith("entry_") else "")

    async def _open_link(self, order_id: str, generation: int, *, is_read: bool) -> Identity:
        order, buyer = await self._get_order(order_id)
        if buyer.link_generation != generation:
            raise _revoked_error()
        is_locked = domain.is_link_locked(buyer, self.clock())
        if is_locked and not is_read:
            message = "Authorization: for one hour, only the buyer's browser can change the order"
            raise ForbiddenError(message, code="link-locked")
        if buyer.is_unconfirmed and not is_locked:
            await self.addresses.confirm(order_id, generation)
        return guest_identity(order.buyer_id)

    async def _open_checkout(self, order_id: str, generation: int) -> Identity:
        order, buyer = await self._get_order(order_id)
        # A reissue must not revoke this token while its replacement may go to a stranger.
        if buyer.checkout_generation != generation and not buyer.is_unconfirmed:
            raise _revoked_error()
        return replace(guest_identity(order.buyer_id), client=CHECKOUT_CLIENT)

    async def _get_order(self, order_id: str) -> tuple[Order, GuestBuyer]:
        order = await self.orders.get(order_id)
        if order is None or order.user_id == DELETED_USER_ID:
            raise _revoked_error()
        if order.guest_buyer is None:
            raise UnauthenticatedError("the order now belongs to an account", code="order-claimed")
        return order, order.guest_buyer


def guest_identity(user_id: str, confirmed_email: str = "") -> Identity:
    """Return the identity of a caller without an account, roles or login session."""
    return Identity(
        subject=user_id,
        user_id=user_id,
        roles=frozenset(),
        client="",
        expires_at=0.0,
        has_verified_email=bool(confirmed_email),
        email=confirmed_email,
    )


def _revoked_error() -> UnauthenticatedError:
    return UnauthenticatedError("Authorization: the link was revoked", code="invalid-guest-token")
