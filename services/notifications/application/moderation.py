"""Stores moderation measures, and removes hidden chat messages from open clients."""

from dataclasses import dataclass

from services.contracts.messages import RestrictionUpdated
from services.contracts.moderation import MeasureType, TargetType
from services.kit.storage.ports import Restrictions
from services.notifications.application import payloads
from services.notifications.application.notifier import Notifier
from services.notifications.application.ports import Notifications


@dataclass(frozen=True, kw_only=True)
class ModerationUseCases:
    """Processes restriction messages inside the caller's transaction."""

    restrictions: Restrictions
    notifications: Notifications
    notifier: Notifier

    async def apply(self, message: RestrictionUpdated, version: int) -> None:
        """Store a target's measures, unless a newer version is stored."""
        await self.restrictions.apply(message, version)
        if message.target_type == TargetType.MESSAGE:
            await self._update_chat_clients(message.target_id)

    async def _update_chat_clients(self, message_id: str) -> None:
        """Emit `message-deleted` for a hidden message, or stop replaying it after a reversal."""
        originals = await self.notifications.list_for_message(message_id)
        if not originals:  # The message was deleted, or its notifications have expired.
            return
        await self.notifications.delete_by_kind("message-deleted", message_id)
        if MeasureType.HIDE in await self.restrictions.measures(TargetType.MESSAGE, message_id):
            original = originals[0]
            metadata: payloads.MessageMetadata = {
                "conversationId": original.metadata["conversationId"],
                "messageId": message_id,
                "senderId": original.metadata["senderId"],
            }
            user_ids = [item.user_id for item in originals]
            await self.notifier.notify(
                "message-deleted", user_ids, metadata, *original.about, key="hidden"
            )
