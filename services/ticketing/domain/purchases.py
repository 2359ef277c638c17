"""Purchases: validating a checkout request and building an order from it."""

import hashlib
import uuid
from collections import Counter
from collections.abc import Mapping, Sequence
from datetime import datetime

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ConflictError, InvalidError, NotFoundError
from services.ticketing.domain import money, order_numbers
from services.ticketing.domain.events import Event
from services.ticketing.domain.orders import (
    HOLD_DURATION,
    MAX_TICKETS,
    SESSION_DURATION,
    Checkout,
    Order,
    Ticket,
)
from services.ticketing.domain.refund_policies import RefundPolicy
from services.ticketing.domain.stock import StockChange
from services.ticketing.domain.ticket_types import TicketType

MAX_ATTENDEE_NAME = 200
# In a success URL, this placeholder is replaced with the ID of the new order.
ORDER_ID_PLACEHOLDER = "{ORDER_ID}"


class Item(msgspec.Struct, frozen=True):
    """One requested ticket and the attendee name to print on it."""

    type_id: str
    attendee_name: str


class Purchase(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A checkout request. `expected_total` is the total that the buyer saw, in major units."""

    user_id: str
    items: Sequence[Item]
    success_url: str
    cancel_url: str
    expected_total: float | None = None
    expected_currency: str | None = None
    expected_refund_policy: RefundPolicy | None = None

    @property
    def quantities(self) -> Counter[str]:
        """The number of requested tickets by ticket type ID."""
        return Counter(item.type_id for item in self.items)

    @property
    def digest(self) -> str:
        """A SHA-256 hash of the purchase, used to recognize a repeated request."""
        # A retry after a price change still refers to the order that was placed before it.
        purchase = replace(
            self, expected_total=None, expected_currency=None, expected_refund_policy=None
        )
        return hashlib.sha256(msgspec.json.encode(purchase)).hexdigest()

    def validated(self) -> "Purchase":
        """Return a copy with validated and normalized attendee names and URLs.

        Raises:
            InvalidError: a field is invalid.
        """
        if not 1 <= len(self.items) <= MAX_TICKETS:
            raise InvalidError(f"items: expected 1 to {MAX_TICKETS}", field="items")
        items = [
            Item(item.type_id, texts.line("attendeeName", item.attendee_name, MAX_ATTENDEE_NAME))
            for item in self.items
        ]
        return replace(
            self,
            items=items,
            success_url=texts.web_url("successUrl", self.success_url),
            cancel_url=texts.web_url("cancelUrl", self.cancel_url),
        )

    def check_availability(
        self, ticket_types: Mapping[str, TicketType], now: datetime, allotted: Mapping[str, int]
    ) -> None:
        """Check that each requested ticket type is on sale and has enough tickets left.

        This check only saves work. `TicketType.allows` prevents overselling. `allotted` is the
        number of tickets that are set aside for this buyer, by ticket type ID.

        Raises:
            NotFoundError: a ticket type does not exist.
            ConflictError: the tickets are sold out, held, or outside their sale period.
        """
        if any(item.type_id not in ticket_types for item in self.items):
            raise NotFoundError("ticketTypeId: no such ticket type")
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
        more than the total. An order with a booking fee may therefore cost less than expected.

        Raises:
            ConflictError: with the code ``price-changed`` or ``policy-changed``.
        """
        total = money.major(order.total, order.currency)
        # Clients add prices as floating-point numbers, so the sum can be slightly off.
        expected = total if self.expected_total is None else round(self.expected_total, 6)
        is_expected = expected >= total if order.booking_fee else expected == total
        if not is_expected or self.expected_currency not in {None, order.currency}:
            message = f"expectedTotal: the total is now {total:.2f} {order.currency}"
            raise ConflictError(message, code="price-changed", field="expectedTotal")
        if self.expected_refund_policy not in {None, order.refund_policy or ()}:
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
    ) -> Order:
        """Build a pending order at the current prices. All ticket types belong to one event."""
        first_type = next(iter(ticket_types.values()))
        return Order(
            id=order_id,
            number=order_numbers.generate(),
            user_id=self.user_id,
            event_id=first_type.event_id,
            currency=first_type.currency,
            tickets=priced_tickets(self.items, ticket_types, now),
            status="PENDING",
            created_at=now,
            held_until=now + HOLD_DURATION,
            checkout=Checkout(
                success_url=self.success_url.replace(ORDER_ID_PLACEHOLDER, order_id),
                cancel_url=self.cancel_url,
                title=event.title,
                language=language,
                ends_at=now + SESSION_DURATION,
            ),
            purchase_digest=self.digest,
            refund_policy=event.refund_policy,
        )


def priced_tickets(
    items: Sequence[Item], ticket_types: Mapping[str, TicketType], now: datetime
) -> tuple[Ticket, ...]:
    """Return the unpaid tickets of one order, with the order's fee spread over them by price."""
    item_types = [ticket_types[item.type_id] for item in items]
    prices = [ticket_type.price_at(now) for ticket_type in item_types]
    currency = item_types[0].currency
    order_fee = item_types[0].fee.on(sum(prices), currency)
    shares = money.allocate(order_fee, prices, unit=money.step(currency))
    # These digits select the gate in strict mode, so that the tickets of an order enter together.
    gate_digits = uuid.uuid4().hex[:4]
    tickets = []
    for item, ticket_type, price, share in zip(items, item_types, prices, shares, strict=True):
        # Rounding must not make a ticket cost more than its listed price.
        fee = min(share, ticket_type.fee_on(price))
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
            )
        )
    return tuple(tickets)


def sold_out_error() -> ConflictError:
    """Return the error for a purchase of more tickets than are left."""
    return ConflictError("sold out, or not that many are left", code="sold-out")


def purchase_ended_error() -> ConflictError:
    """Return the error for a repeated purchase whose order has been cancelled."""
    return ConflictError("this purchase has ended: retry with a new Idempotency-Key")


def too_many_unpaid_error() -> ConflictError:
    """Return the error for a buyer who would hold more than `MAX_TICKETS` unpaid tickets."""
    message = f"at most {MAX_TICKETS} unpaid tickets at a time: pay or cancel an order first"
    return ConflictError(message, code="too-many-unpaid")
