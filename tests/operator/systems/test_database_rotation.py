"""A user of the broker or a database is rotated while pods still have the account of before."""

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
    """The stack's Secrets, and one of the test's own."""

    def __init__(self, servers: Servers) -> None:
        self._given = servers.setup.paths.secrets
        self.own: Mapping[str, str] = {}

    async def get(self, name: str) -> Mapping[str, str] | None:
        return self.own if name == SECRET else self._given.read(name)

    async def put(self, name: str, data: Mapping[str, str]) -> None:
        raise AssertionError((name, data))


class Pods:
    """Pods that have the credentials of before until they are rolled."""

    current = True

    async def are_current(self, secret: str) -> bool:
        return secret != SECRET or self.current


class Broker:
    """A vhost with one user."""

    part = "rabbitmq"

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
        wanted = msgspec.structs.replace(
            spec.messaging, vhost=self.name, users=[user], exchanges=[], queues=[], bindings=[]
        )
        return RabbitMQ(wanted, spec.unsafe, store, pods=pods)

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

    part = "mongod"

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
        wanted = msgspec.structs.replace(replica_set, databases=[database])
        mongodb = msgspec.structs.replace(
            self._servers.setup.resource.spec.mongodb, replica_sets=[wanted]
        )
        return Mongo(mongodb, store, pods=pods)

    async def accepts(self, login: Mapping[str, str]) -> bool:
        place = f"127.0.0.1:{self._servers.setup.paths.ports['mongod']}"
        client: AsyncMongoClient[dict[str, Any]] = AsyncMongoClient(
            place,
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


async def passed(system: System, terms: ReconcileContext) -> Outcome:
    outcome = await attempt(system, terms)
    assert not outcome.fault, outcome
    return outcome


@pytest.mark.parametrize("overlap", [True, False])
@pytest.mark.parametrize("kind", [Broker, Database])
async def test_account_of_before_is_good_until_no_pod_has_it(
    servers: Servers, kind: type[Broker | Database], *, overlap: bool
) -> None:
    server = kind(servers)
    store = Store(servers)
    pods = Pods()
    await servers.need(server.part)
    await servers.provision("mongodb" if kind is Database else "rabbitmq")
    system = server.system(store, pods if overlap else None)
    terms = ReconcileContext(InMemoryInventory(), Ownership(f"default/{server.name}"))
    store.own = server.account.fresh()
    assert (await passed(system, terms)).settled
    for _ in range(2):
        before = store.own
        store.own = server.account.rotated(store.own)
        pods.current = False
        outcome = await passed(system, terms)
        assert outcome.settled is not overlap
        assert await server.accepts(store.own)
        assert await server.accepts(before) is overlap
        pods.current = True
        assert (await passed(system, terms)).settled
        assert await server.accepts(store.own)
        assert not await server.accepts(before)
    assert store.own["username"] == server.account.identity[1]
    assert (await passed(system, terms)).done == ()


@pytest.mark.parametrize("kind", [Broker, Database])
async def test_a_secret_that_names_somebody_else_changes_nothing(
    servers: Servers, kind: type[Broker | Database]
) -> None:
    server = kind(servers)
    store = Store(servers)
    pods = Pods()
    await servers.need(server.part)
    await servers.provision("mongodb" if kind is Database else "rabbitmq")
    system = server.system(store, pods)
    terms = ReconcileContext(InMemoryInventory(), Ownership(f"default/{server.name}"))
    store.own = server.account.fresh()
    await passed(system, terms)
    for _ in range(2):
        right = store.own
        store.own = {**store.own, "username": "somebody"}
        # Nobody can tell whether pods have what was in force before.
        pods.current = False
        foreseen = await attempt(system, terms, apply=False)
        assert [one for one in foreseen.remaining if one.verb == "blocked"]
        assert not [one for one in foreseen.remaining if one.is_executable]
        outcome = await passed(system, terms)
        assert outcome.done == ()
        assert await server.accepts(right)
        store.own = server.account.rotated(right)
        pods.current = True
        assert (await passed(system, terms)).settled
    assert outcome.reason == "SecretInvalid"
    assert "username must be" in outcome.message


async def test_a_user_that_is_no_longer_declared_is_let_in_no_more(servers: Servers) -> None:
    server = Broker(servers)
    store = Store(servers)
    await servers.need(server.part)
    await servers.provision("rabbitmq")
    terms = ReconcileContext(InMemoryInventory(), Ownership(f"default/{server.name}"))
    store.own = server.account.fresh()
    system = server.system(store, None)
    assert isinstance(system, RabbitMQ)
    await passed(system, terms)
    assert await server.accepts(store.own)
    fewer = msgspec.structs.replace(system._declared, users=[])
    outcome = await passed(RabbitMQ(fewer, system._unsafe, store), terms)
    assert [one.name for one in outcome.done if one.kind == "user"] == [server.name]
    assert not await server.accepts(store.own)


@pytest.mark.parametrize("kind", [Broker, Database])
async def test_a_renamed_account_stays_while_its_secret_names_it(
    servers: Servers, kind: type[Broker | Database]
) -> None:
    server = kind(servers)
    store = Store(servers)
    await servers.need(server.part)
    await servers.provision("mongodb" if kind is Database else "rabbitmq")
    terms = ReconcileContext(InMemoryInventory(), Ownership(f"default/{server.name}"))
    store.own = old = server.account.rotated({})
    await passed(server.system(store, None), terms)
    renamed = server.system(store, None, "x")
    for _ in range(2):
        assert (await passed(renamed, terms)).reason == "SecretInvalid"
        assert await server.accepts(old)
    store.own = {**old, "username": f"{server.account.identity[1]}x"}
    assert (await passed(renamed, terms)).settled
    assert await server.accepts(store.own)
    assert not await server.accepts(old)
