"""Export and erasure of the personal data in the chat service."""

from collections.abc import AsyncIterator
from dataclasses import dataclass

from services.chat.application.message_changes import MessageChanges
from services.chat.application.ports import (
    Contacts,
    Conversations,
    Messages,
    RetainedMessages,
    Users,
)
from services.contracts.messages import RetainedData
from services.contracts.moderation import REPORTING_PERIOD
from services.contracts.personal_data import ExportLine, File, Item, Section
from services.kit.erasure import Erased
from services.kit.http.paging import Window
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.storage.ports import Blocks

PAGE = 500
RETENTION_REASON = "they belong to other users too, and no longer identify you"
REPORTING_REASON = (
    f"their recipients can report them for {REPORTING_PERIOD.days} days after sending"
)


@dataclass(frozen=True, kw_only=True)
class UserData:
    """Exports and erases a user's personal data."""

    changes: MessageChanges
    users: Users
    blocks: Blocks
    contacts: Contacts
    conversations: Conversations
    messages: Messages
    retained: RetainedMessages
    clock: Clock = utc_now

    async def erase(self, user_id: str) -> Erased:
        """Delete a user's messages, and anonymize the user in the conversations that remain.

        Recent messages move to `retained`, where their recipients can still report them.
        One call handles only as many documents as the transaction's write budget allows.
        """
        with_picture = await self.messages.list_with_pictures(user_id)
        is_retained = [await self.changes.delete(message, "erasure") for message in with_picture]
        now = self.clock()
        recent = await self.messages.take_sent_since(user_id, now - REPORTING_PERIOD)
        await self.retained.add(recent, "erasure")
        messages = is_retained.count(False) + await self.messages.erase_user(user_id)
        removed, anonymized = await self.conversations.erase_user(user_id, now)
        retained = (
            RetainedData(kind="conversations", count=anonymized, reason=RETENTION_REASON),
            RetainedData(
                kind="recent messages",
                count=sum(is_retained) + len(recent),
                reason=REPORTING_REASON,
            ),
        )
        return Erased(
            removed={
                "messages": messages,
                "conversations": removed,
                "blocks": await self.blocks.delete_for_user(user_id),
                "contacts": await self.contacts.erase_user(user_id),
                "profile copies": await self.users.delete(user_id),
            },
            retained=[records for records in retained if records.count],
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
        async for line in self._export_messages(user_id):
            yield line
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

    async def _export_messages(self, user_id: str) -> AsyncIterator[ExportLine]:
        yield Section(name="messages", about="Messages you sent, oldest first.")
        async for message in self.messages.iter_sent_by(user_id):
            sent_at = {"createdAt": instant_text(message.created_at)}
            ids = {"messageId": message.id, "conversationId": message.conversation_id}
            body = {"content": message.content, "eventId": message.event_id}
            yield Item({**ids, **body, **sent_at})
            if key := message.picture_key:
                yield File(key=key, about="a photo you sent")
        yield Section(name="retained messages", about="What you recently edited or deleted.")
        async for retained in self.retained.iter_sent_by(user_id):
            yield Item({"messageId": retained.id, "texts": list(retained.texts)})
            if key := retained.picture_key:
                yield File(key=key, about="a photo you deleted")
