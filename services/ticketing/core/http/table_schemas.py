"""The table booking of an order, as its guests, the organizer and door devices see it."""

from typing import Annotated

from msgspec.structs import asdict

from services.kit.http.schemas import View, about
from services.ticketing.core.domain import table_bookings
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.zones import BookingState, TableBooking
from services.ticketing.core.http.money_schemas import MoneyView, money

ZoneName = Annotated[str, about("Name of the zone.")]
TableName = Annotated[str | None, about("Name of the table, once staff have assigned one.")]
PartySize = Annotated[int, about("Number of guests that the table was booked for.")]


class TableSeatView(View, frozen=True, kw_only=True):
    """A table booking, as each of its guests sees it."""

    zone_id: Annotated[str, about("ID of the zone, which is the ticket type of its tickets.")]
    zone_name: ZoneName
    table_name: TableName = None
    party_size: PartySize
    state: Annotated[BookingState, about("Whether the party has arrived or was a no-show.")]
    hold_minutes: Annotated[
        int | None,
        about("Minutes from the event's start to the no-show cut-off, on the venue's clock."),
    ] = None


class TableBookingView(TableSeatView, frozen=True, kw_only=True):
    """A table booking with its prices."""

    rate_name: Annotated[str, about("Name of the rate.")]
    price: Annotated[MoneyView, about("Price of the table, including the deposit.")]
    deposit: Annotated[MoneyView, about("Part of `price` that is paid online, less refunds.")]
    balance_due: Annotated[MoneyView, about("Part of `price` that is still due at the door.")]
    balance_paid: Annotated[MoneyView, about("What the box office has taken, less repayments.")]
    balance_to_return: Annotated[
        MoneyView, about("Part of `balancePaid` that the venue has to give back.")
    ]
    is_ended: Annotated[bool, about("Whether the booking was cancelled, refunded or released.")]
    minimum_spend: Annotated[MoneyView, about("What the party must consume at the table.")]


def table_seat_view(order: Order, booking: TableBooking) -> TableSeatView:
    """Convert an order's table booking for the holder of a ticket."""
    has_arrived = table_bookings.has_arrived(order)
    return TableSeatView(
        zone_id=booking.zone_id,
        zone_name=booking.zone_name,
        table_name=booking.table_name,
        party_size=booking.party_size,
        state="arrived" if has_arrived else booking.state,
        hold_minutes=None if has_arrived else booking.hold_minutes,
    )


def table_booking_view(order: Order, booking: TableBooking) -> TableBookingView:
    """Convert an order's table booking for its buyer or the organizer."""
    return TableBookingView(
        **asdict(table_seat_view(order, booking)),
        rate_name=booking.rate.name,
        price=money(booking.price, order.currency),
        deposit=money(table_bookings.deposit(order), order.currency),
        balance_due=money(table_bookings.balance_due(order), order.currency),
        balance_paid=money(booking.balance_paid, order.currency),
        balance_to_return=money(table_bookings.balance_to_return(order), order.currency),
        is_ended=table_bookings.is_ended(order),
        minimum_spend=money(booking.rate.minimum_spend, order.currency),
    )


class DoorTableView(View, frozen=True, kw_only=True):
    """A table booking, as a device shows it."""

    order_id: Annotated[str, about("ID of the booking's order. All its tickets have the same.")]
    zone_name: ZoneName
    table_name: TableName = None
    party_size: PartySize
    balance_due: Annotated[MoneyView, about("What the box office has to take. 0 once paid.")]
    balance_to_return: Annotated[
        MoneyView | None, about("What the box office has to pay back, if anything.")
    ] = None
    is_no_show: Annotated[bool, about("Whether the table was released after the cut-off.")] = False


def door_table_view(order: Order) -> DoorTableView | None:
    """Convert an order's table booking for a device."""
    booking = order.table
    if booking is None:
        return None
    to_return = table_bookings.balance_to_return(order)
    return DoorTableView(
        order_id=order.id,
        zone_name=booking.zone_name,
        table_name=booking.table_name,
        party_size=booking.party_size,
        balance_due=money(table_bookings.balance_due(order), order.currency),
        balance_to_return=money(to_return, order.currency) if to_return else None,
        is_no_show=booking.state == "no-show",
    )
