"""Ends the access that a team member passed on when the member loses it (ADR 94)."""

from dataclasses import dataclass, field, replace

from services.contracts.messages import DELETED_USER_ID
from services.contracts.teams import Grant, Permission
from services.kit.identity.memberships import Memberships
from services.kit.storage.ports import Restrictions


@dataclass(frozen=True, kw_only=True)
class Delegations:
    """Checks whether a user who passed access on to others still has that access."""

    memberships: Memberships
    restrictions: Restrictions

    def snapshot(self) -> "Delegations":
        """Return a copy that looks up each membership only once, for use within one request."""
        return replace(self, memberships=_RememberedMemberships(self.memberships))

    async def is_lapsed(
        self, organization_id: str, user_id: str | None, permission: Permission, event_id: str
    ) -> bool:
        """Return whether a user has lost a permission for an organization's event.

        The organization's own account never loses one, and neither does an unknown user (None).

        Raises:
            UnavailableError: The membership cannot be looked up.
        """
        if user_id is None or user_id == organization_id:
            return False
        if user_id == DELETED_USER_ID or user_id in self.restrictions.active.suspended_users:
            return True
        grant = await self.memberships.grant(organization_id, user_id)
        if grant is None or permission not in grant.permissions:
            return True
        return grant.event_ids is not None and event_id not in grant.event_ids


@dataclass(frozen=True)
class _RememberedMemberships:
    source: Memberships
    grants: dict[tuple[str, str], Grant | None] = field(default_factory=dict)

    async def grant(self, organization_id: str, user_id: str) -> Grant | None:
        key = (organization_id, user_id)
        if key not in self.grants:
            self.grants[key] = await self.source.grant(organization_id, user_id)
        return self.grants[key]
