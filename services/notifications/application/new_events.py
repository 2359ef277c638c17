"""Gives a follower one notification for the events that an organizer publishes together (ADR 124).

The first event notifies immediately. Events that follow within `BURST_PERIOD` are counted in that
notification, without another socket event, email or push.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import Final

from msgspec.structs import replace

from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Blocks, Restrictions
from services.notifications.application.notifier import Notifier
from services.notifications.application.ports import Events, Interests, Notifications
from services.notifications.domain import Announcement, Notification, notification

BURST_PERIOD: Final = timedelta(minutes=15)
MAX_ARTIST_NAMES: Final = 3


@dataclass(frozen=True, kw_only=True)
class NewEventNotifier:
    """Notifies the followers of an organizer or an artist of a new event."""

    notifications: Notifications
    interests: Interests
    events: Events
    blocks: Blocks
    restrictions: Restrictions
    notifier: Notifier
    clock: Clock = utc_now

    async def deliver(self, announcement: Announcement, user_ids: Collection[str]) -> None:
        """Notify users of an event, unless they were notified of it or of its burst.

        Concurrent calls for one user write the same document, so that one of them is retried.
        """
        creator_id = announcement.metadata["creatorId"]
        event_id = announcement.metadata["eventId"]
        now = self.clock()
        recipient_ids = await self._reachable(user_ids, creator_id)
        earlier = await self.notifications.find_new_events(
            recipient_ids, creator_id, event_id, since=now - BURST_PERIOD
        )
        joined = {item.user_id: item for item in await self._about_public_events(earlier)}
        joined |= {item.user_id: item for item in earlier if _covers(item, event_id)}
        extended = [_extended(item, announcement) for item in joined.values()]
        await self.notifications.save_contents(
            [item for item in extended if item != joined[item.user_id]]
        )
        about = creator_id, event_id
        # The key is that of release 0.2.0, so that its notification counts as a duplicate.
        key = f"new_event:{creator_id}:{event_id}:"
        await self.notifier.deliver(
            [
                notification("new_event", user_id, announcement.metadata, about, now, key)
                for user_id in recipient_ids
                if user_id not in joined
            ]
        )

    async def _reachable(self, user_ids: Collection[str], creator_id: str) -> list[str]:
        """Omit the users who were deleted or have a block with the organizer."""
        blocks = await self.blocks.among([(user_id, creator_id) for user_id in user_ids])
        excluded_ids = {block.other(creator_id) for block in blocks}
        excluded_ids.update(await self.interests.deleted(*user_ids))
        return [user_id for user_id in user_ids if user_id not in excluded_ids]

    async def _about_public_events(self, earlier: Sequence[Notification]) -> list[Notification]:
        """Omit notifications of cancelled and hidden events, which would conceal a new event."""
        events = await self.events.get_many(list({item.metadata["eventId"] for item in earlier}))
        public_ids = {event_id for event_id, event in events.items() if event.is_public}
        public_ids -= self.restrictions.active.hidden_events
        return [item for item in earlier if item.metadata["eventId"] in public_ids]


def _covers(item: Notification, event_id: str) -> bool:
    return event_id in {item.metadata["eventId"], *item.more_event_ids}


def _extended(item: Notification, announcement: Announcement) -> Notification:
    """Add an announcement's event and artist to an earlier notification."""
    event_id = announcement.metadata["eventId"]
    metadata = dict(item.metadata)
    if not _covers(item, event_id):
        item = replace(item, more_event_ids=(*item.more_event_ids, event_id))
        metadata["moreEvents"] = len(item.more_event_ids)
    names = [*metadata.get("artistNames", ()), *announcement.metadata.get("artistNames", ())]
    if names:
        metadata["artistNames"] = list(dict.fromkeys(names))[:MAX_ARTIST_NAMES]
    return replace(item, metadata=metadata)
