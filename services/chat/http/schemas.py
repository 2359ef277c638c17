"""Request and response bodies of the chat API."""

from datetime import UTC, datetime
from typing import Annotated, Any

import msgspec
from litestar.datastructures import UploadFile
from msgspec import Meta

from services.chat.application.conversations import Summary
from services.chat.application.messages import Thread
from services.chat.domain import MAX_CONTENT, Conversation, Message, Party, RetainedMessage
from services.kit.http.schemas import CursorPage, Input, PageView, Timestamp, View, about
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
    """A participant of a conversation."""

    id: Annotated[str, about("User ID of the participant.")]
    name: Annotated[str, about("Display name. Empty if the account was deleted.")]
    avatar: Annotated[str, about("URL of the avatar image.")]
    username: Annotated[str, about("Unique username.")]


class LastMessage(View, frozen=True):
    """The newest message of a conversation.

    In lists, a conversation without messages has empty strings and a timestamp in 1970.
    """

    content: Annotated[str, about("Text of the message.")]
    sender_id: Annotated[str, about("User ID of the sender.")]
    timestamp: Annotated[Timestamp, about("Time at which the message was sent.")]


class ConversationView(View, frozen=True, kw_only=True):
    """A conversation, or a suggested contact if `id` is null."""

    id: Annotated[str | None, about("ID of the conversation. Null for a suggested contact.")]
    organization: Annotated[PartyView, about("The participating organization.")]
    member: Annotated[PartyView, about("The other participant, who can also be an organization.")]
    last_message: Annotated[LastMessage | None, about("The newest message, if any.")]
    unread_count: Annotated[int, about("Number of messages that the caller has not read.")]


class ConversationPage(PageView[ConversationView], frozen=True, kw_only=True):
    """A page of conversations."""

    items: Annotated[list[ConversationView], about("The conversations on this page.")]


class ConversationDetail(View, frozen=True, kw_only=True):
    """A conversation with its creation time and the time of its last message."""

    id: Annotated[str, about("ID of the conversation.")]
    organization: Annotated[PartyView, about("The participating organization.")]
    member: Annotated[PartyView, about("The other participant, who can also be an organization.")]
    created_at: Annotated[Timestamp, about("Time at which the conversation started.")]
    updated_at: Annotated[Timestamp, about("Time of the newest message.")]


class SentMessage(View, frozen=True, kw_only=True):
    """A message as returned to its sender."""

    id: Annotated[str, about("ID of the message.")]
    conversation_id: Annotated[str, about("ID of the conversation.")]
    sender_id: Annotated[str, about("User ID of the sender.")]
    content: Annotated[str, about("Text of the message.")]
    created_at: Annotated[Timestamp, about("Time at which the message was sent.")]
    number: Annotated[int, about("Sequence number, which increases within a conversation.")]
    edited_at: Annotated[Timestamp | None, about("Time of the last edit, if any.")] = None
    event_id: Annotated[str | None, about("ID of the event that the message is about.")] = None
    has_picture: Annotated[bool, about("Whether `getMessagePicture` returns a picture.")] = False


class MessageView(View, frozen=True, kw_only=True):
    """A message with its sender and read status."""

    id: Annotated[str, about("ID of the message.")]
    conversation_id: Annotated[str, about("ID of the conversation.")]
    sender: Annotated[PartyView, about("The participant who sent the message.")]
    content: Annotated[str, about("Text of the message.")]
    created_at: Annotated[Timestamp, about("Time at which the message was sent.")]
    is_read: Annotated[bool, about("False if the caller received the message and had not read it.")]
    number: Annotated[int, about("Sequence number, which increases within a conversation.")]
    edited_at: Annotated[Timestamp | None, about("Time of the last edit, if any.")] = None
    event_id: Annotated[str | None, about("ID of the event that the message is about.")] = None
    has_picture: Annotated[bool, about("Whether `getMessagePicture` returns a picture.")] = False


class PictureForm(Input, frozen=True):
    """Multipart form with a picture."""

    picture: Annotated[
        UploadFile, Meta(description="A JPEG, PNG, WebP, GIF or AVIF of at most 5 MB.")
    ]


class MessagePage(PageView[MessageView], frozen=True, kw_only=True):
    """A page of messages, newest first."""

    items: Annotated[list[MessageView], about("The messages on this page.")]


class DeletedMessageView(View, frozen=True, kw_only=True):
    """A deleted message that its recipient can still report."""

    id: Annotated[str, about("ID of the message, which is the `targetId` of a report.")]
    created_at: Annotated[Timestamp, about("Time at which the message was sent.")]
    content: Annotated[
        str | None, about("The text. Absent if the sender deleted the message, not the account.")
    ] = None


class DeletedMessagePage(CursorPage[DeletedMessageView], frozen=True, kw_only=True):
    """A page of deleted messages, newest first."""

    items: Annotated[list[DeletedMessageView], about("The messages on this page.")]


class UnreadCount(View, frozen=True):
    """The number of a user's unread messages."""

    unread_count: Annotated[int, about("Number of unread messages in all conversations.")]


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


def deleted(message: RetainedMessage) -> DeletedMessageView:
    """Build the entry of a deleted message. Only moderators see what a sender has taken back."""
    return DeletedMessageView(
        id=message.id,
        created_at=instant_text(message.created_at),
        content=message.texts[-1] if message.removal == "erasure" else None,
    )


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
