"""HTTP routes for teams, invitations and memberships."""

from litestar import Controller, delete, get, post, put
from litestar.datastructures import State
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.contracts.teams import (
    INVITATION_EMAIL_PATH,
    MEMBERSHIP_PATH,
    InvitationEmail,
    MembershipLookup,
    Permission,
)
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    AnyRequest,
    Caller,
    reject_unknown_parameters,
)
from services.kit.http.personal_data import check_service
from services.kit.http.teams import team_permission
from services.users.application.invitations import InvitationUseCases
from services.users.application.profiles import PublicUrls
from services.users.application.teams import TeamUseCases
from services.users.http import team_schemas
from services.users.http.team_schemas import (
    InvitationPreview,
    InvitationTokenInput,
    MembershipList,
    MembershipView,
    TeamAccessInput,
    TeamInvitationInput,
    TeamInvitationView,
    TeamMemberView,
    TeamView,
)

Teams = NamedDependency[TeamUseCases]
Invitations = NamedDependency[InvitationUseCases]
Urls = NamedDependency[PublicUrls]
MANAGES_TEAM = team_permission(Permission.MANAGE_TEAM)


@get(MEMBERSHIP_PATH.replace("}", ":str}"), include_in_schema=False, security=BEARER)
async def get_membership(
    request: AnyRequest,
    organization_id: FromPath[str],
    user_id: FromPath[str],
    caller: Caller,
    teams: Teams,
) -> MembershipLookup:
    """Return what a user may do for an organization. Requires a service token."""
    check_service(request, caller)
    return MembershipLookup(await teams.grant(organization_id, user_id))


@post(
    INVITATION_EMAIL_PATH.replace("}", ":str}"),
    status_code=200,
    include_in_schema=False,
    security=BEARER,
)
async def prepare_invitation_email(
    request: AnyRequest, invitation_id: FromPath[str], caller: Caller, invitations: Invitations
) -> InvitationEmail:
    """Generate an invitation's token and return the email's data. Requires a service token."""
    check_service(request, caller)
    return await invitations.prepare_email(invitation_id)


class TeamController(Controller):
    """Routes with which an organization or one of its owners manages the team."""

    path = "/organizations/{organization_id:str}"
    tags = ("teams",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        "/team",
        opt=MANAGES_TEAM,
        responses=documented(400),
        operation_id="getTeam",
        summary="Get a team",
    )
    async def get_team(
        self, organization_id: FromPath[str], caller: Caller, teams: Teams, urls: Urls
    ) -> TeamView:
        """Return all members and pending invitations, which are at most 100 together."""
        team = await teams.get(caller, organization_id)
        return TeamView(
            members=[team_schemas.member_view(member, user, urls) for member, user in team.members],
            invitations=[team_schemas.invitation_view(pending) for pending in team.invitations],
        )

    @post(
        "/invitations",
        opt=MANAGES_TEAM,
        responses=documented(
            400,
            404,
            429,
            codes={
                403: ["email-not-verified", "step-up-required"],
                409: ["already-a-member", "team-full"],
            },
        ),
        operation_id="inviteTeamMember",
        summary="Invite a team member",
    )
    async def invite(
        self,
        organization_id: FromPath[str],
        data: JSONBody[TeamInvitationInput],
        caller: Caller,
        invitations: Invitations,
    ) -> TeamInvitationView:
        """Email a link that is valid for 7 days. It replaces any earlier link to the address."""
        invitation = await invitations.invite(
            caller, organization_id, data.email, data.access(), data.language
        )
        return team_schemas.invitation_view(invitation)

    @delete(
        "/invitations/{invitation_id:str}",
        opt={**MANAGES_TEAM, **ALLOWS_SUSPENDED},
        responses=documented(400),
        operation_id="revokeTeamInvitation",
        summary="Revoke a team invitation",
    )
    async def revoke(
        self,
        organization_id: FromPath[str],
        invitation_id: FromPath[str],
        caller: Caller,
        invitations: Invitations,
    ) -> None:
        """Invalidate the link of an invitation. Also succeeds if the invitation does not exist."""
        await invitations.revoke(caller, organization_id, invitation_id)

    @put(
        "/members/{user_id:str}",
        opt=MANAGES_TEAM,
        responses=documented(400, 404, codes={403: ["step-up-required"]}),
        operation_id="updateTeamMember",
        summary="Update a team member",
    )
    async def update(
        self,
        organization_id: FromPath[str],
        user_id: FromPath[str],
        data: JSONBody[TeamAccessInput],
        caller: Caller,
        teams: Teams,
        urls: Urls,
    ) -> TeamMemberView:
        """Replace a member's role and event limit. The change takes effect within 5 seconds."""
        member, user = await teams.update(caller, organization_id, user_id, data.access())
        return team_schemas.member_view(member, user, urls)

    @delete(
        "/members/{user_id:str}",
        opt={**MANAGES_TEAM, **ALLOWS_SUSPENDED},
        responses=documented(400, codes={403: ["step-up-required"]}),
        operation_id="removeTeamMember",
        summary="Remove a team member",
    )
    async def remove(
        self, organization_id: FromPath[str], user_id: FromPath[str], caller: Caller, teams: Teams
    ) -> None:
        """Revoke a member's access within 5 seconds. Also succeeds if the user is not a member."""
        await teams.remove(caller, organization_id, user_id)


class MembershipController(Controller):
    """Routes with which a user joins, lists and leaves teams."""

    path = "/"
    tags = ("teams",)
    guards = (reject_unknown_parameters,)

    @get(
        "/memberships",
        security=BEARER,
        responses=documented(400),
        operation_id="listMemberships",
        summary="List team memberships",
    )
    async def list_memberships(
        self, caller: Caller, teams: Teams, urls: Urls, state: State
    ) -> MembershipList:
        """Return the organizations that the caller can act for, with the caller's permissions."""
        memberships = await teams.memberships(caller)
        strict_ids = await teams.requiring_second_factor([member for member, _ in memberships])
        suspended_ids = state.restrictions.active.suspended_users
        return MembershipList(
            [
                team_schemas.membership_view(*pair, urls, strict_ids, suspended_ids)
                for pair in memberships
            ]
        )

    @delete(
        "/memberships/{organization_id:str}",
        security=BEARER,
        responses=documented(400, codes={403: ["step-up-required"]}),
        opt=ALLOWS_SUSPENDED,
        operation_id="leaveTeam",
        summary="Leave a team",
    )
    async def leave(self, organization_id: FromPath[str], caller: Caller, teams: Teams) -> None:
        """Remove the caller from a team. Also succeeds if the caller is not a member."""
        await teams.leave(caller, organization_id)

    @post(
        "/invitations/preview",
        status_code=200,
        responses=documented(400, 503, codes={404: ["invitation-not-found"]}),
        operation_id="previewTeamInvitation",
        summary="Preview a team invitation",
    )
    async def preview(
        self, data: JSONBody[InvitationTokenInput], invitations: Invitations, urls: Urls
    ) -> InvitationPreview:
        """Return an invitation without accepting it. No authentication is required."""
        invitation, organization = await invitations.preview(data.token)
        has_account = await invitations.has_account(invitation)
        return team_schemas.preview(invitation, organization, urls, has_account=has_account)

    @post(
        "/invitations/acceptance",
        status_code=200,
        security=BEARER,
        responses=documented(
            400,
            codes={
                403: ["invitation-for-another-address"],
                404: ["invitation-not-found"],
                409: ["already-a-member", "too-many-teams"],
            },
        ),
        operation_id="acceptTeamInvitation",
        summary="Accept a team invitation",
    )
    async def accept(
        self,
        data: JSONBody[InvitationTokenInput],
        caller: Caller,
        invitations: Invitations,
        teams: Teams,
        urls: Urls,
    ) -> MembershipView:
        """Join a team. The caller's email address must be the invited one, and becomes verified."""
        member, organization = await invitations.accept(caller, data.token)
        strict_ids = await teams.requiring_second_factor([member])
        return team_schemas.membership_view(member, organization, urls, strict_ids)
