"""Lets an organization require a second factor of its team, and see who has one (ADR 74)."""

import asyncio
import itertools
from dataclasses import dataclass

from services.contracts.errors import ForbiddenError
from services.contracts.security import NoticeKind
from services.kit import security_notices
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Outbox, Transaction
from services.users.application.ports import Accounts, Teams
from services.users.application.security.models import RECOVERY_CODES
from services.users.application.teams import audit_team_change, check_manages_team

MAX_CONCURRENT_LOOKUPS = 5


@dataclass(frozen=True)
class PolicyStatus:
    """Whether a team needs a second factor, and the user IDs of the members who have one."""

    required: bool
    enrolled_ids: list[str]


@dataclass(frozen=True, kw_only=True)
class TeamPolicy:
    """Reads and sets the policy. `act_for` enforces it in every service."""

    teams: Teams
    accounts: Accounts
    outbox: Outbox
    transaction: Transaction

    async def get(self, caller: Identity, organization_id: str) -> PolicyStatus:
        """Return the policy, and the members who have a second factor.

        Raises:
            ForbiddenError: the caller does not manage this team.
            UnavailableError: Keycloak is unreachable.
        """
        check_manages_team(caller, organization_id)
        user_ids = [member.user_id for member in await self.teams.members(organization_id)]
        enrolled_ids: list[str] = []
        for start in range(0, len(user_ids), MAX_CONCURRENT_LOOKUPS):
            batch = user_ids[start : start + MAX_CONCURRENT_LOOKUPS]
            results = await asyncio.gather(*map(self._has_second_factor, batch))
            enrolled_ids += itertools.compress(batch, results)
        required = bool(await self.teams.requiring_second_factor([organization_id]))
        return PolicyStatus(required, enrolled_ids)

    async def _has_second_factor(self, user_id: str) -> bool:
        account = await self.accounts.find_by_user_id(user_id)
        factors = await self.accounts.second_factors(account.subject) if account else []
        return any(factor.type != RECOVERY_CODES for factor in factors)

    async def set(self, caller: Identity, organization_id: str, *, required: bool) -> None:
        """Switch the policy on or off.

        Raises:
            ForbiddenError: the caller does not manage this team, switches the policy on without
                a second factor, or switches it off without step-up.
        """
        check_manages_team(caller, organization_id)
        if not required:
            caller.check_step_up()
        elif not caller.has_second_factor:
            message = "sign in with a second factor before you require one of the team"
            raise ForbiddenError(message, code="second-factor-required")
        actor_id = caller.acting_user()
        action = "team.require-second-factor" if required else "team.waive-second-factor"

        async def work() -> None:
            has_changed = await self.teams.try_set_second_factor_policy(
                organization_id, required=required
            )
            await audit_team_change(self.outbox, actor_id, organization_id, action, organization_id)
            if has_changed and not required:
                await security_notices.request(
                    self.outbox, NoticeKind.TEAM_POLICY_RELAXED, organization_id, actor_id=actor_id
                )

        await self.transaction(work)
