"""What follows from likes: an interest in the event, news for its creator, a suggestion to follow.

Likes come in batches, and a batch costs as many commands to the database as one like.
"""

from collections.abc import Sequence

from services.contracts.messages import NOBODY, LikeCreated, LikeDeleted
from services.notifications.application.ports import Ports
from services.notifications.domain import LIKED_OFTEN, Interest, Notification, notification


class LikeUseCases(Ports):
    """The use cases, on ports; each inside the caller's transaction."""

    async def changed(self, batch: Sequence[tuple[LikeCreated | LikeDeleted, int]]) -> None:
        """Keep who likes what, by each message's version, and tell of the new likes."""
        named = {name for message, _ in batch for name in (message.user_id, message.event_id)}
        named |= {message.creator_id for message, _ in batch if isinstance(message, LikeCreated)}
        gone = {NOBODY, *await self.interests.deleted(*named)}
        copies = []
        likes = []
        for message, version in batch:
            user_id = message.user_id
            event_id = message.event_id
            creator_id = message.creator_id if isinstance(message, LikeCreated) else None
            # Who makes a night needs no news of it.
            if user_id in gone or event_id in gone or user_id == creator_id:
                continue
            active = creator_id is not None
            interest = Interest(
                user_id=user_id, subject_id=event_id, active=active, creator_id=creator_id
            )
            copies.append((f"{user_id}:{event_id}", interest, version))
            if isinstance(message, LikeCreated) and creator_id not in gone:
                likes.append(message)
        await self.interests.replace_many(copies)
        if likes:
            await self.deliver([*await self._for_creators(likes), *await self._suggestions(likes)])
        if copies:
            await self.notifications.lock("like")

    async def hide(self, user_id: str) -> None:
        """Take back what creators were told of somebody's likes."""
        # Likes come by another queue: a batch that is under way would not see what is hidden now.
        await self.notifications.lock("like")
        await self.notifications.withdraw("like", user_id)

    async def _for_creators(self, likes: Sequence[LikeCreated]) -> list[Notification]:
        """Return the news of likes that are not hidden, then or by now."""
        privacy = await self.privacy.get_many(list({like.user_id for like in likes}))
        hiding = {user_id for user_id, hidden in privacy.items() if hidden.hides_likes}
        return [self._news(like) for like in likes if not (like.hidden or like.user_id in hiding)]

    def _news(self, like: LikeCreated) -> Notification:
        metadata = {
            "eventId": like.event_id,
            "eventName": like.event_name,
            "userId": like.user_id,
            "userName": like.user_name,
            "userAvatar": like.user_avatar,
        }
        about = like.user_id, like.event_id
        return notification("like", like.creator_id, metadata, about, self.clock())

    async def _suggestions(self, likes: Sequence[LikeCreated]) -> list[Notification]:
        """Return suggestions to follow an organization, for who likes its nights and does not."""
        counts = await self.interests.count_liked({like.user_id for like in likes})
        pairs = {(like.user_id, like.creator_id) for like in likes}
        often = {":".join(pair): pair for pair in pairs if counts.get(pair, 0) >= LIKED_OFTEN}
        follows = await self.interests.get_many(list(often))
        now = self.clock()
        new = [pair for key, pair in often.items() if key not in follows or not follows[key].active]
        apart = [{one.blocker_id, one.blocked_id} for one in await self.blocks.among(new)]
        return [
            notification("follow-suggestion", user_id, {"organizationId": liked}, (liked,), now)
            for user_id, liked in new
            if {user_id, liked} not in apart
        ]
