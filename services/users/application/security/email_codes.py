"""Emailed step-up codes, so that a password alone does not control an organization (ADR 92)."""

import hmac
from dataclasses import dataclass
from datetime import timedelta
from typing import Final

from services.contracts.branding import first_language
from services.contracts.errors import InvalidError
from services.contracts.messages import NoticeCreated
from services.contracts.moderation import NoticeEmail
from services.contracts.roles import ORGANIZATION
from services.contracts.security import OBJECTION_GRACE
from services.kit.runtime import security_log
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.users.application.mail_recipients import Contacts
from services.users.application.moderation.digests import Digests
from services.users.application.ports import Accounts, Teams
from services.users.application.security.models import RECOVERY_CODES, UNDO_PERIOD
from services.users.application.security.notices import TEXTS
from services.users.application.throttle import Counters
from services.users.domain import User

# The ID of the email is `step-up:<user ID>:<period>:<number of codes used in the period>`.
CODE_PREFIX: Final = "step-up"
# An account has one unused code per period. The code is also valid in the next period.
PERIOD: Final = timedelta(minutes=5)
# A sign-in resets the throttle, so only the code's 48 bits stop an attacker who has the password.
CODE_LENGTH: Final = 12
FIELD: Final = "emailCode"


@dataclass(frozen=True, kw_only=True)
class EmailCodes:
    """Decides which accounts need a code, and sends and redeems the codes."""

    is_enabled: bool
    accounts: Accounts
    teams: Teams
    contacts: Contacts
    counters: Counters
    digests: Digests
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def is_required(self, user: User) -> bool:
        """Return whether the user works for an organization and has no established second factor.

        A first factor needs only the password, so it counts once its owner can no longer undo it.

        Raises:
            UnavailableError: Keycloak is unreachable.
        """
        if not self.is_enabled:
            return False
        if user.role != ORGANIZATION and not await self.teams.memberships(user.id):
            return False
        account = await self.accounts.find_by_user_id(user.id)
        if account is None:
            return True
        if not account.is_verified:
            return False  # The address may be mistyped, and correcting it needs step-up.
        cutoff = self.clock() - UNDO_PERIOD - OBJECTION_GRACE
        return not any(
            factor.type != RECOVERY_CODES and factor.created_at <= cutoff
            for factor in await self.accounts.second_factors(account.subject)
        )

    async def check(self, user_id: str, code: str) -> str:
        """Return the ID of a valid code for `redeem`. If `code` is empty, email the current one.

        Raises:
            InvalidError: the code is missing, wrong, used or expired.
        """
        period = int(self.clock().timestamp() // PERIOD.total_seconds())
        current_id = await self._unused_id(user_id, period)
        if not code:
            await self._send(user_id, current_id)
            raise _code_error("enter the code that was sent to your email address")
        typed = "".join(code.split()).lower().encode()
        for code_id in (current_id, await self._unused_id(user_id, period - 1)):
            if hmac.compare_digest(typed, self._code(code_id).encode()):
                return code_id
        security_log.event("email code rejected", account_id=user_id)
        raise _code_error("is wrong or has expired")

    async def redeem(self, code_id: str) -> None:
        """Invalidate a code. Raise `InvalidError` if a concurrent request has redeemed it."""
        key, _, used = code_id.rpartition(":")
        count, _ = await self.counters.increment(key, 2 * PERIOD)
        if count != int(used) + 1:
            raise _code_error("has been used")

    async def compose(self, code_id: str, user_id: str) -> NoticeEmail:
        """Return the email with a code.

        Raises:
            NotFoundError: the user no longer exists.
            UnavailableError: Keycloak is unreachable.
        """
        contact = await self.contacts.get(user_id)
        language = first_language(contact.language)
        code = self._code(code_id).upper()
        grouped = " ".join(code[start : start + 4] for start in range(0, CODE_LENGTH, 4))
        return NoticeEmail(
            email=contact.email,
            language=language,
            subject=TEXTS.translate(language, "emailCode.subject"),
            paragraphs=[
                TEXTS.translate(language, "emailCode.body"),
                grouped,
                TEXTS.translate(language, "advice.review"),
            ],
            link_path="/settings/security",
            link_label=TEXTS.translate(language, "link.review"),
        )

    async def _unused_id(self, user_id: str, period: int) -> str:
        key = f"{CODE_PREFIX}:{user_id}:{period}"
        used, _ = await self.counters.count(key)
        return f"{key}:{used}"

    async def _send(self, user_id: str, code_id: str) -> None:
        """Send each code once. A quota would let an attacker keep the owner from getting a code."""
        requests, _ = await self.counters.increment(code_id, PERIOD)
        if requests == 1:
            created = NoticeCreated(notice_id=code_id, user_id=user_id)
            await self.transaction(lambda: self.outbox.append(created, key=code_id, version=1))

    def _code(self, code_id: str) -> str:
        return self.digests.step_up_code(code_id)[:CODE_LENGTH]


def _code_error(reason: str) -> InvalidError:
    return InvalidError(f"{FIELD}: {reason}", code="email-code-required", field=FIELD)
