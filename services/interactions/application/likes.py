"""Liking events."""

import hashlib
from collections.abc import Sequence

from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.messages import LikeCreated, LikeDeleted
from services.interactions import domain
from services.interactions.application.people import People, is_self, known, named
from services.interactions.application.ports import Ports
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity


class LikeUseCases(Ports):
    """The use cases, on ports."""

    async def like(self, caller: Identity, event_id: str) -> None:
        """Like an event and tell of it.

        Raises:
            NotFoundError: the event or the caller is not known (yet), or its creator blocked them.
            ConflictError: it is liked already.
        """
        event = domain.check_visible(await self.events.get(event_id))
        user_id = caller.as_user()
        user = await known(self.users, user_id)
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
            await self.outbox.append(liked, key=_key(event_id, user_id), version=revision)

        if not await self.add_once(self.likes, event_id, user_id, work):
            raise ConflictError("you like this event already", code="no-change")

    async def unlike(self, caller: Identity, event_id: str, user_id: str) -> None:
        """Take a like back and tell of it.

        Raises:
            ForbiddenError: somebody else's.
            NotFoundError: there is none.
        """
        caller.check_self(user_id)

        async def work() -> bool:
            revision = await self.likes.remove(event_id, user_id)
            if revision is None:
                return False
            gone = LikeDeleted(event_id=event_id, user_id=user_id)
            await self.outbox.append(gone, key=_key(event_id, user_id), version=revision)
            return True

        if not await self.group_commit(work):
            raise NotFoundError("you do not like this event", code="no-change")

    async def of_event(self, event_id: str, asked: Window) -> People:
        """Return who likes an event.

        Raises:
            NotFoundError: no such event.
        """
        event = domain.check_visible(await self.events.get(event_id))
        items = await named(self.users, await self.likes.users(event_id, asked))
        found = People(items, event.likes, await self.likes.hidden(event_id))
        return found.without(lambda user: user.hides_likes)

    async def of_user(
        self, visitor: Identity | None, user_id: str, asked: Window
    ) -> tuple[Sequence[str], int, int]:
        """Return the ids of the events that somebody likes, how many there are, and are hidden.

        Raises:
            NotFoundError: no such user.
        """
        user = await known(self.users, user_id)
        total = await self.likes.count(user_id)
        if user.hides_likes and not is_self(visitor, user_id):
            return [], total, total
        return [tie.target for tie in await self.likes.ties(user_id, asked)], total, 0

    async def has_liked(self, visitor: Identity | None, event_id: str, user_id: str) -> bool:
        """Tell whether somebody likes an event, as far as the visitor may know."""
        user = await self.users.get(user_id)
        if user is None or (user.hides_likes and not is_self(visitor, user_id)):
            return False
        return await self.likes.exists(event_id, user_id)


def _key(event_id: str, user_id: str) -> str:
    """Return what the messages about one like keep their order by.

    Under the event's id, each like of a rush would wait for the broker to confirm the one before.
    It is hashed, as the outbox keeps keys for a week, whoever leaves meanwhile.
    """
    return hashlib.sha256(f"{event_id}:{user_id}".encode()).hexdigest()[:32]
