"""Payments, hold expiry and webhook events, with competing replicas on a real MongoDB."""

import asyncio
import dataclasses
from datetime import datetime, timedelta
from functools import partial
from unittest.mock import patch

import pytest
from msgspec.structs import replace

from client import eventually
from fakes import Clock
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo
from services.ticketing.core.domain.orders import Due, Payment, WebhookEvent
from services.ticketing.payments.application.payments import DUE_WORKERS
from services.ticketing.payments.application.webhooks import WORKERS
from services.ticketing.payments.storage.webhook_events import MongoWebhookEvents
from ticketing.core.test_orders import order_of
from ticketing.replicas import Replica, StandaloneProvider, as_caller, replicas, sell

__all__ = ["replicas"]
pytestmark = pytest.mark.shared_database


async def test_payment_applied_by_several_replicas_is_recorded_once(
    replicas: list[Replica],
) -> None:
    ticket_type = await sell(replicas[0])
    orders = [await replicas[0].buy(ticket_type.id, f"b{number}", 2) for number in range(10)]
    settlements = [
        replica.payments.settle(order.id, Payment(id=f"pi_{order.id}", received=order.total))
        for order in orders
        for replica in replicas
    ]
    await asyncio.gather(*settlements)
    statement = await replicas[0].statement()
    assert statement.problems == []
    assert (statement.types[0].sold, statement.received) == (20, 30_000)
    rows = (
        await replicas[0]
        .database["outbox"]
        .count_documents({"routingKey": "payments.order.confirmed"})
    )
    assert rows == 10


async def test_expired_hold_is_claimed_by_only_one_replica(replicas: list[Replica]) -> None:
    ticket_type = await sell(replicas[0])
    order = await replicas[0].buy(ticket_type.id, "anna")
    later = utc_now() + timedelta(hours=1)
    claims = [replica.orders.claim_due("hold", later) for replica in replicas * 5]
    results = [claim for claim in await asyncio.gather(*claims) if claim is not None]
    assert [claim.id for claim in results] == [order.id]
    await asyncio.gather(
        *(replica.payments.cancel_by_link(replica.cancel_token(order)) for replica in replicas * 5)
    )
    assert (await replicas[0].statement()).types[0].free == 50


async def test_replicas_with_clock_skew_release_each_expired_hold_once(
    replicas: list[Replica],
) -> None:
    ticket_type = await sell(replicas[0])
    provider = StandaloneProvider()
    orders = [await replicas[0].buy(ticket_type.id, f"buyer-{number}") for number in range(12)]
    for order in orders[:5]:
        provider.pay(order)  # No webhook is delivered for this payment.

    async def reap(replica: Replica, now: datetime) -> None:
        reaper = dataclasses.replace(replica.payments, provider=provider, clock=lambda: now)
        while await reaper.process_next_due("hold"):
            pass

    for now, expected in (
        (orders[0].checkout.ends_at, (38, 12, 0)),
        (orders[-1].held_until, (45, 0, 5)),
    ):
        clocks = [now + timedelta(seconds=skew) for skew in (-30, 0, 30)]
        await asyncio.gather(*map(reap, replicas, clocks))
        statement = await replicas[0].statement()
        (stock,) = statement.types
        assert (statement.problems, (stock.free, stock.held, stock.sold)) == ([], expected)


async def test_payment_concurrent_with_cancellation_still_confirms_order(
    replicas: list[Replica],
) -> None:
    browser, webhook, other = replicas
    ticket_type = await sell(browser)
    orders = [await browser.buy(ticket_type.id, f"buyer-{number}") for number in range(20)]
    for order in orders:
        await asyncio.gather(
            browser.payments.cancel_order(order),
            webhook.payments.settle(order.id, Payment(id=order.id, received=order.total)),
            other.payments.cancel_by_link(other.cancel_token(order)),
        )
    statement = await browser.statement()
    assert (statement.problems, statement.types[0].sold, statement.received) == ([], 20, 30_000)


async def test_expired_hold_is_released_while_refund_calls_hang(replicas: list[Replica]) -> None:
    first = replicas[0]
    ticket_type = await sell(replicas[0])
    for number in range(2 * DUE_WORKERS):
        order = await first.buy(ticket_type.id, f"buyer-{number}")
        await first.payments.settle(order.id, Payment(id=order.id, received=order.total))
        await first.refunds.refund(as_caller("club"), order.id, None)
    await first.orders.shorten_hold((await first.buy(ticket_type.id, "anna")).id, utc_now())

    async def is_free() -> bool:
        return (await first.statement()).types[0].held == 0

    with patch.object(StandaloneProvider, "refund", lambda *_: asyncio.Event().wait()):
        jobs = [asyncio.ensure_future(job()) for job in first.payments.jobs.values()]
        try:
            await eventually(is_free)
        finally:
            await cancel_and_wait(*jobs)


@pytest.mark.parametrize("writer", [0, 1], ids=["same replica", "other replica"])
async def test_idle_jobs_claim_new_refund_and_expired_hold(
    replicas: list[Replica], monkeypatch: pytest.MonkeyPatch, writer: int
) -> None:
    # The writing replica must not need a poll.
    seconds = 0.1 if writer else 3_600
    monkeypatch.setattr("services.kit.runtime.poller.MIN_SECONDS", seconds)
    for poller in (replicas[0].orders.hold_poller, replicas[0].orders.refund_poller):
        monkeypatch.setattr(poller, "_max_seconds", seconds)
    replica = replicas[writer]
    ticket_type = await sell(replica)
    unpaid = await replica.buy(ticket_type.id, "anna")
    paid = await replica.buy(ticket_type.id, "bruno")
    await replica.payments.settle(paid.id, Payment(id=paid.id, received=paid.total))
    due_ids: asyncio.Queue[str] = asyncio.Queue()

    async def claim(due: Due) -> bool:
        order = await replicas[0].orders.claim_due(due, utc_now())
        if order is not None:
            due_ids.put_nowait(order.id)
        return False

    jobs = [
        asyncio.create_task(replicas[0].orders.hold_poller.run(partial(claim, "hold"))),
        asyncio.create_task(replicas[0].orders.refund_poller.run(partial(claim, "refund"))),
    ]
    try:
        async with asyncio.timeout(60):
            await replica.refunds.refund(as_caller("club"), paid.id, None)
            assert await due_ids.get() == paid.id
            await replica.orders.shorten_hold(unpaid.id, utc_now())
            assert await due_ids.get() == unpaid.id
    finally:
        await cancel_and_wait(*jobs)


async def test_refunds_are_claimed_round_robin_by_event(replicas: list[Replica]) -> None:
    orders = replicas[0].orders
    paid = Payment(received=100)
    for number, event_id in enumerate("aaaaabc"):
        order = replace(order_of(100), id=str(number), event_id=event_id)
        order = replace(order, tickets=(replace(order.tickets[0], id=order.id),))
        await orders.insert(order)
        await orders.save(replace(order, status="CANCELLED", payment=paid, refund_due=100))
    claimed = [await orders.claim_due("refund", utc_now()) for _ in range(8)]
    assert [claim and claim.event_id for claim in claimed] == [*"abcaaaa", None]


async def test_order_is_refunded_by_one_worker_at_a_time(replicas: list[Replica]) -> None:
    first = replicas[0]
    ticket_type = await sell(replicas[0])
    order = await first.buy(ticket_type.id, "anna", 2)
    orders = first.orders
    await first.payments.settle(order.id, Payment(id="pi", received=order.total))
    claims = []
    for ticket in order.tickets:
        await first.refunds.refund(as_caller("club"), order.id, [ticket.id])
        claims.append(await orders.claim_due("refund", utc_now()))
    await first.payments.settle(order.id, Payment(refunded=1_500))
    claims.append(await orders.claim_due("refund", utc_now()))
    assert [claim and claim.refundable_now for claim in claims] == [1_500, None, 1_500]


async def test_unmatched_webhook_event_is_retried_with_backoff(database: Mongo) -> None:
    clock = Clock()
    tries = 0
    store = MongoWebhookEvents(database, clock=clock)
    await store.add(WebhookEvent(id="foreign", payment=Payment(id="pi")))
    clock.now += timedelta(days=1)
    for _ in range(24):
        clock.now += timedelta(hours=1)
        tries += await store.claim() is not None
    assert 4 <= tries <= 8


async def test_webhook_event_is_stored_once_and_retried_until_processed(
    replicas: list[Replica],
) -> None:
    now = utc_now()
    store = MongoWebhookEvents(replicas[0].database, clock=lambda: now)
    webhook_event = WebhookEvent(id="evt_1", order_id="order_1", payment=Payment(received=5))
    assert [await store.add(webhook_event), await store.add(webhook_event)] == [True, False]
    assert await store.claim() is None
    now += timedelta(seconds=11)
    assert await store.claim() == webhook_event
    assert await store.claim() is None
    now += timedelta(seconds=11)
    await store.mark_processed("evt_1")
    assert await store.claim() is None


async def test_replica_with_webhook_backlog_claims_no_overdue_events(
    replicas: list[Replica],
) -> None:
    webhooks = replicas[0].webhooks
    overdue = WebhookEvent(id="evt_1", order_id="order_1", payment=Payment(received=5))
    received_at = utc_now() - timedelta(minutes=1)
    await MongoWebhookEvents(replicas[0].database, clock=lambda: received_at).add(overdue)
    for _ in range(WORKERS):
        webhooks._queue.put_nowait(overdue)
    await webhooks._queue_next_due()
    assert webhooks._queue.qsize() == WORKERS
    webhooks._queue.get_nowait()
    await webhooks._queue_next_due()
    assert webhooks._queue.qsize() == WORKERS
