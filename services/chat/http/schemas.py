"""Chat on the wire: what clients send and what they read."""

from datetime import UTC, datetime
from typing import Annotated, Any

import msgspec
from litestar.datastructures import UploadFile
from msgspec import Meta

from services.chat.application.conversations import Summary
from services.chat.application.messages import Thread
from services.chat.domain import MAX_CONTENT, Conversation, Message, Party
from services.kit.http.schemas import Input, PageView, View, about
from services.kit.runtime.clock import instant_text

EXAMPLE_ID = "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10"
Content = Annotated[str, about(f"At most {MAX_CONTENT} characters.", "Ci sono ancora tavoli?")]
AboutEvent = Annotated[str | None, about("The id of the event that it is about.", EXAMPLE_ID)]
EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


class EditInput(Input, frozen=True, forbid_unknown_fields=True):
    """Other words for a message."""

    content: Content


class MessageInput(Input, frozen=True, forbid_unknown_fields=True):
    """A message."""

    content: Content
    event_id: AboutEvent = None


class FirstMessageInput(Input, frozen=True, forbid_unknown_fields=True):
    """A message to somebody to whom one has not written yet."""

    recipient_id: Annotated[str, about("The id of the other user.", EXAMPLE_ID)]
    content: Content
    event_id: AboutEvent = None


class PartyView(View, frozen=True):
    """One of the two; without a name if they left."""

    id: str
    name: str
    avatar: str
    username: str


class LastMessage(View, frozen=True):
    """The newest message of a conversation; empty texts and 1970 in a list where there is none."""

    content: str
    sender_id: str
    timestamp: str


class ConversationView(View, frozen=True, kw_only=True):
    """A conversation; one with `id` null is a suggestion whom to write to."""

    id: str | None
    organization: PartyView
    member: PartyView
    last_message: LastMessage | None
    unread_count: int


class ConversationPage(PageView[ConversationView], frozen=True, kw_only=True):
    """Conversations."""

    items: list[ConversationView]


class ConversationDetail(View, frozen=True, kw_only=True):
    """A conversation, since when it is there, and when something was written last."""

    id: str
    organization: PartyView
    member: PartyView
    created_at: str
    updated_at: str


class SentMessage(View, frozen=True, kw_only=True):
    """A message as its sender gets it back; later messages have higher numbers."""

    id: str
    conversation_id: str
    sender_id: str
    content: str
    created_at: str
    number: int
    edited_at: str | None = None
    event_id: str | None = None
    has_picture: bool = False


class MessageView(View, frozen=True, kw_only=True):
    """A message as one of the two reads it; later messages have higher numbers."""

    id: str
    conversation_id: str
    sender: PartyView
    content: str
    created_at: str
    is_read: bool
    number: int
    edited_at: str | None = None
    event_id: str | None = None
    has_picture: bool = False


class PictureForm(Input, frozen=True):
    """Multipart form with a picture."""

    picture: Annotated[
        UploadFile, Meta(description="A JPEG, PNG, WebP, GIF or AVIF of at most 5 MB.")
    ]


class MessagePage(PageView[MessageView], frozen=True, kw_only=True):
    """Messages, newest first."""

    items: list[MessageView]


class UnreadCount(View, frozen=True):
    """How many messages somebody has not read."""

    unread_count: int


def party(one: Party) -> PartyView:
    """Return one of the two."""
    return PartyView(one.id, one.user.name, one.user.avatar, one.user.username)


def _last(message: Message) -> LastMessage:
    return LastMessage(message.content, message.sender_id, instant_text(message.created_at))


def conversation(one: Summary) -> ConversationView:
    """Return a conversation."""
    return ConversationView(
        id=one.id,
        organization=party(one.organization),
        member=party(one.member),
        last_message=_last(one.newest) if one.newest else None,
        unread_count=one.unread,
    )


def listed(one: Summary) -> ConversationView:
    """Return a conversation for a list, whose readers expect a last message in all that exist."""
    view = conversation(one)
    if view.last_message or view.id is None:
        return view
    return msgspec.structs.replace(view, last_message=LastMessage("", "", instant_text(EPOCH)))


def detail(one: Conversation, organization: Party, member: Party) -> ConversationDetail:
    """Return a conversation with its times."""
    return ConversationDetail(
        id=one.id,
        organization=party(organization),
        member=party(member),
        created_at=instant_text(one.created_at),
        updated_at=instant_text(one.updated_at),
    )


def sent(message: Message) -> SentMessage:
    """Return a message to its sender."""
    return SentMessage(sender_id=message.sender_id, **_fields(message))


def messages(thread: Thread) -> MessagePage:
    """Return a part of a conversation."""

    def view(message: Message) -> MessageView:
        return MessageView(
            sender=party(thread.parties.get(message.sender_id, Party(message.sender_id))),
            is_read=message.unread_by != thread.reader_id,
            **_fields(message),
        )

    return MessagePage.of(thread.page, view)


def _fields(message: Message) -> dict[str, Any]:
    return {
        "id": message.id,
        "conversation_id": message.conversation_id,
        "content": message.content,
        "created_at": instant_text(message.created_at),
        "number": message.number,
        "edited_at": message.edited_at and instant_text(message.edited_at),
        "event_id": message.event_id,
        "has_picture": message.has_picture,
    }
