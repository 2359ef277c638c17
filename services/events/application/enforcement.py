"""Stores moderation measures, and publishes which pictures the media service must hide.

The media service does not know who created an event, so it cannot derive the pictures itself.
"""

import hashlib
import uuid
from dataclasses import dataclass

from services.contracts.messages import HiddenPicturesUpdated, RestrictionUpdated
from services.contracts.moderation import MeasureType, TargetType
from services.events.application.ports import Feeds, HiddenContent
from services.kit.storage.ports import Outbox, Restrictions

HIDING_MEASURES = frozenset({MeasureType.HIDE, MeasureType.SUSPEND})


@dataclass(frozen=True, kw_only=True)
class Enforcement:
    """Applies moderation measures. Every method runs in the caller's transaction."""

    restrictions: Restrictions
    hidden_content: HiddenContent
    feeds: Feeds
    outbox: Outbox

    async def apply(self, message: RestrictionUpdated, version: int) -> None:
        """Store the measures against an event or profile. Ignore other targets."""
        if message.target_type not in {TargetType.EVENT, TargetType.PROFILE}:
            return
        target_type = TargetType(message.target_type)
        was_hidden = await self._is_hidden(target_type, message.target_id)
        await self.restrictions.apply(message, version)
        is_hidden = await self._is_hidden(target_type, message.target_id)
        if is_hidden == was_hidden:
            return
        if not is_hidden:
            await self._publish(message.target_id, user_ids=[], event_ids=[])
        elif target_type is TargetType.EVENT:
            await self._publish(message.target_id, user_ids=[], event_ids=[message.target_id])
        else:
            # The handler of `event.published` makes the same write. The write conflict serializes
            # the two transactions, so that one of them sees both the measure and the new event.
            await self.feeds.invalidate(message.target_id)
            await self.hide_pictures_of(message.target_id)

    async def hide_pictures_of(self, user_id: str) -> None:
        """Hide a user's avatar and the posters of all their events, if the user is hidden."""
        if await self._is_hidden(TargetType.PROFILE, user_id):
            event_ids = await self.hidden_content.event_ids(user_id)
            await self._publish(user_id, user_ids=[user_id], event_ids=event_ids)

    async def prepare_erasure(self, user_id: str) -> None:
        """Hide a hidden user's events permanently, as many as the write budget allows.

        Erasure removes the creator's ID from the events, which would otherwise become public again.
        """
        if not await self._is_hidden(TargetType.PROFILE, user_id):
            return
        if event_ids := await self.hidden_content.hide_permanently(user_id):
            message = HiddenPicturesUpdated(
                list_id=uuid.uuid4().hex, user_ids=[], event_ids=event_ids
            )
            await self.outbox.append(message, key=message.list_id, version=1)

    async def _is_hidden(self, target_type: TargetType, target_id: str) -> bool:
        measures = await self.restrictions.measures(target_type, target_id)
        return not measures.isdisjoint(HIDING_MEASURES)

    async def _publish(self, target_id: str, *, user_ids: list[str], event_ids: list[str]) -> None:
        # The list outlives a deleted account, so it is not named after the user's ID.
        list_id = hashlib.sha256(f"pictures:{target_id}".encode()).hexdigest()
        message = HiddenPicturesUpdated(list_id=list_id, user_ids=user_ids, event_ids=event_ids)
        version = await self.hidden_content.next_list_version(list_id)
        await self.outbox.append(message, key=list_id, version=version, subjects=user_ids)
