"""What the use cases need from outside."""

import asyncio
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Protocol

from services.chat import domain
from services.chat.domain import Contact, Conversation, Message, Party, User
from services.contracts.errors import ForbiddenError, InvalidError, NotFoundError
from services.contracts.messages import MessageDeleted, MessageUpdated
from services.kit.http.paging import Window
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Blocks, Outbox, Replica, Transaction


class Users(Replica[User], Protocol):
    """The copies of users."""

    async def find(
        self,
        role: str,
        name: str,
        prefix: str,
        *,
        besides: Collection[str],
        limit: int,
        among: Collection[str] | None = None,
    ) -> Sequence[Party]:
        """Return users of a role by name, besides some.

        Args:
            role: theirs.
            name: a part of their search name.
            prefix: with which their id starts.
            besides: ids to leave out.
            limit: how many at most.
            among: if given, only users with these IDs.
        """
        ...


class Contacts(Protocol):
    """Who follows and who has bought from each organization."""

    async def get(self, key: str) -> Contact | None: ...

    async def record(self, contact: Contact, version: int) -> None: ...

    async def of_organization(
        self, organization_id: str, among: Collection[str] | None = None
    ) -> Sequence[Contact]:
        """Return an organization's active contacts, optionally only those with some users."""
        ...

    async def of_user(self, user_id: str) -> Sequence[Contact]: ...

    async def forget_user(self, user_id: str) -> int: ...


class RateCounters(Protocol):
    """Fixed-window counters."""

    async def increment(
        self, key: str, now: datetime, window: timedelta, owner: str = ""
    ) -> tuple[int, datetime]:
        """Count one use, and return the count and the end of its window.

        A new window starts when the last one has ended, or when `owner` differs from the last call.
        """
        ...


class Conversations(Protocol):
    """The stored conversations: one for each pair of users."""

    async def get(self, conversation_id: str) -> Conversation | None: ...
    async def recall(self, conversation_id: str) -> Conversation | None:
        """Return a conversation as it once was: its parties are the same, but who left is in it."""
        ...

    async def between(self, one: str, other: str) -> Conversation | None: ...
    async def open(self, parties: tuple[str, str], at: datetime) -> Conversation:
        """Return the next revision of a pair's conversation, which is made if there is none."""
        ...

    async def advance(self, conversation_id: str, at: datetime | None = None) -> Conversation:
        """Return the next revision of a conversation; `at`: something was written then.

        Raises:
            NotFoundError: there is none any more.
        """
        ...

    async def page(
        self, user_id: str, asked: Window, hidden_partners: Collection[str] = ()
    ) -> Sequence[Conversation]:
        """Return somebody's, the last written first, and one more than asked for."""
        ...

    async def newest(self, conversation_ids: Sequence[str]) -> Mapping[str, Message]:
        """Return the newest message of each conversation that has one."""
        ...

    async def forget_user(self, user_id: str) -> tuple[int, int]:
        """Remove somebody's without any message, and their id from the others; return both."""
        ...


class Messages(Protocol):
    """The stored messages."""

    async def get(self, message_id: str) -> Message | None: ...
    async def insert(self, message: Message) -> None: ...
    async def replace(self, message: Message) -> None: ...
    async def remove(self, message: Message) -> None: ...
    async def is_removed(self, message_id: str) -> bool:
        """Tell whether a message was taken back within the last day."""
        ...

    async def page(
        self, conversation_id: str, asked: Window, before: int | None
    ) -> Sequence[Message]:
        """Return a conversation's, newest first, and one more than asked for.

        `before`: only those with a lower number.
        """
        ...

    async def unread(self, user_id: str, conversation_ids: Sequence[str]) -> Mapping[str, int]:
        """Return how many somebody has not read, by conversation, where there are any."""
        ...

    async def count_unread(self, user_id: str, hidden_senders: Collection[str] = ()) -> int:
        """Return how many somebody has not read in all."""
        ...

    async def mark_read(
        self, user_id: str, conversation_id: str, newest: int | None = None
    ) -> None:
        """Note that somebody read a conversation, up to the message of a number."""
        ...

    def sent(self, user_id: str) -> AsyncIterator[Message]:
        """Return what somebody wrote, oldest first."""
        ...

    async def pictured(self, user_id: str) -> Sequence[Message]:
        """Return what somebody wrote that has a picture, within the `write_budget`."""
        ...

    async def forget_user(self, user_id: str) -> int:
        """Remove what somebody wrote, and who it is that has not read; return the first number."""
        ...


@dataclass(frozen=True, kw_only=True)
class Ports:
    """What all use cases stand on; each class of them extends it."""

    users: Users
    blocks: Blocks
    contacts: Contacts
    conversations: Conversations
    messages: Messages
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def parties(self, *ids: str) -> Sequence[Party]:
        """Return the users of these ids; who left, or is not known yet, has no name."""
        found = await self.users.get_many(ids)
        return [Party(one, found[one]) if one in found else Party(one) for one in ids]

    async def conversation(self, conversation_id: str) -> Conversation:
        """Return a conversation.

        Raises:
            InvalidError: no id of a conversation.
            NotFoundError: there is none.
        """
        found = await self.conversations.get(domain.conversation_id(conversation_id))
        if found is None:
            raise NotFoundError("no such conversation")
        return found

    async def changeable(self, user_id: str, conversation_id: str, message_id: str) -> Message:
        """Return a message that somebody may change.

        Raises:
            ForbiddenError: somebody else's.
            NotFoundError: no such message in the conversation.
            ConflictError: it was sent too long ago.
        """
        message = await self.messages.get(message_id)
        if message is None or message.conversation_id != conversation_id:
            raise NotFoundError("no such message")
        message.check_changeable(user_id, self.clock())
        return message

    async def writer(self, user_id: str, conversation_id: str) -> Party:
        """Return who writes in a conversation.

        Raises:
            ForbiddenError: somebody else's; or nobody is there to read, or wants to.
            InvalidError, NotFoundError: as `conversation`.
        """
        conversation = await self.conversations.recall(domain.conversation_id(conversation_id))
        if conversation is None:
            raise NotFoundError("no such conversation")
        # Who left is no user any more, whatever the conversation says.
        sender, recipient = await self.pair(user_id, conversation.partner(user_id))
        if not recipient.user.role:
            raise ForbiddenError("nobody reads this conversation any more")
        return sender

    async def pair(self, user_id: str, other_id: str) -> tuple[Party, Party]:
        """Return who writes, and whom to, who is nobody where they left or block the sender.

        Raises:
            InvalidError: the sender is not known (yet).
            ForbiddenError: the sender blocks them.
        """
        parties, blocks = await asyncio.gather(
            self.parties(user_id, other_id), self.blocks.between(user_id, other_id)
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
            raise ForbiddenError("you block this user")
        return sender, Party(other_id) if blocks else recipient

    async def hidden_partners(self, user_id: str) -> Collection[str]:
        """Return the users whose conversations and messages are hidden by this user's blocks."""
        blocks = await self.blocks.of(user_id)
        blocked_ids = {block.blocked_id for block in blocks if block.blocker_id == user_id}
        return await self._except_buyers(user_id, blocked_ids) if blocked_ids else ()

    async def _except_buyers(self, blocker_id: str, blocked_ids: set[str]) -> set[str]:
        """Leave out the blocker's buyers, who keep the right to ask about their orders."""
        contacts = await self.contacts.of_organization(blocker_id, blocked_ids)
        return blocked_ids - {contact.user_id for contact in contacts if contact.kind == "buyer"}

    async def store_change(self, message: Message) -> None:
        """Store another version of a message and tell of it; in the caller's transaction."""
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

    async def tell_of_deletion(self, message: Message) -> None:
        """Tell that a message goes; in the transaction that removes it."""
        conversation = await self.conversations.advance(message.conversation_id)
        deleted = MessageDeleted(
            conversation_id=conversation.id,
            message_id=message.id,
            sender_id=message.sender_id,
            receiver_id=conversation.partner(message.sender_id),
        )
        await self.outbox.append(deleted, key=conversation.id, version=conversation.revision)
