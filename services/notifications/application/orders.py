"""Notifies buyers, organizers and followers of ticket sales and refunds.

These messages arrive in bursts, so each method handles a whole batch with bulk reads and writes.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from services.contracts.guest_buyers import is_guest_buyer, recipient_id
from services.contracts.messages import (
    AttendanceCreated,
    Order,
    OrderClaimed,
    OrderConfirmed,
    OrderDisputed,
    OrderRefunded,
    OrderRefundFailed,
    OrderRefundReleased,
    TicketHolderUpdated,
    TicketTransferExpired,
    TicketTransferOffered,
)
from services.kit.runtime.clock import Clock, parse_instant, utc_now
from services.kit.storage.ports import Replica
from services.notifications.application import payloads
from services.notifications.application.announcements import CANCELLED, cancellation_metadata
from services.notifications.application.notifier import Notifier
from services.notifications.application.ports import Announcements, Events, Interests, Notifications
from services.notifications.domain import (
    TRANSACTIONAL,
    Announcement,
    Event,
    Interest,
    Kind,
    Notification,
    Privacy,
    guest_subject_id,
    new_announcement,
)

HOLDER_KINDS: dict[str, Kind] = {
    "received": "ticket-received",
    "transferred": "transfer-accepted",
    "revoked": "received-ticket-revoked",
    "reissued": "received-ticket-reissued",
    "suspended": "received-ticket-revoked",
    "reinstated": "ticket-received",
    "returnable": "transfer-accepted",
}
# These changes share a kind with another change, so the notification names them as its outcome.
OUTCOME_CHANGES = frozenset({"suspended", "reinstated", "returnable"})
HANDED_ON = frozenset({"transferred", "claimed"})
MessageWithAmount = OrderRefunded | OrderRefundFailed | OrderRefundReleased | OrderDisputed


class OrderChange(NamedTuple):
    """A confirmation or refund, with the ID and version of its message."""

    order: OrderConfirmed | OrderRefunded
    message_id: str
    version: int


@dataclass(frozen=True, kw_only=True)
class OrderUseCases:
    """Processes order and attendance messages inside the caller's transaction."""

    notifications: Notifications
    announcements: Announcements
    interests: Interests
    events: Events
    privacy: Replica[Privacy]
    notifier: Notifier
    clock: Clock = utc_now

    async def apply_batch(self, changes: Sequence[OrderChange]) -> None:
        """Notify buyers and organizers, and update the buyers' subscriptions to their events."""
        orders = [change.order for change in changes]
        await self._store_interests(changes)
        await self._retract_attendance(orders)
        events = await self.events.get_many(list({order.event_id for order in orders}))
        notifications = [
            item
            for change in changes
            for item in self._notifications(change, events.get(change.order.event_id))
        ]
        await self.notifier.notify_many(notifications, emailed_kinds=TRANSACTIONAL | {CANCELLED})

    async def _store_interests(self, changes: Sequence[OrderChange]) -> None:
        deleted_ids = await self.interests.deleted(
            *{change.order.user_id for change in changes},
            *{change.order.event_id for change in changes},
        )
        copies = []
        for order, _, version in changes:
            if order.user_id in deleted_ids or order.event_id in deleted_ids:
                continue
            active = isinstance(order, OrderConfirmed) or (
                order.keeps_tickets and not order.is_whole
            )
            copies.append(_interest_copy(order, order.user_id, version, active=active))
        await self.interests.put_many(copies)

    async def apply_claim(self, message: OrderClaimed, version: int) -> None:
        """Move an order's subscription to its event from the guest buyer to the account."""
        deleted_ids = await self.interests.deleted(message.user_id, message.event_id)
        if message.event_id in deleted_ids:
            return
        copies = [_interest_copy(message, recipient_id(message.order_id), version, active=False)]
        if not deleted_ids:
            copies.append(_interest_copy(message, message.user_id, version, active=True))
        await self.interests.put_many(copies)

    async def _retract_attendance(self, orders: Sequence[Order]) -> None:
        """Withdraw the attendance notifications about buyers who have no tickets left."""
        user_ids_by_event = defaultdict(list)
        for order in orders:
            if isinstance(order, OrderRefunded) and not order.keeps_tickets:
                user_ids_by_event[order.event_id].append(order.user_id)
        for event_id, user_ids in user_ids_by_event.items():
            await self._retract(event_id, user_ids)

    async def _retract(self, event_id: str, user_ids: Sequence[str]) -> None:
        await self.announcements.stop("friend-attending", event_id, user_ids)
        await self.notifications.delete_by_kind("friend-attending", event_id, any_of=user_ids)

    async def apply_holder_change(self, message: TicketHolderUpdated, version: int) -> None:
        """Notify a user of a transferred ticket, and update the subscription to its event."""
        user_id = message.user_id
        event_id = message.event_id
        if not await self.interests.deleted(user_id, event_id):
            interest = Interest(
                user_id=user_id,
                subject_id=guest_subject_id(event_id) if is_guest_buyer(user_id) else event_id,
                active=message.has_order_tickets,
                is_order=True,
            )
            key = f"{user_id}:{event_id}:{message.order_id}"
            await self.interests.put_many([(key, interest, version)])
        if not message.has_event_tickets:
            await self._retract(event_id, [user_id])
        create = self.notifier.create
        notifications = []
        event = await self.events.get(event_id)
        if event is not None and event.status == "CANCELLED" and message.change not in HANDED_ON:
            # As for a buyer, the announcement of the cancellation can miss this holder.
            notice = cancellation_metadata(event_id, event)
            notifications += create(CANCELLED, [user_id], notice, key=f"{CANCELLED}:{event_id}")
        if kind := HOLDER_KINDS.get(message.change):  # A resale has its own notification.
            metadata = ticket_metadata(message)
            if message.change in OUTCOME_CHANGES:
                metadata["outcome"] = message.change
            if message.withdrawable_until:
                metadata["withdrawableUntil"] = message.withdrawable_until
            notifications += create(kind, [user_id], metadata, message.ticket_id, key=str(version))
        await self.notifier.notify_many(notifications, emailed_kinds=TRANSACTIONAL | {CANCELLED})

    def _notifications(self, change: OrderChange, event: Event | None) -> Iterator[Notification]:
        order = change.order
        create = self.notifier.create
        if event is not None and event.status == "CANCELLED":
            # The announcement of the cancellation misses orders that are confirmed after it or
            # refunded before it. Its ID is reused as the key, so no buyer is notified twice.
            notice = cancellation_metadata(order.event_id, event)
            yield from create(
                CANCELLED, [order.user_id], notice, key=f"{CANCELLED}:{order.event_id}"
            )
        is_refund = isinstance(order, OrderRefunded)
        buyer_kind: Kind = "order-refunded" if is_refund else "order-confirmed"
        organizer_kind: Kind = "tickets-refunded" if is_refund else "tickets-sold"
        # An order is confirmed once, but it can have several partial refunds.
        key = change.message_id if is_refund else ""
        metadata = order_metadata(order)
        if _has_missed_move(order, event):
            metadata["hasEventMoved"] = True
        for_buyer = metadata | buyer_metadata(order)
        if isinstance(order, OrderConfirmed) and order.withdrawable_until:
            for_buyer["withdrawableUntil"] = order.withdrawable_until
        # Refer only to the order, so that the buyer's notification survives the event's deletion.
        yield from create(buyer_kind, [order.user_id], for_buyer, order.order_id, key=key)
        if order.creator_id and order.creator_id != order.user_id:
            about = order.event_id, order.order_id
            yield from create(organizer_kind, [order.creator_id], metadata, *about, key=key)

    async def announce_attendance(self, messages: Sequence[AttendanceCreated]) -> None:
        """Queue a notification for the followers of each user who is going to an event."""
        user_ids = await self.interests.followed({message.user_id for message in messages})
        messages = [message for message in messages if message.user_id in user_ids]
        if not messages:
            return
        event_ids = {message.event_id for message in messages}
        events = await self.events.get_many(list(event_ids))
        # A message may arrive after the user has hidden their attendance.
        privacy = await self.privacy.get_many(list(user_ids))
        excluded_ids = {
            *await self.interests.deleted(*user_ids, *event_ids),
            *(user_id for user_id, settings in privacy.items() if settings.hides_attendance),
            *(event_id for event_id, event in events.items() if event.is_over or event.is_unlisted),
        }
        announcements = [self._attendance_announcement(message) for message in messages]
        await self.announcements.insert(
            *(item for item in announcements if excluded_ids.isdisjoint(item.about))
        )

    def _attendance_announcement(self, message: AttendanceCreated) -> Announcement:
        metadata: payloads.EventActivityMetadata = {
            "eventId": message.event_id,
            "eventName": message.event_name,
            "userId": message.user_id,
            "userName": message.user_name,
            "userAvatar": message.user_avatar,
        }
        about = message.user_id, message.event_id
        return new_announcement("friend-attending", message.user_id, metadata, about, self.clock())


def _has_missed_move(order: Order, event: Event | None) -> bool:
    """Return whether a move was announced while the buyer had only an unpaid order."""
    if not isinstance(order, OrderConfirmed) or event is None:
        return False
    return bool(
        order.ordered_at and event.moved_at and parse_instant(order.ordered_at) < event.moved_at
    )


def ticket_metadata(
    message: TicketHolderUpdated | TicketTransferOffered | TicketTransferExpired,
) -> payloads.TicketMetadata:
    """Return the content of a notification about a ticket. It reveals nothing of the order."""
    return {
        "eventId": message.event_id,
        "eventName": message.event_name,
        "ticketId": message.ticket_id,
    }


def _interest_copy(
    order: Order, user_id: str, version: int, *, active: bool
) -> tuple[str, Interest, int]:
    subject_id = guest_subject_id(order.event_id) if is_guest_buyer(user_id) else order.event_id
    interest = Interest(user_id=user_id, subject_id=subject_id, active=active, is_order=True)
    # Message versions are per order, so each order needs its own interest record.
    return f"{user_id}:{order.event_id}:{order.order_id}", interest, version


def order_metadata(order: Order) -> payloads.OrderMetadata:
    """Return the content of a notification about an order, with the amount of a refund."""
    metadata: payloads.OrderMetadata = {"eventId": order.event_id, "orderId": order.order_id}
    if order.order_number:
        metadata["orderNumber"] = order.order_number
    if order.event_name:
        metadata["eventName"] = order.event_name
    if isinstance(order, MessageWithAmount) and order.amount is not None:
        metadata["amount"] = order.amount
        metadata["currency"] = order.currency
    if isinstance(order, OrderRefunded):
        if order.reason:
            metadata["reason"] = order.reason
        if order.retained:
            metadata["retained"] = order.retained
        if order.redeemed:
            metadata["redeemed"] = order.redeemed
        if order.awaits_dispute:
            metadata["awaitsDispute"] = True
    return metadata


def buyer_metadata(order: Order) -> payloads.OrderMetadata:
    """Return `order_metadata` with the order's language, which the buyer's emails use."""
    metadata = order_metadata(order)
    if order.language:
        metadata["language"] = order.language
    return metadata
