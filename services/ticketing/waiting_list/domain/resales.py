"""The rules of resale at face value (ADR 79 and ADR 85).

A listed ticket is CANCELLED and retains its whole price. The door therefore rejects it, and the
order's money does not change until the next buyer has paid.
"""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Final

import msgspec
from msgspec.structs import replace

from services.contracts.errors import ConflictError
from services.ticketing.core.domain import money, orders
from services.ticketing.core.domain.bookings import totals_of
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import (
    Order,
    Ticket,
    TicketStatus,
    door_state,
    has_entered,
)
from services.ticketing.core.domain.stock import Allotment, StockChange
from services.ticketing.core.domain.ticket_types import TicketType, with_event_capacity
from services.ticketing.waiting_list.domain.entries import is_sale_closed

# Each listing can cause an offer and its withdrawal, so the limit protects the users who wait.
MAX_LISTINGS: Final = 3


class ResaleQuote(msgspec.Struct, frozen=True, kw_only=True):
    """The terms of a listing, in minor units. `Allotment` describes the fields that it stores.

    Args:
        is_reduced: whether the type's price has fallen, so that the refund is not a full one.
    """

    currency: str
    face_value: int
    refund: int
    max_fee: int
    is_reduced: bool


def quote(order: Order, ticket: Ticket, ticket_type: TicketType, now: datetime) -> ResaleQuote:
    """Return the terms on which a resale costs the organizer no revenue.

    Raises:
        ConflictError: nothing would be refunded.
    """
    face_value = min(ticket.face_value, ticket_type.price_at(now))
    share = _share(order, ticket.id)
    refund = share
    add_on_price = ticket.price - ticket.admission_price
    if face_value < (paid := ticket.admission_price - ticket.booking_fee):
        unit = money.step(order.currency)
        refund = min(
            share, ticket.admission_price * face_value // paid // unit * unit + add_on_price
        )
    if not refund:
        raise ConflictError("there is no payment to refund for this ticket", code="not-resellable")
    lost_revenue = totals_of(order).earned - totals_of(resold(order, ticket.id, now, refund)).earned
    # The add-ons return to their stock, so the next buyer's ticket does not have to cover them.
    lost_revenue -= add_on_price - sum(add_on.fee for add_on in ticket.add_ons)
    return ResaleQuote(
        currency=order.currency,
        face_value=face_value,
        refund=refund,
        max_fee=max(face_value - lost_revenue, 0),
        is_reduced=refund < share,
    )


def check_expected_refund(terms: ResaleQuote, expected_refund: float | None) -> None:
    """Check that the payer has seen a refund. Clients that send none show a full refund.

    Raises:
        ConflictError: with the code ``amount-changed``.
    """
    refund = money.major(terms.refund, terms.currency)
    if terms.is_reduced if expected_refund is None else expected_refund != refund:
        message = f"expectedRefund: the refund is now {refund:.2f} {terms.currency}"
        raise ConflictError(message, code="amount-changed", field="expectedRefund")


def without_holds(types: Sequence[TicketType], in_orders: Mapping[str, int]) -> list[TicketType]:
    """Return all ticket types of an event as they would be if no unpaid order held new tickets.

    `in_orders` is the number of listed tickets in unpaid orders, by ticket type ID.
    """
    released = [
        item.with_change(StockChange(item.id, held=in_orders.get(item.id, 0) - item.held))
        for item in types
    ]
    capacity = next((item.event_capacity for item in types if item.event_capacity), None)
    return with_event_capacity(released, capacity)


def check_listable(
    order: Order, ticket: Ticket, ticket_type: TicketType | None, event: Event | None, now: datetime
) -> None:
    """Check that a ticket can be listed for resale. `ticket_type` comes from `without_holds`.

    Raises:
        ConflictError: the ticket or its sale does not allow a listing.
    """
    is_used = has_entered(ticket) or any(add_on.redeemed for add_on in ticket.add_ons)
    if ticket.status != "ACTIVE" or is_used or order.payment.disputed:
        raise ConflictError("only a valid, unused ticket can be resold", code="not-resellable")
    if order.table is not None:
        raise ConflictError("a ticket for a table can only be transferred", code="not-resellable")
    if not order.payment.received or not _share(order, ticket.id):
        raise ConflictError("there is no payment to refund for this ticket", code="not-resellable")
    if ticket_type is None or is_sale_closed(ticket_type, event, now):
        raise ConflictError("the event has started or its sale is closed", code="resale-closed")
    if event is not None and event.blocks_resale:
        raise ConflictError("the organizer does not allow resale", code="resale-disabled")
    # Other listed tickets do not count, or only the first ticket of an order could be listed.
    if replace(ticket_type, listed=0).available:
        raise ConflictError("the ticket type is not sold out", code="not-sold-out")
    if ticket.listing_count >= MAX_LISTINGS:
        message = f"a ticket can be listed at most {MAX_LISTINGS} times"
        raise ConflictError(message, code="listing-limit")


def new_listing(order: Order, ticket: Ticket, terms: ResaleQuote) -> Allotment:
    """Return the empty allotment that a ticket is released into when it is listed."""
    return Allotment(
        id=f"resale_{ticket.id}_{ticket.listing_count}",
        event_id=order.event_id,
        type_id=ticket.type_id,
        kind="resale",
        owner_id="",
        size=1,
        remaining=0,
        listed_ticket_id=ticket.id,
        origin_id=ticket.allotment_id,
        face_value=terms.face_value,
        refund=terms.refund,
        max_fee=terms.max_fee,
    )


def listed(order: Order, ticket: Ticket, listing: Allotment, now: datetime) -> Order:
    """Return a copy of an order with a ticket listed for resale."""
    return order.with_ticket(
        replace(
            ticket,
            status="CANCELLED",
            retained=ticket.price,
            listed_at=now,
            allotment_id=listing.id,
            listing_count=ticket.listing_count + 1,
        )
    )


def taken_back(order: Order, ticket: Ticket) -> Order:
    """Return a copy of an order in which a listed ticket is valid again, or used.

    `stock.plan` takes the ticket from its listing, and then clears `listed_at`.
    """
    if has_entered(ticket):
        door = door_state(ticket)
        door = replace(door, used_at=door.scanned_at)
        used = replace(ticket, status="USED", retained=0, used_at=door.used_at, door=door)
        return order.with_ticket(used)
    status: TicketStatus = "DISPUTED" if order.payment.disputed else "ACTIVE"
    return order.with_ticket(replace(ticket, status=status, retained=0))


def forfeited(order: Order, ticket: Ticket) -> Order:
    """Return a copy of an order in which a resold ticket stays cancelled, without a refund."""
    return order.with_ticket(replace(ticket, listed_at=None, allotment_id=None))


def resold(order: Order, ticket_id: str, now: datetime, refund: int | None = None) -> Order:
    """Return a copy of an order in which a resold ticket is marked for refund.

    `refund` defaults to the ticket's share of the payment. No refund exceeds what is left of it.
    """
    share = _share(order, ticket_id)
    ticket = order.ticket(ticket_id)
    # An offline device can report a redemption after the listing.
    redeemed = ticket.redeemed_price
    refund = share if refund is None else min(max(refund - redeemed, 0), order.refundable)
    retained = 0
    if refund < share:
        unit = money.step(order.currency)
        retained = money.fraction(ticket.price - redeemed, share - refund, share, unit=unit)
    ticket = replace(ticket.given_back(retained), resold_at=now)
    return orders.with_ticket_refunded(order, ticket, refund)


def _share(order: Order, ticket_id: str) -> int:
    """Return a ticket's share of what is left of the payment."""
    return order.refundable - orders.returned(order, [ticket_id], 100).refundable
