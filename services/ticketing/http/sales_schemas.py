"""Response schemas for sales reports and attendee lists."""

from collections.abc import Sequence
from typing import Final

from services.kit.http.schemas import PageView, View
from services.ticketing.application.sales import Attendee, Sales, Total
from services.ticketing.domain.orders import TicketStatus
from services.ticketing.domain.ticket_types import TicketType
from services.ticketing.http import schemas
from services.ticketing.http.schemas import MoneyView, StatusView, money

# Sales reports count tickets with these statuses as refunded.
REFUNDED_STATUSES: Final[frozenset[TicketStatus]] = frozenset({"REFUNDED", "CANCELLED"})


class TypeSalesView(View, frozen=True, kw_only=True):
    """The ticket counts and revenue of one ticket type."""

    id: str
    type: str
    capacity: int
    free: int
    held: int
    sold: int
    admitted: int
    refunded: int
    revenue: MoneyView


class DayView(View, frozen=True, kw_only=True):
    """The tickets sold on one day in the event's time zone, and their revenue."""

    date: str
    sold: int
    revenue: MoneyView


class SalesView(View, frozen=True, kw_only=True):
    """The sales report of an event. `days` lists the last 366 days that had sales."""

    event_id: str
    sold: int
    revenue: MoneyView
    types: list[TypeSalesView]
    days: list[DayView]
    buyer_limit: int


class AttendeeView(View, frozen=True, kw_only=True):
    """An attendee and their ticket."""

    ticket_id: str
    order_id: str
    order_number: str
    attendee_name: str
    type: str
    price: MoneyView
    status: StatusView
    purchase_date: str
    used_at: str | None = None


class AttendeePage(PageView[AttendeeView], frozen=True, kw_only=True):
    """A page of attendees."""

    items: list[AttendeeView]
    total_items: int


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
    )


def _type_sales(ticket_type: TicketType, totals: Sequence[Total]) -> TypeSalesView:
    by_status = {total.status: total for total in totals if total.type_id == ticket_type.id}
    return TypeSalesView(
        id=ticket_type.id,
        type=ticket_type.name,
        capacity=ticket_type.capacity,
        free=0 if ticket_type.is_withdrawn else ticket_type.available,
        held=ticket_type.held,
        sold=ticket_type.sold,
        admitted=sum(total.admitted for total in by_status.values()),
        refunded=sum(by_status[key].count for key in REFUNDED_STATUSES & by_status.keys()),
        revenue=money(sum(total.amount for total in by_status.values()), ticket_type.currency),
    )


def attendee(order_and_ticket: Attendee) -> AttendeeView:
    """Convert an order and one of its tickets to an entry of the attendee list."""
    view = schemas.ticket_view(order_and_ticket)
    return AttendeeView(
        ticket_id=view.id,
        order_id=view.order_id,
        order_number=view.order_number,
        attendee_name=view.attendee_name,
        type=view.type,
        price=view.price,
        status=view.status,
        purchase_date=view.purchase_date,
        used_at=view.used_at,
    )
