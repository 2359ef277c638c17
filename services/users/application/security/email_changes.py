"""Changes an account's email address after a confirmation at the new one (ADR 99)."""

import hmac
import uuid
from dataclasses import dataclass
from datetime import timedelta
from typing import Final

from msgspec.structs import replace

from services.contracts.branding import first_language
from services.contracts.errors import ConflictError, InvalidError, NotFoundError
from services.contracts.messages import NoticeCreated
from services.contracts.moderation import NoticeEmail
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Intents, Outbox, Transaction
from services.users import domain
from services.users.application.models import EMAIL, AccountRecord
from services.users.application.moderation.digests import Digests
from services.users.application.ports import (
    Accounts,
    EmailChangeStore,
    ModerationData,
    NameReservations,
    Users,
)
from services.users.application.profiles import check_session
from services.users.application.security.email_updates import EMAIL_CHANGES, EmailUpdates
from services.users.application.security.models import UNDO_PERIOD, EmailChange
from services.users.application.security.notices import TEXTS
from services.users.application.throttle import EMAIL_CHANGE, Throttle

# The ID of a confirmation email is `email-change:<change ID>`.
CONFIRMATION_PREFIX: Final = "email-change"
LINK_LIFETIME: Final = timedelta(days=1)
# The extra day lets a late objection pass through the broker during an outage.
RETENTION: Final = UNDO_PERIOD + timedelta(days=1)
# Each change reserves an address and adds a copy to every security notice.
MAX_RECENT_CHANGES: Final = 5


@dataclass(frozen=True, kw_only=True)
class EmailChanges:
    """Takes requests and confirmations. `EmailUpdates` applies and undoes the changes."""

    store: EmailChangeStore
    reservations: NameReservations
    users: Users
    accounts: Accounts
    updates: EmailUpdates
    moderation: ModerationData
    throttle: Throttle
    digests: Digests
    outbox: Outbox
    intents: Intents
    transaction: Transaction
    clock: Clock = utc_now

    async def request(self, caller: Identity, user_id: str, email: str, ip_address: str) -> None:
        """Email a confirmation link to a new address. It replaces the account's earlier link.

        The response does not depend on whether the address is taken.

        Raises:
            ForbiddenError: the account is not the caller's, or the caller has not stepped up.
            InvalidError: the address is malformed, or is the current one.
            NotFoundError: the user does not exist.
            ConflictError: the address has changed too often (code ``too-many-email-changes``).
            TooManyRequestsError: an email rate limit was reached.
        """
        caller.check_self(user_id)
        email = domain.email_address(email).lower()
        if email == (await self._user(user_id)).account.email.lower():
            raise InvalidError("email: is already your address", field="email")
        caller.check_step_up()
        # Count by account as well, so that one account cannot send emails to many strangers.
        await self.throttle.consume_mail_quota(EMAIL_CHANGE, user_id, ip_address)
        await self.throttle.consume_mail_quota(EMAIL_CHANGE, email)
        async with self.intents.hold(EMAIL, user_id):
            await self.transaction(lambda: self._store_request(user_id, email))
        EMAIL_CHANGES.labels("requested").inc()

    async def _store_request(self, user_id: str, email: str) -> None:
        changes = await self.store.of_user(user_id)
        if sum(change.confirmed_at is not None for change in changes) >= MAX_RECENT_CHANGES:
            message = f"at most {MAX_RECENT_CHANGES} changes of address in {RETENTION.days} days"
            raise ConflictError(message, code="too-many-email-changes")
        for pending in changes:
            if pending.confirmed_at is None:
                await self.store.remove(pending.id)
        change = EmailChange(
            id=uuid.uuid4().hex,
            user_id=user_id,
            number=changes[-1].number + 1 if changes else 1,
            new_email=email,
            expires_at=self.clock() + LINK_LIFETIME,
        )
        await self.store.save(change)
        email_id = f"{CONFIRMATION_PREFIX}:{change.id}"
        created = NoticeCreated(notice_id=email_id, user_id=user_id)
        await self.outbox.append(created, key=email_id, version=1)

    async def compose_confirmation(self, change_id: str) -> NoticeEmail:
        """Return the email to the new address. It has no user's text, as it may reach a stranger.

        Raises:
            NotFoundError: the request was confirmed or replaced, or has expired.
        """
        change = await self.store.get(change_id)
        if change is None or change.confirmed_at is not None:
            raise _no_request()
        language = first_language((await self._user(change.user_id)).account.language)
        return NoticeEmail(
            email=change.new_email,
            language=language,
            subject=TEXTS.translate(language, "emailChange.subject"),
            paragraphs=[TEXTS.translate(language, "emailChange.body")],
            link_path=f"/email-change/{change.id}#{self.digests.email_change_token(change.id)}",
            link_label=TEXTS.translate(language, "emailChange.link"),
        )

    async def confirm(self, caller: Identity, user_id: str, token: str) -> str:
        """Change the address, end all sessions of the account, and return the new address.

        The link works only for the account that requested it. Otherwise a stranger's click would
        give an attacker that verified address, with its guest orders and invitations.

        Raises:
            ForbiddenError: the account is not the caller's.
            NotFoundError: the account has no pending request with this token.
            ConflictError: the address is taken (code ``email-taken``).
            UnauthenticatedError: the caller's session has ended.
            UnavailableError: Keycloak is unreachable. A background job may complete the change.
        """
        caller.check_self(user_id)
        async with self.intents.hold(EMAIL, user_id):
            await self.updates.finish(user_id)
            change = await self._pending(user_id, token)
            await check_session(self.accounts, caller)
            account = await self.accounts.find_by_subject(caller.subject)
            if account is None:
                raise _no_request()
            names = [domain.sign_in_name(change.new_email)]
            if await self.reservations.is_reserved(names, except_for=user_id):
                raise _taken()
            await self.transaction(lambda: self._store_confirmation(change, account))
            await self.updates.finish(user_id)
            if await self.store.get(change.id) is None:
                raise _taken()
        return change.new_email

    async def _pending(self, user_id: str, token: str) -> EmailChange:
        for change in await self.store.of_user(user_id):
            expected = self.digests.email_change_token(change.id).encode()
            if change.confirmed_at is None and hmac.compare_digest(token.encode(), expected):
                return change
        raise _no_request()

    async def _store_confirmation(self, change: EmailChange, account: AccountRecord) -> None:
        user = await self._user(change.user_id)
        case_ids = await self.moderation.prepare_address_change(
            user, change.new_email, is_verified=account.is_verified
        )
        now = self.clock()
        change = replace(
            change, confirmed_at=now, expires_at=now + RETENTION, case_ids=tuple(case_ids)
        )
        if account.is_verified:
            names = tuple(map(domain.sign_in_name, (account.email, account.username)))
            change = replace(change, old_email=account.email, reserved_names=names)
        await self.store.save(change)
        await self.intents.open(EMAIL, change.user_id)

    async def _user(self, user_id: str) -> domain.User:
        user = await self.users.get(user_id)
        if user is None:
            raise NotFoundError("no such user")
        return user


def _no_request() -> NotFoundError:
    return NotFoundError("no such change of address", code="email-change-not-found")


def _taken() -> ConflictError:
    return ConflictError("the address is taken or not allowed", code="email-taken")
