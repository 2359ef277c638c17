import time
import uuid

import httpx
import pytest

from client import PASSWORD, Client, Person, eventually, from_elsewhere
from hostile.keycloak_admin import Keycloak
from in_process.backend import Backend
from services.contracts.errors import UnauthenticatedError
from services.kit.identity.session_check import ALIVE_SECONDS, SessionCheck
from services.kit.identity.signing_keys import SigningKeys
from services.kit.identity.verifier import TokenVerifier


@pytest.mark.journey
async def test_registering_signs_in_with_the_whole_account(product: Client) -> None:
    name = f"Cocoricò & Co {uuid.uuid4().hex[:6]}"
    body = {"username": name, "email": f"{uuid.uuid4().hex}@example.com", "password": PASSWORD}
    answer = await product.users("POST", "/register/", json={**body, "role": "organization"})
    assert answer.status_code == 201
    found = answer.json()
    assert found["role"] == "organization"
    assert found["account"] == {
        "username": name,
        "email": body["email"],
        "darkMode": False,
        "language": "en",
    }
    assert found["profile"]["name"] == name
    assert found["profile"]["avatar"].endswith("/users/default.png")
    assert found["expiresIn"] > 600
    assert found["refreshExpiresIn"] > 300


@pytest.mark.parametrize("missing", ["username", "email", "password", "role"])
async def test_a_missing_field_is_400_in_plain_text(backend: Backend, missing: str) -> None:
    body = {"username": "x", "email": "x@example.com", "password": PASSWORD, "role": "member"}
    del body[missing]
    answer = await backend.users("POST", "/register", json=body)
    assert answer.status_code == 400
    assert answer.headers["content-type"].startswith("text/plain")
    assert answer.headers["access-control-allow-origin"] == "*"
    assert missing in answer.text


async def test_a_weak_password_is_refused_in_words_that_name_its_field(product: Client) -> None:
    body = {"username": uuid.uuid4().hex, "email": f"{uuid.uuid4().hex}@example.com"}
    answer = await product.users(
        "POST", "/register", json={**body, "password": "short", "role": "member"}
    )
    assert answer.status_code == 400
    assert answer.text == "password: minimum length 8."
    person = await product.register()
    passwords = {"currentPassword": PASSWORD, "newPassword": "short", "confirmPassword": "short"}
    path = f"/{person.id}/password"
    answer = await product.users("PUT", path, json=passwords, headers=person.auth)
    assert (answer.status_code, answer.text) == (400, "newPassword: minimum length 8.")


async def test_a_name_is_taken_once_whatever_its_case(product: Client) -> None:
    person = await product.register()
    for change in (
        {"username": person.username.upper(), "email": f"{uuid.uuid4().hex}@example.com"},
        {"username": uuid.uuid4().hex, "email": person.email},
    ):
        body = {"password": "another-Pass-9!", "role": "member", **change}
        answer = await product.users("POST", "/register", json=body)
        assert answer.status_code == 400, answer.text


@pytest.mark.journey
async def test_sign_in_by_username_and_by_email(product: Client) -> None:
    person = await product.register()
    for name in (person.username, person.email):
        body = {"username": name, "password": PASSWORD}
        answer = await product.users("POST", "/login", json=body)
        assert answer.status_code == 200
        assert answer.json()["id"] == person.id


async def test_a_wrong_password_is_401_and_a_bad_body_400(product: Client) -> None:
    person = await product.register()
    wrong = await product.users(
        "POST", "/login", json={"username": person.username, "password": "nope"}
    )
    assert (wrong.status_code, wrong.text) == (401, "wrong username or password")
    assert (await product.users("POST", "/login", json={"username": "x"})).status_code == 400
    assert (await product.users("POST", "/login", content=b"{")).status_code == 400


@pytest.mark.journey
async def test_refresh_renews_and_a_refused_one_is_400(product: Client) -> None:
    person = await product.register()
    good = await product.users("POST", "/refresh", json={"refreshToken": person.refresh})
    assert good.status_code == 200
    assert set(good.json()) == {"accessToken", "refreshToken", "expiresIn", "refreshExpiresIn"}
    bad = await product.users("POST", "/refresh", json={"refreshToken": "x.y.z"})
    assert bad.status_code == 400


@pytest.mark.journey
async def test_logout_ends_the_session_and_is_fine_twice(product: Client) -> None:
    person = await product.register()
    for _ in range(2):
        answer = await product.users("POST", "/logout", json={"refreshToken": person.refresh})
        assert (answer.status_code, answer.content) == (204, b"")
    after = await product.users("POST", "/refresh", json={"refreshToken": person.refresh})
    assert after.status_code == 400


async def _is_signed_in(product: Client, person: Person) -> bool:
    """Tell what a service will know a minute after a token was issued."""
    told = product.servers.environment("events")
    realm = f"{told['KEYCLOAK_URL']}/realms/{told['KEYCLOAK_REALM']}"
    keys = SigningKeys(realm, product.http)
    issuer = told["TOKEN_ISSUER"]
    caller = await TokenVerifier(keys, issuer=issuer, audience="eventonight").verify(person.access)
    later = SessionCheck(realm, product.http, lambda: time.time() + ALIVE_SECONDS)
    try:
        await later.check(caller, person.access)
    except UnauthenticatedError:
        return False
    return True


async def test_token_of_an_ended_session_is_told_from_others(product: Client) -> None:
    person = await product.register()
    assert await _is_signed_in(product, person)
    await product.users("POST", "/logout", json={"refreshToken": person.refresh})
    assert not await _is_signed_in(product, person)


async def test_token_of_a_disabled_account_is_told_from_others(product: Client) -> None:
    person = await product.register()
    async with httpx.AsyncClient() as http:
        keycloak = Keycloak(product, http)
        found = await keycloak.call("GET", f"eventonight/users?username={person.username}")
        await keycloak.call("PUT", f"eventonight/users/{found[0]['id']}", {"enabled": False})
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
async def test_a_forgotten_password_is_mailed_and_says_nothing_of_strangers(
    product: Client,
) -> None:
    person = await product.register()
    await eventually(lambda: product.mails(person.email))
    for email in (person.email, f"{uuid.uuid4().hex}@example.com"):
        answer = await product.users(
            "POST", "/password/forgotten", json={"email": email}, headers=from_elsewhere()
        )
        assert answer.status_code == 202

    async def reset() -> bool:
        subjects = [one["subject"] for one in await product.mails(person.email)]
        return "The link for your EvenToNight account" in subjects

    await eventually(reset)


async def test_verification_can_be_asked_for_again_by_the_owner_only(product: Client) -> None:
    person = await product.register()
    other = await product.register()
    path = f"/{person.id}/verification"
    assert (await product.users("POST", path, headers=person.auth)).status_code == 202
    refused = await product.users("POST", path, headers=other.auth)
    assert refused.status_code == 403
    assert refused.json()["code"] == "forbidden"
