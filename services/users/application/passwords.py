"""Password changes, password resets, email verification and the language of Keycloak's emails."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any

from services.contracts import texts
from services.contracts.errors import (
    InvalidError,
    NotFoundError,
    TooManyRequestsError,
    UnavailableError,
)
from services.kit.identity.verifier import Identity
from services.kit.runtime import logs
from services.kit.runtime.clock import utc_now
from services.kit.runtime.poller import Poller
from services.kit.storage.ports import Intents
from services.users import domain
from services.users.application.models import (
    EMAIL,
    PASSWORD,
    PASSWORD_RESET_SECONDS,
    PasswordChange,
)
from services.users.application.ports import Accounts, ResetRequests, Users
from services.users.application.security.step_up import StepUp
from services.users.application.throttle import (
    RESET,
    VERIFICATION,
    Throttle,
)
from services.users.domain import User

MAX_WAITING = 1_000
SENDERS = 4
RESET_POLL_SECONDS = 3.0

log = logs.get(__name__)


class PasswordUseCases:
    """Changes and resets passwords, and sends verification emails through Keycloak."""

    def __init__(
        self,
        *,
        users: Users,
        intents: Intents,
        accounts: Accounts,
        throttle: Throttle,
        step_up: StepUp,
        reset_requests: ResetRequests,
        verify_new_accounts: bool = True,
    ) -> None:
        self._users = users
        self._intents = intents
        self._accounts = accounts
        self._throttle = throttle
        self._step_up = step_up
        self._verify_new_accounts = verify_new_accounts
        self._reset_requests = reset_requests
        self._pending_reset_poller = Poller()

    @property
    def jobs(self) -> Mapping[str, Callable[[], Awaitable[None]]]:
        """The background jobs for password resets, by name."""
        return {"reset mails": self.send_resets, "resets": self.poll_resets}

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
            ForbiddenError: the account is not the caller's, or has a required action in Keycloak.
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
        async with self._intents.hold(PASSWORD, user_id):
            await self._step_up.confirm(caller, current, otp, ip_address, field="currentPassword")
            before = await self._accounts.password_changed_at(caller.subject)
            await self._intents.open(PASSWORD, user_id, before=before)
            try:
                await self._accounts.set_password(caller.subject, new_password)
            except InvalidError as error:
                # Retain the recovery record: an earlier, interrupted password change may need it.
                reason = error.message.removeprefix("password: ")
                raise InvalidError(f"newPassword: {reason}", field="newPassword") from error
            changed_at = await self._accounts.password_changed_at(caller.subject)
            change = PasswordChange(session=caller.session, at=changed_at)
            await self._users.record_password_change(user_id, change)
            await self._accounts.revoke_sessions(caller.subject, keep=caller.session)
            await self._intents.close(PASSWORD, user_id)

    async def recover(self, user_id: str, intent_data: Mapping[str, Any]) -> None:
        """Finish an interrupted password change by revoking sessions older than the password."""
        record = await self._accounts.find_by_user_id(user_id)
        if record is not None:
            changed_at = await self._accounts.password_changed_at(record.subject)
            if changed_at != intent_data["before"]:
                last_change = await self._users.password_change(user_id)
                own_session = (
                    last_change.session if last_change and last_change.at == changed_at else ""
                )
                await self._accounts.revoke_sessions(
                    record.subject, keep=own_session, until=changed_at
                )

    async def _user(self, user_id: str) -> User:
        user = await self._users.get(user_id)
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
        await self._throttle.consume_mail_quota(VERIFICATION, recipient, ip_address)
        await self._accounts.send_verification(caller.subject)

    async def send_initial_verification(self, user_id: str) -> None:
        """Send a new account's verification email, if enabled and the account still exists.

        Registration has checked the recipient's quota. Only concurrent requests can use it up.
        """
        if not self._verify_new_accounts:
            return
        record = await self._accounts.find_by_user_id(user_id)
        if record is None:
            return
        recipient = domain.sign_in_name(record.email)
        try:
            await self._throttle.consume_mail_quota(VERIFICATION, recipient)
        except TooManyRequestsError:
            log.info("verification email skipped: recipient's quota used up", user_id=user_id)
            return
        try:
            await self._accounts.send_verification(record.subject)
        except UnavailableError as error:
            # Limit retries, so that an undeliverable address cannot block the message queue.
            if await self._throttle.restore_mail_quota(VERIFICATION, recipient):
                raise
            log.warning("verification email failed", error=str(error))

    async def sync_locale(self, user_id: str) -> None:
        """Set the user's Keycloak locale, used for emails and pages, to the profile's language."""
        user = await self._users.get(user_id)
        if user is not None:
            # The update resends the email address, so it could revert a concurrent change.
            async with self._intents.hold(EMAIL, user_id):
                await self._accounts.set_locale(user_id, user.account.language)

    async def request_reset(self, email: str, ip_address: str) -> None:
        """Queue a password reset email.

        The account is looked up later, so the response does not reveal whether it exists.

        Raises:
            InvalidError: the email address is blank, too long or contains invalid characters.
            TooManyRequestsError: the recipient or the caller's IP address has reached its limit.
            UnavailableError: the queue is full.
        """
        recipient = domain.sign_in_name(texts.plain("email", email, domain.MAX_NAME))
        if await self._reset_requests.count() >= MAX_WAITING:
            raise UnavailableError("too many mails are waiting")
        await self._throttle.consume_mail_quota(RESET, recipient, ip_address)
        await self._reset_requests.add(recipient)

    async def send_resets(self) -> None:
        """Send queued password reset emails with several concurrent workers, until cancelled."""
        await self._reset_requests.poller.run(self.send_next_reset, workers=SENDERS)

    async def send_next_reset(self) -> bool:
        """Process one queued reset request. Return False if none is due or Keycloak is down."""
        request = await self._reset_requests.claim()
        if request is None:
            return False
        try:
            subject = await self._accounts.find_subject_by_email(request.email)
        except UnavailableError as error:
            log.warning("keycloak unavailable, will retry reset email", error=str(error))
            return False
        if subject:
            await self._send_reset(subject)
        await self._reset_requests.remove(request.id)
        return True

    async def _send_reset(self, subject: str) -> None:
        # Keycloak may send the email even if the call fails, so record it first and never retry.
        await self._users.add_pending_reset(
            subject, int(utc_now().timestamp()), PASSWORD_RESET_SECONDS
        )
        self._pending_reset_poller.wake()
        try:
            await self._accounts.send_password_reset(subject)
        except UnavailableError as error:
            log.warning("password reset email failed", error=str(error))

    async def poll_resets(self) -> None:
        """Poll for completed password resets and revoke the older sessions, until cancelled.

        Keycloak's reset page revokes other sessions only if the user ticks a box.
        """

        async def work() -> bool:
            if has_pending := await self.poll_resets_once():
                await asyncio.sleep(RESET_POLL_SECONDS)
            return has_pending

        await self._pending_reset_poller.run(work)

    async def poll_resets_once(self) -> bool:
        """Check the pending password resets, and revoke old sessions if the password changed.

        Returns:
            False if no reset was pending.
        """
        pending_resets = await self._users.pending_resets()
        for subject, since in pending_resets.items():
            try:
                changed_at = await self._accounts.password_changed_at(subject)
                if changed_at >= since:
                    await self._accounts.revoke_sessions(subject, until=changed_at)
                    await self._users.remove_pending_reset(subject)
            except UnavailableError as error:
                log.info("password reset check failed, will retry", error=str(error))
        return bool(pending_resets)
