"""Steps shared by the use cases that edit or delete a chat message."""

from dataclasses import dataclass

from services.chat.application.ports import Conversations, Messages, RetainedMessages
from services.chat.domain import MAX_EDITS, Message, Removal
from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.messages import MessageDeleted, MessageUpdated
from services.contracts.moderation import REPORTING_PERIOD
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Restrictions


@dataclass(frozen=True, kw_only=True)
class MessageChanges:
    """Checks and stores changes of existing messages, and publishes them through the outbox."""

    conversations: Conversations
    messages: Messages
    retained: RetainedMessages
    restrictions: Restrictions
    outbox: Outbox
    clock: Clock = utc_now

    async def get_editable(self, user_id: str, conversation_id: str, message_id: str) -> Message:
        """Load a message, and check that the user may still edit or delete it.

        Raises:
            ForbiddenError: another user sent the message.
            NotFoundError: the conversation has no such message, or the message is hidden.
            ConflictError: the message is older than 15 minutes.
        """
        message = await self.messages.get(message_id)
        is_hidden = message_id in self.restrictions.active.hidden_messages
        if message is None or is_hidden or message.conversation_id != conversation_id:
            raise NotFoundError("no such message")
        message.check_editable(user_id, self.clock())
        return message

    async def retain_version(self, message: Message) -> None:
        """Retain the text that an edit replaces.

        Raises:
            ConflictError: the message was edited too often.
        """
        earlier = await self.retained.get(message.id)
        if earlier is not None and len(earlier.texts) >= MAX_EDITS:
            raise ConflictError(f"a message can be edited {MAX_EDITS} times only")
        await self.retained.add([message], "edit")

    async def store_change(self, message: Message) -> None:
        """Store an edited message and publish `MessageUpdated`, in the caller's transaction."""
        conversation = await self.conversations.advance(message.conversation_id)
        await self.messages.replace(message)
        updated = MessageUpdated(
            conversation_id=conversation.id,
            message_id=message.id,
            sender_id=message.sender_id,
            receiver_id=conversation.partner(message.sender_id),
            message=message.content,
            has_picture=message.has_picture,
        )
        await self.outbox.append(updated, key=conversation.id, version=conversation.revision)

    async def delete(self, message: Message, removal: Removal) -> bool:
        """Delete a message and publish `MessageDeleted`. Return whether a copy is retained."""
        is_retained = self.clock() - message.created_at < REPORTING_PERIOD
        if is_retained:
            await self.retained.add([message], removal)
        await self.messages.remove(message)
        conversation = await self.conversations.advance(message.conversation_id)
        deleted = MessageDeleted(
            conversation_id=conversation.id,
            message_id=message.id,
            sender_id=message.sender_id,
            receiver_id=conversation.partner(message.sender_id),
            retains_picture=is_retained and message.has_picture,
        )
        await self.outbox.append(deleted, key=conversation.id, version=conversation.revision)
        return is_retained
