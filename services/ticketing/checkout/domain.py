"""Purchases: validating a checkout request and building an order from it."""

import hashlib
import uuid
from collections import Counter
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ConflictError, InvalidError, NotFoundError
from services.ticketing.core.domain import answers, money, order_numbers, table_sales
from services.ticketing.core.domain.add_on_sales import AddOnChoice
from services.ticketing.core.domain.commissions import Referral
from services.ticketing.core.domain.emails import email_address, valid_language
from services.ticketing.core.domain.events import Event, start_time
from services.ticketing.core.domain.orders import (
    CART_DURATION,
    HOLD_DURATION,
    LINK_LOCK_DURATION,
    MAX_ATTENDEE_NAME,
    MAX_TICKETS,
    SESSION_DURATION,
    AppliedCode,
    Checkout,
    GuestBuyer,
    Order,
    Ticket,
)
from services.ticketing.core.domain.questions import Reply
from services.ticketing.core.domain.refs import parse_ref
from services.ticketing.core.domain.refund_policies import RefundPolicy
from services.ticketing.core.domain.sources import attribute
from services.ticketing.core.domain.stock import StockChange, sold_out_error
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.core.domain.zones import TableBooking
from services.ticketing.promo_codes.domain import PromoCode, normalized

# In a success URL, this placeholder is replaced with the ID of the new order.
ORDER_ID_PLACEHOLDER = "{ORDER_ID}"
# This one is replaced with a token that opens a guest buyer's order in another browser.
RETURN_TOKEN_PLACEHOLDER = "{RETURN_TOKEN}"  # noqa: S105 - not a secret
# Carts may always hold this many tickets of a price phase, so that its last buyers need no code.
PHASE_END_HOLDS = 4


class Item(msgspec.Struct, frozen=True, omit_defaults=True):
    """One requested ticket and the attendee name to print on it."""

    type_id: str
    attendee_name: str
    add_ons: tuple[AddOnChoice, ...] = ()
    table_rate_id: str | None = None


class Purchase(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A checkout request.

    Args:
        expected_total: the total that the buyer saw, in major units.
        source: the `source` of the buyer's link. It is unchecked until `attributed` is called.
        campaign_id: the `campaign` of that link.
        language: the language of the page on which the buyer orders.
        ip_address: a guest buyer's IP address, which invalid promo codes are counted by.
        mailbox_id: see `Order`.
        is_cart: whether the tickets are only held. There are no names and no URLs then.
        email: the address that a guest buyer has typed, but not confirmed.
        account_email: the address of a buyer who has an account, for the barred list.
        replies: the answers to the event's questions.
        cart_token: the token of the cart that holds the requested tickets.
        return_token: the value for `RETURN_TOKEN_PLACEHOLDER`.
    """

    user_id: str
    items: Sequence[Item]
    success_url: str
    cancel_url: str
    expected_total: float | None = None
    expected_currency: str | None = None
    expected_refund_policy: RefundPolicy | None = None
    ref: str | None = None
    referral: Referral | None = None
    source: str | None = None
    campaign_id: str | None = None
    code: str | None = None
    guest_buyer: GuestBuyer | None = None
    language: str | None = None
    ip_address: str | None = None
    mailbox_id: str | None = None
    is_cart: bool = False
    email: str | None = None
    account_email: str = ""
    replies: tuple[Reply, ...] = ()
    confirmed_age: int | None = None
    cart_token: str | None = None
    return_token: str = ""

    @property
    def quantities(self) -> Counter[str]:
        """The number of requested tickets by ticket type ID."""
        return Counter(item.type_id for item in self.items)

    @property
    def digest(self) -> str:
        """A SHA-256 hash of the purchase, used to recognize a repeated request."""
        # A retry after a price change still refers to the order that was placed before it.
        purchase = replace(
            self, expected_total=None, expected_currency=None, expected_refund_policy=None, ref=None
        )
        purchase = replace(purchase, language=None, ip_address=None, mailbox_id=None)
        purchase = replace(purchase, return_token="", source=None, campaign_id=None, referral=None)
        purchase = replace(purchase, account_email="", confirmed_age=None)
        return hashlib.sha256(msgspec.json.encode(purchase)).hexdigest()

    def validated(self) -> "Purchase":
        """Return a copy with validated and normalized attendee names, URLs and code.

        Raises:
            InvalidError: a field is invalid.
        """
        if not 1 <= len(self.items) <= MAX_TICKETS:
            raise InvalidError(f"items: expected 1 to {MAX_TICKETS}", field="items")
        purchase = replace(self, code=normalized(self.code or "") or None)
        if self.is_cart:
            return purchase
        items = [
            replace(
                item,
                attendee_name=texts.line("attendeeName", item.attendee_name, MAX_ATTENDEE_NAME),
            )
            for item in self.items
        ]
        return replace(
            purchase,
            items=items,
            email=None if self.email is None else email_address(self.email),
            language=None if self.language is None else valid_language(self.language),
            success_url=texts.web_url("successUrl", self.success_url),
            cancel_url=texts.web_url("cancelUrl", self.cancel_url),
        )

    def attributed(self, referral: Referral | None) -> "Purchase":
        """Return a copy with the source, the campaign and the promoter to store on the order."""
        has_promoter = referral is not None
        source, campaign_id = attribute(self.source, self.campaign_id, has_promoter=has_promoter)
        return replace(self, source=source, campaign_id=campaign_id, referral=referral)

    def answered(self, order: Order, event: Event) -> Order:
        """Return a copy of a new order with the checked answers, or raise `InvalidError`."""
        if self.is_cart:
            return order
        return answers.answered_order(order, event, self.replies, self.confirmed_age)

    def check_availability(
        self, ticket_types: Mapping[str, TicketType], now: datetime, allotted: Mapping[str, int]
    ) -> None:
        """Check that each requested ticket type is on sale and has enough tickets left.

        This check only saves work. `TicketType.allows` prevents overselling. `allotted` is the
        number of tickets that are set aside for this buyer, by ticket type ID.

        Raises:
            NotFoundError: a ticket type does not exist.
            InvalidError: the items are no valid party for a table.
            ConflictError: the tickets are sold out, held, or outside their sale period.
        """
        if any(item.type_id not in ticket_types for item in self.items):
            raise NotFoundError("ticketTypeId: no such ticket type")
        table_booking(self.items, ticket_types)
        for type_id, quantity in self.quantities.items():
            ticket_type = ticket_types[type_id]
            ticket_type.check_sale(now)
            needed = quantity - allotted.get(type_id, 0)
            if needed <= ticket_type.available:
                continue
            released = StockChange(type_id, held=-ticket_type.held)
            if ticket_type.with_change(released).available < needed:
                raise sold_out_error()
            message = "the remaining tickets are in other people's carts: try again later"
            raise ConflictError(message, code="in-carts")

    def check_total(self, order: Order) -> None:
        """Check that an order has the total and the refund policy that the buyer expects.

        The fixed fee applies once per order, so a client that adds up the listed prices expects
        more than the total. An order with a booking fee may therefore cost less than expected. So
        may an order with a resale ticket, whose face value can be below the listed price.

        Raises:
            ConflictError: with the code ``price-changed`` or ``policy-changed``.
        """
        total = money.major(order.total, order.currency)
        # Clients add prices as floating-point numbers, so the sum can be slightly off.
        expected = total if self.expected_total is None else round(self.expected_total, 6)
        may_cost_less = order.booking_fee or any(item.has_resale_price for item in order.tickets)
        is_expected = expected >= total if may_cost_less else expected == total
        if not is_expected or self.expected_currency not in {None, order.currency}:
            message = f"expectedTotal: the total is now {total:.2f} {order.currency}"
            raise ConflictError(message, code="price-changed", field="expectedTotal")
        if self.expected_refund_policy not in {None, order.refund_policy}:
            message = "expectedRefundPolicy: the event's refund policy has changed"
            raise ConflictError(message, code="policy-changed", field="expectedRefundPolicy")

    def to_order(
        self,
        order_id: str,
        ticket_types: Mapping[str, TicketType],
        *,
        event: Event,
        language: str,
        now: datetime,
        code: PromoCode | None = None,
        min_charge: int = 0,
        face_values: Sequence[int | None] = (),
    ) -> Order:
        """Build a pending order, priced by `priced_tickets`. All types belong to one event."""
        tickets = priced_tickets(
            self.items, ticket_types, now, code, min_charge, face_values=face_values
        )
        first_type = next(iter(ticket_types.values()))
        start = start_time(event)
        if table := table_booking(self.items, ticket_types):
            table = replace(table, hold_minutes=table_sales.hold_minutes_at(table, event, now))
        return Order(
            id=order_id,
            number=order_numbers.generate(),
            user_id=self.user_id,
            event_id=first_type.event_id,
            currency=first_type.currency,
            tickets=tickets,
            table=table,
            code=applied_code(code, tickets, ticket_types),
            status="PENDING",
            created_at=now,
            held_until=now + (CART_DURATION if self.is_cart else HOLD_DURATION),
            is_cart=self.is_cart,
            cart_code=self.code if self.is_cart else None,
            checkout=self._checkout(order_id, event, language, now),
            purchase_digest=self.digest,
            guest_buyer=self.guest_buyer,
            mailbox_id=self.mailbox_id,
            ref=parse_ref(self.ref),
            referral=self.referral,
            source=self.source,
            campaign_id=self.campaign_id,
            language=self.language,
            refund_policy=event.refund_policy,
            event_start=start.replace(tzinfo=UTC) if start else None,
        )

    def from_cart(self, cart: Order, *, event: Event, language: str, now: datetime) -> Order:
        """Turn a cart into this purchase's pending order. The tickets and their prices remain.

        Raises:
            InvalidError: the purchase has other tickets or another promo code than the cart.
        """
        if [item.type_id for item in self.items] != [item.type_id for item in cart.tickets]:
            raise InvalidError("items: expected the cart's tickets, in order", field="items")
        if any(item.table_rate_id for item in self.items):
            raise InvalidError("tableRateId: a table is booked without a cart", field="tableRateId")
        if cart.cart_code != self.code:
            raise InvalidError("code: expected the cart's promo code", field="code")
        tickets = tuple(
            replace(ticket, attendee_name=item.attendee_name)
            for ticket, item in zip(cart.tickets, self.items, strict=True)
        )
        buyer = self.guest_buyer
        if buyer is not None and buyer.is_unconfirmed:
            buyer = replace(buyer, locked_until=now + LINK_LOCK_DURATION)
        checkout = self._checkout(cart.id, event, language, now)
        return replace(
            cart,
            is_cart=False,
            cart_code=None,
            user_id=self.user_id,
            tickets=tickets,
            held_until=now + HOLD_DURATION,
            checkout=replace(checkout, requires_card=cart.checkout.requires_card),
            purchase_digest=self.digest,
            guest_buyer=buyer,
            mailbox_id=self.mailbox_id,
            ref=parse_ref(self.ref),
            referral=self.referral,
            source=self.source,
            campaign_id=self.campaign_id,
            language=self.language,
            version=cart.version + 1,
        )

    def _checkout(self, order_id: str, event: Event, language: str, now: datetime) -> Checkout:
        success_url = self.success_url.replace(ORDER_ID_PLACEHOLDER, order_id)
        return Checkout(
            success_url=success_url.replace(RETURN_TOKEN_PLACEHOLDER, self.return_token),
            cancel_url=self.cancel_url,
            title=event.title,
            language=self.language or language,
            ends_at=now + SESSION_DURATION,
            excludes_delayed_methods=not event.allows_delayed_payment(now),
        )


def is_open_cart(order: Order, now: datetime) -> bool:
    """Return whether an order is a cart whose release is not due and has not started."""
    is_ending = order.is_called_off or order.payment.has_ended or order.held_until <= now
    return order.is_cart and order.status == "PENDING" and not is_ending


def leaves_enough(ticket_type: TicketType, quantity: int, now: datetime) -> bool:
    """Return whether a cart leaves half of the unsold tickets, also those at the current price."""
    held = ticket_type.held + quantity
    left_at_price = ticket_type.left_at_price(now, ticket_type.available)
    if left_at_price is not None and held > max(left_at_price - quantity, PHASE_END_HOLDS):
        return False
    return held <= ticket_type.available - quantity


def table_booking(
    items: Sequence[Item], ticket_types: Mapping[str, TicketType]
) -> TableBooking | None:
    """Return the booking that items ask for, if any. See `table_sales.requested_booking`."""
    item_types = [ticket_types[item.type_id] for item in items]
    return table_sales.requested_booking(item_types, [item.table_rate_id for item in items])


def priced_tickets(
    items: Sequence[Item],
    ticket_types: Mapping[str, TicketType],
    now: datetime,
    code: PromoCode | None = None,
    min_charge: int = 0,
    *,
    face_values: Sequence[int | None] = (),
) -> tuple[Ticket, ...]:
    """Return the unpaid tickets of one order, each at the price of its own phase.

    A ticket from a listing costs its entry in `face_values` (see `stock.face_values`), if lower.

    The fee and VAT apply to the prices after the discount. If the discount leaves less than
    `min_charge` (in minor units), which the payment provider cannot collect, the rest is waived.

    Raises:
        ConflictError: the order has more hidden or reserved tickets than the code allows, or costs
            more than one payment can collect.
    """
    item_types = [ticket_types[item.type_id] for item in items]
    face_values = face_values or [None] * len(items)
    phase_prices = _phase_prices(item_types, face_values, now)
    if table := table_booking(items, ticket_types):
        phase_prices = table_sales.deposit_shares(table, item_types[0].currency)
    prices = [
        price if face_value is None else min(price, face_value)
        for price, face_value in zip(phase_prices, face_values, strict=True)
    ]
    tickets = _discounted_tickets(items, item_types, prices, code, min_charge)
    if sum(ticket.price for ticket in tickets) > money.MAX_AMOUNT:
        message = f"items: an order can cost at most {money.format_maximum(item_types[0].currency)}"
        raise ConflictError(message, code="payment-rejected", field="items")
    return tuple(
        replace(ticket, has_resale_price=True) if ticket.face_value < price else ticket
        for ticket, price in zip(tickets, phase_prices, strict=True)
    )


def _discounted_tickets(
    items: Sequence[Item],
    item_types: Sequence[TicketType],
    prices: Sequence[int],
    code: PromoCode | None,
    min_charge: int,
) -> tuple[Ticket, ...]:
    if code is None:
        return _tickets(items, item_types, prices, [0] * len(items))
    code.check_ticket_count(item_types)
    covered_prices = code.covered_prices(item_types, prices)
    discounts = code.discounts(covered_prices, item_types[0].currency)
    tickets = _tickets(items, item_types, prices, discounts)
    if any(discounts) and sum(ticket.price for ticket in tickets) < min_charge:
        return _tickets(items, item_types, prices, covered_prices)
    return tickets


def applied_code(
    code: PromoCode | None, tickets: Sequence[Ticket], ticket_types: Mapping[str, TicketType]
) -> AppliedCode | None:
    """Return the code to store on an order. A code that gave the buyer nothing is not used."""
    if code is None or not any(
        ticket.discount or code.gives_access_to(ticket_types[ticket.type_id]) for ticket in tickets
    ):
        return None
    return AppliedCode(id=code.id, text=code.text, version=code.version)


def _phase_prices(
    item_types: Sequence[TicketType], face_values: Sequence[int | None], now: datetime
) -> list[int]:
    ahead: Counter[str] = Counter()
    prices = []
    for ticket_type, face_value in zip(item_types, face_values, strict=True):
        prices.append(ticket_type.price_at(now, ahead[ticket_type.id]))
        if face_value is None:  # `TicketType.position` already includes a listed ticket.
            ahead[ticket_type.id] += 1
    return prices


def _tickets(
    items: Sequence[Item],
    item_types: Sequence[TicketType],
    full_prices: Sequence[int],
    discounts: Sequence[int],
) -> tuple[Ticket, ...]:
    """Return the tickets at their reduced prices, with the order's fee spread over them."""
    prices = [price - discount for price, discount in zip(full_prices, discounts, strict=True)]
    currency = item_types[0].currency
    order_fee = item_types[0].fee.on(sum(prices), currency)
    shares = money.allocate(order_fee, prices, unit=money.step(currency))
    # These digits select the gate in strict mode, so that the tickets of an order enter together.
    gate_digits = uuid.uuid4().hex[:4]
    tickets = []
    for item, ticket_type, price, discount, share in zip(
        items, item_types, prices, discounts, shares, strict=True
    ):
        # Rounding must not make a ticket cost more than its listed price.
        fee = min(share, ticket_type.fee_on(price))
        if ticket_type.zone is not None and ticket_type.passes_fee:
            fee = share  # A table is listed with the fee on its whole deposit.
        tickets.append(
            Ticket(
                id=f"ticket_{gate_digits}{str(uuid.uuid4())[4:]}",
                type_id=ticket_type.id,
                type_name=ticket_type.name,
                attendee_name=item.attendee_name,
                price=price + fee if ticket_type.passes_fee else price,
                status="PENDING_PAYMENT",
                fee=fee,
                passes_fee=ticket_type.passes_fee,
                vat_rate=ticket_type.vat_rate,
                discount=discount,
            )
        )
    return tuple(tickets)
