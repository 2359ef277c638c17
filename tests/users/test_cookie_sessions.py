"""A page's session is in a cookie that no script reads, and no other page can use."""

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
from services.users.http.cookie_sessions import COOKIE, PageSessionController
from users.fakes import Accounts

NEW_PASSWORD: Final = "another-Horse-8!"
ROUTES: Final = (
    ("POST", "/session"),
    ("POST", "/session/registration"),
    ("PUT", "/session"),
    ("DELETE", "/session"),
)


async def ask(
    product: Client, method: str, path: str = "/session", token: str = "", **body: str
) -> httpx.Response:
    """Ask as a page of the service's own host."""
    headers = {"Origin": product.servers.url("users")}
    headers |= {"Cookie": f"{COOKIE}={token}"} if token else {}
    return await product.users(method, path, headers=headers, json=body or None)


async def begin(product: Client, person: Person) -> httpx.Response:
    answer = await ask(product, "POST", username=person.username, password=PASSWORD)
    assert answer.status_code == 200, answer.text
    return answer


def cookie(answer: httpx.Response) -> "Morsel[str]":
    """Return the session's cookie as it was set."""
    return SimpleCookie(answer.headers["set-cookie"])[COOKIE]


def check_secret(answer: httpx.Response) -> None:
    """Check that the refresh token is in the cookie alone."""
    assert cookie(answer).value
    assert cookie(answer).value not in answer.text
    assert "refresh" not in answer.text.lower()


@pytest.mark.journey
async def test_signing_in_sets_a_cookie_for_these_routes_alone(product: Client) -> None:
    person = await product.register()
    site = product.servers.setup.site
    answer = await product.gateway(
        "POST",
        "/api/users/session",
        json={"username": person.username, "password": PASSWORD},
        headers={"Origin": f"http://{site.host}"},
    )
    assert answer.status_code == 200, answer.text
    found = cookie(answer)
    assert found["path"] == "/api/users/session"
    assert found["httponly"] is True
    assert found["samesite"].lower() == "strict"
    assert int(found["max-age"]) > 300
    assert answer.json()["id"] == person.id
    check_secret(answer)


async def test_the_cookie_is_for_https_alone_where_the_page_is(backend: Backend) -> None:
    person = await backend.register()
    origin = backend.servers.url("users").replace("http:", "https:")
    body = {"username": person.username, "password": PASSWORD}
    answer = await backend.users("POST", "/session", json=body, headers={"Origin": origin})
    assert cookie(answer)["secure"] is True
    assert not cookie(await begin(backend, person))["secure"]


async def test_registering_signs_the_page_in(backend: Backend) -> None:
    name = f"u-{uuid.uuid4().hex[:10]}"
    body = {"username": name, "email": f"{name}@example.com", "password": PASSWORD}
    answer = await ask(backend, "POST", "/session/registration", **body, role="member")
    assert answer.status_code == 201, answer.text
    assert answer.json()["account"]["username"] == name
    check_secret(answer)
    renewed = await ask(backend, "PUT", token=cookie(answer).value)
    assert renewed.json()["id"] == answer.json()["id"]


async def test_renewing_returns_a_new_token_and_the_user(product: Client) -> None:
    person = await product.register()
    begun = await begin(product, person)
    renewed = await ask(product, "PUT", token=cookie(begun).value)
    assert renewed.status_code == 200, renewed.text
    check_secret(renewed)
    found = renewed.json()
    assert (found["id"], found["account"]["email"]) == (person.id, person.email)
    assert found["accessToken"] != begun.json()["accessToken"]
    auth = {"Authorization": f"Bearer {found['accessToken']}"}
    own = await product.users("GET", f"/{person.id}", headers=auth)
    assert own.json()["account"]["email"] == person.email


@pytest.mark.parametrize("token", ["", "x.y.z", "x" * 9_000])
async def test_without_a_session_a_page_is_a_visitor_and_may_sign_out(
    product: Client, token: str
) -> None:
    refused = await ask(product, "PUT", token=token)
    assert (refused.status_code, refused.json()["code"]) == (401, "unauthenticated")
    assert (await ask(product, "DELETE", token=token)).status_code == 204


async def test_signing_out_ends_the_session_at_keycloak(product: Client) -> None:
    person = await product.register()
    token = cookie(await begin(product, person)).value
    ended = await ask(product, "DELETE", token=token)
    assert (ended.status_code, ended.content) == (204, b"")
    assert (cookie(ended).value, cookie(ended)["max-age"]) == ("", "0")
    assert (await ask(product, "PUT", token=token)).status_code == 401
    refreshed = await product.users("POST", "/refresh", json={"refreshToken": token})
    assert refreshed.status_code == 400


async def test_signing_out_takes_the_cookie_while_keycloak_is_away() -> None:
    keycloak = Accounts(Database(), Clock())
    keycloak.away = True
    others: dict[str, Any] = dict.fromkeys(SignInUseCases.__dataclass_fields__)
    dependencies = {
        "sign_in": lambda: SignInUseCases(**{**others, "accounts": keycloak}),
        "accounts": lambda: None,
        "trusted_proxies": lambda: None,
    }
    async with create_async_test_client(PageSessionController, dependencies=dependencies) as client:
        headers = {"Origin": str(client.base_url), "Cookie": f"{COOKIE}=x"}
        answer = await client.delete("/session", headers=headers)
    assert (answer.status_code, answer.json()["code"]) == (503, "unavailable")
    assert cookie(answer)["max-age"] == "0"


@pytest.mark.parametrize("origin", ["http://elsewhere.example", "http://sub.127.0.0.1", "null", ""])
@pytest.mark.parametrize(("method", "path"), ROUTES)
async def test_pages_of_other_origins_are_refused(
    backend: Backend, method: str, path: str, origin: str
) -> None:
    headers = {"Origin": origin} if origin else {}
    answer = await backend.users(method, path, headers=headers)
    assert (answer.status_code, answer.json()["code"]) == (403, "forbidden")
    assert "set-cookie" not in answer.headers


async def test_a_changed_password_ends_the_sessions_of_other_pages(product: Client) -> None:
    person = await product.register()
    own, other = [await begin(product, person) for _ in range(2)]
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
    assert (await ask(product, "PUT", token=cookie(other).value)).status_code == 401
    assert (await ask(product, "PUT", token=cookie(own).value)).status_code == 200
