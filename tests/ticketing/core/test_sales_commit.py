"""Replicas that queue for an event's group commit, on a real MongoDB.

The other storage tests run without the lock, which shows that no guarantee depends on it.
"""

import asyncio
import dataclasses
from collections.abc import AsyncIterator
from datetime import timedelta

import pytest

from in_process.commands import CommandLog, Commands
from services.contracts.errors import TooManyRequestsError
from services.kit.storage import fair_lock, mongo
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Payment
from services.ticketing.core.storage.sales_commit import SalesCommit
from ticketing.replicas import EVENT, REPLICAS, Replica, sell
from ticketing.wiring import all_indexes

pytestmark = pytest.mark.shared_database
BUYERS = 30


@pytest.fixture(autouse=True)
def commands(monkeypatch: pytest.MonkeyPatch) -> Commands:
    """The commands of all MongoDB clients that are created afterwards."""
    commands = Commands()
    monkeypatch.setattr(mongo, "_listeners", lambda name: [CommandLog(name, commands)])
    return commands


@pytest.fixture
async def replicas(mongo_url: str, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[list[Replica]]:
    for name in ("MAX_WAIT_SECONDS", "MAX_HOLD_SECONDS", "RELEASE_SECONDS"):
        monkeypatch.setattr(fair_lock, name, 60)
    instances = [Replica(mongo_url, SalesCommit) for _ in range(REPLICAS)]
    await instances[0].database.ensure_indexes(all_indexes())
    await instances[0].event_store.put(EVENT, Event(creator_id="club", status="PUBLISHED"), 1)
    yield instances
    for replica in instances:
        await replica.database.close()


async def block_event(replica: Replica, event_id: str) -> None:
    """Leave an entry in the event's queue, like a replica that was killed."""
    change = {"$push": {"queue": "killed"}}
    await replica.database["leases"].update_one({"_id": f"sales:{event_id}"}, change, upsert=True)


async def test_checkouts_payments_and_expiries_on_several_replicas_do_not_conflict(
    replicas: list[Replica], commands: Commands
) -> None:
    ticket_type = await sell(replicas[0])
    await replicas[0].buy(ticket_type.id, "first")  # This creates the remaining collections.
    commands.clear()

    async def buy_and_settle(number: int) -> None:
        order = await replicas[number % REPLICAS].buy(ticket_type.id, f"buyer-{number}")
        paid = Payment(id=f"pi_{number}", received=order.total)
        payment = paid if number % 2 else Payment(has_ended=True)
        await replicas[(number + 1) % REPLICAS].payments.settle(order.id, payment)

    await asyncio.gather(*map(buy_and_settle, range(BUYERS)))
    assert [command for command in commands if command.name == "abortTransaction"] == []
    assert commands.commits < BUYERS
    statement = await replicas[0].statement()
    assert (statement.problems, statement.types[0].sold) == ([], BUYERS // 2)


async def test_sale_continues_after_lock_holder_was_killed(
    replicas: list[Replica], monkeypatch: pytest.MonkeyPatch
) -> None:
    ticket_type = await sell(replicas[0])
    await block_event(replicas[0], EVENT)
    monkeypatch.setattr(fair_lock, "MAX_HOLD_SECONDS", 0.01)
    assert (await replicas[1].buy(ticket_type.id, "anna")).status == "PENDING"


async def test_locked_event_does_not_delay_other_events(replicas: list[Replica]) -> None:
    replica = replicas[0]
    ticket_type = await sell(replica)
    await block_event(replica, "other")
    blocked = asyncio.create_task(replica.sales_commit("other", lambda: asyncio.sleep(0)))
    await replica.buy(ticket_type.id, "anna")
    assert not blocked.done()
    await replica.database["leases"].delete_many({})
    await blocked


async def test_purchase_that_waits_too_long_for_lock_gets_429_and_can_be_repeated(
    replicas: list[Replica], monkeypatch: pytest.MonkeyPatch
) -> None:
    replica = replicas[0]
    ticket_type = await sell(replica)
    await block_event(replica, EVENT)
    with monkeypatch.context() as patch:
        patch.setattr(fair_lock, "MAX_WAIT_SECONDS", 0.05)
        with pytest.raises(TooManyRequestsError):
            await replica.buy(ticket_type.id, "anna", key="key")
    assert await replica.database["orders"].count_documents({}) == 0
    await replica.database["leases"].delete_many({})
    assert (await replica.buy(ticket_type.id, "anna", key="key")).status == "PENDING"


async def test_expiry_that_waits_too_long_for_lock_is_retried_without_failing_its_job(
    replicas: list[Replica], monkeypatch: pytest.MonkeyPatch
) -> None:
    replica = replicas[0]
    order = await replica.buy((await sell(replica)).id, "anna")
    now = order.held_until
    payments = dataclasses.replace(replica.payments, clock=lambda: now)
    await block_event(replica, EVENT)
    with monkeypatch.context() as patch:
        patch.setattr(fair_lock, "MAX_WAIT_SECONDS", 0.05)
        assert await payments.process_next_due("hold")
    await replica.database["leases"].delete_many({})
    now += timedelta(minutes=1)
    assert await payments.process_next_due("hold")
    assert (await replica.statement()).types[0].held == 0
