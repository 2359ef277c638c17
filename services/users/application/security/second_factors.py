"""Lists and removes an account's second factors. Keycloak's pages add them (ADR 93)."""

from dataclasses import dataclass
from datetime import datetime

from services.contracts.errors import NotFoundError
from services.contracts.security import NoticeKind
from services.kit import security_notices
from services.kit.identity.verifier import Identity
from services.kit.runtime import security_log
from services.kit.storage.ports import Intents, Outbox, Transaction
from services.users.application.ports import Accounts, ResetRequests
from services.users.application.security.models import RECOVERY_CODES, SecondFactor

LOCK = "second-factors"


@dataclass(frozen=True, kw_only=True)
class SecondFactors:
    """Manages the caller's authenticators, passkeys and recovery codes."""

    accounts: Accounts
    reset_requests: ResetRequests
    intents: Intents
    outbox: Outbox
    transaction: Transaction

    async def list(self, caller: Identity) -> list[SecondFactor]:
        """Return the caller's second factors, oldest first.

        Raises:
            ForbiddenError: the caller is a service account.
            UnavailableError: Keycloak is unreachable.
        """
        caller.as_user()
        factors = await self.accounts.second_factors(caller.subject)
        return sorted(factors, key=lambda factor: factor.created_at)

    async def remove(self, caller: Identity, factor_id: str) -> None:
        """Remove a second factor, and end the sessions that it may have opened.

        With the last authenticator or passkey, the recovery codes and the caller's own session go
        too, because that session's tokens would still claim a second factor.

        Raises:
            NotFoundError: the caller has no such second factor.
            ForbiddenError: the request has no step-up token.
            UnavailableError: Keycloak is unreachable.
        """
        user_id = caller.as_user()
        async with self.intents.hold(LOCK, user_id):
            factors = await self.accounts.second_factors(caller.subject)
            removed = [factor for factor in factors if factor.id == factor_id]
            if not removed:
                raise NotFoundError("no such second factor")
            caller.check_step_up()
            others = [factor for factor in factors if factor.id != factor_id]
            is_last = all(factor.type == RECOVERY_CODES for factor in others)
            # Notify and sign out first, so that a crash cannot cause a silent removal.
            await self.transaction(
                lambda: security_notices.request(
                    self.outbox, NoticeKind.SECOND_FACTOR_REMOVED, user_id
                )
            )
            await self.accounts.revoke_sessions(caller.subject, keep=caller.session)
            for factor in [*others, *removed] if is_last else removed:
                await self.accounts.remove_credential(caller.subject, factor.id)
            if is_last:
                await self.accounts.revoke_sessions(caller.subject)
        security_log.event("second factor removed", account_id=user_id, type=removed[0].type)

    async def take_back(self, user_id: str, objected_at: datetime) -> None:
        """Lock out an attacker who knew the password and set up the first factor. Idempotent."""
        account = await self.accounts.find_by_user_id(user_id)
        if account is None:
            return
        factors = await self.accounts.second_factors(account.subject)
        if all(factor.created_at > objected_at for factor in factors):
            return
        await self.accounts.remove_password(account.subject)
        await self.accounts.revoke_sessions(account.subject)
        # This bypasses the hourly quota of reset emails, which the attacker can use up.
        await self.reset_requests.add(account.email)
        # The factors go last, so that a retry repeats the steps above.
        for factor in await self.accounts.second_factors(account.subject):
            await self.accounts.remove_credential(account.subject, factor.id)
        security_log.event("two-factor authentication undone", account_id=user_id)
