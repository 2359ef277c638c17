"""Response schemas for sales reports and attendee lists."""

from collections.abc import Sequence
from typing import Annotated, Final

from services.contracts.teams import Permission
from services.kit.http.schemas import CursorPage, Date, Timestamp, View, about
from services.kit.identity.verifier import Identity
from services.ticketing.core.domain.orders import SOLD, GuestKind, TicketStatus
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.core.http import schemas
from services.ticketing.core.http.money_schemas import MoneyView, money
from services.ticketing.core.http.schemas import TicketStatusView
from services.ticketing.reports.domain.results import Attendee, Sales, Total
from services.ticketing.reports.http.source_schemas import (
    DoorRevenueViews,
    SourceSalesViews,
    door_revenue_views,
    source_view,
)

# Sales reports count tickets with these statuses as refunded.
REFUNDED_STATUSES: Final[frozenset[TicketStatus]] = frozenset({"REFUNDED", "CANCELLED"})


class TypeSalesView(View, frozen=True, kw_only=True):
    """The ticket counts and revenue of one ticket type."""

    id: Annotated[str, about("ID of the ticket type.")]
    type: Annotated[str, about("Name of the ticket type.")]
    capacity: Annotated[int, about("Number of tickets that the organizer offers.")]
    available: Annotated[int, about("Number of tickets that can still be bought.")]
    held: Annotated[int, about("Number of tickets reserved by unpaid orders.")]
    sold: Annotated[int, about("Number of tickets sold and not refunded.")]
    allotted: Annotated[
        int, about("Number of tickets set aside for guests, codes, waiting list offers or resale.")
    ] = 0
    listed: Annotated[
        int, about("How many of the allotted tickets are for resale and are not in an offer.")
    ] = 0
    waiting: Annotated[
        int, about("Number of tickets that the waiting list wants, not counting open offers.")
    ] = 0
    given_away: Annotated[
        int, about("How many of the sold tickets are on the guest list or complimentary.")
    ] = 0
    admitted: Annotated[int, about("Number of tickets checked in.")]
    refunded: Annotated[int, about("Number of refunded or cancelled tickets.")]
    revenue: Annotated[MoneyView, about("Revenue after refunds.")]


class DayView(View, frozen=True, kw_only=True):
    """The tickets sold on one day in the event's time zone, and their revenue."""

    date: Annotated[Date, about("The day, in the event's time zone.")]
    sold: Annotated[int, about("Number of tickets sold and not refunded.")]
    revenue: Annotated[MoneyView, about("Revenue after refunds.")]


class SalesView(View, frozen=True, kw_only=True):
    """The sales report of an event."""

    event_id: Annotated[str, about("ID of the event.")]
    sold: Annotated[int, about("Number of tickets sold and not refunded.")]
    revenue: Annotated[MoneyView, about("Revenue after refunds.")]
    types: Annotated[list[TypeSalesView], about("Sales for each ticket type.")]
    days: Annotated[list[DayView], about("The last 366 days that had sales.")]
    sources: SourceSalesViews
    door_revenue: DoorRevenueViews
    buyer_limit: Annotated[int, about("Maximum number of tickets per buyer.")]


class AttendeeView(View, frozen=True, kw_only=True):
    """An attendee and their ticket."""

    ticket_id: Annotated[str, about("ID of the ticket.")]
    order_id: Annotated[str, about("ID of the order.")]
    order_number: Annotated[str, about("Short order number to show and to search by.")]
    attendee_name: Annotated[
        str,
        about(
            "Name printed on the ticket. Empty for buyers while the event's creator is suspended."
        ),
    ]
    type: Annotated[str, about("Name of the ticket type.")]
    price: Annotated[
        MoneyView | None,
        about("Price when ordered. Absent for a team member who cannot read sales or orders."),
    ] = None
    status: Annotated[TicketStatusView, about("Current status of the ticket.")]
    generation: schemas.Generation
    purchase_date: Annotated[Timestamp, about("Time at which the order was placed.")]
    used_at: Annotated[Timestamp | None, about("Time of the check-in, if there was one.")] = None
    guest_kind: Annotated[GuestKind | None, about("Set if the ticket was given away.")] = None
    channel: schemas.OtherChannel = None
    is_transferred: Annotated[
        bool | None, about("True if a user other than the buyer holds the ticket.")
    ] = None
    is_disputed: Annotated[bool | None, about("True while a chargeback suspends the ticket.")] = (
        None
    )
    is_order_disputed: Annotated[
        bool | None, about("True while the order has a chargeback, which blocks all its refunds.")
    ] = None


class AttendeePage(CursorPage[AttendeeView], frozen=True, kw_only=True):
    """A page of attendees."""

    items: Annotated[list[AttendeeView], about("The attendees on this page.")]
    total_items: Annotated[int, about("Number of matching items on all pages.")]


def sales(event_id: str, report: Sales) -> SalesView:
    """Convert a sales report to its response schema."""
    currency = report.currency
    return SalesView(
        event_id=event_id,
        buyer_limit=report.buyer_limit,
        sold=sum(ticket_type.sold for ticket_type in report.types),
        revenue=money(sum(total.amount for total in report.totals), currency),
        types=[_type_sales(ticket_type, report.totals) for ticket_type in report.types],
        days=[
            DayView(date=day.date, sold=day.count, revenue=money(day.amount, currency))
            for day in report.days
        ],
        sources=list(map(source_view, report.sources)),
        door_revenue=door_revenue_views(report.door_revenue),
    )


def _type_sales(ticket_type: TicketType, totals: Sequence[Total]) -> TypeSalesView:
    by_status = {total.status: total for total in totals if total.type_id == ticket_type.id}
    return TypeSalesView(
        id=ticket_type.id,
        type=ticket_type.name,
        capacity=ticket_type.capacity,
        available=0 if ticket_type.is_withdrawn else ticket_type.available,
        held=ticket_type.held,
        sold=ticket_type.sold,
        allotted=ticket_type.allotted,
        listed=ticket_type.listed,
        waiting=ticket_type.waiting,
        admitted=sum(total.admitted for total in by_status.values()),
        given_away=sum(by_status[key].given_away for key in SOLD & by_status.keys()),
        refunded=sum(
            by_status[key].count - by_status[key].given_away
            for key in REFUNDED_STATUSES & by_status.keys()
        ),
        revenue=money(sum(total.amount for total in by_status.values()), ticket_type.currency),
    )


def attendee(order_and_ticket: Attendee, caller: Identity) -> AttendeeView:
    """Convert an order and one of its tickets to an entry of the attendee list."""
    order, _ = order_and_ticket
    view = schemas.ticket_view(order_and_ticket)
    shows_price = caller.can(Permission.READ_SALES) or caller.can(Permission.READ_ORDERS)
    return AttendeeView(
        ticket_id=view.id,
        order_id=view.order_id,
        order_number=view.order_number,
        attendee_name=view.attendee_name,
        type=view.type,
        price=view.price if shows_price else None,
        status=view.status,
        generation=view.generation,
        purchase_date=view.purchase_date,
        used_at=view.used_at,
        guest_kind=order.guest.kind if order.guest else None,
        channel=order.channel,
        is_transferred=view.is_transferred,
        is_disputed=view.is_disputed,
        is_order_disputed=bool(order.payment.disputed) or None,
    )
