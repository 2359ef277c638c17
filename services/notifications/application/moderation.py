"""Stores moderation measures, and notifies the ticket holders and chat clients they affect."""

from collections.abc import Mapping
from dataclasses import dataclass

from services.contracts.messages import RestrictionUpdated
from services.contracts.moderation import MeasureType, TargetType
from services.kit.storage.ports import Restrictions
from services.notifications.application import payloads
from services.notifications.application.announcements import AnnouncementUseCases
from services.notifications.application.notifier import Notifier
from services.notifications.application.ports import Events, Notifications
from services.notifications.domain import HIDDEN, RESTORED, Event


async def is_hidden(
    restrictions: Restrictions, target_type: TargetType, target_id: str | None
) -> bool:
    """Read from the database whether a measure hides a target. The copy in memory can lag."""
    measures = await restrictions.measures(target_type, target_id or "")
    return not measures.isdisjoint({MeasureType.HIDE, MeasureType.SUSPEND})


@dataclass(frozen=True, kw_only=True)
class ModerationUseCases:
    """Processes restriction messages inside the caller's transaction."""

    restrictions: Restrictions
    notifications: Notifications
    events: Events
    announcements: AnnouncementUseCases
    notifier: Notifier

    async def apply(self, message: RestrictionUpdated, version: int) -> None:
        """Store a target's measures, unless a newer version is stored."""
        if message.target_type in {TargetType.EVENT, TargetType.PROFILE}:
            await self._apply_to_events(message, version)
            return
        await self.restrictions.apply(message, version)
        if message.target_type == TargetType.MESSAGE:
            await self._update_chat_clients(message.target_id)

    async def _apply_to_events(self, message: RestrictionUpdated, version: int) -> None:
        """Store measures, and email the ticket holders of events that they hide or restore."""
        target = TargetType(message.target_type), message.target_id
        was_hidden = await is_hidden(self.restrictions, *target)
        await self.restrictions.apply(message, version)
        if await is_hidden(self.restrictions, *target) != was_hidden:
            events = await self._affected_events(*target)
            if message.target_type == TargetType.EVENT and not was_hidden:
                await self.notifications.pass_on_bursts(message.target_id)
            outcome = RESTORED if was_hidden else HIDDEN
            await self.announcements.visibility_changed(events, outcome, version)

    async def _affected_events(
        self, target_type: TargetType, target_id: str
    ) -> Mapping[str, Event]:
        """Return a target's upcoming events, except those that another measure hides anyway."""
        if target_type is TargetType.PROFILE:
            events = await self.events.published_by(target_id)
            hidden_ids = self.restrictions.active.hidden_events
            return {key: event for key, event in events.items() if key not in hidden_ids}
        event = await self.events.get(target_id)
        if event is None or not event.is_public:
            return {}
        is_creator_hidden = await is_hidden(self.restrictions, TargetType.PROFILE, event.creator_id)
        return {} if is_creator_hidden else {target_id: event}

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
