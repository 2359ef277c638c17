"""Security notices reach an account and its owners, who can object without signing in."""

from datetime import timedelta

import pytest

from client import Person, eventually
from in_process.backend import Backend
from security.steps import notice_email, object_to
from services.contracts.messages import SecurityNoticeObjected, SecurityNoticeRequested
from services.contracts.security import NoticeKind
from services.contracts.teams import TeamRole
from services.kit.runtime.clock import instant_text, utc_now
from services.users.application.security.notices import TEXTS
from services.users.application.team_models import Access
from services.users.storage.security_notices import COLLECTION
from services.users.storage.teams import MongoTeams

KIND = NoticeKind.PASSWORD_CHANGED


async def add_member(backend: Backend, club: Person, role: TeamRole) -> Person:
    member = await backend.register()
    await MongoTeams(backend.databases["users"]).add_member(club.id, member.id, Access(role))
    return member


async def request_notice(
    backend: Backend, account: Person, *, hours: int = 1, actor_id: str | None = None
) -> None:
    """Deliver a request twice, as the broker may."""
    deadline = instant_text(utc_now() + timedelta(hours=hours))
    request = SecurityNoticeRequested(
        kind=KIND, account_id=account.id, actor_id=actor_id, objection_deadline=deadline
    )
    for _ in range(2):
        await backend.dependency("users", "security_notices").receive(request, account.id)


async def objections(backend: Backend, account: Person) -> int:
    query = {"routingKey": SecurityNoticeObjected.routing_key, "key": account.id}
    return await backend.databases["users"]["outbox"].count_documents(query)


@pytest.mark.parametrize("kind", NoticeKind)
def test_every_kind_has_texts(kind: NoticeKind) -> None:
    assert TEXTS.has(f"kinds.{kind}.subject")
    assert TEXTS.has(f"kinds.{kind}.body")


async def test_notice_goes_once_to_the_account_its_owners_and_the_actor(backend: Backend) -> None:
    club = await backend.register("organization")
    owner = await add_member(backend, club, TeamRole.OWNER)
    actor = await add_member(backend, club, TeamRole.FINANCE)
    await add_member(backend, club, TeamRole.MANAGER)
    await request_notice(backend, club, actor_id=actor.id)
    for recipient in (club, owner, actor):
        assert (await notice_email(backend, recipient, KIND))["email"] == recipient.email
    emails = {"key": {"$regex": f"^security:{club.id}"}}
    assert await backend.databases["users"]["outbox"].count_documents(emails) == 3


async def test_objection_is_published_once_and_signs_the_actor_out(backend: Backend) -> None:
    club = await backend.register("organization")
    owner = await add_member(backend, club, TeamRole.OWNER)
    await request_notice(backend, club)
    email = await notice_email(backend, owner, KIND)
    for _ in range(2):
        response = await object_to(backend, email)
        assert response.json()["objectedAt"]
    assert await objections(backend, club) == 1

    async def is_signed_out() -> bool:
        response = await backend.users("POST", "/refresh", json={"refreshToken": club.refresh})
        return response.status_code == 400

    await eventually(is_signed_out)


async def test_objection_needs_the_token_of_this_notice(backend: Backend) -> None:
    victim = await backend.register()
    stranger = await backend.register()
    for account in (victim, stranger):
        await request_notice(backend, account)
    link = (await notice_email(backend, stranger, KIND))["linkPath"]
    response = await object_to(backend, {"linkPath": link.replace(stranger.id, victim.id)})
    assert response.status_code == 404
    assert await objections(backend, victim) == 0


async def test_objection_after_the_deadline_is_rejected(backend: Backend) -> None:
    account = await backend.register()
    await request_notice(backend, account, hours=-1)
    response = await object_to(backend, await notice_email(backend, account, KIND))
    assert (response.status_code, response.json()["code"]) == (409, "objection-closed")


async def test_account_deletion_erases_the_user_from_notices(backend: Backend) -> None:
    club = await backend.register("organization")
    actor = await add_member(backend, club, TeamRole.FINANCE)
    await request_notice(backend, club, actor_id=actor.id)
    await request_notice(backend, actor)
    await backend.delete_account(actor)
    notices = await backend.databases["users"][COLLECTION].find().to_list()
    assert club.id in str(notices)
    assert actor.id not in str(notices)
