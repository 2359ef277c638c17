"""The catalogue of webhook events, which are called messages here to set them apart from events.

Messages are derived from an order's state, so they do not depend on the channel or the use case.
"""

import uuid
from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from services.ticketing.core.domain import holders
from services.ticketing.core.domain.channels import channel_of
from services.ticketing.core.domain.orders import Order

OrderMessageType = Literal[
    "order.confirmed", "order.refunded", "order.updated", "ticket.checked_in"
]
# Every endpoint receives these types, whatever it has subscribed to.
FEED_RESET: Final = "feed.reset"
ENDPOINT_TEST: Final = "endpoint.test"
RETENTION: Final = timedelta(days=30)


class MessageData(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """What a message is about. It must contain nothing about a buyer or an attendee.

    Args:
        version: the order's version. `published` adds the feed's epoch.
    """

    organization_id: str
    event_id: str | None = None
    order_id: str | None = None
    channel: str | None = None
    ticket_ids: tuple[str, ...] | None = None
    version: int | None = None


class Message(msgspec.Struct, frozen=True, kw_only=True):
    """The body of a webhook request, and an item of the feed."""

    id: str = msgspec.field(default_factory=lambda: f"msg_{uuid.uuid4()}")
    type: str
    timestamp: datetime
    data: MessageData


class Feed(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The state of an organization's feed. Its messages are recorded only while it exists.

    Args:
        id: the organization's ID.
        epoch: when the feed was opened or last restored, in seconds.
        position: the position of the latest published message.
        expires_at: when the feed is closed unless it is read. None while an endpoint exists.
    """

    id: str
    epoch: int
    position: int
    expires_at: datetime | None = None


def published(message: Message, feed: Feed) -> Message:
    """Return a message whose version exceeds all those that were sent before a restore."""
    if message.data.version is None:
        return message
    return replace(message, data=replace(message.data, version=feed.epoch + message.data.version))


def of_change(
    organization_id: str, before: Order | None, after: Order, now: datetime
) -> list[Message]:
    """Return the messages for a change of an order. An order that was never valid has none."""
    return [
        Message(
            type=message_type,
            timestamp=now,
            data=MessageData(
                organization_id=organization_id,
                event_id=after.event_id,
                order_id=after.id,
                channel=channel_of(after),
                ticket_ids=tuple(sorted(ticket_ids)),
                version=after.version,
            ),
        )
        for message_type, ticket_ids in _changes(before, after)
    ]


def _changes(before: Order | None, after: Order) -> Iterator[tuple[OrderMessageType, set[str]]]:
    if before is None or not before.was_confirmed:
        if after.status == "COMPLETED":
            yield "order.confirmed", _held(after)
            if _used(after):
                yield "ticket.checked_in", _used(after)
            if _total_refund(after):
                yield "order.refunded", {ticket.id for ticket in after.tickets} - _held(after)
        return
    revoked = _held(before) - _held(after)
    is_refunded = bool(revoked) or _total_refund(after) > _total_refund(before)
    if is_refunded:
        yield "order.refunded", revoked
    if checked_in := _used(after) - _used(before):
        yield "ticket.checked_in", checked_in
    changed = {ticket_id for ticket_id, *_ in _states(after) - _states(before)}
    updated = changed - revoked - checked_in
    has_refund_progressed = not is_refunded and _refund_state(after) != _refund_state(before)
    if updated or has_refund_progressed or after.user_id != before.user_id:
        yield "order.updated", updated


def _held(order: Order) -> set[str]:
    return {ticket.id for ticket in order.tickets if holders.is_in_possession(ticket)}


def _used(order: Order) -> set[str]:
    return {ticket.id for ticket in order.tickets if ticket.used_at}


def _states(order: Order) -> set[tuple[str, str, int, int, str]]:
    return {
        (ticket.id, ticket.status, ticket.transfer_count, ticket.generation, ticket.attendee_name)
        for ticket in order.tickets
    }


def _refund_state(order: Order) -> tuple[object, ...]:
    payment = order.payment
    states = {(refund.id, refund.state) for refund in payment.refunds}
    return payment.refunded, payment.attempted_refunds, states


def _total_refund(order: Order) -> int:
    return max(order.refund_due, order.payment.refunded)
