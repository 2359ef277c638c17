"""Tests for rotating RabbitMQ and MongoDB accounts while pods still use the old credentials."""

import uuid
from collections.abc import Mapping
from typing import Any

import aio_pika
import msgspec
import pytest
from pymongo import AsyncMongoClient
from pymongo.errors import OperationFailure

from eventonight_operator.engine.inventory import InMemoryInventory, entry
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.engine.secretstore import Account
from eventonight_operator.engine.system import System
from eventonight_operator.reconcile import Outcome, ReconcileContext, attempt
from eventonight_operator.spec.value_types import SecretRef
from eventonight_operator.systems.mongodb import Mongo
from eventonight_operator.systems.rabbitmq import RabbitMQ
from servers import Servers

pytestmark = pytest.mark.system

SECRET = "rotating"


class Store:
    """The test stack's Secrets plus one Secret that the test controls."""

    def __init__(self, servers: Servers) -> None:
        self._stack_secrets = servers.setup.paths.secrets
        self.own: Mapping[str, str] = {}

    async def get(self, name: str) -> Mapping[str, str] | None:
        return self.own if name == SECRET else self._stack_secrets.read(name)

    async def put(self, name: str, data: Mapping[str, str]) -> None:
        raise AssertionError((name, data))


class Pods:
    """Fake pods that use the old credentials while ``current`` is False."""

    current = True

    async def are_current(self, secret: str) -> bool:
        return secret != SECRET or self.current


class Broker:
    """A vhost with one user."""

    component = "rabbitmq"

    def __init__(self, servers: Servers) -> None:
        self.name = f"rotation-{uuid.uuid4().hex[:8]}"
        self.account = Account(
            "messaging",
            entry("rabbitmq", "user", self.name),
            SECRET,
            ("username", self.name),
            "password",
        )
        self._servers = servers

    def system(self, store: Store, pods: Pods | None, suffix: str = "") -> System:
        spec = self._servers.setup.resource.spec
        user = msgspec.structs.replace(
            spec.messaging.users[0], name=self.name + suffix, secret_ref=SecretRef(name=SECRET)
        )
        declared_spec = msgspec.structs.replace(
            spec.messaging, vhost=self.name, users=[user], exchanges=[], queues=[], bindings=[]
        )
        return RabbitMQ(declared_spec, spec.unsafe, store, pods=pods)

    async def accepts(self, login: Mapping[str, str]) -> bool:
        port = self._servers.setup.paths.ports["rabbitmq"]
        address = f"{login['username']}:{login['password']}@127.0.0.1:{port}/{self.name}"
        try:
            async with await aio_pika.connect(f"amqp://{address}", timeout=10):
                return True
        except aio_pika.exceptions.AMQPError:
            return False


class Database:
    """A database with one user."""

    component = "mongod"

    def __init__(self, servers: Servers) -> None:
        self.name = f"rotation_{uuid.uuid4().hex[:8]}"
        line = entry("mongodb", "user", f"rs0/{self.name}/users")
        self.account = Account("mongodb", line, SECRET, ("username", "users"), "password")
        self._servers = servers

    def system(self, store: Store, pods: Pods | None, suffix: str = "") -> System:
        (replica_set,) = self._servers.setup.resource.spec.mongodb.replica_sets
        database = msgspec.structs.replace(
            replica_set.databases[0],
            name=self.name,
            user=f"users{suffix}",
            secret_ref=SecretRef(name=SECRET),
        )
        declared_spec = msgspec.structs.replace(replica_set, databases=[database])
        mongodb = msgspec.structs.replace(
            self._servers.setup.resource.spec.mongodb, replica_sets=[declared_spec]
        )
        return Mongo(mongodb, store, pods=pods)

    async def accepts(self, login: Mapping[str, str]) -> bool:
        host = f"127.0.0.1:{self._servers.setup.paths.ports['mongod']}"
        client: AsyncMongoClient[dict[str, Any]] = AsyncMongoClient(
            host,
            username=login["username"],
            password=login["password"],
            authSource=self.name,
            directConnection=True,
        )
        async with client:
            try:
                await client[self.name]["nights"].find_one()
            except OperationFailure:
                return False
        return True


async def run_pass(system: System, context: ReconcileContext) -> Outcome:
    outcome = await attempt(system, context)
    assert not outcome.fault, outcome
    return outcome


@pytest.mark.parametrize("overlap", [True, False])
@pytest.mark.parametrize("kind", [Broker, Database])
async def test_old_account_stays_valid_until_no_pod_uses_it(
    servers: Servers, kind: type[Broker | Database], *, overlap: bool
) -> None:
    server = kind(servers)
    store = Store(servers)
    pods = Pods()
    await servers.need(server.component)
    await servers.provision("mongodb" if kind is Database else "rabbitmq")
    system = server.system(store, pods if overlap else None)
    context = ReconcileContext(InMemoryInventory(), Ownership(f"default/{server.name}"))
    store.own = server.account.fresh()
    assert (await run_pass(system, context)).settled
    for _ in range(2):
        before = store.own
        store.own = server.account.rotated(store.own)
        pods.current = False
        outcome = await run_pass(system, context)
        assert outcome.settled is not overlap
        assert await server.accepts(store.own)
        assert await server.accepts(before) is overlap
        pods.current = True
        assert (await run_pass(system, context)).settled
        assert await server.accepts(store.own)
        assert not await server.accepts(before)
    assert store.own["username"] == server.account.identity[1]
    assert (await run_pass(system, context)).done == ()


@pytest.mark.parametrize("kind", [Broker, Database])
async def test_secret_with_wrong_username_changes_no_account(
    servers: Servers, kind: type[Broker | Database]
) -> None:
    server = kind(servers)
    store = Store(servers)
    pods = Pods()
    await servers.need(server.component)
    await servers.provision("mongodb" if kind is Database else "rabbitmq")
    system = server.system(store, pods)
    context = ReconcileContext(InMemoryInventory(), Ownership(f"default/{server.name}"))
    store.own = server.account.fresh()
    await run_pass(system, context)
    for _ in range(2):
        right = store.own
        store.own = {**store.own, "username": "somebody"}
        # With an invalid Secret, the operator cannot determine whether the pods are up to date.
        pods.current = False
        dry_run = await attempt(system, context, apply=False)
        assert [action for action in dry_run.remaining if action.verb == "blocked"]
        assert not [action for action in dry_run.remaining if action.is_executable]
        outcome = await run_pass(system, context)
        assert outcome.done == ()
        assert await server.accepts(right)
        store.own = server.account.rotated(right)
        pods.current = True
        assert (await run_pass(system, context)).settled
    assert outcome.reason == "SecretInvalid"
    assert "username must be" in outcome.message


async def test_broker_user_removed_from_spec_cannot_connect(servers: Servers) -> None:
    server = Broker(servers)
    store = Store(servers)
    await servers.need(server.component)
    await servers.provision("rabbitmq")
    context = ReconcileContext(InMemoryInventory(), Ownership(f"default/{server.name}"))
    store.own = server.account.fresh()
    system = server.system(store, None)
    assert isinstance(system, RabbitMQ)
    await run_pass(system, context)
    assert await server.accepts(store.own)
    fewer = msgspec.structs.replace(system._declared, users=[])
    outcome = await run_pass(RabbitMQ(fewer, system._unsafe, store), context)
    assert [action.name for action in outcome.done if action.kind == "user"] == [server.name]
    assert not await server.accepts(store.own)


@pytest.mark.parametrize("kind", [Broker, Database])
async def test_renamed_account_is_retained_while_secret_has_old_username(
    servers: Servers, kind: type[Broker | Database]
) -> None:
    server = kind(servers)
    store = Store(servers)
    await servers.need(server.component)
    await servers.provision("mongodb" if kind is Database else "rabbitmq")
    context = ReconcileContext(InMemoryInventory(), Ownership(f"default/{server.name}"))
    store.own = old = server.account.rotated({})
    await run_pass(server.system(store, None), context)
    renamed = server.system(store, None, "x")
    for _ in range(2):
        assert (await run_pass(renamed, context)).reason == "SecretInvalid"
        assert await server.accepts(old)
    store.own = {**old, "username": f"{server.account.identity[1]}x"}
    assert (await run_pass(renamed, context)).settled
    assert await server.accepts(store.own)
    assert not await server.accepts(old)
