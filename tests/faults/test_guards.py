"""Negative controls for the inbox, leases, transactions and intents.

Disabling each mechanism must cause an inconsistency that the checker detects.
"""

import asyncio
from contextlib import nullcontext, suppress
from datetime import datetime

import httpx
import pytest

from client import Person, eventually
from faults.harness import report
from faults.harness.checker import Checker, count_duplicates
from faults.harness.ledger import ExpectedEvent, Ledger, Orders
from faults.harness.load_clients import LoadClients, new_name, registration_body
from faults.harness.observer import Observer
from faults.harness.options import SHORT
from faults.harness.stack import FaultStack
from faults.harness.use_cases import NEW
from services.contracts.messages import OrderConfirmed

PUBLISHED = 20 if SHORT else 60

pytestmark = pytest.mark.faults


@pytest.fixture
async def organizer(clients: LoadClients) -> Person:
    return await clients.organizer()


async def _order(observer: Observer, event_id: str) -> datetime:
    return await observer.publish(OrderConfirmed(order_id="x", user_id="x", event_id=event_id))


@pytest.mark.smoke
@pytest.mark.parametrize("guard", ["on", "off"])
async def test_inbox_prevents_double_count_when_consumer_crashes_after_commit(
    stack: FaultStack,
    clients: LoadClients,
    checker: Checker,
    ledger: Ledger,
    observer: Observer,
    organizer: Person,
    guard: str,
) -> None:
    event_id = await clients.publish(organizer)
    assert await checker.settle() == []
    async with stack.without("inbox", "events") if guard == "off" else nullcontext():
        async with stack.crash_after("events", "mongodb commitTransaction"):
            first = await _order(observer, event_id)
        last = await _order(observer, event_id)
        counts = {"on": [first, last], "off": [first, first, last]}[guard]
        ledger.orders[event_id] = Orders(counts)

        async def counted() -> bool:
            return await checker.popularity() == []

        await eventually(counted)
    ledger.orders[event_id] = Orders([first, last])
    assert len(await checker.popularity()) == {"on": 0, "off": 1}[guard]
    if guard == "off":
        del ledger.orders[event_id]


@pytest.mark.parametrize("guard", ["on", "off"])
async def test_lease_prevents_duplicate_publishing_by_two_outbox_relays(
    stack: FaultStack,
    clients: LoadClients,
    checker: Checker,
    observer: Observer,
    organizer: Person,
    guard: str,
) -> None:
    assert await checker.settle() == []
    before = count_duplicates(await observer.read())
    async with stack.without("lease", "events") if guard == "off" else nullcontext():
        for _ in range(PUBLISHED // 5):
            await asyncio.gather(*(clients.publish(organizer) for _ in range(5)))
        assert await checker.settle() == []
    duplicates = count_duplicates(await observer.read()) - before
    report.note(f"lease {guard}: two relays published {duplicates} messages twice")
    assert (duplicates > 0) is (guard == "off")


async def test_frozen_outbox_relay_is_replaced_and_publishes_no_duplicates_on_resume(
    stack: FaultStack, clients: LoadClients, checker: Checker, observer: Observer, organizer: Person
) -> None:
    assert await checker.settle() == []
    before = count_duplicates(await observer.read())
    both = stack.replicas["events"]
    holder = await stack.relay_of("events")
    (other,) = set(both) - {holder}
    with stack.frozen(holder):
        stack.replicas["events"] = (other,)
        await clients.publish(organizer)
        assert await stack.relay_of("events") == other
    stack.replicas["events"] = both
    await clients.publish(organizer)
    assert await checker.findings() == []
    assert count_duplicates(await observer.read()) == before


async def _register_and_die(stack: FaultStack, clients: LoadClients, write: str) -> str:
    """Crash the users service after one write of a registration. Return the username."""
    body = registration_body("member", new_name())
    async with stack.crash_after("users", write):
        with suppress(httpx.HTTPError):
            await clients.request("users", "POST", "/register", json=body)
    return body["username"]


async def test_crash_without_transactions_stores_profile_without_outbox_message(
    stack: FaultStack, clients: LoadClients, checker: Checker
) -> None:
    async with stack.without("transaction", "users"):
        name = await _register_and_die(stack, clients, "mongodb insert profiles")
    findings = await checker.findings()
    assert any("has version 1, but its messages are []" in finding for finding in findings), (
        findings
    )
    await clients.delete(await clients.register("member", name))
    assert await checker.findings() == []


async def test_crash_without_intents_leaves_incomplete_user_until_sign_in(
    stack: FaultStack, clients: LoadClients, checker: Checker
) -> None:
    async with stack.without("intents", "users"):
        name = await _register_and_die(stack, clients, "http POST /admin/realms/eventonight/users")
    findings = await checker.findings()
    assert any("incomplete user" in finding for finding in findings), findings
    await clients.register("member", name)
    assert await checker.findings() == []


async def test_crash_without_intents_leaves_orphaned_picture(
    stack: FaultStack, clients: LoadClients, checker: Checker
) -> None:
    person = await clients.register("member")
    async with stack.without("intents", "users"), stack.crash_after("users", "http POST /users/"):
        with suppress(httpx.HTTPError):
            await clients.send_avatar(person, NEW)
    findings = await checker.findings()
    assert any("orphaned picture" in finding for finding in findings), findings
    await clients.set_avatar(person, NEW)
    assert await checker.findings() == []


async def test_checker_reports_acknowledged_writes_that_are_missing(
    checker: Checker, ledger: Ledger
) -> None:
    ledger.users["nobody"] = "member"
    ledger.events["nowhere"] = ExpectedEvent("Nulla", "nobody", (0, 0, 0))
    findings = await checker.findings()
    del ledger.users["nobody"], ledger.events["nowhere"]
    assert {finding.split()[1] for finding in findings if finding.startswith("lost:")} == {
        "nobody",
        "nowhere",
    }
