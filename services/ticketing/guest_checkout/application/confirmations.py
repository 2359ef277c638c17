"""Confirms a guest buyer's email address with a six-digit code (ADR 81)."""

import hmac
import uuid
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime

from services.contracts import addresses
from services.contracts.errors import ConflictError, InvalidError, NotFoundError
from services.contracts.guest_buyers import CodeEmail
from services.contracts.messages import GuestCodeRequested
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Restrictions, Transaction
from services.ticketing.core.application.ports import Events
from services.ticketing.core.domain import emails
from services.ticketing.core.domain.events import check_sales_allowed, is_visible
from services.ticketing.guest_checkout import domain
from services.ticketing.guest_checkout.application.secrets import GuestSecrets
from services.ticketing.guest_checkout.domain import Confirmation, ConfirmedAddress, Scope
from services.ticketing.guest_checkout.storage import MongoConfirmations

REQUESTED_CODES = Counter(
    "eventonight_guest_codes_total", "Confirmation codes that guest buyers requested."
)
WRONG_CODES = Counter(
    "eventonight_guest_code_failures_total", "Wrong confirmation codes that were entered."
)
CAPPED_CODES = Counter(
    "eventonight_capped_guest_codes_total",
    "Code requests rejected by the installation's hourly limit on unconfirmed codes.",
)
log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class GuestConfirmations:
    """Sends codes and exchanges them for guest tokens. It never looks up an account or an order.

    Args:
        is_available: whether the installation has an SMTP server.
    """

    confirmations: MongoConfirmations
    events: Events
    secrets: GuestSecrets
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    is_available: bool
    clock: Clock = utc_now

    async def request_code(
        self, email: str, language: str, event_id: str | None, client_address: str
    ) -> Confirmation:
        """Queue an email with a new code.

        Raises:
            InvalidError: a field is invalid, or the event is not on sale.
            NotFoundError: no such event.
            ConflictError: the installation sends no email, or the event's sales are stopped.
            TooManyRequestsError: the mailbox, the client or the installation has reached a limit.
        """
        if not self.is_available:
            message = "this installation sends no email: sign in to buy tickets"
            raise ConflictError(message, code="guest-checkout-unavailable")
        email = emails.email_address(email)
        language = emails.valid_language(language)
        if event_id is not None:
            await self._check_on_sale(event_id)
        mailbox = addresses.mailbox(email)
        keys: dict[Scope, str] = {
            "mailbox": self.secrets.digest("mailbox", mailbox),
            "sender": self.secrets.digest("sender", f"{mailbox} {client_address}"),
            "client": self.secrets.digest("client", client_address),
        }
        if network := domain.network_of(client_address):
            keys["network"] = self.secrets.digest("client", network)
        await self._check_installation_limit()
        confirmation = await self.transaction(lambda: self._create(email, language, keys))
        await self.confirmations.add_unconfirmed(_request_hour(confirmation), 1)
        REQUESTED_CODES.inc()
        return confirmation

    async def _check_installation_limit(self) -> None:
        # The count is approximate. In the transaction, it would make all requests conflict.
        now = self.clock()
        hour = domain.hour_of(now)
        if await self.confirmations.unconfirmed_count(hour) >= domain.MAX_UNCONFIRMED_CODES:
            CAPPED_CODES.inc()
            log.warning("guest code rejected: too many unconfirmed codes in this hour")
            raise domain.too_many_codes(hour + domain.HOUR - now)

    async def _check_on_sale(self, event_id: str) -> None:
        event = await self.events.get(event_id)
        if event is None or not is_visible(event_id, event, None, self.restrictions.active):
            raise NotFoundError("eventId: no such event")
        check_sales_allowed(event_id, event, self.restrictions.active)
        if not event.is_on_sale_at(self.clock()):
            raise InvalidError("eventId: the event is not on sale", field="eventId")

    async def _create(self, email: str, language: str, keys: Mapping[Scope, str]) -> Confirmation:
        now = self.clock()
        since = now - domain.DAY
        sent = {scope: await self.confirmations.sent_since(keys[scope], since) for scope in keys}
        domain.check_send_limits(sent, now)
        for scope, key in keys.items():
            await self.confirmations.set_sent(key, [now, *sent[scope]])
        confirmation = Confirmation(
            id=f"confirmation_{uuid.uuid4()}",
            email=email,
            language=language,
            expires_at=now + domain.CODE_LIFETIME,
            attempts_left=domain.allowed_attempts(sent["mailbox"]),
        )
        await self.confirmations.insert(confirmation)
        message = GuestCodeRequested(confirmation_id=confirmation.id)
        await self.outbox.append(message, key=confirmation.id, version=1)
        return confirmation

    async def confirm(self, confirmation_id: str, code: str) -> tuple[str, ConfirmedAddress]:
        """Exchange a code for a guest token. A retry within a minute succeeds too.

        Raises:
            InvalidError: the code is wrong (``wrong-code``), or it has expired, was used or has
                no attempts left (``code-expired``).
        """
        now = self.clock()
        # The attempt is counted before the comparison, so concurrent guesses cannot exceed it.
        confirmation = await self.confirmations.take_attempt(confirmation_id, now)
        if confirmation is None:
            raise _expired_error()
        if not hmac.compare_digest(code.encode(), self.secrets.code(confirmation_id).encode()):
            WRONG_CODES.inc()
            if not confirmation.attempts_left:
                raise _expired_error()
            raise InvalidError("code: is wrong", code="wrong-code", field="code")
        retry_until = now + domain.RETRY_WINDOW
        if await self.confirmations.mark_used(confirmation_id, now, retry_until):
            await self.confirmations.add_unconfirmed(_request_hour(confirmation), -1)
        expires_at = (confirmation.used_at or now) + domain.TOKEN_LIFETIME
        address = ConfirmedAddress(confirmation.email, confirmation.language, expires_at)
        return self.secrets.guest_token(address), address

    async def code_email(self, confirmation_id: str) -> CodeEmail | None:
        """Return the content of the email with a code, or None if the code is no longer valid."""
        confirmation = await self.confirmations.get(confirmation_id)
        if confirmation is None or confirmation.used_at or confirmation.expires_at <= self.clock():
            return None
        code = self.secrets.code(confirmation_id)
        return CodeEmail(email=confirmation.email, language=confirmation.language, code=code)


def _request_hour(unused: Confirmation) -> datetime:
    return domain.hour_of(unused.expires_at - domain.CODE_LIFETIME)


def _expired_error() -> InvalidError:
    message = "code: is no longer valid: request a new code"
    return InvalidError(message, code="code-expired", field="code")
