"""Registration and deletion cut off after each outside write end in one of two whole states."""

import asyncio
import uuid
from collections.abc import AsyncIterator
from typing import Any

import pytest

from client import PASSWORD, Client
from fault_injection import cut_off
from services.kit.runtime.settings import load
from services.kit.service import Service
from services.kit.storage.intents import Intents
from services.kit.storage.mongo import Mongo
from services.users import domain
from services.users.app import Settings, build
from services.users.application.account_deletion import AccountDeletion
from services.users.application.ports import REGISTRATION, REMOVAL, Device
from services.users.application.sign_in import SignInUseCases
from services.users.storage import MongoUsers

DEVICE = Device("192.0.2.1")


@pytest.fixture
async def service(product: Client) -> AsyncIterator[Service]:
    built = build(load(Settings, product.servers.environment("users")))
    yield built
    for close in built.close:
        await close()


@pytest.fixture
def users(service: Service) -> SignInUseCases:
    dependency: Any = service.app.dependencies["sign_in"]
    found: SignInUseCases = dependency.dependency()
    return found


@pytest.fixture
def account_deletion(service: Service) -> AccountDeletion:
    dependency: Any = service.app.dependencies["account_deletion"]
    found: AccountDeletion = dependency.dependency()
    return found


STEPS = [
    ("accounts", "create"),
    ("accounts", "grant_role"),
    ("users", "insert"),
    ("accounts", "sign_in"),
]


def _wish() -> domain.Registration:
    name = uuid.uuid4().hex[:12]
    return domain.registration(name, f"{name}@example.com", PASSWORD, "organization")


@pytest.mark.parametrize("first", [True, False])
@pytest.mark.parametrize(("port", "step"), STEPS)
async def test_signing_in_repairs_a_registration_cut_off_anywhere(
    product: Client,
    users: SignInUseCases,
    port: str,
    step: str,
    *,
    first: bool,
) -> None:
    wish = _wish()
    with cut_off(getattr(users, port), step, before=first):
        await users.register(wish, DEVICE)
    body = {"username": wish.username, "password": PASSWORD}
    answer = await product.users("POST", "/login", json=body)
    if step == "create" and first:
        assert answer.status_code == 401
        again = {"username": wish.username, "email": wish.email, "password": PASSWORD}
        answer = await product.users("POST", "/register", json={**again, "role": wish.role})
        assert answer.status_code == 201
        return
    assert answer.status_code == 200, answer.text
    assert answer.json()["role"] == "organization"
    assert answer.json()["account"]["username"] == wish.username


async def test_a_role_that_was_made_anew_is_given_all_the_same(
    product: Client, users: SignInUseCases
) -> None:
    old = {"id": str(uuid.uuid4()), "name": "organization"}
    vars(users.accounts)["_roles"]["organization"] = old
    wish = _wish()
    await users.register(wish, DEVICE)
    owner = {"username": wish.username, "password": PASSWORD}
    signed_in = await product.users("POST", "/login", json=owner)
    assert signed_in.json()["role"] == "organization"


async def test_registering_again_completes_what_was_cut_off(
    product: Client,
    users: SignInUseCases,
) -> None:
    wish = _wish()
    with cut_off(users.accounts, "create", before=False):
        await users.register(wish, DEVICE)
    body = {"username": wish.username, "email": wish.email, "role": wish.role}
    stranger = await product.users("POST", "/register", json={**body, "password": "other-Pass-1!"})
    assert stranger.status_code == 400
    owner = await product.users("POST", "/register", json={**body, "password": PASSWORD})
    assert owner.status_code == 201, owner.text


async def test_a_sign_in_waits_for_the_registration_that_is_under_way(
    product: Client, users: SignInUseCases, monkeypatch: pytest.MonkeyPatch
) -> None:
    wish = _wish()
    made = asyncio.Event()
    go_on = asyncio.Event()
    grant = users.accounts.grant_role

    async def waiting(subject: str, role: str) -> None:
        made.set()
        await go_on.wait()
        await grant(subject, role)

    monkeypatch.setattr(users.accounts, "grant_role", waiting)
    registering = asyncio.create_task(users.register(wish, DEVICE))
    await made.wait()
    body = {"username": wish.email, "password": PASSWORD}
    signing_in = asyncio.create_task(product.users("POST", "/login", json=body))
    done, _ = await asyncio.wait([signing_in], timeout=1)
    assert not done
    go_on.set()
    user, _ = await registering
    answer = await signing_in
    assert (answer.status_code, answer.json()["id"]) == (200, user.id)


async def test_whoever_registers_over_an_account_that_is_being_deleted_is_told_that_it_is_taken(
    product: Client, users: SignInUseCases
) -> None:
    wish = _wish()
    user, _ = await users.register(wish, DEVICE)
    database = Mongo(product.servers.environment("users")["MONGO_URL"], service="test")
    await MongoUsers(database).remove(user.id)
    await Intents(database).open(REMOVAL, user.id)
    body = {"username": wish.username, "email": wish.email, "role": wish.role}
    answer = await product.users("POST", "/register", json={**body, "password": PASSWORD})
    assert answer.status_code == 400
    await database.close()


async def test_the_sweeper_completes_a_registration_nobody_returns_to(
    users: SignInUseCases, product: Client
) -> None:
    wish = _wish()
    with cut_off(users.accounts, "create", before=False):
        await users.register(wish, DEVICE)
    database = Mongo(product.servers.environment("users")["MONGO_URL"], service="test")
    row = await database["intents"].find_one({"username": wish.username})
    assert row is not None
    await users.recover_registration(row["subject"], row)
    assert (await product.users("GET", f"/{row['subject']}")).status_code == 200
    assert not await Intents(database).exists(REGISTRATION, row["subject"])
    pending = await database["outbox"].count_documents({"key": row["subject"]})
    assert pending == 1
    await database.close()


async def test_a_deletion_cut_off_is_finished_and_nobody_comes_back(
    product: Client,
    users: SignInUseCases,
    account_deletion: AccountDeletion,
) -> None:
    person = await product.register()
    tokens = await users.accounts.sign_in(person.username, PASSWORD)
    caller = await users.verifier.verify(tokens.access)
    with cut_off(users.accounts, "remove", before=True):
        await account_deletion.delete(caller, person.id)
    body = {"username": person.username, "password": PASSWORD}
    assert (await product.users("POST", "/login", json=body)).status_code == 401
    assert (await product.users("GET", f"/{person.id}")).status_code == 404
    await account_deletion.recover(person.id, {"account": caller.subject})
    assert not await users.intents.exists(REMOVAL, person.id)
    assert await users.accounts.by_subject(caller.subject) is None


async def test_without_the_intent_a_removed_user_would_come_back(
    product: Client,
    users: SignInUseCases,
    account_deletion: AccountDeletion,
) -> None:
    person = await product.register()
    tokens = await users.accounts.sign_in(person.username, PASSWORD)
    caller = await users.verifier.verify(tokens.access)
    with cut_off(users.accounts, "remove", before=True):
        await account_deletion.delete(caller, person.id)
    await users.intents.close(REMOVAL, person.id)
    user, _ = await users.login(person.username, PASSWORD, DEVICE)
    assert user.id == person.id


async def test_the_service_is_not_ready_without_its_parts() -> None:
    nowhere = {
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
    service = build(load(Settings, nowhere))
    assert set(await service.health.dependencies()) == {"mongodb", "rabbitmq", "keycloak"}
    assert all((await service.health.dependencies()).values())
    for close in service.close:
        await close()
