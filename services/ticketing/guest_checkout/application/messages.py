"""Passes the messages of guest buyers to the organizer's chat (ADR 101)."""

import uuid
from dataclasses import dataclass
from typing import Final

from msgspec.structs import replace

from services.contracts import phishing, texts
from services.contracts.errors import ForbiddenError, NotFoundError, TooManyRequestsError
from services.contracts.guest_buyers import is_guest_buyer, is_order, order_id_of
from services.contracts.messages import GuestMessageSent
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Restrictions, Transaction
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain import emails
from services.ticketing.core.domain.events import is_visible
from services.ticketing.core.domain.guest_links import GuestLink, GuestMessage
from services.ticketing.core.storage.counters import MongoHourlyCounters
from services.ticketing.core.storage.guest_links import MongoGuestLinks
from services.ticketing.guest_checkout.application.authenticator import CHECKOUT_CLIENT
from services.ticketing.guest_checkout.application.secrets import GuestSecrets
from services.ticketing.guest_checkout.domain import HOUR, hour_of

MAX_NAME: Final = 100
MAX_TEXT: Final = 2_000
# Per mailbox and clock hour, to all organizers together.
HOURLY_MESSAGES: Final = 5
# The link stores only this many of the latest messages.
MAX_STORED: Final = 100
GUEST_MESSAGES = Counter(
    "eventonight_guest_messages_total", "Messages that guest buyers sent to organizers."
)


@dataclass(frozen=True, kw_only=True)
class GuestMessages:
    """An address has one conversation per event. The organizer's replies are emailed to it."""

    links: MongoGuestLinks
    events: Events
    orders: Orders
    counters: MongoHourlyCounters
    secrets: GuestSecrets
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def send(
        self, caller: Identity, event_id: str, *, name: str, text: str, language: str
    ) -> str:
        """Send a message, and return the token of the conversation's link.

        Raises:
            ForbiddenError: the caller is an account, or has no confirmed address.
            InvalidError: a field is invalid.
            NotFoundError: the event is unknown or hidden.
            TooManyRequestsError: the mailbox has sent too many messages in this hour.
        """
        email = await self._confirmed_email(caller, event_id)
        name = texts.line("name", name, MAX_NAME)
        phishing.check_name("name", name)
        text = texts.paragraphs("text", text, MAX_TEXT)
        new_link = GuestLink(
            id=f"contact_{uuid.uuid4()}",
            event_id=event_id,
            email=email,
            language=emails.valid_language(language),
        )
        event = await self.events.get(event_id)
        if event is None or not is_visible(event_id, event, None, self.restrictions.active):
            raise NotFoundError("no such event")

        async def work() -> GuestLink:
            await self._count(email)
            stored = await self.links.find_conversation(email, event_id)
            link = stored or new_link
            messages = (*link.messages, GuestMessage(name=name, text=text, sent_at=self.clock()))
            # The retention period starts again, so that a late question still gets its reply.
            link = replace(link, messages=messages[-MAX_STORED:], erase_at=None)
            await (self.links.save if stored else self.links.insert)(link)
            message = GuestMessageSent(
                user_id=link.user_id,
                name=name,
                creator_id=event.creator_id,
                event_id=event_id,
                text=text,
            )
            await self.outbox.append(message, key=link.user_id, version=len(messages))
            return link

        link = await self.transaction(work)
        GUEST_MESSAGES.inc()
        return self.secrets.link_token(link)

    async def _confirmed_email(self, caller: Identity, event_id: str) -> str:
        """Return the address that the caller has proved. An emailed link counts for its event only.

        A checkout token does not prove a typed address. It may belong to another person, who then
        confirms it by opening the email.
        """
        if not is_guest_buyer(caller.as_user()):
            raise ForbiddenError("guest buyers only: an account uses the chat service")
        link_id = order_id_of(caller.as_user())
        email = caller.verified_email
        if email is None and is_order(link_id):
            order = await self.orders.get(link_id)
            buyer = order.guest_buyer if order and order.event_id == event_id else None
            if buyer and not (buyer.was_typed and caller.client == CHECKOUT_CLIENT):
                email = None if buyer.is_unconfirmed else buyer.email
        elif email is None and (link := await self.links.get(link_id)):
            email = link.email if link.event_id == event_id else None
        if not email:
            message = "email: confirm your address, and send the guest token"
            raise ForbiddenError(message, code="email-not-verified", field="email")
        return email

    async def _count(self, email: str) -> None:
        now = self.clock()
        key = f"guest-messages:{self.secrets.mailbox_id(email)}"
        if await self.counters.add(key, 1, now) > HOURLY_MESSAGES:
            seconds = int((hour_of(now) + HOUR - now).total_seconds()) + 1
            message = f"at most {HOURLY_MESSAGES} messages in an hour"
            raise TooManyRequestsError(message, retry_after=seconds)
