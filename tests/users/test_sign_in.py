"""The right password always works; who guesses is slowed down, and nobody else."""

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
from services.users import domain, storage
from services.users.application.ports import REGISTRATION, Device
from services.users.application.throttle import ACCOUNT, ADDRESS, PAIR, Limit, Throttle
from services.users.gateways.keycloak import Keycloak
from services.users.storage import MongoCounters, MongoUsers

Body = dict[str, str]
FORMS: Final = ("NFC", "NFD", "NFKC", "NFKD")
OWNER = "198.51.100.7"
GUESSER = "203.0.113.9"
FIREFOX = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"


def wish(**fields: str) -> Body:
    name = f"u-{uuid.uuid4().hex[:10]}"
    body = {"username": name, "email": f"{name}@example.com", "password": PASSWORD}
    return {**body, "role": "member", **fields}


def other_password(body: Body, index: int) -> Body:
    name = body["username"].upper() if index % 2 else body["username"]
    return {**wish(), "username": name, "password": f"{PASSWORD}{index}"}


def other_name(body: Body, index: int) -> Body:
    email = body["email"].upper() if index % 2 else body["email"]
    return {**wish(), "email": email}


def other_spelling(body: Body, index: int) -> Body:
    name = unicodedata.normalize(
        FORMS[index % 4], f"\N{LATIN SMALL LETTER E WITH GRAVE}{body['username']}"
    )
    return {**body, "username": f" {name} "}


@pytest.mark.parametrize(
    "rival", [lambda body, _: body, other_password, other_name, other_spelling]
)
async def test_registrations_at_once_make_one_account_and_refuse_the_others(
    product: Client, rival: Callable[[Body, int], Body]
) -> None:
    body = wish()
    bodies = [rival(body, index) for index in range(6)]
    answers = await asyncio.gather(
        *(product.users("POST", "/register", json=one) for one in bodies)
    )
    assert sorted(one.status_code for one in answers) == [201, 400, 400, 400, 400, 400]
    won = next(
        body for body, answer in zip(bodies, answers, strict=True) if answer.status_code == 201
    )
    login = {"username": won["username"], "password": won["password"]}
    assert (await product.users("POST", "/login", json=login)).status_code == 200


async def test_many_rivals_wait_for_the_first_and_none_is_told_to_come_again(
    product: Client,
) -> None:
    body = wish()
    rivals = [other_password(body, index) for index in range(20)]
    rivals += [other_name(body, index) for index in range(20)]
    answers = await asyncio.gather(
        *(product.users("POST", "/register", json=one) for one in [body, *rivals])
    )
    codes = [one.status_code for one in answers]
    # Those who want the name and those who want the address are rivals of the first, not of
    # each other.
    assert set(codes) == {201, 400}
    assert codes.count(201) <= 2


@pytest.mark.parametrize("field", ["username", "email"])
async def test_a_registration_waits_for_one_of_another_replica(product: Client, field: str) -> None:
    body = wish()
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
async def test_right_sign_ins_at_once_are_all_let_in(product: Client, count: int) -> None:
    person = await product.register()
    login = {"username": person.username, "password": PASSWORD}
    answers = await asyncio.gather(
        *(product.users("POST", "/login", json=login) for _ in range(count))
    )
    assert [one.status_code for one in answers] == [200] * count


async def sign_in(product: Client, name: str, password: str, address: str) -> httpx.Response:
    headers = {"X-Forwarded-For": f"192.0.2.1, {address}"}
    body = {"username": name, "password": password}
    return await product.users("POST", "/login", json=body, headers=headers)


@pytest.mark.parametrize(
    ("address", "noted"),
    [("192.168.7.7", "192.168.7.7"), ("fec0:0:7:8::/64", "fec0:0:7:8::")],
)
async def test_people_recognise_their_sessions_at_keycloak(
    with_realm: Servers, address: str, noted: str
) -> None:
    told = with_realm.environment("users")
    name = uuid.uuid4().hex
    login = ConfidentialClient(told["CLIENT_ID"], told["CLIENT_SECRET"])
    base = told["KEYCLOAK_URL"]
    realm = told["KEYCLOAK_REALM"]
    browsers = set()

    async def note(request: httpx.Request) -> None:
        browsers.add(request.headers["User-Agent"])

    async with httpx.AsyncClient(event_hooks={"request": [note]}) as http:
        tokens = ServiceTokens(f"{base}/realms/{realm}", login, http)
        issuer = "https://auth.test"  # on plain http Keycloak takes private addresses only
        accounts = Keycloak(base, realm, issuer=issuer, login=login, tokens=tokens, client=http)
        subject = await accounts.create(
            domain.registration(name, f"{name}@example.com", PASSWORD, "member"), name
        )
        await accounts.sign_in(name, PASSWORD, device=Device(address, FIREFOX))
        [session] = (await accounts.kept(subject))["sessions"]
    assert session["address"] == noted
    assert FIREFOX in browsers


async def test_the_owner_gets_in_after_a_few_mistakes(product: Client) -> None:
    person = await product.register()
    for _ in range(PAIR.free - 1):
        assert (await sign_in(product, person.username, "wrong", OWNER)).status_code == 401
    assert (await sign_in(product, person.email, PASSWORD, OWNER)).status_code == 200


async def test_a_guesser_is_told_to_wait_and_the_owner_comes_in(product: Client) -> None:
    person = await product.register()
    for index in range(PAIR.free):
        name = person.email if index % 2 else person.username.upper()
        assert (await sign_in(product, name, "wrong", GUESSER)).status_code == 401
    for password in ("wrong", PASSWORD):
        refused = await sign_in(product, person.username, password, GUESSER)
        assert refused.status_code == 429
        assert 0 < int(refused.headers["Retry-After"]) <= PAIR.first.total_seconds()
        assert "wrong username" not in refused.text
    assert (await sign_in(product, person.username, PASSWORD, OWNER)).status_code == 200


async def change(product: Client, person: Person, current: str, address: str) -> httpx.Response:
    return await product.users(
        "PUT",
        f"/{person.id}/password",
        json={"currentPassword": current, "newPassword": PASSWORD, "confirmPassword": PASSWORD},
        headers={**person.auth, "X-Forwarded-For": address},
    )


async def test_guesses_of_the_current_password_count_as_well(product: Client) -> None:
    person = await product.register()
    for _ in range(PAIR.free):
        assert (await change(product, person, "wrong", GUESSER)).status_code == 400
    assert (await change(product, person, PASSWORD, GUESSER)).status_code == 429
    assert (await sign_in(product, person.username, PASSWORD, GUESSER)).status_code == 429
    assert (await change(product, person, PASSWORD, OWNER)).status_code == 204


async def guess(throttle: Throttle, account: str, address: str) -> None:
    with suppress(UnauthenticatedError):
        async with throttle.attempt(account, address):
            raise UnauthenticatedError("wrong")


async def test_an_account_guessed_from_everywhere_stays_open_where_its_owner_was(
    database: Mongo,
) -> None:
    throttle = Throttle(MongoCounters(database))
    await throttle.signed_in("anna", OWNER)
    for index in range(ACCOUNT.free):
        await guess(throttle, "anna", f"203.0.113.{index}")
    with pytest.raises(TooManyRequestsError):
        async with throttle.attempt("anna", "192.0.2.77"):
            pytest.fail("let through")
    async with Throttle(MongoCounters(database)).attempt("anna", OWNER):
        pass


async def test_guesses_at_once_learn_little_more_than_one_after_another(database: Mongo) -> None:
    throttle = Throttle(MongoCounters(database))
    tried = 0

    async def once() -> None:
        nonlocal tried
        async with throttle.attempt("anna", GUESSER):
            tried += 1
            await asyncio.sleep(0.01)
            raise UnauthenticatedError("wrong")

    outcomes = await asyncio.gather(*(once() for _ in range(100)), return_exceptions=True)
    assert PAIR.free <= tried <= PAIR.free + 3
    assert sum(isinstance(one, TooManyRequestsError) for one in outcomes) == 100 - tried


async def test_waits_double_up_to_the_longest_and_end_with_a_success(database: Mongo) -> None:
    failures = MongoCounters(database)
    limit = Limit(2, timedelta(seconds=10), timedelta(seconds=30), timedelta(hours=1))
    for seconds in (0, 10, 20, 30, 30):
        started = time.time()
        await failures.add({"k": limit})
        left = (await failures.wait(["k"])).total_seconds()
        assert left == pytest.approx(seconds, abs=time.time() - started + 0.002)
    await failures.forget("k")
    assert await failures.wait(["k"]) == timedelta(0)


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
def test_the_address_is_the_one_that_the_gateway_saw(hops: int, chain: str, expected: str) -> None:
    assert TrustedProxies(hops).client(chain, "127.0.0.1") == expected


async def test_the_typos_of_a_shared_address_keep_out_only_strangers_and_only_that_hour(
    database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.users.application.throttle.ADDRESS", replace(ADDRESS, free=3))
    throttle = Throttle(MongoCounters(database))
    ends = set()
    await throttle.signed_in("anna", OWNER)
    for number in range(3):
        with pytest.raises(UnauthenticatedError):
            async with throttle.attempt(f"guest {number}", OWNER):
                raise UnauthenticatedError("wrong")
        ends |= {
            row["expiresAt"] async for row in database["counters"].find({"failures": {"$gt": 1}})
        }
    assert len(ends) == 1
    async with throttle.attempt("anna", OWNER):
        pass
    with pytest.raises(TooManyRequestsError):
        await throttle.attempt("stranger", OWNER).__aenter__()


async def test_a_second_mail_hides_no_reset_by_the_first(database: Mongo) -> None:
    users = MongoUsers(database)
    for since in (1_000, 2_000):
        await users.expect_reset("subject", since, 600)
    assert await users.expected_resets() == {"subject": 1_000}


async def test_a_reset_request_of_a_dead_process_goes_to_another_until_it_expires(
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
