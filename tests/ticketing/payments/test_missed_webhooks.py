"""Events whose webhook had no effect are fetched from the provider's event log."""

import json
from datetime import timedelta

import pytest

from services.ticketing.core.domain.orders import Order
from services.ticketing.payments.application.missed_webhooks import IDLE_INTERVAL, MissedWebhooks
from ticketing import money_harness
from ticketing.money_harness import Platform

pytestmark = pytest.mark.shared_database

platform = money_harness.platform
LIST_EVENTS = "GET /v1/events"


@pytest.fixture
async def order(platform: Platform) -> Order:
    await platform.onboard()
    await platform.publish("event", hours=200)
    return await platform.check_out([await platform.add_ticket_type("event", 20)])


def new_job(platform: Platform) -> MissedWebhooks:
    pod = platform.pod
    return MissedWebhooks(
        webhooks=pod.webhooks, orders=pod.orders, provider=platform.provider, clock=platform.clock
    )


async def recovered(platform: Platform) -> float:
    return await platform.metric("payment_webhooks_total", outcome="recovered") or 0


@pytest.mark.parametrize("is_marked_as_processed", [False, True])
async def test_payment_with_ignored_webhook_is_confirmed(
    platform: Platform, order: Order, *, is_marked_as_processed: bool
) -> None:
    job = new_job(platform)
    await job.check()
    before = await recovered(platform)
    platform.simulator.sessions.pay(order.checkout.id)
    for body in platform.take_webhooks():
        if is_marked_as_processed:
            await platform.receive_webhook(body)
            await platform.pod.webhooks.webhook_events.mark_processed(json.loads(body)["id"])
    platform.clock.advance(minutes=1)
    await job.check()
    assert (await platform.order(order.id)).status == "COMPLETED"
    assert await recovered(platform) == before + 1


async def test_new_pod_applies_refund_that_was_ignored_days_ago(
    platform: Platform, order: Order
) -> None:
    platform.simulator.sessions.pay(order.checkout.id)
    await platform.run_jobs()
    payment_id = (await platform.order(order.id)).payment.id
    await platform.provider.client.v1.refunds.create_async({"payment_intent": payment_id})
    platform.take_webhooks()
    platform.clock.advance(days=2)
    await new_job(platform).check()
    assert (await platform.order(order.id)).payment.refunded == order.total


async def test_failed_refund_with_lost_webhook_raises_the_alert(
    platform: Platform, order: Order
) -> None:
    platform.simulator.sessions.pay(order.checkout.id)
    await platform.run_jobs()
    payment_id = (await platform.order(order.id)).payment.id
    await platform.provider.client.v1.refunds.create_async({"payment_intent": payment_id})
    await platform.run_jobs()
    before = await platform.metric("failed_refunds_total") or 0
    platform.simulator.sessions.fail_refund(payment_id)
    platform.take_webhooks()
    platform.clock.advance(minutes=1)
    await new_job(platform).check()
    assert await platform.metric("failed_refunds_total") == before + 1


async def test_delivered_events_are_not_applied_again_and_idle_site_rarely_asks(
    platform: Platform, order: Order
) -> None:
    platform.simulator.sessions.pay(order.checkout.id)
    await platform.run_jobs()
    await platform.refund(order)
    before = await recovered(platform)
    job = new_job(platform)
    requests = []
    for pause in (timedelta(minutes=1), timedelta(minutes=1), IDLE_INTERVAL):
        platform.clock.advance(seconds=pause.total_seconds())
        await job.check()
        requests.append(platform.network.requests[LIST_EVENTS])
    assert requests[0] == requests[1] < requests[2]
    assert await recovered(platform) == before
