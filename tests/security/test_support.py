"""Support helps a locked-out user, and cannot take over an account unnoticed."""

from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any
from unittest.mock import AsyncMock, Mock

import httpx
import pytest

from client import Client, Person
from in_process.backend import Backend
from local import demo_administrator
from moderation.administrators import administrator
from moderation.steps import Administrator, body_of, error_of
from security.steps import notice_email, object_to
from security.test_notices import add_member
from services.contracts.roles import ADMIN, SUPPORT
from services.contracts.security import OBJECTION_GRACE, NoticeKind
from services.contracts.teams import TeamRole
from services.kit.runtime.clock import utc_now
from services.users.application.security.models import SECOND_FACTOR_TYPES, SecondFactor
from services.users.application.security.support import WAITING_PERIOD, Support
from services.users.application.team_models import Access
from services.users.storage.factor_resets import FACTOR_RESETS, MongoFactorResets
from services.users.storage.teams import MongoTeams

KIND = NoticeKind.SECOND_FACTOR_RESET_REQUESTED


def keycloak_account(backend: Backend, person: Person) -> Any:
    return backend.dependency("users", "support").accounts._find(person.id)


async def with_factors(backend: Backend, role: str = "member") -> Person:
    person = await backend.register(role)
    keycloak_account(backend, person).second_factors = [
        SecondFactor(id=name, type=name, label="Phone", created_at=utc_now())
        for name in SECOND_FACTOR_TYPES
    ]
    return person


async def run_resets(backend: Backend, after: timedelta = WAITING_PERIOD + OBJECTION_GRACE) -> None:
    support: Support = backend.dependency("users", "support")
    now = utc_now() + after
    while await replace(support, clock=lambda: now).complete_next():
        pass


@dataclass
class Agent:
    backend: Backend
    person: Person

    async def call(self, method: str, user: Person, path: str) -> httpx.Response:
        url = f"/admin/users/{user.id}/{path}"
        return await self.backend.users(method, url, headers=self.person.auth)

    async def request_reset(self, user: Person) -> None:
        assert (await self.call("POST", user, "second-factor-reset")).status_code == 204


@pytest.fixture
async def agent(backend: Backend) -> Agent:
    return Agent(backend, await backend.administrator(role=SUPPORT))


async def test_reset_removes_all_factors_and_sessions_only_after_the_waiting_period(
    backend: Backend, agent: Agent
) -> None:
    user = await with_factors(backend)
    account = keycloak_account(backend, user)
    await agent.request_reset(user)
    await agent.request_reset(user)
    assert (await notice_email(backend, user, KIND))["email"] == user.email

    await run_resets(backend, WAITING_PERIOD)
    assert len(account.second_factors) == len(SECOND_FACTOR_TYPES)
    assert account.sessions
    await run_resets(backend)
    assert (account.second_factors, account.sessions) == ([], [])
    assert await notice_email(backend, user, NoticeKind.SECOND_FACTOR_REMOVED)

    assert body_of(await agent.call("GET", user, "access"))["factors"] == []
    response = await agent.call("POST", user, "second-factor-reset")
    assert error_of(response) == (409, "no-second-factor")
    await backend.drain()
    admin = Administrator(backend, await backend.administrator())
    actions = [entry["action"] for entry in await admin.items("/audit-log", targetId=user.id)]
    assert actions == ["account.reset", "account.request-reset"]


async def test_reset_needs_step_up(backend: Backend, agent: Agent) -> None:
    with backend.without_step_up():
        response = await agent.call("POST", await with_factors(backend), "second-factor-reset")
    assert error_of(response) == (403, "step-up-required")


async def test_objection_of_an_owner_stops_the_reset(backend: Backend, agent: Agent) -> None:
    club = await with_factors(backend, "organization")
    owner = await add_member(backend, club, TeamRole.OWNER)
    await agent.request_reset(club)
    body_of(await object_to(backend, await notice_email(backend, owner, KIND)))
    assert body_of(await agent.call("GET", club, "access"))["reset"]["hasObjection"]

    await run_resets(backend)
    assert keycloak_account(backend, club).second_factors


@pytest.mark.parametrize(
    "change", ["cancelled", "agent dismissed", "agent suspended", "user promoted", "restored"]
)
async def test_reset_is_dropped(backend: Backend, agent: Agent, change: str) -> None:
    user = await with_factors(backend)
    await agent.request_reset(user)
    if change == "cancelled":
        await agent.call("DELETE", user, "second-factor-reset")
    elif change == "agent dismissed":
        keycloak_account(backend, agent.person).staff_roles.clear()
    elif change == "agent suspended":
        await backend.restrict("profile", agent.person.id, "suspend")
    elif change == "user promoted":
        keycloak_account(backend, user).staff_roles.add(ADMIN)
    else:
        await MongoFactorResets(backend.databases["users"]).discard_restored(Mock(), AsyncMock())

    await run_resets(backend)
    assert keycloak_account(backend, user).second_factors


async def test_account_deletion_erases_its_reset(backend: Backend, agent: Agent) -> None:
    user = await with_factors(backend)
    await agent.request_reset(user)
    await backend.delete_account(user)
    assert await backend.databases["users"][FACTOR_RESETS].find_one({"_id": user.id}) is None


async def test_ending_sessions_notifies_the_user(backend: Backend, agent: Agent) -> None:
    user = await backend.register()
    assert (await agent.call("DELETE", user, "sessions")).status_code == 204
    assert keycloak_account(backend, user).sessions == []
    assert await notice_email(backend, user, NoticeKind.SESSIONS_ENDED)


async def test_staff_and_own_accounts_are_out_of_reach(backend: Backend, agent: Agent) -> None:
    club = await with_factors(backend, "organization")
    teams = MongoTeams(backend.databases["users"])
    await teams.add_member(club.id, agent.person.id, Access(TeamRole.SCANNER))
    targets = [
        (agent.person, "own-case"),
        (club, "own-case"),
        (await add_member(backend, club, TeamRole.OWNER), "own-case"),
        (await backend.administrator(), "staff-account"),
        (await backend.administrator(role=SUPPORT), "staff-account"),
    ]
    for user, code in targets:
        for method, path in (("DELETE", "sessions"), ("POST", "second-factor-reset")):
            assert error_of(await agent.call(method, user, path)) == (403, code)


async def test_keycloak_reports_staff_roles_and_ends_sessions(product: Client) -> None:
    admin = Administrator(product, await administrator(product))
    user = await product.register()
    (agent,) = await admin.items("/users", query=demo_administrator.SUPPORT_USERNAME)
    assert error_of(await admin.get(f"/users/{agent['id']}/access")) == (403, "staff-account")

    path = f"/admin/users/{user.id}/sessions"
    assert (await product.users("DELETE", path, headers=admin.person.auth)).status_code == 204
    response = await product.users("POST", "/refresh", json={"refreshToken": user.refresh})
    assert response.status_code == 400
