"""HTTP routes for the policy that requires a second factor of an organization's team."""

from typing import Annotated

from litestar import Controller, get, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.schemas import Input, View, about
from services.users.application.security.team_policy import TeamPolicy
from services.users.http.teams import MANAGES_TEAM

Required = Annotated[
    bool, about("Whether members must sign in with a second factor.", example=True)
]


class TeamPolicyInput(Input, frozen=True):
    """A team's second-factor policy."""

    required: Required


class TeamPolicyView(View, frozen=True, kw_only=True):
    """A team's second-factor policy, and the members who meet it."""

    required: Required
    enrolled_ids: Annotated[
        list[str], about("User IDs of the members who have an authenticator app or a passkey.")
    ]


class TeamPolicyController(Controller):
    """Routes for an organization and its owners."""

    path = "/organizations/{organization_id:str}/second-factor-policy"
    tags = ("teams",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        opt=MANAGES_TEAM,
        responses=documented(400, 503),
        operation_id="getSecondFactorPolicy",
        summary="Get a team's second-factor policy",
    )
    async def get_policy(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        team_policy: NamedDependency[TeamPolicy],
    ) -> TeamPolicyView:
        """Return whether the team needs a second factor, and which members have one."""
        status = await team_policy.get(caller, organization_id)
        return TeamPolicyView(required=status.required, enrolled_ids=status.enrolled_ids)

    @put(
        status_code=204,
        opt=MANAGES_TEAM,
        responses=documented(400, codes={403: ["second-factor-required", "step-up-required"]}),
        operation_id="setSecondFactorPolicy",
        summary="Set a team's second-factor policy",
    )
    async def set_policy(
        self,
        organization_id: FromPath[str],
        data: JSONBody[TeamPolicyInput],
        caller: Caller,
        team_policy: NamedDependency[TeamPolicy],
    ) -> None:
        """Switch the policy on, which needs a second factor, or off, which needs step-up."""
        await team_policy.set(caller, organization_id, required=data.required)
