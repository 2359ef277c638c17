"""Tests for Keycloak client authentication during a client secret rotation."""

import base64
from collections.abc import AsyncIterator
from pathlib import Path
from urllib.parse import parse_qs

import httpx
import pytest

from services.contracts.errors import InvalidError, UnauthenticatedError, UnavailableError
from services.kit.identity.confidential_client import ConfidentialClient
from services.kit.identity.service_tokens import ServiceTokens
from services.users.gateways import restart_transport
from services.users.gateways.keycloak import Keycloak

# A dummy access token. These tests do not verify its signature.
CLAIMS = b'{"sub":"s","sid":"d","iat":1,"exp":2,"auth_time":1}'
ACCESS = f"e30.{base64.urlsafe_b64encode(CLAIMS).decode()}.x"
TOKENS = {"access_token": ACCESS, "refresh_token": "r", "expires_in": 60, "refresh_expires_in": 60}


class Realm(httpx.AsyncBaseTransport):
    """A fake Keycloak that accepts one client secret and records the secrets that were tried."""

    def __init__(self, secret: str) -> None:
        self.secret = secret
        self.error = "unauthorized_client"
        self.status = 401
        self.admin_status = 200
        self.tried: list[str] = []

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        if request.method == "GET":  # The lookup of two-factor accounts finds none.
            return httpx.Response(self.admin_status, json=[] if self.admin_status == 200 else {})
        form = {
            key: values[0] for key, values in parse_qs((await request.aread()).decode()).items()
        }
        login = base64.b64decode(request.headers["Authorization"].removeprefix("Basic "))
        self.tried.append(login.decode().removeprefix("users-service:"))
        if self.tried[-1] != self.secret:
            return httpx.Response(self.status, json={"error": self.error})
        if form.get("password", "right") != "right" or form.get("refresh_token", ACCESS) != ACCESS:
            return httpx.Response(401, json={"error": "invalid_grant"})
        return httpx.Response(200, json=TOKENS)


@pytest.fixture
def realm() -> Realm:
    return Realm("old")


@pytest.fixture
async def http(realm: Realm) -> AsyncIterator[httpx.AsyncClient]:
    async with httpx.AsyncClient(transport=realm) as client:
        yield client


def keycloak(http: httpx.AsyncClient, folder: str = "") -> Keycloak:
    login = ConfidentialClient("users-service", "old", folder)
    tokens = ServiceTokens("http://k/realms/r", login, http)
    return Keycloak(
        "http://k",
        "r",
        issuer="http://k/r",
        redirect_uri="",
        login=login,
        tokens=tokens,
        client=http,
    )


@pytest.mark.parametrize(
    ("status", "error"),
    [(401, "unauthorized_client"), (401, "invalid_client"), (400, "unauthorized_client")],
)
async def test_rejected_client_secret_is_reported_as_outage(
    realm: Realm, http: httpx.AsyncClient, status: int, error: str
) -> None:
    realm.secret = "renewed"
    realm.status = status
    realm.error = error
    accounts = keycloak(http)
    with pytest.raises(UnavailableError):
        await accounts.sign_in("anna", "right")
    with pytest.raises(UnavailableError):
        await accounts.refresh(ACCESS)
    with pytest.raises(UnavailableError):
        await accounts.sign_out(ACCESS)
    assert set(realm.tried) == {"old"}


@pytest.mark.parametrize("admin_status", [200, 403, 503])
async def test_rejected_password_or_refresh_token_is_reported_as_client_error(
    realm: Realm, http: httpx.AsyncClient, admin_status: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(restart_transport, "PAUSES", ())
    realm.admin_status = admin_status
    accounts = keycloak(http)
    with pytest.raises(UnauthenticatedError):
        await accounts.sign_in("anna", "wrong")
    with pytest.raises(InvalidError):
        await accounts.refresh("stale")


async def test_rejected_secret_is_replaced_from_files_and_reused(
    realm: Realm, http: httpx.AsyncClient, tmp_path: Path
) -> None:
    accounts = keycloak(http, str(tmp_path))
    (tmp_path / "declared").write_text("new")
    (tmp_path / "active").write_text("old")
    assert (await accounts.sign_in("anna", "right")).access == ACCESS
    # The first sign-in also fetches a service token, to look up the account's second factors.
    assert realm.tried == ["old", "old"]
    realm.tried.pop()
    realm.secret = "new"
    assert (await accounts.sign_in("anna", "right")).access == ACCESS
    assert realm.tried == ["old", "old", "new"]
    await accounts.sign_in("anna", "right")
    assert realm.tried == ["old", "old", "new", "new"]
    realm.secret = "old"
    await accounts.refresh(ACCESS)
    assert realm.tried[4:] == ["new", "old"]


async def test_service_token_is_fetched_with_rotated_secret(
    realm: Realm, http: httpx.AsyncClient, tmp_path: Path
) -> None:
    (tmp_path / "declared").write_text("new")
    realm.secret = "new"
    login = ConfidentialClient("users-service", "old", str(tmp_path))
    assert await ServiceTokens("http://k/realms/r", login, http).get() == ACCESS


@pytest.mark.parametrize("broken", ["missing", "bytes", "empty"])
async def test_unreadable_secret_files_raise_unavailable_error(
    realm: Realm, http: httpx.AsyncClient, tmp_path: Path, broken: str
) -> None:
    realm.secret = "new"
    if broken != "missing":
        (tmp_path / "declared").write_bytes(b"\xff" if broken == "bytes" else b"")
    folder = tmp_path / "absent" if broken == "missing" else tmp_path
    with pytest.raises(UnavailableError):
        await keycloak(http, str(folder)).sign_in("anna", "right")
