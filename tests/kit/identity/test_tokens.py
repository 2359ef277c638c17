"""Tests for access token verification, signing key caching and service tokens."""

import asyncio
import base64
import hmac
import json
import time
from collections.abc import AsyncIterator
from types import SimpleNamespace
from typing import Any

import httpx
import pytest
from hypothesis import given
from hypothesis import strategies as st
from joserfc import jwt
from joserfc.jwk import RSAKey

from client import eventually
from services.contracts.errors import UnauthenticatedError, UnavailableError
from services.contracts.security import STEP_UP_SECONDS
from services.kit.identity import service_tokens, signing_keys
from services.kit.identity.confidential_client import ConfidentialClient
from services.kit.identity.service_tokens import ServiceTokens
from services.kit.identity.signing_keys import SigningKeys
from services.kit.identity.verifier import TokenVerifier

ISSUER = "http://auth.x/realms/r"
KEY = RSAKey.generate_key(2048, {"kid": "k1", "use": "sig", "alg": "RS256"})
OTHER = RSAKey.generate_key(2048, {"kid": "k1"})


class Realm(httpx.AsyncBaseTransport):
    """A fake Keycloak that serves the signing keys and counts the requests."""

    def __init__(self) -> None:
        self.fetches = 0
        self.unreachable = False
        self.hangs = False
        self.response: httpx.Response | None = None
        self.keys = [KEY]

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        self.fetches += 1
        if self.unreachable:
            raise httpx.ConnectError("away", request=request)
        if self.hangs:
            await asyncio.Event().wait()
        if self.response is not None:
            return self.response
        keys = [key.as_dict(private=False) for key in self.keys]
        return httpx.Response(200, json={"keys": keys})


class FakeClock:
    """A clock that tests advance manually."""

    def __init__(self) -> None:
        self.now = time.time()

    def __call__(self) -> float:
        return self.now


@pytest.fixture
async def realm() -> Realm:
    return Realm()


@pytest.fixture
def clock() -> FakeClock:
    return FakeClock()


@pytest.fixture
async def keys(realm: Realm, clock: FakeClock) -> AsyncIterator[SigningKeys]:
    async with httpx.AsyncClient(transport=realm) as client:
        yield SigningKeys("http://k/realms/r", client, clock)


@pytest.fixture
async def verifier(keys: SigningKeys, clock: FakeClock) -> TokenVerifier:
    return TokenVerifier(keys, issuer=ISSUER, audience="eventonight", clock=clock)


def token(clock: FakeClock, *, key: Any = KEY, kid: str = "k1", **change: Any) -> str:
    claims = {
        "sub": "s",
        "iss": ISSUER,
        "aud": ["eventonight", "account"],
        "exp": clock.now + 600,
        "typ": "Bearer",
        "azp": "users-service",
        "user_id": "u1",
        "realm_access": {"roles": ["member"]},
        **change,
    }
    return jwt.encode({"alg": "RS256", "kid": kid}, claims, key, algorithms=["RS256"])


async def test_valid_token_returns_caller_identity(
    verifier: TokenVerifier, clock: FakeClock
) -> None:
    identity = await verifier.verify(token(clock))
    assert (identity.user_id, identity.subject, identity.roles) == (
        "u1",
        "s",
        frozenset({"member"}),
    )


async def test_service_token_user_id_claim_is_ignored(
    verifier: TokenVerifier, clock: FakeClock
) -> None:
    identity = await verifier.verify(token(clock, realm_access={"roles": ["service"]}))
    assert identity.user_id is None


def _unsigned(clock: FakeClock) -> str:
    payload = token(clock).split(".")[1]
    head = base64.urlsafe_b64encode(json.dumps({"alg": "none", "kid": "k1"}).encode())
    return f"{head.decode().rstrip('=')}.{payload}."


def _with_header(clock: FakeClock, head: str) -> str:
    """Return a valid token with its JWT header replaced."""
    bare = base64.urlsafe_b64encode(head.encode()).decode().rstrip("=")
    return f"{bare}.{token(clock).partition('.')[2]}"


def _signed_with_public_key(clock: FakeClock) -> str:
    payload = token(clock).split(".")[1]
    head = base64.urlsafe_b64encode(json.dumps({"alg": "HS256", "kid": "k1"}).encode())
    signed = f"{head.decode().rstrip('=')}.{payload}"
    mac = hmac.digest(KEY.as_pem(private=False), signed.encode(), "sha256")
    return f"{signed}.{base64.urlsafe_b64encode(mac).decode().rstrip('=')}"


FORGERIES: dict[str, Any] = {
    "no signature": _unsigned,
    "public key as secret": _signed_with_public_key,
    "another key": lambda clock: token(clock, key=OTHER),
    "unknown kid": lambda clock: token(clock, kid="k9"),
    "expired": lambda clock: token(clock, exp=clock.now - 1),
    "not yet": lambda clock: token(clock, nbf=clock.now + 60),
    "another issuer": lambda clock: token(clock, iss="http://evil/realms/r"),
    "another audience": lambda clock: token(clock, aud="account"),
    "identity token": lambda clock: token(clock, typ="ID"),
    "no subject": lambda clock: token(clock, sub=None),
    "garbage": lambda _: "a.b.c",
    "nothing": lambda _: "",
    "huge": lambda _: "x" * 100_000,
    "tampered": lambda clock: token(clock)[:-4] + "AAAA",
    "two tokens": lambda clock: f"{token(clock)}, Bearer {token(clock)}",
    "not ASCII": lambda clock: token(clock) + "\u00e9",
    "no header": lambda clock: _with_header(clock, "[]"),
    "a list of algorithms": lambda clock: _with_header(clock, '{"alg": ["RS256"], "kid": "k1"}'),
    "unhashable extension": lambda clock: _with_header(
        clock, '{"alg": "RS256", "kid": "k1", "crit": [[]]}'
    ),
    "unencoded payload": lambda clock: _with_header(
        clock, '{"alg": "RS256", "kid": "k1", "b64": false, "crit": ["b64"]}'
    ),
    "deep header": lambda clock: _with_header(
        clock, '{"alg": "RS256", "kid": "k1", "x": ' + "[" * 5_000
    ),
}


@pytest.mark.parametrize("kind", FORGERIES)
async def test_forged_or_malformed_token_is_rejected(
    verifier: TokenVerifier, clock: FakeClock, kind: str
) -> None:
    with pytest.raises(UnauthenticatedError):
        await verifier.verify(FORGERIES[kind](clock))


@pytest.mark.parametrize("guard", ["_issuer", "_audience"])
async def test_token_is_accepted_only_with_configured_issuer_and_audience(
    verifier: TokenVerifier, clock: FakeClock, guard: str
) -> None:
    claim = {"_issuer": ("iss", "http://evil"), "_audience": ("aud", "other")}[guard]
    forged = token(clock, **{claim[0]: claim[1]})
    with pytest.raises(UnauthenticatedError):
        await verifier.verify(forged)
    setattr(verifier, guard, claim[1])
    assert (await verifier.verify(forged)).user_id == "u1"


_json = st.recursive(
    st.none() | st.booleans() | st.floats() | st.text(max_size=5),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=5), inner),
    max_leaves=5,
)


@given(
    st.dictionaries(st.sampled_from(["alg", "kid", "crit", "b64", "typ", "jwk", "x5c"]), _json),
    st.booleans(),
)
async def test_token_with_arbitrary_jwt_header_is_rejected(
    head: dict[str, Any],
    known: bool,  # noqa: FBT001 - drawn by hypothesis
) -> None:
    clock = FakeClock()
    realm = Realm()
    async with httpx.AsyncClient(transport=realm) as client:
        verifier = TokenVerifier(
            SigningKeys("http://k/realms/r", client, clock), issuer=ISSUER, audience="eventonight"
        )
        forged = _with_header(
            clock, json.dumps({"alg": "RS256", "kid": "k1", **head} if known else head)
        )
        with pytest.raises(UnauthenticatedError):
            await verifier.verify(forged + "A")


async def test_unknown_key_ids_trigger_one_key_fetch_per_30_seconds(
    verifier: TokenVerifier, realm: Realm, clock: FakeClock
) -> None:
    await verifier.verify(token(clock))
    for n in range(200):
        with pytest.raises(UnauthenticatedError):
            await verifier.verify(token(clock, kid=f"flood{n}"))
    assert realm.fetches == 1
    clock.now += 31
    with pytest.raises(UnauthenticatedError):
        await verifier.verify(token(clock, kid="again"))
    assert realm.fetches == 2


async def test_key_fetch_rate_limit_holds_during_keycloak_outage(
    verifier: TokenVerifier, realm: Realm, clock: FakeClock
) -> None:
    realm.unreachable = True
    for second in range(90):
        for n in range(5):
            with pytest.raises(UnavailableError):
                await verifier.verify(token(clock, kid=f"flood{n}"))
        assert realm.fetches == second // 30 + 1
        clock.now += 1


async def test_concurrent_requests_share_one_key_fetch_with_short_timeout(
    verifier: TokenVerifier, realm: Realm, clock: FakeClock
) -> None:
    realm.hangs = True
    started = time.monotonic()
    flood = [verifier.verify(token(clock, kid=f"flood{n}")) for n in range(100)]
    outcomes = await asyncio.gather(*flood, return_exceptions=True)
    assert {type(result) for result in outcomes} == {UnavailableError}
    assert realm.fetches == 1
    assert time.monotonic() - started < signing_keys.WAIT_SECONDS + 2


async def test_listing_cached_public_keys_does_not_refetch(
    keys: SigningKeys, realm: Realm, clock: FakeClock
) -> None:
    for _ in range(50):
        assert list(await keys.all()) == ["k1"]
        clock.now += 60
    assert realm.fetches == 1


async def test_cached_token_is_rejected_after_its_key_is_revoked(
    verifier: TokenVerifier, realm: Realm, clock: FakeClock
) -> None:
    old = token(clock)
    await verifier.verify(old)
    fresh = RSAKey.generate_key(2048, {"kid": "k2"})
    realm.keys = [fresh]
    clock.now += 31
    assert (await verifier.verify(old)).user_id == "u1"  # The keys have not been refetched yet.
    await verifier.verify(token(clock, key=fresh, kid="k2"))
    with pytest.raises(UnauthenticatedError):
        await verifier.verify(old)


async def test_background_refresh_detects_revoked_key(
    verifier: TokenVerifier, realm: Realm, clock: FakeClock, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(signing_keys, "REFRESH_INTERVAL_SECONDS", 0.01)
    old = token(clock)
    await verifier.verify(old)
    realm.keys = [RSAKey.generate_key(2048, {"kid": "k2"})]
    clock.now += 31
    refresh_task = asyncio.create_task(verifier.refresh_periodically())

    async def is_rejected() -> bool:
        try:
            await verifier.verify(old)
        except UnauthenticatedError:
            return True
        return False

    await eventually(is_rejected, every=0.01)
    refresh_task.cancel()
    assert realm.fetches == 2


async def test_malformed_jwks_response_preserves_cached_keys(
    verifier: TokenVerifier, realm: Realm, clock: FakeClock
) -> None:
    await verifier.verify(token(clock))
    realm.response = httpx.Response(200, json=["nonsense"])
    clock.now += 31
    with pytest.raises(UnauthenticatedError):
        await verifier.verify(token(clock, kid="k9"))
    assert (await verifier.verify(token(clock))).user_id == "u1"


async def test_cached_keys_verify_tokens_during_keycloak_outage(
    verifier: TokenVerifier, realm: Realm, clock: FakeClock
) -> None:
    await verifier.verify(token(clock))
    realm.unreachable = True
    clock.now += 3_000
    assert (await verifier.verify(token(clock))).user_id == "u1"


async def test_verify_without_signing_keys_raises_unavailable_error(
    verifier: TokenVerifier, realm: Realm, clock: FakeClock
) -> None:
    realm.unreachable = True
    with pytest.raises(UnavailableError):
        await verifier.verify(token(clock))


async def test_cached_verification_expires_with_token(
    verifier: TokenVerifier, clock: FakeClock
) -> None:
    short = token(clock, exp=clock.now + 5)
    await verifier.verify(short)
    clock.now += 6
    with pytest.raises(UnauthenticatedError):
        await verifier.verify(short)


async def test_token_signed_with_rotated_key_is_accepted(
    verifier: TokenVerifier, realm: Realm, clock: FakeClock
) -> None:
    await verifier.verify(token(clock))
    fresh = RSAKey.generate_key(2048, {"kid": "k2"})
    realm.keys = [fresh]
    clock.now += 31
    assert (await verifier.verify(token(clock, key=fresh, kid="k2"))).user_id == "u1"


async def test_background_refresh_retries_faster_until_first_keys_load(
    verifier: TokenVerifier, realm: Realm, clock: FakeClock
) -> None:
    realm.unreachable = True
    for fetches in range(1, 4):
        await _refresh_once(verifier)
        for n in range(20):
            with pytest.raises(UnavailableError):
                await verifier.verify(token(clock, kid=f"flood{n}"))
        assert realm.fetches == fetches
        clock.now += signing_keys.FIRST_FETCH_INTERVAL_SECONDS
    realm.unreachable = False
    with pytest.raises(UnavailableError):
        await verifier.verify(token(clock))
    await _refresh_once(verifier)
    assert (await verifier.verify(token(clock))).user_id == "u1"
    clock.now += signing_keys.FIRST_FETCH_INTERVAL_SECONDS
    await _refresh_once(verifier)
    assert realm.fetches == 4


async def _refresh_once(verifier: TokenVerifier) -> None:
    """Run one iteration of the background key refresh."""
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0.1):
            await verifier.refresh_periodically()


class TokenServer(httpx.AsyncBaseTransport):
    """Fakes both Keycloak's token endpoint and a service that rejects selected tokens."""

    def __init__(self) -> None:
        self.token_requests = 0
        self.hangs = False
        self.rejected: set[str] = set()
        self.served: list[tuple[str, bytes]] = []

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        if not request.url.path.endswith("/token"):
            token = request.headers["Authorization"].removeprefix("Bearer ")
            self.served.append((token, await request.aread()))
            return httpx.Response(401 if token in self.rejected else 200)
        self.token_requests += 1
        if self.hangs:
            await asyncio.Event().wait()
        return httpx.Response(
            200, json={"access_token": f"t{self.token_requests}", "expires_in": 3600}
        )


@pytest.fixture
def token_server() -> TokenServer:
    return TokenServer()


@pytest.fixture
async def client(token_server: TokenServer) -> AsyncIterator[httpx.AsyncClient]:
    async with httpx.AsyncClient(transport=token_server) as http_client:
        yield http_client


@pytest.fixture
def tokens(client: httpx.AsyncClient) -> ServiceTokens:
    return ServiceTokens("http://k/realms/r", ConfidentialClient("c", "s"), client)


async def test_callers_share_one_fetch_of_a_service_token_and_its_failure(
    token_server: TokenServer, tokens: ServiceTokens, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Separate fetches would make each caller wait for the timeouts of all earlier callers."""
    monkeypatch.setattr(service_tokens, "FETCH_SECONDS", 0.3)
    token_server.hangs = True
    started = time.monotonic()
    failed = await asyncio.gather(*(tokens.get() for _ in range(50)), return_exceptions=True)
    assert {type(result) for result in failed} == {UnavailableError}
    assert time.monotonic() - started < 3
    assert token_server.token_requests == 1
    token_server.hangs = False
    assert set(await asyncio.gather(*(tokens.get() for _ in range(50)))) == {"t2"}
    assert token_server.token_requests == 2


async def test_service_token_is_used_until_it_expires_if_renewal_fails(
    token_server: TokenServer, tokens: ServiceTokens, monkeypatch: pytest.MonkeyPatch
) -> None:
    clock = SimpleNamespace(monotonic=lambda: 1_000.0)
    monkeypatch.setattr(service_tokens, "time", clock)
    monkeypatch.setattr(service_tokens, "FETCH_SECONDS", 0.1)
    assert await tokens.get() == "t1"
    token_server.hangs = True
    clock.monotonic = lambda: 4_599.0
    assert await tokens.get() == "t1"
    clock.monotonic = lambda: 4_600.0
    with pytest.raises(UnavailableError):
        await tokens.get()


async def test_cancelled_caller_does_not_cancel_shared_token_fetch(tokens: ServiceTokens) -> None:
    first, second = (asyncio.create_task(tokens.get()) for _ in range(2))
    await asyncio.sleep(0)
    first.cancel()
    assert await second == "t1"


async def test_rejected_service_token_is_renewed_and_request_retried(
    token_server: TokenServer,
    client: httpx.AsyncClient,
    tokens: ServiceTokens,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(service_tokens, "RENEWAL_SECONDS", 0.0)
    assert await tokens.get() == "t1"
    token_server.rejected = {"t1"}
    requests = [client.post("http://media/", auth=tokens, files={"file": b"f"}) for _ in range(9)]
    assert {result.status_code for result in await asyncio.gather(*requests)} == {200}
    assert token_server.token_requests == 2
    assert {token for token, _ in token_server.served} == {"t1", "t2"}
    assert all(b"f" in body for _, body in token_server.served)


async def test_service_token_renewal_after_rejection_is_rate_limited(
    token_server: TokenServer,
    client: httpx.AsyncClient,
    tokens: ServiceTokens,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(service_tokens, "RENEWAL_SECONDS", 60.0)
    token_server.rejected = {f"t{n}" for n in range(99)}
    for _ in range(5):
        assert (await client.get("http://media/", auth=tokens)).status_code == 401
    assert (token_server.token_requests, len(token_server.served)) == (1, 5)


@pytest.mark.parametrize(
    ("change", "age", "is_valid"),
    [
        ({}, 0, True),
        ({}, STEP_UP_SECONDS, False),
        ({"auth_time": 1}, 0, False),
        ({"typ": "Bearer"}, 0, False),
        ({"sub": "another account"}, 0, False),
        ({"azp": "another client"}, 0, False),
        ({"iss": "http://auth.x/realms/other"}, 0, False),
        ({"key": OTHER}, 0, False),
    ],
)
async def test_step_up_needs_a_recent_id_token_of_the_same_account_and_client(
    verifier: TokenVerifier, clock: FakeClock, change: dict[str, Any], age: int, *, is_valid: bool
) -> None:
    caller = await verifier.verify(token(clock))
    id_token = token(clock, **{"typ": "ID", "iat": clock.now - age, **change})
    assert not caller.has_stepped_up
    assert (await verifier.with_step_up(caller, id_token)).has_stepped_up == is_valid
