"""Builds the broker messages that announce changes to orders and ticket types."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any, Literal

from services.contracts.messages import (
    ComplimentaryOrderUpdated,
    Message,
    OrderConfirmed,
    OrderDisputed,
    OrderRefunded,
    OrderRefundFailed,
    OrderRejected,
    PaymentWarningReceived,
    TicketTypeCreated,
    TicketTypeUpdated,
)
from services.kit.runtime.clock import instant_text
from services.ticketing.core.domain import holders, withdrawals
from services.ticketing.core.domain.money import major
from services.ticketing.core.domain.orders import Order, changed_disputes
from services.ticketing.core.domain.ticket_types import TicketType

RefundReason = Literal[
    "amount",
    "returned",
    "holder-returned",
    "resold",
    "bank-transfer",
    "dispute-reversed",
    "no-show",
]


def order_changed(
    before: Order | None,
    after: Order,
    *,
    creator_id: str | None,
    has_other_tickets: bool = False,
    reason: RefundReason | None = None,
) -> Sequence[Message]:
    """Return the messages to publish for a change of an order. The list can be empty.

    Args:
        before: the previous state of the order, or None for a new order.
        after: the new state of the order.
        creator_id: the ID of the event's creator.
        has_other_tickets: whether the buyer has valid or used tickets for the event in other
            orders.
        reason: what caused a refund. See `OrderRefunded`.
    """
    if after.is_cart:
        return []
    if after.is_issued_by_organizer:
        return _guest_order_changed(before, after) if after.guest and after.guest.email else []
    ids: dict[str, Any] = {
        "order_id": after.id,
        "order_number": after.number,
        "user_id": after.user_id,
        "event_id": after.event_id,
        "event_name": after.checkout.title,
        "language": after.language,
    }
    messages = _dispute_messages(before, after, ids, creator_id) if before else []
    early_refund = _early_refund(
        before, after, ids, creator_id, has_other_tickets=has_other_tickets
    )
    failure = _refund_failure(before, after, ids, creator_id)
    if _is_confirmed(before, after):
        ordered_at = instant_text(after.created_at) if before else None
        confirmed = OrderConfirmed(
            **ids,
            creator_id=creator_id,
            ordered_at=ordered_at,
            withdrawable_until=withdrawable_until(before, after, after.buyer_id),
        )
        return [confirmed, *messages, *early_refund, *failure]
    if before is None:
        return []
    if after.status == "CANCELLED" and before.status == "PENDING":
        # A payment that has still arrived is announced with its refund.
        is_called_off = after.is_called_off and not after.payment.received
        messages.append(
            OrderRejected(
                **ids, payment_failed=after.has_failed_payment, is_called_off=is_called_off
            )
        )
    by_bank = after.payment.refunded_by_bank - before.payment.refunded_by_bank
    if failure and after.payment.failed_refunds != before.payment.failed_refunds:
        # Only the failure is announced, so that no message promises the refund that has failed.
        return [*messages, *failure]
    if by_bank or after.refund_due > before.refund_due or _lost_tickets(before, after):
        is_whole = not holders.has_tickets(after, after.buyer_id)
        keeps_tickets = has_other_tickets or holders.attends(after, after.buyer_id)
        creator_to_notify = creator_id if _is_external_refund(before, after) else None
        amount = major(by_bank or _total_refund(after) - _total_refund(before), after.currency)
        if _is_compensation(before, after):
            reason = "dispute-reversed"
        elif _count_unrevoked(after) and not _lost_tickets(before, after):
            reason = "amount"  # Also covers a partial refund in the provider's dashboard.
        unrefunded = max(_retained(after) - _retained(before), 0)
        redeemed = min(max(_redeemed(after) - _redeemed(before), 0), unrefunded)
        retained = unrefunded - redeemed
        messages.append(
            OrderRefunded(
                **ids,
                keeps_tickets=keeps_tickets,
                is_whole=is_whole,
                creator_id=creator_to_notify,
                amount=amount,
                currency=after.currency,
                reason="bank-transfer" if by_bank else reason,
                retained=major(retained, after.currency) if retained else None,
                redeemed=major(redeemed, after.currency) if redeemed else None,
                awaits_dispute=bool(after.owed and after.payment.disputed) or None,
            )
        )
    else:
        messages += early_refund
    return [*messages, *failure]


def _refund_failure(
    before: Order | None, after: Order, ids: Mapping[str, Any], creator_id: str | None
) -> list[Message]:
    """Announce a new failure, or an earlier one whose amount is owed again after a late win."""
    if before is None or not after.has_failed_refund:
        return []
    if before.has_failed_refund and before.payment.failed_refunds == after.payment.failed_refunds:
        return []
    owed = major(after.owed, after.currency)
    return [OrderRefundFailed(**ids, creator_id=creator_id, amount=owed, currency=after.currency)]


def withdrawable_until(before: Order | None, after: Order, user_id: str) -> str | None:
    """Return the `withdrawableUntil` field of a message to one of an order's users."""
    deadline = withdrawals.deadline_to_announce(before, after, user_id)
    return instant_text(deadline) if deadline else None


def _early_refund(
    before: Order | None,
    after: Order,
    ids: Mapping[str, Any],
    creator_id: str | None,
    *,
    has_other_tickets: bool,
) -> list[Message]:
    """Announce a refund in the provider's dashboard whose webhook event overtook the payment's."""
    payment = after.payment
    if before is None or before.payment.received or not (payment.received and payment.refunded):
        return []
    has_tickets = holders.has_tickets(after, after.buyer_id)
    message = OrderRefunded(
        **ids,
        keeps_tickets=has_other_tickets or has_tickets,
        is_whole=not has_tickets,
        creator_id=creator_id,
        amount=major(payment.refunded, after.currency),
        currency=after.currency,
        reason="amount" if _count_unrevoked(after) == len(after.tickets) else None,
    )
    return [message]


def _is_confirmed(before: Order | None, after: Order) -> bool:
    """Return whether the payer gets tickets, from a payment or from the late win of a dispute."""
    if before is None or not before.was_confirmed:
        return after.status == "COMPLETED"
    payer_id = after.buyer_id
    return holders.has_tickets(after, payer_id) and not holders.has_tickets(before, payer_id)


def _is_compensation(before: Order, after: Order) -> bool:
    """Return whether a refund replaces tickets that the late win of a dispute cannot restore."""
    return before.was_confirmed and after.payment.lost < before.payment.lost


def _dispute_messages(
    before: Order, after: Order, ids: Mapping[str, Any], creator_id: str | None
) -> list[Message]:
    old = before.payment
    new = after.payment
    is_released = old.disputed and not after.has_held_refund
    released = min(before.owed, after.refundable_now) if is_released else 0
    messages: list[Message] = [
        OrderDisputed(
            **ids,
            creator_id=creator_id,
            outcome=dispute.outcome,
            dispute_id=dispute.id,
            amount=major(released, after.currency) if released else None,
            currency=after.currency if released else None,
            withdrawable_until=withdrawable_until(before, after, after.buyer_id),
        )
        for dispute in changed_disputes(old.disputes, new.disputes)
    ]
    inquiries = changed_disputes(old.inquiries, new.unescalated_inquiries)
    warnings = [("inquiry", inquiry.id) for inquiry in inquiries if inquiry.state == "open"]
    # A fraud warning needs no action once the money is disputed or on its way back.
    if not new.disputed and (after.refundable or not new.received):
        added = [warning for warning in new.fraud_warnings if warning not in old.fraud_warnings]
        warnings += [("fraud-warning", warning.id) for warning in added]
    if creator_id:
        messages += [
            PaymentWarningReceived(
                event_id=after.event_id,
                event_name=after.checkout.title,
                order_id=after.id,
                order_number=after.number,
                creator_id=creator_id,
                kind=kind,
                warning_id=warning_id,
            )
            for kind, warning_id in warnings
        ]
    return messages


def _guest_order_changed(before: Order | None, after: Order) -> Sequence[Message]:
    if before is None:
        outcome = "issued"
    elif _lost_tickets(before, after):
        outcome = "revoked"
    else:
        return []
    message = ComplimentaryOrderUpdated(
        order_id=after.id, event_id=after.event_id, event_name=after.checkout.title, outcome=outcome
    )
    return [message]


def _retained(order: Order) -> int:
    retained = sum(ticket.retained for ticket in order.tickets if not ticket.is_listed)
    return min(retained, order.refundable)


def _redeemed(order: Order) -> int:
    tickets = (ticket for ticket in order.tickets if not ticket.is_listed)
    return sum(add_on.retained for ticket in tickets for add_on in ticket.add_ons)


def _total_refund(order: Order) -> int:
    return max(order.refund_due, order.payment.refunded)


def _lost_tickets(before: Order, after: Order) -> bool:
    """Return whether a sold or listed ticket was revoked, or a completed order was cancelled."""
    is_cancelled = (before.status, after.status) == ("COMPLETED", "CANCELLED")
    return is_cancelled or _count_unrevoked(after) < _count_unrevoked(before)


def _count_unrevoked(order: Order) -> int:
    return sum(holders.is_in_possession(ticket) for ticket in order.tickets)


def _is_external_refund(before: Order, after: Order) -> bool:
    """Return whether a completed order was refunded in the payment provider's dashboard."""
    expected_refund = max(before.refund_due, before.payment.refunded)
    return before.status == "COMPLETED" and after.payment.refunded > expected_refund


def type_created(ticket_type: TicketType, now: datetime) -> Message:
    """Return the `ticket-type.created` message for a new ticket type."""
    return TicketTypeCreated(event_id=ticket_type.event_id, **_listed_price(ticket_type, now))


def type_updated(ticket_type: TicketType, now: datetime) -> Message:
    """Return the `ticket-type.updated` message with the current price and availability."""
    return TicketTypeUpdated(**_listed_price(ticket_type, now))


def _listed_price(ticket_type: TicketType, now: datetime) -> dict[str, Any]:
    currency = ticket_type.currency
    if ticket_type.is_hidden:
        # A hidden type is published without its price, like a type whose sale is over.
        state = {"is_hidden": True, "is_available": False, "is_sale_over": True}
        return {"ticket_type_id": ticket_type.id, "price": 0.0, "currency": currency, **state}
    start = ticket_type.sale_start
    upcoming_price = None
    if start and now < start:
        upcoming_price = major(ticket_type.listed_price_at(start), currency)
    return {
        "ticket_type_id": ticket_type.id,
        "price": major(ticket_type.listed_price_at(now), currency),
        "currency": currency,
        "is_available": ticket_type.is_available_at(now),
        "is_sold_out": ticket_type.available == 0,
        "is_sale_over": ticket_type.sale_end is not None and ticket_type.sale_end <= now,
        "upcoming_price": upcoming_price,
    }
