"""Use cases for listing notifications, marking them as read and managing preferences."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import msgspec
from msgspec.structs import replace

from services.contracts.errors import NotFoundError
from services.kit.http.paging import Page, Window, page_from_total
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Restrictions, Transaction
from services.notifications.application.ports import Interests, Notifications, Realtime
from services.notifications.domain import Notification, Preferences

# Maximum number of notifications that are grouped for one result page.
MAX_GROUPED = 500


class ListPageV1(msgspec.Struct, frozen=True):
    """A page of a user's v1 notification list, with the list's total size."""

    page: Page[Notification]
    total: int


class ListPageV2(msgspec.Struct, frozen=True):
    """A page of a user's v2 notification list.

    Attributes:
        items: each notification with the number of others in its group.
        has_more: whether another page follows.
        before: the cursor for the next page.
        unread: the number of unread notifications in the whole list.
    """

    items: Sequence[tuple[Notification, int]]
    has_more: bool
    before: int
    unread: int


@dataclass(frozen=True, kw_only=True)
class NotificationUseCases:
    """Serves a user's notification lists, preferences and presence queries."""

    notifications: Notifications
    interests: Interests
    realtime: Realtime
    restrictions: Restrictions
    transaction: Transaction

    async def page(self, caller: Identity, window: Window, *, unread_only: bool) -> ListPageV1:
        """Return a page of the caller's v1 notifications, newest first, and mark it as read."""
        user_id = caller.as_user()
        total = await self.notifications.count(user_id, "v1", unread_only=unread_only)
        notifications = await self.notifications.page(
            user_id, "v1", window, unread_only=unread_only
        )
        unread = [notification.id for notification in notifications if not notification.read]
        if unread:
            await self.notifications.mark_read(user_id, ids=unread)
        return ListPageV1(page_from_total(notifications, window, total), total)

    async def unread(self, caller: Identity) -> int:
        """Count the caller's unread v1 notifications."""
        return await self.notifications.count(caller.as_user(), "v1", unread_only=True)

    async def page_v2(
        self, caller: Identity, before: int | None, limit: int, *, grouped: bool = False
    ) -> ListPageV2:
        """Return a page of the caller's v2 notifications without marking them as read.

        Args:
            caller: the authenticated user.
            before: return only lower sequence numbers. None starts at the newest.
            limit: the page size.
            grouped: collapse similar notifications, such as likes of one event, into the newest.
                The latest 500 are grouped together, and older ones page by page.
        """
        user_id = caller.as_user()
        unread = await self.notifications.count(user_id, "v2", unread_only=True)
        if grouped:
            return ListPageV2(*await self._grouped_page(user_id, before, limit), unread)
        notifications = await self.notifications.list_before(user_id, before, limit + 1)
        items = [(notification, 0) for notification in notifications[:limit]]
        return ListPageV2(
            items, len(notifications) > limit, items[-1][0].number if items else 0, unread
        )

    async def _grouped_page(
        self, user_id: str, before: int | None, limit: int
    ) -> tuple[Sequence[tuple[Notification, int]], bool, int]:
        """Return a page of notification groups, whether more follow, and the next cursor.

        A group is a set of similar notifications, such as the likes of one event.
        """
        notifications = await self.notifications.list_before(user_id, None, MAX_GROUPED + 1)
        window = notifications[:MAX_GROUPED]
        if before is not None and window and before <= window[-1].number:
            notifications = await self.notifications.list_before(user_id, before, MAX_GROUPED + 1)
            window = _first_groups(notifications[:MAX_GROUPED], limit)
        groups = [group for group in _grouped(window) if before is None or group[0].number < before]
        if len(groups) > limit:
            return groups[:limit], True, groups[limit - 1][0].number
        return groups, len(notifications) > len(window), window[-1].number if window else 0

    async def read_up_to(self, caller: Identity, number: int) -> None:
        """Mark the caller's notifications as read, up to and including a sequence number."""
        await self.notifications.mark_read(caller.as_user(), newest=number)

    async def preferences(self, caller: Identity) -> Preferences:
        """Return the caller's notification preferences."""
        return await self.notifications.preferences(caller.as_user())

    async def set_preferences(self, caller: Identity, **changes: Any) -> Preferences:
        """Update the given preference fields, and return the caller's full preferences.

        Raises:
            NotFoundError: the caller's account was deleted.
            ForbiddenError: the caller is a service account.
        """
        user_id = caller.as_user()
        if await self.interests.is_deleted(user_id):
            raise NotFoundError("no such user")

        async def work() -> Preferences:
            preferences = replace(await self.notifications.preferences(user_id), **changes)
            await self.notifications.set_preferences(user_id, preferences)
            return preferences

        return await self.transaction(work)

    async def read(self, caller: Identity, notification_id: str) -> None:
        """Mark one of the caller's notifications as read.

        Raises:
            NotFoundError: the caller has no such notification.
        """
        if not await self.notifications.mark_read(caller.as_user(), ids=[notification_id]):
            raise NotFoundError("no such notification")

    async def read_all(self, caller: Identity) -> None:
        """Mark the caller's v1 notifications as read. Kinds that only v2 lists stay unread."""
        await self.notifications.mark_read(caller.as_user(), "v1")

    async def end_session(self, session: str) -> None:
        """Close the sockets and delete the push subscriptions of a login session."""
        await self.realtime.end_session(session)

    async def is_online(self, caller: Identity, user_id: str) -> bool:
        """Return whether a user is online, as visible to the caller.

        Other users appear offline unless they have a conversation with the caller and no block
        applies. A suspended user always appears offline.
        """
        caller_id = caller.as_user()
        if user_id in self.restrictions.active.suspended_users:
            return False
        if caller_id != user_id and not await self.notifications.are_partners(caller_id, user_id):
            return False
        return await self.realtime.is_online(user_id)


def _first_groups(notifications: Sequence[Notification], limit: int) -> Sequence[Notification]:
    """Return the longest prefix of the notifications that forms at most `limit` groups.

    A group is a set of similar notifications, such as the likes of one event.
    """
    beyond = _grouped(notifications)[limit:]
    return notifications[: notifications.index(beyond[0][0])] if beyond else notifications


def _grouped(notifications: Sequence[Notification]) -> Sequence[tuple[Notification, int]]:
    """Return the newest notification of each group, with the number of others in the group.

    A group is a set of similar notifications, such as the likes of one event.
    """
    sizes = Counter(notification.group for notification in notifications)
    newest = dict[str, Notification]()
    for notification in notifications:
        newest.setdefault(notification.group, notification)
    return [(notification, sizes[group] - 1) for group, notification in newest.items()]
