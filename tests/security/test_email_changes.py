"""An email address changes after a confirmation, and the old address can recover the account."""

import re
import uuid
from datetime import timedelta
from typing import Any
from unittest.mock import patch

import httpx
import pytest
from msgspec.structs import replace

from client import PASSWORD, Client, Person, eventually, random_ip_header
from in_process.backend import Backend
from moderation.steps import Administrator, enforced
from security.steps import (
    add_second_factor,
    composed_email,
    keycloak_account,
    notice_email,
    object_to,
    sign_in,
)
from services.contracts.errors import UnavailableError
from services.contracts.messages import NoticeCreated, SecurityNoticeRequested
from services.contracts.security import NoticeKind
from services.kit.restore_hooks import Finding
from services.kit.runtime.clock import instant_text, utc_now
from services.users.storage.email_changes import COLLECTION
from teams.steps import join, post_invitation, verified


def new_address() -> str:
    return f"{uuid.uuid4().hex}@example.com"


def error(response: httpx.Response) -> tuple[int, str]:
    return response.status_code, response.json()["code"]


async def post_request(client: Client, person: Person, email: str) -> httpx.Response:
    path = f"/{person.id}/email-change"
    headers = person.auth | random_ip_header()
    return await client.users("POST", path, json={"email": email}, headers=headers)


async def request_change(backend: Backend, person: Person, email: str) -> str:
    """Request a change, and return the token in the email to the new address."""
    (await post_request(backend, person, email)).raise_for_status()
    query = {"userId": person.id, "confirmedAt": None}
    (change,) = await backend.databases["users"][COLLECTION].find(query).to_list()
    confirmation = await composed_email(backend, f"email-change:{change['_id']}")
    assert confirmation["email"] == email
    return str(confirmation["linkPath"].partition("#")[2])


async def confirm(client: Client, person: Person, token: str) -> httpx.Response:
    path = f"/{person.id}/email-change/confirmation"
    return await client.users("POST", path, json={"token": token}, headers=person.auth)


async def change(backend: Backend, person: Person, email: str) -> Any:
    """Change a verified address, sign in again, and return the email to the old address."""
    token = await request_change(backend, person, email)
    (await confirm(backend, person, token)).raise_for_status()
    await sign_in(backend, person)
    return await notice_email(backend, person, NoticeKind.EMAIL_CHANGED)


async def undo(backend: Backend, email: Any) -> None:
    (await object_to(backend, email)).raise_for_status()
    await backend.drain()


async def register_address(client: Client, email: str) -> httpx.Response:
    body = {"username": uuid.uuid4().hex, "email": email, "password": PASSWORD, "role": "member"}
    return await client.users("POST", "/register", json=body, headers=random_ip_header())


async def test_change_needs_step_up_and_the_link_in_the_same_account(backend: Backend) -> None:
    person = await verified(backend)
    stranger = await backend.register()
    email = new_address()
    with backend.without_step_up():
        assert error(await post_request(backend, person, email)) == (403, "step-up-required")
    replaced = await request_change(backend, person, new_address())
    token = await request_change(backend, person, email)
    for caller, attempt in ((person, replaced), (stranger, token)):
        assert error(await confirm(backend, caller, attempt)) == (404, "email-change-not-found")
    assert keycloak_account(backend, person).record.email == person.email

    assert (await confirm(backend, person, token)).json() == {"email": email}
    assert keycloak_account(backend, person).sessions == []
    profile = await backend.users("GET", f"/{person.id}", headers=person.auth)
    assert profile.json()["account"]["email"] == email
    assert (await confirm(backend, person, token)).status_code == 404


async def test_taken_address_is_revealed_only_to_its_mailbox(backend: Backend) -> None:
    person = await verified(backend)
    other = await backend.register()
    token = await request_change(backend, person, other.email)
    assert error(await confirm(backend, person, token)) == (409, "email-taken")
    assert (await sign_in(backend, person)).json()["account"]["email"] == person.email
    assert await backend.databases["users"][COLLECTION].find_one({"userId": person.id}) is None


async def test_mistyped_address_is_fixed_and_its_mailbox_cannot_undo(backend: Backend) -> None:
    person = await backend.register()
    await confirm(backend, person, await request_change(backend, person, new_address()))
    assert keycloak_account(backend, person).record.is_verified
    notice = await notice_email(backend, person, NoticeKind.UNVERIFIED_EMAIL_CHANGED)
    assert "#" not in notice["linkPath"]
    assert (await register_address(backend, person.email)).status_code == 201


async def test_undo_recovers_the_account_after_chained_changes(backend: Backend) -> None:
    victim = await verified(backend)
    add_second_factor(backend, victim, "attacker's phone", days_ago=1)
    victims_email = await change(backend, victim, new_address())
    attackers_email = await change(backend, victim, new_address())
    assert victims_email["email"] == victim.email
    assert "Location" not in (await backend.delete_account(victim)).headers
    stolen_account = keycloak_account(backend, victim)

    await undo(backend, victims_email)
    await undo(backend, attackers_email)
    account = keycloak_account(backend, victim)
    assert account is not stolen_account
    assert (account.record.email, account.record.is_verified) == (victim.email, True)
    assert (account.sessions, account.second_factors) == ([], [])
    assert (await sign_in(backend, victim)).status_code == 401
    assert (await backend.users("GET", f"/{victim.id}")).is_success
    keycloak = backend.dependency("users", "contacts").accounts

    async def has_reset_link() -> bool:
        return ("reset", victim.email) in keycloak.mails

    await eventually(has_reset_link)


async def test_undo_leaves_an_old_second_factor_in_place(backend: Backend) -> None:
    person = await verified(backend)
    add_second_factor(backend, person, "old", days_ago=30)
    email = await change(backend, person, new_address())
    add_second_factor(backend, person, "new")
    await undo(backend, email)
    assert [factor.id for factor in keycloak_account(backend, person).second_factors] == ["old"]
    assert (await sign_in(backend, person)).status_code == 401


async def test_undo_invalidates_the_attackers_link_that_removes_second_factors(
    backend: Backend,
) -> None:
    victim = await verified(backend)
    email = await change(backend, victim, new_address())
    request = SecurityNoticeRequested(
        kind=NoticeKind.TWO_FACTOR_ENABLED,
        account_id=victim.id,
        objection_deadline=instant_text(utc_now() + timedelta(days=1)),
    )
    await backend.dependency("users", "security_notices").receive(request, victim.id)
    attackers_email = await notice_email(backend, victim, NoticeKind.TWO_FACTOR_ENABLED)
    await undo(backend, email)
    assert error(await object_to(backend, attackers_email)) == (409, "objection-closed")


async def test_old_address_is_reserved_while_it_can_undo(backend: Backend) -> None:
    victim = await verified(backend)
    await change(backend, victim, new_address())
    assert (await register_address(backend, victim.email.upper())).status_code == 400
    other = await backend.register()
    token = await request_change(backend, other, victim.email)
    assert error(await confirm(backend, other, token)) == (409, "email-taken")

    reservations = backend.dependency("users", "sign_in").reservations
    with patch.object(reservations, "is_reserved", side_effect=[False, True]):
        assert (await register_address(backend, victim.email)).status_code == 400
    keycloak = backend.dependency("users", "contacts").accounts
    assert await keycloak.find_subject_by_email(victim.email) is None


async def test_old_address_gets_later_notices_and_undo_removes_accomplices(
    backend: Backend,
) -> None:
    club = await verified(backend, "organization")
    scanner = await join(backend, club, "scanner")
    accomplice = await join(backend, club, "owner")
    email = await change(backend, club, new_address())
    owners_email = await notice_email(backend, accomplice, NoticeKind.EMAIL_CHANGED)
    assert "#" not in owners_email["linkPath"]
    await post_invitation(backend, club, new_address(), "finance")
    await backend.drain()
    query = {"routingKey": NoticeCreated.routing_key, "key": {"$regex": f":{club.id}:"}}
    copy_ids = await backend.databases["users"]["outbox"].distinct("key", query)
    assert {(await composed_email(backend, key))["email"] for key in copy_ids} == {club.email}

    await undo(backend, email)
    team = (await backend.users("GET", f"/organizations/{club.id}/team", headers=club.auth)).json()
    assert [member["userId"] for member in team["members"]] == [scanner.id]
    assert team["invitations"] == []


async def test_measures_follow_the_new_address_until_the_change_is_undone(backend: Backend) -> None:
    admin = Administrator(backend, await backend.administrator())
    banned = await backend.register("organization")
    await admin.decide(await admin.open("profile", banned.id), "hold-payouts")
    await backend.delete_account(banned)
    victim = await verified(backend, "organization")
    email = await change(backend, victim, banned.email)
    assert await enforced(backend, victim.id) == {"hold-payouts"}
    await undo(backend, email)
    assert await enforced(backend, victim.id) == set()


async def test_change_does_not_clear_the_old_address_of_an_open_case(backend: Backend) -> None:
    admin = Administrator(backend, await backend.administrator())
    club = await verified(backend, "organization")
    await admin.open("profile", club.id)
    await change(backend, club, new_address())
    await backend.databases["users"][COLLECTION].delete_many({"userId": club.id})
    successor_id = (await register_address(backend, club.email)).json()["id"]
    assert successor_id in str((await admin.case_of(club.id))["successors"])


async def test_interrupted_change_is_completed_and_survives_an_older_keycloak(
    backend: Backend,
) -> None:
    person = await verified(backend)
    email = new_address()
    token = await request_change(backend, person, email)
    updates = backend.dependency("users", "email_changes").updates
    with patch.object(updates.accounts, "revoke_sessions", side_effect=UnavailableError("down")):
        assert (await confirm(backend, person, token)).status_code == 503
    await updates.recover(person.id, {})
    assert (await notice_email(backend, person, NoticeKind.EMAIL_CHANGED))["email"] == person.email
    account = keycloak_account(backend, person)
    assert account.sessions == []

    async def report(finding: Finding) -> None:
        assert finding.subject == person.id

    account.record = replace(account.record, email=person.email)
    await updates.reapply(person.id, report)
    assert account.record.email == email


async def mailed_link(product: Client, email: str, pattern: str) -> re.Match[str]:
    async def newest_match() -> re.Match[str] | None:
        return re.search(pattern, " ".join(mail["text"] for mail in await product.mails(email)))

    match: re.Match[str] = await eventually(newest_match, seconds=60)
    return match


@pytest.mark.system
async def test_keycloak_applies_a_change_and_its_undo(product: Client) -> None:
    victim = await verified(product)
    email = new_address()
    await post_request(product, victim, email)
    token = (await mailed_link(product, email, r"/email-change/\w+#(\w+)"))[1]
    (await confirm(product, victim, token)).raise_for_status()
    assert (await product.users("POST", "/refresh", json={"refreshToken": victim.refresh})).is_error
    assert (await sign_in(product, victim)).json()["account"]["email"] == email

    link = await mailed_link(product, victim.email, r"(/security-notices/\w+)#(\w+)")
    await product.users("POST", f"{link[1]}/objection", json={"token": link[2]})
    await mailed_link(product, victim.email, "returned to its previous")
    assert (await sign_in(product, victim)).status_code == 401
    contact_path = f"/internal/people/{victim.id}/contact"
    contact = await product.users("GET", contact_path, headers=await product.service())
    assert victim.email in contact.text

    async def has_reset_email() -> bool:
        return any(
            "password" in mail["subject"].lower() for mail in await product.mails(victim.email)
        )

    await eventually(has_reset_email)
