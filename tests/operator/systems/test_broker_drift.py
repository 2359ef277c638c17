"""Tests that manual RabbitMQ changes affecting the installation are repaired or reported."""

import asyncio
import base64
import hashlib
import os
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import httpx
import msgspec
import pytest

from client import eventually
from eventonight_operator.engine.inventory import InMemoryInventory
from eventonight_operator.engine.ownership import Ownership
from eventonight_operator.reconcile import Outcome, ReconcileContext, attempt
from eventonight_operator.systems.rabbitmq import RabbitMQ, policies, topology
from servers import Servers
from services import catalogue
from services.contracts.topology import Queue

pytestmark = pytest.mark.system

OWNER = Ownership("default/local")

EVERYTHING = {"configure": ".*", "write": ".*", "read": ".*"}
CONFIGURES = {"configure": ".*", "write": "", "read": "^$"}


@pytest.fixture
async def broker(servers: Servers) -> AsyncIterator[httpx.AsyncClient]:
    client = await servers.rabbitmq()
    await servers.provision("rabbitmq")
    async with client:
        yield client


def system(servers: Servers) -> RabbitMQ:
    spec = servers.setup.resource.spec
    return RabbitMQ(spec.messaging, spec.unsafe, servers.setup.paths.secrets)


async def run_pass(servers: Servers, *, apply: bool = True) -> Outcome:
    outcome = await attempt(
        system(servers), ReconcileContext(InMemoryInventory(), OWNER), apply=apply
    )
    assert not outcome.message, outcome
    return outcome


async def pending_actions(servers: Servers) -> list[str]:
    return [str(action) for action in (await run_pass(servers, apply=False)).remaining]


async def admin_request(
    broker: httpx.AsyncClient, method: str, path: str, body: Any = None
) -> None:
    (await broker.request(method, path, json=body)).raise_for_status()


DRIFT_CASES = [
    (
        "PUT",
        "user-limits/events/max-connections",
        {"value": 0},
        "delete user-limit events/max-connections",
    ),
    (
        "PUT",
        "user-limits/users/max-channels",
        {"value": 1},
        "delete user-limit users/max-channels",
    ),
    (
        "PUT",
        "topic-permissions/eventonight/events",
        {"exchange": "eventonight", "write": "^never$", "read": ".*"},
        "delete topic-permission events in eventonight",
    ),
    (
        "PUT",
        "topic-permissions/%2F/events",
        {"exchange": "amq.topic", "write": "^never$", "read": ".*"},
        "delete topic-permission events in /",
    ),
    (
        "PUT",
        "permissions/%2F/events",
        EVERYTHING,
        "delete permission-elsewhere events in /",
    ),
    ("DELETE", "permissions/eventonight/events", None, "create permission events"),
    (
        "PUT",
        "vhost-limits/eventonight/max-queues",
        {"value": 1},
        "delete vhost-limit max-queues",
    ),
    (
        "PUT",
        "vhost-limits/eventonight/max-connections",
        {"value": 0},
        "delete vhost-limit max-connections",
    ),
    ("PUT", "vhosts/eventonight", {"tracing": True}, "update vhost eventonight (tracing: True"),
    (
        "POST",
        "bindings/eventonight/e/amq.fanout/q/media_queue",
        {"routing_key": "x"},
        "delete binding amq.fanout -> media_queue [x]",
    ),
    (
        "POST",
        "bindings/eventonight/e/eventonight/q/media_queue",
        {"routing_key": "user.deleted", "arguments": {"x": 1}},
        "delete binding eventonight -> media_queue [user.deleted] {'x': 1}",
    ),
]


@pytest.mark.parametrize(
    ("method", "path", "body", "expected"), DRIFT_CASES, ids=[r[3] for r in DRIFT_CASES]
)
async def test_broker_drift_is_repaired_with_one_action(
    servers: Servers, broker: httpx.AsyncClient, method: str, path: str, body: Any, expected: str
) -> None:
    await admin_request(broker, method, path, body)
    # A pass observes again after its repairs, so `remaining` lists any unrepaired drift.
    outcome = await run_pass(servers)
    (line,) = map(str, outcome.done)
    assert line.startswith(f"rabbitmq: {expected}")
    assert outcome.remaining == ()


async def test_queue_limit_is_removed_before_missing_queue_is_created(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    await admin_request(broker, "PUT", "vhost-limits/eventonight/max-queues", {"value": 1})
    await admin_request(broker, "DELETE", "queues/eventonight/media_queue.dlq", None)
    assert (await run_pass(servers)).remaining == ()


@pytest.mark.usefixtures("broker")
async def test_broker_memory_alarm_is_reported(servers: Servers) -> None:
    node = servers.supervisor.components["rabbitmq"]
    control = str(Path(node.command[0]).with_name("rabbitmqctl"))
    environment = {"PATH": os.environ["PATH"], **node.environment}
    for share, expected in (("0.00001", "BrokerUnreachable"), ("0.6", "AllReady")):

        async def is_reported(expected: str = expected) -> bool:
            health = (await run_pass(servers)).health
            return health is not None and health.reason == expected

        args = (control, "set_vm_memory_high_watermark", share)
        process = await asyncio.create_subprocess_exec(*args, env=environment)
        assert await process.wait() == 0
        await eventually(is_reported)


@pytest.mark.parametrize("tag", ["administrator", "policymaker", "monitoring,management"])
async def test_manually_added_user_tags_are_removed(
    servers: Servers, broker: httpx.AsyncClient, tag: str
) -> None:
    stored = (await broker.get("users/events")).json()
    await admin_request(
        broker, "PUT", "users/events", {"password_hash": stored["password_hash"], "tags": tag}
    )
    (line,) = await pending_actions(servers)
    assert line.startswith("rabbitmq: update user events (tags: [")
    assert [str(action) for action in (await run_pass(servers)).done] == [line]
    assert (await broker.get("users/events")).json()["tags"] == []
    assert await pending_actions(servers) == []


@pytest.mark.parametrize("body", [{"password": "other"}, {"password_hash": ""}])
async def test_changed_broker_password_is_reset_from_secret(
    servers: Servers, broker: httpx.AsyncClient, body: dict[str, str]
) -> None:
    await admin_request(broker, "PUT", "users/events", {**body, "tags": ""})
    await run_pass(servers)
    assert await pending_actions(servers) == []


async def test_passwords_of_every_hashing_algorithm_are_recognised(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    password = (await servers.setup.paths.secrets.get("events-rabbitmq") or {})["password"]
    salted = bytes(4) + password.encode()
    for name in ("sha512", "sha256"):
        hashed = base64.b64encode(bytes(4) + hashlib.new(name, salted).digest()).decode()
        body = {
            "password_hash": hashed,
            "hashing_algorithm": f"rabbit_password_hashing_{name}",
            "tags": "",
        }
        await admin_request(broker, "PUT", "users/events", body)
        assert await pending_actions(servers) == []


def _declared(queue: Queue) -> dict[str, Any]:
    return {
        "delivery-limit": 10,
        "dead-letter-exchange": "eventonight.dlx",
        "dead-letter-routing-key": f"{queue.name}.dlq",
        "dead-letter-strategy": "at-least-once",
        "max-length": 1_000_000,
        "overflow": "reject-publish",
    }


QUEUES = [*catalogue.queues(), *catalogue.sandbox_queues()]
DECLARED = {name: _declared(queue) for queue in QUEUES for name in queue.physical_names}
DECLARED |= {f"{queue.name}.dlq": {"delivery-limit": topology.UNLIMITED} for queue in QUEUES}
DROPS = {"max-length": 1, "overflow": "drop-head"}
FOREIGN_POLICIES = [
    ("policies", {"pattern": ".*", "priority": 100, "apply-to": "all", "definition": DROPS}),
    ("policies", {"pattern": "", "priority": 10, "apply-to": "queues", "definition": DROPS}),
    (
        "policies",
        {"pattern": "^[[:alpha:]]", "priority": 11, "apply-to": "queues", "definition": DROPS},
    ),
    (
        "policies",
        {"pattern": "(?i)MEDIA", "priority": 4711.5, "apply-to": "queues", "definition": DROPS},
    ),
    (
        "operator-policies",
        {"pattern": ".*", "priority": 0, "apply-to": "queues", "definition": {"expires": 3600000}},
    ),
    (
        "operator-policies",
        {
            "pattern": r"\Qmedia\E",
            "priority": 9,
            "apply-to": "all",
            "definition": {"max-length": 1},
        },
    ),
]


@pytest.mark.parametrize(
    ("kind", "foreign_policy"),
    FOREIGN_POLICIES,
    ids=[f"{r[0]} {r[1]['pattern']}" for r in FOREIGN_POLICIES],
)
async def test_foreign_policy_is_overridden_on_declared_queues(
    servers: Servers, broker: httpx.AsyncClient, kind: str, foreign_policy: dict[str, Any]
) -> None:
    async def undisturbed() -> bool:
        return await effects(broker) == DECLARED

    await eventually(undisturbed)
    await admin_request(broker, "PUT", f"{kind}/eventonight/rival", foreign_policy)
    try:
        assert (await run_pass(servers)).done
        await eventually(undisturbed)
        outcome = await run_pass(servers)
        assert outcome.done == ()
        assert ["rival" in str(action) for action in outcome.remaining] == [True]
        assert (await broker.get(f"{kind}/eventonight/rival")).is_success
    finally:
        await admin_request(broker, "DELETE", f"{kind}/eventonight/rival")
    await run_pass(servers)
    assert await pending_actions(servers) == []
    own = (await broker.get("policies/eventonight")).json()
    assert [policy["priority"] for policy in own] == [10] * 2 * len(QUEUES)
    assert (await broker.get("operator-policies/eventonight")).json() == []


async def effects(broker: httpx.AsyncClient) -> dict[str, Any]:
    """Return each queue's effective policy, without the no-op keys of the guard policy."""
    queues = (await broker.get("queues/eventonight")).json()
    return {
        queue["name"]: {
            key: value
            for key, value in (queue.get("effective_policy_definition") or {}).items()
            if key not in policies.NO_EFFECT
        }
        for queue in queues
    }


async def test_foreign_policy_is_overridden_on_declared_exchange(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    foreign_policy = {
        "pattern": "^eventonight$",
        "apply-to": "exchanges",
        "priority": 0,
        "definition": {"alternate-exchange": "amq.fanout"},
    }
    await admin_request(broker, "PUT", "policies/eventonight/rival", foreign_policy)
    try:
        await run_pass(servers)
        exchange = (await broker.get("exchanges/eventonight/eventonight")).json()
        assert exchange["policy"] == policies.GUARD
    finally:
        await admin_request(broker, "DELETE", "policies/eventonight/rival")
    await run_pass(servers)
    assert (await broker.get("policies/eventonight/eventonight-guard")).status_code == 404


async def test_foreign_policy_for_unrelated_queues_is_ignored(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    foreign_policy = {"pattern": "^theirs", "apply-to": "all", "priority": 99, "definition": DROPS}
    await admin_request(broker, "PUT", "policies/eventonight/theirs", foreign_policy)
    try:
        assert await pending_actions(servers) == []
    finally:
        await admin_request(broker, "DELETE", "policies/eventonight/theirs")


async def test_undeclared_privileged_broker_users_are_reported(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    await admin_request(broker, "PUT", "users/mallory", {"password": "m", "tags": "administrator"})
    await admin_request(broker, "PUT", "users/eve", {"password": "m", "tags": ""})
    await admin_request(broker, "PUT", "users/spy", {"password": "m", "tags": "monitoring"})
    await admin_request(broker, "PUT", "permissions/eventonight/eve", CONFIGURES)
    try:
        lines = sorted(await pending_actions(servers))
        assert lines == [
            "rabbitmq: notice user eve (is not declared; may use vhost eventonight: configure .*)",
            "rabbitmq: notice user mallory (is not declared; administers the whole broker)",
            "rabbitmq: notice user spy (is not declared; sees the connections of the whole broker)",
        ]
        outcome = await run_pass(servers)
        assert outcome.ready
        assert outcome.done == ()
    finally:
        for name in ("mallory", "eve", "spy"):
            await admin_request(broker, "DELETE", f"users/{name}")
    assert await pending_actions(servers) == []


async def test_alternate_account_not_created_by_rotation_is_reported(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    await admin_request(broker, "PUT", "users/chat~2", {"password": "m", "tags": "administrator"})
    try:
        assert await pending_actions(servers) == [
            "rabbitmq: notice user chat~2 (is not declared; administers the whole broker)"
        ]
    finally:
        await admin_request(broker, "DELETE", "users/chat~2")


@pytest.mark.parametrize(("kind", "target"), [("q", "spy"), ("e", "amq.fanout")])
async def test_undeclared_binding_from_managed_exchange_is_reported(
    servers: Servers, broker: httpx.AsyncClient, kind: str, target: str
) -> None:
    path = f"bindings/eventonight/e/eventonight/{kind}/{target}"
    if kind == "q":
        await admin_request(broker, "PUT", f"queues/eventonight/{target}", {"durable": True})
    await admin_request(broker, "POST", path, {"routing_key": "#"})
    try:
        outcome = await run_pass(servers)
        assert outcome.done == ()
        (line,) = map(str, outcome.remaining)
        assert line.startswith(f"rabbitmq: notice binding eventonight -> {target} [#] (is not")
    finally:
        await admin_request(broker, "DELETE", f"{path}/%23")
        if kind == "q":
            await admin_request(broker, "DELETE", f"queues/eventonight/{target}")
    assert await pending_actions(servers) == []


async def test_undeclared_binding_to_managed_exchange_is_reported(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    path = "bindings/eventonight/e/amq.topic/e/eventonight"
    await admin_request(broker, "POST", path, {"routing_key": "#"})
    try:
        (line,) = await pending_actions(servers)
        assert line.endswith(
            "amq.topic -> eventonight [#] (is not declared and routes messages to a managed object)"
        )
    finally:
        await admin_request(broker, "DELETE", f"{path}/%23")


async def test_vhost_repair_preserves_description_and_tags(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    body = {"description": "of the nights", "tags": "a,b", "tracing": True}
    await admin_request(broker, "PUT", "vhosts/eventonight", body)
    await run_pass(servers)
    vhost = (await broker.get("vhosts/eventonight")).json()
    assert vhost["tracing"] is False
    assert (vhost["description"], vhost["tags"]) == ("of the nights", ["a", "b"])
    await admin_request(broker, "PUT", "vhosts/eventonight", {"description": ""})


async def test_user_with_admin_name_is_rejected_without_blocking_repairs(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    spec = servers.setup.resource.spec
    paths = servers.setup.paths
    name = paths.secret("rabbitmq-admin")["username"]
    namesake = msgspec.structs.replace(spec.messaging.users[0], name=name)
    declared_spec = msgspec.structs.replace(spec.messaging, users=[namesake, *spec.messaging.users])
    await admin_request(broker, "PUT", "permissions/eventonight/events", EVERYTHING)
    context = ReconcileContext(InMemoryInventory(), OWNER)
    outcome = await attempt(RabbitMQ(declared_spec, spec.unsafe, paths.secrets), context)
    assert (outcome.reason, outcome.fault) == ("InvalidReference", False)
    assert f"user {name}" in outcome.message
    assert [(action.kind, action.name) for action in outcome.done] == [("permission", "events")]
    assert (await broker.get("whoami")).json()["tags"] == ["administrator"]
