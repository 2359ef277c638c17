"""Decides what a buyer gets back for returning tickets."""

from collections.abc import Collection
from datetime import UTC, datetime
from typing import Literal

import msgspec

from services.contracts.errors import ConflictError, InvalidError
from services.contracts.messages import DELETED_USER_ID
from services.ticketing.core.domain import (
    check_ins,
    orders,
    refund_policies,
    table_bookings,
    withdrawals,
)
from services.ticketing.core.domain.events import Event, start_time
from services.ticketing.core.domain.orders import Order, Ticket, has_entered

Reason = Literal["policy", "moved"]


class ReturnQuote(msgspec.Struct, frozen=True, kw_only=True):
    """The refund for returning tickets now.

    Args:
        order: the order as it would be after the return.
        amount: the refund in minor units.
        valid_until: when a lower percentage, or none, starts to apply.
    """

    order: Order
    ticket_ids: list[str]
    amount: int
    percent: int
    reason: Reason
    valid_until: datetime


def quote(
    order: Order,
    event: Event,
    ticket_ids: Collection[str] | None,
    now: datetime,
    *,
    holder_id: str | None = None,
) -> ReturnQuote:
    """Return the refund for the given tickets, or for all unused ones if `ticket_ids` is None.

    Only a ticket's holder can return it. `holder_id` is None for the order's payer. After a move,
    the payer can also return the tickets of a holder whose account is deleted. A table is returned
    only as a whole and by its buyer. After a move, that includes the tickets of the guests.

    Raises:
        InvalidError: a ticket does not belong to the order.
        ConflictError: the tickets cannot be returned (code ``not-refundable``).
    """
    withdrawal_deadline = withdrawals.deadline(order, event)
    if withdrawal_deadline is None or withdrawal_deadline <= now:
        withdrawal_deadline = None
        order = check_ins.without_provisional(order, ticket_ids, event, now)
    else:
        # Otherwise the organizer could end a withdrawal period that lasts beyond the start.
        order = check_ins.without_unproven(order, ticket_ids)
    chosen = [ticket for ticket in order.tickets if ticket_ids is None or ticket.id in ticket_ids]
    if ticket_ids is not None and (not chosen or len(chosen) != len(set(ticket_ids))):
        raise InvalidError("ticketIds: expected tickets of this order", field="ticketIds")
    is_free_table = order.table is not None and not order.total
    if not (order.payment.received or is_free_table) or order.payment.disputed:
        raise _not_refundable("the order is unpaid, or its payment is disputed")
    holder_ids = {holder_id}
    if holder_id is None and withdrawal_deadline is not None:
        # A refund policy is not enough, because the holder's downloaded ticket stays valid.
        holder_ids.add(DELETED_USER_ID)
        if order.table is not None:
            holder_ids.update(ticket.holder_id for ticket in order.tickets)
    unused_ids = [
        ticket.id
        for ticket in chosen
        if ticket.holder_id in holder_ids
        and _is_unused(ticket)
        and (withdrawal_deadline is not None or not ticket.has_used_add_on)
    ]
    if not unused_ids or (ticket_ids is not None and len(unused_ids) != len(chosen)):
        raise _not_refundable("only valid, unused tickets that you still hold can be returned")
    if order.table is not None:
        _check_table(order, len(unused_ids), holder_id)
    percent, reason, valid_until = _terms(order, event, withdrawal_deadline, now)
    if is_free_table:
        returned = orders.refunded(order, unused_ids, "CANCELLED")
    else:
        returned = orders.returned(order, unused_ids, percent)
    return ReturnQuote(
        order=returned,
        ticket_ids=unused_ids,
        amount=order.refundable - returned.refundable,
        percent=percent,
        reason=reason,
        valid_until=valid_until,
    )


def _check_table(order: Order, ticket_count: int, holder_id: str | None) -> None:
    # The price of a table does not depend on its tickets, so a partial refund would be due again.
    valid_count = sum(ticket.status in orders.SOLD for ticket in order.tickets)
    if holder_id is not None or ticket_count < valid_count:
        raise whole_table_error()


def whole_table_error() -> ConflictError:
    """Return the error for an attempt to return a part of a table."""
    return _not_refundable("a table is cancelled as a whole, by its buyer")


def _is_unused(ticket: Ticket) -> bool:
    # A listed ticket counts, because unpaid orders can block its take-back until the deadline.
    return (ticket.status == "ACTIVE" or ticket.is_listed) and not has_entered(ticket)


def _terms(
    order: Order, event: Event, withdrawal_deadline: datetime | None, now: datetime
) -> tuple[int, Reason, datetime]:
    """Return the percentage to refund, the reason for it, and its deadline."""
    start = start_time(event)
    if start is None or event.status not in {"PUBLISHED", "COMPLETED"}:
        raise _not_refundable("the event was cancelled")
    start = start.replace(tzinfo=UTC)
    if withdrawal_deadline is not None:
        return 100, "moved", withdrawal_deadline
    # An arrival before the door can open does not count, or the organizer could end the policy.
    if table_bookings.has_arrived(order) and not check_ins.is_premature(event, now):
        raise _not_refundable("the party has arrived")
    if order.table is not None and not order.total:
        return 100, "policy", max(start, now)
    if event.has_begun(now):
        raise _not_refundable("the event has started")
    # An earlier start must not bring forward the deadlines that the buyer agreed to.
    policy_start = max(start, order.event_start or start)
    tier = refund_policies.current_tier(order.refund_policy, policy_start, now)
    if tier is None:
        raise _not_refundable("the refund policy of this order allows no refund now")
    return tier.percent, "policy", min(tier.deadline(policy_start), start)


def _not_refundable(message: str) -> ConflictError:
    return ConflictError(message, code="not-refundable")
