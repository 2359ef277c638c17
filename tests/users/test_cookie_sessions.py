"""Tests of browser sessions: the HttpOnly refresh cookie and the same-origin check."""

import re
import uuid
from http.cookies import Morsel, SimpleCookie
from typing import Any, Final

import httpx
import pytest
from litestar.testing import create_async_test_client

from client import PASSWORD, Client, Person
from fakes import Clock, Database
from in_process.backend import Backend
from services.users.application.sign_in import SignInUseCases
from services.users.http.cookie_sessions import COOKIE, BrowserSessionController
from users.fakes import Accounts

NEW_PASSWORD: Final = "another-Horse-8!"
ROUTES: Final = (
    ("POST", "/session"),
    ("POST", "/session/registration"),
    ("PUT", "/session"),
    ("DELETE", "/session"),
)


async def browser_request(
    product: Client, method: str, path: str = "/session", token: str = "", **body: str
) -> httpx.Response:
    """Send a same-origin browser request to a session route."""
    headers = {"Origin": product.servers.url("users")}
    headers |= {"Cookie": f"{COOKIE}={token}"} if token else {}
    return await product.users(method, path, headers=headers, json=body or None)


async def sign_in(product: Client, person: Person) -> httpx.Response:
    response = await browser_request(product, "POST", username=person.username, password=PASSWORD)
    assert response.status_code == 200, response.text
    return response


def cookie(response: httpx.Response) -> "Morsel[str]":
    """Return the session cookie that a response sets."""
    return SimpleCookie(response.headers["set-cookie"])[COOKIE]


def assert_token_only_in_cookie(response: httpx.Response) -> None:
    """Assert that the refresh token is in the cookie and not in the response body."""
    assert cookie(response).value
    assert cookie(response).value not in response.text
    assert "refresh" not in response.text.lower()


@pytest.mark.journey
async def test_sign_in_sets_httponly_cookie_scoped_to_session_routes(product: Client) -> None:
    person = await product.register()
    site = product.servers.setup.paths
    response = await product.gateway(
        "POST",
        "/api/users/session",
        json={"username": person.username, "password": PASSWORD},
        headers={"Origin": f"http://{site.host}"},
    )
    assert response.status_code == 200, response.text
    session_cookie = cookie(response)
    assert session_cookie["path"] == "/api/users/session"
    assert session_cookie["httponly"] is True
    assert session_cookie["samesite"].lower() == "strict"
    assert int(session_cookie["max-age"]) > 300
    assert response.json()["id"] == person.id
    assert_token_only_in_cookie(response)


async def test_session_cookie_is_secure_for_https_origin(backend: Backend) -> None:
    person = await backend.register()
    origin = backend.servers.url("users").replace("http:", "https:")
    body = {"username": person.username, "password": PASSWORD}
    response = await backend.users("POST", "/session", json=body, headers={"Origin": origin})
    assert cookie(response)["secure"] is True
    assert not cookie(await sign_in(backend, person))["secure"]


async def test_registration_creates_browser_session(backend: Backend) -> None:
    name = f"u-{uuid.uuid4().hex[:10]}"
    body = {"username": name, "email": f"{name}@example.com", "password": PASSWORD}
    response = await browser_request(
        backend, "POST", "/session/registration", **body, role="member"
    )
    assert response.status_code == 201, response.text
    assert response.json()["account"]["username"] == name
    assert_token_only_in_cookie(response)
    renewed = await browser_request(backend, "PUT", token=cookie(response).value)
    assert renewed.json()["id"] == response.json()["id"]


async def test_renewing_returns_a_new_token_and_the_user(product: Client) -> None:
    person = await product.register()
    signed_in = await sign_in(product, person)
    renewed = await browser_request(product, "PUT", token=cookie(signed_in).value)
    assert renewed.status_code == 200, renewed.text
    assert_token_only_in_cookie(renewed)
    session = renewed.json()
    assert (session["id"], session["account"]["email"]) == (person.id, person.email)
    assert session["accessToken"] != signed_in.json()["accessToken"]
    auth = {"Authorization": f"Bearer {session['accessToken']}"}
    own = await product.users("GET", f"/{person.id}", headers=auth)
    assert own.json()["account"]["email"] == person.email


@pytest.mark.parametrize("token", ["", "x.y.z", "x" * 9_000])
async def test_invalid_session_cookie_fails_refresh_but_allows_sign_out(
    product: Client, token: str
) -> None:
    rejected = await browser_request(product, "PUT", token=token)
    assert (rejected.status_code, rejected.json()["code"]) == (401, "unauthenticated")
    assert (await browser_request(product, "DELETE", token=token)).status_code == 204


async def test_sign_out_revokes_keycloak_session(product: Client) -> None:
    person = await product.register()
    token = cookie(await sign_in(product, person)).value
    ended = await browser_request(product, "DELETE", token=token)
    assert (ended.status_code, ended.content) == (204, b"")
    assert (cookie(ended).value, cookie(ended)["max-age"]) == ("", "0")
    assert (await browser_request(product, "PUT", token=token)).status_code == 401
    refreshed = await product.users("POST", "/refresh", json={"refreshToken": token})
    assert refreshed.status_code == 400


async def test_sign_out_clears_cookie_during_keycloak_outage() -> None:
    keycloak = Accounts(Database(), Clock())
    keycloak.unavailable = True
    others: dict[str, Any] = dict.fromkeys(SignInUseCases.__dataclass_fields__)
    dependencies = {
        "sign_in": lambda: SignInUseCases(**{**others, "accounts": keycloak}),
        "profiles": lambda: None,
        "invitations": lambda: None,
        "step_up": lambda: None,
        "trusted_proxies": lambda: None,
    }
    async with create_async_test_client(
        BrowserSessionController, dependencies=dependencies
    ) as client:
        headers = {"Origin": str(client.base_url), "Cookie": f"{COOKIE}=x"}
        response = await client.delete("/session", headers=headers)
    assert (response.status_code, response.json()["code"]) == (503, "unavailable")
    assert cookie(response)["max-age"] == "0"


@pytest.mark.parametrize("origin", ["http://elsewhere.example", "http://sub.127.0.0.1", "null", ""])
@pytest.mark.parametrize(("method", "path"), ROUTES)
async def test_cross_origin_session_request_returns_403(
    backend: Backend, method: str, path: str, origin: str
) -> None:
    headers = {"Origin": origin} if origin else {}
    response = await backend.users(method, path, headers=headers)
    assert (response.status_code, response.json()["code"]) == (403, "forbidden")
    assert "set-cookie" not in response.headers


async def test_password_change_revokes_other_browser_sessions(product: Client) -> None:
    person = await product.register()
    own, other = [await sign_in(product, person) for _ in range(2)]
    changed = await product.users(
        "PUT",
        f"/{person.id}/password",
        headers={"Authorization": f"Bearer {own.json()['accessToken']}"},
        json={
            "currentPassword": PASSWORD,
            "newPassword": NEW_PASSWORD,
            "confirmPassword": NEW_PASSWORD,
        },
    )
    assert changed.status_code == 204, changed.text
    assert (await browser_request(product, "PUT", token=cookie(other).value)).status_code == 401
    assert (await browser_request(product, "PUT", token=cookie(own).value)).status_code == 200


@pytest.mark.parametrize(("name", "prefix"), [("Zoë Rossi", "zoe"), ("王小明", "member")])
async def test_registration_without_username_generates_one_and_signs_in_by_email(
    backend: Backend, name: str, prefix: str
) -> None:
    email = f"{uuid.uuid4().hex}@example.com"
    body = {"name": name, "email": email, "password": PASSWORD, "role": "member"}
    user = (await browser_request(backend, "POST", "/session/registration", **body)).json()
    assert user["profile"]["name"] == name
    assert re.fullmatch(rf"{prefix}-[0-9a-f]{{8}}", user["account"]["username"])
    session = await browser_request(backend, "POST", username=email, password=PASSWORD)
    assert session.json()["id"] == user["id"]
    repeated = await browser_request(backend, "POST", "/session/registration", **body)
    assert repeated.json()["code"] == "already-registered"


async def test_registration_without_username_or_name_returns_400(backend: Backend) -> None:
    body = {"email": "nameless@example.com", "password": PASSWORD, "role": "member"}
    response = await browser_request(backend, "POST", "/session/registration", **body)
    assert response.status_code == 400
    assert "username" in response.text
