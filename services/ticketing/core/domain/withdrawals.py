"""Decides until when an order can be withdrawn after a move or a stricter entry rule (ADR 85)."""

from datetime import UTC, datetime

from msgspec.structs import replace

from services.contracts import moves
from services.contracts.messages import DELETED_USER_ID
from services.ticketing.core.domain import refund_policies
from services.ticketing.core.domain.events import Event, start_time
from services.ticketing.core.domain.orders import Order


def with_payment_time(before: Order, after: Order, event: Event, now: datetime) -> Order:
    """Return a copy of `after` that records a payment which arrives after the event has moved."""
    changed_at = event.withdrawable_since
    is_paid_now = after.payment.received and not before.payment.received
    if is_paid_now and changed_at is not None and after.created_at <= changed_at:
        return replace(after, paid_after_move_at=now)
    return after


def with_restarted_deadline(before: Order, after: Order, event: Event, now: datetime) -> Order:
    """Return a copy of `after` with its deadline, if a payment or a decided dispute restarts it."""
    is_paid_now = after.paid_after_move_at != before.paid_after_move_at
    is_dispute_changed = after.dispute_history != before.dispute_history
    is_returnable = not after.payment.disputed and event.status != "CANCELLED"
    if not is_returnable or not (is_paid_now or is_dispute_changed):
        return after
    end = deadline(after, event)
    return replace(after, restarted_deadline=end) if end and now < end else after


def deadline_to_announce(before: Order | None, after: Order, user_id: str) -> datetime | None:
    """Return a deadline that has just restarted, if the user has a paid ticket to return."""
    if before is None or before.restarted_deadline == after.restarted_deadline:
        return None
    if after.table is not None and user_id != after.buyer_id:
        return None
    # The payer can also return the tickets of a holder whose account is deleted.
    holder_ids = {user_id, DELETED_USER_ID} if user_id == after.buyer_id else {user_id}
    can_return = any(
        ticket.price and (ticket.status == "ACTIVE" or ticket.is_listed)
        for ticket in after.tickets
        if after.holder_of(ticket) in holder_ids
    )
    return after.restarted_deadline if can_return else None


def deadline(order: Order, event: Event) -> datetime | None:
    """Return the end of an order's withdrawal period, or None if the order has none.

    An unpaid or disputed order cannot be returned. The period therefore starts again when the
    payment arrives, and when a dispute that was open during the period is decided.
    """
    start = start_time(event)
    changed_at = event.withdrawable_since
    if start is None or changed_at is None or changed_at < order.created_at:
        return None
    start = start.replace(tzinfo=UTC)
    end = moves.withdrawal_deadline(changed_at, start)
    if order.paid_after_move_at is not None and order.paid_after_move_at > changed_at:
        end = max(end, _restarted(order.paid_after_move_at, start))
    opened_at: dict[str, datetime] = {}
    for change in order.dispute_history:
        is_in_period = opened_at.setdefault(change.dispute.id, change.at) < end
        if is_in_period and change.dispute.state != "open" and change.at > changed_at:
            end = max(end, _restarted(change.at, start))
    return end


def excludes_refund(order: Order, event: Event, now: datetime) -> bool:
    """Return whether neither the refund policy nor a move lets the holders return paid tickets."""
    start = start_time(event)
    if start is None or not order.total or now < (deadline(order, event) or now):
        return False
    start = start.replace(tzinfo=UTC)
    policy_start = max(start, order.event_start or start)
    return refund_policies.current_tier(order.refund_policy, policy_start, now) is None


def _restarted(at: datetime, start: datetime) -> datetime:
    # Banks often decide after the event, when its start can no longer end the period.
    return moves.withdrawal_deadline(at, start) if at < start else at + moves.WITHDRAWAL_PERIOD
