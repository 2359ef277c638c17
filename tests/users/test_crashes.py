"""Tests that registration and deletion recover from a crash after any external write."""

import asyncio
import uuid
from collections.abc import AsyncIterator
from typing import Any

import pytest
from msgspec.structs import replace

from client import PASSWORD, Client
from fault_injection import crash_at
from services.kit.runtime.settings import load
from services.kit.service import Service
from services.kit.storage.intents import Intents
from services.kit.storage.mongo import Mongo
from services.users import domain
from services.users.app import Settings, build
from services.users.application.models import REGISTRATION, REMOVAL, Device
from services.users.application.security.deletion_requests import DeletionRequests
from services.users.application.sign_in import SignInUseCases
from services.users.storage.accounts import MongoUsers

DEVICE = Device("192.0.2.1")


@pytest.fixture
async def service(product: Client) -> AsyncIterator[Service]:
    built = build(load(Settings, product.servers.environment("users")))
    for prepare in built.prepare:
        await prepare()
    yield built
    for close in built.close:
        await close()


@pytest.fixture
def users(service: Service) -> SignInUseCases:
    dependency: Any = service.app.dependencies["sign_in"]
    use_case: SignInUseCases = dependency.dependency()
    return use_case


@pytest.fixture
def deletion_requests(service: Service) -> DeletionRequests:
    dependency: Any = service.app.dependencies["deletion_requests"]
    use_case: DeletionRequests = dependency.dependency()
    return use_case


STEPS = [
    ("accounts", "create"),
    ("accounts", "grant_role"),
    ("users", "insert"),
    ("accounts", "sign_in"),
]


def _registration() -> domain.Registration:
    name = uuid.uuid4().hex[:12]
    return domain.registration(name, f"{name}@example.com", PASSWORD, "organization")


@pytest.mark.parametrize("first", [True, False])
@pytest.mark.parametrize(("port", "step"), STEPS)
async def test_sign_in_repairs_interrupted_registration(
    product: Client,
    users: SignInUseCases,
    port: str,
    step: str,
    *,
    first: bool,
) -> None:
    registration = _registration()
    with crash_at(getattr(users, port), step, before=first):
        await users.register(registration, DEVICE)
    body = {"username": registration.username, "password": PASSWORD}
    response = await product.users("POST", "/login", json=body)
    if step == "create" and first:
        assert response.status_code == 401
        again = {
            "username": registration.username,
            "email": registration.email,
            "password": PASSWORD,
        }
        response = await product.users(
            "POST", "/register", json={**again, "role": registration.role}
        )
        assert response.status_code == 201
        return
    assert response.status_code == 200, response.text
    assert response.json()["role"] == "organization"
    assert response.json()["account"]["username"] == registration.username


async def test_registration_assigns_role_despite_stale_cached_role_id(
    product: Client, users: SignInUseCases
) -> None:
    old = {"id": str(uuid.uuid4()), "name": "organization"}
    vars(users.accounts)["_roles"]["organization"] = old
    registration = _registration()
    await users.register(registration, DEVICE)
    owner = {"username": registration.username, "password": PASSWORD}
    signed_in = await product.users("POST", "/login", json=owner)
    assert signed_in.json()["role"] == "organization"


async def test_registering_again_completes_interrupted_registration(
    product: Client,
    users: SignInUseCases,
) -> None:
    registration = _registration()
    with crash_at(users.accounts, "create", before=False):
        await users.register(registration, DEVICE)
    body = {
        "username": registration.username,
        "email": registration.email,
        "role": registration.role,
    }
    stranger = await product.users("POST", "/register", json={**body, "password": "other-Pass-1!"})
    assert stranger.status_code == 400
    owner = await product.users("POST", "/register", json={**body, "password": PASSWORD})
    assert owner.status_code == 201, owner.text


async def test_sign_in_waits_for_registration_in_progress(
    product: Client, users: SignInUseCases, monkeypatch: pytest.MonkeyPatch
) -> None:
    registration = _registration()
    account_created = asyncio.Event()
    proceed = asyncio.Event()
    grant = users.accounts.grant_role

    async def waiting(subject: str, role: str) -> None:
        account_created.set()
        await proceed.wait()
        await grant(subject, role)

    monkeypatch.setattr(users.accounts, "grant_role", waiting)
    registering = asyncio.create_task(users.register(registration, DEVICE))
    await account_created.wait()
    body = {"username": registration.email, "password": PASSWORD}
    signing_in = asyncio.create_task(product.users("POST", "/login", json=body))
    done, _ = await asyncio.wait([signing_in], timeout=1)
    assert not done
    proceed.set()
    user, _ = await registering
    response = await signing_in
    assert (response.status_code, response.json()["id"]) == (200, user.id)


async def test_registering_name_of_account_being_deleted_returns_400(
    product: Client, users: SignInUseCases
) -> None:
    registration = _registration()
    user, _ = await users.register(registration, DEVICE)
    database = Mongo(product.servers.environment("users")["MONGO_URL"], service="test")
    await MongoUsers(database).remove(user.id)
    await Intents(database).open(REMOVAL, user.id)
    body = {
        "username": registration.username,
        "email": registration.email,
        "role": registration.role,
    }
    response = await product.users("POST", "/register", json={**body, "password": PASSWORD})
    assert response.status_code == 400
    await database.close()


async def test_recovery_completes_abandoned_registration(
    users: SignInUseCases, product: Client
) -> None:
    registration = _registration()
    with crash_at(users.accounts, "create", before=False):
        await users.register(registration, DEVICE)
    database = Mongo(product.servers.environment("users")["MONGO_URL"], service="test")
    row = await database["intents"].find_one({"username": registration.username})
    assert row is not None
    await users.recover_registration(row["subject"], row)
    assert (await product.users("GET", f"/{row['subject']}")).status_code == 200
    assert not await Intents(database).exists(REGISTRATION, row["subject"])
    pending = await database["outbox"].count_documents({"key": row["subject"]})
    assert pending == 1
    await database.close()


async def test_interrupted_deletion_blocks_sign_in_and_is_completed_by_recovery(
    product: Client,
    users: SignInUseCases,
    deletion_requests: DeletionRequests,
) -> None:
    person = await product.register()
    tokens = await users.accounts.sign_in(person.username, PASSWORD)
    caller = await users.verifier.verify(tokens.access)
    with crash_at(users.accounts, "remove", before=True):
        await deletion_requests.request(replace(caller, has_stepped_up=True), person.id)
    body = {"username": person.username, "password": PASSWORD}
    assert (await product.users("POST", "/login", json=body)).status_code == 401
    assert (await product.users("GET", f"/{person.id}")).status_code == 404
    await deletion_requests.account_deletion.recover(person.id, {"account": caller.subject})
    assert not await users.intents.exists(REMOVAL, person.id)
    assert await users.accounts.find_by_subject(caller.subject) is None


async def test_sign_in_restores_deleted_profile_if_removal_intent_is_missing(
    product: Client,
    users: SignInUseCases,
    deletion_requests: DeletionRequests,
) -> None:
    person = await product.register()
    tokens = await users.accounts.sign_in(person.username, PASSWORD)
    caller = await users.verifier.verify(tokens.access)
    with crash_at(users.accounts, "remove", before=True):
        await deletion_requests.request(replace(caller, has_stepped_up=True), person.id)
    await users.intents.close(REMOVAL, person.id)
    user, _ = await users.login(person.username, PASSWORD, DEVICE)
    assert user.id == person.id


async def test_readiness_reports_each_unreachable_dependency() -> None:
    unreachable = {
        "PORT": "1",
        "HOST": "localhost",
        "KEYCLOAK_URL": "http://127.0.0.1:1",
        "TOKEN_ISSUER": "http://127.0.0.1:1/realms/x",
        "MONGO_URL": "mongodb://127.0.0.1:1/x",
        "AMQP_URL": "amqp://127.0.0.1:1/x",
        "CLIENT_ID": "x",
        "CLIENT_SECRET": "x",
        "MEDIA_URL": "http://127.0.0.1:1",
        "PEERS": "media=http://127.0.0.1:1",
    }
    service = build(load(Settings, unreachable))
    assert set(await service.health.dependencies()) == {"mongodb", "rabbitmq", "keycloak"}
    assert all((await service.health.dependencies()).values())
    for close in service.close:
        await close()
