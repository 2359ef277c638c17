"""Lists, changes and removes the members of an organization's team (docs/adr/0074-teams.md)."""

from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

import msgspec

from services.contracts.errors import ForbiddenError, NotFoundError
from services.contracts.messages import ActionAudited
from services.contracts.personal_data import ExportLine, Item, Section
from services.contracts.roles import ORGANIZATION
from services.contracts.security import NoticeKind
from services.contracts.teams import Grant, Permission, TeamRole
from services.kit import audit, security_notices
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import instant_text
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Transaction
from services.users.application.api_keys.revoker import KeyRevoker
from services.users.application.ports import Teams, Users
from services.users.application.team_models import PRIVILEGED_ROLES, Access, Invitation, Member
from services.users.domain import User

TEAM_CHANGES = Counter(
    "eventonight_team_changes_total",
    "Changes to teams: invited, revoked (an invitation), joined, updated, removed, left.",
    ["outcome"],
)


@dataclass(frozen=True)
class Team:
    """The members of a team with their profiles, and its pending invitations."""

    members: Sequence[tuple[Member, User]]
    invitations: Sequence[Invitation]


def check_manages_team(caller: Identity, organization_id: str) -> None:
    """Raise `ForbiddenError` unless the caller is the organization or acts for it."""
    if caller.user_id != organization_id or ORGANIZATION not in caller.roles:
        raise ForbiddenError("organizationId: must be your own organization's ID")


async def audit_team_change(
    outbox: Outbox, actor_id: str, organization_id: str, action: str, target_id: str
) -> None:
    """Audit a change to a team, even if the organization's own account makes it."""
    entry = ActionAudited(
        actor_id=actor_id, organization_id=organization_id, action=action, target_id=target_id
    )
    await audit.record(outbox, entry)


async def record_departure(outbox: Outbox, member: Member) -> None:
    """Audit that a member has left, and ask the owners to review what the member leaves behind."""
    user_id = member.user_id
    await audit_team_change(outbox, user_id, member.organization_id, "member.leave", user_id)
    if member.access.role != TeamRole.SCANNER:
        await security_notices.request(outbox, NoticeKind.MEMBER_LEFT, member.organization_id)


@dataclass(frozen=True, kw_only=True)
class TeamUseCases:
    """Reads and changes memberships. The routes check the permission of a team member."""

    teams: Teams
    users: Users
    key_revoker: KeyRevoker
    outbox: Outbox
    transaction: Transaction

    async def grant(self, organization_id: str, user_id: str) -> Grant | None:
        """Return what a user may do for an organization, or ``None`` if the user is no member."""
        member = await self.teams.member(organization_id, user_id)
        if member is None:
            return None
        is_required = bool(await self.requiring_second_factor([member]))
        return msgspec.structs.replace(member.access.grant, requires_second_factor=is_required)

    async def requiring_second_factor(self, members: Sequence[Member]) -> set[str]:
        """Return the IDs of the members' organizations that require a second factor."""
        organization_ids = [member.organization_id for member in members]
        return await self.teams.requiring_second_factor(organization_ids)

    async def get(self, caller: Identity, organization_id: str) -> Team:
        """Return an organization's team, in the order in which the members joined."""
        check_manages_team(caller, organization_id)
        members = await self.teams.members(organization_id)
        users = await self.users.get_many([member.user_id for member in members])
        return Team(
            [(member, users[member.user_id]) for member in members if member.user_id in users],
            await self.teams.invitations(organization_id),
        )

    async def memberships(self, caller: Identity) -> list[tuple[Member, User]]:
        """Return the caller's memberships, each with the organization's profile."""
        members = await self.teams.memberships(caller.as_user())
        organizations = await self.users.get_many([member.organization_id for member in members])
        return [
            (member, organizations[member.organization_id])
            for member in members
            if member.organization_id in organizations
        ]

    async def update(
        self, caller: Identity, organization_id: str, user_id: str, access: Access
    ) -> tuple[Member, User]:
        """Replace a member's role and event limit.

        Raises:
            ForbiddenError: the caller does not manage this team, or has not stepped up.
            NotFoundError: the user is not a member.
        """
        check_manages_team(caller, organization_id)

        async def work() -> tuple[Member, User]:
            await self.teams.lock(organization_id)
            member = await self.teams.member(organization_id, user_id)
            user = await self.users.get(user_id)
            if member is None or user is None:
                raise NotFoundError("no such team member")
            if member.access == access:
                return member, user
            caller.check_step_up()
            if member.access.role == TeamRole.OWNER:
                await self._notify(NoticeKind.OWNER_REMOVED, caller, member)
            elif access.role in PRIVILEGED_ROLES:
                await self._notify(NoticeKind.TEAM_ROLE_GRANTED, caller, member)
            if Permission.MANAGE_TEAM not in access.grant.permissions:
                await self._revoke_invitations_by(member)
            if Permission.MANAGE_INTEGRATIONS not in access.grant.permissions:
                await self.key_revoker.revoke_of_member(member, caller.acting_user())
            await audit_team_change(
                self.outbox, caller.acting_user(), organization_id, "member.update", user_id
            )
            return await self.teams.set_access(member, access), user

        result = await self.transaction(work)
        TEAM_CHANGES.labels("updated").inc()
        return result

    async def remove(self, caller: Identity, organization_id: str, user_id: str) -> None:
        """Remove a user from a team. Idempotent. Only the removal of an owner needs step-up."""
        check_manages_team(caller, organization_id)
        if await self.transaction(lambda: self._remove(caller, organization_id, user_id)):
            TEAM_CHANGES.labels("removed").inc()

    async def leave(self, caller: Identity, organization_id: str) -> None:
        """Remove the caller from a team. Idempotent."""
        user_id = caller.as_user()
        if await self.transaction(lambda: self._remove(caller, organization_id, user_id)):
            TEAM_CHANGES.labels("left").inc()

    async def _remove(self, caller: Identity, organization_id: str, user_id: str) -> bool:
        member = await self.teams.member(organization_id, user_id)
        if member is None:
            return False
        if member.access.role == TeamRole.OWNER:
            caller.check_step_up()
            await self._notify(NoticeKind.OWNER_REMOVED, caller, member)
        await self.teams.lock(organization_id)
        await self._revoke_invitations_by(member)
        await self.teams.remove_member(member)
        actor_id = caller.acting_user()
        await self.key_revoker.revoke_of_member(member, actor_id)
        if actor_id == user_id:
            await record_departure(self.outbox, member)
        else:
            await audit_team_change(
                self.outbox, actor_id, organization_id, "member.remove", user_id
            )
        return True

    async def _notify(self, kind: NoticeKind, caller: Identity, member: Member) -> None:
        await security_notices.request(
            self.outbox,
            kind,
            member.organization_id,
            actor_id=caller.acting_user(),
            target_id=member.user_id,
        )

    async def revoke_recent_grants(self, user_id: str, since: datetime) -> None:
        """Revoke the access that a stolen account may have granted, in the current transaction.

        Door staff stay, so that a recovery during an event does not close the door.
        """
        await self.key_revoker.revoke_recent(user_id, since)
        for membership in await self.teams.memberships(user_id):
            await self._revoke_invitations_by(membership)
        for invitation in await self.teams.invitations(user_id):
            await self.teams.remove_invitation(invitation)
        for member in await self.teams.members(user_id):
            granted_at = member.changed_at or member.joined_at
            if member.access.role in PRIVILEGED_ROLES and granted_at >= since:
                await self.teams.remove_member(member)
                await self.key_revoker.revoke_of_member(member, user_id)
                await audit_team_change(
                    self.outbox, user_id, user_id, "member.remove", member.user_id
                )

    async def _revoke_invitations_by(self, member: Member) -> None:
        """Revoke a former owner's invitations, which could otherwise let that owner back in."""
        for invitation in await self.teams.invitations(member.organization_id):
            if invitation.invited_by == member.user_id:
                await self.teams.remove_invitation(invitation)

    async def export(self, user_id: str, verified_email: str | None) -> AsyncIterator[ExportLine]:
        """Yield a user's memberships, team and invitations for the personal data export."""
        yield Section(name="memberships", about="The teams that you are a member of.")
        for member in await self.teams.memberships(user_id):
            yield Item({"organizationId": member.organization_id, **_member_fields(member)})
        yield Section(name="team", about="The members of your organization's team.")
        for member in await self.teams.members(user_id):
            yield Item({"userId": member.user_id, **_member_fields(member)})
        yield Section(name="team invitations", about="Pending invitations from you and to you.")
        received = await self.teams.invitations_to(verified_email) if verified_email else ()
        for invitation in (*await self.teams.invitations(user_id), *received):
            yield Item(
                {
                    "organizationId": invitation.organization_id,
                    "email": invitation.email,
                    **msgspec.to_builtins(invitation.access),
                    "expiresAt": instant_text(invitation.expires_at),
                }
            )


def _member_fields(member: Member) -> Mapping[str, object]:
    return {**msgspec.to_builtins(member.access), "joinedAt": instant_text(member.joined_at)}
