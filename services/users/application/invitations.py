"""Invites email addresses to a team, and turns accepted invitations into memberships."""

import secrets
import uuid
from dataclasses import dataclass, replace

from services.contracts.errors import ConflictError, ForbiddenError, NotFoundError
from services.contracts.messages import TeamMemberInvited
from services.contracts.security import NoticeKind
from services.contracts.teams import InvitationEmail, TeamRole
from services.kit import security_notices
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Restrictions, Transaction
from services.users import domain
from services.users.application import team_models
from services.users.application.mail_recipients import Contacts
from services.users.application.ports import Accounts, Teams, Users
from services.users.application.team_models import Access, Invitation, Member, token_digest
from services.users.application.teams import TEAM_CHANGES, audit_team_change, check_manages_team
from services.users.application.throttle import Throttle
from services.users.domain import Registration, User

TOKEN_BYTES = 32


@dataclass(frozen=True, kw_only=True)
class InvitationUseCases:
    """Creates, revokes and accepts team invitations.

    A token proves control of the invited email address (ADR 105). Only `prepare_email` may return
    a token, and only the invited address may receive it.
    """

    teams: Teams
    users: Users
    accounts: Accounts
    contacts: Contacts
    throttle: Throttle
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def invite(
        self,
        caller: Identity,
        organization_id: str,
        email: str,
        access: Access,
        language: str | None = None,
    ) -> Invitation:
        """Store an invitation and request its email. It replaces any other to the same address.

        Raises:
            ForbiddenError: the caller does not manage this team or has not stepped up, or the
                email address of the organization or of the acting member is not verified.
            InvalidError: the email address is malformed.
            ConflictError: the team is full, or the address belongs to a member.
            TooManyRequestsError: the organization has sent too many invitations.
        """
        check_manages_team(caller, organization_id)
        email = domain.email_address(email).lower()
        organization = await self.contacts.get(organization_id)
        if not organization.is_verified:
            message = "the organization must verify its email address before it invites members"
            raise ForbiddenError(message, code="email-not-verified")
        if caller.actor_id and not (await self.contacts.get(caller.actor_id)).is_verified:
            raise ForbiddenError("verify your email address first", code="email-not-verified")
        # Every role needs step-up, because an invited accomplice outlasts a stolen token.
        caller.check_step_up()
        now = self.clock()
        invitation = Invitation(
            id=str(uuid.uuid4()),
            organization_id=organization_id,
            email=email,
            language=domain.supported_language(language or organization.language),
            access=access,
            invited_by=caller.acting_user(),
            created_at=now,
            expires_at=now + team_models.INVITATION_LIFETIME,
        )
        await self.throttle.consume_invitation_quota(organization_id, email)
        if invitee := await self.users.find_by_sign_in_name(domain.sign_in_name(email)):
            await self._check_not_in_team(organization_id, invitee.id)
        await self.transaction(lambda: self._store(invitation))
        TEAM_CHANGES.labels("invited").inc()
        return invitation

    async def _store(self, invitation: Invitation) -> None:
        organization_id = invitation.organization_id
        if not await self.teams.lock(organization_id):
            raise NotFoundError("no such user")
        members = await self.teams.members(organization_id)
        owner_ids = {member.user_id for member in members if member.access.role == TeamRole.OWNER}
        # A removal since the start of the request could not have revoked this invitation.
        if invitation.invited_by not in {organization_id, *owner_ids}:
            raise ForbiddenError("you no longer manage this team")
        size = len(members)
        for pending in await self.teams.invitations(organization_id):
            if pending.email == invitation.email:
                await self.teams.remove_invitation(pending)
            else:
                size += 1
        if size >= team_models.MAX_TEAM_SIZE:
            message = f"a team has at most {team_models.MAX_TEAM_SIZE} members and invitations"
            raise ConflictError(message, code="team-full")
        await self.teams.add_invitation(invitation)
        invited = TeamMemberInvited(invitation_id=invitation.id, organization_id=organization_id)
        await self.outbox.append(invited, key=invitation.id, version=1)
        if invitation.access.role in team_models.PRIVILEGED_ROLES:
            await security_notices.request(
                self.outbox,
                NoticeKind.TEAM_ROLE_OFFERED,
                organization_id,
                actor_id=invitation.invited_by,
            )
        await audit_team_change(
            self.outbox, invitation.invited_by, organization_id, "invitation.create", invitation.id
        )

    async def revoke(self, caller: Identity, organization_id: str, invitation_id: str) -> None:
        """Delete a pending invitation. Idempotent."""
        check_manages_team(caller, organization_id)

        async def work() -> bool:
            for invitation in await self.teams.invitations(organization_id):
                if invitation.id == invitation_id:
                    await self.teams.remove_invitation(invitation)
                    await audit_team_change(
                        self.outbox,
                        caller.acting_user(),
                        organization_id,
                        "invitation.revoke",
                        invitation_id,
                    )
                    return True
            return False

        if await self.transaction(work):
            TEAM_CHANGES.labels("revoked").inc()

    async def prepare_email(self, invitation_id: str) -> InvitationEmail:
        """Generate a token for an invitation, and return the data for its email.

        Only the token's hash is stored, so the token is in no outbox, queue or backup.

        Raises:
            NotFoundError: the invitation was accepted or revoked, or has expired.
        """
        token = secrets.token_urlsafe(TOKEN_BYTES)
        stored = await self.teams.add_token(invitation_id, token_digest(token))
        invitation, organization = await self._with_organization(stored)
        return InvitationEmail(
            email=invitation.email,
            language=invitation.language,
            organization_name=organization.profile.name,
            role=invitation.access.role,
            token=token,
        )

    async def preview(self, token: str) -> tuple[Invitation, User]:
        """Return the invitation with a token, and its organization.

        Raises:
            NotFoundError: no pending invitation has this token.
        """
        invitation = await self.teams.invitation_by_token(token_digest(token))
        return await self._with_organization(invitation)

    async def _with_organization(self, invitation: Invitation | None) -> tuple[Invitation, User]:
        organization = await self.users.get(invitation.organization_id) if invitation else None
        hidden_ids = self.restrictions.active.hidden_users
        if invitation is None or organization is None or organization.id in hidden_ids:
            raise NotFoundError("no such invitation", code="invitation-not-found")
        return invitation, organization

    async def has_account(self, invitation: Invitation) -> bool:
        """Return whether an account has the invited email address."""
        name = domain.sign_in_name(invitation.email)
        return await self.users.find_by_sign_in_name(name) is not None

    async def verify_registration(self, registration: Registration, token: str) -> Registration:
        """Return a registration with its email address marked as verified by an invitation.

        Raises:
            NotFoundError: no pending invitation has this token.
            ForbiddenError: the invitation was sent to another email address.
        """
        invitation, _ = await self.preview(token)
        _check_recipient(invitation, registration.email)
        return replace(registration, email=invitation.email, is_email_verified=True)

    async def accept(self, caller: Identity, token: str) -> tuple[Member, User]:
        """Add the caller to a team and delete the invitation. Also return the organization.

        The caller's email address becomes verified, even if the caller then cannot join.

        Raises:
            NotFoundError: no pending invitation has this token.
            ForbiddenError: the caller's email address is another one.
            ConflictError: the caller is already in this team, or in too many teams.
        """
        user_id = caller.as_user()
        contact = await self.contacts.get(user_id)
        pending, _ = await self.preview(token)
        _check_recipient(pending, contact.email)
        if not contact.is_verified:
            # Write the address too, so that a concurrent change cannot get another one verified.
            await self.accounts.set_email(caller.subject, pending.email)

        async def work() -> tuple[Member, User]:
            invitation, organization = await self.preview(token)
            # A concurrent deletion of the organization conflicts on the invitation.
            if not await self.teams.lock(user_id):
                raise NotFoundError("no such user")
            await self._check_not_in_team(organization.id, user_id)
            if len(await self.teams.memberships(user_id)) >= team_models.MAX_TEAMS_PER_USER:
                message = f"you can be in at most {team_models.MAX_TEAMS_PER_USER} teams"
                raise ConflictError(message, code="too-many-teams")
            await self.teams.remove_invitation(invitation)
            member = await self.teams.add_member(organization.id, user_id, invitation.access)
            await audit_team_change(self.outbox, user_id, organization.id, "member.join", user_id)
            return member, organization

        result = await self.transaction(work)
        TEAM_CHANGES.labels("joined").inc()
        return result

    async def _check_not_in_team(self, organization_id: str, user_id: str) -> None:
        if user_id == organization_id or await self.teams.member(organization_id, user_id):
            raise ConflictError("this account is already in the team", code="already-a-member")


def _check_recipient(invitation: Invitation, email: str) -> None:
    if email.lower() != invitation.email:
        message = "the invitation was sent to another email address"
        raise ForbiddenError(message, code="invitation-for-another-address", field="email")
