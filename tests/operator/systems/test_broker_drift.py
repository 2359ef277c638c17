"""Whatever is changed at the broker by hand and has an effect on ours is repaired, or told of."""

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


async def passed(servers: Servers, *, apply: bool = True) -> Outcome:
    outcome = await attempt(
        system(servers), ReconcileContext(InMemoryInventory(), OWNER), apply=apply
    )
    assert not outcome.message, outcome
    return outcome


async def told(servers: Servers) -> list[str]:
    return [str(one) for one in (await passed(servers, apply=False)).remaining]


async def by_hand(broker: httpx.AsyncClient, method: str, path: str, body: Any = None) -> None:
    (await broker.request(method, path, json=body)).raise_for_status()


REPAIRED = [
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
    ("method", "path", "body", "named"), REPAIRED, ids=[r[3] for r in REPAIRED]
)
async def test_broker_pass_repairs_exactly_what_was_changed(
    servers: Servers, broker: httpx.AsyncClient, method: str, path: str, body: Any, named: str
) -> None:
    await by_hand(broker, method, path, body)
    # A pass looks again after its repairs: what it leaves is what still differs.
    outcome = await passed(servers)
    (line,) = map(str, outcome.done)
    assert line.startswith(f"rabbitmq: {named}")
    assert outcome.remaining == ()


async def test_a_limit_that_forbids_a_missing_queue_goes_first(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    await by_hand(broker, "PUT", "vhost-limits/eventonight/max-queues", {"value": 1})
    await by_hand(broker, "DELETE", "queues/eventonight/media_queue.dlq", None)
    assert (await passed(servers)).remaining == ()


@pytest.mark.usefixtures("broker")
async def test_an_alarm_that_holds_back_publishers_is_told_of(servers: Servers) -> None:
    node = servers.supervisor.components["rabbitmq"]
    control = str(Path(node.command[0]).with_name("rabbitmqctl"))
    environment = {"PATH": os.environ["PATH"], **node.environment}
    for share, expected in (("0.00001", "BrokerUnreachable"), ("0.6", "AllReady")):

        async def told(expected: str = expected) -> bool:
            health = (await passed(servers)).health
            return health is not None and health.reason == expected

        words = (control, "set_vm_memory_high_watermark", share)
        process = await asyncio.create_subprocess_exec(*words, env=environment)
        assert await process.wait() == 0
        await eventually(told)


@pytest.mark.parametrize("tag", ["administrator", "policymaker", "monitoring,management"])
async def test_broker_user_with_tags_set_by_hand_loses_them(
    servers: Servers, broker: httpx.AsyncClient, tag: str
) -> None:
    stored = (await broker.get("users/events")).json()
    await by_hand(
        broker, "PUT", "users/events", {"password_hash": stored["password_hash"], "tags": tag}
    )
    (line,) = await told(servers)
    assert line.startswith("rabbitmq: update user events (tags: [")
    assert [str(one) for one in (await passed(servers)).done] == [line]
    assert (await broker.get("users/events")).json()["tags"] == []
    assert await told(servers) == []


@pytest.mark.parametrize("body", [{"password": "other"}, {"password_hash": ""}])
async def test_broker_user_gets_the_password_of_its_secret_again(
    servers: Servers, broker: httpx.AsyncClient, body: dict[str, str]
) -> None:
    await by_hand(broker, "PUT", "users/events", {**body, "tags": ""})
    await passed(servers)
    assert await told(servers) == []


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
        await by_hand(broker, "PUT", "users/events", body)
        assert await told(servers) == []


def _declared(queue: Queue) -> dict[str, Any]:
    return {
        "delivery-limit": 10,
        "dead-letter-exchange": "eventonight.dlx",
        "dead-letter-routing-key": f"{queue.name}.dlq",
        "dead-letter-strategy": "at-least-once",
        "max-length": 1_000_000,
        "overflow": "reject-publish",
    }


QUEUES = catalogue.queues()
DECLARED = {name: _declared(queue) for queue in QUEUES for name in queue.physical_names}
DECLARED |= {f"{queue.name}.dlq": {"delivery-limit": topology.UNLIMITED} for queue in QUEUES}
DROPS = {"max-length": 1, "overflow": "drop-head"}
RIVALS = [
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
    ("kind", "rival"), RIVALS, ids=[f"{r[0]} {r[1]['pattern']}" for r in RIVALS]
)
async def test_policies_of_others_never_reach_a_declared_queue(
    servers: Servers, broker: httpx.AsyncClient, kind: str, rival: dict[str, Any]
) -> None:
    async def undisturbed() -> bool:
        return await effects(broker) == DECLARED

    await eventually(undisturbed)
    await by_hand(broker, "PUT", f"{kind}/eventonight/rival", rival)
    try:
        assert (await passed(servers)).done
        await eventually(undisturbed)
        outcome = await passed(servers)
        assert outcome.done == ()
        assert ["rival" in str(one) for one in outcome.remaining] == [True]
        assert (await broker.get(f"{kind}/eventonight/rival")).is_success
    finally:
        await by_hand(broker, "DELETE", f"{kind}/eventonight/rival")
    await passed(servers)
    assert await told(servers) == []
    own = (await broker.get("policies/eventonight")).json()
    assert [one["priority"] for one in own] == [10] * 2 * len(QUEUES)
    assert (await broker.get("operator-policies/eventonight")).json() == []


async def effects(broker: httpx.AsyncClient) -> dict[str, Any]:
    """Return what policies do to each queue; what a guard says does nothing."""
    queues = (await broker.get("queues/eventonight")).json()
    return {
        one["name"]: {
            key: value
            for key, value in (one.get("effective_policy_definition") or {}).items()
            if key not in policies.NO_EFFECT
        }
        for one in queues
    }


async def test_policy_of_others_never_reaches_a_declared_exchange(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    rival = {
        "pattern": "^eventonight$",
        "apply-to": "exchanges",
        "priority": 0,
        "definition": {"alternate-exchange": "amq.fanout"},
    }
    await by_hand(broker, "PUT", "policies/eventonight/rival", rival)
    try:
        await passed(servers)
        exchange = (await broker.get("exchanges/eventonight/eventonight")).json()
        assert exchange["policy"] == policies.GUARD
    finally:
        await by_hand(broker, "DELETE", "policies/eventonight/rival")
    await passed(servers)
    assert (await broker.get("policies/eventonight/eventonight-guard")).status_code == 404


async def test_policies_of_others_for_other_queues_change_nothing(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    rival = {"pattern": "^theirs", "apply-to": "all", "priority": 99, "definition": DROPS}
    await by_hand(broker, "PUT", "policies/eventonight/theirs", rival)
    try:
        assert await told(servers) == []
    finally:
        await by_hand(broker, "DELETE", "policies/eventonight/theirs")


async def test_rights_of_people_that_nobody_declared_are_told_of(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    await by_hand(broker, "PUT", "users/mallory", {"password": "m", "tags": "administrator"})
    await by_hand(broker, "PUT", "users/eve", {"password": "m", "tags": ""})
    await by_hand(broker, "PUT", "users/spy", {"password": "m", "tags": "monitoring"})
    await by_hand(broker, "PUT", "permissions/eventonight/eve", CONFIGURES)
    try:
        lines = sorted(await told(servers))
        assert lines == [
            "rabbitmq: notice user eve (is not declared; may use vhost eventonight: configure .*)",
            "rabbitmq: notice user mallory (is not declared; administers the whole broker)",
            "rabbitmq: notice user spy (is not declared; sees the connections of the whole broker)",
        ]
        outcome = await passed(servers)
        assert outcome.ready
        assert outcome.done == ()
    finally:
        for name in ("mallory", "eve", "spy"):
            await by_hand(broker, "DELETE", f"users/{name}")
    assert await told(servers) == []


async def test_a_second_account_that_no_rotation_made_is_told_of(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    await by_hand(broker, "PUT", "users/chat~2", {"password": "m", "tags": "administrator"})
    try:
        assert await told(servers) == [
            "rabbitmq: notice user chat~2 (is not declared; administers the whole broker)"
        ]
    finally:
        await by_hand(broker, "DELETE", "users/chat~2")


@pytest.mark.parametrize(("kind", "target"), [("q", "spy"), ("e", "amq.fanout")])
async def test_broker_bindings_that_copy_messages_away_are_told_of(
    servers: Servers, broker: httpx.AsyncClient, kind: str, target: str
) -> None:
    path = f"bindings/eventonight/e/eventonight/{kind}/{target}"
    if kind == "q":
        await by_hand(broker, "PUT", f"queues/eventonight/{target}", {"durable": True})
    await by_hand(broker, "POST", path, {"routing_key": "#"})
    try:
        outcome = await passed(servers)
        assert outcome.done == ()
        (line,) = map(str, outcome.remaining)
        assert line.startswith(f"rabbitmq: notice binding eventonight -> {target} [#] (is not")
    finally:
        await by_hand(broker, "DELETE", f"{path}/%23")
        if kind == "q":
            await by_hand(broker, "DELETE", f"queues/eventonight/{target}")
    assert await told(servers) == []


async def test_broker_binding_that_brings_messages_in_is_told_of(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    path = "bindings/eventonight/e/amq.topic/e/eventonight"
    await by_hand(broker, "POST", path, {"routing_key": "#"})
    try:
        (line,) = await told(servers)
        assert line.endswith(
            "amq.topic -> eventonight [#] (is not declared and routes messages to a managed object)"
        )
    finally:
        await by_hand(broker, "DELETE", f"{path}/%23")


async def test_description_of_the_vhost_outlives_a_repair(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    body = {"description": "of the nights", "tags": "a,b", "tracing": True}
    await by_hand(broker, "PUT", "vhosts/eventonight", body)
    await passed(servers)
    vhost = (await broker.get("vhosts/eventonight")).json()
    assert vhost["tracing"] is False
    assert (vhost["description"], vhost["tags"]) == ("of the nights", ["a", "b"])
    await by_hand(broker, "PUT", "vhosts/eventonight", {"description": ""})


async def test_a_user_called_like_the_administrator_holds_up_no_repair(
    servers: Servers, broker: httpx.AsyncClient
) -> None:
    spec = servers.setup.resource.spec
    site = servers.setup.paths
    name = site.secret("rabbitmq-admin")["username"]
    namesake = msgspec.structs.replace(spec.messaging.users[0], name=name)
    wanted = msgspec.structs.replace(spec.messaging, users=[namesake, *spec.messaging.users])
    await by_hand(broker, "PUT", "permissions/eventonight/events", EVERYTHING)
    terms = ReconcileContext(InMemoryInventory(), OWNER)
    outcome = await attempt(RabbitMQ(wanted, spec.unsafe, site.secrets), terms)
    assert (outcome.reason, outcome.fault) == ("InvalidReference", False)
    assert f"user {name}" in outcome.message
    assert [(one.kind, one.name) for one in outcome.done] == [("permission", "events")]
    assert (await broker.get("whoami")).json()["tags"] == ["administrator"]
