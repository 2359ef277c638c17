"""Chat entities and the rules for participants, message content and editing."""

import uuid
from collections.abc import Sequence
from datetime import datetime, timedelta
from textwrap import indent
from typing import Literal

import msgspec
from msgspec.structs import replace

from services.contracts import idempotency, texts
from services.contracts.errors import ConflictError, ForbiddenError, InvalidError
from services.contracts.messages import DELETED_USER_ID
from services.contracts.pictures import NAMES

MAX_CONTENT = 10_000
ORGANIZATION = "organization"
MEMBER = "member"
# How long after sending a message can be edited or deleted.
EDIT_WINDOW = timedelta(minutes=15)
# A report contains every version of a message, so their number is limited.
MAX_EDITS = 10
UNANSWERED_WINDOW = timedelta(days=1)
_MESSAGE_IDS = uuid.UUID("6f0c1f0e-3c1b-5d52-9a53-0f3ab5d9c8a1")


class User(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Local copy of a user's profile. `search_name` is the name without case and accents."""

    role: str = ""
    name: str = ""
    avatar: str = ""
    search_name: str = ""
    username: str = ""


class Contact(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A follow or an order that allows an organization to start a conversation with a user."""

    organization_id: str
    user_id: str
    kind: Literal["follower", "buyer"]
    active: bool = True
    order_id: str = ""
    is_recipient: bool = False

    @property
    def key(self) -> str:
        """The storage key: one per follow, order, or recipient of an order's tickets."""
        if self.is_recipient:
            return f"{self.order_id}:{self.user_id}"
        return self.order_id or f"{self.organization_id}:{self.user_id}"


class Limits(msgspec.Struct, frozen=True, kw_only=True):
    """Limits on what one user can send."""

    messages_per_10_seconds: int
    conversations_per_hour: int
    unanswered_messages_per_day: int


class Party(msgspec.Struct, frozen=True):
    """A participant of a conversation. A deleted user has an empty profile."""

    id: str
    user: User = User()


class Unanswered(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The number of messages that one participant has sent without a reply.

    Attributes:
        sender_index: the sender's index in `Conversation.parties`.
        window_end: when the count restarts even without a reply.
    """

    sender_index: int
    count: int
    window_end: datetime


class Conversation(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A conversation between an organization and another user.

    Attributes:
        parties: the organization's ID, then the other user's. A deleted user's ID is replaced with
            `DELETED_USER_ID`.
        revision: incremented when a message is sent, edited or deleted.
        updated_at: the time of the last message.
    """

    id: str
    parties: tuple[str, str]
    revision: int
    created_at: datetime
    updated_at: datetime
    unanswered: Unanswered | None = None

    def has_participant(self, user_id: str) -> bool:
        """Return whether a user is one of the two participants."""
        return user_id != DELETED_USER_ID and user_id in self.parties

    def partner(self, user_id: str) -> str:
        """Return the ID of the other participant.

        Raises:
            ForbiddenError: the user is not a participant.
        """
        if not self.has_participant(user_id):
            raise ForbiddenError("conversationId: you are not a participant")
        organization_id, member_id = self.parties
        return member_id if user_id == organization_id else organization_id


class Message(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A chat message.

    Attributes:
        number: the conversation's revision when the message was sent. It orders the messages.
        unread_by: the recipient's ID, until the recipient has read the message.
        event_id: the event that the message is about, if any.
    """

    id: str
    conversation_id: str
    number: int
    sender_id: str
    content: str
    created_at: datetime
    edited_at: datetime | None = None
    unread_by: str | None = None
    event_id: str | None = None
    has_picture: bool = False

    @property
    def picture_key(self) -> str | None:
        """The picture's key in the media service, or None if the message has no picture."""
        return _picture_key(self.id) if self.has_picture else None

    def edited(self, content: str, now: datetime) -> "Message":
        """Return a copy of the message with new content."""
        return replace(self, content=content, edited_at=now)

    def check_editable(self, user_id: str, now: datetime) -> None:
        """Check that a user may edit or delete the message.

        Raises:
            ForbiddenError: another user sent the message.
            ConflictError: the message is older than 15 minutes.
        """
        if self.sender_id != user_id:
            raise ForbiddenError("messageId: you are not the sender")
        if now - self.created_at > EDIT_WINDOW:
            minutes = int(EDIT_WINDOW.total_seconds()) // 60
            raise ConflictError(f"a message can be changed for {minutes} minutes only")


Removal = Literal["edit", "deletion", "erasure"]


class RetainedMessage(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What a sender has removed from a message, stored so that the recipient can report it.

    Attributes:
        texts: the removed versions of the text, oldest first.
        removal: the last removal. "erasure" is the deletion of the sender's account.
    """

    id: str
    conversation_id: str
    sender_id: str
    created_at: datetime
    texts: tuple[str, ...]
    removal: Removal
    has_picture: bool = False

    @property
    def picture_key(self) -> str | None:
        """The picture's key in the media service, or None if no picture is retained."""
        return _picture_key(self.id) if self.has_picture else None


def _picture_key(message_id: str) -> str:
    return f"messages/{message_id}/{NAMES['messages']}.jpg"


def report_text(versions: Sequence[str]) -> str:
    """Join the versions of a message. They are quoted, so that a sender cannot forge a heading."""
    if len(versions) == 1:
        return versions[0]
    return "\n\n".join(
        f"Version {number}:\n{indent(text, '> ')}" for number, text in enumerate(versions, start=1)
    )


def ordered_party_ids(sender: Party, recipient: Party) -> tuple[str, str]:
    """Return two participants' IDs with the organization first.

    If both are organizations, the smaller ID comes first.

    Raises:
        InvalidError: both are the same user, or neither is an organization.
    """
    organizations = sorted(
        party.id for party in (sender, recipient) if party.user.role == ORGANIZATION
    )
    if sender.id == recipient.id:
        raise InvalidError("recipientId: expected another user's id", field="recipientId")
    if not organizations:
        raise InvalidError(
            "recipientId: members can only message organizations", field="recipientId"
        )
    first = organizations[0]
    return first, recipient.id if sender.id == first else sender.id


def content(value: str) -> str:
    """Validate and normalize the text of a message.

    Raises:
        InvalidError: the text is blank or longer than 10,000 characters.
    """
    return texts.paragraphs("content", value, MAX_CONTENT)


def conversation_id(value: str) -> str:
    """Normalize a conversation ID. Raise `InvalidError` if it is not a UUID."""
    return _uuid("conversationId", value)


def event_id(value: str | None) -> str | None:
    """Normalize an optional event ID. Raise `InvalidError` if it is not a UUID."""
    return None if value is None else _uuid("eventId", value)


def _uuid(field: str, value: str) -> str:
    try:
        return str(uuid.UUID(value))
    except ValueError as error:
        raise InvalidError(f"{field}: expected a UUID", field=field) from error


def message_id(sender_id: str, key: str | None) -> str:
    """Derive a message ID from the idempotency key, or generate a random ID without a key.

    Raises:
        InvalidError: the key is blank, or longer than 255 characters.
    """
    if key is None:
        return str(uuid.uuid4())
    return str(uuid.uuid5(_MESSAGE_IDS, idempotency.scoped(sender_id, key)))


def contains(search_name: str, query: str) -> bool:
    """Return whether a name matches a search text.

    A blank text matches every name. A text of only combining accents matches none.
    """
    return not query.strip() or texts.contains(search_name, query)
