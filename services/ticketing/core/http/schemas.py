"""The schemas of orders and tickets that several features share. Prices are in major units."""

from collections.abc import Mapping
from datetime import datetime
from typing import Annotated, Literal

import msgspec

from services.contracts.messages import DELETED_USER_ID, EventStatus
from services.kit.http.schemas import (
    DATE_TIME,
    CursorPage,
    NaiveTimestamp,
    PageView,
    Timestamp,
    View,
    about,
)
from services.kit.runtime.clock import instant_text
from services.ticketing.core.domain import holders
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import (
    GuestKind,
    Order,
    OrderDetails,
    OrderStatus,
    Ticket,
    door_state,
)
from services.ticketing.core.domain.sources import source_of
from services.ticketing.core.domain.ticket_codes import MAX_GENERATION, EntryCodes
from services.ticketing.core.http.money_schemas import (
    EXAMPLE_ID,
    MoneyView,
    ReceiptView,
    RefundPolicyView,
    RefundView,
    TaxView,
    money,
    policy_view,
    refund_views,
    tax_views,
)
from services.ticketing.core.http.question_schemas import AnswerView, answer_views
from services.ticketing.core.http.table_schemas import (
    TableBookingView,
    TableSeatView,
    table_booking_view,
    table_seat_view,
)

EXAMPLE_TYPE = f"ett_{EXAMPLE_ID}"
EXAMPLE_ADD_ON = f"addon_{EXAMPLE_ID}"
EXAMPLE_LINK = (
    "http://localhost/verify/2001GO7TD3RV38JSCHHEIWTGSFEEH01U48WOX7JXJG50TBUGA53SCN8"
    "9GKXGDXA03XCE8BGUB6CU508I0XWNFBO3R7UAJ13P4I6JV6AEWEFDE8IULB2PEUP1GPVPE5VWDX4T0G"
)
Generation = Annotated[
    int,
    msgspec.Meta(ge=0, le=MAX_GENERATION),
    about("Increases whenever the ticket's code is replaced. A new ticket has generation 0.", 0),
]

Source = Annotated[
    str,
    about(
        "What led to the sale: `feed`, `search`, `follow`, `campaign`, `widget`, `promoter`, "
        "`direct`, `guest-list`, `door`, `imported`, or `unknown` for older orders. "
        "Later releases can add values."
    ),
]
OtherChannel = Annotated[
    str | None,
    about("`door` for a box office sale, or `imported`. There is no buyer and no online payment."),
]
OrderNumber = Annotated[
    str, about("Short number to show and to search by. It is not a unique key.", "K7QM-4X2P")
]
EXAMPLE_TIME = "2099-12-31T23:00:00Z"
InputTime = Annotated[datetime, DATE_TIME]


class OrderStatusView(View, frozen=True):
    """The status of an order."""

    value: Annotated[OrderStatus, about("PENDING until the order is paid, cancelled or expired.")]


class TicketStatusView(View, frozen=True):
    """The status of a ticket."""

    value: Annotated[
        Literal["PENDING_PAYMENT", "ACTIVE", "USED", "CANCELLED", "REFUNDED", "PAYMENT_FAILED"],
        about("Only an ACTIVE ticket can be checked in, which makes it USED."),
    ]


class TicketAddOnView(View, frozen=True, kw_only=True):
    """The units of one add-on on a ticket."""

    id: Annotated[str, about("ID of the add-on.", EXAMPLE_ADD_ON)]
    name: Annotated[str, about("Name of the add-on when it was ordered.")]
    quantity: Annotated[int, about("Number of units.")]
    redeemed: Annotated[int, about("Units that are used. 0 for the buyer if `isTransferred`.")]


class TicketView(View, frozen=True, kw_only=True):
    """A ticket."""

    id: Annotated[str, about("ID of the ticket.")]
    order_id: Annotated[str, about("ID of the order.")]
    order_number: OrderNumber
    event_id: Annotated[str, about("ID of the event.")]
    user_id: Annotated[str, about("User ID of the buyer, or of the holder if `isReceived`.")]
    attendee_name: Annotated[
        str, about("Name printed on the ticket. Empty for the buyer if `isTransferred`.")
    ]
    ticket_type_id: Annotated[str, about("ID of the ticket type.")]
    type: Annotated[str, about("Name of the ticket type.")]
    price: Annotated[MoneyView, about("Price with add-ons when ordered. 0 if `isReceived`.")]
    add_ons: Annotated[
        list[TicketAddOnView] | None, about("Extras that the ticket's code redeems, if any.")
    ] = None
    purchase_date: Annotated[Timestamp, about("Time at which the order was placed.")]
    status: Annotated[TicketStatusView, about("Current status of the ticket.")]
    is_disputed: Annotated[
        bool | None, about("True during a payment dispute. The status is then CANCELLED.")
    ] = None
    resale_status: Annotated[
        Literal["listed", "resold"] | None,
        about("The status is CANCELLED while the ticket is `listed`, and REFUNDED once `resold`."),
    ] = None
    used_at: Annotated[Timestamp | None, about("Time of the check-in, if there was one.")] = None
    is_used_without_code: Annotated[
        bool | None,
        about(
            "True if the ticket was checked in by name or ID. Until the event starts, it can "
            "still be returned, transferred or resold. A withdrawal after a move stays possible."
        ),
    ] = None
    is_transferred: Annotated[
        bool | None, about("In an order, true if a user other than the buyer holds the ticket.")
    ] = None
    is_refund_excluded: Annotated[
        bool | None,
        about("True if the ticket's buyer or holder cannot return it for a refund now."),
    ] = None
    is_holder_deleted: Annotated[
        bool | None,
        about("True if the recipient's account is deleted. The buyer can withdraw after a move."),
    ] = None
    is_received: Annotated[
        bool | None, about("True if the caller received the ticket and cannot read its order.")
    ] = None
    is_free: Annotated[
        bool | None, about("Whether a received ticket was free, so that it can be returned.")
    ] = None
    table: Annotated[TableSeatView | None, about("Set if the ticket is for a table.")] = None
    confirmed_age: Annotated[
        int | None, about("The minimum age that the buyer or the recipient has confirmed.")
    ] = None
    generation: Generation
    code: Annotated[
        str | None,
        about(
            "URL to encode in the ticket's QR code. Present while it can be scanned.",
            EXAMPLE_LINK,
        ),
    ] = None
    short_code: Annotated[
        str | None,
        about("Code that door staff can type instead. Present with `code`.", "K7QM-4X2P-9ACD"),
    ] = None


class OrderView(View, frozen=True, kw_only=True):
    """An order."""

    id: Annotated[str, about("ID of the order.")]
    order_number: OrderNumber
    user_id: Annotated[str, about("User ID of the buyer.")]
    event_id: Annotated[str, about("ID of the event.")]
    ticket_ids: Annotated[list[str], about("IDs of the entries in `tickets`.")]
    status: Annotated[OrderStatusView, about("Current status of the order.")]
    created_at: Annotated[Timestamp, about("Time at which the order was placed.")]
    payment_intent_id: Annotated[str | None, about("The payment provider's ID of the payment.")] = (
        None
    )
    total: Annotated[MoneyView, about("Price of all tickets, before refunds.")]
    booking_fee: Annotated[MoneyView | None, about("Platform fee that `total` includes.")] = None
    promo_code: Annotated[str | None, about("Promo code that the order was placed with.")] = None
    discount: Annotated[MoneyView | None, about("Discount already deducted from `total`.")] = None
    net: Annotated[MoneyView, about("`total` without VAT.")]
    taxes: Annotated[list[TaxView], about("VAT in `total`, for each rate above 0.")]
    refund_policy: RefundPolicyView
    refundable: Annotated[MoneyView, about("Most that the organizer can still refund.")]
    refunds: Annotated[list[RefundView], about("The refund attempts, oldest first.")]
    receipts: Annotated[
        list[ReceiptView], about("The receipt and credit notes, issued shortly after each change.")
    ]
    refunded: Annotated[MoneyView | None, about("Amount that was or is being refunded.")] = None
    is_processing: Annotated[
        bool, about("Whether a delayed payment, such as a bank debit, is in progress.")
    ] = False
    payment_failed: Annotated[bool | None, about("True if a delayed payment was declined.")] = None
    is_disputed: Annotated[bool | None, about("True while a chargeback is undecided.")] = None
    tickets: Annotated[
        list[TicketView], about("The tickets, without codes. `getTicket` returns the code.")
    ]
    table: Annotated[
        TableBookingView | None, about("Set if the order books a table. `total` has the deposit.")
    ] = None
    event_title: Annotated[str | None, about("Title of the event at the time of the order.")] = None
    buyer_name: Annotated[str | None, about("Display name of the buyer.")] = None
    buyer_username: Annotated[str | None, about("Username of the buyer.")] = None
    guest_kind: Annotated[
        GuestKind | None, about("Set if the organizer gave the tickets away. There is no buyer.")
    ] = None
    channel: OtherChannel = None
    ref: Annotated[
        str | None, about("The `ref` of the buyer's link. It may belong to no promoter.")
    ] = None
    source: Source
    campaign_id: Annotated[
        str | None, about("The campaign that the buyer's link named. It may not exist.")
    ] = None
    answers: Annotated[
        list[AnswerView] | None, about("Answers to checkout questions. Only in `getOrder`.")
    ] = None
    guest_email: Annotated[
        str | None, about("Email address of a guest buyer. Only that buyer receives it.")
    ] = None
    is_guest_buyer: Annotated[
        bool | None,
        about("True if the buyer has no account. `buyerName` is then the first attendee's name."),
    ] = None
    owed: Annotated[MoneyView | None, about("Amount of a failed refund that can be retried.")] = (
        None
    )
    held_until: Annotated[
        Timestamp | None, about("Time at which an unpaid order releases its tickets.")
    ] = None
    payment_url: Annotated[
        str | None, about("URL of the payment page. Only for the buyer of an unpaid order.")
    ] = None


class OrderPage(CursorPage[OrderView], frozen=True, kw_only=True):
    """A page of orders."""

    items: Annotated[list[OrderView], about("The orders on this page.")]
    total_items: Annotated[int, about("Number of matching items on all pages.")]


class IdPage(PageView[str], frozen=True, kw_only=True):
    """A page of event IDs."""

    items: Annotated[list[str], about("The event IDs on this page.")]
    total_items: Annotated[int, about("Number of matching items on all pages.")]


class EventView(View, frozen=True, kw_only=True):
    """Ticketing's copy of an event."""

    id: Annotated[str, about("ID of the event.")]
    creator_id: Annotated[str, about("User ID of the organization that created the event.")]
    status: Annotated[EventStatus, about("Lifecycle status of the event.")]
    date: Annotated[NaiveTimestamp | None, about("Start in UTC, without an offset.")] = None
    title: Annotated[str | None, about("Title of the event.")] = None
    buyer_limit: Annotated[
        int | None, about("Maximum tickets per buyer. Absent unless the organizer set it.")
    ] = None
    refund_policy: RefundPolicyView = ()
    capacity: Annotated[
        int | None, about("Maximum tickets across all types. Absent unless the organizer set it.")
    ] = None
    allows_transfers: Annotated[bool, about("Whether holders can transfer their tickets.")]
    allows_resale: Annotated[bool, about("Whether holders can list their tickets for resale.")]
    has_tables: Annotated[bool | None, about("True if the event has table zones.")] = None
    minimum_age: Annotated[
        int | None, about("Minimum age in years. Ask the buyer to confirm it.")
    ] = None
    has_questions: Annotated[bool, about("Whether to call `listCheckoutQuestions`.")] = False
    sales_stopped: Annotated[bool, about("True if an administrator has stopped the sale.")] = False
    paid_sales_stopped: Annotated[
        bool, about("True if paid tickets cannot be ordered until the organizer is verified.")
    ] = False


def order_view(details: OrderDetails, viewer_id: str | None) -> OrderView:
    """Convert an order to its response schema. Only the buyer receives the payment URL."""
    order, buyer = details
    if viewer_id == order.buyer_id:
        order = holders.as_seen_by_payer(order)
    is_payable = order.status == "PENDING" and not order.payment.is_processing
    return OrderView(
        id=order.id,
        order_number=order.number,
        user_id=order.user_id,
        event_id=order.event_id,
        ticket_ids=[ticket.id for ticket in order.tickets],
        status=OrderStatusView(order.status),
        created_at=instant_text(order.created_at),
        payment_intent_id=order.payment.id or None,
        total=money(order.total, order.currency),
        booking_fee=money(order.booking_fee, order.currency) if order.booking_fee else None,
        promo_code=order.code.text if order.code else None,
        discount=money(order.discount, order.currency) if order.discount else None,
        net=money(sum(tax.net for tax in order.taxes), order.currency),
        taxes=tax_views(order.taxes, order.currency),
        refund_policy=policy_view(order.refund_policy),
        refundable=money(order.refundable, order.currency),
        refunds=refund_views(order),
        receipts=[ReceiptView(link.id, link.number, link.kind) for link in order.booking.receipts],
        refunded=money(order.returned_amount, order.currency) if order.returned_amount else None,
        is_processing=order.status == "PENDING" and order.payment.is_processing,
        payment_failed=order.has_failed_payment or None,
        is_disputed=bool(order.payment.disputed) or None,
        tickets=[ticket_view((order, item)) for item in order.tickets],
        table=table_booking_view(order, order.table) if order.table else None,
        event_title=order.checkout.title,
        buyer_name=(order.tickets[0].attendee_name if order.guest_buyer else buyer.name) or None,
        guest_email=order.guest_buyer.email
        if order.guest_buyer and viewer_id == order.buyer_id
        else None,
        is_guest_buyer=order.guest_buyer is not None or None,
        buyer_username=buyer.username or None,
        guest_kind=order.guest.kind if order.guest else None,
        channel=order.channel,
        ref=order.ref,
        source=source_of(order),
        campaign_id=order.campaign_id,
        owed=money(order.owed, order.currency) if order.has_failed_refund else None,
        held_until=optional_time(order.held_until) if order.status == "PENDING" else None,
        payment_url=(order.checkout.url or None)
        if is_payable and viewer_id == order.buyer_id
        else None,
    )


def detailed_order_view(details: OrderDetails, viewer_id: str | None) -> OrderView:
    """Convert an order with its answers, which lists and administrators do not get."""
    order = details.order
    if viewer_id == order.buyer_id:
        order = holders.as_seen_by_payer(order)
    view = order_view(details, viewer_id)
    return msgspec.structs.replace(view, answers=answer_views(order) or None)


def ticket_view(
    order_and_ticket: tuple[Order, Ticket], codes: Mapping[str, EntryCodes] | None = None
) -> TicketView:
    """Convert a ticket to its response schema.

    Existing clients do not know the status DISPUTED, so it is reported as CANCELLED.

    Args:
        order_and_ticket: the order and one of its tickets.
        codes: the entry codes by ticket ID. Pass them only in responses to the ticket's holder.
    """
    order, ticket = order_and_ticket
    entry_codes = (codes or {}).get(ticket.id)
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
        add_ons=[
            TicketAddOnView(
                id=item.id, name=item.name, quantity=item.quantity, redeemed=item.redeemed
            )
            for item in ticket.add_ons
        ]
        or None,
        purchase_date=instant_text(order.created_at),
        status=TicketStatusView("CANCELLED" if ticket.status == "DISPUTED" else ticket.status),
        is_disputed=ticket.status == "DISPUTED" or None,
        resale_status=_resale_status(ticket),
        used_at=optional_time(ticket.used_at),
        is_used_without_code=(ticket.status == "USED" and door_state(ticket).without_code) or None,
        is_transferred=ticket.holder_id is not None or None,
        is_holder_deleted=ticket.holder_id == DELETED_USER_ID or None,
        confirmed_age=ticket.confirmed_age,
        table=table_seat_view(order, order.table) if order.table else None,
        generation=ticket.generation,
        code=entry_codes.qr_url if entry_codes else None,
        short_code=entry_codes.short_code if entry_codes else None,
    )


def _resale_status(ticket: Ticket) -> Literal["listed", "resold"] | None:
    if ticket.is_listed:
        return "listed"
    return "resold" if ticket.resold_at else None


def event_view(
    event_id: str,
    event: Event,
    *,
    has_tables: bool = False,
    sales_stopped: bool = False,
    paid_sales_stopped: bool = False,
) -> EventView:
    """Convert an event to its response schema."""
    return EventView(
        id=event_id,
        creator_id=event.creator_id,
        status=event.status,
        date=event.date,
        title=event.title,
        buyer_limit=event.buyer_limit,
        capacity=event.capacity,
        allows_transfers=not event.blocks_transfers,
        allows_resale=not event.blocks_resale,
        refund_policy=policy_view(event.refund_policy),
        has_tables=has_tables or None,
        minimum_age=event.minimum_age or None,
        has_questions=bool(event.questions),
        sales_stopped=sales_stopped,
        paid_sales_stopped=paid_sales_stopped,
    )


def optional_time(moment: datetime | None) -> str | None:
    """Format a time for a response, or return None if there is none."""
    return None if moment is None else instant_text(moment)
