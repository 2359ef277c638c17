"""A changed password ends the other sessions; mails are few; Keycloak owns names and addresses."""

import asyncio
import dataclasses
import hmac
import json
import re
import time
import unicodedata
import uuid
from collections.abc import AsyncIterator
from typing import Any

import httpx
import pytest

from client import PASSWORD, Client, Person, eventually, from_elsewhere
from eventonight_operator.runtime import authorities
from hostile import forgeries
from hostile.keycloak_admin import Keycloak
from services.users import domain
from services.users.application.throttle import MAILS_FROM_ADDRESS, MAILS_TO_TARGET
from services.users.gateways.keycloak import MAX_ENDED

REALM = "eventonight"
NEW_PASSWORD = "another-horse-8!"


@pytest.fixture
async def keycloak(product: Client) -> AsyncIterator[Keycloak]:
    async with httpx.AsyncClient(timeout=30, verify=authorities.public()) as http:
        administrator = Keycloak(product, http)
        yield administrator
        await administrator.remove_clients()


async def sign_in(product: Client, name: str, password: str = PASSWORD) -> dict[str, Any]:
    answer = await product.users("POST", "/login", json={"username": name, "password": password})
    assert answer.status_code == 200, answer.text
    found: dict[str, Any] = answer.json()
    return found


async def refresh(product: Client, token: str) -> int:
    return (await product.users("POST", "/refresh", json={"refreshToken": token})).status_code


async def change(product: Client, person: Person, current: str, new: str) -> int:
    body = {"currentPassword": current, "newPassword": new, "confirmPassword": new}
    path = f"/{person.id}/password"
    return (await product.users("PUT", path, json=body, headers=person.auth)).status_code


async def account(keycloak: Keycloak, name: str) -> dict[str, Any]:
    rows = await keycloak.call("GET", f"{REALM}/users?exact=true&username={name}")
    found: dict[str, Any] = rows[0]
    return found


async def test_a_changed_password_ends_every_session_but_the_one_that_changed_it(
    product: Client,
) -> None:
    person = await product.register()
    others = [await sign_in(product, person.username) for _ in range(3)]
    assert await change(product, person, PASSWORD, NEW_PASSWORD) == 204
    assert [await refresh(product, one["refreshToken"]) for one in others] == [400] * 3
    answer = await product.users("POST", "/refresh", json={"refreshToken": person.refresh})
    assert answer.status_code == 200
    assert await refresh(product, answer.json()["refreshToken"]) == 200
    later = await sign_in(product, person.username, NEW_PASSWORD)
    assert await refresh(product, later["refreshToken"]) == 200


async def test_of_two_who_change_a_password_at_once_one_does_and_stays_signed_in(
    product: Client,
) -> None:
    person = await product.register()
    second = await sign_in(product, person.username)
    other = dataclasses.replace(
        person, access=second["accessToken"], refresh=second["refreshToken"]
    )
    people = (person, other)
    wanted = (NEW_PASSWORD, f"{NEW_PASSWORD}?")
    tries = [change(product, *one) for one in zip(people, [PASSWORD] * 2, wanted, strict=True)]
    answers = await asyncio.gather(*tries)
    assert sorted(answers) == [204, 400]
    first = answers.index(204)
    assert await refresh(product, people[first].refresh) == 200
    assert await refresh(product, people[1 - first].refresh) == 400
    await sign_in(product, person.username, wanted[first])


@pytest.mark.parametrize("end", ["new password", "sign-out"])
async def test_token_of_an_ended_session_neither_exports_nor_deletes(
    product: Client, end: str
) -> None:
    person = await product.register()
    if end == "sign-out":
        await product.users("POST", "/logout", json={"refreshToken": person.refresh})
    else:
        other = await sign_in(product, person.username)
        owner = dataclasses.replace(person, access=other["accessToken"])
        assert await change(product, owner, PASSWORD, NEW_PASSWORD) == 204
    for method, path in (("GET", "/export"), ("DELETE", "")):
        answer = await product.users(method, f"/{person.id}{path}", headers=person.auth)
        assert answer.status_code == 401, answer.text
    assert (await product.users("GET", f"/{person.id}")).status_code == 200


async def test_a_password_set_past_us_ends_every_session(
    product: Client, keycloak: Keycloak
) -> None:
    person = await product.register()
    assert await change(product, person, PASSWORD, NEW_PASSWORD) == 204
    other = await sign_in(product, person.username, NEW_PASSWORD)
    subject = (await account(keycloak, person.username))["id"]
    # Tokens and passwords are dated in whole seconds.
    await asyncio.sleep(1.1)
    body = {"type": "password", "value": PASSWORD, "temporary": False}
    await keycloak.call("PUT", f"{REALM}/users/{subject}/reset-password", body)
    assert await refresh(product, other["refreshToken"]) == 400
    assert await refresh(product, person.refresh) == 400
    assert await refresh(product, (await sign_in(product, person.username))["refreshToken"]) == 200


async def test_right_password_of_an_account_with_a_required_action_is_told_where_to_finish(
    product: Client, keycloak: Keycloak
) -> None:
    person = await product.register()
    row = await account(keycloak, person.username)
    temporary = {"type": "password", "value": NEW_PASSWORD, "temporary": True}
    await keycloak.call("PUT", f"{REALM}/users/{row['id']}/reset-password", temporary)
    # More often than wrong passwords are let through.
    for _ in range(8):
        body = {"username": person.username, "password": NEW_PASSWORD}
        answer = await product.users("POST", "/login", json=body)
        assert answer.status_code == 403, answer.text
        assert "/realms/eventonight/account" in answer.text


async def with_second_factor(keycloak: Keycloak, secret: str) -> str:
    """Make an account that has a one-time password, as Keycloak's account page would; return it."""
    name = f"otp-{uuid.uuid4().hex[:8]}"
    settings = {"subType": "totp", "digits": 6, "period": 30, "algorithm": "HmacSHA1"}
    otp = {"type": "otp", "secretData": {"value": secret}, "credentialData": settings}
    fields = {key: json.dumps(one) if isinstance(one, dict) else one for key, one in otp.items()}
    own = {"custom_user_id": uuid.uuid4().hex, "registered_role": "member"}
    body = {
        "username": name,
        "email": f"{name}@example.com",
        "enabled": True,
        "attributes": {key: [one] for key, one in own.items()},
        "credentials": [{"type": "password", "value": PASSWORD}, fields],
    }
    await keycloak.call("POST", f"{REALM}/users", body)
    row = await account(keycloak, name)
    role = await keycloak.call("GET", f"{REALM}/roles/member")
    await keycloak.call("POST", f"{REALM}/users/{row['id']}/role-mappings/realm", [role])
    return name


def one_time_code(secret: str) -> str:
    """Return the present code (RFC 6238)."""
    counter = int(time.time() // 30).to_bytes(8, "big")
    digest = hmac.digest(secret.encode(), counter, "sha1")
    start = digest[-1] & 15
    number = int.from_bytes(digest[start : start + 4], "big") & 0x7FFFFFFF
    return f"{number % 1_000_000:06}"


async def test_account_with_a_second_factor_signs_in_with_its_code(
    product: Client, keycloak: Keycloak
) -> None:
    secret = uuid.uuid4().hex[:20]
    name = await with_second_factor(keycloak, secret)
    for given in (name, f"{name}@example.com"):
        for password in (PASSWORD, "wrong"):
            body = {"username": given, "password": password}
            answer = await product.users("POST", "/login", json=body)
            assert (answer.status_code, "one-time code" in answer.text) == (401, True)
    body = {"username": name, "password": PASSWORD, "otp": one_time_code(secret)}
    answer = await product.users("POST", "/login", json=body)
    assert answer.status_code == 200, answer.text


@pytest.mark.parametrize("kept", ["NFC", "NFD"])
async def test_a_password_is_the_same_however_it_is_composed(product: Client, kept: str) -> None:
    def typed(form: str) -> str:
        return unicodedata.normalize(form, f"{PASSWORD} \N{LATIN SMALL LETTER O WITH DIAERESIS}")  # type: ignore[arg-type]

    name = f"u-{uuid.uuid4().hex[:10]}"
    body = {"username": name, "email": f"{name}@example.com", "role": "member"}
    answer = await product.users("POST", "/register", json={**body, "password": typed(kept)})
    assert answer.status_code == 201
    for form in ("NFC", "NFD"):
        found = await sign_in(product, name, typed(form))
    person = Person(found["id"], name, "", "member", found["accessToken"], found["refreshToken"])
    new = {"currentPassword": typed("NFD"), "newPassword": typed("NFC") + "2"}
    path = f"/{person.id}/password"
    both = {**new, "confirmPassword": typed("NFD") + "2"}
    assert (await product.users("PUT", path, json=both, headers=person.auth)).status_code == 204
    await sign_in(product, name, typed("NFD") + "2")


async def test_a_password_that_keycloaks_page_kept_decomposed_signs_in(
    product: Client, keycloak: Keycloak
) -> None:
    person = await product.register()
    subject = (await account(keycloak, person.username))["id"]
    value = f"{PASSWORD}e\N{COMBINING ACUTE ACCENT}"
    body = {"type": "password", "value": value, "temporary": False}
    await keycloak.call("PUT", f"{REALM}/users/{subject}/reset-password", body)
    for form in (value, unicodedata.normalize("NFC", value)):
        await sign_in(product, person.username, form)


def test_password_forms_are_one_where_nothing_can_be_composed() -> None:
    assert domain.password_forms("plain") == ("plain",)
    assert domain.secret("password", "a\N{NO-BREAK SPACE}b") == "a b"


async def test_the_profile_follows_the_address_and_name_that_keycloak_has(
    product: Client, keycloak: Keycloak
) -> None:
    person = await product.register()
    addresses = [f"{uuid.uuid4().hex[:10]}@example.com" for _ in range(2)]

    async def moved(address: str) -> None:
        present = await account(keycloak, person.username)
        await keycloak.call("PUT", f"{REALM}/users/{present['id']}", present | {"email": address})

    async def shown() -> tuple[str, str]:
        answer = await product.users("GET", f"/{person.id}", headers=person.auth)
        found = answer.json()["account"]
        return found["email"], found["username"]

    await moved(addresses[0])
    await sign_in(product, person.username)
    assert await shown() == (addresses[0], person.username)
    await moved(addresses[1])
    assert await refresh(product, person.refresh) == 200
    assert await shown() == (addresses[1], person.username)


async def test_the_account_page_changes_neither_address_nor_name_nor_language(
    product: Client, keycloak: Keycloak
) -> None:
    person = await product.register()
    login = await keycloak.add_client(
        REALM, directAccessGrantsEnabled=True, serviceAccountsEnabled=False
    )
    form = {**login, "grant_type": "password", "username": person.username, "password": PASSWORD}
    token = (await keycloak.token(REALM, **form))["access_token"]
    url = f"{keycloak.base}/realms/{REALM}/account"
    headers = {"Authorization": f"Bearer {token}", "Accept": "application/json"}
    before = (await product.http.get(url, headers=headers)).json()
    for field in ("email", "username", "firstName", "lastName"):
        body = {**before, field: f"x{uuid.uuid4().hex[:8]}@example.com"}
        await product.http.post(url, json=body, headers=headers)
        after = (await product.http.get(url, headers=headers)).json()
        assert after.get(field) == before.get(field), field
    body = {**before, "attributes": {**before.get("attributes", {}), "locale": ["de"]}}
    await product.http.post(url, json=body, headers=headers)
    assert (await account(keycloak, person.username))["attributes"]["locale"] == ["en"]


async def test_a_few_resets_are_mailed_and_every_answer_is_the_same(product: Client) -> None:
    person = await product.register()
    await eventually(lambda: product.mails(person.email))
    asked = [person.email, person.email.upper(), "nobody@example.com"] * 4
    answers = [
        await product.users(
            "POST",
            "/password/forgotten",
            json={"email": email},
            headers={"X-Forwarded-For": f"203.0.113.{uuid.uuid4().int % 250}"},
        )
        for email in asked
    ]
    assert [one.status_code for one in answers] == [202] * len(asked)
    assert len({one.content for one in answers}) == 1

    async def resets() -> int:
        return len(await product.mails(person.email)) - 1

    async def all_sent() -> bool:
        return await resets() >= MAILS_TO_TARGET

    await eventually(all_sent)
    assert await resets() == MAILS_TO_TARGET


async def test_an_address_that_asks_for_many_mails_is_told_to_wait(product: Client) -> None:
    headers = {"X-Forwarded-For": f"2001:db8:{uuid.uuid4().hex[:4]}::1"}
    for known in (False, True):
        email = (await product.register()).email if known else "nobody@example.com"
        body = {"email": email}
        for _ in range(0 if known else MAILS_FROM_ADDRESS):
            await product.users("POST", "/password/forgotten", json=body, headers=headers)
        answer = await product.users("POST", "/password/forgotten", json=body, headers=headers)
        assert answer.status_code == 429
        assert 0 < int(answer.headers["Retry-After"]) <= 3600


async def test_a_verification_is_mailed_a_few_times(product: Client) -> None:
    person = await product.register()
    await eventually(lambda: product.mails(person.email))
    path = f"/{person.id}/verification"
    answers = [await product.users("POST", path, headers=person.auth) for _ in range(5)]
    statuses = [one.status_code for one in answers]
    assert statuses == [202] * (MAILS_TO_TARGET - 1) + [429] * (6 - MAILS_TO_TARGET)
    assert answers[-1].headers["Retry-After"]
    assert len(await product.mails(person.email)) == MAILS_TO_TARGET


async def test_a_link_that_sets_a_new_password_is_open_for_an_hour(product: Client) -> None:
    person = await product.register()
    await product.users(
        "POST", "/password/forgotten", json={"email": person.email}, headers=from_elsewhere()
    )

    async def mailed() -> dict[str, Any] | None:
        texts = [one["text"] for one in await product.mails(person.email)]
        keys = re.findall(r"action-token\?key=[^.]+\.([^.]+)", "\n".join(texts))
        found = map(forgeries.decoded, keys)
        return next((one for one in found if one["typ"] == "execute-actions"), None)

    token = await eventually(mailed)
    assert token["exp"] - token["iat"] == 3600


async def test_a_thief_keeps_no_session_by_beginning_very_many(product: Client) -> None:
    thief = await product.register()
    *_, owner = [await sign_in(product, thief.username) for _ in range(MAX_ENDED + 1)]
    person = dataclasses.replace(thief, access=owner["accessToken"])
    assert await change(product, person, PASSWORD, NEW_PASSWORD) == 204
    assert (await product.users("DELETE", f"/{thief.id}", headers=thief.auth)).status_code == 401
    later = await sign_in(product, person.username, NEW_PASSWORD)
    assert await refresh(product, later["refreshToken"]) == 200
