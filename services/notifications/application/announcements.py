"""Telling everybody with an interest in something, however many they are.

It is done in batches, each a transaction with the place where the next one begins. So a process
that dies repeats nothing, and two announcements take turns.
"""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any, Final

from msgspec.structs import replace

from services.kit.runtime import write_budget
from services.kit.runtime.clock import local_text
from services.notifications.application.ports import Ports
from services.notifications.domain import (
    REMINDER,
    TRANSACTIONAL_FOR_BUYERS,
    Announcement,
    Event,
    ListedKind,
    Notification,
    notification,
)

BATCH = 500
CANCELLED: Final = "event-cancelled"
POLL_SECONDS = 0.5
REMIND_SECONDS = 60.0


class AnnouncementUseCases(Ports):
    """Announces what happens to events, and reminds of them."""

    @property
    def jobs(self) -> Mapping[str, Callable[[], Awaitable[None]]]:
        """What has to run in the background, by name."""
        removals = self.notifications.remove_rest
        return {"announcements": self.run, "reminders": self.remind, "removals": removals}

    async def announce(
        self,
        kind: ListedKind,
        subject_id: str,
        metadata: Mapping[str, Any],
        *about: str,
        key: str = "",
    ) -> None:
        """Have everybody told who follows an organization or likes an event; once for each key."""
        if about and await self.interests.deleted(*about):
            return
        announcement = Announcement(
            id=":".join([kind, *about, key]),
            type=kind,
            subject_id=subject_id,
            metadata=metadata,
            about=about,
            created_at=self.clock(),
        )
        await self.announcements.insert(announcement)

    async def event_changed(self, event_id: str, event: Event, version: int) -> None:
        """Keep what is known of an event, and announce another time or place of a public one."""
        before = await self.events.get(event_id)
        after = await self.events.put(event_id, event, version)
        if before is None or after is None or not (before.is_public and after.is_public):
            return
        if before.date is None:  # nobody had been told one
            return
        if before.location_address is None:  # copied before addresses were
            before = replace(before, location_address=after.location_address)
        if before.when_and_where() != after.when_and_where():
            change = {**after.when_and_where(), "before": before.when_and_where()}
            metadata = {"eventId": event_id, "eventName": after.name, **change}
            await self.announce("event-changed", event_id, metadata, event_id, key=str(version))

    async def event_cancelled(self, event_id: str, version: int) -> None:
        """Announce that an event does not take place."""
        after = await self.events.put(event_id, Event(status="CANCELLED"), version)
        if after is not None:
            # About nothing that could be deleted: who counted on the night may read it later.
            await self.announce(CANCELLED, event_id, _cancellation(event_id, after), key=event_id)

    async def tell_if_cancelled(self, event_id: str, user_id: str) -> None:
        """Tell a buyer whom the announcement may miss: the order came after it, or ended before."""
        event = await self.events.get(event_id)
        if event is not None and event.status == "CANCELLED":
            # With the announcement's id as its key, so that nobody is told twice.
            key = f"{CANCELLED}:{event_id}"
            await self.tell(
                CANCELLED, [user_id], _cancellation(event_id, event), key=key, always_email=True
            )

    async def event_deleted(self, event_id: str) -> None:
        """Forget an event: nobody is told of it any more, but that it was cancelled."""
        # A batch of likes that is under way would not see that it is gone.
        await self.notifications.lock("like")
        await self.events.delete(event_id)
        await self.announcements.remove(event_id)
        await self.notifications.remove(event_id)
        if not await self.announcements.is_pending(event_id):
            await self.interests.forget(event_id)

    async def remind(self) -> None:
        """Remind of nights that begin soon, until cancelled."""
        while True:
            await self.remind_once()
            await asyncio.sleep(REMIND_SECONDS)

    async def remind_once(self) -> None:
        """Remind of nights that begin soon; of each once, unless its date changes."""
        now = self.clock()
        soon = await self.events.starting(local_text(now), local_text(now + REMINDER))
        for event_id, event in soon.items():
            metadata = {"eventId": event_id, "eventName": event.name, **event.when_and_where()}
            await self.announce("reminder", event_id, metadata, event_id, key=str(event.date))

    async def run(self) -> None:
        """Tell whoever is to be told, until cancelled."""
        while True:
            if not await self.transaction(self.tell_some):
                await asyncio.sleep(POLL_SECONDS)

    async def tell_some(self) -> bool:
        """Tell the next ones of one announcement, and return whether there was any."""
        one = await self.announcements.claim()
        if one is None:
            return False
        user_ids = await self.interests.users(one.subject_id, one.position, BATCH)
        at = self.clock()
        # Who likes an event and has tickets for it, too, is told once.
        news = [
            notification(one.type, user_id, one.metadata, one.about, at, one.id)
            for user_id in dict.fromkeys(user_ids)
        ]
        if one.type in TRANSACTIONAL_FOR_BUYERS:
            buyer_ids = await self.interests.buyers(one.subject_id, user_ids)
            await self.email_queue.add([item for item in news if item.user_id in buyer_ids])
        if news and one.type == "friend-goes":
            await self._deliver_unless_blocked(news, one.subject_id)
        else:
            await self.deliver(news)
        is_last = len(user_ids) < BATCH
        if is_last and one.type == CANCELLED and await self.events.get(one.subject_id) is None:
            with write_budget.limited() as budget:
                await self.interests.forget(one.subject_id)
            is_last = not budget.is_exceeded
        position = user_ids[-1] if user_ids else one.position
        await self.announcements.advance(one, None if is_last else position)
        return True

    async def _deliver_unless_blocked(self, news: Sequence[Notification], friend_id: str) -> None:
        """Tell followers of a friend; a block ends their follow only by a later message."""
        blocks = await self.blocks.among([(one.user_id, friend_id) for one in news])
        apart = {user_id for one in blocks for user_id in (one.blocker_id, one.blocked_id)}
        await self.deliver([one for one in news if one.user_id not in apart])
        await self.notifications.lock("friend-goes")


def _cancellation(event_id: str, event: Event) -> Mapping[str, Any]:
    return {
        "eventId": event_id,
        "eventName": event.name,
        "date": event.date,
        "timeZone": event.time_zone,
    }
