"""Builds the order and the admissions of a door sale, and takes them back after a void."""

import uuid
from collections.abc import Mapping

from msgspec.structs import replace

from services.contracts.messages import DELETED_USER_ID
from services.ticketing.box_office.domain.entries import Entry
from services.ticketing.box_office.domain.prices import PRICE_GRACE
from services.ticketing.core.domain import channels, order_numbers
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import (
    Checkout,
    DoorSale,
    Order,
    Ticket,
    has_entered,
    refunded,
)
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.door.domain import scans
from services.ticketing.door.domain.projection import projected
from services.ticketing.door.domain.scans import Scan


def new_order(entry: Entry, types: Mapping[str, TicketType], event: Event) -> Order:
    """Return the confirmed order of a sale. It has no buyer, no fee and no online payment."""
    tickets = tuple(
        Ticket(
            id=f"ticket_{uuid.uuid4()}",
            type_id=line.type_id,
            type_name=line.type_name,
            attendee_name="",
            price=line.unit_price,
            status="ACTIVE",
            vat_rate=types[line.type_id].vat_rate,
        )
        for line in entry.lines
        for _ in range(line.quantity)
    )
    return Order(
        id=f"order_{uuid.uuid4()}",
        number=order_numbers.generate(),
        user_id=DELETED_USER_ID,
        event_id=entry.event_id,
        currency=types[tickets[0].type_id].currency,
        tickets=tickets,
        status="COMPLETED",
        created_at=entry.at,
        held_until=entry.at,
        checkout=Checkout(success_url="", cancel_url="", title=event.title, ends_at=entry.at),
        refund_policy=(),
        channel=channels.DOOR,
        door_sale=DoorSale(
            shift_id=entry.shift_id, device_id=entry.device_id or "", tender=entry.tender or ""
        ),
    )


def admitted(order: Order, entry: Entry, gate_id: str) -> tuple[Order, list[Scan]]:
    """Return a new order whose guests have entered, and the rows for the scan log."""
    rows: list[Scan] = []
    for ticket in order.tickets:
        scan_id = str(uuid.uuid4())
        scan = Scan(
            id=scans.row_ids(order.event_id, scan_id).first,
            scan_id=scan_id,
            event_id=order.event_id,
            action="in",
            is_online=entry.is_online,
            at=entry.at,
            received_at=entry.received_at,
            device_id=entry.device_id,
            gate_id=gate_id,
            ticket_id=ticket.id,
            affects_state=True,
            is_sale=True,
        )
        folded = scans.fold([scan], "never")
        order = projected(order, ticket.id, folded)
        rows += folded.scans
    return order, rows


def without_late_guest(order: Order, sale: Entry) -> Order | None:
    """Return the next version of a guest list entry, without the ticket that a sale replaces.

    Returns None unless that ticket is for the sale's event, is unused, and has missed its cut-off.
    """
    if order.guest is None or order.event_id != sale.event_id:
        return None
    if order.valid_until is None or sale.at + PRICE_GRACE < order.valid_until:
        return None
    ticket = order.ticket(sale.replaces_ticket_id or "")
    if ticket.status != "ACTIVE" or has_entered(ticket):
        return None
    return replace(refunded(order, [ticket.id], "CANCELLED"), version=order.version + 1)


def oversold(order: Order) -> Order:
    """Return a copy of a new order that the stock accepts although too few tickets are left."""
    return replace(order, door_sale=order.door_sale and replace(order.door_sale, is_oversold=True))


def voided(order: Order) -> Order:
    """Return the next version of an order, in which no ticket was sold or used."""
    tickets = tuple(
        replace(ticket.revoked("CANCELLED"), used_at=None, door=None) for ticket in order.tickets
    )
    return replace(
        order,
        tickets=tickets,
        status="CANCELLED",
        door_sale=order.door_sale and replace(order.door_sale, is_voided=True),
        version=order.version + 1,
    )
