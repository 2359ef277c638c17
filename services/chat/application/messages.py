"""Use cases for sending, editing, deleting and reading chat messages."""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass

import msgspec

from services.chat import domain
from services.chat.application.access import ConversationAccess
from services.chat.application.message_changes import MessageChanges
from services.chat.application.ports import Contacts, Conversations, Messages, RetainedMessages
from services.chat.application.rate_limits import RateLimits
from services.chat.domain import Message, Party, RetainedMessage, User
from services.contracts import texts
from services.contracts.errors import ForbiddenError, InvalidError, KeyReusedError, NotFoundError
from services.contracts.guest_buyers import is_guest_buyer
from services.contracts.messages import GuestMessageSent, MessageCreated
from services.contracts.moderation import Snapshot
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.storage.ports import Outbox, Restrictions, Transaction


class _Draft(msgspec.Struct, frozen=True):
    """A validated message to send. `has_key` is true if it came with an idempotency key."""

    id: str
    content: str
    event_id: str | None
    has_key: bool


class Thread(msgspec.Struct, frozen=True):
    """A page of messages, with the participants and the ID of the user reading it."""

    page: Page[Message]
    parties: Mapping[str, Party]
    reader_id: str


@dataclass(frozen=True, kw_only=True)
class MessageUseCases:
    """Sends, edits and reads messages. Exceeding a rate limit raises `TooManyRequestsError`."""

    access: ConversationAccess
    changes: MessageChanges
    rate_limits: RateLimits
    contacts: Contacts
    conversations: Conversations
    messages: Messages
    retained: RetainedMessages
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def start(
        self,
        caller: Identity,
        user_id: str,
        recipient_id: str,
        content: str,
        key: str | None,
        *,
        event_id: str | None = None,
    ) -> Message:
        """Send a first message to a user, creating the conversation.

        Concurrent first messages from either user end up in the same conversation. A hidden
        recipient counts as unknown, and a hidden sender cannot start a conversation.

        Raises:
            ForbiddenError: the caller is not the given user or blocks the recipient, or the
                recipient is a member who is neither a follower nor a buyer.
            InvalidError: the content or key is invalid, the recipient is unknown or blocks the
                sender, both are the same user, neither is an organization, or a conversation with
                the receiving organization already exists.
            KeyReusedError: the idempotency key was used for a different message.
            ConflictError: the request retries a message that has since been deleted.
            TooManyRequestsError: the sender exceeded a rate limit.
        """
        caller.check_self(user_id)
        draft = _draft(user_id, content, event_id, key)
        sender, recipient = await self.access.sender_and_recipient(user_id, recipient_id)
        if not recipient.user.role or recipient_id in self.restrictions.active.hidden_users:
            raise InvalidError("recipientId: no such user", field="recipientId")
        pair = domain.ordered_party_ids(sender, recipient)
        existing = await self.conversations.between(user_id, recipient_id)
        if existing and recipient_id == pair[0] and await self._already_sent(draft) is None:
            error_message = "a conversation with this user already exists"
            raise InvalidError(f"recipientId: {error_message}", field="recipientId")
        await self.rate_limits.count_message(user_id)
        if existing is None:
            await self._check_may_write_first(user_id, recipient)

        async def work() -> Message:
            conversation = await self.conversations.open(pair, self.clock())
            return await self._append(conversation.id, sender, draft)

        return await self.transaction(work)

    async def receive_from_guest(self, message: GuestMessageSent) -> None:
        """Store a guest buyer's message in the caller's transaction. Ticketing limits the rate."""
        (organizer,) = await self.access.load_parties(message.creator_id)
        if organizer.user.role != domain.ORGANIZATION:
            return
        if await self.access.users.is_deleted(message.user_id):
            return
        user = User(role=domain.MEMBER, name=message.name, search_name=texts.folded(message.name))
        await self.access.users.put(message.user_id, user, 1)
        conversation = await self.conversations.open((organizer.id, message.user_id), self.clock())
        draft = _draft(message.user_id, message.text, message.event_id, None)
        await self._append(conversation.id, Party(message.user_id, user), draft)

    async def _check_may_write_first(self, user_id: str, recipient: Party) -> None:
        if user_id in self.restrictions.active.hidden_users:
            raise ForbiddenError("you cannot start a conversation while your profile is hidden")
        is_open_to_all = recipient.user.role == domain.ORGANIZATION
        if not is_open_to_all and not await self.contacts.list_for_organization(
            user_id, [recipient.id]
        ):
            message = "recipientId: organizations can start chats only with followers and buyers"
            raise ForbiddenError(message, code="not-a-contact", field="recipientId")
        await self.rate_limits.count_conversation(user_id)

    async def send(
        self,
        caller: Identity,
        user_id: str,
        conversation_id: str,
        content: str,
        key: str | None,
        *,
        event_id: str | None = None,
    ) -> Message:
        """Send a message in a conversation. Retries with the same idempotency key store it once.

        Raises:
            ForbiddenError: the caller is not a participant, the recipient's account was deleted, or
                one of the two blocks the other.
            InvalidError: the content, key or an ID is invalid.
            KeyReusedError: the idempotency key was used for a different message.
            NotFoundError: the conversation does not exist.
            ConflictError: the request retries a message that has since been deleted.
            TooManyRequestsError: the sender exceeded a rate limit.
        """
        caller.check_self(user_id)
        conversation_id = domain.conversation_id(conversation_id)
        draft = _draft(user_id, content, event_id, key)
        sender = await self.access.authorize_sender(user_id, conversation_id)
        await self.rate_limits.count_message(user_id)
        return await self.transaction(lambda: self._append(conversation_id, sender, draft))

    async def _already_sent(self, draft: _Draft) -> Message | None:
        """Return the message that a draft retries. Raise `ConflictError` if it was deleted."""
        return await self.messages.get_for_retry(draft.id) if draft.has_key else None

    async def _append(self, conversation_id: str, sender: Party, draft: _Draft) -> Message:
        """Store a message and publish `MessageCreated`. A retry returns the stored message."""
        stored = await self._already_sent(draft)
        if stored is not None:
            same = stored.edited_at is not None or stored.content == draft.content
            if stored.conversation_id != conversation_id or not same:
                error_message = "Idempotency-Key: already used for another message"
                raise KeyReusedError(error_message, field="Idempotency-Key")
            return stored
        now = self.clock()
        conversation = await self.conversations.record_message(conversation_id, sender.id, now)
        if not is_guest_buyer(sender.id):
            self.rate_limits.check_unanswered(conversation)
        message = Message(
            id=draft.id,
            conversation_id=conversation.id,
            number=conversation.revision,
            sender_id=sender.id,
            content=draft.content,
            created_at=now,
            unread_by=conversation.partner(sender.id),
            event_id=draft.event_id,
        )
        await self.messages.insert(message)
        created = MessageCreated(
            receiver_id=conversation.partner(sender.id),
            conversation_id=conversation.id,
            sender_id=sender.id,
            sender_name=sender.user.name,
            sender_avatar=sender.user.avatar,
            message_id=message.id,
            message=draft.content,
            created_at=instant_text(message.created_at),
            event_id=draft.event_id,
        )
        await self.outbox.append(created, key=conversation.id, version=conversation.revision)
        return message

    async def edit(
        self, caller: Identity, user_id: str, conversation_id: str, message_id: str, content: str
    ) -> Message:
        """Edit the caller's message within 15 minutes of sending, and publish the change.

        Raises:
            ForbiddenError: the caller is not the sender, or the recipient is deleted or blocked.
            InvalidError: the content or conversation ID is invalid.
            NotFoundError: the conversation or message does not exist.
            ConflictError: the message is older than 15 minutes, or was edited too often.
            TooManyRequestsError: the sender exceeded a rate limit.
        """
        caller.check_self(user_id)
        conversation_id = domain.conversation_id(conversation_id)
        text = domain.content(content)
        await self.access.authorize_sender(user_id, conversation_id)
        await self.rate_limits.count_message(user_id)

        async def work() -> Message:
            message = await self.changes.get_editable(user_id, conversation_id, message_id)
            if text != message.content:
                await self.changes.retain_version(message)
            edited = message.edited(text, self.clock())
            await self.changes.store_change(edited)
            return edited

        return await self.transaction(work)

    async def delete_message(
        self, caller: Identity, user_id: str, conversation_id: str, message_id: str
    ) -> None:
        """Delete the caller's message within 15 minutes of sending, and publish the deletion.

        Raises:
            ForbiddenError: the caller did not send the message.
            NotFoundError: the message does not exist.
            ConflictError: the message is older than 15 minutes.
            InvalidError: the conversation ID is not a UUID.
        """
        caller.check_self(user_id)
        conversation_id = domain.conversation_id(conversation_id)

        async def work() -> None:
            message = await self.changes.get_editable(user_id, conversation_id, message_id)
            await self.changes.delete(message, "deletion")

        await self.transaction(work)

    async def page(
        self,
        caller: Identity,
        user_id: str,
        conversation_id: str,
        window: Window,
        before: int | None = None,
    ) -> Thread:
        """Return a page of messages, newest first, and mark them and all older ones as read.

        Raises:
            ForbiddenError: the caller is not the given user or not a participant.
            InvalidError: the conversation ID is not a UUID.
            NotFoundError: the conversation does not exist.
        """
        caller.check_self(user_id)
        conversation = await self.access.conversation(conversation_id)
        conversation.partner(user_id)
        hidden_ids = self.restrictions.active.hidden_messages
        page = page_from_lookahead(
            await self.messages.page(conversation.id, window, before, exclude=hidden_ids), window
        )
        if page.items:
            await self.messages.mark_read(user_id, conversation.id, page.items[0].number)
        parties = {
            party.id: party for party in await self.access.load_parties(*conversation.parties)
        }
        return Thread(page, parties, user_id)

    async def page_deleted(
        self, caller: Identity, user_id: str, conversation_id: str, window: Window
    ) -> Page[RetainedMessage]:
        """Return the deleted messages that a user received and can report. Raises like `page`."""
        caller.check_self(user_id)
        conversation = await self.access.conversation(conversation_id)
        conversation.partner(user_id)
        hidden_ids = self.restrictions.active.hidden_messages
        items = await self.retained.page_deleted(
            conversation.id, user_id, window, exclude=hidden_ids
        )
        return page_from_lookahead(items, window)

    async def snapshot(self, message_id: str, reporter_id: str) -> Snapshot:
        """Return all versions of a message for a moderation case, even if it is hidden or deleted.

        Raises:
            NotFoundError: the message does not exist, or the reporter is not a participant.
        """
        current = await self.messages.get(message_id)
        retained = await self.retained.get(message_id)
        message = current or retained
        conversation = await self.conversations.get(message.conversation_id) if message else None
        if message is None or conversation is None or not conversation.has_participant(reporter_id):
            raise NotFoundError("no such message")
        versions = [*(retained.texts if retained else ()), *([current.content] if current else ())]
        return Snapshot(
            target_id=message.id,
            owner_id=message.sender_id,
            text=domain.report_text(versions),
            picture_key=message.picture_key,
        )

    async def read(self, caller: Identity, user_id: str, conversation_id: str) -> None:
        """Mark a conversation as read. Do nothing unless the user participates in it.

        Raises:
            ForbiddenError: the caller is not the given user.
        """
        caller.check_self(user_id)
        with suppress(InvalidError):
            await self.messages.mark_read(user_id, domain.conversation_id(conversation_id))


def _draft(user_id: str, content: str, event_id: str | None, key: str | None) -> _Draft:
    """Validate a new message's content, event ID and idempotency key, or raise `InvalidError`."""
    text = domain.content(content)
    valid_event_id = domain.event_id(event_id)
    return _Draft(domain.message_id(user_id, key), text, valid_event_id, has_key=key is not None)
