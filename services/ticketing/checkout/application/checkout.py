"""Checkout: turns a purchase into an order. See "Follow a purchase" in the service README."""

import uuid
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from msgspec.structs import replace

from services.contracts import idempotency
from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    KeyReusedError,
    NotFoundError,
    TooManyRequestsError,
)
from services.contracts.guest_buyers import is_guest_buyer, recipient_id
from services.kit.identity.verifier import Identity
from services.kit.runtime.bulkhead import Bulkhead
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.ticketing.checkout.application.ports import BuyerSecrets, OptIns
from services.ticketing.checkout.application.reservations import Reservations
from services.ticketing.checkout.domain import Item, Purchase, is_open_cart
from services.ticketing.core.application.ports import LoginCheck, Orders, TicketTypes
from services.ticketing.core.domain.orders import GuestBuyer, Order, purchase_ended_error
from services.ticketing.core.domain.stock import sold_out_error
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.payments.application.ports import ReturnUrls
from services.ticketing.payments.application.sessions import PaymentSessions
from services.ticketing.payments.storage.lost_orders import MongoLostOrders

# Queued buyers read the stock later, so most of them see "sold out" without starting a transaction.
MAX_CONCURRENT_CHECKOUTS = 32
# A reservation is attempted again if a ticket type changed between the read and the write.
MAX_ATTEMPTS = 3
_ORDER_ID_NAMESPACE = uuid.UUID("3f0a7c52-98f1-5d0e-a3c1-6f2f4d6a5b10")
LIMITED_CARTS = Counter(
    "eventonight_limited_carts_total",
    "Carts that were rejected, so that the buyer needs an account or a confirmation code.",
)


@dataclass(frozen=True, kw_only=True)
class CheckoutUseCases:
    """Places orders, and returns the existing order when a purchase is repeated.

    Args:
        allows_guests: whether the installation can email tickets to guest buyers.
    """

    ticket_types: TicketTypes
    orders: Orders
    lost_orders: MongoLostOrders
    reservations: Reservations
    payment_sessions: PaymentSessions
    return_urls: ReturnUrls
    require_verified_email: bool
    allows_guests: bool
    secrets: BuyerSecrets
    opt_ins: OptIns
    clock: Clock = utc_now
    _bulkhead: Bulkhead = field(
        default_factory=lambda: Bulkhead("purchases", MAX_CONCURRENT_CHECKOUTS)
    )

    async def create_cart(
        self, type_ids: Sequence[str], code: str | None, ip_address: str
    ) -> Order:
        """Hold one ticket for each type ID, before the buyer is known. See `place` for the errors.

        Raises:
            ForbiddenError: only a known buyer can hold the tickets (``confirmation-required``).
        """
        purchase = Purchase(
            user_id=recipient_id(str(uuid.uuid4())),
            items=[Item(type_id, "") for type_id in type_ids],
            success_url="",
            cancel_url="",
            code=code,
            guest_buyer=GuestBuyer(is_unconfirmed=True),
            ip_address=ip_address,
            mailbox_id=self.secrets.network_id(ip_address),
            is_cart=True,
        )
        try:
            cart, _ = await self._get_or_create_order(purchase.validated(), None, _has_no_login)
        except ForbiddenError:
            LIMITED_CARTS.inc()
            raise
        return cart

    def order_token(self, order: Order) -> str | None:
        """Return the token for the browser that placed an order. An account needs none."""
        buyer = order.guest_buyer
        return self.secrets.checkout_token(order.id, buyer.checkout_generation) if buyer else None

    async def place(
        self,
        caller: Identity,
        purchase: Purchase,
        key: str | None = None,
        *,
        check_login: LoginCheck,
        opt_in_tokens: Sequence[str] = (),
    ) -> Order:
        """Reserve tickets and, unless they cost nothing, create a Checkout Session to pay for them.

        If the provider's rate limit is reached, the returned order still `awaits_session`.

        Args:
            caller: an account, a guest buyer with a confirmed address, or the holder of a cart.
            purchase: the requested tickets.
            key: the idempotency key. The same key always returns the same order. Without a key, a
                purchase that conflicts with an identical unpaid order returns that order. A cart
                needs no key, because it becomes exactly one order.
            check_login: called before tickets are reserved or an order is returned. The check can
                call Keycloak, so sold-out responses skip it.
            opt_in_tokens: the consent checkboxes that the buyer has ticked.

        Raises:
            UnauthenticatedError: the buyer has been signed out.
            ForbiddenError: the purchase is for another user, the email address is not verified, or
                the buyer is barred.
            InvalidError: a field is invalid, or the event is not on sale.
            NotFoundError: no such event, ticket type or user.
            ConflictError: the tickets are unavailable, the promo code is invalid, or the purchase
                exceeds a buyer limit.
            KeyReusedError: the key was used for another purchase.
            TooManyRequestsError: the database is overloaded, or the buyer is in a cool-down or has
                entered too many invalid codes.
            UnavailableError: the payment provider is unavailable.
        """
        caller.check_self(purchase.user_id)
        is_guest = is_guest_buyer(purchase.user_id)
        consent_requests = self.opt_ins.verify(opt_in_tokens)
        if consent_requests and not (is_guest or caller.verified_email):
            raise InvalidError("optIns: verify your email address first", field="optIns")
        if is_guest:
            purchase = self._for_guest(caller, purchase.validated())
            check_login = _has_no_login
        else:
            purchase = self._for_account(caller, purchase)
        if is_guest and key is not None:
            # Similar addresses share a user ID, but must not get each other's orders.
            key = idempotency.digest(self.secrets.digest("address", caller.email), key)
        purchase = replace(purchase, success_url=self.return_urls.sanitize(purchase.success_url))

        if purchase.cart_token is None:
            order, is_new = await self._get_or_create_order(purchase, key, check_login)
        else:
            order, is_new = await self._check_out(purchase.cart_token, purchase, check_login)
        if is_guest and order.guest_buyer is None:  # An account has claimed the order since.
            raise purchase_ended_error()
        if order.status == "CANCELLED":
            raise purchase_ended_error()
        # The buyer of an unpaid order can return to the checkout and untick a box.
        if (is_new and consent_requests) or (not is_new and order.status == "PENDING"):
            await self.opt_ins.record(order, caller.verified_email or "", consent_requests)
        if order.status == "COMPLETED":
            return order
        if not is_new:
            await self.reservations.check_measures(order.event_id, order.user_id)
        has_key = key is not None or purchase.cart_token is not None
        return await self.payment_sessions.open(order, caller.email, has_key=has_key, is_new=is_new)

    def _for_account(self, caller: Identity, purchase: Purchase) -> Purchase:
        if self.require_verified_email:
            caller.check_verified_email()
        if purchase.email is not None:
            raise InvalidError("email: only for buyers without an account", field="email")
        email = caller.verified_email
        mailbox_id = self.secrets.mailbox_id(email) if email else None
        purchase = replace(purchase.validated(), account_email=caller.email)
        return replace(purchase, mailbox_id=mailbox_id, ip_address=None)

    def _for_guest(self, caller: Identity, purchase: Purchase) -> Purchase:
        if not self.allows_guests:
            message = "this installation sends no email: sign in to buy tickets"
            raise ConflictError(message, code="guest-checkout-unavailable")
        if email := caller.verified_email:
            if purchase.email not in {None, email}:
                raise InvalidError("email: expected the guest token's address", field="email")
            mailbox_id = self.secrets.mailbox_id(email)
            buyer = GuestBuyer(email=email)
            return replace(purchase, user_id=mailbox_id, mailbox_id=mailbox_id, guest_buyer=buyer)
        if purchase.cart_token is None:
            raise InvalidError("cartToken: required without a guest token", field="cartToken")
        if purchase.email is None:
            raise InvalidError("email: required without a guest token", field="email")
        # No other order of the address is read, so the response reveals nothing about its owner.
        return replace(
            purchase,
            mailbox_id=self.secrets.network_id(purchase.ip_address or ""),
            guest_buyer=GuestBuyer(email=purchase.email, is_unconfirmed=True),
        )

    async def _check_out(
        self, cart_token: str, purchase: Purchase, check_login: LoginCheck
    ) -> tuple[Order, bool]:
        """Return the order that a cart becomes, and whether this request created the order."""
        cart_id, _ = self.secrets.checkout(cart_token) or ("", 0)
        if not cart_id:
            raise InvalidError("cartToken: expected the token of a cart", field="cartToken")
        order = await self.orders.get(cart_id)
        if order is not None and is_open_cart(order, self.clock()):
            purchase = self._with_return_token(purchase, cart_id)
            if placed := await self.reservations.check_out(order, purchase, check_login):
                return placed, True
            order = await self.orders.get(cart_id)
        if order is None or order.is_cart:
            raise purchase_ended_error()
        await check_login()
        if order.purchase_digest != purchase.digest:
            raise KeyReusedError("cartToken: was used for another purchase")
        return order, False

    def _with_return_token(self, purchase: Purchase, order_id: str) -> Purchase:
        if purchase.guest_buyer is None or purchase.is_cart:
            return purchase
        return replace(purchase, return_token=self.secrets.return_token(order_id, self.clock()))

    async def _get_or_create_order(
        self, purchase: Purchase, key: str | None, check_login: LoginCheck
    ) -> tuple[Order, bool]:
        """Return the order for a purchase, and whether this request created the order."""
        order_id = _order_id(purchase.user_id, key)
        purchase = self._with_return_token(purchase, order_id)
        ticket_types: Mapping[str, TicketType] = {}
        try:
            async with self._bulkhead.slot():
                for _ in range(MAX_ATTEMPTS):
                    ticket_types = await self.ticket_types.get_many_batched(purchase.quantities)
                    code = await self.reservations.check_availability(purchase, ticket_types)
                    if key and (order := await self._find_existing(purchase, key, check_login)):
                        return order, False
                    # A new order with a lost order's ID would share its payment and its refund.
                    if key and await self.lost_orders.find(order_id):
                        raise purchase_ended_error()
                    order = await self.reservations.reserve(
                        order_id, purchase, ticket_types, check_login, code
                    )
                    if order is not None:
                        return order, True
                raise sold_out_error()
        except (ConflictError, InvalidError, NotFoundError, TooManyRequestsError) as error:
            # An earlier request for the same purchase may be the one that took the tickets.
            has_unsold = any(
                ticket_type.held or ticket_type.free for ticket_type in ticket_types.values()
            )
            may_be_repeat = key or (has_unsold and isinstance(error, ConflictError))
            if may_be_repeat and (order := await self._find_existing(purchase, key, check_login)):
                return order, False
            if error.code == "in-carts":
                await self.reservations.check_own_holds(purchase, ticket_types)
            raise

    async def _find_existing(
        self, purchase: Purchase, key: str | None, check_login: LoginCheck
    ) -> Order | None:
        """Return the order for an idempotency key or, without a key, an identical unpaid order.

        Raises:
            UnauthenticatedError: the buyer has been signed out.
            KeyReusedError: the key was used for another purchase.
            ConflictError: there is no key, and the order's total is not what the buyer expects.
        """
        if key:
            order = await self.orders.get(_order_id(purchase.user_id, key))
        else:
            order = await self.orders.find_unpaid(purchase.digest)
        if order is None or (not key and order.checkout.ends_at <= self.clock()):
            return None
        await check_login()
        if order.purchase_digest != purchase.digest:
            raise KeyReusedError("Idempotency-Key: was used for another purchase")
        if not key:
            purchase.check_total(order)
        return order


async def _has_no_login() -> None:
    """Do nothing, because a guest buyer has no login session that could have ended."""


def _order_id(user_id: str, key: str | None) -> str:
    """Derive an order ID from the idempotency key, or generate a random ID if there is no key.

    Raises:
        InvalidError: the key is blank, or longer than 255 characters.
    """
    if key is None:
        return f"order_{uuid.uuid4()}"
    return f"order_{uuid.uuid5(_ORDER_ID_NAMESPACE, idempotency.scoped(user_id, key))}"
