"""Ticketing on the wire: prices are numbers of the currency's major unit."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Annotated, Any, Literal

from msgspec import UNSET, Meta, UnsetType

from services.contracts.errors import InvalidError
from services.contracts.messages import EventStatus
from services.kit.http.schemas import Input, PageView, View, about
from services.kit.runtime.clock import instant_text, utc
from services.ticketing.application.checkout import Item, Purchase
from services.ticketing.application.orders import OrderDetails
from services.ticketing.application.ticket_types import PhaseTerms, Terms
from services.ticketing.application.tickets import Admission, Refusal
from services.ticketing.domain.buyer_limits import DEFAULT_BUYER_LIMIT
from services.ticketing.domain.events import Event
from services.ticketing.domain.money import major
from services.ticketing.domain.orders import Order, Ticket
from services.ticketing.domain.ticket_types import MAX_NAME, MAX_QUANTITY, TicketType

EXAMPLE_ID = "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10"
EXAMPLE_TYPE = f"ett_{EXAMPLE_ID}"
EXAMPLE_TICKET = f"ticket_{EXAMPLE_ID}"
EXAMPLE_TIME = "2099-12-31T23:00:00Z"

Price = Annotated[float, about("In the currency's major unit.", 15.0)]
Quantity = Annotated[
    int, Meta(description=f"How many there are in all, 1 to {MAX_QUANTITY}.", examples=[100])
]


class PhaseInput(Input, frozen=True, forbid_unknown_fields=True):
    """A price that counts until a moment."""

    until: Annotated[datetime, about("From then on the next price counts.", EXAMPLE_TIME)]
    price: Price


class TicketTypeChange(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """What is sold, and at which price; what is left out stays as it is."""

    price: Price
    quantity: Quantity
    description: Annotated[str | UnsetType | None, about("What it offers.", "Incl. a drink")] = (
        UNSET
    )
    currency: Annotated[
        str | UnsetType, about("ISO 4217; one for the whole event, by default USD.", "EUR")
    ] = UNSET
    sale_start: Annotated[
        datetime | UnsetType | None, about("From when on it is sold.", "2026-01-01T09:00:00Z")
    ] = UNSET
    sale_end: Annotated[
        datetime | UnsetType | None, about("Until when it is sold.", EXAMPLE_TIME)
    ] = UNSET
    phases: Annotated[
        list[PhaseInput] | UnsetType, about("Other prices before the last one, in order.", [])
    ] = UNSET
    buyer_limit: Annotated[
        Annotated[int, Meta(ge=1, le=MAX_QUANTITY)] | UnsetType | None,
        about("How many one buyer may have, over all orders.", 4),
    ] = UNSET


class TicketTypeInput(TicketTypeChange, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A new kind of ticket."""

    type: Annotated[
        str, about(f"STANDARD, VIP or any other name, at most {MAX_NAME} characters.", "STANDARD")
    ]


class PhaseView(View, frozen=True):
    """A price that counts until a moment."""

    until: str
    price: float


class TicketTypeView(View, frozen=True, kw_only=True):
    """What is sold; `price` is that of now, `lastPrice` that after all phases.

    `soldQuantity` counts unfinished payments, too. `requestedQuantity` is the quantity that the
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
    """One ticket."""

    ticket_type_id: Annotated[str, about("What is bought.", EXAMPLE_TYPE)]
    attendee_name: Annotated[str, about("Whose ticket it is.", "Ada Lovelace")]


class PurchaseInput(Input, frozen=True, forbid_unknown_fields=True):
    """What somebody buys: an item for each ticket, all of one event."""

    user_id: Annotated[str, about("The buyer's id.", EXAMPLE_ID)]
    items: Annotated[
        list[ItemInput],
        about("1 to 100.", [{"ticketTypeId": EXAMPLE_TYPE, "attendeeName": "Ada Lovelace"}]),
    ]
    success_url: Annotated[str, about("Where the buyer goes who has paid.", "http://localhost/x")]
    cancel_url: Annotated[str, about("Where who has not.", "http://localhost/x/purchase")]
    expected_total: Annotated[
        float | None,
        about("The total shown to the buyer, in major units. Another total causes a 409.", 15.0),
    ] = None
    expected_currency: Annotated[
        str | None, about("The currency shown to the buyer. Another one causes a 409.", "USD")
    ] = None

    def purchase(self) -> Purchase:
        """Return what is wanted."""
        return Purchase(
            user_id=self.user_id,
            items=[Item(item.ticket_type_id, item.attendee_name) for item in self.items],
            success_url=self.success_url,
            cancel_url=self.cancel_url,
            expected_total=self.expected_total,
            expected_currency=self.expected_currency,
        )


class CheckoutView(View, frozen=True):
    """Where an order is paid, until when (epoch seconds), and which one it is."""

    session_id: str
    redirect_url: str
    expires_at: int
    order_id: str


class MoneyView(View, frozen=True):
    """An amount in the currency's major unit."""

    amount: float
    currency: str


class StatusView(View, frozen=True):
    """A status."""

    value: str


class TicketView(View, frozen=True, kw_only=True):
    """A ticket; one that is disputed is CANCELLED only until the buyer's bank decides."""

    id: str
    order_id: str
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
            "What the code for the door says, while it opens one.",
            f"http://localhost/verify/{EXAMPLE_TICKET}?s=1.x",
        ),
    ] = None


class OrderView(View, frozen=True, kw_only=True):
    """An order.

    `refunded` is the amount that was refunded or is being refunded. `owed` is the amount of a
    failed refund that can be retried. Only the buyer of an unpaid order receives `paymentUrl`.
    """

    id: str
    user_id: str
    event_id: str
    ticket_ids: list[str]
    status: StatusView
    created_at: str
    payment_intent_id: str | None = None
    total: MoneyView
    refunded: MoneyView | None = None
    is_processing: bool = False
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
    """Tickets."""

    items: list[TicketView]
    total_items: int


class IdPage(PageView[str], frozen=True, kw_only=True):
    """Ids of events."""

    items: list[str]
    total_items: int


class EventInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A new event, as the service tells that made it."""

    creator_id: str
    status: EventStatus
    title: Annotated[str, Meta(min_length=1)] | None = None
    date: str | None = None
    collaborator_ids: tuple[str, ...] = ()


class EventView(View, frozen=True, kw_only=True):
    """What ticketing knows of an event. `buyerLimit` is absent unless the organizer set one."""

    id: str
    creator_id: str
    status: EventStatus
    date: str | None = None
    title: str | None = None
    buyer_limit: int | None = None


class AdmissionInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """What the door knows of a ticket."""

    signature: Annotated[str | None, about("What follows `s=` in the ticket's code.", "1.x")] = None
    event_id: Annotated[str | None, about("The event at whose door it is shown.", EXAMPLE_ID)] = (
        None
    )


class AdmissionView(View, frozen=True, kw_only=True):
    """Whether somebody is let in, and if not, why and since when."""

    admitted: bool
    refusal: Refusal | None = None
    used_at: str | None = None
    attendee_name: str
    type: str
    event: EventView


class RefundInput(Input, frozen=True, forbid_unknown_fields=True):
    """Which tickets of an order are paid back; without any, all that are good."""

    ticket_ids: Annotated[list[str] | None, about("Their ids.", [EXAMPLE_TICKET])] = None


class KeyView(View, frozen=True):
    """A public key of tickets as JWK (RFC 8037)."""

    kid: str
    x: str
    kty: Literal["OKP"]
    crv: Literal["Ed25519"]


class KeyList(View, frozen=True):
    """The public keys that tickets are checked with where there is no network."""

    keys: list[KeyView]


class Received(View, frozen=True):
    """Whether what the payment provider told is of use here."""

    received: bool


def terms(given: TicketTypeChange) -> Terms:
    """Return what an organization says of a type."""
    return Terms(
        price=given.price,
        quantity=given.quantity,
        description=given.description,
        currency=given.currency,
        sale_start=_utc("saleStart", given.sale_start),
        sale_end=_utc("saleEnd", given.sale_end),
        phases=given.phases
        if given.phases is UNSET
        else [PhaseTerms(_utc("phases", phase.until), phase.price) for phase in given.phases],
        buyer_limit=given.buyer_limit,
    )


def _utc(field: str, moment: Any) -> Any:
    if not isinstance(moment, datetime):
        return moment
    try:
        return utc(moment)
    except ValueError as error:
        raise InvalidError(f"{field}: {error}", field=field) from error


def ticket_type(one: TicketType, now: datetime) -> TicketTypeView:
    """Return a type as it is sold now."""
    return TicketTypeView(
        id=one.id,
        event_id=one.event_id,
        type=one.name,
        description=one.description,
        price=major(one.price_at(now), one.currency),
        last_price=major(one.price, one.currency),
        currency=one.currency,
        available_quantity=one.available,
        sold_quantity=one.held + one.sold,
        total_quantity=one.total,
        requested_quantity=one.capacity if one.capacity < one.total else None,
        is_sold_out=one.available == 0,
        held_quantity=one.held,
        sale_start=_text(one.sale_start),
        sale_end=_text(one.sale_end),
        phases=[
            PhaseView(instant_text(phase.until), major(phase.price, one.currency))
            for phase in one.phases
        ],
        buyer_limit=one.buyer_limit,
    )


def checkout(order: Order) -> CheckoutView:
    """Return where an order is paid; one that is good already leads on at once."""
    page = order.checkout
    is_open = order.status == "PENDING"
    return CheckoutView(
        session_id=page.id or order.payment.page or f"cs_{order.id}",
        redirect_url=page.url if is_open else page.success_url,
        expires_at=int(page.ends_at.timestamp()),
        order_id=order.id,
    )


def order(details: OrderDetails, viewer_id: str | None) -> OrderView:
    """Return an order as its buyer or its seller sees it."""
    one, buyer = details
    is_payable = one.status == "PENDING" and not one.payment.is_processing
    return OrderView(
        id=one.id,
        user_id=one.user_id,
        event_id=one.event_id,
        ticket_ids=[ticket.id for ticket in one.tickets],
        status=StatusView(one.status),
        created_at=instant_text(one.created_at),
        payment_intent_id=one.payment.id or None,
        total=money(one.total, one.currency),
        refunded=money(one.going_back, one.currency) if one.going_back else None,
        is_processing=one.status == "PENDING" and one.payment.is_processing,
        tickets=[ticket((one, item)) for item in one.tickets],
        event_title=one.checkout.title,
        buyer_name=buyer.name or None,
        buyer_username=buyer.username or None,
        owed=money(one.owed, one.currency) if one.has_failed_refund else None,
        held_until=_text(one.held_until) if one.status == "PENDING" else None,
        payment_url=(one.checkout.url or None) if is_payable and viewer_id == one.user_id else None,
    )


def ticket(found: tuple[Order, Ticket], codes: Mapping[str, str] | None = None) -> TicketView:
    """Return a ticket; existing clients know no disputed ones, and these are not good.

    Args:
        found: the ticket and its order.
        codes: what codes say, by ticket, for nobody but the owner.
    """
    one, own = found
    return TicketView(
        id=own.id,
        order_id=one.id,
        event_id=one.event_id,
        user_id=one.user_id,
        attendee_name=own.attendee_name,
        ticket_type_id=own.type_id,
        type=own.type_name,
        price=money(own.price, one.currency),
        purchase_date=instant_text(one.created_at),
        status=StatusView("CANCELLED" if own.status == "DISPUTED" else own.status),
        is_disputed=own.status == "DISPUTED" or None,
        used_at=_text(own.used_at),
        code=(codes or {}).get(own.id),
    )


def event(event_id: str, one: Event) -> EventView:
    """Return an event."""
    return EventView(
        id=event_id,
        creator_id=one.creator_id,
        status=one.status,
        date=one.date,
        title=one.title,
        buyer_limit=one.buyer_limit,
    )


def admission(one: Admission) -> AdmissionView:
    """Return whether somebody is let in."""
    return AdmissionView(
        admitted=one.refusal is None,
        refusal=one.refusal,
        used_at=_text(one.used_at),
        attendee_name=one.ticket.attendee_name,
        type=one.ticket.type_name,
        event=event(one.order.event_id, one.event),
    )


def _text(moment: datetime | None) -> str | None:
    return None if moment is None else instant_text(moment)


def money(amount: int, currency: str) -> MoneyView:
    """Return an amount that is in the minor unit."""
    return MoneyView(major(amount, currency), currency)
