"""Tests of platform health and of the dead letter routes."""

import uuid
from collections.abc import AsyncIterator
from dataclasses import replace

import httpx
import pytest
import yaml

import topology
from client import eventually
from in_process.backend import Backend
from servers import Servers, free_port
from services import catalogue
from services.contracts.errors import UnavailableError
from services.contracts.messages import UserDeleted, encode
from services.contracts.topology import QUEUES
from services.kit.messaging.broker import Broker
from services.users.application.operations import QueueHealth
from services.users.gateways.operations import BrokerQueues, HttpServiceProbes

MEDIA_QUEUE = next(queue for queue in QUEUES if queue.owner == "media")
OCCURRED_AT = "2026-01-01T00:00:00Z"


def test_queue_list_matches_the_services_subscriptions() -> None:
    assert set(QUEUES) == {replace(queue, messages=()) for queue in catalogue.queues()}


@pytest.mark.parametrize("problem", [{"consumers": 0}, {"dead_letters": 1}, {"messages": 1_001}])
def test_queue_with_problem_is_unhealthy(problem: dict[str, int]) -> None:
    counts = {"messages": 0, "consumers": 1, "dead_letters": 0}
    assert not QueueHealth(name="q", service="chat", **counts | problem).is_healthy


async def test_failing_services_are_reported_individually() -> None:
    def respond(request: httpx.Request) -> httpx.Response:
        match request.url.host, request.url.path:
            case "stopped", _:
                raise httpx.ConnectError("connection refused")
            case "unready", "/health/ready":
                body = {"status": "unavailable", "dependencies": {"mongodb": {"error": "timeout"}}}
                return httpx.Response(503, json=body)
            case _, "/health/ready":
                return httpx.Response(200, json={"status": "OK", "dependencies": {}})
            case "delayed", _:
                outbox = {"pending": 3, "oldestSeconds": 61}
                return httpx.Response(200, json={"version": "1.0.0", "outbox": outbox})
        return httpx.Response(404)

    urls = {name: f"http://{name}" for name in ("stopped", "unready", "delayed", "older")}
    async with httpx.AsyncClient(transport=httpx.MockTransport(respond)) as client:
        probes = HttpServiceProbes(urls=urls, tokens=httpx.Auth(), client=client)
        services = await probes.check_all()
    assert [service.state for service in services] == ["unreachable", "degraded", "degraded", "ok"]
    assert services[1].errors == {"mongodb": "timeout"}


async def test_unreachable_broker_gives_unknown_counts_and_fails_replay() -> None:
    queues = BrokerQueues(Broker(f"amqp://127.0.0.1:{free_port()}/", service="test"))
    states = {(queue.messages, queue.is_healthy) for queue in await queues.check_all()}
    assert states == {(None, False)}
    with pytest.raises(UnavailableError):
        await queues.replay(MEDIA_QUEUE.name, 1)


@pytest.fixture
async def queues(servers: Servers, vhost: str) -> AsyncIterator[BrokerQueues]:
    """A vhost with only media's queue, accessed with the permissions of the users service."""
    await topology.declare(servers, vhost, MEDIA_QUEUE)
    users = {user["name"]: user for user in yaml.safe_load(catalogue.topology())["users"]}
    name = uuid.uuid4().hex
    async with await servers.rabbitmq() as admin:
        await admin.put(f"users/{name}", json={"password": name, "tags": ""})
        path = f"permissions/{vhost.rpartition('/')[2]}/{name}"
        await admin.put(path, json=users["users"]["permissions"])
        broker = Broker(f"amqp://{name}:{name}@{vhost.rpartition('@')[2]}", service="test")
        yield BrokerQueues(broker)
        await broker.close()
        await admin.delete(f"users/{name}")


async def test_users_service_lists_and_replays_dead_letters_of_media(
    queues: BrokerQueues, vhost: str
) -> None:
    async def has_counts(messages: int, dead_letters: int) -> bool:
        (queue,) = [queue for queue in await queues.check_all() if queue.service == "media"]
        return (queue.messages, queue.dead_letters) == (messages, dead_letters)

    valid = encode(UserDeleted(id="u"), occurred_at=OCCURRED_AT, id="m", key="u", version=1)
    async with await Broker(vhost, service="media").connect() as connection:
        queue = await (await connection.channel()).get_queue(MEDIA_QUEUE.name)
        async with queue.iterator(timeout=30) as deliveries:
            for body in (valid, b"malformed"):
                await queues.broker.publish("user.deleted", body, message_id="m", key="u")
                await (await anext(deliveries)).reject()
    await eventually(lambda: has_counts(0, 2))
    letters = await queues.dead_letters(MEDIA_QUEUE.name, 10)
    assert [(letter.type, letter.key, letter.occurred_at) for letter in letters] == [
        ("user.deleted", "u", OCCURRED_AT),
        ("user.deleted", "u", None),
    ]
    await eventually(lambda: has_counts(0, 2))
    assert await queues.replay(MEDIA_QUEUE.name, 1) == 1
    await eventually(lambda: has_counts(1, 1))


async def test_administrator_reads_health_and_replay_is_audited(backend: Backend) -> None:
    administrator = await backend.administrator()
    auth = administrator.auth
    health = (await backend.users("GET", "/admin/health", headers=auth)).json()
    services = {service["name"]: service for service in health["services"]}
    assert health["status"] == "ok", health
    assert set(services) == set(catalogue.CONTEXTS)
    assert all(service["version"] for service in services.values())
    assert [name for name in services if services[name]["outboxPending"] is None] == ["media"]
    response = await backend.users("GET", "/admin/queues", headers=auth)
    assert response.json()["items"] == health["queues"]
    for queue, status in ((MEDIA_QUEUE.name, 200), ("unknown", 404)):
        path = f"/admin/queues/{queue}"
        listed = await backend.users("GET", f"{path}/dead-letters", headers=auth)
        replayed = await backend.users("POST", f"{path}/replay", json={}, headers=auth)
        assert (listed.status_code, replayed.status_code) == (status, status)
    await backend.drain()
    log = await backend.users("GET", f"/admin/audit-log?actorId={administrator.id}", headers=auth)
    entries = [(entry["action"], entry["targetId"]) for entry in log.json()["items"]]
    assert entries == [("queue.replay", MEDIA_QUEUE.name)]
