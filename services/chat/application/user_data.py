"""Export and erasure of the personal data in the chat service."""

from collections.abc import AsyncIterator
from dataclasses import dataclass

from services.chat.application.message_changes import MessageChanges
from services.chat.application.ports import Contacts, Conversations, Messages, Users
from services.contracts.messages import RetainedData
from services.contracts.personal_data import ExportLine, File, Item, Section
from services.kit.erasure import Erased
from services.kit.http.paging import Window
from services.kit.runtime.clock import instant_text
from services.kit.storage.ports import Blocks

PAGE = 500
RETENTION_REASON = "they contain other users' messages, and no longer identify you"


@dataclass(frozen=True, kw_only=True)
class UserData:
    """Exports and erases a user's personal data."""

    changes: MessageChanges
    users: Users
    blocks: Blocks
    contacts: Contacts
    conversations: Conversations
    messages: Messages

    async def erase(self, user_id: str) -> Erased:
        """Delete a user's messages, and anonymize the user in the conversations that remain.

        One call handles only as many documents as the transaction's write budget allows.
        """
        with_picture = await self.messages.list_with_pictures(user_id)
        for message in with_picture:
            await self.messages.remove(message)
            await self.changes.publish_deletion(message)  # Makes media delete the picture.
        messages = len(with_picture) + await self.messages.erase_user(user_id)
        removed, retained = await self.conversations.erase_user(user_id)
        return Erased(
            removed={
                "messages": messages,
                "conversations": removed,
                "blocks": await self.blocks.delete_for_user(user_id),
                "contacts": await self.contacts.erase_user(user_id),
                "profile copies": await self.users.delete(user_id),
            },
            retained=[RetainedData(kind="conversations", count=retained, reason=RETENTION_REASON)]
            if retained
            else [],
        )

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the sections and items of a user's personal data export."""
        yield Section(name="conversations", about="Your conversations, most recent first.")
        offset = 0
        while page := await self.conversations.page(user_id, Window(PAGE, offset)):
            offset += PAGE
            for conversation in page[:PAGE]:
                since = {"createdAt": instant_text(conversation.created_at)}
                yield Item(
                    {
                        "conversationId": conversation.id,
                        "userId": conversation.partner(user_id),
                        **since,
                    }
                )
        yield Section(name="messages", about="Messages you sent, oldest first.")
        async for message in self.messages.iter_sent_by(user_id):
            sent_at = {"createdAt": instant_text(message.created_at)}
            ids = {"messageId": message.id, "conversationId": message.conversation_id}
            body = {"content": message.content, "eventId": message.event_id}
            yield Item({**ids, **body, **sent_at})
            if key := message.picture_key:
                yield File(key=key, about="a photo you sent")
        yield Section(name="blocks", about="Accounts you blocked.")
        for block in await self.blocks.list_for_user(user_id):
            if block.blocker_id == user_id:
                yield Item({"userId": block.blocked_id})
        yield Section(name="contacts", about="Organizers who can start a chat with you, and why.")
        for contact in await self.contacts.list_for_user(user_id):
            yield Item({"organizationId": contact.organization_id, "kind": contact.kind})
        yield Section(name="profile copies", about="Your name and photo as shown in chats.")
        user = await self.users.get(user_id)
        if user is not None:
            yield Item(
                {
                    "userId": user_id,
                    "name": user.name,
                    "username": user.username,
                    "avatar": user.avatar,
                }
            )
