"""Tests for the diff algorithm and for reconciling real RabbitMQ and Keycloak servers."""

import asyncio
import base64
import json
from contextlib import suppress
from functools import partial
from typing import Any

import aio_pika
import httpx
import msgspec
import pytest
from aio_pika.abc import AbstractIncomingMessage
from aio_pika.exceptions import AMQPError
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from client import Client, eventually
from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.engine.plan import MASK, Action, Fields, Key, diff
from eventonight_operator.reconcile import ReconcileContext, attempt, dry_run, reconcile
from eventonight_operator.spec import Messaging
from eventonight_operator.systems import keycloak
from eventonight_operator.systems.rabbitmq import RabbitMQ, planning
from eventonight_operator.systems.rabbitmq.api import is_responsive
from eventonight_operator.systems.rabbitmq.planning import UNRESPONSIVE_SECONDS
from eventonight_operator.systems.rabbitmq.topology import QUEUE_ARGUMENTS
from servers import Servers
from services.kit.messaging.broker import Broker
from topology import OWNER, SINGLE, messaging_of

names = st.text("abc", min_size=1, max_size=3)
values = st.one_of(st.integers(0, 3), st.lists(names, max_size=3), st.booleans())
objects = st.dictionaries(
    st.tuples(st.sampled_from(["queue", "policy"]), names),
    st.dictionaries(names, values, max_size=3),
    max_size=5,
)


@given(objects, objects)
def test_applying_a_plan_leaves_nothing_to_plan(
    desired: dict[Key, Fields], observed: dict[Key, Fields]
) -> None:
    after = dict(observed)
    for action in diff("x", desired, observed):
        key = action.kind, action.name
        after[key] = {**after.get(key, {}), **action.fields}
    assert diff("x", desired, after) == []


@given(st.lists(names, max_size=5), st.randoms())
def test_diff_ignores_list_order(values_: list[str], rng: Any) -> None:
    other = list(values_)
    rng.shuffle(other)
    assert diff("x", {("q", "a"): {"v": values_}}, {("q", "a"): {"v": other}}) == []


def test_secrets_are_never_printed() -> None:
    (action,) = diff("x", {("u", "a"): {"password": "new"}}, {("u", "a"): {"password": "o"}})
    assert MASK in str(action)
    assert "new" not in str(action)


@pytest.fixture(scope="module")
async def provisioned(product: Client) -> Servers:
    return product.servers


async def pending_actions(servers: Servers) -> list[str]:
    outcomes = await dry_run(servers.setup.resource, servers.setup.paths.secrets)
    assert not any(outcome.message for outcome in outcomes)
    return [str(action) for outcome in outcomes for action in outcome.remaining]


async def repair(servers: Servers) -> None:
    outcomes = await reconcile(servers.setup.resource, servers.setup.paths.secrets)
    assert all(outcome.ready for outcome in outcomes), outcomes
    assert await pending_actions(servers) == []


async def test_provisioned_stack_has_no_pending_actions(provisioned: Servers) -> None:
    assert await pending_actions(provisioned) == []


BROKER = [
    ("DELETE", "queues/eventonight/users_queue.dlq", None, "create queue users_queue.dlq"),
    (
        "DELETE",
        "bindings/eventonight/e/eventonight/q/media_queue/event.deleted",
        None,
        "create binding eventonight -> media_queue [event.deleted]",
    ),
    ("DELETE", "policies/eventonight/media_queue", None, "create policy media_queue"),
    (
        "PUT",
        "permissions/eventonight/media",
        {"configure": ".*", "write": ".*", "read": ".*"},
        "update permission media",
    ),
    ("PUT", "users/media", {"password": "stolen", "tags": ""}, "update user media"),
    (
        "POST",
        "bindings/eventonight/e/eventonight/q/media_queue",
        {"routing_key": "#"},
        "delete binding eventonight -> media_queue [#]",
    ),
]


@pytest.mark.parametrize(("method", "path", "body", "expected"), BROKER, ids=[b[3] for b in BROKER])
async def test_broker_drift_is_detected_and_repaired(
    provisioned: Servers, method: str, path: str, body: Any, expected: str
) -> None:
    async with await provisioned.rabbitmq() as admin:
        (await admin.request(method, path, json=body)).raise_for_status()
    actions = await pending_actions(provisioned)
    assert any(expected in action for action in actions), actions
    await repair(provisioned)


class Clock:
    def __init__(self) -> None:
        self.now = 1_000.0

    def __call__(self) -> float:
        return self.now


async def publish(admin: httpx.AsyncClient, exchange: str, **headers: str) -> Any:
    body = {
        "properties": {"headers": headers},
        "routing_key": "a.b",
        "payload": headers.get("key", "x"),
        "payload_encoding": "string",
    }
    response = await admin.post(f"exchanges/{exchange}/publish", json=body)
    return response.json()["routed"]


@pytest.mark.parametrize("guarded", [True, False])
@pytest.mark.parametrize("lost", ["vhost", "exchange", "its type"])
async def test_publish_is_not_confirmed_until_recreated_exchange_is_bound(
    servers: Servers, vhost: str, monkeypatch: pytest.MonkeyPatch, lost: str, *, guarded: bool
) -> None:
    """The test tries to publish before each binding is restored, like a service with a backlog."""
    if not guarded:
        monkeypatch.setattr(planning, "_grant_last", lambda _, steps, *__: steps)
    name = vhost.rpartition("/")[2]
    system = await with_account(servers, vhost)
    context = ReconcileContext(InMemoryInventory(), OWNER)
    assert (await attempt(system, context)).ready
    service = Broker(f"amqp://{name}:{name}@{vhost.partition('@')[2]}", service="test")
    send = partial(service.publish, "a.b", b"{}", message_id="m", key="k")
    await send()
    apply = system.apply
    too_early = []

    async def send_and_apply(step: Action) -> None:
        with suppress(AMQPError, OSError):
            if step.kind == "binding":
                await send()
                too_early.append(str(step))
        await apply(step)

    monkeypatch.setattr(system, "apply", send_and_apply)
    async with await servers.rabbitmq() as admin:
        if lost == "its type":
            fanout = replace(system._declared.exchanges[0], type="fanout")
            system._declared = replace(system._declared, exchanges=[fanout])
        else:
            path = f"vhosts/{name}" if lost == "vhost" else f"exchanges/{name}/eventonight"
            (await admin.delete(path, timeout=60)).raise_for_status()
        assert (await attempt(system, context)).ready
        await send()
        await service.close()
        await admin.delete(f"users/{name}")
    assert (too_early == []) is guarded, too_early


async def with_account(servers: Servers, vhost: str) -> RabbitMQ:
    """Return a RabbitMQ system with one queue and a user whose login is the vhost name."""
    messaging = messaging_of(servers, vhost, [{"name": "read", "owner": "users"}])
    name = messaging.vhost
    secrets = servers.setup.paths.secrets
    await secrets.put("publisher", {"username": name, "password": name})
    model = servers.setup.resource.spec.messaging.users[0]
    user = replace(model, name=name, secret_ref=replace(model.secret_ref, name="publisher"))
    return RabbitMQ(replace(messaging, users=[user]), SINGLE, secrets)


async def test_undeclared_queue_is_deleted_only_if_owned_and_empty(
    provisioned: Servers, vhost: str
) -> None:
    name = vhost.rpartition("/")[2]
    secrets = provisioned.setup.paths.secrets
    clock = Clock()
    declared = [{"name": "kept", "owner": "users"}, {"name": "old", "owner": "users"}]
    store = InMemoryInventory()
    first = RabbitMQ(messaging_of(provisioned, vhost, declared), SINGLE, secrets)
    assert (await attempt(first, ReconcileContext(store, OWNER))).ready
    async with await provisioned.rabbitmq() as admin:
        await admin.put(f"queues/{name}/foreign", json={"durable": True})
        assert await publish(admin, f"{name}/eventonight")
        second = RabbitMQ(messaging_of(provisioned, vhost, declared[:1]), SINGLE, secrets, clock)
        outcome = await attempt(second, ReconcileContext(store, OWNER))
        assert [str(action) for action in outcome.done] == [
            "rabbitmq: delete binding eventonight -> old [#]",
            "rabbitmq: delete binding eventonight.dlx -> old.dlq [old.dlq]",
        ]

        async def counted() -> bool:
            queue = (await admin.get(f"queues/{name}/old")).json()
            return bool(queue.get("messages") == 1)

        assert outcome.reason == "Progressing"
        await eventually(counted)
        clock.now += 60
        outcome = await attempt(second, ReconcileContext(store, OWNER))
        assert outcome.reason == "QueueNotEmpty"
        assert "holds 1 messages" in outcome.message
        await admin.delete(f"queues/{name}/old/contents")

        async def emptied() -> bool:
            return (await attempt(second, ReconcileContext(store, OWNER))).ready

        await eventually(emptied, seconds=30, every=1)
        remaining = {queue["name"] for queue in (await admin.get(f"queues/{name}")).json()}
        assert remaining == {"kept", "kept.dlq", "foreign"}
    assert "rabbitmq/queue/old" not in await store.entries()


async def test_queue_deletion_waits_for_reliable_message_count(
    provisioned: Servers, vhost: str
) -> None:
    messaging = messaging_of(provisioned, vhost, [{"name": "q", "owner": "users"}])
    system = RabbitMQ(messaging, SINGLE, provisioned.setup.paths.secrets, Clock())
    observed: dict[Key, Fields] = {("queue", "q"): {"messages": 0, "unbound": 1.0}}
    (action,) = system.removal(observed, ["rabbitmq/queue/q"])
    assert action.verb == "waiting"
    (action,) = system.removal({("queue", "q"): {"unbound": 99.0}}, ["rabbitmq/queue/q"])
    assert action.verb == "waiting"
    (action,) = system.removal(
        {("queue", "q"): {"messages": 0, "unbound": 99.0}}, ["rabbitmq/queue/q"]
    )
    assert action.verb == "delete"


async def test_partially_created_queue_is_recreated(provisioned: Servers, vhost: str) -> None:
    name = vhost.rpartition("/")[2]
    clock = Clock()
    declared = [{"name": f"q{n}", "owner": "users"} for n in range(8)]
    system = RabbitMQ(
        messaging_of(provisioned, vhost, declared), SINGLE, provisioned.setup.paths.secrets, clock
    )
    store = InMemoryInventory()
    async with await provisioned.rabbitmq() as admin:

        async def works(path: str) -> bool:
            response = await admin.get(path)
            return response.is_error or (
                bool(response.json()["online"]) and await is_responsive(admin, path)
            )

        paths = [f"queues/{name}/{queue['name']}" for queue in declared]
        for pause in range(20):
            for path in paths:
                await _abort_queue_creation(
                    provisioned, path.removeprefix("queues/"), pause % 4 * 0.0005
                )
            await asyncio.sleep(0.5)
            if not all([await works(path) for path in paths]):
                break
            for path in paths:
                await admin.delete(path)
        else:
            pytest.fail("no queue was left partially created")
        assert (await attempt(system, ReconcileContext(store, OWNER))).reason == "Progressing"
        clock.now += UNRESPONSIVE_SECONDS
        assert (await attempt(system, ReconcileContext(store, OWNER))).ready
        assert all([await is_responsive(admin, path) for path in paths])


async def _abort_queue_creation(servers: Servers, path: str, seconds: float) -> None:
    """Send a request to create a queue and abort the connection before it completes."""
    keys = servers.setup.paths.secret("rabbitmq-admin")
    login = base64.b64encode(f"{keys['username']}:{keys['password']}".encode()).decode()
    arguments = {"x-queue-type": "quorum", "x-single-active-consumer": True}
    body = json.dumps({"durable": True, "auto_delete": False, "arguments": arguments})
    _, writer = await asyncio.open_connection(
        "127.0.0.1", servers.setup.paths.ports["rabbitmq_management"]
    )
    writer.write(
        f"PUT /api/queues/{path} HTTP/1.1\r\nHost: broker\r\nAuthorization: Basic {login}\r\n"
        f"Content-Length: {len(body)}\r\n\r\n{body}".encode()
    )
    await writer.drain()
    await asyncio.sleep(seconds)
    writer.transport.abort()


async def _keycloak(servers: Servers, method: str, path: str, body: Any = None) -> Any:
    system = keycloak.Keycloak(servers.setup.resource.spec.identity, servers.setup.paths.secrets)
    async with system._admin() as admin:
        if method == "GET":
            return await admin.read(path)
        await admin.call(method, path, body)
        return None


async def test_realm_drift_is_detected_and_repaired(provisioned: Servers) -> None:
    await _keycloak(provisioned, "DELETE", "roles/member")
    clients = await _keycloak(provisioned, "GET", "clients")
    ids = {client["clientId"]: client["id"] for client in clients}
    changed = {"clientId": "users-service", "enabled": False, "secret": "other"}
    await _keycloak(provisioned, "PUT", f"clients/{ids['users-service']}", changed)
    await _keycloak(provisioned, "DELETE", f"clients/{ids['events-service']}")
    await _keycloak(provisioned, "PUT", "", {"accessTokenLifespan": 60, "passwordPolicy": ""})
    actions = "\n".join(await pending_actions(provisioned))
    for expected in (
        "create role member",
        "update client users-service",
        "enabled: False -> True",
        "create client events-service",
        "accessTokenLifespan: 60 -> 3600",
    ):
        assert expected in actions, actions
    await repair(provisioned)


async def test_concurrent_passes_converge(provisioned: Servers) -> None:
    async with await provisioned.rabbitmq() as admin:
        await admin.delete("queues/eventonight/users_queue.dlq")
    setup = provisioned.setup
    await asyncio.gather(*(reconcile(setup.resource, setup.paths.secrets) for _ in range(2)))
    assert await pending_actions(provisioned) == []


async def test_each_key_is_routed_to_exactly_one_partition(
    provisioned: Servers, vhost: str
) -> None:
    name = vhost.rpartition("/")[2]
    messaging = messaging_of(provisioned, vhost, [{"name": "p", "owner": "users", "partitions": 3}])
    system = RabbitMQ(messaging, SINGLE, provisioned.setup.paths.secrets)
    outcome = await attempt(system, ReconcileContext(InMemoryInventory(), OWNER))
    assert outcome.ready, outcome
    async with await provisioned.rabbitmq() as admin:
        for n in range(90):
            assert await publish(admin, f"{name}/eventonight", key=f"k{n % 30}")
    partitions_by_key: dict[str, set[int]] = {}
    async with await aio_pika.connect(vhost) as connection, connection.channel() as channel:
        arrived: asyncio.Queue[tuple[str, int]] = asyncio.Queue()
        for index in range(3):

            async def note(message: AbstractIncomingMessage, index: int = index) -> None:
                arrived.put_nowait((message.body.decode(), index))

            await (await channel.get_queue(f"p.{index}")).consume(note, no_ack=True)
        for _ in range(90):
            async with asyncio.timeout(10):
                key, index = await arrived.get()
            partitions_by_key.setdefault(key, set()).add(index)
    assert len(partitions_by_key) == 30
    assert all(len(partitions) == 1 for partitions in partitions_by_key.values())
    assert len(set.union(*partitions_by_key.values())) > 1


async def test_unreachable_broker_does_not_affect_other_systems(provisioned: Servers) -> None:
    resource = provisioned.setup.resource
    document = msgspec.to_builtins(resource.spec.messaging)
    document["connection"]["managementURL"] = "http://127.0.0.1:1"
    messaging = msgspec.convert(document, Messaging)
    broken = msgspec.structs.replace(
        resource, spec=msgspec.structs.replace(resource.spec, messaging=messaging)
    )
    outcomes = {
        outcome.system: outcome
        for outcome in await dry_run(broken, provisioned.setup.paths.secrets)
    }
    assert outcomes["rabbitmq"].reason == "BrokerUnreachable"
    assert outcomes["keycloak"].ready
    assert outcomes["mongodb"].ready


async def test_empty_queue_in_use_is_not_recreated(
    provisioned: Servers, vhost: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    name = vhost.rpartition("/")[2]
    store = InMemoryInventory()
    secrets = provisioned.setup.paths.secrets

    def broker(**fields: object) -> RabbitMQ:
        queues: Any = [{"name": "used", "owner": "users", **fields}]
        return RabbitMQ(messaging_of(provisioned, vhost, queues), SINGLE, secrets)

    assert (await attempt(broker(), ReconcileContext(store, OWNER))).ready
    async with await provisioned.rabbitmq() as admin, await aio_pika.connect(vhost) as connection:
        # The broker's metrics GC can drop the statistics of a closed channel before they are read,
        # so this channel stays open. The management API closes its channel after each message.
        exchange = await (await connection.channel()).get_exchange("eventonight")
        await exchange.publish(aio_pika.Message(b"x"), "a.b")
        (await admin.delete(f"queues/{name}/used/contents")).raise_for_status()

        async def counted() -> bool:
            queue = (await admin.get(f"queues/{name}/used")).json()
            return queue.get("messages") == 0 and "message_stats" in queue

        await eventually(counted)
    monkeypatch.setitem(QUEUE_ARGUMENTS, "x-single-active-consumer", value=False)
    outcome = await attempt(broker(), ReconcileContext(store, OWNER))
    assert (outcome.reason, outcome.done) == ("QueueNotEmpty", ())
    partitions: Any = {("queue", "used.0"): {}}
    assert broker(partitions=2).unmanaged(partitions, ()) == {"rabbitmq/queue/used"}
