"""Who writes to whom, and what may be written; no I/O."""

import uuid
from datetime import datetime, timedelta
from typing import Literal

import msgspec
from msgspec.structs import replace

from services.contracts import idempotency, texts
from services.contracts.errors import ConflictError, ForbiddenError, InvalidError
from services.contracts.messages import NOBODY

MAX_CONTENT = 10_000
ORGANIZATION = "organization"
MEMBER = "member"
# For how long a message may be changed or taken back after it was sent.
CHANGEABLE = timedelta(minutes=15)
_MESSAGE_IDS = uuid.UUID("6f0c1f0e-3c1b-5d52-9a53-0f3ab5d9c8a1")


class User(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What is copied here of a user; ``search_name`` is the name without case and accents."""

    role: str = ""
    name: str = ""
    avatar: str = ""
    search_name: str = ""
    username: str = ""


class Contact(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A reason for which an organization may write to a user first: a follow or an order."""

    organization_id: str
    user_id: str
    kind: Literal["follower", "buyer"]
    active: bool = True
    order_id: str = ""

    @property
    def key(self) -> str:
        """The ID of the order, or of the follow."""
        return self.order_id or f"{self.organization_id}:{self.user_id}"


class Limits(msgspec.Struct, frozen=True, kw_only=True):
    """Limits on what one user can send."""

    messages_per_10_seconds: int
    conversations_per_hour: int
    unanswered_messages_per_day: int


class Party(msgspec.Struct, frozen=True):
    """One of the two who write to each other; without a name if they left."""

    id: str
    user: User = User()


class Conversation(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What two write to each other, one of them an organization.

    ``parties`` are the organization's id and the other's; who left is ``NOBODY`` there. Each change
    raises ``revision``. ``updated_at`` is when something was written last.
    """

    id: str
    parties: tuple[str, str]
    revision: int
    created_at: datetime
    updated_at: datetime

    def partner(self, user_id: str) -> str:
        """Return the id of the other one.

        Raises:
            ForbiddenError: somebody who is neither of the two.
        """
        if user_id == NOBODY or user_id not in self.parties:
            raise ForbiddenError("conversationId: is not yours")
        organization_id, member_id = self.parties
        return member_id if user_id == organization_id else organization_id


class Message(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """What somebody wrote.

    ``number`` is the revision of the conversation by which it came in: later ones are higher.
    ``unread_by`` is whom it was written to, until they read it; ``event_id`` is the night that it
    is about, if it says one.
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

    def edited(self, content: str, now: datetime) -> "Message":
        """Return the message with other words."""
        return replace(self, content=content, edited_at=now)

    def check_changeable(self, user_id: str, now: datetime) -> None:
        """Check that somebody may change a message, or take it back.

        Raises:
            ForbiddenError: somebody else wrote it.
            ConflictError: it was sent too long ago.
        """
        if self.sender_id != user_id:
            raise ForbiddenError("messageId: is not yours")
        if now - self.created_at > CHANGEABLE:
            minutes = int(CHANGEABLE.total_seconds()) // 60
            raise ConflictError(f"a message can be changed for {minutes} minutes only")


def sides(one: Party, other: Party) -> tuple[str, str]:
    """Return the ids of two parties, the organization's first; of two organizations, the smaller.

    Raises:
        InvalidError: the same user twice, or no organization among them.
    """
    organizations = sorted(party.id for party in (one, other) if party.user.role == ORGANIZATION)
    if one.id == other.id:
        raise InvalidError("recipientId: expected somebody else's id", field="recipientId")
    if not organizations:
        raise InvalidError("recipientId: members write to organizations only", field="recipientId")
    first = organizations[0]
    return first, other.id if one.id == first else one.id


def content(value: str) -> str:
    """Return the words of a message.

    Raises:
        InvalidError: nothing to see, or longer than 10,000 characters.
    """
    return texts.paragraphs("content", value, MAX_CONTENT)


def conversation_id(value: str) -> str:
    """Return the id of a conversation.

    Raises:
        InvalidError: it is none.
    """
    return _uuid("conversationId", value)


def event_id(value: str | None) -> str | None:
    """Return the id of the event that a message is about, if it is about one.

    Raises:
        InvalidError: it is none.
    """
    return None if value is None else _uuid("eventId", value)


def _uuid(field: str, value: str) -> str:
    try:
        return str(uuid.UUID(value))
    except ValueError as error:
        raise InvalidError(f"{field}: expected a UUID", field=field) from error


def message_id(sender_id: str, key: str | None) -> str:
    """Return a message's id: by the same key the same, so that a retry finds what was stored.

    Raises:
        InvalidError: the key is blank, or longer than 255 characters.
    """
    if key is None:
        return str(uuid.uuid4())
    return str(uuid.uuid5(_MESSAGE_IDS, idempotency.scoped(sender_id, key)))


def contains(search_name: str, part: str) -> bool:
    """Tell whether a name has a text in it; no text is in all, one of mere accents in none."""
    return not part.strip() or texts.contains(search_name, part)
