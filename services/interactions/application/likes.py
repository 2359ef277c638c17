"""Use cases for liking events."""

import hashlib
from collections.abc import Sequence
from dataclasses import dataclass

from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.messages import LikeCreated, LikeDeleted
from services.interactions import domain
from services.interactions.application.ports import (
    Blocks,
    Likes,
)
from services.interactions.application.transactions import Transactions
from services.interactions.application.user_lists import UserPage, is_self, load_users, require_user
from services.interactions.domain import Event, User
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Replica

# How many of a user's newest likes other visitors can page through.
MAX_LISTED = Window(1_000, 0)


@dataclass(frozen=True, kw_only=True)
class LikeUseCases:
    """Creates, deletes and lists likes."""

    events: Replica[Event]
    users: Replica[User]
    likes: Likes
    blocks: Blocks
    outbox: Outbox
    transactions: Transactions
    clock: Clock = utc_now

    async def like(self, caller: Identity, event_id: str) -> None:
        """Like an event and publish `LikeCreated`.

        Raises:
            NotFoundError: the event or caller is unknown, the event is a draft, or the creator
                blocks the caller.
            ConflictError: the caller already likes the event.
            ForbiddenError: the caller is a service account.
        """
        event = domain.check_visible(await self.events.get(event_id))
        user_id = caller.as_user()
        user = await require_user(self.users, user_id)
        creator_id = event.creator_id or ""
        if await self.blocks.exists(user_id, creator_id):
            raise NotFoundError("no such event")
        liked = LikeCreated(
            creator_id=creator_id,
            event_id=event_id,
            event_name=event.name or "",
            user_id=user_id,
            user_name=user.name,
            user_avatar=user.avatar,
            hidden=user.hides_likes,
        )

        async def work() -> None:
            at = self.clock()
            revision = await self.likes.add(event_id, user_id, at, hidden=user.hides_likes)
            if revision is None:
                raise NotFoundError("no such event")
            await self.outbox.append(liked, key=_ordering_key(event_id, user_id), version=revision)

        if not await self.transactions.add_once(self.likes, event_id, user_id, work):
            raise ConflictError("you like this event already", code="no-change")

    async def unlike(self, caller: Identity, event_id: str, user_id: str) -> None:
        """Remove a like and publish `LikeDeleted`.

        Raises:
            ForbiddenError: the caller is not the given user.
            NotFoundError: the user does not like the event.
        """
        caller.check_self(user_id)

        async def work() -> bool:
            revision = await self.likes.remove(event_id, user_id)
            if revision is None:
                return False
            deleted = LikeDeleted(event_id=event_id, user_id=user_id)
            await self.outbox.append(
                deleted, key=_ordering_key(event_id, user_id), version=revision
            )
            return True

        if not await self.transactions.grouped(work):
            raise NotFoundError("you have not liked this event", code="no-change")

    async def list_for_event(self, event_id: str, window: Window) -> UserPage:
        """Return a page of the users who like an event.

        Users who hide their likes are counted but not listed.

        Raises:
            NotFoundError: the event is unknown or a draft.
        """
        event = domain.check_visible(await self.events.get(event_id))
        items = await load_users(self.users, await self.likes.users(event_id, window))
        page = UserPage(items, event.likes, await self.likes.count_hidden(event_id))
        return page.without(lambda user: user.hides_likes)

    async def list_for_user(
        self, visitor: Identity | None, user_id: str, window: Window
    ) -> tuple[Sequence[str], int, int]:
        """Return a page of a user's liked event IDs, the total count and the hidden count.

        If the user hides their likes, other visitors get an empty page and all likes count as
        hidden. Likes of unlisted events are always hidden from other visitors.

        Raises:
            NotFoundError: the user does not exist.
        """
        user = await require_user(self.users, user_id)
        total = await self.likes.count(user_id)
        if is_self(visitor, user_id):
            entries = await self.likes.list_entries(user_id, window)
            return [entry.target for entry in entries], total, 0
        if user.hides_likes:
            return [], total, total
        event_ids = [entry.target for entry in await self.likes.list_entries(user_id, MAX_LISTED)]
        events = await self.events.get_many(event_ids)
        listed = [key for key in event_ids if key in events and events[key].is_listed]
        hidden = max(total - len(listed), 0)
        return listed[window.offset : window.offset + window.limit], total, hidden

    async def has_liked(self, visitor: Identity | None, event_id: str, user_id: str) -> bool:
        """Return whether a user likes an event. A like hidden from the visitor gives False."""
        user = await self.users.get(user_id)
        if user is None or (user.hides_likes and not is_self(visitor, user_id)):
            return False
        return await self.likes.exists(event_id, user_id)


def _ordering_key(event_id: str, user_id: str) -> str:
    """Return the outbox ordering key for one user's like of one event.

    With the event ID as key, each like would wait for the broker to confirm the previous one. The
    key is hashed because the outbox retains it for a week, even if the account is deleted.
    """
    return hashlib.sha256(f"{event_id}:{user_id}".encode()).hexdigest()[:32]
