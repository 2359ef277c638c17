"""Access checks shared by the chat use cases."""

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from services.chat import domain
from services.chat.application.ports import Contacts, Conversations, Users
from services.chat.domain import Conversation, Party
from services.contracts.errors import ForbiddenError, InvalidError, NotFoundError
from services.kit.storage.ports import Blocks


@dataclass(frozen=True, kw_only=True)
class ConversationAccess:
    """Loads conversations and their participants, and applies blocks between users."""

    users: Users
    blocks: Blocks
    contacts: Contacts
    conversations: Conversations

    async def load_parties(self, *ids: str) -> Sequence[Party]:
        """Load participants by user ID. A deleted or unknown user gets an empty profile."""
        users = await self.users.get_many(ids)
        return [
            Party(user_id, users[user_id]) if user_id in users else Party(user_id)
            for user_id in ids
        ]

    async def conversation(self, conversation_id: str) -> Conversation:
        """Load a conversation by ID.

        Raises:
            InvalidError: the conversation ID is not a UUID.
            NotFoundError: the conversation does not exist.
        """
        conversation = await self.conversations.get(domain.conversation_id(conversation_id))
        if conversation is None:
            raise NotFoundError("no such conversation")
        return conversation

    async def authorize_sender(self, user_id: str, conversation_id: str) -> Party:
        """Check that a user may send messages in a conversation, and return the sender.

        Raises:
            ForbiddenError: the user is not a participant, the recipient's account was deleted,
                or one of the two blocks the other.
            InvalidError: the conversation ID is malformed, or the sender is unknown.
            NotFoundError: the conversation does not exist.
        """
        conversation = await self.conversations.get_cached(domain.conversation_id(conversation_id))
        if conversation is None:
            raise NotFoundError("no such conversation")
        # The cached conversation may name a deleted user, so check the profiles as well.
        sender, recipient = await self.sender_and_recipient(user_id, conversation.partner(user_id))
        if not recipient.user.role:
            raise ForbiddenError("the recipient is no longer available")
        return sender

    async def sender_and_recipient(self, user_id: str, other_id: str) -> tuple[Party, Party]:
        """Load a sender and a recipient. A recipient who blocks the sender appears as deleted.

        An organization's block of one of its ticket buyers is ignored.

        Raises:
            InvalidError: the sender is unknown.
            ForbiddenError: the sender blocks the recipient.
        """
        parties, blocks = await asyncio.gather(
            self.load_parties(user_id, other_id), self.blocks.between(user_id, other_id)
        )
        sender, recipient = parties
        if not sender.user.role:
            raise InvalidError("userId: no such user", field="userId")
        blocks = [
            block
            for block in blocks
            if await self._except_buyers(block.blocker_id, {block.blocked_id})
        ]
        if any(block.blocker_id == user_id for block in blocks):
            raise ForbiddenError("you have blocked this user")
        return sender, Party(other_id) if blocks else recipient

    async def hidden_partners(self, user_id: str) -> Collection[str]:
        """Return the IDs of the users that this user blocks, whose conversations are hidden.

        Blocked users who ordered tickets from this user are excluded, so they can ask for support.
        """
        blocks = await self.blocks.list_for_user(user_id)
        blocked_ids = {block.blocked_id for block in blocks if block.blocker_id == user_id}
        return await self._except_buyers(user_id, blocked_ids) if blocked_ids else ()

    async def _except_buyers(self, blocker_id: str, blocked_ids: set[str]) -> set[str]:
        """Remove the blocker's buyers from the blocked IDs, as buyers may ask for support."""
        contacts = await self.contacts.list_for_organization(blocker_id, blocked_ids)
        return blocked_ids - {contact.user_id for contact in contacts if contact.kind == "buyer"}
