"""In production, a password alone gives no step-up token to the people behind an organization."""

from collections.abc import AsyncIterator, Iterator
from unittest.mock import patch

import httpx
import pytest

from client import PASSWORD, Person, random_ip_header
from fakes import Clock
from in_process.backend import Backend, running
from security.steps import add_second_factor, composed_email
from servers import Servers
from services.kit.messaging import outbox
from services.kit.runtime.clock import utc_now
from teams.steps import join, verified
from users.test_cookie_sessions import sign_in

REQUIRED = "email-code-required"


@pytest.fixture(scope="module")
async def production(servers: Servers) -> AsyncIterator[Backend]:
    settings = {"STEP_UP_EMAIL_CODES": "true"}
    async with running(servers, ("users", "media"), settings=settings) as backend:
        yield backend


@pytest.fixture(autouse=True)
def clock(production: Backend) -> Iterator[Clock]:
    clock = Clock()
    clock.now = utc_now()
    with patch.dict(production.dependency("users", "step_up").email_codes.__dict__, clock=clock):
        yield clock


async def step_up(
    backend: Backend, person: Person, code: str = "", password: str = PASSWORD
) -> httpx.Response:
    body = {"password": password, "emailCode": code}
    headers = person.auth | random_ip_header()
    return await backend.users("POST", "/step-up", json=body, headers=headers)


async def emailed_codes(backend: Backend, person: Person) -> list[str]:
    query = {"key": {"$regex": f"^step-up:{person.id}"}}
    rows = await backend.databases["users"][outbox.COLLECTION].find(query).sort("key").to_list()
    emails = [await composed_email(backend, row["key"]) for row in rows]
    assert all(email["email"] == person.email for email in emails)
    return [email["paragraphs"][1] for email in emails]


async def test_organization_steps_up_with_its_password_and_a_code_that_works_once(
    production: Backend,
) -> None:
    club = await verified(production, "organization")
    assert "stepUpToken" not in (await sign_in(production, club)).json()
    for code in ("", "", "0000 0000 0000", "é"):
        assert (await step_up(production, club, code)).json()["code"] == REQUIRED
    (code,) = await emailed_codes(production, club)

    assert "password: is wrong" in (await step_up(production, club, code, "wrong")).text
    assert (await step_up(production, club, code)).json()["stepUpToken"]
    assert (await step_up(production, club, code)).json()["code"] == REQUIRED
    await step_up(production, club)
    _, next_code = await emailed_codes(production, club)
    assert (await step_up(production, club, next_code)).is_success


@pytest.mark.parametrize(("minutes", "is_valid"), [(5, True), (10, False)])
async def test_code_is_for_one_account_and_expires(
    production: Backend, clock: Clock, minutes: int, *, is_valid: bool
) -> None:
    club = await verified(production, "organization")
    await step_up(production, club)
    (code,) = await emailed_codes(production, club)
    clock.advance(minutes=minutes)
    assert (await step_up(production, await verified(production, "organization"), code)).is_error
    assert (await step_up(production, club, code)).is_success is is_valid


@pytest.mark.parametrize(
    ("factor_type", "days_ago", "needs_code"),
    [("otp", 6, True), ("recovery-authn-codes", 8, True), ("otp", 8, False)],
)
async def test_second_factor_replaces_the_code_once_it_cannot_be_undone(
    production: Backend, factor_type: str, days_ago: int, *, needs_code: bool
) -> None:
    club = await verified(production, "organization")
    add_second_factor(production, club, "phone", factor_type=factor_type, days_ago=days_ago)
    assert (await step_up(production, club)).is_error is needs_code
    assert ("stepUpToken" not in (await sign_in(production, club)).json()) is needs_code


async def test_team_member_needs_a_code_but_a_buyer_and_an_unverified_address_do_not(
    production: Backend,
) -> None:
    club = await verified(production, "organization")
    add_second_factor(production, club, "phone", days_ago=8)
    manager = await join(production, club, "manager")
    assert (await step_up(production, manager)).json()["code"] == REQUIRED
    assert (await step_up(production, await verified(production))).is_success
    assert (await step_up(production, await production.register("organization"))).is_success
