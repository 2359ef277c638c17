"""What others are told of orders and ticket types."""

from collections.abc import Sequence
from datetime import datetime
from typing import Any

from services.contracts.messages import (
    Message,
    OrderConfirmed,
    OrderDisputed,
    OrderRefunded,
    OrderRefundFailed,
    OrderRejected,
    TicketTypeCreated,
    TicketTypeUpdated,
)
from services.ticketing.domain.money import major
from services.ticketing.domain.orders import SOLD, Order
from services.ticketing.domain.ticket_types import TicketType


def order_changed(
    before: Order | None, changed: Order, *, creator_id: str | None, has_others: bool = False
) -> Sequence[Message]:
    """Return what is told of an order's change, nothing where it concerns nobody else.

    Args:
        before: the order as it was, ``None`` for a new one.
        changed: the order as it is.
        creator_id: whose event it is for.
        has_others: whether the buyer has good or used tickets for the event by other orders.
    """
    ids: dict[str, Any] = {
        "order_id": changed.id,
        "user_id": changed.user_id,
        "event_id": changed.event_id,
        "event_name": changed.checkout.title,
    }
    messages: list[Message] = [
        OrderDisputed(**ids, creator_id=creator_id, outcome=dispute.outcome, dispute_id=dispute.id)
        for dispute in changed.payment.disputes
        if before is not None and dispute not in before.payment.disputes
    ]
    if changed.status == "COMPLETED" and (before is None or before.status != "COMPLETED"):
        return [OrderConfirmed(**ids, creator_id=creator_id), *messages]
    if before is None:
        return []
    if changed.status == "CANCELLED" and before.status == "PENDING":
        has_failed = changed.payment.is_processing and not changed.payment.received
        messages.append(OrderRejected(**ids, payment_failed=has_failed))
    if (
        changed.has_failed_refund
        and changed.payment.failed_refunds != before.payment.failed_refunds
    ):
        owed = major(changed.owed, changed.currency)
        messages.append(
            OrderRefundFailed(**ids, creator_id=creator_id, amount=owed, currency=changed.currency)
        )
    elif changed.refund_due > before.refund_due or _is_taken_back(before, changed):
        is_whole = not changed.has_tickets(*SOLD)
        keeps = has_others or any(ticket.keeps_place for ticket in changed.tickets)
        unaware = creator_id if _is_refunded_unasked(before, changed) else None
        amount = major(_total_refund(changed) - _total_refund(before), changed.currency)
        messages.append(
            OrderRefunded(
                **ids,
                keeps_tickets=keeps,
                is_whole=is_whole,
                creator_id=unaware,
                amount=amount,
                currency=changed.currency,
            )
        )
    return messages


def _total_refund(order: Order) -> int:
    return max(order.refund_due, order.payment.refunded)


def _is_taken_back(before: Order, changed: Order) -> bool:
    """Tell whether an order lost a good ticket, a free one too, or all its money after the door."""
    had, has = (sum(one.status in SOLD for one in order.tickets) for order in (before, changed))
    return has < had or (before.status, changed.status) == ("COMPLETED", "CANCELLED")


def _is_refunded_unasked(before: Order, changed: Order) -> bool:
    """Tell whether somebody at the provider paid back more of a sold order than we asked for."""
    known = max(before.refund_due, before.payment.refunded)
    return before.status == "COMPLETED" and changed.payment.refunded > known


def type_created(ticket_type: TicketType, now: datetime) -> Message:
    """Return what is told of a new type."""
    price = major(ticket_type.price_at(now), ticket_type.currency)
    return TicketTypeCreated(
        event_id=ticket_type.event_id,
        ticket_type_id=ticket_type.id,
        price=price,
        currency=ticket_type.currency,
        is_available=ticket_type.is_available_at(now),
    )


def type_updated(ticket_type: TicketType, now: datetime) -> Message:
    """Return what is told of a changed type, or price."""
    price = major(ticket_type.price_at(now), ticket_type.currency)
    return TicketTypeUpdated(
        ticket_type_id=ticket_type.id,
        price=price,
        currency=ticket_type.currency,
        is_available=ticket_type.is_available_at(now),
    )
