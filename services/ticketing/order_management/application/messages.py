"""Sends an organizer's message to the ticket holders of an event (ADR 58)."""

import uuid
from dataclasses import dataclass
from datetime import datetime
from typing import NamedTuple

from services.contracts import idempotency, texts
from services.contracts.errors import ConflictError, KeyReusedError
from services.contracts.messages import OrganizerMessageCreated
from services.kit import audit
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Replica, Restrictions, Transaction
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.ports import Events
from services.ticketing.core.domain.emails import DAILY_LIMIT, check_daily_limit, limited_until
from services.ticketing.core.domain.events import Event, User
from services.ticketing.order_management.domain.messages import (
    MAX_SUBJECT,
    MAX_TEXT,
    OrganizerMessage,
    is_messaging_closed,
)
from services.ticketing.order_management.storage.messages import MongoOrganizerMessages

SENT_MESSAGES = Counter(
    "eventonight_organizer_messages_total", "Messages that organizers sent to ticket holders."
)


class MessageHistory(NamedTuple):
    """A page of an event's messages, and the conditions for sending the next one."""

    page: Page[OrganizerMessage]
    recipient_count: int
    limited_until: datetime | None
    is_closed: bool


@dataclass(frozen=True, kw_only=True)
class OrganizerMessageUseCases:
    """Stores and publishes organizers' messages. The notifications service delivers them."""

    events: Events
    users: Replica[User]
    messages: MongoOrganizerMessages
    outbox: Outbox
    restrictions: Restrictions
    transaction: Transaction
    require_verified_email: bool
    clock: Clock = utc_now

    async def history(self, caller: Identity, event_id: str, window: Window) -> MessageHistory:
        """Return a page of an event's messages, newest first.

        Raises:
            ForbiddenError: the caller did not create the event.
            NotFoundError: no such event.
        """
        event = await get_event(self.events, event_id, caller.user_id)
        event.check_seller(caller.user_id)
        lookahead = Window(window.limit + 1, window.offset)
        messages = await self.messages.list_by_event(event_id, lookahead)
        return MessageHistory(
            page=page_from_lookahead(messages, window),
            recipient_count=await self.messages.count_recipients(event_id),
            limited_until=limited_until(await self._last_sent_at(event_id), self.clock()),
            is_closed=is_messaging_closed(event, self.clock()),
        )

    async def send(
        self, caller: Identity, event_id: str, *, subject: str, text: str, key: str | None
    ) -> OrganizerMessage:
        """Send a message. Repeating the idempotency `key` returns the first message.

        Raises:
            ForbiddenError: the caller did not create the event, or must verify their email address.
            NotFoundError: no such event.
            InvalidError: the subject, text or key is blank or too long.
            KeyReusedError: the key was used for a different message.
            ConflictError: the event has no ticket holders, is hidden or cancelled, or ended over a
                week ago.
            TooManyRequestsError: the event has reached the daily limit.
        """
        event = await get_event(self.events, event_id, caller.user_id)
        event.check_seller(caller.user_id)
        if self.require_verified_email:
            caller.check_verified_email()
        message = OrganizerMessage(
            id=idempotency.digest(caller.as_user(), uuid.uuid4().hex if key is None else key),
            event_id=event_id,
            sender_id=caller.as_user(),
            subject=texts.line("subject", subject, MAX_SUBJECT),
            text=texts.trimmed(texts.paragraphs("text", text, MAX_TEXT)),
            recipient_count=await self.messages.count_recipients(event_id),
            created_at=self.clock(),
        )
        stored = await self.transaction(lambda: self._store_once(caller, message))
        if stored is message:
            SENT_MESSAGES.inc()
        elif (stored.event_id, stored.subject, stored.text) != (
            event_id,
            message.subject,
            message.text,
        ):
            raise KeyReusedError(
                f"{idempotency.HEADER}: was used for a different message", field=idempotency.HEADER
            )
        return stored

    async def _store_once(self, caller: Identity, message: OrganizerMessage) -> OrganizerMessage:
        """Store and publish a message, or return the stored message with the same ID."""
        if stored := await self.messages.get(message.id):
            return stored
        # The lock serializes concurrent sends, and conflicts with the erasure of the sender.
        event = await self.events.lock(message.event_id) or Event()
        event.check_seller(message.sender_id)
        if self.restrictions.active.hides_event(message.event_id, event.creator_id):
            raise ConflictError(
                "eventId: is hidden by an administrator", code="event-hidden", field="eventId"
            )
        if is_messaging_closed(event, message.created_at):
            raise ConflictError("eventId: is cancelled, or ended over a week ago", field="eventId")
        if not message.recipient_count:
            raise ConflictError("eventId: has no ticket holders", field="eventId")
        check_daily_limit(await self._last_sent_at(message.event_id), message.created_at)
        sender = await self.users.get(message.sender_id) or User()
        created = OrganizerMessageCreated(
            message_id=message.id,
            event_id=message.event_id,
            event_name=event.title or "",
            creator_id=message.sender_id,
            creator_name=sender.name,
            subject=message.subject,
            text=message.text,
        )
        await self.messages.insert(message)
        await self.outbox.append(created, key=message.event_id, version=1)
        await audit.record_team_action(self.outbox, caller, "event.send-message", message.event_id)
        return message

    async def _last_sent_at(self, event_id: str) -> list[datetime]:
        messages = await self.messages.list_by_event(event_id, Window(DAILY_LIMIT, 0))
        return [message.created_at for message in messages]
