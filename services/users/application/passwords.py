"""Password changes and resets, e-mail verification, and the language of those mails."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any

from services.contracts import texts
from services.contracts.errors import (
    InvalidError,
    NotFoundError,
    UnauthenticatedError,
    UnavailableError,
)
from services.kit import worker_pool
from services.kit.identity.verifier import Identity
from services.kit.runtime import logs
from services.kit.runtime.clock import utc_now
from services.kit.storage.ports import Intents
from services.users import domain
from services.users.application.ports import (
    PASSWORD,
    PASSWORD_RESET_SECONDS,
    Accounts,
    PasswordChange,
    ResetRequests,
    Users,
)
from services.users.application.throttle import (
    HOUR,
    RESET,
    VERIFICATION,
    Throttle,
    too_many_mails,
)
from services.users.domain import User

MAX_WAITING = 1_000
SENDERS = 4
POLL_SECONDS = 1.0
FOLLOW_SECONDS = 3.0

log = logs.get(__name__)


class PasswordUseCases:
    """The use cases, on ports; `verifies_new`: new accounts are sent a verification mail."""

    def __init__(
        self,
        *,
        users: Users,
        intents: Intents,
        accounts: Accounts,
        throttle: Throttle,
        reset_requests: ResetRequests,
        verifies_new: bool = True,
    ) -> None:
        self._users = users
        self._intents = intents
        self._accounts = accounts
        self._throttle = throttle
        self._verifies_new = verifies_new
        self._reset_requests = reset_requests

    @property
    def jobs(self) -> Mapping[str, Callable[[], Awaitable[None]]]:
        """What has to run in the background, by name."""
        return {"reset mails": self.send_resets, "resets": self.follow_resets}

    async def change(
        self, caller: Identity, user_id: str, passwords: Sequence[str], address: str, otp: str = ""
    ) -> None:
        """Change a password: current, new, new again; only the caller's session goes on.

        Who changes it at the same moment waits, and has a wrong current one then.

        Raises:
            InvalidError: the new ones differ, the current is wrong, or the policy refuses.
            TooManyRequestsError: the current one was wrong too often.
        """
        caller.check_self(user_id)
        current, new, confirmed = passwords
        wanted = domain.secret("newPassword", new)
        if wanted != domain.secret("confirmPassword", confirmed):
            raise InvalidError("confirmPassword: differs from newPassword", field="confirmPassword")
        async with self._intents.hold(PASSWORD, user_id):
            await self._check_current(await self._user(user_id), current, address, otp)
            before = await self._accounts.password_changed_at(caller.subject)
            await self._intents.open(PASSWORD, user_id, before=before)
            try:
                await self._accounts.set_password(caller.subject, wanted)
            except InvalidError as error:
                # The intent stays: it may stand for an earlier change, too.
                words = error.message.removeprefix("password: ")
                raise InvalidError(f"newPassword: {words}", field="newPassword") from error
            changed_at = await self._accounts.password_changed_at(caller.subject)
            change = PasswordChange(session=caller.session, at=changed_at)
            await self._users.keep_password_change(user_id, change)
            await self._accounts.end_sessions(caller.subject, but=caller.session)
            await self._intents.close(PASSWORD, user_id)

    async def recover(self, user_id: str, intent_data: Mapping[str, Any]) -> None:
        """End the sessions that are older than the password, if a change was cut off after it."""
        known = await self._accounts.by_user_id(user_id)
        if known is not None:
            changed_at = await self._accounts.password_changed_at(known.subject)
            if changed_at != intent_data["before"]:
                kept = await self._users.password_change(user_id)
                own = kept.session if kept and kept.at == changed_at else ""
                await self._accounts.end_sessions(known.subject, but=own, until=changed_at)

    async def _check_current(self, user: User, current: str, address: str, otp: str) -> None:
        domain.line("currentPassword", current, domain.MAX_NAME)
        try:
            async with self._throttle.attempt(user.id, address):
                code = domain.one_time_code(otp)
                tokens = await self._accounts.sign_in(user.account.username, current, code)
        except UnauthenticatedError as error:
            if error.field == "otp":
                raise InvalidError(error.message, code=error.code, field=error.field) from error
            raise InvalidError("currentPassword: is wrong", field="currentPassword") from error
        await self._accounts.sign_out(tokens.refresh)
        await self._throttle.signed_in(user.id, address)

    async def _user(self, user_id: str) -> User:
        user = await self._users.get(user_id)
        if user is None:
            raise NotFoundError("no such user")
        return user

    async def ask_verification(self, caller: Identity, user_id: str, address: str) -> None:
        """Send the mail that verifies an address again.

        Raises:
            TooManyRequestsError: too many were sent.
        """
        caller.check_self(user_id)
        target = domain.sign_in_name((await self._user(user_id)).account.email)
        if not await self._throttle.may_mail(VERIFICATION, target, address):
            raise too_many_mails(HOUR)
        await self._accounts.send_verification(caller.subject)

    async def verify_new(self, user_id: str) -> None:
        """Send the first verification mail, if new accounts get one and this one still stands.

        Where somebody registers very many, `Throttle.registered` has counted it as sent.
        """
        if not self._verifies_new:
            return
        known = await self._accounts.by_user_id(user_id)
        if known is None:
            return
        target = domain.sign_in_name(known.email)
        if not await self._throttle.may_mail(VERIFICATION, target):
            return
        try:
            await self._accounts.send_verification(known.subject)
        except UnavailableError as error:
            # An address that takes no mail must not hold up the queue: its owner can ask again.
            if await self._throttle.mail_failed(VERIFICATION, target):
                raise
            log.warning("a mail could not be sent", error=str(error))

    async def use_language(self, user_id: str) -> None:
        """Have Keycloak write to a user, and show its pages, in the language of the profile."""
        user = await self._users.get(user_id)
        if user is not None:
            await self._accounts.set_locale(user_id, user.account.language)

    async def forgot(self, email: str, address: str) -> None:
        """Have the mail sent that resets a password.

        Nothing tells whether the address is known, or had too many mails: Keycloak is asked later.

        Raises:
            TooManyRequestsError: too many were asked for from the caller's address.
            UnavailableError: too many wait to be sent.
        """
        target = domain.sign_in_name(texts.plain("email", email, domain.MAX_NAME))
        if await self._reset_requests.count() >= MAX_WAITING:
            raise UnavailableError("too many mails are waiting")
        if await self._throttle.may_mail(RESET, target, address):
            await self._reset_requests.add(target)

    async def send_resets(self) -> None:
        """Send what was asked for, until cancelled; one slow mail holds up no other."""
        await worker_pool.run(self.send_next_reset, size=SENDERS, poll_seconds=POLL_SECONDS)

    async def send_next_reset(self) -> bool:
        """Look after one request, and return whether that was done; without Keycloak it waits."""
        request = await self._reset_requests.claim()
        if request is None:
            return False
        try:
            subject = await self._accounts.subject_of(request.email)
        except UnavailableError as error:
            log.warning("a mail waits for Keycloak", error=str(error))
            return False
        if subject:
            await self._send_reset(subject)
        await self._reset_requests.remove(request.id)
        return True

    async def _send_reset(self, subject: str) -> None:
        # A mail may go out though Keycloak's answer does not come: so this is first, and no retry.
        await self._users.expect_reset(subject, int(utc_now().timestamp()), PASSWORD_RESET_SECONDS)
        try:
            await self._accounts.send_password_reset(subject)
        except UnavailableError as error:
            log.warning("a mail could not be sent", error=str(error))

    async def follow_resets(self) -> None:
        """End the older sessions of whoever used such a mail, until cancelled.

        Keycloak's page does so only for those who tick a box.
        """
        while True:
            await self.follow_resets_once()
            await asyncio.sleep(FOLLOW_SECONDS)

    async def follow_resets_once(self) -> None:
        """Look once at whoever was sent such a mail and has not used it."""
        for subject, since in (await self._users.expected_resets()).items():
            try:
                changed_at = await self._accounts.password_changed_at(subject)
                if changed_at >= since:
                    await self._accounts.end_sessions(subject, until=changed_at)
                    await self._users.forget_reset(subject)
            except UnavailableError as error:
                log.info("it is not known whether a password was reset", error=str(error))
