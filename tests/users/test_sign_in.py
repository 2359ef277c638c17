"""Tests of concurrent registration, and of sign-in throttling that does not lock owners out."""

import asyncio
import time
import unicodedata
import uuid
from collections.abc import Callable
from contextlib import suppress
from datetime import timedelta
from typing import Final

import httpx
import pytest
from msgspec.structs import replace

from client import PASSWORD, Client, Person
from servers import Servers
from services.contracts.errors import TooManyRequestsError, UnauthenticatedError
from services.kit.http.client_address import TrustedProxies
from services.kit.identity.confidential_client import ConfidentialClient
from services.kit.identity.service_tokens import ServiceTokens
from services.kit.runtime.clock import utc_now
from services.kit.storage.intents import Intents
from services.kit.storage.mongo import Mongo
from services.users import domain
from services.users.application.models import REGISTRATION, Device
from services.users.application.throttle import (
    ACCOUNT_AND_IP_LIMIT,
    ACCOUNT_LIMIT,
    IP_LIMIT,
    Limit,
    Throttle,
)
from services.users.gateways.keycloak import Keycloak
from services.users.storage import accounts as storage
from services.users.storage.accounts import MongoCounters

Body = dict[str, str]
FORMS: Final = ("NFC", "NFD", "NFKC", "NFKD")
OWNER_IP = "198.51.100.7"
ATTACKER_IP = "203.0.113.9"


def registration_body(**fields: str) -> Body:
    name = f"u-{uuid.uuid4().hex[:10]}"
    body = {"username": name, "email": f"{name}@example.com", "password": PASSWORD}
    return {**body, "role": "member", **fields}


def other_password(body: Body, index: int) -> Body:
    name = body["username"].upper() if index % 2 else body["username"]
    return {**registration_body(), "username": name, "password": f"{PASSWORD}{index}"}


def other_name(body: Body, index: int) -> Body:
    email = body["email"].upper() if index % 2 else body["email"]
    return {**registration_body(), "email": email}


def other_spelling(body: Body, index: int) -> Body:
    name = unicodedata.normalize(
        FORMS[index % 4], f"\N{LATIN SMALL LETTER E WITH GRAVE}{body['username']}"
    )
    return {**body, "username": f" {name} "}


@pytest.mark.parametrize(
    "rival", [lambda body, _: body, other_password, other_name, other_spelling]
)
async def test_concurrent_duplicate_registrations_create_one_account(
    product: Client, rival: Callable[[Body, int], Body]
) -> None:
    body = registration_body()
    bodies = [rival(body, index) for index in range(6)]
    responses = await asyncio.gather(
        *(product.users("POST", "/register", json=item) for item in bodies)
    )
    assert sorted(item.status_code for item in responses) == [201, 400, 400, 400, 400, 400]
    won = next(
        body
        for body, response in zip(bodies, responses, strict=True)
        if response.status_code == 201
    )
    login = {"username": won["username"], "password": won["password"]}
    assert (await product.users("POST", "/login", json=login)).status_code == 200


async def test_many_conflicting_registrations_return_201_or_400_without_timeouts(
    product: Client,
) -> None:
    body = registration_body()
    rivals = [other_password(body, index) for index in range(20)]
    rivals += [other_name(body, index) for index in range(20)]
    responses = await asyncio.gather(
        *(product.users("POST", "/register", json=item) for item in [body, *rivals])
    )
    codes = [item.status_code for item in responses]
    # Two can succeed: one that shares only the username and one that shares only the email.
    assert set(codes) == {201, 400}
    assert codes.count(201) <= 2


@pytest.mark.parametrize("field", ["username", "email"])
async def test_registration_waits_for_name_lock_held_by_other_replica(
    product: Client, field: str
) -> None:
    body = registration_body()
    database = Mongo(product.servers.environment("users")["MONGO_URL"], service="test")
    async with Intents(database).hold(REGISTRATION, body[field]):
        registering = asyncio.create_task(
            product.users("POST", "/register", json={**body, field: body[field].upper()})
        )
        await asyncio.sleep(1)
        assert not registering.done()
    assert (await registering).status_code == 201
    await database.close()


@pytest.mark.parametrize("count", [2, 5, 20])
async def test_concurrent_sign_ins_with_correct_password_all_succeed(
    product: Client, count: int
) -> None:
    person = await product.register()
    login = {"username": person.username, "password": PASSWORD}
    responses = await asyncio.gather(
        *(product.users("POST", "/login", json=login) for _ in range(count))
    )
    assert [item.status_code for item in responses] == [200] * count


async def sign_in(product: Client, name: str, password: str, address: str) -> httpx.Response:
    headers = {"X-Forwarded-For": f"192.0.2.1, {address}"}
    body = {"username": name, "password": password}
    return await product.users("POST", "/login", json=body, headers=headers)


@pytest.mark.parametrize(
    ("address", "noted"),
    [("192.168.7.7", "192.168.7.7"), ("fec0:0:7:8::/64", "fec0:0:7:8::")],
)
async def test_keycloak_session_records_client_ip(
    with_realm: Servers, address: str, noted: str
) -> None:
    environment = with_realm.environment("users")
    name = uuid.uuid4().hex
    login = ConfidentialClient(environment["CLIENT_ID"], environment["CLIENT_SECRET"])
    base = environment["KEYCLOAK_URL"]
    realm = environment["KEYCLOAK_REALM"]
    async with httpx.AsyncClient() as http:
        tokens = ServiceTokens(f"{base}/realms/{realm}", login, http)
        issuer = "https://auth.test"  # Client IPs are forwarded only for an HTTPS issuer.
        accounts = Keycloak(
            base, realm, issuer=issuer, redirect_uri="", login=login, tokens=tokens, client=http
        )
        subject = await accounts.create(
            domain.registration(name, f"{name}@example.com", PASSWORD, "member"), name
        )
        await accounts.sign_in(name, PASSWORD, device=Device(address))
        [session] = (await accounts.export(subject))["sessions"]
    assert session["address"] == noted


async def test_sign_in_succeeds_after_failures_below_threshold(product: Client) -> None:
    person = await product.register()
    for _ in range(ACCOUNT_AND_IP_LIMIT.threshold - 1):
        assert (await sign_in(product, person.username, "wrong", OWNER_IP)).status_code == 401
    assert (await sign_in(product, person.email, PASSWORD, OWNER_IP)).status_code == 200


async def test_throttle_blocks_attacker_ip_but_not_owner_ip(product: Client) -> None:
    person = await product.register()
    for index in range(ACCOUNT_AND_IP_LIMIT.threshold):
        name = person.email if index % 2 else person.username.upper()
        assert (await sign_in(product, name, "wrong", ATTACKER_IP)).status_code == 401
    for password in ("wrong", PASSWORD):
        rejected = await sign_in(product, person.username, password, ATTACKER_IP)
        assert rejected.status_code == 429
        assert (
            0
            < int(rejected.headers["Retry-After"])
            <= ACCOUNT_AND_IP_LIMIT.first_delay.total_seconds()
        )
        assert "wrong username" not in rejected.text
    assert (await sign_in(product, person.username, PASSWORD, OWNER_IP)).status_code == 200


async def change(product: Client, person: Person, current: str, address: str) -> httpx.Response:
    return await product.users(
        "PUT",
        f"/{person.id}/password",
        json={"currentPassword": current, "newPassword": PASSWORD, "confirmPassword": PASSWORD},
        headers={**person.auth, "X-Forwarded-For": address},
    )


async def test_wrong_current_password_counts_as_failed_sign_in(product: Client) -> None:
    person = await product.register()
    for _ in range(ACCOUNT_AND_IP_LIMIT.threshold):
        assert (await change(product, person, "wrong", ATTACKER_IP)).status_code == 400
    assert (await change(product, person, PASSWORD, ATTACKER_IP)).status_code == 429
    assert (await sign_in(product, person.username, PASSWORD, ATTACKER_IP)).status_code == 429
    assert (await change(product, person, PASSWORD, OWNER_IP)).status_code == 204


async def guess(throttle: Throttle, account: str, address: str) -> None:
    with suppress(UnauthenticatedError):
        async with throttle.attempt(account, address):
            raise UnauthenticatedError("wrong")


async def test_distributed_attack_does_not_block_owners_known_ip(
    database: Mongo,
) -> None:
    throttle = Throttle(MongoCounters(database))
    await throttle.record_success("anna", OWNER_IP)
    for index in range(ACCOUNT_LIMIT.threshold):
        await guess(throttle, "anna", f"203.0.113.{index}")
    with pytest.raises(TooManyRequestsError):
        async with throttle.attempt("anna", "192.0.2.77"):
            pytest.fail("the attempt was not blocked")
    async with Throttle(MongoCounters(database)).attempt("anna", OWNER_IP):
        pass


async def test_concurrent_guesses_exceed_threshold_by_at_most_three(database: Mongo) -> None:
    throttle = Throttle(MongoCounters(database))
    tried = 0

    async def once() -> None:
        nonlocal tried
        async with throttle.attempt("anna", ATTACKER_IP):
            tried += 1
            await asyncio.sleep(0.01)
            raise UnauthenticatedError("wrong")

    outcomes = await asyncio.gather(*(once() for _ in range(100)), return_exceptions=True)
    assert ACCOUNT_AND_IP_LIMIT.threshold <= tried <= ACCOUNT_AND_IP_LIMIT.threshold + 3
    assert sum(isinstance(item, TooManyRequestsError) for item in outcomes) == 100 - tried


async def test_block_time_doubles_up_to_maximum_and_can_be_reset(database: Mongo) -> None:
    failures = MongoCounters(database)
    limit = Limit(2, timedelta(seconds=10), timedelta(seconds=30), timedelta(hours=1))
    for seconds in (0, 10, 20, 30, 30):
        started = time.time()
        await failures.add_failure({"k": limit})
        left = (await failures.blocked_for(["k"])).total_seconds()
        assert left == pytest.approx(seconds, abs=time.time() - started + 0.002)
    await failures.reset("k")
    assert await failures.blocked_for(["k"]) == timedelta(0)


@pytest.mark.parametrize(
    ("hops", "chain", "expected"),
    [
        (0, "", "127.0.0.1"),
        (0, "10.0.0.1", "10.0.0.1"),
        (0, "1.1.1.1, 10.0.0.1", "10.0.0.1"),
        (1, "1.1.1.1, 10.0.0.1, 10.0.0.2", "10.0.0.1"),
        (3, "10.0.0.1", "10.0.0.1"),
        (0, "::ffff:10.0.0.1", "10.0.0.1"),
        (0, "2001:db8:1:2:3:4:5:6", "2001:db8:1:2::/64"),
        (1, "203.0.113.7:5001, 10.0.0.1", "203.0.113.7"),
        (1, "[2001:db8::1]:5, 10.0.0.1", "2001:db8::/64"),
        (0, "x" * 500, "x" * 64),
    ],
)
def test_client_ip_is_read_from_trusted_forwarded_for_entry(
    hops: int, chain: str, expected: str
) -> None:
    assert TrustedProxies(hops).client(chain, "127.0.0.1") == expected


async def test_shared_ip_limit_uses_fixed_window_and_exempts_known_users(
    database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        "services.users.application.throttle.IP_LIMIT", replace(IP_LIMIT, threshold=3)
    )
    throttle = Throttle(MongoCounters(database))
    ends = set()
    await throttle.record_success("anna", OWNER_IP)
    for number in range(3):
        with pytest.raises(UnauthenticatedError):
            async with throttle.attempt(f"guest {number}", OWNER_IP):
                raise UnauthenticatedError("wrong")
        ends |= {
            row["expiresAt"]
            async for row in database[storage.COUNTERS].find({"failures": {"$gt": 1}})
        }
    assert len(ends) == 1
    async with throttle.attempt("anna", OWNER_IP):
        pass
    with pytest.raises(TooManyRequestsError):
        await throttle.attempt("stranger", OWNER_IP).__aenter__()


async def test_claimed_reset_request_is_reclaimed_after_timeout_until_expiry(
    database: Mongo,
) -> None:
    now = utc_now()
    dead, other = (storage.MongoResetRequests(database, clock=lambda: now) for _ in range(2))
    await dead.add("anna@example.com")
    request = await dead.claim()
    assert request is not None
    assert await other.claim() is None
    now += storage.CLAIM_TIMEOUT
    assert await other.claim() == request
    now += storage.REQUEST_LIFETIME
    assert await other.claim() is None
