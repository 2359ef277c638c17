"""Use cases for following and blocking users. A block excludes follows in both directions.

A block increments both users' revisions, so a concurrent follow conflicts with it and retries.
"""

from dataclasses import dataclass

from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.messages import BlockCreated, BlockDeleted, FollowCreated, FollowDeleted
from services.interactions.application.ports import (
    Blocks,
    Follows,
)
from services.interactions.application.transactions import Transactions
from services.interactions.application.user_lists import UserPage, load_users, require_user
from services.interactions.application.visibility import Visibility
from services.interactions.domain import User
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Replica

BATCH = Window(100, 0)


@dataclass(frozen=True, kw_only=True)
class FollowUseCases:
    """Creates, deletes and lists follows and blocks."""

    users: Replica[User]
    visibility: Visibility
    follows: Follows
    blocks: Blocks
    outbox: Outbox
    transactions: Transactions
    clock: Clock = utc_now

    async def follow(self, caller: Identity, user_id: str, followed_id: str) -> None:
        """Follow a user and publish `FollowCreated`.

        Raises:
            ForbiddenError: the caller is not the given user.
            NotFoundError: either user is unknown, or the other user is hidden or blocks the caller.
            ConflictError: the other user is the caller, is already followed, or is blocked.
        """
        caller.check_self(user_id)
        if user_id == followed_id:
            raise ConflictError("you cannot follow yourself")
        if followed_id in self.visibility.hidden_from(caller).user_ids:
            raise NotFoundError("no such user")
        user = await require_user(self.users, user_id)
        followed = FollowCreated(
            followed_id=followed_id,
            follower_id=user_id,
            follower_name=user.name,
            follower_avatar=user.avatar,
        )

        async def work() -> None:
            if await self.blocks.exists(followed_id, user_id):
                raise ConflictError("you have blocked this user")
            revision = await self.follows.add(followed_id, user_id, self.clock())
            if revision is None or await self.blocks.exists(user_id, followed_id):
                raise NotFoundError("no such user")
            await self.outbox.append(followed, key=followed_id, version=revision)

        if not await self.transactions.add_once(self.follows, followed_id, user_id, work):
            raise ConflictError("you follow this user already", code="no-change")

    async def unfollow(self, caller: Identity, user_id: str, followed_id: str) -> None:
        """Unfollow a user and publish `FollowDeleted`.

        Raises:
            ForbiddenError: the caller is not the given user.
            NotFoundError: the caller does not follow the user.
        """
        caller.check_self(user_id)
        if not await self.transactions.grouped(lambda: self._remove_follow(followed_id, user_id)):
            raise NotFoundError("you do not follow this user", code="no-change")

    async def _remove_follow(self, followed_id: str, follower_id: str) -> bool:
        revision = await self.follows.remove(followed_id, follower_id)
        if revision is None:
            return False
        deleted = FollowDeleted(followed_id=followed_id, follower_id=follower_id)
        await self.outbox.append(deleted, key=followed_id, version=revision)
        return True

    async def remove_all_follows(self, caller: Identity, user_id: str) -> None:
        """Delete all follows from and to a user, in batches.

        Raises:
            ForbiddenError: the caller is not the given user.
            NotFoundError: the user is unknown.
        """
        caller.check_self(user_id)
        await require_user(self.users, user_id)

        async def remove_batch() -> bool:
            followers = await self.follows.users(user_id, BATCH)
            followed = [entry.target for entry in await self.follows.list_entries(user_id, BATCH)]
            pairs = [(user_id, other_id) for other_id in followers] + [
                (other_id, user_id) for other_id in followed
            ]
            return any([await self._remove_follow(*pair) for pair in pairs])

        while await self.transactions.single(remove_batch):
            pass

    async def followers(
        self, user_id: str, window: Window, visitor: Identity | None = None
    ) -> UserPage:
        """Return a page of a user's followers.

        Raises:
            NotFoundError: the user is unknown.
        """
        user = await self.visibility.require_user(visitor, user_id)
        excluded = self.visibility.hidden_from(visitor).user_ids
        ids = await self.follows.users(user_id, window, exclude=excluded)
        total = max(user.followers - await self.follows.count_among(user_id, excluded), 0)
        return UserPage(await load_users(self.users, ids), total)

    async def following(
        self, user_id: str, window: Window, visitor: Identity | None = None
    ) -> UserPage:
        """Return a page of the accounts that a user follows.

        Raises:
            NotFoundError: the user is unknown.
        """
        await self.visibility.require_user(visitor, user_id)
        excluded = self.visibility.hidden_from(visitor).user_ids
        entries = await self.follows.list_entries(user_id, window, exclude=excluded)
        users = await load_users(self.users, [entry.target for entry in entries])
        return UserPage(users, await self.follows.count(user_id, exclude=excluded))

    async def is_following(
        self, user_id: str, followed_id: str, visitor: Identity | None = None
    ) -> bool:
        """Return whether one user follows another.

        Raises:
            NotFoundError: either user is unknown.
        """
        for other_id in (user_id, followed_id):
            await self.visibility.require_user(visitor, other_id)
        return await self.follows.exists(followed_id, user_id)

    async def block(self, caller: Identity, user_id: str, blocked_id: str) -> None:
        """Block a user, which deletes follows both ways and prevents new follows and likes.

        Blocking an already blocked user has no effect.

        Raises:
            ForbiddenError: the caller is not the given user.
            NotFoundError: the user is unknown.
            ConflictError: the caller tries to block their own account.
        """
        caller.check_self(user_id)
        if user_id == blocked_id:
            raise ConflictError("you cannot block yourself")

        async def work() -> None:
            if await self.blocks.exists(blocked_id, user_id):
                return
            revision = await self.follows.touch(user_id)
            added = await self.blocks.add(blocked_id, user_id, self.clock())
            if revision is None or added is None:
                raise NotFoundError("no such user")
            blocked = BlockCreated(blocker_id=user_id, blocked_id=blocked_id)
            await self.outbox.append(blocked, key=user_id, version=revision)
            await self._remove_follow(blocked_id, user_id)
            await self._remove_follow(user_id, blocked_id)

        await self.transactions.single(work)

    async def unblock(self, caller: Identity, user_id: str, blocked_id: str) -> None:
        """Unblock a user. Follows that the block deleted are not restored.

        Raises:
            ForbiddenError: the caller is not the given user.
            NotFoundError: the user is not blocked.
        """
        caller.check_self(user_id)

        async def work() -> bool:
            if await self.blocks.remove(blocked_id, user_id) is None:
                return False
            revision = await self.follows.touch(user_id)
            unblocked = BlockDeleted(blocker_id=user_id, blocked_id=blocked_id)
            await self.outbox.append(unblocked, key=user_id, version=revision or 0)
            return True

        # Raise only after the commit, which waits until an earlier unblock is replicated.
        if not await self.transactions.single(work):
            raise NotFoundError("you have not blocked this user", code="no-change")

    async def blocked(self, caller: Identity, user_id: str, window: Window) -> UserPage:
        """Return a page of the accounts that a user blocks.

        Raises:
            ForbiddenError: the caller is not the given user.
        """
        caller.check_self(user_id)
        ids = [entry.target for entry in await self.blocks.list_entries(user_id, window)]
        return UserPage(await load_users(self.users, ids), await self.blocks.count(user_id))

    async def is_blocking(self, caller: Identity, user_id: str, blocked_id: str) -> bool:
        """Return whether one user blocks another.

        Raises:
            ForbiddenError: the caller is not the given user.
        """
        caller.check_self(user_id)
        return await self.blocks.exists(blocked_id, user_id)

    async def overview(
        self, user_id: str, visitor: Identity | None = None
    ) -> tuple[UserPage, UserPage]:
        """Return a user's 100 newest followers and 100 newest followed accounts.

        Raises:
            NotFoundError: the user is unknown.
        """
        followers = await self.followers(user_id, BATCH, visitor)
        return followers, await self.following(user_id, BATCH, visitor)
