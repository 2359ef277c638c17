"""The queue for Checkout Sessions, on a real MongoDB and the rate-limited payment simulator."""

import asyncio
import time
from datetime import timedelta
from functools import partial
from typing import Any
from unittest.mock import AsyncMock

import pytest
from msgspec.structs import replace

from fault_injection import SimulatedCrashError
from services.contracts.errors import ConflictError, NotFoundError, TooManyRequestsError
from services.contracts.personal_data import Item as ExportItem
from services.kit.storage.documents import to_document
from services.ticketing.checkout.domain import Item, Purchase
from services.ticketing.core.domain.orders import HOLD_DURATION, SESSION_DURATION, Order
from services.ticketing.payments.application.sessions import (
    MAX_QUEUE_TIME,
    WAIT_SECONDS,
    PaymentSessions,
)
from services.ticketing.payments.domain import ProviderBusyError
from services.ticketing.payments.gateways import stripe, stripe_http
from services.ticketing.payments.storage.session_queue import CLAIM_TIMEOUT, IDLE_TIMEOUT
from services.ticketing.payments.wiring import build_provider
from simulators.payments.rate_limit import RateLimiter
from simulators.payments.store import Object
from ticketing import money_harness
from ticketing.fakes import signed_in
from ticketing.money_harness import URL, Platform, as_user, drain

pytestmark = pytest.mark.shared_database

platform = money_harness.platform
EVENT = "event"
CREATE_SESSION = "POST /v1/checkout/sessions"


class Rush:
    """A sale whose provider accepts one request per second of the fake clock."""

    def __init__(self, platform: Platform, type_id: str) -> None:
        self.platform = platform
        self.type_id = type_id
        self.limiter = RateLimiter(1, lambda: platform.clock().timestamp())
        platform.simulator.rate_limiter = self.limiter

    @property
    def sessions(self) -> PaymentSessions:
        return self.platform.pod.payment_parts.sessions

    async def check_out(self, buyer: str) -> Order:
        self.platform.clock.advance(milliseconds=1)
        purchase = Purchase(
            user_id=buyer, items=[Item(self.type_id, "Ada")], success_url=URL, cancel_url=URL
        )
        caller = replace(as_user(buyer), email=f"{buyer}@example.com")
        return await self.platform.pod.checkouts.place(
            caller, purchase, "key", check_login=signed_in
        )

    async def positions(self, *orders: Order) -> list[int | None]:
        stored = [await self.platform.order(order.id) for order in orders]
        places = [await self.sessions.find_place(order) for order in stored]
        return [place.position if place else None for place in places]

    async def serve(self, after: timedelta = timedelta(seconds=1)) -> None:
        """Advance the clock, and then process the queue without a rate limit."""
        self.platform.clock.now += after
        self.platform.simulator.rate_limiter = None
        await drain(self.sessions.process_next)

    async def session_of(self, order: Order) -> Object:
        stored = await self.platform.order(order.id)
        return self.platform.simulator.sessions.get(stored.payment.session_id)


@pytest.fixture
async def rush(platform: Platform) -> Rush:
    """A rush in which the next request exceeds the rate limit."""
    await platform.onboard()
    await platform.publish(EVENT)
    rush = Rush(platform, await platform.add_ticket_type(EVENT, 20))
    rush.limiter.admit()
    return rush


async def test_rate_limited_buyers_keep_their_holds_and_are_served_in_order_by_any_pod(
    rush: Rush, platform: Platform
) -> None:
    first, second = [await rush.check_out(buyer) for buyer in ("anna", "bruno")]
    platform.clock.advance(seconds=1)
    platform.restart()
    # The provider would accept this request, but the buyer must not overtake the others.
    third = await rush.check_out("carla")
    assert (await rush.check_out("anna")).id == first.id
    assert await rush.positions(first, second, third) == [1, 2, 3]

    assert await rush.sessions.process_next()
    with pytest.raises(ProviderBusyError):
        await rush.sessions.process_next()
    assert await rush.positions(first, second, third) == [None, 1, 2]
    platform.clock.advance(seconds=1)
    assert await rush.sessions.process_next()
    assert await rush.positions(first, second, third) == [None, None, 1]

    await rush.serve()
    session = await rush.session_of(third)
    assert session["customer_email"] == "carla@example.com"
    platform.simulator.sessions.pay(session["id"])
    await platform.run_jobs()
    assert (await platform.order(third.id)).status == "COMPLETED"
    assert (await rush.check_out("dora")).checkout.url


async def test_several_pods_share_the_rate_limit_and_create_each_session_once(
    rush: Rush, platform: Platform
) -> None:
    orders = [await rush.check_out(f"buyer-{number}") for number in range(4)]
    # Only the first checkout has called the provider.
    assert platform.network.requests[CREATE_SESSION] == 1
    pods = [platform.new_pod().payment_parts.sessions for _ in range(3)]
    for second in range(1, len(orders) + 1):
        platform.clock.advance(seconds=1)
        results = await asyncio.gather(
            *(pod.process_next() for pod in pods), return_exceptions=True
        )
        assert all(isinstance(result, bool | ProviderBusyError) for result in results)
        assert len(platform.simulator.store.list_objects("sessions")) == second
    assert await rush.positions(*orders) == [None] * len(orders)


async def test_time_in_the_queue_does_not_shorten_the_time_to_pay(
    rush: Rush, platform: Platform
) -> None:
    order = await rush.check_out("anna")
    await rush.serve(after=timedelta(minutes=20))
    expires_at = platform.clock() + SESSION_DURATION
    held_until = platform.clock() + HOLD_DURATION
    assert (await rush.session_of(order))["expires_at"] == int(expires_at.timestamp())
    await platform.wait(minutes=31)
    stored = await platform.order(order.id)
    assert (stored.status, stored.held_until) == ("PENDING", held_until)


async def test_order_without_session_is_released_after_the_longest_wait(
    rush: Rush, platform: Platform
) -> None:
    order = await rush.check_out("anna")
    await rush.serve(after=MAX_QUEUE_TIME + timedelta(seconds=1))
    stored = await platform.order(order.id)
    assert (stored.status, stored.abandoned_at) == ("CANCELLED", None)


@pytest.mark.parametrize(("delay", "count"), [(CLAIM_TIMEOUT, 1), (timedelta(minutes=5), 2)])
async def test_crash_after_creating_a_session_leaves_one_session_that_confirms_the_order(
    rush: Rush, platform: Platform, monkeypatch: pytest.MonkeyPatch, delay: timedelta, count: int
) -> None:
    order = await rush.check_out("anna")
    crash = AsyncMock(side_effect=SimulatedCrashError)
    monkeypatch.setattr(platform.pod.orders, "try_set_session", crash)
    with pytest.raises(SimulatedCrashError):
        await rush.serve()
    platform.restart()
    await rush.serve(after=delay)
    assert len(platform.simulator.store.list_objects("sessions")) == count

    # The unused session expires first, which must not release the tickets.
    platform.clock.advance(minutes=29)
    for session in platform.simulator.store.list_objects("sessions"):
        platform.simulator.sessions.get(session["id"])
    await platform.run_jobs()
    assert (await platform.order(order.id)).status == "PENDING"
    platform.simulator.sessions.pay((await rush.session_of(order))["id"])
    await platform.run_jobs()
    assert (await platform.order(order.id)).status == "COMPLETED"


async def test_queued_order_survives_a_provider_outage(rush: Rush, platform: Platform) -> None:
    order = await rush.check_out("anna")
    platform.network.lose(CREATE_SESSION, "request")
    await rush.serve()
    assert await rush.positions(order) == [1]
    await rush.serve(after=CLAIM_TIMEOUT)
    assert (await rush.session_of(order))["status"] == "open"


async def test_cancelling_a_queued_order_needs_no_provider_call_and_is_not_abandonment(
    rush: Rush, platform: Platform
) -> None:
    order = await rush.check_out("anna")
    token = rush.sessions.queue_links.url(order).partition("#")[2]
    assert (await rush.sessions.get_by_token(token)).id == order.id
    platform.network.requests.clear()
    await platform.pod.payments.cancel_order(order)
    await rush.serve()
    stored = await platform.order(order.id)
    assert (stored.status, stored.abandoned_at) == ("CANCELLED", None)
    assert not platform.network.requests
    with pytest.raises(ConflictError, match="has ended"):
        await rush.sessions.get_by_token(token)


async def test_cancel_token_does_not_open_the_queue_entry(rush: Rush, platform: Platform) -> None:
    order = await rush.check_out("anna")
    with pytest.raises(NotFoundError):
        await rush.sessions.get_by_token(platform.pod.cancel_token(order))


async def test_cancellation_expires_a_session_that_was_created_meanwhile(
    rush: Rush, platform: Platform
) -> None:
    order = await rush.check_out("anna")
    await rush.serve()
    await platform.pod.payments.cancel_order(order)
    assert (await rush.session_of(order))["status"] == "expired"


async def test_session_is_not_handed_out_if_the_cancellation_started_during_its_creation(
    rush: Rush, platform: Platform
) -> None:
    order = await rush.check_out("anna")
    end = partial(platform.pod.orders.try_end_without_session, order.id)
    platform.network.delays[CREATE_SESSION] = end
    await rush.serve()
    stored = await platform.order(order.id)
    assert (stored.status, stored.checkout.url) == ("CANCELLED", "")


async def test_late_session_does_not_undo_the_release_of_a_cancelled_event(
    rush: Rush, platform: Platform
) -> None:
    order = await rush.check_out("anna")
    await platform.cancel(EVENT)
    await rush.serve(after=timedelta(minutes=5))
    await platform.run_jobs()
    assert (await platform.order(order.id)).status == "CANCELLED"


@pytest.mark.parametrize("action", ["repeat", "cancel"])
async def test_session_of_release_0_2_0_is_found_with_its_original_parameters(
    rush: Rush, platform: Platform, action: str
) -> None:
    order = await rush.check_out("anna")
    await rush.sessions.queue.remove(order.id)
    platform.simulator.rate_limiter = None
    cancel_url = rush.sessions.cancel_links.url(order)
    price = {"currency": "eur", "unit_amount": 2_000}
    params: Any = {
        "mode": "payment",
        "line_items": [
            {
                "quantity": 1,
                "price_data": {**price, "product_data": {"name": order.tickets[0].type_name}},
            }
        ],
        "client_reference_id": order.id,
        "metadata": {"orderId": order.id},
        "payment_intent_data": {"metadata": {"orderId": order.id}},
        "success_url": URL,
        "cancel_url": cancel_url,
        "expires_at": int(order.checkout.ends_at.timestamp()),
        "locale": "en",
        "custom_text": {"submit": {"message": f"Your tickets for {EVENT}"}},
    }
    sessions = platform.provider.client.v1.checkout.sessions
    session = await sessions.create_async(params, {"idempotency_key": order.id})
    checkout = replace(order.checkout, url=session.url or "", excludes_delayed_methods=False)
    order = replace(order, checkout=checkout)
    change = {"$set": {"checkout": to_document(order)["checkout"]}}
    await platform.database["orders"].update_one({"_id": order.id}, change)

    platform.clock.advance(minutes=10)
    if action == "repeat":
        assert (await rush.check_out("anna")).checkout.id == session.id
    else:
        await platform.pod.payments.cancel_order(order)
    (stored,) = platform.simulator.store.list_objects("sessions")
    assert stored["status"] == ("open" if action == "repeat" else "expired")


async def test_queued_email_address_is_exported_and_erased(rush: Rush, platform: Platform) -> None:
    order = await rush.check_out("anna")
    (data,) = platform.pod.payment_parts.feature.personal_data
    lines = [line async for line in data.export("anna")]
    assert lines[1:] == [ExportItem({"orderId": order.id, "email": "anna@example.com"})]
    await data.erase("anna")
    assert await platform.database["session_queue"].find_one() is None


async def test_queue_that_no_worker_serves_holds_back_no_call(
    rush: Rush, platform: Platform
) -> None:
    await rush.check_out("anna")
    assert await rush.sessions.queue.is_active()
    platform.clock.now += IDLE_TIMEOUT
    assert not await rush.sessions.queue.is_active()


async def test_other_calls_yield_while_buyers_wait_but_sessions_do_not(
    rush: Rush, platform: Platform, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(stripe_http, "YIELD_POLL_SECONDS", 0)
    order = await rush.check_out("anna")
    platform.simulator.rate_limiter = None
    settings = replace(
        platform.pod.core.settings,
        payments_provider="simulated",
        payments_url=platform.provider._url,
        payments_secret_key=money_harness.SECRET_KEY,
        payments_webhook_secret=money_harness.WEBHOOK_SECRET,
    )
    provider = build_provider(settings, platform.database)
    assert provider is not None
    try:
        listing = asyncio.create_task(provider.client.v1.transfers.list_async())
        checkout = await provider.create_session(order, URL)
        await provider.expire_session_by_id(checkout.id)
        assert not platform.network.requests[money_harness.LIST_TRANSFERS]
        await rush.sessions.queue.remove(order.id)
        await asyncio.wait_for(listing, stripe_http.YIELD_SECONDS / 2)
    finally:
        await provider.close()


async def test_yielding_call_is_sent_after_the_longest_wait(
    platform: Platform, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(stripe_http, "YIELD_SECONDS", 0.01)
    monkeypatch.setattr(stripe_http, "YIELD_POLL_SECONDS", 0)
    provider = stripe.StripePayments(
        money_harness.SECRET_KEY,
        money_harness.WEBHOOK_SECRET,
        platform.provider._url,
        are_buyers_waiting=AsyncMock(return_value=True),
    )
    try:
        assert (await provider.client.v1.transfers.list_async()).data == []
    finally:
        await provider.close()


@pytest.mark.usefixtures("rush")
async def test_rate_limited_call_is_retried_and_then_reported_as_429(
    platform: Platform, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(stripe_http, "RETRY_SECONDS", (0, 0))
    with pytest.raises(TooManyRequestsError):
        await platform.provider.list_refunds("pi_1")
    assert platform.network.requests["GET /v1/refunds"] == 3
    await platform.provider.ping()  # The rate limit is not an outage, so this sends no request.


async def test_wait_for_session_counts_the_time_since_the_request_arrived(
    rush: Rush, monkeypatch: pytest.MonkeyPatch
) -> None:
    order = await rush.check_out("anna")
    monkeypatch.setattr(rush.sessions.orders, "get", AsyncMock(side_effect=AssertionError))
    requested_at = time.monotonic() - WAIT_SECONDS
    assert await rush.sessions.wait(order, requested_at=requested_at) == order
