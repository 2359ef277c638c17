"""Request and response schemas of the ticketing API. Prices are in major units."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Annotated, Any, Literal

from msgspec import UNSET, Meta, UnsetType

from services.contracts.errors import InvalidError
from services.contracts.messages import EventStatus
from services.kit.http.schemas import Input, PageView, View, about
from services.kit.runtime.clock import instant_text, utc
from services.ticketing.application.orders import OrderDetails
from services.ticketing.application.ticket_types import PhaseTerms, Terms
from services.ticketing.application.tickets import Admission, RejectionReason
from services.ticketing.domain.buyer_limits import DEFAULT_BUYER_LIMIT
from services.ticketing.domain.events import Event
from services.ticketing.domain.money import major
from services.ticketing.domain.orders import Order, Ticket
from services.ticketing.domain.purchases import Item, Purchase
from services.ticketing.domain.ticket_types import MAX_NAME, MAX_QUANTITY, TicketType

EXAMPLE_ID = "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10"
EXAMPLE_TYPE = f"ett_{EXAMPLE_ID}"
EXAMPLE_TICKET = f"ticket_{EXAMPLE_ID}"
EXAMPLE_TIME = "2099-12-31T23:00:00Z"

OrderNumber = Annotated[
    str, about("Short number to show and to search by. It is not a unique key.", "K7QM-4X2P")
]
Price = Annotated[float, about("Ticket price in major units, such as dollars.", 15.0)]
Quantity = Annotated[
    int, Meta(description=f"Total number of tickets, from 1 to {MAX_QUANTITY}.", examples=[100])
]


class PhaseInput(Input, frozen=True, forbid_unknown_fields=True):
    """A price that applies until a given time, such as an early-bird price."""

    until: Annotated[datetime, about("Time at which the next price takes effect.", EXAMPLE_TIME)]
    price: Price


class TicketTypeChange(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Changes to a ticket type. Omitted fields keep their value."""

    price: Price
    quantity: Quantity
    description: Annotated[
        str | UnsetType | None, about("Description of what the ticket includes.", "Incl. a drink")
    ] = UNSET
    currency: Annotated[
        str | UnsetType,
        about(
            "ISO 4217 currency code, shared by all tickets of the event. Defaults to USD.", "EUR"
        ),
    ] = UNSET
    sale_start: Annotated[
        datetime | UnsetType | None, about("Start of the sale period.", "2026-01-01T09:00:00Z")
    ] = UNSET
    sale_end: Annotated[
        datetime | UnsetType | None, about("End of the sale period.", EXAMPLE_TIME)
    ] = UNSET
    phases: Annotated[
        list[PhaseInput] | UnsetType,
        about("Price phases that apply before `price`, in chronological order.", []),
    ] = UNSET
    buyer_limit: Annotated[
        Annotated[int, Meta(ge=1, le=MAX_QUANTITY)] | UnsetType | None,
        about("Maximum number of tickets of this type per buyer, across all orders.", 4),
    ] = UNSET


class TicketTypeInput(TicketTypeChange, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A new ticket type."""

    type: Annotated[
        str, about(f"Ticket type name, such as VIP. At most {MAX_NAME} characters.", "STANDARD")
    ]


class PhaseView(View, frozen=True):
    """A price that applies until a given time, such as an early-bird price."""

    until: str
    price: float


class TicketTypeView(View, frozen=True, kw_only=True):
    """A ticket type. `price` is the current price, and `lastPrice` applies after all phases.

    `soldQuantity` includes held, unpaid tickets. `requestedQuantity` is the quantity that the
    organizer set. It is present only while more tickets than that are held or sold.
    """

    id: str
    event_id: str
    type: str
    description: str | None = None
    price: float
    last_price: float
    currency: str
    available_quantity: int
    sold_quantity: int
    total_quantity: int
    is_sold_out: bool
    held_quantity: int
    requested_quantity: int | None = None
    sale_start: str | None = None
    sale_end: str | None = None
    phases: Sequence[PhaseView] = ()
    buyer_limit: int | None = None


class ItemInput(Input, frozen=True, forbid_unknown_fields=True):
    """One ticket to buy."""

    ticket_type_id: Annotated[str, about("ID of the ticket type to buy.", EXAMPLE_TYPE)]
    attendee_name: Annotated[str, about("Attendee name to print on the ticket.", "Ada Lovelace")]


class PurchaseInput(Input, frozen=True, forbid_unknown_fields=True):
    """A checkout request with one item per ticket. All tickets must be for the same event."""

    user_id: Annotated[str, about("User ID of the buyer.", EXAMPLE_ID)]
    items: Annotated[
        list[ItemInput],
        about(
            "The tickets to buy, from 1 to 100.",
            [{"ticketTypeId": EXAMPLE_TYPE, "attendeeName": "Ada Lovelace"}],
        ),
    ]
    success_url: Annotated[
        str,
        about(
            "URL the buyer is redirected to after paying. `{ORDER_ID}` becomes the order's ID.",
            "http://localhost/x",
        ),
    ]
    cancel_url: Annotated[
        str,
        about(
            "URL the buyer is redirected to after cancelling the payment.",
            "http://localhost/x/purchase",
        ),
    ]
    expected_total: Annotated[
        float | None,
        about("The total shown to the buyer, in major units. Another total causes a 409.", 15.0),
    ] = None
    expected_currency: Annotated[
        str | None, about("The currency shown to the buyer. Another one causes a 409.", "USD")
    ] = None

    def purchase(self) -> Purchase:
        """Convert the request body to a `Purchase`."""
        return Purchase(
            user_id=self.user_id,
            items=[Item(item.ticket_type_id, item.attendee_name) for item in self.items],
            success_url=self.success_url,
            cancel_url=self.cancel_url,
            expected_total=self.expected_total,
            expected_currency=self.expected_currency,
        )


class CheckoutView(View, frozen=True):
    """A Checkout Session. Send the buyer to `redirectUrl` before `expiresAt` (Unix seconds)."""

    session_id: str
    redirect_url: str
    expires_at: int
    order_id: str


class MoneyView(View, frozen=True):
    """An amount in the currency's major unit."""

    amount: float
    currency: str


class StatusView(View, frozen=True):
    """The status of an order or a ticket."""

    value: str


class TicketView(View, frozen=True, kw_only=True):
    """A ticket. During a payment dispute, its status is CANCELLED and `isDisputed` is true."""

    id: str
    order_id: str
    order_number: OrderNumber
    event_id: str
    user_id: str
    attendee_name: str
    ticket_type_id: str
    type: str
    price: MoneyView
    purchase_date: str
    status: StatusView
    is_disputed: bool | None = None
    used_at: str | None = None
    code: Annotated[
        str | None,
        about(
            "URL to encode in the ticket's QR code. Present only while the ticket is active.",
            f"http://localhost/verify/{EXAMPLE_TICKET}?s=1.x",
        ),
    ] = None


class OrderView(View, frozen=True, kw_only=True):
    """An order.

    `refunded` is the amount that was refunded or is being refunded. `owed` is the amount of a
    failed refund that can be retried. Only the buyer of an unpaid order receives `paymentUrl`.
    `paymentFailed` is true if a delayed payment, such as a bank debit, was declined.
    """

    id: str
    order_number: OrderNumber
    user_id: str
    event_id: str
    ticket_ids: list[str]
    status: StatusView
    created_at: str
    payment_intent_id: str | None = None
    total: MoneyView
    refunded: MoneyView | None = None
    is_processing: bool = False
    payment_failed: bool | None = None
    tickets: list[TicketView]
    event_title: str | None = None
    buyer_name: str | None = None
    buyer_username: str | None = None
    owed: MoneyView | None = None
    held_until: str | None = None
    payment_url: str | None = None


class OrderPage(PageView[OrderView], frozen=True, kw_only=True):
    """A page of orders."""

    items: list[OrderView]
    total_items: int


class BuyerLimitInput(Input, frozen=True, forbid_unknown_fields=True):
    """The limit on tickets per buyer for an event."""

    buyer_limit: Annotated[
        Annotated[int, Meta(ge=1, le=MAX_QUANTITY)],
        about(
            f"Counts held and sold tickets of all types. The default is {DEFAULT_BUYER_LIMIT}.", 4
        ),
    ]


class TicketPage(PageView[TicketView], frozen=True, kw_only=True):
    """A page of tickets."""

    items: list[TicketView]
    total_items: int


class IdPage(PageView[str], frozen=True, kw_only=True):
    """A page of event IDs."""

    items: list[str]
    total_items: int


class EventInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A new event, as sent by the service that created it."""

    creator_id: str
    status: EventStatus
    title: Annotated[str, Meta(min_length=1)] | None = None
    date: str | None = None
    collaborator_ids: tuple[str, ...] = ()


class EventView(View, frozen=True, kw_only=True):
    """Ticketing's copy of an event. `buyerLimit` is absent unless the organizer set one."""

    id: str
    creator_id: str
    status: EventStatus
    date: str | None = None
    title: str | None = None
    buyer_limit: int | None = None


class AdmissionInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A check-in request."""

    signature: Annotated[
        str | None, about("The `s` parameter of the URL in the ticket's QR code.", "1.x")
    ] = None
    event_id: Annotated[
        str | None, about("ID of the event that attendees are being checked in for.", EXAMPLE_ID)
    ] = None


class AdmissionView(View, frozen=True, kw_only=True):
    """The result of a check-in. If the ticket is rejected, `refusal` gives the reason."""

    admitted: bool
    refusal: RejectionReason | None = None
    used_at: str | None = None
    attendee_name: str
    type: str
    event: EventView


class RefundInput(Input, frozen=True, forbid_unknown_fields=True):
    """The tickets to refund. Without `ticketIds`, all unused tickets of the order are refunded."""

    ticket_ids: Annotated[
        list[str] | None, about("IDs of the tickets to refund.", [EXAMPLE_TICKET])
    ] = None


class KeyView(View, frozen=True):
    """A public key for verifying ticket signatures, as a JWK (RFC 8037)."""

    kid: str
    x: str
    kty: Literal["OKP"]
    crv: Literal["Ed25519"]


class KeyList(View, frozen=True):
    """The JWK Set for verifying ticket signatures offline."""

    keys: list[KeyView]


class Received(View, frozen=True):
    """A webhook acknowledgement. `received` is false if the event type is ignored."""

    received: bool


def terms(body: TicketTypeChange) -> Terms:
    """Convert a request body to a ticket type's price and sale settings, with times in UTC."""
    return Terms(
        price=body.price,
        quantity=body.quantity,
        description=body.description,
        currency=body.currency,
        sale_start=_utc("saleStart", body.sale_start),
        sale_end=_utc("saleEnd", body.sale_end),
        phases=body.phases
        if body.phases is UNSET
        else [PhaseTerms(_utc("phases", phase.until), phase.price) for phase in body.phases],
        buyer_limit=body.buyer_limit,
    )


def _utc(field: str, moment: Any) -> Any:
    if not isinstance(moment, datetime):
        return moment
    try:
        return utc(moment)
    except ValueError as error:
        raise InvalidError(f"{field}: {error}", field=field) from error


def ticket_type_view(ticket_type: TicketType, now: datetime) -> TicketTypeView:
    """Convert a ticket type to its response schema, with the current price."""
    return TicketTypeView(
        id=ticket_type.id,
        event_id=ticket_type.event_id,
        type=ticket_type.name,
        description=ticket_type.description,
        price=major(ticket_type.price_at(now), ticket_type.currency),
        last_price=major(ticket_type.price, ticket_type.currency),
        currency=ticket_type.currency,
        available_quantity=ticket_type.available,
        sold_quantity=ticket_type.held + ticket_type.sold,
        total_quantity=ticket_type.total,
        requested_quantity=ticket_type.capacity
        if ticket_type.capacity < ticket_type.total
        else None,
        is_sold_out=ticket_type.available == 0,
        held_quantity=ticket_type.held,
        sale_start=_format_time(ticket_type.sale_start),
        sale_end=_format_time(ticket_type.sale_end),
        phases=[
            PhaseView(instant_text(phase.until), major(phase.price, ticket_type.currency))
            for phase in ticket_type.phases
        ],
        buyer_limit=ticket_type.buyer_limit,
    )


def checkout_view(order: Order) -> CheckoutView:
    """Build the checkout response. A completed order redirects straight to its success URL."""
    checkout = order.checkout
    is_open = order.status == "PENDING"
    return CheckoutView(
        session_id=checkout.id or order.payment.session_id or f"cs_{order.id}",
        redirect_url=checkout.url if is_open else checkout.success_url,
        expires_at=int(checkout.ends_at.timestamp()),
        order_id=order.id,
    )


def order_view(details: OrderDetails, viewer_id: str | None) -> OrderView:
    """Convert an order to its response schema. Only the buyer receives the payment URL."""
    order, buyer = details
    is_payable = order.status == "PENDING" and not order.payment.is_processing
    return OrderView(
        id=order.id,
        order_number=order.number,
        user_id=order.user_id,
        event_id=order.event_id,
        ticket_ids=[ticket.id for ticket in order.tickets],
        status=StatusView(order.status),
        created_at=instant_text(order.created_at),
        payment_intent_id=order.payment.id or None,
        total=money(order.total, order.currency),
        refunded=money(order.returned_amount, order.currency) if order.returned_amount else None,
        is_processing=order.status == "PENDING" and order.payment.is_processing,
        payment_failed=order.has_failed_payment or None,
        tickets=[ticket_view((order, item)) for item in order.tickets],
        event_title=order.checkout.title,
        buyer_name=buyer.name or None,
        buyer_username=buyer.username or None,
        owed=money(order.owed, order.currency) if order.has_failed_refund else None,
        held_until=_format_time(order.held_until) if order.status == "PENDING" else None,
        payment_url=(order.checkout.url or None)
        if is_payable and viewer_id == order.user_id
        else None,
    )


def ticket_view(
    order_and_ticket: tuple[Order, Ticket], codes: Mapping[str, str] | None = None
) -> TicketView:
    """Convert a ticket to its response schema.

    Existing clients do not know the status DISPUTED, so it is reported as CANCELLED.

    Args:
        order_and_ticket: the order and one of its tickets.
        codes: the QR code URLs by ticket ID. Pass them only in responses to the ticket's owner.
    """
    order, ticket = order_and_ticket
    return TicketView(
        id=ticket.id,
        order_id=order.id,
        order_number=order.number,
        event_id=order.event_id,
        user_id=order.user_id,
        attendee_name=ticket.attendee_name,
        ticket_type_id=ticket.type_id,
        type=ticket.type_name,
        price=money(ticket.price, order.currency),
        purchase_date=instant_text(order.created_at),
        status=StatusView("CANCELLED" if ticket.status == "DISPUTED" else ticket.status),
        is_disputed=ticket.status == "DISPUTED" or None,
        used_at=_format_time(ticket.used_at),
        code=(codes or {}).get(ticket.id),
    )


def event_view(event_id: str, event: Event) -> EventView:
    """Convert an event to its response schema."""
    return EventView(
        id=event_id,
        creator_id=event.creator_id,
        status=event.status,
        date=event.date,
        title=event.title,
        buyer_limit=event.buyer_limit,
    )


def admission_view(admission: Admission) -> AdmissionView:
    """Convert a check-in result to its response schema."""
    return AdmissionView(
        admitted=admission.refusal is None,
        refusal=admission.refusal,
        used_at=_format_time(admission.used_at),
        attendee_name=admission.ticket.attendee_name,
        type=admission.ticket.type_name,
        event=event_view(admission.order.event_id, admission.event),
    )


def _format_time(moment: datetime | None) -> str | None:
    return None if moment is None else instant_text(moment)


def money(amount: int, currency: str) -> MoneyView:
    """Convert an amount in minor units to its response schema, which uses major units."""
    return MoneyView(major(amount, currency), currency)
