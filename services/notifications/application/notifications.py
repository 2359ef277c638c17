"""What users are told, and reading it."""

from collections import Counter
from collections.abc import Sequence
from typing import Any

import msgspec
from msgspec.structs import replace

from services.contracts.errors import NotFoundError
from services.kit.http.paging import Page, Window, counted
from services.kit.identity.verifier import Identity
from services.notifications.application.ports import Ports
from services.notifications.domain import Notification, Preferences

# How many are looked at for a part of a list that is grouped.
MAX_GROUPED = 500


class Listed(msgspec.Struct, frozen=True):
    """A part of somebody's list, and how long the whole is."""

    page: Page[Notification]
    total: int


class Newer(msgspec.Struct, frozen=True):
    """A part of somebody's newer list, and how many of the whole are not read.

    Each has how many more it stands for; ``before`` is where the next part begins.
    """

    items: Sequence[tuple[Notification, int]]
    has_more: bool
    before: int
    unread: int


class NotificationUseCases(Ports):
    """The use cases, on ports."""

    async def page(self, caller: Identity, asked: Window, *, unread_only: bool) -> Listed:
        """Return a part of the caller's list, newest first; it is read by that."""
        user_id = caller.as_user()
        total = await self.notifications.count(user_id, "v1", unread_only=unread_only)
        found = await self.notifications.page(user_id, "v1", asked, unread_only=unread_only)
        unread = [one.id for one in found if not one.read]
        if unread:
            await self.notifications.mark_read(user_id, ids=unread)
        return Listed(counted(found, asked, total), total)

    async def unread(self, caller: Identity) -> int:
        """Return how many of the caller's list are not read."""
        return await self.notifications.count(caller.as_user(), "v1", unread_only=True)

    async def newer(
        self, caller: Identity, before: int | None, limit: int, *, grouped: bool = False
    ) -> Newer:
        """Return a part of the caller's newer list; nothing is read by that.

        Args:
            caller: whose.
            before: only what has a lower number, ``None`` for the newest.
            limit: how many at most.
            grouped: whether the newest stands for all that say the same of the same, among the
                last 500; further back, among those of its part.
        """
        user_id = caller.as_user()
        unread = await self.notifications.count(user_id, "v2", unread_only=True)
        if grouped:
            return Newer(*await self._grouped_part(user_id, before, limit), unread)
        found = await self.notifications.before(user_id, before, limit + 1)
        items = [(one, 0) for one in found[:limit]]
        return Newer(items, len(found) > limit, items[-1][0].number if items else 0, unread)

    async def _grouped_part(
        self, user_id: str, before: int | None, limit: int
    ) -> tuple[Sequence[tuple[Notification, int]], bool, int]:
        """Return groups, whether more follow, and before which number."""
        found = await self.notifications.before(user_id, None, MAX_GROUPED + 1)
        window = found[:MAX_GROUPED]
        if before is not None and window and before <= window[-1].number:
            found = await self.notifications.before(user_id, before, MAX_GROUPED + 1)
            window = _first_groups(found[:MAX_GROUPED], limit)
        groups = [one for one in _grouped(window) if before is None or one[0].number < before]
        if len(groups) > limit:
            return groups[:limit], True, groups[limit - 1][0].number
        return groups, len(found) > len(window), window[-1].number if window else 0

    async def read_up_to(self, caller: Identity, number: int) -> None:
        """Note that the caller read everything up to a number."""
        await self.notifications.mark_read(caller.as_user(), newest=number)

    async def preferences(self, caller: Identity) -> Preferences:
        """Return what the caller wants to be told, and how."""
        return await self.notifications.preferences(caller.as_user())

    async def prefer(self, caller: Identity, **changes: Any) -> Preferences:
        """Change some of what the caller wants to be told from now on, and return all of it.

        Raises:
            NotFoundError: who has left; a token may outlive its account.
        """
        user_id = caller.as_user()
        if await self.interests.is_deleted(user_id):
            raise NotFoundError("no such user")

        async def work() -> Preferences:
            preferences = replace(await self.notifications.preferences(user_id), **changes)
            await self.notifications.prefer(user_id, preferences)
            return preferences

        return await self.transaction(work)

    async def read(self, caller: Identity, notification_id: str) -> None:
        """Note that the caller read one.

        Raises:
            NotFoundError: there is none in their list.
        """
        if not await self.notifications.mark_read(caller.as_user(), ids=[notification_id]):
            raise NotFoundError("no such notification")

    async def read_all(self, caller: Identity) -> None:
        """Note that the caller read all of the older list; its clients show no other kinds."""
        await self.notifications.mark_read(caller.as_user(), "v1")

    async def end_session(self, session: str) -> None:
        """Tell nothing more to whoever signed in with a session that has ended."""
        await self.live.end_session(session)

    async def is_online(self, caller: Identity, user_id: str) -> bool:
        """Return whether a user is connected. It is False unless the two have a conversation."""
        caller_id = caller.as_user()
        if caller_id != user_id and not await self.notifications.have_written(caller_id, user_id):
            return False
        return await self.live.is_online(user_id)


def _first_groups(found: Sequence[Notification], limit: int) -> Sequence[Notification]:
    """Return the longest beginning that has no more than so many groups."""
    beyond = _grouped(found)[limit:]
    return found[: found.index(beyond[0][0])] if beyond else found


def _grouped(found: Sequence[Notification]) -> Sequence[tuple[Notification, int]]:
    """Return the newest of each group, in their order, and how many more there are in it."""
    counted = Counter(one.group for one in found)
    newest = dict[str, Notification]()
    for one in found:
        newest.setdefault(one.group, one)
    return [(one, counted[group] - 1) for group, one in newest.items()]
