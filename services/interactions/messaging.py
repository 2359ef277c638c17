"""Handlers of the broker messages that the interactions service consumes."""

from datetime import UTC, datetime
from typing import NamedTuple

from services.contracts.guest_buyers import is_guest_buyer
from services.contracts.messages import (
    EventCancelled,
    EventCompleted,
    EventCreated,
    EventDeleted,
    EventDetails,
    EventPublished,
    EventRef,
    EventUpdated,
    OrderClaimed,
    OrderConfirmed,
    OrderRefunded,
    RestrictionUpdated,
    TicketHolderUpdated,
    UserCreated,
    UserDeleted,
    UserProfile,
    UserUpdated,
)
from services.interactions.application.attendance import AttendanceUseCases
from services.interactions.application.insights import InsightUseCases
from services.interactions.domain import Event, User
from services.kit.chunked_job import ChunkedJob
from services.kit.erasure import Erasure
from services.kit.messaging.consumer import Batch, Delivery
from services.kit.messaging.subscriptions import Subscriptions
from services.kit.runtime.clock import parse_instant
from services.kit.storage.ports import Replica, Restrictions


class UseCases(NamedTuple):
    """The repositories and use cases that the message handlers call."""

    events: Replica[Event]
    users: Replica[User]
    attendance: AttendanceUseCases
    insights: InsightUseCases
    erasure: Erasure
    event_erasure: ChunkedJob
    restrictions: Restrictions


subscriptions = Subscriptions[UseCases]("interactions_queue", owner="interactions", partitions=4)
STATUS = {EventCancelled: "CANCELLED", EventCompleted: "COMPLETED"}


@subscriptions.on(UserCreated, UserUpdated, idempotent=True)
async def _user_changed(use_cases: UseCases, message: UserProfile, delivery: Delivery) -> None:
    user = User(
        role=message.role, username=message.username, name=message.name, avatar=message.avatar
    )
    await use_cases.users.put(message.id, user, delivery.version)


@subscriptions.on(UserDeleted)
async def _user_deleted(use_cases: UseCases, message: UserDeleted, _: Delivery) -> None:
    await use_cases.erasure.user_deleted(message.id)


@subscriptions.on(EventCreated, idempotent=True)
async def _event_created(use_cases: UseCases, message: EventCreated, delivery: Delivery) -> None:
    event = Event(
        creator_id=message.creator_id,
        collaborator_ids=tuple(message.collaborator_ids or ()),
        status=message.status,
        starts_at=_start(message),
        is_unlisted=message.unlisted,
        name=message.name,
    )
    await use_cases.insights.event_changed(message.event_id, event, delivery.version)


@subscriptions.on(EventUpdated, idempotent=True)
async def _event_updated(use_cases: UseCases, message: EventUpdated, delivery: Delivery) -> None:
    collaborator_ids = tuple(message.collaborator_ids or ())
    event = Event(
        collaborator_ids=collaborator_ids,
        status=message.status,
        name=message.name,
        starts_at=_start(message),
        is_unlisted=message.unlisted,
    )
    await use_cases.insights.event_changed(message.event_id, event, delivery.version)


def _start(message: EventDetails) -> datetime | None:
    return datetime.fromisoformat(message.date).replace(tzinfo=UTC) if message.date else None


@subscriptions.on(EventPublished, idempotent=True)
async def _published(use_cases: UseCases, message: EventPublished, delivery: Delivery) -> None:
    event = Event(
        creator_id=message.creator_id,
        status="PUBLISHED",
        name=message.name,
        is_unlisted=message.unlisted,
    )
    await use_cases.insights.event_changed(message.event_id, event, delivery.version)


@subscriptions.on(EventCancelled, EventCompleted, idempotent=True)
async def _ended(use_cases: UseCases, message: EventRef, delivery: Delivery) -> None:
    cancelled_at = (
        parse_instant(delivery.occurred_at) if isinstance(message, EventCancelled) else None
    )
    event = Event(status=STATUS[type(message)], cancelled_at=cancelled_at)
    await use_cases.events.put(message.event_id, event, delivery.version)


@subscriptions.on(EventDeleted)
async def _event_deleted(use_cases: UseCases, message: EventDeleted, _: Delivery) -> None:
    await use_cases.event_erasure.run_pass(message.event_id)


@subscriptions.on_batch(OrderConfirmed, OrderClaimed, idempotent=True)
async def _orders_confirmed(
    use_cases: UseCases, batch: Batch[OrderConfirmed | OrderClaimed]
) -> None:
    buyers_by_event: dict[str, dict[str, datetime]] = {}
    for message, delivery in batch:
        at = parse_instant(delivery.occurred_at)
        buyers = buyers_by_event.setdefault(message.event_id, {})
        buyers[message.user_id] = max(at, buyers.get(message.user_id, at))
    for event_id, buyers in buyers_by_event.items():
        await use_cases.attendance.record_orders(event_id, buyers)


@subscriptions.on(OrderRefunded)
async def _refunded(use_cases: UseCases, message: OrderRefunded, delivery: Delivery) -> None:
    if not message.keeps_tickets:
        await use_cases.attendance.record_refund(
            message.event_id, message.user_id, delivery.occurred_at
        )


@subscriptions.on(TicketHolderUpdated, idempotent=True)
async def _ticket_holder_updated(
    use_cases: UseCases, message: TicketHolderUpdated, delivery: Delivery
) -> None:
    if is_guest_buyer(message.user_id):
        return
    attendance = use_cases.attendance
    at = parse_instant(delivery.occurred_at)
    if message.change == "received":
        await attendance.record_orders(message.event_id, {message.user_id: at})
    elif not message.has_event_tickets:
        is_transfer = message.change == "transferred"
        await attendance.record_loss(
            message.event_id, message.user_id, delivery.occurred_at, is_transfer=is_transfer
        )


@subscriptions.on(RestrictionUpdated, idempotent=True)
async def _restriction_updated(
    use_cases: UseCases, message: RestrictionUpdated, delivery: Delivery
) -> None:
    await use_cases.restrictions.apply(message, delivery.version)
