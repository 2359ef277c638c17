"""What staff and the no-show job do to a table booking (ADR 135)."""

from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Final

from msgspec.structs import replace

from services.contracts.errors import ConflictError, InvalidError
from services.ticketing.core.domain import orders, table_bookings, withdrawals
from services.ticketing.core.domain.event_changes import EventChange
from services.ticketing.core.domain.events import Event, start_time
from services.ticketing.core.domain.orders import SOLD, Order
from services.ticketing.core.domain.zones import TableBooking, Zone, count_unseated
from services.ticketing.door.domain.devices import Device
from services.ticketing.waiting_list.domain.resales import taken_back

# How long after a cut-off the job waits for the scans of a device that is offline.
OFFLINE_GRACE: Final = timedelta(minutes=30)
# A device that was silent for this long before the cut-off is not in use.
DEVICE_IDLE: Final = timedelta(hours=6)


def booking_of(order: Order) -> TableBooking:
    """Return the booking of an order that is known to have one."""
    if order.table is None:
        raise ValueError(f"{order.id} books no table")
    return order.table


def available_party_sizes(zone: Zone, bookings: Sequence[TableBooking], places: int) -> list[int]:
    """Return the party sizes that a zone has a table for, and that fit into the places left."""
    largest = min(max(table.max_party for table in zone.tables), places)
    party = TableBooking(
        zone_id="", zone_name="", rate=zone.rates[0], party_size=0, state="expected"
    )
    return [
        size
        for size in range(1, largest + 1)
        if table_bookings.has_room(zone, bookings, replace(party, party_size=size))
    ]


def assigned(
    order: Order, zone: Zone, others: Sequence[TableBooking], table_name: str | None
) -> Order:
    """Return a copy of an order at a table, or at none. The party may be below its minimum.

    Raises:
        InvalidError: the zone has no such table, or the party is too large for it.
        ConflictError: another party has the table (``table-taken``), or a party would be left
            without a table that fits (``table-needed``).
    """
    before = booking_of(order)
    after = replace(before, table_name=table_name)
    if table_name is not None:
        sizes = {table.name: table.max_party for table in zone.tables}
        if sizes.get(table_name, 0) < before.party_size:
            message = f"tableName: expected a table of the zone that seats {before.party_size}"
            raise InvalidError(message, field="tableName")
        if any(other.table_name == table_name for other in others):
            message = "tableName: is assigned to another party"
            raise ConflictError(message, code="table-taken", field="tableName")
    if count_unseated(zone, [*others, after]) > count_unseated(zone, [*others, before]):
        message = "tableName: would leave a party without a table that fits"
        raise ConflictError(message, code="table-needed", field="tableName")
    return replace(order, table=after)


def held_longer(order: Order, hold_minutes: int | None) -> Order:
    """Return a copy of an order with a later cut-off, or with none.

    Raises:
        InvalidError: the cut-off is earlier than the one that the party was promised.
    """
    booking = booking_of(order)
    if hold_minutes is not None and (
        booking.hold_minutes is None or hold_minutes < booking.hold_minutes
    ):
        raise InvalidError("holdMinutes: expected a later cut-off", field="holdMinutes")
    return replace(order, table=replace(booking, hold_minutes=hold_minutes))


def arrived(order: Order) -> Order:
    """Return a copy of an order whose party has come, so that no cut-off applies."""
    return replace(order, table=replace(booking_of(order), state="arrived", hold_minutes=None))


def minutes_brought_forward(change: EventChange) -> int:
    """Return by how many minutes an event now starts earlier on the same night, or 0."""
    before = start_time(change.before)
    after = start_time(change.after)
    if before is None or after is None or change.is_move:
        return 0
    return max((before - after) // timedelta(minutes=1), 0)


def ends_arrivals(change: EventChange) -> bool:
    """Return whether parties must come again. Check-ins end likewise: see `is_premature`."""
    return change.is_move and not change.after.has_begun(change.at)


def awaits_scans(devices: Sequence[Device], cut_off: datetime, now: datetime) -> bool:
    """Return whether a device may still hold an entry from before the cut-off."""
    return now < cut_off + OFFLINE_GRACE and any(
        device.unsent_scans or device.last_seen_at < cut_off
        for device in devices
        if device.last_seen_at and device.last_seen_at > cut_off - DEVICE_IDLE
        if not device.is_revoked
    )


def is_running(event: Event, now: datetime) -> bool:
    """Return whether an event is upcoming or running, and its tickets were not all refunded."""
    is_called_off = event.status == "CANCELLED" or event.refunded_at is not None
    return event.date is not None and not is_called_off and not event.has_ended(now)


def after_cut_off(order: Order, event: Event, now: datetime) -> Order:
    """Return a copy of an order whose cut-off has passed. No cut-off applies to the copy.

    The tickets of a party that has not come are cancelled, and the organizer retains the deposit.
    A buyer who may still withdraw after a move gets the deposit back instead.
    """
    if table_bookings.has_arrived(order):
        return arrived(order)
    booking = replace(booking_of(order), hold_minutes=None)
    ticket_ids = tuple(ticket.id for ticket in order.tickets if ticket.status in SOLD)
    if not ticket_ids or not is_running(event, now):
        return replace(order, table=booking)
    booking = replace(booking, state="no-show")
    if order.payment.received and now < (withdrawals.deadline(order, event) or now):
        return replace(orders.returned(order, ticket_ids, 100), table=booking)
    released = orders.returned(order, ticket_ids, 0)
    released = released.with_ticket_status({"REFUNDED"}, "CANCELLED", ticket_ids)
    return replace(released, table=replace(booking, released_ticket_ids=ticket_ids))


def can_reinstate(order: Order) -> bool:
    """Return whether a no-show has cancelled tickets whose deposit has not gone back since."""
    tickets = [order.ticket(ticket_id) for ticket_id in booking_of(order).released_ticket_ids]
    is_paid = not order.payment.received or (order.status == "COMPLETED" and not order.payment.lost)
    return bool(tickets) and is_paid and all(item.retained == item.price for item in tickets)


def reinstated(order: Order) -> Order:
    """Return a copy of an order whose party has come after all, with valid tickets."""
    booking = booking_of(order)
    for ticket_id in booking.released_ticket_ids:
        order = taken_back(order, order.ticket(ticket_id))
    table = replace(booking, released_ticket_ids=())
    return arrived(replace(order, status="COMPLETED", table=table))
