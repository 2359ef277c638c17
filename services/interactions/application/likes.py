"""Use cases for liking events."""

import hashlib
from collections.abc import Sequence
from dataclasses import dataclass

from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.messages import LikeCreated, LikeDeleted
from services.interactions.application.ports import (
    Blocks,
    Likes,
)
from services.interactions.application.transactions import Transactions
from services.interactions.application.user_lists import (
    LONG_LIST,
    UserPage,
    is_self,
    load_users,
    require_user,
)
from services.interactions.application.visibility import Visibility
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
    visibility: Visibility
    likes: Likes
    blocks: Blocks
    outbox: Outbox
    transactions: Transactions
    clock: Clock = utc_now

    async def like(self, caller: Identity, event_id: str) -> None:
        """Like an event and publish `LikeCreated`.

        Raises:
            NotFoundError: the event or caller is unknown, the event is a draft or hidden, or the
                creator blocks the caller.
            ConflictError: the caller already likes the event.
            ForbiddenError: the caller is a service account.
        """
        event = await self.visibility.require_event(None, event_id)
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

    async def list_for_event(
        self, event_id: str, window: Window, visitor: Identity | None = None
    ) -> UserPage:
        """Return a page of the users who like an event.

        Users who hide their likes are counted but not listed.

        Raises:
            NotFoundError: the event is unknown, a draft or hidden.
        """
        event = await self.visibility.require_event(visitor, event_id)
        excluded = self.visibility.hidden_from(visitor).user_ids
        user_ids = await self.likes.users(event_id, window, exclude=excluded)
        page = UserPage(
            await load_users(self.users, user_ids),
            max(event.likes - await self.likes.count_among(event_id, excluded), 0),
            await self.likes.count_hidden(event_id, exclude=excluded),
        )
        return page.without(lambda user: user.hides_likes)

    async def has_many(self, user_id: str) -> bool:
        """Return whether a user likes so many events that listing them is expensive."""
        return bool(await self.likes.list_entries(user_id, LONG_LIST))

    async def list_for_user(
        self, visitor: Identity | None, user_id: str, window: Window
    ) -> tuple[Sequence[str], int, int]:
        """Return a page of a user's liked event IDs, the total count and the hidden count.

        If the user hides their likes, other visitors get an empty page and all likes count as
        hidden. Likes of unlisted events are always hidden from other visitors.

        Raises:
            NotFoundError: the user does not exist.
        """
        user = await self.visibility.require_user(visitor, user_id)
        excluded = await self.visibility.hidden_event_ids(visitor, self.likes, user_id)
        total = await self.likes.count(user_id, exclude=excluded)
        if is_self(visitor, user_id):
            entries = await self.likes.list_entries(user_id, window, exclude=excluded)
            return [entry.target for entry in entries], total, 0
        if user.hides_likes:
            return [], total, total
        entries = await self.likes.list_entries(user_id, MAX_LISTED)
        event_ids = [entry.target for entry in entries if entry.target not in excluded]
        events = await self.events.get_many(event_ids)
        listed = [key for key in event_ids if key in events and events[key].is_listed]
        hidden = max(total - len(listed), 0)
        return listed[window.offset : window.offset + window.limit], total, hidden

    async def has_liked(self, visitor: Identity | None, event_id: str, user_id: str) -> bool:
        """Return whether a user likes an event. A like hidden from the visitor gives False."""
        user = await self.users.get(user_id)
        if user is None or (user.hides_likes and not is_self(visitor, user_id)):
            return False
        if user_id in self.visibility.hidden_from(visitor).user_ids:
            return False
        is_liked = await self.likes.exists(event_id, user_id)
        return is_liked and not await self.visibility.hides_event(visitor, event_id)


def _ordering_key(event_id: str, user_id: str) -> str:
    """Return the outbox ordering key for one user's like of one event.

    With the event ID as key, each like would wait for the broker to confirm the previous one. The
    key is hashed because the outbox retains it for a week, even if the account is deleted.
    """
    return hashlib.sha256(f"{event_id}:{user_id}".encode()).hexdigest()[:32]
