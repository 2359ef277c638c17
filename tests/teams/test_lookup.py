"""The membership lookup that the services make in the users service."""

import httpx
import pytest

from services.contracts.errors import ForbiddenError, UnavailableError
from services.contracts.roles import MEMBER, ORGANIZATION, PLATFORM
from services.contracts.teams import Permission
from services.kit.identity.memberships import CACHE_SECONDS, HttpMemberships, act_for
from services.kit.identity.verifier import Identity

CALLER = Identity("subject", "anna", frozenset({MEMBER, PLATFORM}), "web", 0, session="session")


class UsersService:
    def __init__(self, role: str = "scanner") -> None:
        self.now = 0.0
        self.status = 200
        self.requests = 0
        self._role = role
        client = httpx.AsyncClient(transport=httpx.MockTransport(self._respond))
        self.memberships = HttpMemberships("http://users", httpx.Auth(), client, lambda: self.now)

    def _respond(self, request: httpx.Request) -> httpx.Response:
        self.requests += 1
        is_member = request.url.path == "/internal/organizations/club/members/anna"
        return httpx.Response(
            self.status, json={"grant": {"role": self._role} if is_member else None}
        )


async def test_member_retains_own_session_but_not_own_roles() -> None:
    member = await act_for(CALLER, "club", UsersService().memberships)
    assert (member.user_id, member.actor_id) == ("club", "anna")
    assert (member.subject, member.session) == ("subject", "session")
    assert member.roles == {ORGANIZATION}
    assert not member.is_account("club")


async def test_role_of_a_newer_release_grants_nothing() -> None:
    member = await act_for(CALLER, "club", UsersService("promoter").memberships)
    assert not any(map(member.can, Permission))


@pytest.mark.parametrize("organization_id", ["other", "x/../club", "club/members/anna?"])
async def test_other_or_malformed_organization_is_forbidden(organization_id: str) -> None:
    users = UsersService()
    await act_for(CALLER, "club", users.memberships)
    with pytest.raises(ForbiddenError):
        await act_for(CALLER, organization_id, users.memberships)


@pytest.mark.parametrize("status", [404, 503])
async def test_expired_membership_is_not_used_during_an_outage(status: int) -> None:
    users = UsersService()
    await act_for(CALLER, "club", users.memberships)
    users.status = status
    await act_for(CALLER, "club", users.memberships)
    assert users.requests == 1
    users.now += CACHE_SECONDS
    with pytest.raises(UnavailableError):
        await act_for(CALLER, "club", users.memberships)
