"""Writing to each other, and reading it."""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass

import msgspec

from services.chat import domain
from services.chat.application.ports import Ports
from services.chat.application.rate_limits import RateLimits
from services.chat.domain import Conversation, Message, Party
from services.contracts.errors import (
    ConflictError,
    ForbiddenError,
    InvalidError,
    KeyReusedError,
)
from services.contracts.messages import MessageCreated
from services.kit.http.paging import Page, Window, cut
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import instant_text


class _Draft(msgspec.Struct, frozen=True):
    """What somebody wants to write; with a key it may be sent again."""

    id: str
    content: str
    event_id: str | None
    has_key: bool


class Thread(msgspec.Struct, frozen=True):
    """A part of a conversation, as one of the two reads it."""

    page: Page[Message]
    parties: Mapping[str, Party]
    reader_id: str


@dataclass(frozen=True, kw_only=True)
class MessageUseCases(Ports):
    """Sends, edits and reads messages. Above a limit, writing raises `TooManyRequestsError`."""

    rate_limits: RateLimits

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
        """Write to somebody for the first time, about an event if one is named.

        First messages that are sent at once, by either, are all in the one conversation of the two.

        Raises:
            ForbiddenError: as another user, or to a member who is neither follower nor buyer.
            InvalidError: a bad text or key; a user who is not known (yet), blocks the sender or may
                not be written to; or an organization with whom there is a conversation already.
            KeyReusedError: the key was used for another message.
        """
        caller.check_self(user_id)
        draft = _draft(user_id, content, event_id, key)
        await self._check_kept(draft)
        sender, recipient = await self.pair(user_id, recipient_id)
        if not recipient.user.role:
            raise InvalidError("recipientId: no such user", field="recipientId")
        pair = domain.sides(sender, recipient)
        known = await self.conversations.between(user_id, recipient_id)
        if known and recipient_id == pair[0] and await self.messages.get(draft.id) is None:
            words = "you have a conversation with them already: write there"
            raise InvalidError(f"recipientId: {words}", field="recipientId")
        await self.rate_limits.count_message(user_id)
        if known is None:
            await self._check_may_write_first(user_id, recipient)

        async def work() -> Message:
            conversation = await self.conversations.open(pair, self.clock())
            return await self._append(conversation, sender, draft)

        return await self.transaction(work)

    async def _check_may_write_first(self, user_id: str, recipient: Party) -> None:
        is_open_to_all = recipient.user.role == domain.ORGANIZATION
        if not is_open_to_all and not await self.contacts.of_organization(user_id, [recipient.id]):
            message = "recipientId: organizations can write first only to followers and buyers"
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
        """Write in a conversation; once for each key, however often it is sent.

        Raises:
            ForbiddenError: as somebody else, in a conversation of others, or to somebody who left
                or blocks the sender.
            InvalidError: a bad text or key.
            KeyReusedError: the key was used for another message.
            NotFoundError: no such conversation.
        """
        caller.check_self(user_id)
        conversation_id = domain.conversation_id(conversation_id)
        draft = _draft(user_id, content, event_id, key)
        sender = await self.writer(user_id, conversation_id)
        await self.rate_limits.count_message(user_id)

        async def work() -> Message:
            conversation = await self.conversations.advance(conversation_id, self.clock())
            return await self._append(conversation, sender, draft)

        return await self.transaction(work)

    async def _check_kept(self, draft: _Draft) -> None:
        """Check that a message is no late retry of one that was taken back.

        Raises:
            ConflictError: it is.
        """
        if draft.has_key and await self.messages.is_removed(draft.id):
            raise ConflictError("this message was taken back")

    async def _append(self, conversation: Conversation, sender: Party, draft: _Draft) -> Message:
        """Store a message and tell of it, or return what an earlier try stored."""
        stored = await self.messages.get(draft.id) if draft.has_key else None
        if stored is not None:
            same = stored.edited_at is not None or stored.content == draft.content
            if stored.conversation_id != conversation.id or not same:
                words = "Idempotency-Key: expected a new one for another message"
                raise KeyReusedError(words, field="Idempotency-Key")
            return stored
        await self._check_kept(draft)
        await self.rate_limits.count_unanswered(conversation.id, sender.id)
        message = Message(
            id=draft.id,
            conversation_id=conversation.id,
            number=conversation.revision,
            sender_id=sender.id,
            content=draft.content,
            created_at=self.clock(),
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
        """Give one's message other words, within 15 minutes, and tell of it.

        Raises:
            ForbiddenError: somebody else's, or to somebody who left or blocks the sender.
            InvalidError: a bad text.
            NotFoundError: no such conversation or message.
            ConflictError: too late.
        """
        caller.check_self(user_id)
        conversation_id = domain.conversation_id(conversation_id)
        words = domain.content(content)
        await self.writer(user_id, conversation_id)
        await self.rate_limits.count_message(user_id)

        async def work() -> Message:
            message = await self.changeable(user_id, conversation_id, message_id)
            edited = message.edited(words, self.clock())
            await self.store_change(edited)
            return edited

        return await self.transaction(work)

    async def withdraw(
        self, caller: Identity, user_id: str, conversation_id: str, message_id: str
    ) -> None:
        """Take one's message back, within 15 minutes, and tell of it.

        Raises:
            ForbiddenError: somebody else's.
            NotFoundError: no such message.
            ConflictError: too late.
        """
        caller.check_self(user_id)
        conversation_id = domain.conversation_id(conversation_id)

        async def work() -> None:
            message = await self.changeable(user_id, conversation_id, message_id)
            await self.messages.remove(message)
            await self.tell_of_deletion(message)

        await self.transaction(work)

    async def page(
        self,
        caller: Identity,
        user_id: str,
        conversation_id: str,
        asked: Window,
        before: int | None = None,
    ) -> Thread:
        """Return messages, newest first; they and all before them are read by that.

        Raises:
            ForbiddenError: somebody else's.
            InvalidError: no id of a conversation.
            NotFoundError: no such conversation.
        """
        caller.check_self(user_id)
        conversation = await self.conversation(conversation_id)
        conversation.partner(user_id)
        page = cut(await self.messages.page(conversation.id, asked, before), asked)
        if page.items:
            await self.messages.mark_read(user_id, conversation.id, page.items[0].number)
        parties = {party.id: party for party in await self.parties(*conversation.parties)}
        return Thread(page, parties, user_id)

    async def read(self, caller: Identity, user_id: str, conversation_id: str) -> None:
        """Note that somebody read a conversation; one that is not theirs stays as it is.

        Raises:
            ForbiddenError: as somebody else.
        """
        caller.check_self(user_id)
        with suppress(InvalidError):
            await self.messages.mark_read(user_id, domain.conversation_id(conversation_id))


def _draft(user_id: str, content: str, event_id: str | None, key: str | None) -> _Draft:
    """Return a message to be written.

    Raises:
        InvalidError: a bad text, key or id.
    """
    words = domain.content(content)
    about = domain.event_id(event_id)
    return _Draft(domain.message_id(user_id, key), words, about, has_key=key is not None)
