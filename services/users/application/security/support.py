"""Lets support agents and administrators help a locked-out user (ADR 95)."""

import uuid
from dataclasses import dataclass
from datetime import timedelta
from typing import Final

from services.contracts.errors import ConflictError, ForbiddenError, NotFoundError
from services.contracts.messages import ActionAudited, SecurityNoticeRequested
from services.contracts.roles import STAFF
from services.contracts.security import NoticeKind
from services.kit import audit, security_notices
from services.kit.identity.verifier import Identity
from services.kit.runtime import security_log
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Restrictions, Transaction
from services.users.application.models import AccountRecord
from services.users.application.ports import Accounts, FactorResets, Teams, Users
from services.users.application.security.models import FactorReset, SecondFactor
from services.users.application.security.notices import SecurityNotices

# Long enough for a request on Friday evening to be noticed on Monday.
WAITING_PERIOD: Final = timedelta(hours=72)

RESETS = Counter(
    "eventonight_second_factor_resets_total",
    "Resets of second factors by support: requested, cancelled, completed, dropped.",
    ["outcome"],
)


@dataclass(frozen=True)
class AccountAccess:
    """An account's second factors, and its reset if one was requested and is not due yet."""

    factors: list[SecondFactor]
    reset: FactorReset | None
    has_objection: bool


@dataclass(frozen=True, kw_only=True)
class Support:
    """Ends a user's sessions, and removes the second factors after a waiting period.

    The methods for routes raise `NotFoundError` for an unknown user, `ForbiddenError` for an
    account that the caller may not help, and `UnavailableError` if Keycloak is unreachable.
    """

    users: Users
    accounts: Accounts
    teams: Teams
    resets: FactorResets
    notices: SecurityNotices
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def access(self, caller: Identity, user_id: str) -> AccountAccess:
        """Return what protects an account."""
        account = await self._account(caller.as_user(), user_id)
        factors = await self.accounts.second_factors(account.subject)
        reset = await self.resets.get(user_id)
        return AccountAccess(factors, reset, reset is not None and await self._is_opposed(reset))

    async def end_sessions(self, caller: Identity, user_id: str) -> None:
        """Sign a user out everywhere, and notify the user."""
        account = await self._account(caller.as_user(), user_id)

        async def work() -> None:
            await audit.record_admin_action(self.outbox, caller, "account.sign-out", user_id)
            await security_notices.request(self.outbox, NoticeKind.SESSIONS_ENDED, user_id)

        # The entry comes first, so that a crash cannot leave an unrecorded sign-out.
        await self.transaction(work)
        await self.accounts.revoke_sessions(account.subject)

    async def request_reset(self, caller: Identity, user_id: str) -> None:
        """Start the waiting period, and send the security notice. A repeat changes nothing.

        Raises:
            ForbiddenError: the caller has not stepped up.
            ConflictError: the account has no second factor.
        """
        account = await self._account(caller.as_user(), user_id)
        caller.check_step_up()
        if not await self.accounts.second_factors(account.subject):
            raise ConflictError("this account has no second factor", code="no-second-factor")
        reset = FactorReset(
            id=user_id,
            notice_id=uuid.uuid4().hex,
            requested_by=caller.as_user(),
            deadline=self.clock() + WAITING_PERIOD,
        )
        # The notice has no actor, because an objection would sign the support agent out.
        notice = SecurityNoticeRequested(
            kind=NoticeKind.SECOND_FACTOR_RESET_REQUESTED,
            account_id=user_id,
            objection_deadline=instant_text(reset.deadline),
        )

        async def work() -> bool:
            pending = await self.resets.get(user_id)
            if pending is not None and not await self._is_opposed(pending):
                return False
            await self.resets.put(reset)
            await self.notices.create(notice, reset.notice_id)
            await audit.record_admin_action(self.outbox, caller, "account.request-reset", user_id)
            return True

        if await self.transaction(work):
            RESETS.labels("requested").inc()

    async def cancel_reset(self, caller: Identity, user_id: str) -> None:
        """Cancel a pending reset. A repeat changes nothing, and an objection stays visible."""
        await self._account(caller.as_user(), user_id)

        async def work() -> bool:
            reset = await self.resets.get(user_id)
            if reset is None or await self._is_opposed(reset):
                return False
            await self.resets.remove(reset)
            await audit.record_admin_action(self.outbox, caller, "account.cancel-reset", user_id)
            return True

        if await self.transaction(work):
            RESETS.labels("cancelled").inc()

    async def run_resets(self) -> None:
        """Complete the resets whose waiting period has ended, until cancelled."""
        await self.resets.poller.run(self.complete_next)

    async def complete_next(self) -> bool:
        """Complete or drop one reset. Return ``False`` if none is due."""
        reset = await self.resets.claim(self.clock())
        if reset is None:
            return False
        account = await self._account_to_reset(reset)
        if account is not None:
            await self._remove_factors(reset, account.subject)

        async def work() -> None:
            await self.resets.remove(reset)
            if account is None:
                entry = ActionAudited(action="account.drop-reset", target_id=reset.id)
                await audit.record(self.outbox, entry)

        await self.transaction(work)
        outcome = "completed" if account else "dropped"
        RESETS.labels(outcome).inc()
        security_log.event(
            f"second factor reset {outcome}", account_id=reset.id, requested_by=reset.requested_by
        )
        return True

    async def _remove_factors(self, reset: FactorReset, subject: str) -> None:
        """Remove the factors that existed when the reset became due. Idempotent."""
        notice_id = f"{reset.notice_id}-completed"
        notice = SecurityNoticeRequested(kind=NoticeKind.SECOND_FACTOR_REMOVED, account_id=reset.id)

        async def announce() -> None:
            if not await self.notices.exists(notice_id):
                await self.notices.create(notice, notice_id)
                entry = ActionAudited(action="account.reset", target_id=reset.id)
                await audit.record(self.outbox, entry)

        # Notify and sign out first, because the retry after a crash can find the reset cancelled.
        await self.transaction(announce)
        await self.accounts.revoke_sessions(subject)
        for factor in await self.accounts.second_factors(subject):
            if factor.created_at <= reset.starts_at:
                await self.accounts.remove_credential(subject, factor.id)
        # Revoke again: a session created during the removal has the factor in its `amr` claim.
        await self.accounts.revoke_sessions(subject)

    async def _account_to_reset(self, reset: FactorReset) -> AccountRecord | None:
        """Return the account, unless a recipient has objected or the request is no longer allowed.

        Removing a dishonest agent's role therefore also stops the agent's pending resets.
        """
        agent = await self.accounts.find_by_user_id(reset.requested_by)
        if (
            await self._is_opposed(reset)
            or agent is None
            or agent.user_id in self.restrictions.active.suspended_users
            or not await self._is_staff(agent)
        ):
            return None
        try:
            return await self._account(reset.requested_by, reset.id)
        except (NotFoundError, ForbiddenError):
            return None

    async def _is_opposed(self, reset: FactorReset) -> bool:
        notice = await self.notices.store.get(reset.notice_id)
        return notice is None or notice.objected_at is not None

    async def _account(self, agent_id: str, user_id: str) -> AccountRecord:
        """Return an account that the agent may help."""
        # Keycloak's search has a query syntax, so it receives only the ID of an existing profile.
        user = await self.users.get(user_id)
        account = await self.accounts.find_by_user_id(user.id) if user else None
        if account is None:
            raise NotFoundError("no such user")
        if await self._with_teams(agent_id) & await self._with_teams(user_id):
            message = "a colleague must help you, your organization and the members of its team"
            raise ForbiddenError(message, code="own-case")
        if await self._is_staff(account):
            message = "the accounts of administrators and support agents cannot be changed here"
            raise ForbiddenError(message, code="staff-account")
        return account

    async def _with_teams(self, user_id: str) -> set[str]:
        memberships = await self.teams.memberships(user_id)
        return {user_id, *(member.organization_id for member in memberships)}

    async def _is_staff(self, account: AccountRecord) -> bool:
        return not STAFF.isdisjoint(await self.accounts.roles(account.subject))
