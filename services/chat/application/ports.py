"""Interfaces to the repositories of the chat service."""

from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Protocol

from services.chat.domain import (
    Contact,
    Conversation,
    Message,
    Party,
    Removal,
    RetainedMessage,
    User,
)
from services.kit.http.paging import Window
from services.kit.storage.ports import Replica


class Users(Replica[User], Protocol):
    """Local copy of user profiles, searchable by name."""

    async def find(
        self,
        role: str,
        name: str,
        prefix: str,
        *,
        exclude: Collection[str],
        limit: int,
        among: Collection[str] | None = None,
    ) -> Sequence[Party]:
        """Search users by role and name, sorted by name.

        Args:
            role: the role that the users must have.
            name: a substring of the normalized name.
            prefix: a prefix of the user ID.
            exclude: user IDs to leave out.
            limit: the maximum number of results.
            among: if given, only users with these IDs.
        """
        ...


class Contacts(Protocol):
    """Repository of each organization's followers and buyers."""

    async def get(self, key: str) -> Contact | None: ...

    async def record(self, contacts: Sequence[tuple[Contact, int]]) -> None:
        """Store (contact, version) pairs, except those that involve a deleted account."""
        ...

    async def list_for_organization(
        self, organization_id: str, among: Collection[str] | None = None
    ) -> Sequence[Contact]:
        """Return the active follow and order records that link users to an organization.

        If `among` is given, only the records of those user IDs are returned.
        """
        ...

    async def list_for_user(self, user_id: str) -> Sequence[Contact]: ...

    async def erase_user(self, user_id: str) -> int: ...


class RateCounters(Protocol):
    """Fixed-window counters for rate limits."""

    async def increment(self, key: str, now: datetime, window: timedelta) -> tuple[int, datetime]:
        """Increment a rate limit counter, and return its value and the end of its time window."""
        ...


class Conversations(Protocol):
    """Repository of conversations. Each pair of users has at most one."""

    async def get(self, conversation_id: str) -> Conversation | None: ...
    async def get_cached(self, conversation_id: str) -> Conversation | None:
        """Return a conversation from a cache, which may still name a deleted participant."""
        ...

    async def between(self, user_id: str, other_id: str) -> Conversation | None: ...
    async def open(self, parties: tuple[str, str], at: datetime) -> Conversation:
        """Get or create the conversation between two users."""
        ...

    async def advance(self, conversation_id: str) -> Conversation:
        """Increment a conversation's revision, and return the conversation.

        Raises:
            NotFoundError: the conversation does not exist.
        """
        ...

    async def record_message(
        self, conversation_id: str, sender_id: str, at: datetime
    ) -> Conversation:
        """Update a conversation's revision, time and unanswered count for a new message.

        Raises:
            NotFoundError: the conversation does not exist.
        """
        ...

    async def page(
        self, user_id: str, window: Window, hidden_partners: Collection[str] = ()
    ) -> Sequence[Conversation]:
        """Return up to `limit + 1` of a user's conversations, most recently active first.

        The extra item signals a next page. Conversations with `hidden_partners` are omitted.
        """
        ...

    async def latest_messages(
        self, conversation_ids: Sequence[str], *, exclude: Collection[str] = ()
    ) -> Mapping[str, Message]:
        """Return the newest message of each conversation, ignoring message IDs in `exclude`."""
        ...

    async def erase_user(self, user_id: str, now: datetime) -> tuple[int, int]:
        """Delete a user's empty conversations and anonymize the rest. Return both counts.

        An empty conversation remains until none of its messages can be reported.

        One call handles only as many documents as the transaction's write budget allows.
        """
        ...


class Messages(Protocol):
    """Repository of chat messages. Queries omit the message IDs in their `exclude` argument."""

    async def get(self, message_id: str) -> Message | None: ...
    async def insert(self, message: Message) -> None: ...
    async def replace(self, message: Message) -> None: ...
    async def remove(self, message: Message) -> None: ...
    async def get_for_retry(self, message_id: str) -> Message | None:
        """Return the message that an earlier attempt of a request stored, if any.

        Raises:
            ConflictError: the message was deleted within the last day.
        """
        ...

    async def page(
        self,
        conversation_id: str,
        window: Window,
        before: int | None,
        *,
        exclude: Collection[str] = (),
    ) -> Sequence[Message]:
        """Return up to `limit + 1` messages of a conversation, newest first.

        The extra item signals a next page.

        If `before` is given, only messages with a lower number are returned.
        """
        ...

    async def count_unread_by_conversation(
        self, user_id: str, conversation_ids: Sequence[str], *, exclude: Collection[str] = ()
    ) -> Mapping[str, int]:
        """Count a user's unread messages per conversation, omitting counts of zero."""
        ...

    async def count_unread(
        self, user_id: str, hidden_senders: Collection[str] = (), *, exclude: Collection[str] = ()
    ) -> int:
        """Count a user's unread messages in all conversations, except from `hidden_senders`."""
        ...

    async def mark_read(
        self, user_id: str, conversation_id: str, newest: int | None = None
    ) -> None:
        """Mark the messages that a user received in a conversation as read.

        If `newest` is given, messages with a higher sequence number stay unread.
        """
        ...

    def iter_sent_by(self, user_id: str) -> AsyncIterator[Message]:
        """Yield the messages that a user sent, oldest first."""
        ...

    async def list_with_pictures(self, user_id: str) -> Sequence[Message]:
        """Return a batch of the messages with a picture that a user sent.

        The batch is small enough to be deleted within the transaction's write budget.
        """
        ...

    async def take_sent_since(self, user_id: str, since: datetime) -> Sequence[Message]:
        """Delete and return a user's messages after a time, within the write budget."""
        ...

    async def erase_user(self, user_id: str) -> int:
        """Delete the messages that a user sent, and mark the received ones as read.

        Return the number of deleted messages. One call handles only as many documents as the
        transaction's write budget allows.
        """
        ...


class RetainedMessages(Protocol):
    """Repository of removed texts and pictures. Reads omit those whose reporting period is over."""

    async def add(self, messages: Sequence[Message], removal: Removal) -> None:
        """Retain the current text of each message, and its picture unless this is an edit."""
        ...

    async def get(self, message_id: str) -> RetainedMessage | None: ...

    async def page_deleted(
        self, conversation_id: str, recipient_id: str, window: Window, *, exclude: Collection[str]
    ) -> Sequence[RetainedMessage]:
        """Return up to `limit + 1` deleted messages that a user received, newest first."""
        ...

    def iter_sent_by(self, user_id: str) -> AsyncIterator[RetainedMessage]: ...

    async def find_expired_picture(self) -> str | None:
        """Return the ID of a message whose picture is due for deletion."""
        ...

    async def remove(self, message_id: str) -> None: ...
