"""Derives from an order whether it holds a table, and what its party still owes (ADR 134)."""

from collections.abc import Iterable, Mapping, Sequence
from datetime import UTC, datetime, timedelta

from msgspec.structs import replace

from services.contracts import nights
from services.ticketing.core.domain.events import Event, start_time
from services.ticketing.core.domain.orders import HELD, SOLD, Order, has_entered
from services.ticketing.core.domain.zones import TableBooking, Zone, count_unseated


def has_arrived(order: Order) -> bool:
    """Return whether a guest has entered or paid at the door, or staff have seen the party."""
    booking = order.table
    if booking is None:
        return False
    is_seen = booking.state == "arrived" or booking.balance_entry_id is not None
    return is_seen or any(ticket.used_at or has_entered(ticket) for ticket in order.tickets)


def holds_table(order: Order) -> bool:
    """Return whether an order has a table: it has held or sold tickets, or a guest has entered."""
    return order.table is not None and any(
        ticket.status in HELD or ticket.counts_as_sold or has_entered(ticket)
        for ticket in order.tickets
    )


def bookings_of(orders: Iterable[Order]) -> list[TableBooking]:
    """Return the bookings of the orders that hold a table."""
    return [order.table for order in orders if order.table and holds_table(order)]


def deposit(order: Order) -> int:
    """Return the part of a table's price that was charged online and counts towards it.

    The share of a refunded ticket does not count, because the table's price stays the same.
    """
    released_ids = order.table.released_ticket_ids if order.table else ()
    return sum(
        ticket.face_value
        for ticket in order.tickets
        if ticket.status in HELD | SOLD or (ticket.id in released_ids and ticket.retained)
    )


def is_ended(order: Order) -> bool:
    """Return whether a booking is cancelled, refunded or released, so that its price is not owed.

    A no-show whose guests have entered after all still owes the price.
    """
    has_come_late = bool(order.table and order.table.released_ticket_ids) and holds_table(order)
    return not order.has_tickets(*HELD, *SOLD) and not has_come_late


def unpaid_price(order: Order) -> int:
    """Return a table's price less its deposit and the door payments. An excess is negative."""
    booking = order.table
    return 0 if booking is None else booking.price - deposit(order) - booking.balance_paid


def balance_due(order: Order) -> int:
    """Return what the box office still has to take for a table, in minor units."""
    return 0 if is_ended(order) else max(unpaid_price(order), 0)


def balance_to_return(order: Order) -> int:
    """Return what the box office took in excess, or for a booking that has ended since.

    A chargeback of the deposit gives the buyer no claim to the balance.
    """
    if order.table is None or any(ticket.is_charged_back for ticket in order.tickets):
        return 0
    return order.table.balance_paid if is_ended(order) else max(-unpaid_price(order), 0)


def with_balance_payment(order: Order, entry_id: str, amount: int) -> Order:
    """Return a copy of an order with one more payment at the box office."""
    booking = order.table and replace(
        order.table, balance_paid=order.table.balance_paid + amount, balance_entry_id=entry_id
    )
    return replace(order, table=booking)


def with_balance_change(order: Order, amount: int) -> Order:
    """Return a copy of an order with an amount added to its paid balance.

    Unlike `with_balance_payment`, this does not mark the party as arrived. A repayment is negative.
    """
    booking = order.table and replace(order.table, balance_paid=order.table.balance_paid + amount)
    return replace(order, table=booking)


def with_remaining_payments(order: Order, amounts: Mapping[str, int]) -> Order:
    """Return a copy of an order with the payments that a void leaves, by entry ID, oldest first."""
    booking = order.table and replace(
        order.table,
        balance_paid=sum(amounts.values()),
        balance_entry_id=order.table.balance_entry_id and next(reversed(list(amounts)), None),
    )
    return replace(order, table=booking)


def cut_off(event: Event, hold_minutes: int | None) -> datetime | None:
    """Return the instant at a number of minutes after an event's start, on the venue's clock."""
    start = start_time(event)
    if start is None or hold_minutes is None:
        return None
    local_time = nights.local(start, event.time_zone) + timedelta(minutes=hold_minutes)
    return nights.instant(local_time, event.time_zone).replace(tzinfo=UTC)


def has_room(zone: Zone, others: Sequence[TableBooking], booking: TableBooking) -> bool:
    """Return whether one more booking has a table, without taking that of another party."""
    return count_unseated(zone, [*others, booking]) == count_unseated(zone, others)


def seated(zone: Zone, others: Sequence[TableBooking], order: Order) -> Order | None:
    """Return an order that takes a table, or None if its zone has none left for the party.

    An order that takes a table again has lost the one that it was assigned before.
    """
    booking = order.table and replace(order.table, table_name=None)
    return replace(order, table=booking) if booking and has_room(zone, others, booking) else None
