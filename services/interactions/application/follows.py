"""Following users, and blocking them: never both at once.

Each change of either raises the revisions of both users, so that a follow and a block at the same
moment are done one after the other.
"""

from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.messages import BlockCreated, BlockDeleted, FollowCreated, FollowDeleted
from services.interactions.application.people import People, known, named
from services.interactions.application.ports import Ports
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity

BATCH = Window(100, 0)


class FollowUseCases(Ports):
    """The use cases, on ports."""

    async def follow(self, caller: Identity, user_id: str, followed_id: str) -> None:
        """Follow somebody and tell of it.

        Raises:
            ForbiddenError: for somebody else.
            NotFoundError: one of the two is not known (yet), or the other blocks them.
            ConflictError: oneself, somebody followed already, or somebody whom they block.
        """
        caller.check_self(user_id)
        if user_id == followed_id:
            raise ConflictError("nobody follows themselves")
        user = await known(self.users, user_id)
        followed = FollowCreated(
            followed_id=followed_id,
            follower_id=user_id,
            follower_name=user.name,
            follower_avatar=user.avatar,
        )

        async def work() -> None:
            if await self.blocks.exists(followed_id, user_id):
                raise ConflictError("you block this user")
            revision = await self.follows.add(followed_id, user_id, self.clock())
            if revision is None or await self.blocks.exists(user_id, followed_id):
                raise NotFoundError("no such user")
            await self.outbox.append(followed, key=followed_id, version=revision)

        if not await self.add_once(self.follows, followed_id, user_id, work):
            raise ConflictError("you follow this user already", code="no-change")

    async def unfollow(self, caller: Identity, user_id: str, followed_id: str) -> None:
        """Follow somebody no longer and tell of it.

        Raises:
            ForbiddenError: for somebody else.
            NotFoundError: they are not followed.
        """
        caller.check_self(user_id)
        if not await self.group_commit(lambda: self._end(followed_id, user_id)):
            raise NotFoundError("you do not follow this user", code="no-change")

    async def _end(self, followed_id: str, follower_id: str) -> bool:
        revision = await self.follows.remove(followed_id, follower_id)
        if revision is None:
            return False
        gone = FollowDeleted(followed_id=followed_id, follower_id=follower_id)
        await self.outbox.append(gone, key=followed_id, version=revision)
        return True

    async def leave_all(self, caller: Identity, user_id: str) -> None:
        """End all follows of somebody, those by others too, some at a time.

        Raises:
            ForbiddenError: for somebody else.
            NotFoundError: not known (yet).
        """
        caller.check_self(user_id)
        await known(self.users, user_id)

        async def some() -> bool:
            followers = await self.follows.users(user_id, BATCH)
            followed = [tie.target for tie in await self.follows.ties(user_id, BATCH)]
            pairs = [(user_id, one) for one in followers] + [(one, user_id) for one in followed]
            return any([await self._end(*pair) for pair in pairs])

        while await self.transaction(some):
            pass

    async def followers(self, user_id: str, asked: Window) -> People:
        """Return who follows somebody.

        Raises:
            NotFoundError: not known (yet).
        """
        user = await known(self.users, user_id)
        return People(
            await named(self.users, await self.follows.users(user_id, asked)), user.followers
        )

    async def following(self, user_id: str, asked: Window) -> People:
        """Return whom somebody follows.

        Raises:
            NotFoundError: not known (yet).
        """
        await known(self.users, user_id)
        ids = [tie.target for tie in await self.follows.ties(user_id, asked)]
        return People(await named(self.users, ids), await self.follows.count(user_id))

    async def is_following(self, user_id: str, followed_id: str) -> bool:
        """Tell whether somebody follows somebody.

        Raises:
            NotFoundError: one of them is not known (yet).
        """
        for one in (user_id, followed_id):
            await known(self.users, one)
        return await self.follows.exists(followed_id, user_id)

    async def block(self, caller: Identity, user_id: str, blocked_id: str) -> None:
        """Block somebody: follows end both ways, and neither they nor likes can be made.

        Blocking twice is the same as once.

        Raises:
            ForbiddenError: for somebody else.
            NotFoundError: not known (yet).
            ConflictError: oneself.
        """
        caller.check_self(user_id)
        if user_id == blocked_id:
            raise ConflictError("nobody blocks themselves")

        async def work() -> None:
            if await self.blocks.exists(blocked_id, user_id):
                return
            revision = await self.follows.touch(user_id)
            added = await self.blocks.add(blocked_id, user_id, self.clock())
            if revision is None or added is None:
                raise NotFoundError("no such user")
            blocked = BlockCreated(blocker_id=user_id, blocked_id=blocked_id)
            await self.outbox.append(blocked, key=user_id, version=revision)
            await self._end(blocked_id, user_id)
            await self._end(user_id, blocked_id)

        await self.transaction(work)

    async def unblock(self, caller: Identity, user_id: str, blocked_id: str) -> None:
        """Block somebody no longer; what the block ended does not come back.

        Raises:
            ForbiddenError: for somebody else.
            NotFoundError: they are not blocked.
        """
        caller.check_self(user_id)

        async def work() -> bool:
            if await self.blocks.remove(blocked_id, user_id) is None:
                return False
            revision = await self.follows.touch(user_id)
            unblocked = BlockDeleted(blocker_id=user_id, blocked_id=blocked_id)
            await self.outbox.append(unblocked, key=user_id, version=revision or 0)
            return True

        # Raised after the commit, which waits until an earlier removal is replicated.
        if not await self.transaction(work):
            raise NotFoundError("you do not block this user", code="no-change")

    async def blocked(self, caller: Identity, user_id: str, asked: Window) -> People:
        """Return whom somebody blocks.

        Raises:
            ForbiddenError: for somebody else.
        """
        caller.check_self(user_id)
        ids = [tie.target for tie in await self.blocks.ties(user_id, asked)]
        return People(await named(self.users, ids), await self.blocks.count(user_id))

    async def is_blocking(self, caller: Identity, user_id: str, blocked_id: str) -> bool:
        """Tell whether somebody blocks somebody.

        Raises:
            ForbiddenError: for somebody else.
        """
        caller.check_self(user_id)
        return await self.blocks.exists(blocked_id, user_id)

    async def everybody(self, user_id: str) -> tuple[People, People]:
        """Return the newest followers and followed of somebody.

        Raises:
            NotFoundError: not known (yet).
        """
        return await self.followers(user_id, BATCH), await self.following(user_id, BATCH)
