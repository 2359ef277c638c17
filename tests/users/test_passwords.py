"""Tests of password changes, email rate limits and profile sync against a real Keycloak."""

import asyncio
import dataclasses
import json
import re
import unicodedata
import uuid
from collections.abc import AsyncIterator
from typing import Any

import httpx
import pytest

from client import PASSWORD, Client, Person, eventually, random_ip_header
from eventonight_operator.runtime import ca_bundles
from hostile import forgeries
from hostile.keycloak_admin import Keycloak
from security.keycloak_pages import one_time_code
from services.users import domain
from services.users.application.throttle import MAILS_PER_IP, MAILS_PER_RECIPIENT
from services.users.gateways.keycloak import MAX_INDIVIDUAL_REVOCATIONS

REALM = "eventonight"
NEW_PASSWORD = "another-horse-8!"


@pytest.fixture
async def keycloak(product: Client) -> AsyncIterator[Keycloak]:
    async with httpx.AsyncClient(timeout=30, verify=ca_bundles.public()) as http:
        administrator = Keycloak(product, http)
        yield administrator
        await administrator.remove_clients()


async def sign_in(product: Client, name: str, password: str = PASSWORD) -> dict[str, Any]:
    response = await product.users("POST", "/login", json={"username": name, "password": password})
    assert response.status_code == 200, response.text
    data: dict[str, Any] = response.json()
    return data


async def refresh(product: Client, token: str) -> int:
    return (await product.users("POST", "/refresh", json={"refreshToken": token})).status_code


async def change(product: Client, person: Person, current: str, new: str) -> int:
    body = {"currentPassword": current, "newPassword": new, "confirmPassword": new}
    path = f"/{person.id}/password"
    return (await product.users("PUT", path, json=body, headers=person.auth)).status_code


async def account(keycloak: Keycloak, name: str) -> dict[str, Any]:
    rows = await keycloak.call("GET", f"{REALM}/users?exact=true&username={name}")
    data: dict[str, Any] = rows[0]
    return data


@pytest.mark.smoke
async def test_password_change_revokes_all_other_sessions(
    product: Client,
) -> None:
    person = await product.register()
    others = [await sign_in(product, person.username) for _ in range(3)]
    assert await change(product, person, PASSWORD, NEW_PASSWORD) == 204
    assert [await refresh(product, item["refreshToken"]) for item in others] == [400] * 3
    response = await product.users("POST", "/refresh", json={"refreshToken": person.refresh})
    assert response.status_code == 200
    assert await refresh(product, response.json()["refreshToken"]) == 200
    later = await sign_in(product, person.username, NEW_PASSWORD)
    assert await refresh(product, later["refreshToken"]) == 200


async def test_only_one_of_two_concurrent_password_changes_succeeds(
    product: Client,
) -> None:
    person = await product.register()
    second = await sign_in(product, person.username)
    other = dataclasses.replace(
        person, access=second["accessToken"], refresh=second["refreshToken"]
    )
    sessions = (person, other)
    new_passwords = (NEW_PASSWORD, f"{NEW_PASSWORD}?")
    tries = [
        change(product, *item) for item in zip(sessions, [PASSWORD] * 2, new_passwords, strict=True)
    ]
    responses = await asyncio.gather(*tries)
    assert sorted(responses) == [204, 400]
    first = responses.index(204)
    assert await refresh(product, sessions[first].refresh) == 200
    assert await refresh(product, sessions[1 - first].refresh) == 400
    await sign_in(product, person.username, new_passwords[first])


@pytest.mark.parametrize("end", ["new password", "sign-out"])
async def test_token_of_revoked_session_cannot_export_or_delete(product: Client, end: str) -> None:
    person = await product.register()
    headers = await product.stepped_up(person)
    if end == "sign-out":
        await product.users("POST", "/logout", json={"refreshToken": person.refresh})
    else:
        other = await sign_in(product, person.username)
        owner = dataclasses.replace(person, access=other["accessToken"])
        assert await change(product, owner, PASSWORD, NEW_PASSWORD) == 204
    for method, path in (("GET", "/export"), ("DELETE", "")):
        response = await product.users(method, f"/{person.id}{path}", headers=headers)
        assert response.status_code == 401, response.text
    assert (await product.users("GET", f"/{person.id}")).status_code == 200


async def test_password_set_directly_in_keycloak_invalidates_refresh_tokens(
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


async def test_sign_in_with_required_action_returns_403(
    product: Client, keycloak: Keycloak
) -> None:
    person = await product.register()
    row = await account(keycloak, person.username)
    temporary = {"type": "password", "value": NEW_PASSWORD, "temporary": True}
    await keycloak.call("PUT", f"{REALM}/users/{row['id']}/reset-password", temporary)
    # Exceed the failure threshold, to show that these attempts are not counted as failures.
    for _ in range(8):
        body = {"username": person.username, "password": NEW_PASSWORD}
        response = await product.users("POST", "/login", json=body)
        assert response.status_code == 403, response.text
        assert "complete the account setup" in response.text


async def with_second_factor(keycloak: Keycloak, secret: str) -> str:
    """Create a Keycloak account with a TOTP credential and return its username."""
    name = f"otp-{uuid.uuid4().hex[:8]}"
    settings = {"subType": "totp", "digits": 6, "period": 30, "algorithm": "HmacSHA1"}
    otp = {"type": "otp", "secretData": {"value": secret}, "credentialData": settings}
    fields = {
        key: json.dumps(item) if isinstance(item, dict) else item for key, item in otp.items()
    }
    attributes = {"custom_user_id": uuid.uuid4().hex, "registered_role": "member"}
    body = {
        "username": name,
        "email": f"{name}@example.com",
        "enabled": True,
        "attributes": {key: [item] for key, item in attributes.items()},
        "credentials": [{"type": "password", "value": PASSWORD}, fields],
    }
    await keycloak.call("POST", f"{REALM}/users", body)
    row = await account(keycloak, name)
    role = await keycloak.call("GET", f"{REALM}/roles/member")
    await keycloak.call("POST", f"{REALM}/users/{row['id']}/role-mappings/realm", [role])
    return name


async def test_account_with_a_second_factor_signs_in_with_its_code(
    product: Client, keycloak: Keycloak
) -> None:
    secret = uuid.uuid4().hex[:20]
    name = await with_second_factor(keycloak, secret)
    for sign_in_name in (name, f"{name}@example.com"):
        for password in (PASSWORD, "wrong"):
            body = {"username": sign_in_name, "password": password}
            response = await product.users("POST", "/login", json=body)
            assert (response.status_code, "one-time code" in response.text) == (401, True)
    body = {"username": name, "password": PASSWORD, "otp": one_time_code(secret)}
    response = await product.users("POST", "/login", json=body)
    assert response.status_code == 200, response.text


@pytest.mark.parametrize("stored_form", ["NFC", "NFD"])
async def test_password_matches_in_any_unicode_normalization_form(
    product: Client, stored_form: str
) -> None:
    def typed(form: str) -> str:
        return unicodedata.normalize(form, f"{PASSWORD} \N{LATIN SMALL LETTER O WITH DIAERESIS}")  # type: ignore[arg-type]

    name = f"u-{uuid.uuid4().hex[:10]}"
    body = {"username": name, "email": f"{name}@example.com", "role": "member"}
    response = await product.users(
        "POST", "/register", json={**body, "password": typed(stored_form)}
    )
    assert response.status_code == 201
    for form in ("NFC", "NFD"):
        data = await sign_in(product, name, typed(form))
    person = Person(data["id"], name, "", "member", data["accessToken"], data["refreshToken"])
    new = {"currentPassword": typed("NFD"), "newPassword": typed("NFC") + "2"}
    path = f"/{person.id}/password"
    both = {**new, "confirmPassword": typed("NFD") + "2"}
    assert (await product.users("PUT", path, json=both, headers=person.auth)).status_code == 204
    await sign_in(product, name, typed("NFD") + "2")


async def test_password_stored_decomposed_by_keycloak_signs_in(
    product: Client, keycloak: Keycloak
) -> None:
    person = await product.register()
    subject = (await account(keycloak, person.username))["id"]
    value = f"{PASSWORD}e\N{COMBINING ACUTE ACCENT}"
    body = {"type": "password", "value": value, "temporary": False}
    await keycloak.call("PUT", f"{REALM}/users/{subject}/reset-password", body)
    for form in (value, unicodedata.normalize("NFC", value)):
        await sign_in(product, person.username, form)


def test_password_normalization_deduplicates_forms_and_replaces_spaces() -> None:
    assert domain.password_forms("plain") == ("plain",)
    assert domain.new_password("password", "a\N{NO-BREAK SPACE}b") == "a b"


async def test_profile_email_syncs_from_keycloak_on_sign_in_and_refresh(
    product: Client, keycloak: Keycloak
) -> None:
    person = await product.register()
    addresses = [f"{uuid.uuid4().hex[:10]}@example.com" for _ in range(2)]

    async def set_keycloak_email(address: str) -> None:
        present = await account(keycloak, person.username)
        await keycloak.call("PUT", f"{REALM}/users/{present['id']}", present | {"email": address})

    async def profile_names() -> tuple[str, str]:
        response = await product.users("GET", f"/{person.id}", headers=person.auth)
        data = response.json()["account"]
        return data["email"], data["username"]

    await set_keycloak_email(addresses[0])
    await sign_in(product, person.username)
    assert await profile_names() == (addresses[0], person.username)
    await set_keycloak_email(addresses[1])
    assert await refresh(product, person.refresh) == 200
    assert await profile_names() == (addresses[1], person.username)


async def test_reset_emails_are_limited_without_revealing_accounts(product: Client) -> None:
    person = await product.register()
    await eventually(lambda: product.mails(person.email))
    unknown = f"{uuid.uuid4().hex}@example.com"
    emails = [person.email, unknown] * MAILS_PER_RECIPIENT + [person.email.upper(), unknown]
    responses = [
        await product.users(
            "POST",
            "/password/forgotten",
            json={"email": email},
            headers={"X-Forwarded-For": f"203.0.113.{uuid.uuid4().int % 250}"},
        )
        for email in emails
    ]
    assert [item.status_code for item in responses] == [202] * (len(emails) - 2) + [429, 429]
    assert len({item.content for item in responses[:-2]}) == 1

    async def resets() -> int:
        return len(await product.mails(person.email)) - 1

    async def all_sent() -> bool:
        return await resets() >= MAILS_PER_RECIPIENT

    await eventually(all_sent)
    assert await resets() == MAILS_PER_RECIPIENT


async def test_too_many_reset_requests_from_one_ip_return_429(product: Client) -> None:
    headers = {"X-Forwarded-For": f"2001:db8:{uuid.uuid4().hex[:4]}::1"}
    for known in (False, True):
        email = (await product.register()).email if known else "nobody@example.com"
        body = {"email": email}
        for _ in range(0 if known else MAILS_PER_IP):
            other = {"email": f"{uuid.uuid4().hex}@example.com"}
            await product.users("POST", "/password/forgotten", json=other, headers=headers)
        response = await product.users("POST", "/password/forgotten", json=body, headers=headers)
        assert response.status_code == 429
        assert 0 < int(response.headers["Retry-After"]) <= 3600


async def test_verification_emails_are_rate_limited(product: Client) -> None:
    person = await product.register()
    await eventually(lambda: product.mails(person.email))
    path = f"/{person.id}/verification"
    responses = [await product.users("POST", path, headers=person.auth) for _ in range(5)]
    statuses = [item.status_code for item in responses]
    assert statuses == [202] * (MAILS_PER_RECIPIENT - 1) + [429] * (6 - MAILS_PER_RECIPIENT)
    assert responses[-1].headers["Retry-After"]
    assert len(await product.mails(person.email)) == MAILS_PER_RECIPIENT


async def test_password_reset_link_expires_after_one_hour(product: Client) -> None:
    person = await product.register()
    await product.users(
        "POST", "/password/forgotten", json={"email": person.email}, headers=random_ip_header()
    )

    async def mailed() -> dict[str, Any] | None:
        texts = [item["text"] for item in await product.mails(person.email)]
        keys = re.findall(r"action-token\?key=[^.]+\.([^.]+)", "\n".join(texts))
        data = map(forgeries.decoded, keys)
        return next((item for item in data if item["typ"] == "execute-actions"), None)

    token = await eventually(mailed)
    assert token["exp"] - token["iat"] == 3600


async def test_password_change_revokes_attacker_with_many_sessions(product: Client) -> None:
    thief = await product.register()
    *_, owner = [
        await sign_in(product, thief.username) for _ in range(MAX_INDIVIDUAL_REVOCATIONS + 1)
    ]
    person = dataclasses.replace(thief, access=owner["accessToken"])
    assert await change(product, person, PASSWORD, NEW_PASSWORD) == 204
    assert (await product.users("DELETE", f"/{thief.id}", headers=thief.auth)).status_code == 401
    later = await sign_in(product, person.username, NEW_PASSWORD)
    assert await refresh(product, later["refreshToken"]) == 200
