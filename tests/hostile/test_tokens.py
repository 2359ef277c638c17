"""Sends forged and invalid access tokens to every route, singly and in floods."""

import asyncio
import base64
import re
import time
from collections.abc import AsyncIterator, Awaitable, Callable

import httpx
import pytest

import routes
from client import PASSWORD, Client, Person, eventually, picture
from hostile import extra_processes
from hostile.extra_processes import TcpGate
from hostile.forgeries import (
    ATTACKER_KEY,
    decoded,
    encode_segment,
    signed_by_attacker,
    signed_with_hmac,
    unsigned,
    with_claims,
    with_header,
)
from hostile.keycloak_admin import Keycloak
from hostile.raw_http import time_limit
from services.kit.identity.confidential_client import ConfidentialClient
from services.kit.identity.service_tokens import ServiceTokens
from services.kit.identity.signing_keys import FIRST_FETCH_INTERVAL_SECONDS, REFETCH_SECONDS

pytestmark = pytest.mark.hostile

FLOOD_SECONDS = 5.0
GUARDED = [route for route in routes.all_routes() if route.needs_token]
OPEN = [route for route in routes.all_routes() if not route.needs_token]


@pytest.fixture(scope="module")
async def keycloak(product: Client) -> AsyncIterator[Keycloak]:
    async with httpx.AsyncClient(timeout=30) as http:
        administrator = Keycloak(product, http)
        yield administrator
        await administrator.remove_clients()


Forged = dict[str, str]


@pytest.fixture(scope="module")
async def forged(product: Client, keycloak: Keycloak) -> Forged:
    """Invalid tokens by description, most of them derived from a valid token."""
    person = await product.register("organization")
    good = person.access
    keys = (await product.users("GET", "/public-keys")).json()["keys"]
    kid = decoded(good.partition(".")[0])["kid"]
    public = base64.b64decode(next(key["publicKey"] for key in keys if key["kid"] == kid))
    login = {"username": person.username, "password": PASSWORD, "scope": "openid"}
    stranger = await keycloak.add_client("eventonight", protocolMappers=[])
    other = await keycloak.token("eventonight", **stranger)
    environment = product.servers.environment("users")
    client_credentials = {
        "client_id": environment["CLIENT_ID"],
        "client_secret": environment["CLIENT_SECRET"],
    }
    identity = await keycloak.token(
        "eventonight", grant_type="password", **client_credentials, **login
    )
    short_lived = await keycloak.add_client(
        "eventonight", attributes={"access.token.lifespan": "1"}, fullScopeAllowed=False
    )
    expired = str((await keycloak.token("eventonight", **short_lived))["access_token"])
    end = decoded(expired.split(".")[1])["exp"]

    async def is_expired() -> bool:
        return bool(time.time() > end)

    await eventually(is_expired, seconds=10)
    return {
        "expired": expired,
        "for another audience": other["access_token"],
        "of another realm": await keycloak.administrator(),
        "an identity token": identity["id_token"],
        "a refresh token": person.refresh,
        "unsigned": unsigned(good, "none"),
        "unsigned in capitals": unsigned(good, "NONE"),
        "unsigned, said to be signed": good.rpartition(".")[0] + ".",
        "keyed with the public key": signed_with_hmac(good, public),
        "keyed with nothing": signed_with_hmac(good, b""),
        "signed by us": signed_by_attacker(good),
        "signed by us, key enclosed": signed_by_attacker(
            good, jwk=ATTACKER_KEY.as_dict(private=False)
        ),
        "signed by us, key elsewhere": signed_by_attacker(good, jku="http://127.0.0.1:1/keys"),
        "an unknown key": signed_by_attacker(good, kid="nobody"),
        "a path as key id": with_header(good, kid="../../../dev/null"),
        "a query as key id": with_header(good, kid="' or 1=1 --"),
        "a changed role": with_claims(good, realm_access={"roles": ["service"]}),
        "a changed user": with_claims(good, user_id="somebody"),
        "a critical extension": with_header(good, crit=[[]]),
        "another algorithm": with_header(good, alg="PS256"),
        "cut": good[:-1],
        "longer": good + "A",
        "padded": good + "=",
        "twice": f"{good}.{good}",
        "dots": "." * 5_000,
        "deep": encode_segment(b'{"alg": "RS256", "kid": "x", "a": ' + b"[" * 5_000) + ".e30.AA",
        "huge": "x" * 100_000,
        "not ASCII": good + "\u00e9",
        "an object": '{"$ne": null}',
    }


async def call(
    product: Client, route: routes.Route, headers: dict[str, str], url: str = ""
) -> httpx.Response:
    """Call a route with nonexistent IDs and no body."""
    path = re.sub(r"{[^}]*}", "x", route.path)
    base = url or product.servers.url(route.service)
    encoded = [(name.encode(), value.encode("latin-1")) for name, value in headers.items()]
    return await product.http.request(route.method, base + path, headers=encoded)


@pytest.mark.parametrize("route", GUARDED, ids=[route.name for route in GUARDED])
async def test_protected_route_rejects_invalid_tokens(
    product: Client, forged: Forged, route: routes.Route
) -> None:
    for kind, token in forged.items():
        started = time.monotonic()
        response = await call(product, route, {"Authorization": f"Bearer {token}"})
        assert response.status_code == 401, f"{kind}: {response.status_code} {response.text}"
        assert response.headers["www-authenticate"] == "Bearer"
        assert response.headers["access-control-allow-origin"] == "*"
        assert time.monotonic() - started < time_limit(), kind


@pytest.mark.parametrize("route", OPEN, ids=[route.name for route in OPEN])
async def test_public_route_ignores_invalid_tokens(
    product: Client, forged: Forged, route: routes.Route
) -> None:
    plain = await call(product, route, {})
    for kind, token in forged.items():
        response = await call(product, route, {"Authorization": f"Bearer {token}"})
        assert response.status_code == plain.status_code, f"{kind}: {response.text}"


async def test_protected_routes_accept_valid_token(product: Client, member: Person) -> None:
    """Positive control: the requests that get 401 with forged tokens pass with a valid one."""
    for route in GUARDED:
        response = await call(product, route, member.auth)
        assert response.status_code != 401, f"{route.name}: {response.text}"


@pytest.mark.parametrize(
    "header",
    [
        "",
        "Bearer",
        "{}",
        "Basic {}",
        "Token {}",
        "Bearer {}, Bearer {}",
        "Bearer {} {}",
        'Bearer "{}"',
        "Bearer\t{}",
        "Bearer token={}",
    ],
)
async def test_malformed_authorization_header_returns_401(
    product: Client, member: Person, header: str
) -> None:
    text = header.format(member.access, member.access)
    response = await product.users(
        "DELETE", f"/{member.id}/avatar", headers={"Authorization": text}
    )
    assert response.status_code == 401


async def test_duplicate_authorization_header_uses_first_value(
    product: Client, member: Person
) -> None:
    pair = [("Authorization", f"Bearer {member.access}"), ("Authorization", "Bearer x")]
    for headers, status in ((pair, 204), (pair[::-1], 401)):
        response = await product.users("DELETE", f"/{member.id}/avatar", headers=headers)
        assert response.status_code == status


@pytest.mark.parametrize("query", ["?access_token={}", "?token={}", "?authorization=Bearer {}"])
async def test_token_in_query_string_is_ignored(
    product: Client, member: Person, query: str
) -> None:
    path = f"/{member.id}/avatar" + query.format(member.access)
    assert (await product.users("DELETE", path)).status_code == 401


async def test_forged_token_flood_through_gateway_returns_401_or_429(
    product: Client, forged: Forged
) -> None:
    headers = {"Authorization": f"Bearer {forged['an unknown key']}"}
    flood = [product.gateway("DELETE", "/x", host="users", headers=headers) for _ in range(300)]
    responses = await asyncio.gather(*flood)
    assert {response.status_code for response in responses} <= {401, 429}
    assert all("access-control-allow-origin" in response.headers for response in responses)


TokenProbe = Callable[[str], Awaitable[int]]


def token_probe(product: Client, url: str) -> TokenProbe:
    """Return a function that tests a token: 403 means that it is valid, and 401 invalid."""

    files = {"file": ("avatar.jpg", picture())}

    async def probe(token: str) -> int:
        started = time.monotonic()
        headers = {"Authorization": f"Bearer {token}"}
        response = await product.http.post(f"{url}/users/somebody", headers=headers, files=files)
        assert time.monotonic() - started < time_limit() + 0.5
        return response.status_code

    return probe


@pytest.mark.parametrize(
    ("mode", "status"), [("open", {401}), ("silent", {503}), ("closed", {503})]
)
async def test_flood_of_unknown_key_ids_causes_no_extra_jwks_fetches(
    product: Client, member: Person, mode: str, status: set[int]
) -> None:
    """Keycloak receives only the service's initial key fetch and the retries of that fetch."""
    started = time.monotonic()
    gate = TcpGate(product.servers.setup.paths.ports["keycloak"])
    gate.mode = mode
    async with (
        gate.listening(),
        extra_processes.service(product, "media", environment={"KEYCLOAK_URL": gate.url}) as url,
    ):
        probe = token_probe(product, url)
        deadline = time.monotonic() + FLOOD_SECONDS
        sent = 0
        statuses = set()
        while time.monotonic() < deadline:
            tokens = [signed_by_attacker(member.access, kid=f"k{sent + n}") for n in range(40)]
            statuses |= set(await asyncio.gather(*map(probe, tokens)))
            sent += len(tokens)
        assert statuses == status
        assert sent > 100
        max_fetches = 1 + int((time.monotonic() - started) / FIRST_FETCH_INTERVAL_SECONDS)
        assert 1 <= gate.fetches <= (1 if mode == "open" else max_fetches)


@pytest.mark.long
async def test_jwks_fetch_is_retried_after_keycloak_timeout(
    product: Client, member: Person
) -> None:
    gate = TcpGate(product.servers.setup.paths.ports["keycloak"])
    gate.mode = "silent"
    async with (
        gate.listening(),
        extra_processes.service(product, "media", environment={"KEYCLOAK_URL": gate.url}) as url,
    ):
        probe = token_probe(product, url)
        assert await probe(member.access) == 503
        gate.mode = "open"

        async def is_accepted() -> bool:
            return await probe(member.access) == 403

        await eventually(is_accepted, seconds=FIRST_FETCH_INTERVAL_SECONDS + 5, every=0.5)
        assert gate.fetches == 2
        gate.mode = "silent"
        assert await probe(member.access) == 403


@pytest.mark.long
async def test_token_signed_with_deleted_key_is_rejected(
    product: Client, keycloak: Keycloak
) -> None:
    async with keycloak.another_realm() as realm:
        login = await keycloak.add_client(realm)
        issuer = f"{keycloak.public}/realms/{realm}"
        old = (await keycloak.token(realm, **login))["access_token"]
        async with extra_processes.service(
            product, "media", environment={"KEYCLOAK_REALM": realm, "TOKEN_ISSUER": issuer}
        ) as url:
            probe = token_probe(product, url)
            assert await probe(old) == 403
            await keycloak.replace_signing_key(realm)
            new = (await keycloak.token(realm, **login))["access_token"]

            async def is_accepted() -> bool:
                return await probe(new) == 403

            await eventually(is_accepted, seconds=REFETCH_SECONDS + 10, every=0.5)
            assert await probe(old) == 401


async def test_service_token_cannot_delete_user_accounts(product: Client) -> None:
    """A service token has no user ID, which must not match a path such as /None."""
    environment = product.servers.environment("events")
    realm = f"{environment['KEYCLOAK_URL']}/realms/{environment['KEYCLOAK_REALM']}"
    tokens = ServiceTokens(
        realm,
        ConfidentialClient(environment["CLIENT_ID"], environment["CLIENT_SECRET"]),
        product.http,
    )
    headers = {"Authorization": f"Bearer {await tokens.get()}"}
    for path in ("/None", "/null", "/undefined", "/"):
        response = await product.users("DELETE", path, headers=headers)
        assert response.status_code in {403, 404, 405}
