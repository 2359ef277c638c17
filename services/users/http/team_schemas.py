"""Request and response bodies of the team routes."""

from collections.abc import Collection
from typing import Annotated, Literal

import msgspec

from services.contracts.teams import TeamRole
from services.kit.http.schemas import Input, Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.users.application.profiles import PublicUrls
from services.users.application.team_models import (
    MAX_EVENTS,
    Access,
    Invitation,
    Member,
    valid_access,
)
from services.users.domain import User

MAX_TOKEN = 200

RoleName = Literal["owner", "manager", "finance", "door-lead", "scanner"]
Role = Annotated[
    str,
    about("Team role."),
    msgspec.Meta(extra_json_schema={"x-extensible-enum": list(map(str, TeamRole))}),
]
EventIds = Annotated[
    list[str] | None, about("The events that the role is limited to, or null for all events.")
]
OrganizationId = Annotated[str, about("ID of the organization, for `X-Organization-Id`.")]
OrganizationName = Annotated[str, about("Display name of the organization.")]
Avatar = Annotated[str, about("URL of the avatar.")]
InvitedEmail = Annotated[str, about("The invited email address, in lower case.")]
JoinedAt = Annotated[Timestamp, about("When the invitation was accepted.")]
ExpiresAt = Annotated[Timestamp, about("When the invitation expires.")]


class TeamAccessInput(Input, frozen=True, kw_only=True):
    """A team role and its event limit."""

    role: Annotated[RoleName, about("Team role.", "scanner")]
    event_ids: Annotated[
        list[str] | None,
        about(
            f"1 to {MAX_EVENTS} events to limit the role to. Omit it for all events. "
            "An owner cannot be limited.",
            ["6b1f0c1e-52c7-4c0b-9a55-3d1d2f7e8a90"],
        ),
    ] = None

    def access(self) -> Access:
        """Validate the event limit."""
        return valid_access(TeamRole(self.role), self.event_ids)


class TeamInvitationInput(TeamAccessInput, frozen=True, kw_only=True):
    """An invitation to a team."""

    email: Annotated[str, about("Email address to invite.", "ada@example.com")]
    language: Annotated[
        str | None, about("Language of the email. The default is the organization's.", "en")
    ] = None


class InvitationTokenInput(Input, frozen=True):
    """The secret of an invitation."""

    token: Annotated[
        str,
        msgspec.Meta(max_length=MAX_TOKEN),
        about("The URL fragment of the link in the invitation email.", "kq3V0b1m9XcT"),
    ]


class TeamMemberView(View, frozen=True, kw_only=True):
    """A member of a team."""

    user_id: Annotated[str, about("ID of the member's own account.")]
    username: Annotated[str, about("Username of the member.")]
    name: Annotated[str, about("Display name of the member.")]
    avatar: Avatar
    role: Role
    event_ids: EventIds
    joined_at: JoinedAt


class TeamInvitationView(View, frozen=True, kw_only=True):
    """A pending invitation."""

    id: Annotated[str, about("ID of the invitation.")]
    email: InvitedEmail
    role: Role
    event_ids: EventIds
    created_at: Annotated[Timestamp, about("When the invitation was created.")]
    expires_at: ExpiresAt


class TeamView(View, frozen=True, kw_only=True):
    """An organization's team. The organization's own account is not listed."""

    members: Annotated[list[TeamMemberView], about("The members, oldest first.")]
    invitations: Annotated[list[TeamInvitationView], about("Pending invitations, oldest first.")]


class MembershipView(View, frozen=True, kw_only=True):
    """The caller's membership in a team."""

    organization_id: OrganizationId
    name: OrganizationName
    avatar: Avatar
    role: Role
    permissions: Annotated[list[str], about("The permissions of the role.")]
    requires_second_factor: Annotated[
        bool, about("Whether the caller must sign in with a second factor to act for the team.")
    ]
    event_ids: EventIds
    joined_at: JoinedAt
    is_suspended: Annotated[bool | None, about("True while the organization is suspended.")] = None


class MembershipList(View, frozen=True):
    """The caller's memberships."""

    memberships: Annotated[list[MembershipView], about("All memberships, oldest first.")]


class InvitationPreview(View, frozen=True, kw_only=True):
    """An invitation, as its recipient sees it."""

    organization_id: OrganizationId
    name: OrganizationName
    avatar: Avatar
    email: InvitedEmail
    role: Role
    event_ids: EventIds
    expires_at: ExpiresAt
    has_account: Annotated[bool, about("Whether an account has the invited email address.")]


def member_view(member: Member, user: User, urls: PublicUrls) -> TeamMemberView:
    """Combine a membership with the member's public profile."""
    return TeamMemberView(
        user_id=user.id,
        username=user.account.username,
        name=user.profile.name,
        avatar=urls.avatar(user),
        role=member.access.role,
        event_ids=_event_ids(member.access),
        joined_at=instant_text(member.joined_at),
    )


def invitation_view(invitation: Invitation) -> TeamInvitationView:
    """Convert an invitation for the team's owners."""
    return TeamInvitationView(
        id=invitation.id,
        email=invitation.email,
        role=invitation.access.role,
        event_ids=_event_ids(invitation.access),
        created_at=instant_text(invitation.created_at),
        expires_at=instant_text(invitation.expires_at),
    )


def membership_view(
    member: Member,
    organization: User,
    urls: PublicUrls,
    strict_ids: Collection[str],
    suspended_ids: Collection[str] = (),
) -> MembershipView:
    """Convert a membership. `strict_ids` are the organizations that require a second factor."""
    return MembershipView(
        organization_id=organization.id,
        name=organization.profile.name,
        avatar=urls.avatar(organization),
        role=member.access.role,
        permissions=sorted(map(str, member.access.grant.permissions)),
        requires_second_factor=organization.id in strict_ids,
        event_ids=_event_ids(member.access),
        joined_at=instant_text(member.joined_at),
        is_suspended=organization.id in suspended_ids or None,
    )


def preview(
    invitation: Invitation, organization: User, urls: PublicUrls, *, has_account: bool
) -> InvitationPreview:
    """Convert an invitation for its recipient."""
    return InvitationPreview(
        organization_id=organization.id,
        name=organization.profile.name,
        avatar=urls.avatar(organization),
        email=invitation.email,
        role=invitation.access.role,
        event_ids=_event_ids(invitation.access),
        expires_at=instant_text(invitation.expires_at),
        has_account=has_account,
    )


def _event_ids(access: Access) -> list[str] | None:
    return None if access.event_ids is None else list(access.event_ids)
