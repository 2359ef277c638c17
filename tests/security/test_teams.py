"""A stolen token cannot change a team, and an organization can require a second factor of it."""

import httpx
import pytest

from client import Person
from in_process.backend import Backend
from security.steps import add_second_factor, notice_email
from services.contracts.security import NoticeKind
from teams.steps import acting_for, join, post_invitation, verified


@pytest.fixture
async def club(backend: Backend) -> Person:
    return await verified(backend, "organization")


def error(response: httpx.Response) -> tuple[int, str]:
    return response.status_code, response.json()["code"]


async def set_policy(
    backend: Backend, club: Person, caller: Person, *, required: bool
) -> httpx.Response:
    path = f"/organizations/{club.id}/second-factor-policy"
    headers = acting_for(club, caller)
    return await backend.users("PUT", path, json={"required": required}, headers=headers)


async def test_token_alone_cannot_grant_roles_or_remove_owners(
    backend: Backend, club: Person
) -> None:
    owner = await join(backend, club, "owner")
    scanner = await join(backend, club, "scanner")
    members = f"/organizations/{club.id}/members"
    with backend.without_step_up():
        responses = [
            await post_invitation(backend, club, "accomplice@example.com", "scanner"),
            await backend.users("DELETE", f"{members}/{owner.id}", headers=club.auth),
            await backend.users("DELETE", f"/memberships/{club.id}", headers=owner.auth),
        ]
        for member in (owner, scanner):
            path = f"{members}/{member.id}"
            responses.append(
                await backend.users("PUT", path, json={"role": "manager"}, headers=club.auth)
            )
        assert {error(response) for response in responses} == {(403, "step-up-required")}
        removal = await backend.users("DELETE", f"{members}/{scanner.id}", headers=club.auth)
    assert removal.status_code == 204


async def test_owners_are_notified_of_privileged_roles_and_of_their_own_removal(
    backend: Backend, club: Person
) -> None:
    owner = await join(backend, club, "owner")
    scanner = await join(backend, club, "scanner")
    members = f"/organizations/{club.id}/members"
    await post_invitation(backend, club, "new@example.com", "manager")
    await notice_email(backend, owner, NoticeKind.TEAM_ROLE_OFFERED)

    path = f"{members}/{scanner.id}"
    await backend.users("PUT", path, json={"role": "finance"}, headers=club.auth)
    email = await notice_email(backend, owner, NoticeKind.TEAM_ROLE_GRANTED)
    assert scanner.username in email["paragraphs"][0]

    await backend.users("DELETE", f"{members}/{owner.id}", headers=club.auth)
    assert (await notice_email(backend, owner, NoticeKind.OWNER_REMOVED))["email"] == owner.email


async def test_policy_rejects_members_without_a_second_factor(
    backend: Backend, club: Person
) -> None:
    owner = await join(backend, club, "owner")
    scanner = await join(backend, club, "scanner")
    add_second_factor(backend, owner, "phone")
    add_second_factor(backend, scanner, "codes", factor_type="recovery-authn-codes")
    rejected = (403, "second-factor-required")
    assert error(await set_policy(backend, club, owner, required=True)) == rejected
    secure_owner = backend.with_second_factor(owner)
    (await set_policy(backend, club, secure_owner, required=True)).raise_for_status()

    path = f"/organizations/{club.id}/second-factor-policy"
    policy = await backend.users("GET", path, headers=acting_for(club, secure_owner))
    assert policy.json() == {"required": True, "enrolledIds": [owner.id]}
    assert error(await backend.users("GET", path, headers=acting_for(club, owner))) == rejected
    venues = await backend.events("GET", "/venues", headers=acting_for(club, scanner))
    assert error(venues) == rejected
    memberships = await backend.users("GET", "/memberships", headers=scanner.auth)
    assert memberships.json()["memberships"][0]["requiresSecondFactor"]


async def test_switching_the_policy_off_needs_step_up_and_sends_a_notice(
    backend: Backend, club: Person
) -> None:
    owner = await join(backend, club, "owner")
    await set_policy(backend, club, backend.with_second_factor(club), required=True)
    with backend.without_step_up():
        response = await set_policy(backend, club, club, required=False)
    assert error(response) == (403, "step-up-required")
    (await set_policy(backend, club, club, required=False)).raise_for_status()
    await notice_email(backend, owner, NoticeKind.TEAM_POLICY_RELAXED)
    path = f"/organizations/{club.id}/team"
    assert (await backend.users("GET", path, headers=acting_for(club, owner))).is_success
