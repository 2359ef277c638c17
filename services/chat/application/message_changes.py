"""Steps shared by the use cases that edit or delete a chat message."""

from dataclasses import dataclass

from services.chat.application.ports import Conversations, Messages
from services.chat.domain import Message
from services.contracts.errors import NotFoundError
from services.contracts.messages import MessageDeleted, MessageUpdated
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Restrictions


@dataclass(frozen=True, kw_only=True)
class MessageChanges:
    """Checks and stores changes of existing messages, and publishes them through the outbox."""

    conversations: Conversations
    messages: Messages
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

    async def publish_deletion(self, message: Message) -> None:
        """Publish `MessageDeleted`. Call this in the transaction that deletes the message."""
        conversation = await self.conversations.advance(message.conversation_id)
        deleted = MessageDeleted(
            conversation_id=conversation.id,
            message_id=message.id,
            sender_id=message.sender_id,
            receiver_id=conversation.partner(message.sender_id),
        )
        await self.outbox.append(deleted, key=conversation.id, version=conversation.revision)
