"""Limits that keep one account from taking or blocking an event's tickets (ADR 52)."""

import math
from collections import Counter
from collections.abc import Collection, Sequence
from datetime import datetime, timedelta

from msgspec.structs import replace

from services.contracts.errors import ConflictError, ForbiddenError, TooManyRequestsError
from services.contracts.guest_buyers import is_guest_buyer
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import HELD, MAX_TICKETS, SOLD, Order
from services.ticketing.core.domain.table_bookings import holds_table
from services.ticketing.core.domain.ticket_types import TicketType

DEFAULT_BUYER_LIMIT = 10
MAX_TABLES_PER_BUYER = 2
# How long a checkout that was left unpaid counts towards blocking the buyer's next checkout.
ABANDONMENT_WINDOW = timedelta(days=1)
# Minutes that a buyer must wait after leaving the first, second, third (and so on) checkout unpaid.
COOL_DOWN_MINUTES = (0, 0, 5, 30, 120, 480)


def find_excess(
    new_order: Order, others: Sequence[Order], event: Event, ticket_types: Collection[TicketType]
) -> ConflictError | None:
    """Return an error if one buyer's orders exceed the limit of the event or of a ticket type."""
    if new_order.table is not None:
        return _find_table_excess(new_order, others)
    ordered_ids = {ticket.type_id for ticket in new_order.tickets}
    return find_count_excess(count_tickets([new_order, *others]), ordered_ids, event, ticket_types)


def _find_table_excess(new_order: Order, others: Sequence[Order]) -> ConflictError | None:
    # An order with fewer tickets than guests is the part that a guest has received by transfer.
    booked = [
        order
        for order in (new_order, *others)
        if order.table and order.table.party_size == len(order.tickets) and holds_table(order)
    ]
    if len(booked) <= MAX_TABLES_PER_BUYER:
        return None
    message = f"items: at most {MAX_TABLES_PER_BUYER} tables for each buyer of this event"
    return ConflictError(message, code="table-limit", field="items")


def count_tickets(orders: Sequence[Order]) -> Counter[str]:
    """Count the tickets that the limits apply to, by type. A listed ticket can be taken back."""
    return Counter(
        ticket.type_id
        for order in orders
        if order.table is None
        for ticket in order.tickets
        if ticket.status in HELD | SOLD or ticket.is_listed
    )


def find_count_excess(
    counts: Counter[str],
    ordered_ids: Collection[str],
    event: Event,
    ticket_types: Collection[TicketType],
) -> ConflictError | None:
    """Return an error if ticket counts exceed the limit of the event or of an ordered type.

    A type with a higher limit of its own is exempt from the default limit, but not from an event
    limit that the organizer has set.
    """
    for ticket_type in ticket_types:
        is_exceeded = ticket_type.buyer_limit and counts[ticket_type.id] > ticket_type.buyer_limit
        if is_exceeded and ticket_type.id in ordered_ids:
            message = f"{ticket_type.name}: at most {ticket_type.buyer_limit} for each buyer"
            return ConflictError(message, code="buyer-limit")
    limit = event.buyer_limit or DEFAULT_BUYER_LIMIT
    exempt_count = sum(
        counts[ticket_type.id]
        for ticket_type in ticket_types
        if event.buyer_limit is None and (ticket_type.buyer_limit or 0) > limit
    )
    if counts.total() - exempt_count > limit:
        message = f"items: at most {limit} for each buyer of this event, including unpaid tickets"
        return ConflictError(message, code="buyer-limit", field="items")
    return None


def find_cool_down(orders: Sequence[Order], now: datetime) -> TooManyRequestsError | None:
    """Return a 429 error if the buyer must wait after leaving several recent orders unpaid."""
    abandoned = [
        order.abandoned_at
        for order in orders
        if order.abandoned_at
        and not order.is_called_off
        and now - order.abandoned_at < ABANDONMENT_WINDOW
    ]
    if not abandoned:
        return None
    minutes = COOL_DOWN_MINUTES[min(len(abandoned), len(COOL_DOWN_MINUTES)) - 1]
    seconds = math.ceil((max(abandoned) - now).total_seconds()) + 60 * minutes
    if not minutes or seconds <= 0:
        return None
    message = (
        f"too many unpaid checkouts for this event: try again in {math.ceil(seconds / 60)} min"
    )
    return TooManyRequestsError(message, retry_after=seconds, code="cool-down")


def with_same_mailbox(
    order: Order, own_orders: Sequence[Order], mailbox_orders: Sequence[Order]
) -> list[Order]:
    """Return the orders that count towards the limits of an order's buyer.

    A guest buyer shares the limits with every order of the mailbox. An account shares them only
    with guest buyers. The added orders are returned as if the same buyer had placed them.
    """
    own_ids = {order.id, *(own.id for own in own_orders)}
    shared = [
        replace(other, user_id=order.user_id)
        for other in mailbox_orders
        if _is_received_by_guest(other, order)
        or (other.id not in own_ids and (order.guest_buyer or other.guest_buyer))
    ]
    return [*own_orders, *shared]


def _is_received_by_guest(part: Order, order: Order) -> bool:
    """Return whether `part` has only tickets that a guest buyer received from another mailbox."""
    is_foreign = part.mailbox_id != order.mailbox_id and part.user_id != order.user_id
    return is_foreign and all(is_guest_buyer(ticket.holder_id or "") for ticket in part.tickets)


def has_strict_limit(event: Event, ticket_types: Collection[TicketType]) -> bool:
    """Return whether the organizer has set a limit per buyer below the default."""
    limits = [event.buyer_limit, *(ticket_type.buyer_limit for ticket_type in ticket_types)]
    return any(limit and limit < DEFAULT_BUYER_LIMIT for limit in limits)


def confirmation_required_error(reason: str) -> ForbiddenError:
    """Return the error for a request that needs an account or a guest token (ADR 100)."""
    message = f"{reason}: confirm your email address with a code, or sign in"
    return ForbiddenError(message, code="confirmation-required")


def too_many_unpaid_error() -> ConflictError:
    """Return the error for a buyer who would hold more than `MAX_TICKETS` unpaid tickets."""
    message = f"at most {MAX_TICKETS} unpaid tickets at a time: pay or cancel an order first"
    return ConflictError(message, code="too-many-unpaid")
