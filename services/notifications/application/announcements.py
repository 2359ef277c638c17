"""Fans out a notification to all followers of an account or all users interested in an event.

Each batch of users is one transaction that also saves where the next batch starts, so a crash
causes no duplicates. Pending announcements are processed round-robin.
"""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any, Final

from msgspec.structs import replace

from services.contracts.messages import ArtistAnnounced
from services.contracts.moves import changed_baseline, is_move, stricter_entry_field
from services.kit.runtime import write_budget
from services.kit.runtime.clock import Clock, local_text, parse_instant, utc_now
from services.kit.storage.ports import Blocks, Transaction
from services.notifications.application import payloads
from services.notifications.application.new_events import NewEventNotifier
from services.notifications.application.notifier import Notifier
from services.notifications.application.ports import (
    Announcements,
    EmailQueue,
    Events,
    Interests,
    Notifications,
)
from services.notifications.domain import (
    HIDDEN,
    REMINDER_LEAD_TIME,
    RESTORED,
    TRANSACTIONAL_FOR_BUYERS,
    Announcement,
    Event,
    ListedKind,
    Notification,
    new_announcement,
    next_change_email,
    notification,
)

BATCH = 500
CANCELLED: Final = "event-cancelled"
FOLLOWER_KINDS: Final[tuple[ListedKind, ...]] = ("new_event", "friend-attending")
REMIND_SECONDS = 60.0


@dataclass(frozen=True, kw_only=True)
class AnnouncementUseCases:
    """Announces new, changed and cancelled events, and sends event reminders."""

    announcements: Announcements
    notifications: Notifications
    interests: Interests
    events: Events
    blocks: Blocks
    email_queue: EmailQueue
    notifier: Notifier
    new_events: NewEventNotifier
    transaction: Transaction
    clock: Clock = utc_now

    async def announce(
        self,
        kind: ListedKind,
        subject_id: str,
        metadata: Mapping[str, Any],
        *about: str,
        key: str = "",
    ) -> None:
        """Queue a notification for an account's followers, or an event's likers and buyers.

        `subject_id` is that account or event. `about` holds the IDs that the notification refers
        to. Nothing is queued if one of those was deleted.

        A repeated call with the same `kind`, `about` and `key` has no effect.
        """
        if about and await self.interests.deleted(*about):
            return
        announcement = new_announcement(kind, subject_id, metadata, about, self.clock(), key)
        await self.announcements.insert(announcement)

    async def announce_artist(self, message: ArtistAnnounced, key: str) -> None:
        """Queue a notification for a batch of an artist's followers, once per `key`."""
        about = message.creator_id, message.event_id
        event = await self.events.get(message.event_id)
        if (event and (event.is_over or event.is_unlisted)) or await self.interests.deleted(*about):
            return
        metadata: payloads.NewEventMetadata = {
            "creatorId": message.creator_id,
            "creatorName": message.creator_name,
            "eventId": message.event_id,
            "eventName": message.event_name,
            "artistNames": [message.artist_name],
        }
        announcement = new_announcement(
            "new_event", message.artist_id, metadata, about, self.clock(), key
        )
        user_ids = tuple(sorted(message.follower_ids))
        await self.announcements.insert(replace(announcement, user_ids=user_ids))

    async def event_changed(
        self, event_id: str, event: Event, version: int, occurred_at: str = ""
    ) -> None:
        """Update the local copy of an event, and announce a new time, place or stricter entry.

        Repeating a call has no effect, because the copy does not change again. Drafts are ignored:
        publishing a draft sends all its details again.

        If the event has moved, the withdrawal period starts at `occurred_at`, an ISO 8601 time that
        defaults to now. A delayed message therefore cannot promise a later deadline.
        """
        if event.status != "DRAFT":
            await self.transaction(
                lambda: self._update_event(event_id, event, version, occurred_at)
            )

    async def _update_event(
        self, event_id: str, event: Event, version: int, occurred_at: str
    ) -> None:
        before = await self.events.get(event_id)
        after = await self.events.put(event_id, event, version)
        if before and after and after.is_unlisted and not before.is_unlisted:
            await self._retract_from_followers(event_id)
        if before is None or after is None or not (before.is_public and after.is_public):
            return
        if before.date is None:  # The event had no date, so no change needs announcing.
            return
        if baseline := changed_baseline(before, after):
            await self.events.put(event_id, Event(baseline=baseline), version)
        if before.time_zone and before.time_zone != after.time_zone:
            original = Event(original_time_zone=before.original_time_zone or before.time_zone)
            await self.events.put(event_id, original, version)
        changed_at = parse_instant(occurred_at) if occurred_at else self.clock()
        if moved_at := _withdrawal_start(before, after, changed_at):
            # The move is stored with the event, because a later email can replace this one.
            await self.events.put(event_id, Event(moved_at=moved_at), version)
        elif not _is_relevant_change(before, after):
            return
        # Ticket holders need the email before both the old start and the new start.
        start = datetime.fromisoformat(min(before.date, after.date or before.date))
        email = next_change_email(
            before.change_email, version, start.replace(tzinfo=UTC), self.clock()
        )
        await self.events.put(event_id, Event(change_email=email), version)
        metadata: payloads.EventChangeMetadata = {
            "eventId": event_id,
            "eventName": after.name,
            **_time_and_place(after),
            "before": _time_and_place(before),
            "version": version,
        }
        await self.announce("event-changed", event_id, metadata, event_id, key=str(version))

    async def _retract_from_followers(self, event_id: str) -> None:
        """Delete the queued and delivered notifications that advertise an event to followers."""
        for kind in FOLLOWER_KINDS:
            await self.announcements.remove(event_id, kind)
            await self.notifications.delete_by_kind(kind, event_id)

    async def visibility_changed(
        self, events: Mapping[str, Event], outcome: str, measure_version: int
    ) -> None:
        """Queue emails to the ticket holders of events that moderation has hidden or restored."""
        announcements = []
        for event_id, event in events.items():
            # A pod of release 0.2.0 announces a change of the event, and needs all its fields.
            change: payloads.EventChangeMetadata = {
                "eventId": event_id,
                "eventName": event.name,
                **_time_and_place(event),
                "before": _time_and_place(event),
                "version": 0,
            }
            metadata = {**change, "outcome": outcome}
            key = f"{outcome}:{measure_version}"
            announcements.append(
                new_announcement("event-changed", event_id, metadata, [event_id], self.clock(), key)
            )
        await self.announcements.insert(*announcements)

    async def event_cancelled(self, event_id: str, version: int) -> None:
        """Mark an event as cancelled and announce the cancellation."""
        after = await self.events.put(event_id, Event(status="CANCELLED"), version)
        if after is not None:
            # `about` is left empty so that the notification survives the event's deletion.
            await self.announce(
                CANCELLED, event_id, cancellation_metadata(event_id, after), key=event_id
            )

    async def event_deleted(self, event_id: str) -> None:
        """Delete an event's data and notifications, except for cancellation notices."""
        # Force a concurrent batch of likes to retry, so that it sees the deletion.
        await self.notifications.lock("like")
        await self.events.delete(event_id)
        await self.announcements.remove(event_id)
        await self.notifications.remove(event_id)
        if not await self.announcements.is_pending(event_id):
            await self.interests.delete_all_for(event_id)

    async def remind(self) -> None:
        """Queue event reminders every minute, until cancelled."""
        while True:
            await self.remind_once()
            await asyncio.sleep(REMIND_SECONDS)

    async def remind_once(self) -> None:
        """Queue a reminder for each event that starts within six hours, once per event date."""
        now = self.clock()
        upcoming = await self.events.starting_between(
            local_text(now), local_text(now + REMINDER_LEAD_TIME)
        )
        for event_id, event in upcoming.items():
            metadata: payloads.ReminderMetadata = {
                "eventId": event_id,
                "eventName": event.name,
                **_time_and_place(event),
            }
            await self.announce("reminder", event_id, metadata, event_id, key=str(event.date))

    async def run(self) -> None:
        """Send the queued bulk notifications in batches, until cancelled."""
        await self.announcements.poller.run(lambda: self.transaction(self.deliver_batch))

    async def deliver_batch(self) -> bool:
        """Notify the next batch of users of one announcement. Return False if none is pending."""
        announcement = await self.announcements.claim()
        if announcement is None:
            return False
        user_ids = await self._next_users(announcement)
        now = self.clock()
        # A user with both a like and an order appears twice but is notified once.
        notifications = [
            notification(
                announcement.type,
                user_id,
                announcement.metadata,
                announcement.about,
                now,
                announcement.id,
            )
            for user_id in dict.fromkeys(user_ids)
        ]
        if announcement.type in TRANSACTIONAL_FOR_BUYERS:
            buyer_ids = await self.interests.buyers(announcement.subject_id, user_ids)
            await self.email_queue.add(
                [item for item in notifications if item.user_id in buyer_ids]
            )
        if notifications and announcement.type == "friend-attending":
            await self._deliver_unless_blocked(notifications, announcement.subject_id)
        elif announcement.type == "new_event":
            await self.new_events.deliver(announcement, dict.fromkeys(user_ids))
        elif announcement.type == "organizer-message":
            await self._deliver_to_ticket_holders(notifications, announcement)
        elif announcement.metadata.get("outcome") not in {HIDDEN, RESTORED}:
            await self.notifier.deliver(notifications)
        is_last = len(user_ids) < BATCH
        if (
            is_last
            and announcement.type == CANCELLED
            and await self.events.get(announcement.subject_id) is None
        ):
            with write_budget.limited() as budget:
                await self.interests.delete_all_for(announcement.subject_id)
            is_last = not budget.is_exceeded
        position = user_ids[-1] if user_ids else announcement.position
        await self.announcements.advance(announcement, None if is_last else position)
        return True

    async def _next_users(self, announcement: Announcement) -> Sequence[str]:
        if announcement.user_ids:
            return [key for key in announcement.user_ids if key > announcement.position][:BATCH]
        return await self.interests.users(announcement.subject_id, announcement.position, BATCH)

    async def _deliver_to_ticket_holders(
        self, notifications: Sequence[Notification], announcement: Announcement
    ) -> None:
        """Notify and email the users who have tickets, unless they block the organizer."""
        user_ids = [item.user_id for item in notifications]
        holder_ids = await self.interests.buyers(announcement.subject_id, user_ids)
        creator_id = announcement.metadata["creatorId"]
        blocks = await self.blocks.among([(user_id, creator_id) for user_id in holder_ids])
        blocker_ids = {block.blocker_id for block in blocks if block.blocked_id == creator_id}
        recipient_ids = set(holder_ids) - blocker_ids
        deliverable = [item for item in notifications if item.user_id in recipient_ids]
        await self.email_queue.add(deliverable)
        await self.notifier.deliver(deliverable)

    async def _deliver_unless_blocked(
        self, notifications: Sequence[Notification], friend_id: str
    ) -> None:
        """Notify a user's followers that the user attends an event, unless a block applies.

        The follow may still be stored, because its deletion arrives after the block.
        """
        blocks = await self.blocks.among([(item.user_id, friend_id) for item in notifications])
        blocked_ids = {
            user_id for block in blocks for user_id in (block.blocker_id, block.blocked_id)
        }
        await self.notifier.deliver(
            [item for item in notifications if item.user_id not in blocked_ids]
        )
        await self.notifications.lock("friend-attending")


def cancellation_metadata(event_id: str, event: Event) -> payloads.CancellationMetadata:
    """Return the content of the notification that an event was cancelled."""
    return {
        "eventId": event_id,
        "eventName": event.name,
        "date": event.date,
        "timeZone": event.time_zone,
    }


def _withdrawal_start(before: Event, after: Event, changed_at: datetime) -> datetime | None:
    """Return the start of the withdrawal period that a change opens, or None if it opens none."""
    if is_move(before, after):
        return changed_at
    if after.restricted_at is None or after.restricted_at == before.restricted_at:
        return None
    # If a pod of release 0.2.0 consumed the stricter rule, the event may have moved since.
    return max(after.restricted_at, before.moved_at or after.restricted_at)


def _is_relevant_change(before: Event, after: Event) -> bool:
    has_other_time_or_place = _time_and_place(before) != _time_and_place(after)
    # Another time zone changes the time that tickets and pages show.
    has_other_zone = bool(before.time_zone) and before.time_zone != after.time_zone
    return has_other_time_or_place or has_other_zone or bool(stricter_entry_field(before, after))


def _time_and_place(event: Event) -> payloads.TimeAndPlace:
    return {
        "date": event.date,
        "endDate": event.end_date or None,
        "locationName": event.location_name or None,
        "locationAddress": event.location_address or None,
    }
