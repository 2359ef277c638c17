"""Creates notifications and pushes them to the users' sockets."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import msgspec

from services.contracts.guest_buyers import is_guest_buyer
from services.contracts.messages import DELETED_USER_ID
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.notifications.application import payloads
from services.notifications.application.ports import EmailQueue, Interests, Notifications, Realtime
from services.notifications.domain import (
    CHAT,
    TRANSACTIONAL,
    V1_KINDS,
    Kind,
    Notification,
    Push,
    notification,
)

V2_SOCKET_EVENT = "notification-v2"


@dataclass(frozen=True, kw_only=True)
class Notifier:
    """Stores notifications in the caller's transaction and pushes them after the commit."""

    notifications: Notifications
    interests: Interests
    email_queue: EmailQueue
    realtime: Realtime
    clock: Clock = utc_now

    def create(
        self,
        kind: Kind,
        user_ids: Collection[str],
        metadata: Mapping[str, Any],
        *about: str,
        key: str = "",
    ) -> list[Notification]:
        """Build a notification for each user, without storing it.

        Args:
            kind: the notification kind.
            user_ids: the recipients.
            metadata: the notification's content.
            about: IDs of the entities it refers to.
            key: distinguishes notifications that would otherwise count as duplicates.
        """
        now = self.clock()
        return [notification(kind, user_id, metadata, about, now, key) for user_id in user_ids]

    async def notify(
        self,
        kind: Kind,
        user_ids: Collection[str],
        metadata: Mapping[str, Any],
        *about: str,
        key: str = "",
    ) -> None:
        """Build a notification for each user with `create`, and pass them to `notify_many`."""
        await self.notify_many(self.create(kind, user_ids, metadata, *about, key=key))

    async def notify_many(
        self,
        notifications: Sequence[Notification],
        *,
        emailed_kinds: Collection[str] = TRANSACTIONAL,
    ) -> None:
        """Deliver notifications in order, with a constant number of database commands.

        A notification is dropped if its recipient or an entity that it refers to was deleted.
        Notifications of the `emailed_kinds` are also queued as transactional emails.
        """
        ids = {entity_id for item in notifications for entity_id in (item.user_id, *item.about)}
        deleted_ids = set(await self.interests.deleted(*ids))
        deliverable = [
            item
            for item in notifications
            if item.user_id != DELETED_USER_ID
            and deleted_ids.isdisjoint((item.user_id, *item.about))
        ]
        await self.email_queue.add([item for item in deliverable if item.type in emailed_kinds])
        await self.deliver(deliverable)

    async def email(
        self, kind: Kind, user_id: str, metadata: Mapping[str, Any], *, key: str
    ) -> None:
        """Queue a transactional email without an in-app notification, once per `key`."""
        if not await self.interests.is_deleted(user_id):
            await self.email_queue.add(
                [notification(kind, user_id, metadata, (), self.clock(), key)]
            )

    async def deliver(self, notifications: Sequence[Notification]) -> None:
        """Store notifications, and push the new ones to their users' sockets after the commit."""
        # Guest buyers have no inbox. They get only transactional emails.
        notifications = [item for item in notifications if not is_guest_buyer(item.user_id)]
        if notifications and (stored := await self.notifications.append(notifications)):
            # Broadcast only each user's newest notification. Pods read earlier ones from MongoDB.
            self.realtime.push({item.user_id: to_push(item) for item in stored})


def socket_event(kind: Kind) -> str:
    """Return the name of the Socket.IO event that carries a kind of notification.

    Chat and v1 kinds use the kind as the event name, as legacy clients expect. All other kinds
    share the event `notification-v2`.
    """
    return kind if kind in CHAT | V1_KINDS else V2_SOCKET_EVENT


def to_push(item: Notification) -> Push:
    """Convert a notification to a Socket.IO event."""
    if item.type in CHAT:
        payload = payloads.ChatEvent(type=item.type, metadata=item.metadata)
    else:
        payload = payloads.NotificationEvent(
            type=item.type,
            metadata=item.metadata,
            id=item.id,
            read=False,
            created_at=instant_text(item.created_at),
        )
    return Push(item.number, socket_event(item.type), msgspec.to_builtins(payload))
