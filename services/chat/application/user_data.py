"""What chat keeps of people: its export, and its erasure."""

from collections.abc import AsyncIterator

from services.chat.application.ports import Ports
from services.contracts.messages import Kept
from services.contracts.personal_data import ExportLine, File, Item, Section
from services.contracts.pictures import NAMES
from services.kit.erasure import Erased
from services.kit.http.paging import Window
from services.kit.runtime.clock import instant_text

PAGE = 500
KEPT_REASON = "others wrote to them; these no longer name whom"


class UserData(Ports):
    """Exports and erases what is kept of a user."""

    async def erase(self, user_id: str) -> Erased:
        """Remove all that somebody wrote, and their name from what others wrote to them."""
        pictured = await self.messages.pictured(user_id)
        for message in pictured:
            await self.messages.remove(message)
            await self.tell_of_deletion(message)  # media deletes the picture then
        messages = len(pictured) + await self.messages.forget_user(user_id)
        removed, kept = await self.conversations.forget_user(user_id)
        return Erased(
            removed={
                "messages": messages,
                "conversations": removed,
                "blocks": await self.blocks.forget_user(user_id),
                "contacts": await self.contacts.forget_user(user_id),
                "profile copies": await self.users.delete(user_id),
            },
            kept=[Kept(kind="conversations", count=kept, reason=KEPT_REASON)] if kept else [],
        )

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Return what is held of a person."""
        yield Section(name="conversations", about="With whom you write, the last written first.")
        offset = 0
        while found := await self.conversations.page(user_id, Window(PAGE, offset)):
            offset += PAGE
            for one in found[:PAGE]:
                since = {"createdAt": instant_text(one.created_at)}
                yield Item({"conversationId": one.id, "userId": one.partner(user_id), **since})
        yield Section(name="messages", about="What you wrote, oldest first.")
        async for message in self.messages.sent(user_id):
            when = {"createdAt": instant_text(message.created_at)}
            where = {"messageId": message.id, "conversationId": message.conversation_id}
            words = {"content": message.content, "eventId": message.event_id}
            yield Item({**where, **words, **when})
            if message.has_picture:
                key = f"messages/{message.id}/{NAMES['messages']}.jpg"
                yield File(key=key, about="a picture that you sent")
        yield Section(name="blocks", about="Whom you block.")
        for block in await self.blocks.of(user_id):
            if block.blocker_id == user_id:
                yield Item({"userId": block.blocked_id})
        yield Section(name="contacts", about="Organizations that may write to you first, and why.")
        for contact in await self.contacts.of_user(user_id):
            yield Item({"organizationId": contact.organization_id, "kind": contact.kind})
        yield Section(name="profile copies", about="Your name and picture as others see them here.")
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
