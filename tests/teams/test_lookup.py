"""The lookups of memberships and API keys that the services make in the users service."""

import httpx
import pytest

from services.contracts.errors import ForbiddenError, TooManyRequestsError, UnavailableError
from services.contracts.roles import MEMBER, ORGANIZATION, PLATFORM
from services.contracts.teams import Permission
from services.kit.identity.api_keys import HttpKeySource, authenticate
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


class KeyLookups:
    def __init__(self, **grant: object) -> None:
        self.now = 0.0
        self.status = 200
        self.grant = {
            "id": "key",
            "organizationId": "club",
            "createdBy": "club",
            "permissions": ["read-orders"],
            "eventIds": None,
            "hasVerifiedEmail": True,
            "isPaused": False,
            "retryAfter": 0,
            **grant,
        }
        transport = httpx.MockTransport(
            lambda _: httpx.Response(self.status, json={"grant": self.grant})
        )
        client = httpx.AsyncClient(transport=transport)
        self.source = HttpKeySource("http://users", httpx.Auth(), client, lambda: self.now)


async def test_key_gets_no_unknown_or_excluded_permission() -> None:
    users = KeyLookups(permissions=["read-orders", "manage-team", "of-a-newer-release"])
    key = await authenticate("etn_secret", users.source)
    assert list(filter(key.can, Permission)) == [Permission.READ_ORDERS]
    assert not key.is_account("club")


@pytest.mark.parametrize("status", [404, 503])
async def test_key_is_not_accepted_during_an_outage(status: int) -> None:
    users = KeyLookups()
    await authenticate("etn_secret", users.source)
    users.status = status
    with pytest.raises(UnavailableError):
        await authenticate("etn_secret", users.source)


async def test_throttled_key_is_accepted_again_after_its_window() -> None:
    users = KeyLookups(retryAfter=30)
    for _ in range(2):
        with pytest.raises(TooManyRequestsError):
            await authenticate("etn_secret", users.source)
        users.grant["retryAfter"] = 0
        users.now += 15
    assert (await authenticate("etn_secret", users.source)).api_key_id == "key"
