"""How the sale of an event goes, and who comes, on the wire."""

from collections.abc import Sequence
from typing import Final

from services.kit.http.schemas import PageView, View
from services.ticketing.application.sales import Attendee, Sales, Total
from services.ticketing.domain.orders import TicketStatus
from services.ticketing.domain.ticket_types import TicketType
from services.ticketing.http import schemas
from services.ticketing.http.schemas import MoneyView, StatusView, money

# By who sold them, and with their type or event.
TAKEN_BACK: Final[frozenset[TicketStatus]] = frozenset({"REFUNDED", "CANCELLED"})


class TypeSalesView(View, frozen=True, kw_only=True):
    """Places of a ticket type, and what its good tickets cost together."""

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
    """Places that were sold on a day of the event's place."""

    date: str
    sold: int
    revenue: MoneyView


class SalesView(View, frozen=True, kw_only=True):
    """How the sale of an event goes; the days are the last 366 with a sale."""

    event_id: str
    sold: int
    revenue: MoneyView
    types: list[TypeSalesView]
    days: list[DayView]
    buyer_limit: int


class AttendeeView(View, frozen=True, kw_only=True):
    """Somebody who comes."""

    ticket_id: str
    order_id: str
    attendee_name: str
    type: str
    price: MoneyView
    status: StatusView
    purchase_date: str
    used_at: str | None = None


class AttendeePage(PageView[AttendeeView], frozen=True, kw_only=True):
    """Who comes."""

    items: list[AttendeeView]
    total_items: int


def sales(event_id: str, found: Sales) -> SalesView:
    """Return how the sale of an event goes."""
    currency = found.currency
    return SalesView(
        event_id=event_id,
        buyer_limit=found.buyer_limit,
        sold=sum(one.sold for one in found.types),
        revenue=money(sum(total.amount for total in found.totals), currency),
        types=[_type_sales(one, found.totals) for one in found.types],
        days=[
            DayView(date=day.date, sold=day.count, revenue=money(day.amount, currency))
            for day in found.days
        ],
    )


def _type_sales(one: TicketType, totals: Sequence[Total]) -> TypeSalesView:
    own = {total.status: total for total in totals if total.type_id == one.id}
    return TypeSalesView(
        id=one.id,
        type=one.name,
        capacity=one.capacity,
        free=0 if one.is_withdrawn else one.available,
        held=one.held,
        sold=one.sold,
        admitted=sum(total.admitted for total in own.values()),
        refunded=sum(own[key].count for key in TAKEN_BACK & own.keys()),
        revenue=money(sum(total.amount for total in own.values()), one.currency),
    )


def attendee(found: Attendee) -> AttendeeView:
    """Return somebody who comes."""
    shown = schemas.ticket(found)
    return AttendeeView(
        ticket_id=shown.id,
        order_id=shown.order_id,
        attendee_name=shown.attendee_name,
        type=shown.type,
        price=shown.price,
        status=shown.status,
        purchase_date=shown.purchase_date,
        used_at=shown.used_at,
    )
