"""Request and response bodies of the chat API."""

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
Content = Annotated[
    str, about(f"Message text, at most {MAX_CONTENT} characters.", "Ci sono ancora tavoli?")
]
AboutEvent = Annotated[str | None, about("ID of the event that the message is about.", EXAMPLE_ID)]
EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


class EditInput(Input, frozen=True, forbid_unknown_fields=True):
    """The new text of an edited message."""

    content: Content


class MessageInput(Input, frozen=True, forbid_unknown_fields=True):
    """A message to send in an existing conversation."""

    content: Content
    event_id: AboutEvent = None


class FirstMessageInput(Input, frozen=True, forbid_unknown_fields=True):
    """The first message of a new conversation."""

    recipient_id: Annotated[str, about("The recipient's user ID.", EXAMPLE_ID)]
    content: Content
    event_id: AboutEvent = None


class PartyView(View, frozen=True):
    """A participant of a conversation. The name is empty if the account was deleted."""

    id: str
    name: str
    avatar: str
    username: str


class LastMessage(View, frozen=True):
    """The newest message of a conversation.

    In lists, a conversation without messages has empty strings and a timestamp in 1970.
    """

    content: str
    sender_id: str
    timestamp: str


class ConversationView(View, frozen=True, kw_only=True):
    """A conversation, or a suggested contact if `id` is null."""

    id: str | None
    organization: PartyView
    member: PartyView
    last_message: LastMessage | None
    unread_count: int


class ConversationPage(PageView[ConversationView], frozen=True, kw_only=True):
    """A page of conversations."""

    items: list[ConversationView]


class ConversationDetail(View, frozen=True, kw_only=True):
    """A conversation with its creation time and the time of its last message."""

    id: str
    organization: PartyView
    member: PartyView
    created_at: str
    updated_at: str


class SentMessage(View, frozen=True, kw_only=True):
    """A message as returned to its sender. `number` increases within a conversation."""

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
    """A message with its sender and read status. `number` increases within a conversation."""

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
    """A page of messages, newest first."""

    items: list[MessageView]


class UnreadCount(View, frozen=True):
    """The number of a user's unread messages."""

    unread_count: int


def party(participant: Party) -> PartyView:
    """Build the API representation of a participant."""
    return PartyView(
        participant.id, participant.user.name, participant.user.avatar, participant.user.username
    )


def _last(message: Message) -> LastMessage:
    return LastMessage(message.content, message.sender_id, instant_text(message.created_at))


def conversation(summary: Summary) -> ConversationView:
    """Build the API representation of a conversation summary."""
    return ConversationView(
        id=summary.id,
        organization=party(summary.organization),
        member=party(summary.member),
        last_message=_last(summary.newest) if summary.newest else None,
        unread_count=summary.unread,
    )


def listed(summary: Summary) -> ConversationView:
    """Build the API representation of a conversation for the conversation list.

    Clients require a last message, so a conversation without messages gets a placeholder.
    """
    view = conversation(summary)
    if view.last_message or view.id is None:
        return view
    return msgspec.structs.replace(view, last_message=LastMessage("", "", instant_text(EPOCH)))


def detail(stored: Conversation, organization: Party, member: Party) -> ConversationDetail:
    """Build the API representation of a conversation with its timestamps."""
    return ConversationDetail(
        id=stored.id,
        organization=party(organization),
        member=party(member),
        created_at=instant_text(stored.created_at),
        updated_at=instant_text(stored.updated_at),
    )


def sent(message: Message) -> SentMessage:
    """Build the response to sending or editing a message."""
    return SentMessage(sender_id=message.sender_id, **_fields(message))


def messages(thread: Thread) -> MessagePage:
    """Build the response body for a page of messages."""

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
