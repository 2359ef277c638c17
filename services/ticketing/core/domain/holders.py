"""Separates what the payer of an order and the holders of its tickets own and see (ADR 80)."""

from msgspec.structs import replace

from services.contracts.messages import DELETED_USER_ID
from services.ticketing.core.domain.orders import SOLD, Order, Ticket


def is_in_possession(ticket: Ticket) -> bool:
    """Return whether the holder still has a ticket. Listing it for resale does not change that."""
    return ticket.status in SOLD or ticket.is_listed


def tickets_of(order: Order, user_id: str) -> tuple[Ticket, ...]:
    """Return the tickets of an order that a user holds, in any status."""
    return tuple(ticket for ticket in order.tickets if order.holder_of(ticket) == user_id)


def has_tickets(order: Order, user_id: str) -> bool:
    """Return whether a user is in possession of one of an order's tickets."""
    return any(is_in_possession(ticket) for ticket in tickets_of(order, user_id))


def attends(order: Order, user_id: str) -> bool:
    """Return whether a user has one of an order's tickets, or used one that was later refunded."""
    is_admitted = any(ticket.used_at for ticket in tickets_of(order, user_id))
    return is_admitted or has_tickets(order, user_id)


def part_held_by(order: Order, user_id: str) -> Order:
    """Return a copy with only one user's tickets and without the promo code. Never store it."""
    return replace(order, tickets=tickets_of(order, user_id), code=None)


def door_group(order: Order, scanned: Ticket) -> Order:
    """Return a copy with only the tickets that a ticket's code can admit. Never store it."""
    # All deleted accounts have the same ID, so that ID does not identify a holder.
    if scanned.holder_id == DELETED_USER_ID:
        return replace(order, tickets=(scanned,), code=None)
    tickets = tuple(ticket for ticket in order.tickets if ticket.holder_id == scanned.holder_id)
    return replace(order, tickets=tickets, code=None)


def as_seen_by_payer(order: Order) -> Order:
    """Return a copy without the names, generations and scans of transferred tickets."""
    tickets = tuple(
        replace(
            ticket,
            attendee_name="",
            generation=0,
            reissued_at=(),
            used_at=None,
            door=None,
            add_ons=tuple(replace(add_on, redemptions=()) for add_on in ticket.add_ons),
        )
        if ticket.holder_id
        else ticket
        for ticket in order.tickets
    )
    return replace(order, tickets=tickets)


def without_names(order: Order) -> Order:
    """Return what a suspended organizer sees of an order (ADR 96). Never store it.

    An order that the organizer issued is unchanged, since the organizer entered its names.
    """
    if order.is_issued_by_organizer:
        return order
    tickets = tuple(replace(ticket, attendee_name="") for ticket in order.tickets)
    return replace(order, user_id=DELETED_USER_ID, tickets=tickets)


def without_holder(order: Order, user_id: str) -> Order:
    """Return a copy in which the tickets that a deleted user received are anonymized."""
    tickets = tuple(
        replace(ticket, holder_id=DELETED_USER_ID, attendee_name="", answers=())
        if ticket.holder_id == user_id
        else ticket
        for ticket in order.tickets
    )
    return replace(order, tickets=tickets)
