"""Delivers unread notifications by email and web push.

A worker leases one recipient at a time. A failed delivery is retried every 15 minutes and abandoned
after 40 attempts.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial

from services.contracts.errors import UnavailableError
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Blocks
from services.notifications.application.ports import (
    ChannelSender,
    Events,
    Interests,
    Notifications,
    Recipients,
)
from services.notifications.application.templates import Item
from services.notifications.domain import GROUPED, Event, Notification, PushedKind, Recipient

MAX_ITEMS = 500
MAX_TRIES = 40
# These kinds are delivered only while the user still likes the event or has tickets. Cancellations
# are not listed, because cancelling an event refunds its tickets.
KINDS_REQUIRING_INTEREST = frozenset({"reminder", "event-changed"})
OUTCOMES = ("sent", "skipped", "postponed", "failed")

DELIVERIES = Counter(
    "eventonight_notification_deliveries_total",
    "Notification deliveries: sent, skipped (already read or outdated), postponed, failed.",
    ["channel", "outcome"],
)

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class DeliveryWorker:
    """Claims the due deliveries of one channel, sends them and schedules retries."""

    recipients: Recipients
    sender: ChannelSender
    clock: Clock = utc_now

    async def run(self, workers: int) -> None:
        """Process due deliveries until cancelled. The deliveries in progress are then completed."""
        for outcome in OUTCOMES:
            # Initialize each series at zero, or Prometheus misses its first increase.
            DELIVERIES.labels(self.sender.channel, outcome)
        await self.recipients.poller.run(self.send_next, workers=workers, shield=True)

    async def send_next(self) -> bool:
        """Process one due delivery. Return False if none was due."""
        recipient = await self.recipients.claim()
        if recipient is None:
            return False
        now = self.clock()
        if await self.sender.should_skip(recipient):
            outcome = "skipped"
        elif (send_at := recipient.preferences.after_quiet_hours(now)) > now:
            await self.recipients.postpone(recipient, send_at)
            return True
        else:
            outcome = await self._attempt(recipient)
        if outcome == "postponed":
            await self.recipients.release(recipient)
        else:
            await self.recipients.finish(recipient, is_sent=outcome == "sent")
        DELIVERIES.labels(self.sender.channel, outcome).inc()
        return True

    async def _attempt(self, recipient: Recipient) -> str:
        """Attempt a delivery, and return one of `OUTCOMES`."""
        if recipient.tries > MAX_TRIES:  # The process crashed during the final attempt.
            return "failed"
        try:
            return "sent" if await self.sender.send(recipient) else "skipped"
        except UnavailableError as error:
            log.info(
                "notification delivery postponed", user_id=recipient.user_id, error=error.message
            )
        except Exception:  # One recipient's failure must not stop the worker.
            log.exception("notification delivery failed", user_id=recipient.user_id)
        return "postponed" if recipient.tries < MAX_TRIES else "failed"


@dataclass(frozen=True, kw_only=True)
class PendingNotifications:
    """Selects the notifications to include in an email or a web push message."""

    notifications: Notifications
    interests: Interests
    events: Events
    blocks: Blocks
    clock: Clock = utc_now

    async def load(self, recipient: Recipient, kinds: Collection[PushedKind]) -> Sequence[Item]:
        """Return a recipient's unread notifications that are not outdated, newest first.

        Only undelivered notifications of the given kinds are included. Notifications that involve a
        blocked user, or a like, follow or order that was undone, are omitted.
        """
        unread = await self._unread(recipient, frozenset(kinds))
        event_ids = {
            notification.id: notification.metadata["eventId"]
            for notification in unread
            if notification.type in KINDS_REQUIRING_INTEREST
        }
        lapsed = await self.interests.inactive_subject_ids(
            recipient.user_id, set(event_ids.values())
        )
        unread = [
            notification for notification in unread if event_ids.get(notification.id) not in lapsed
        ]
        ids = sorted(
            {
                notification.metadata["eventId"]
                for notification in unread
                if "eventId" in notification.metadata
            }
        )
        events = await self.events.get_many(ids)
        interests = await self.interests.get_many([*filter(None, map(_interest_id, unread))])
        ended = {key for key, interest in interests.items() if not interest.active}
        blocks = await self.blocks.list_for_user(recipient.user_id) if unread else ()
        blocked_ids = {block.other(recipient.user_id) for block in blocks}
        items: dict[tuple[str, ...], Item] = {}
        for notification in unread:
            event = events.get(notification.metadata.get("eventId", ""))
            if (
                _interest_id(notification) not in ended
                and blocked_ids.isdisjoint(notification.about)
                and _is_relevant(notification, event)
                and not _is_expired_offer(notification, self.clock())
            ):
                items.setdefault(
                    _deduplication_key(notification),
                    Item(notification.id, notification.type, notification.metadata, event),
                )
        return list(items.values())

    async def _unread(
        self, recipient: Recipient, kinds: frozenset[PushedKind]
    ) -> Sequence[Notification]:
        """Load a recipient's newest 500 unread and undelivered notifications.

        If that limit is reached, older notifications of infrequent kinds are added, so that many
        likes or sales cannot displace a cancellation.
        """
        read = partial(
            self.notifications.unread_after, recipient.user_id, recipient.delivered_up_to
        )
        unread = [*await read(kinds, MAX_ITEMS)]
        if len(unread) == MAX_ITEMS:
            others = await read(kinds - GROUPED, MAX_ITEMS)
            unread += [
                notification for notification in others if notification.number < unread[-1].number
            ]
        # Notifications stored after the claim have their own delivery scheduled.
        return [notification for notification in unread if notification.number <= recipient.number]


def _deduplication_key(notification: Notification) -> tuple[str, ...]:
    """Return a deduplication key. Only the newest notification per key is delivered."""
    if notification.type == "payment-disputed":
        return (notification.type, *notification.about, notification.metadata.get("disputeId", ""))
    return (
        (notification.type, *notification.about)
        if notification.type == "event-changed"
        else (notification.id,)
    )


def _interest_id(notification: Notification) -> str | None:
    """Return the ID of the like, follow or order that caused a notification, if any."""
    if notification.type == "order-confirmed":
        metadata = notification.metadata
        return f"{notification.user_id}:{metadata.get('eventId')}:{metadata.get('orderId')}"
    if notification.type == "like":
        return f"{notification.metadata.get('userId')}:{notification.metadata.get('eventId')}"
    return (
        f"{notification.metadata.get('followerId')}:{notification.user_id}"
        if notification.type == "follow"
        else None
    )


def _is_expired_offer(notification: Notification, now: datetime) -> bool:
    """Return whether a waiting list offer has expired, for example during quiet hours."""
    if notification.type != "waiting-list-offer":
        return False
    return datetime.fromisoformat(notification.metadata["expiresAt"]) <= now


def _is_relevant(notification: Notification, event: Event | None) -> bool:
    """Return whether a notification is still accurate and not the user's own chat message."""
    if (
        notification.type == "reminder"
        and event is not None
        and notification.metadata["date"] != event.date
    ):
        return False  # The event was rescheduled and will get a new reminder.
    if notification.type in {"reminder", "event-changed", "new_event", "friend-attending"}:
        return event is not None and event.is_public
    if notification.type == "order-confirmed":
        return event is None or event.status != "CANCELLED"
    return notification.metadata.get("senderId") != notification.user_id
