"""Password changes, password resets, email verification and the language of Keycloak's emails."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from services.contracts import texts
from services.contracts.errors import (
    InvalidError,
    NotFoundError,
    TooManyRequestsError,
    UnavailableError,
)
from services.contracts.security import NoticeKind
from services.kit import security_notices
from services.kit.identity.verifier import Identity
from services.kit.runtime import logs, security_log
from services.kit.storage.ports import Intents, Outbox, Transaction
from services.users import domain
from services.users.application.models import EMAIL, PASSWORD, PasswordChange
from services.users.application.ports import Accounts, ResetRequests, Users
from services.users.application.security.models import PASSKEY_REQUIRED
from services.users.application.security.step_up import StepUp
from services.users.application.throttle import (
    RESET,
    VERIFICATION,
    Throttle,
)
from services.users.domain import User

MAX_WAITING = 1_000
SENDERS = 4

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class PasswordUseCases:
    """Changes and resets passwords, and sends verification emails through Keycloak."""

    users: Users
    intents: Intents
    accounts: Accounts
    throttle: Throttle
    step_up: StepUp
    reset_requests: ResetRequests
    outbox: Outbox
    transaction: Transaction
    verify_new_accounts: bool = True

    async def change(
        self,
        caller: Identity,
        user_id: str,
        passwords: Sequence[str],
        ip_address: str,
        otp: str = "",
    ) -> None:
        """Change the caller's password and revoke the account's other login sessions.

        `passwords` holds the current password, the new password and its confirmation. Concurrent
        changes are serialized, so the second fails the check of the current password.

        Raises:
            ForbiddenError: the account is not the caller's, has a required action in Keycloak, or
                has only a passkey as its second factor and the request has no step-up token.
            NotFoundError: the user does not exist.
            InvalidError: the confirmation differs, the current password is wrong, the one-time code
                (`otp`) is missing or wrong, or the new password violates the policy.
            TooManyRequestsError: too many password checks have failed or are queued.
            UnavailableError: Keycloak is unreachable, or a concurrent change takes too long.
        """
        caller.check_self(user_id)
        current, new, confirmed = passwords
        new_password = domain.new_password("newPassword", new)
        if new_password != domain.new_password("confirmPassword", confirmed):
            raise InvalidError("confirmPassword: differs from newPassword", field="confirmPassword")
        async with self.intents.hold(PASSWORD, user_id):
            await self._check_current(caller, current, otp, ip_address)
            before = await self.accounts.password_changed_at(caller.subject)
            await self.intents.open(PASSWORD, user_id, before=before)
            try:
                await self.accounts.set_password(caller.subject, new_password)
            except InvalidError as error:
                # Retain the recovery record: an earlier, interrupted password change may need it.
                reason = error.message.removeprefix("password: ")
                raise InvalidError(f"newPassword: {reason}", field="newPassword") from error
            changed_at = await self.accounts.password_changed_at(caller.subject)
            change = PasswordChange(session=caller.session, at=changed_at)
            await self.users.record_password_change(user_id, change)
            await self.accounts.revoke_sessions(caller.subject, keep=caller.session)
            await self.transaction(lambda: self._finish(user_id))
        security_log.event("credential changed", account_id=user_id, type="password")

    async def _check_current(
        self, caller: Identity, password: str, otp: str, ip_address: str
    ) -> None:
        """Check the current credentials. A step-up token stands in for a passkey."""
        try:
            await self.step_up.confirm(
                caller,
                password,
                otp,
                ip_address,
                field="currentPassword",
                skips_passkey=caller.has_stepped_up,
            )
        except InvalidError as error:
            if error.code == PASSKEY_REQUIRED:
                caller.check_step_up()
            raise

    async def _finish(self, user_id: str) -> None:
        await self._notify(user_id)
        await self.intents.close(PASSWORD, user_id)

    async def _notify(self, user_id: str) -> None:
        await security_notices.request(self.outbox, NoticeKind.PASSWORD_CHANGED, user_id)

    async def recover(self, user_id: str, intent_data: Mapping[str, Any]) -> None:
        """Finish an interrupted password change by revoking sessions older than the password."""
        record = await self.accounts.find_by_user_id(user_id)
        if record is not None:
            changed_at = await self.accounts.password_changed_at(record.subject)
            if changed_at != intent_data["before"]:
                last_change = await self.users.password_change(user_id)
                own_session = (
                    last_change.session if last_change and last_change.at == changed_at else ""
                )
                await self.accounts.revoke_sessions(
                    record.subject, keep=own_session, until=changed_at
                )
                await self.transaction(lambda: self._notify(user_id))

    async def _user(self, user_id: str) -> User:
        user = await self.users.get(user_id)
        if user is None:
            raise NotFoundError("no such user")
        return user

    async def resend_verification(self, caller: Identity, user_id: str, ip_address: str) -> None:
        """Resend the verification email to the caller.

        Raises:
            TooManyRequestsError: an email rate limit was reached.
            ForbiddenError: the account is not the caller's.
            NotFoundError: the user does not exist.
            UnavailableError: Keycloak could not send the email.
        """
        caller.check_self(user_id)
        recipient = domain.sign_in_name((await self._user(user_id)).account.email)
        await self.throttle.consume_mail_quota(VERIFICATION, recipient, ip_address)
        await self.accounts.send_verification(caller.subject)

    async def send_initial_verification(self, user_id: str) -> None:
        """Send a new account's verification email, if enabled and the account still needs it.

        Registration has checked the recipient's quota. Only concurrent requests can use it up.
        """
        if not self.verify_new_accounts:
            return
        record = await self.accounts.find_by_user_id(user_id)
        if record is None or record.is_verified:
            return
        recipient = domain.sign_in_name(record.email)
        try:
            await self.throttle.consume_first_mail_quota(user_id, recipient)
        except TooManyRequestsError:
            log.info("verification email skipped: recipient's quota used up", user_id=user_id)
            return
        try:
            await self.accounts.send_verification(record.subject)
        except UnavailableError as error:
            # Limit retries, so that an undeliverable address cannot block the message queue.
            if await self.throttle.record_failed_mail(VERIFICATION, recipient):
                raise
            log.warning("verification email failed", error=str(error))

    async def sync_locale(self, user_id: str) -> None:
        """Set the user's Keycloak locale, used for emails and pages, to the profile's language."""
        user = await self.users.get(user_id)
        if user is not None:
            # The update resends the email address, so it could revert a concurrent change.
            async with self.intents.hold(EMAIL, user_id):
                await self.accounts.set_locale(user_id, user.account.language)

    async def request_reset(self, email: str, ip_address: str) -> None:
        """Queue a password reset email.

        The account is looked up later, so the response does not reveal whether it exists.

        Raises:
            InvalidError: the email address is blank, too long or contains invalid characters.
            TooManyRequestsError: the recipient or the caller's IP address has reached its limit.
            UnavailableError: the queue is full.
        """
        recipient = domain.sign_in_name(texts.plain("email", email, domain.MAX_NAME))
        if await self.reset_requests.count() >= MAX_WAITING:
            raise UnavailableError("too many mails are waiting")
        await self.throttle.consume_mail_quota(RESET, recipient, ip_address)
        await self.reset_requests.add(recipient)

    async def send_resets(self) -> None:
        """Send queued password reset emails with several concurrent workers, until cancelled."""
        await self.reset_requests.poller.run(self.send_next_reset, workers=SENDERS)

    async def send_next_reset(self) -> bool:
        """Process one queued reset request. Return False if none is due or Keycloak is down."""
        request = await self.reset_requests.claim()
        if request is None:
            return False
        try:
            subject = await self.accounts.find_subject_by_email(request.email)
        except UnavailableError as error:
            log.warning("keycloak unavailable, will retry reset email", error=str(error))
            return False
        if subject:
            await self._send_reset(subject)
        await self.reset_requests.remove(request.id)
        return True

    async def _send_reset(self, subject: str) -> None:
        # Keycloak may send the email even if the call fails, so never retry.
        try:
            await self.accounts.send_password_reset(subject)
        except UnavailableError as error:
            log.warning("password reset email failed", error=str(error))
