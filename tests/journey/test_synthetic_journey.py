"""The operator's journey against the full stack: it passes, and nothing real can see it."""

import asyncio
import hashlib
import hmac
import secrets
from collections.abc import AsyncIterator
from dataclasses import replace

import bson
import pytest
from prometheus_client.parser import text_string_to_metric_families

from client import PASSWORD, Client
from eventonight_operator import journey
from eventonight_operator.journey import Login, Outcome
from eventonight_operator.journey.login import fetch_token
from eventonight_operator.journey.purchase import TITLE, Purchase
from eventonight_operator.journey.sandbox import Sandbox, bearer
from journey.runs import PASSED, read_login, service_urls
from services.contracts import journey as contract
from services.kit.database_context import DatabaseContext
from services.kit.runtime.settings import load
from services.kit.storage.mongo import Mongo
from services.users.app import Settings
from services.users.gateways.keycloak import Keycloak

DATABASE_SERVICES = [name for name in journey.SERVICES if name != "media"]
USER_IDS = list(contract.USER_IDS.values())
TRACES = [text.encode() for text in (TITLE, "journey.invalid", *USER_IDS)]


@pytest.fixture(scope="module")
async def login(product: Client) -> Login:
    return await read_login(product)


async def count_documents(product: Client) -> dict[str, int]:
    """Count the sandboxes' orders and events, and fail if another collection has their data."""
    counts = {}
    for service in DATABASE_SERVICES:
        database = Mongo(product.servers.environment(service)["MONGO_URL"], service="test")
        for name in await database.database.list_collection_names():
            if name in {"journey.orders", "journey.events"}:
                counts[f"{service} {name}"] = await database[name].count_documents({})
            elif not name.startswith(contract.COLLECTION_PREFIX):
                async for row in database[name].find():
                    assert not any(trace in bson.encode(row) for trace in TRACES), (service, name)
        await database.close()
    return counts


async def count_checkouts(product: Client) -> float:
    text = (await product.ticketing("GET", "/metrics")).text
    return sum(
        sample.value
        for family in text_string_to_metric_families(text)
        for sample in family.samples
        if sample.labels.get("route") in {"/carts", "/checkout-sessions", "/webhooks/stripe"}
    )


async def test_journey_passes_and_leaves_no_trace(product: Client, login: Login) -> None:
    checkouts = await count_checkouts(product)

    assert await journey.run(service_urls(product), login) == PASSED

    assert (await count_documents(product))["ticketing journey.orders"] == 1
    assert await count_checkouts(product) == checkouts
    assert contract.queue_name("ticketing") not in (await product.ticketing("GET", "/metrics")).text
    found = await product.events("GET", "/search", params={"query": TITLE})
    assert TITLE not in found.text


@pytest.mark.long
async def test_concurrent_runs_pass_without_adding_data(product: Client, login: Login) -> None:
    runs = [journey.run(service_urls(product), login) for _ in range(3)]

    assert await asyncio.gather(*runs) == [PASSED] * 3
    assert set((await count_documents(product)).values()) == {1}


@pytest.mark.long
async def test_accounts_are_recreated_only_after_a_rotation(product: Client, login: Login) -> None:
    settings = load(Settings, product.servers.environment("users"))
    context = DatabaseContext("users", settings)
    keycloak = Keycloak.from_settings(context, settings)

    async def accounts_after_run(run_login: Login) -> list[str]:
        assert await journey.run(service_urls(product), run_login) == PASSED
        records = [await keycloak.find_by_user_id(user_id) for user_id in USER_IDS]
        return [record.subject for record in records if record]

    async with context.client:
        first = await accounts_after_run(login)
        second = await accounts_after_run(login)
        # Keycloak has not received the new secret yet.
        rotated = await accounts_after_run(replace(login, secrets=("new", *login.secrets)))
        # A restore creates a profile for each of these accounts.
        restored_ids = {record.user_id async for record in keycloak.all_accounts()}

    assert restored_ids.isdisjoint(USER_IDS)
    assert first == second
    assert len(first) == len(rotated) == 2
    assert set(first).isdisjoint(rotated)


@pytest.mark.long
async def test_cancelled_run_closes_its_sandboxes(
    product: Client, login: Login, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def cancel(_: Purchase) -> None:
        interrupted.cancel()
        await asyncio.Event().wait()

    with monkeypatch.context() as patch:
        patch.setattr(Purchase, "_pay", cancel)
        interrupted = asyncio.create_task(journey.run(service_urls(product), login))
        await asyncio.wait([interrupted])
    monkeypatch.setattr("eventonight_operator.journey.sandbox.BUSY_SECONDS", 0)

    assert interrupted.cancelled()
    assert await journey.run(service_urls(product), login) == PASSED


async def test_service_without_sandbox_is_unsupported(product: Client, login: Login) -> None:
    # Like release 0.2.0, the service has no route at these paths.
    urls = {**service_urls(product), "users": f"{product.servers.url('users')}/old"}

    assert await journey.run(urls, login) == Outcome(
        "unsupported", "open", "users", "the release has no sandbox"
    )


async def test_sandbox_opens_only_for_the_journeys_client(product: Client, login: Login) -> None:
    path = f"/internal/journey/{secrets.token_hex(16)}"
    member = await product.register()
    through_gateway = {**bearer(await fetch_token(login)), "X-Forwarded-For": "192.0.2.1"}

    responses = [
        await product.ticketing("PUT", path, headers=headers)
        for headers in ({}, member.auth, through_gateway)
    ]

    assert [response.status_code for response in responses] == [401, 401, 404]
    assert (await product.ticketing("GET", f"{path}/ticket-keys")).status_code == 421


@pytest.fixture
async def users_sandbox(product: Client, login: Login) -> AsyncIterator[Sandbox]:
    sandbox = Sandbox("users", product.servers.url("users"), secrets.token_hex(16))
    await sandbox.open(await fetch_token(login))
    yield sandbox
    await sandbox.close()


async def test_leaked_credential_gives_nothing_real(
    product: Client, login: Login, users_sandbox: Sandbox
) -> None:
    digest = hmac.new(login.secrets[0].encode(), b"member", hashlib.sha256).hexdigest()
    account = {"username": f"journey-{digest[:24]}", "password": f"Aa1!{digest[24:]}"}
    await users_sandbox.call("POST", "", json={"role": "member", **account})
    synthetic = await users_sandbox.call("POST", "/login", json=account)
    member = await product.register()
    real_login = {"username": member.username, "password": PASSWORD}
    orders = f"/users/{synthetic['id']}/orders"

    assert (await product.users("POST", "/login", json=account)).status_code == 401
    for token in (synthetic["accessToken"], await fetch_token(login)):
        assert (await product.ticketing("GET", orders, headers=bearer(token))).status_code == 401
    guessed = await users_sandbox.request("POST", "/login", json=real_login)
    assert b"wrong username or password" in guessed.body
    assert (await users_sandbox.request("POST", "/register", json={})).status == 403
    squatted = await users_sandbox.request("POST", "", json={"role": "member", **real_login})
    assert squatted.status == 422
