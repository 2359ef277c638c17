"""Tests long outages, hangs, full disks and failing writes in RabbitMQ and MongoDB."""

import asyncio
import time
from collections.abc import Awaitable

import pytest

from client import Person, eventually
from faults.harness.checker import Checker
from faults.harness.ledger import Ledger
from faults.harness.load_clients import LoadClients, new_name, registration_body
from faults.harness.options import SHORT
from faults.harness.readiness import wait_for_readiness
from faults.harness.recovery import Recovery
from faults.harness.stack import FaultStack
from services.kit.storage.mongo import Document

OUTAGE_SECONDS = 15.0 if SHORT else 120.0
FROZEN_SECONDS = 12.0 if SHORT else 60.0
DISK_FULL_SECONDS = 6.0
STEPPED_DOWN_SECONDS = 10
REQUESTS_PER_KIND = 8 if SHORT else 20
NO_DISK = 14031
WRITES = ["insert", "update", "delete", "findAndModify", "commitTransaction"]
FAILING: dict[str, Document] = {
    "disk full": {"failCommands": WRITES, "errorCode": NO_DISK},
    "connection closed": {"failCommands": WRITES, "closeConnection": True},
    # Avoid shutdown error codes, which make the driver wait for a new primary that never appears.
    "write concern timeout": {
        "failCommands": ["commitTransaction", "insert", "update"],
        "writeConcernError": {
            "code": 64,
            "errmsg": "no majority in time, outcome unknown",
            "errInfo": {"wtimeout": True},
        },
    },
}

pytestmark = pytest.mark.faults


@pytest.fixture(scope="module")
async def organizer(clients: LoadClients) -> Person:
    return await clients.register("organization")


async def _generate_load(clients: LoadClients, organizer: Person) -> None:
    """Register users and publish events, four requests at a time."""
    await clients.sign_in(organizer)
    for _ in range(REQUESTS_PER_KIND // 4):
        registrations: list[Awaitable[object]] = [
            clients.register("member"),
            clients.register("organization"),
        ]
        await asyncio.gather(*registrations, clients.publish(organizer), clients.publish(organizer))


async def test_long_broker_outage_fails_no_requests(
    stack: FaultStack,
    clients: LoadClients,
    checker: Checker,
    ledger: Ledger,
    canary: Person,
    organizer: Person,
) -> None:
    await stack.hold("rabbitmq")
    stopped_at = time.monotonic()
    retries = ledger.retries
    await _generate_load(clients, organizer)
    assert ledger.retries == retries
    await asyncio.sleep(max(0.0, stopped_at + OUTAGE_SECONDS - time.monotonic()))
    since = await stack.release("rabbitmq")
    await Recovery(stack, clients, canary).measure(
        f"rabbitmq after {OUTAGE_SECONDS:.0f} s down", since
    )
    assert await checker.findings() == []


async def test_frozen_broker_blocks_no_requests(
    stack: FaultStack, clients: LoadClients, checker: Checker, canary: Person, organizer: Person
) -> None:
    with stack.frozen("rabbitmq") as since:
        await wait_for_readiness(stack, "rabbitmq", "rabbitmq hangs", since=since, ready=False)
        await _generate_load(clients, organizer)
        await asyncio.sleep(max(0.0, since + FROZEN_SECONDS - time.monotonic()))
    since = time.monotonic()
    await Recovery(stack, clients, canary).measure("rabbitmq after hanging", since)
    assert await checker.findings() == []


async def test_broker_disk_alarm_fails_readiness_and_loses_no_messages(
    stack: FaultStack, clients: LoadClients, checker: Checker, canary: Person, organizer: Person
) -> None:
    await stack.broker_command("set_disk_free_limit", "100000GB")
    await _generate_load(clients, organizer)
    await wait_for_readiness(
        stack, "rabbitmq", "rabbitmq full", since=time.monotonic(), ready=False, any_replica=True
    )
    await stack.broker_command("set_disk_free_limit", "200MB")
    since = time.monotonic()
    await Recovery(stack, clients, canary).measure("rabbitmq after a full disk", since)
    assert await checker.findings() == []


async def test_full_database_disk_returns_503_for_writes_and_serves_reads(
    stack: FaultStack, clients: LoadClients, checker: Checker, canary: Person, organizer: Person
) -> None:
    body = registration_body("member", new_name())
    started = time.monotonic()
    async with stack.failing({"failCommands": WRITES, "errorCode": NO_DISK}):
        for request in (
            clients.request("users", "POST", "/register", json=body),
            clients.create(organizer, clients.plan(organizer)),
        ):
            rejected = await request
            assert rejected.status_code == 503, rejected.text
            assert rejected.headers["Retry-After"]
        assert (await clients.request("events", "GET", "/search")).status_code == 200
        assert (await clients.request("users", "GET", f"/{canary.id}")).status_code == 200
        await asyncio.sleep(max(0.0, started + DISK_FULL_SECONDS - time.monotonic()))
    since = time.monotonic()
    await Recovery(stack, clients, canary).measure("mongod after a full disk", since)
    assert await checker.findings() == []


@pytest.mark.parametrize("how", FAILING)
async def test_intermittent_write_failures_leave_no_partial_changes(
    stack: FaultStack, clients: LoadClients, checker: Checker, organizer: Person, how: str
) -> None:
    async with stack.failing(FAILING[how], probability=0.25):
        await _generate_load(clients, organizer)
    assert await checker.findings() == []


async def test_primary_step_down_loses_no_writes(
    stack: FaultStack, clients: LoadClients, checker: Checker, canary: Person, organizer: Person
) -> None:
    down = {
        "replSetStepDown": STEPPED_DOWN_SECONDS,
        "secondaryCatchUpPeriodSecs": 0,
        "force": True,
    }
    running = asyncio.create_task(_generate_load(clients, organizer))
    await stack.command(down)
    await wait_for_readiness(
        stack, "mongod", "mongod read-only", since=time.monotonic(), ready=False
    )

    async def primary() -> bool:
        return bool((await stack.command({"hello": 1}))["isWritablePrimary"])

    await eventually(primary, seconds=60)
    since = time.monotonic()
    await Recovery(stack, clients, canary).measure("mongod after being read-only", since)
    await running
    assert await checker.findings() == []
