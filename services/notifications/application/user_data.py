"""Export and erasure of the personal data in the notifications service."""

from collections.abc import AsyncIterator
from dataclasses import dataclass

import msgspec

from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.erasure import Erased
from services.kit.hidden_creators import keep_events_hidden
from services.kit.runtime.clock import instant_text
from services.kit.storage.ports import Blocks, Replica, Restrictions
from services.notifications.application.ports import (
    Announcements,
    EmailQueue,
    Events,
    Interests,
    Notifications,
    Realtime,
    Subscriptions,
)
from services.notifications.domain import MODERATION_NOTICE, Privacy, Profile

PAGE = 500


@dataclass(frozen=True, kw_only=True)
class UserData:
    """Exports and erases a user's personal data."""

    notifications: Notifications
    announcements: Announcements
    interests: Interests
    events: Events
    blocks: Blocks
    privacy: Replica[Privacy]
    profiles: Replica[Profile]
    subscriptions: Subscriptions
    email_queue: EmailQueue
    realtime: Realtime
    restrictions: Restrictions

    async def erase(self, user_id: str) -> Erased:
        """Delete a user's data, including other users' notifications that mention the user.

        One call handles only as many documents as the transaction's write budget allows.
        """
        self.realtime.disconnect_user(user_id)
        # Force a concurrent batch of likes or notices to retry, so that it sees the deletion.
        await self.notifications.lock("like")
        await self.notifications.lock(MODERATION_NOTICE)
        await self.announcements.remove(user_id)
        await self.email_queue.erase_user(user_id)
        await keep_events_hidden(self.restrictions, user_id, self.events.detach_events)
        await self.events.erase_creator(user_id)
        return Erased(
            removed={
                "interests": await self.interests.delete_all_for(user_id),
                "blocks": await self.blocks.delete_for_user(user_id),
                "privacy": await self.privacy.delete(user_id),
                "profile copies": await self.profiles.delete(user_id),
                "devices": await self.subscriptions.delete_all_for(user_id),
                "notifications": await self.notifications.erase_user(user_id),
            }
        )

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the sections and items of a user's personal data export."""
        yield Section(name="notifications", about="Your notifications, newest first.")
        number = None
        while page := await self.notifications.list_before(
            user_id, number, PAGE, with_blocked=True
        ):
            number = page[-1].number
            for notification in page:
                status = {
                    "createdAt": instant_text(notification.created_at),
                    "read": notification.read,
                }
                yield Item({"type": notification.type, **notification.metadata, **status})
        yield Section(name="interests", about="Organizers and events you are notified about.")
        for subject_id in await self.interests.list_subject_ids(user_id):
            yield Item({"id": subject_id})
        yield Section(name="blocks", about="Blocked accounts, which cannot see your online status.")
        for block in await self.blocks.list_for_user(user_id):
            if block.blocker_id == user_id:
                yield Item({"userId": block.blocked_id})
        yield Section(name="privacy", about="Your privacy settings.")
        if privacy := await self.privacy.get(user_id):
            yield Item(msgspec.to_builtins(privacy))
        yield Section(name="profile copies", about="Your name and photo as shown in notifications.")
        if profile := await self.profiles.get(user_id):
            yield Item(msgspec.to_builtins(profile))
        yield Section(name="devices", about="Devices registered for push notifications.")
        for device in await self.subscriptions.list_for_user(user_id):
            yield Item({"endpoint": device.endpoint})
        yield Section(name="preferences", about="Your notification settings.")
        yield Item(msgspec.to_builtins(await self.notifications.preferences(user_id)))
