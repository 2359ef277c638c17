import time
import uuid

import httpx
import pytest

from client import PASSWORD, Client, Person, eventually, random_ip_header
from hostile.keycloak_admin import Keycloak
from in_process.backend import Backend
from services.contracts.errors import UnauthenticatedError
from services.kit.identity.session_check import ALIVE_SECONDS, SessionCheck
from services.kit.identity.signing_keys import SigningKeys
from services.kit.identity.verifier import TokenVerifier


@pytest.mark.journey
async def test_registration_returns_tokens_and_full_account(product: Client) -> None:
    name = f"Lunaricò & Co {uuid.uuid4().hex[:6]}"
    body = {"username": name, "email": f"{uuid.uuid4().hex}@example.com", "password": PASSWORD}
    response = await product.users("POST", "/register/", json={**body, "role": "organization"})
    assert response.status_code == 201
    data = response.json()
    assert data["role"] == "organization"
    assert data["account"] == {
        "username": name,
        "email": body["email"],
        "darkMode": False,
        "language": "en",
    }
    assert data["profile"]["name"] == name
    assert data["profile"]["avatar"].endswith("/users/default.png")
    assert data["expiresIn"] > 600
    assert data["refreshExpiresIn"] > 300


@pytest.mark.parametrize("missing", ["username", "email", "password", "role"])
async def test_a_missing_field_is_400_in_plain_text(backend: Backend, missing: str) -> None:
    body = {"username": "x", "email": "x@example.com", "password": PASSWORD, "role": "member"}
    del body[missing]
    response = await backend.users("POST", "/register", json=body)
    assert response.status_code == 400
    assert response.headers["content-type"].startswith("text/plain")
    assert response.headers["access-control-allow-origin"] == "*"
    assert missing in response.text


async def register_with_password(product: Client, password: str) -> int:
    name = uuid.uuid4().hex
    body = {
        "username": name,
        "email": f"{name}@example.com",
        "password": password,
        "role": "member",
    }
    return (await product.users("POST", "/register", json=body)).status_code


@pytest.mark.parametrize("password", ["password123", "EvenToNight2027!"])
async def test_guessable_password_is_rejected(product: Client, password: str) -> None:
    assert await register_with_password(product, password) == 400


async def test_passphrase_of_lower_case_words_is_accepted(product: Client) -> None:
    assert await register_with_password(product, "dancing until the first tram") == 201


async def test_weak_password_returns_400_naming_field(product: Client) -> None:
    body = {"username": uuid.uuid4().hex, "email": f"{uuid.uuid4().hex}@example.com"}
    response = await product.users(
        "POST", "/register", json={**body, "password": "short", "role": "member"}
    )
    assert response.status_code == 400
    assert response.text == "password: minimum length 8."
    person = await product.register()
    passwords = {"currentPassword": PASSWORD, "newPassword": "short", "confirmPassword": "short"}
    path = f"/{person.id}/password"
    response = await product.users("PUT", path, json=passwords, headers=person.auth)
    assert (response.status_code, response.text) == (400, "newPassword: minimum length 8.")


async def test_duplicate_username_or_email_returns_400(product: Client) -> None:
    person = await product.register()
    for change in (
        {"username": person.username.upper(), "email": f"{uuid.uuid4().hex}@example.com"},
        {"username": uuid.uuid4().hex, "email": person.email},
    ):
        body = {"password": "another-Pass-9!", "role": "member", **change}
        response = await product.users("POST", "/register", json=body)
        assert response.status_code == 400, response.text


@pytest.mark.journey
async def test_sign_in_by_username_and_by_email(product: Client) -> None:
    person = await product.register()
    for name in (person.username, person.email):
        body = {"username": name, "password": PASSWORD}
        response = await product.users("POST", "/login", json=body)
        assert response.status_code == 200
        assert response.json()["id"] == person.id


async def test_a_wrong_password_is_401_and_a_bad_body_400(product: Client) -> None:
    person = await product.register()
    wrong = await product.users(
        "POST", "/login", json={"username": person.username, "password": "nope"}
    )
    assert (wrong.status_code, wrong.text) == (401, "wrong username or password")
    assert (await product.users("POST", "/login", json={"username": "x"})).status_code == 400
    assert (await product.users("POST", "/login", content=b"{")).status_code == 400


@pytest.mark.journey
async def test_refresh_returns_new_tokens_or_400_for_invalid_token(product: Client) -> None:
    person = await product.register()
    good = await product.users("POST", "/refresh", json={"refreshToken": person.refresh})
    assert good.status_code == 200
    assert set(good.json()) == {"accessToken", "refreshToken", "expiresIn", "refreshExpiresIn"}
    bad = await product.users("POST", "/refresh", json={"refreshToken": "x.y.z"})
    assert bad.status_code == 400


@pytest.mark.journey
async def test_logout_revokes_session_and_is_idempotent(product: Client) -> None:
    person = await product.register()
    for _ in range(2):
        response = await product.users("POST", "/logout", json={"refreshToken": person.refresh})
        assert (response.status_code, response.content) == (204, b"")
    after = await product.users("POST", "/refresh", json={"refreshToken": person.refresh})
    assert after.status_code == 400


async def _is_signed_in(product: Client, person: Person) -> bool:
    """Return whether a service's session check accepts the token a minute after its issue."""
    environment = product.servers.environment("events")
    realm = f"{environment['KEYCLOAK_URL']}/realms/{environment['KEYCLOAK_REALM']}"
    keys = SigningKeys(realm, product.http)
    issuer = environment["TOKEN_ISSUER"]
    caller = await TokenVerifier(keys, issuer=issuer, audience="eventonight").verify(person.access)
    later = SessionCheck(realm, product.http, lambda: time.time() + ALIVE_SECONDS)
    try:
        await later.check(caller, person.access)
    except UnauthenticatedError:
        return False
    return True


async def test_session_check_rejects_token_after_logout(product: Client) -> None:
    person = await product.register()
    assert await _is_signed_in(product, person)
    await product.users("POST", "/logout", json={"refreshToken": person.refresh})
    assert not await _is_signed_in(product, person)


async def test_session_check_rejects_token_of_disabled_account(product: Client) -> None:
    person = await product.register()
    async with httpx.AsyncClient() as http:
        keycloak = Keycloak(product, http)
        data = await keycloak.call("GET", f"eventonight/users?username={person.username}")
        await keycloak.call("PUT", f"eventonight/users/{data[0]['id']}", {"enabled": False})
    assert not await _is_signed_in(product, person)


async def test_public_keys_are_base64_spki(product: Client) -> None:
    import base64

    from cryptography.hazmat.primitives.serialization import load_der_public_key

    keys = (await product.users("GET", "/public-keys")).json()["keys"]
    assert keys
    for key in keys:
        load_der_public_key(base64.b64decode(key["publicKey"]))


@pytest.mark.journey
async def test_a_new_account_gets_the_verification_mail(product: Client) -> None:
    person = await product.register()
    mails = await eventually(lambda: product.mails(person.email))
    assert mails[0]["subject"] == "Verify email"
    assert "/login-actions/action-token" in mails[0]["text"]


@pytest.mark.journey
async def test_password_reset_sends_email_and_accepts_unknown_addresses(
    product: Client,
) -> None:
    person = await product.register()
    await eventually(lambda: product.mails(person.email))
    for email in (person.email, f"{uuid.uuid4().hex}@example.com"):
        response = await product.users(
            "POST", "/password/forgotten", json={"email": email}, headers=random_ip_header()
        )
        assert response.status_code == 202

    async def reset() -> bool:
        subjects = [mail["subject"] for mail in await product.mails(person.email)]
        return "Reset your EvenToNight password" in subjects

    await eventually(reset)


async def test_only_account_owner_can_resend_verification_email(product: Client) -> None:
    person = await product.register()
    other = await product.register()
    path = f"/{person.id}/verification"
    assert (await product.users("POST", path, headers=person.auth)).status_code == 202
    rejected = await product.users("POST", path, headers=other.auth)
    assert rejected.status_code == 403
    assert rejected.json()["code"] == "forbidden"
