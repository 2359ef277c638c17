"""Creates the Stripe Checkout Session on which a buyer pays a pending order (ADR 89).

A request creates the session itself unless the provider's rate limit is reached. The order then
joins a queue, and so does every later order until the queue is empty.
"""

import asyncio
import random
import time
from contextlib import suppress
from dataclasses import dataclass
from datetime import timedelta
from typing import NamedTuple

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError, UnavailableError
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.ticketing.core.application.ports import Orders
from services.ticketing.core.domain.buyer_limits import too_many_unpaid_error
from services.ticketing.core.domain.orders import (
    HOLD_DURATION,
    MAX_TICKETS,
    MIN_SESSION_DURATION,
    SESSION_DURATION,
    Order,
    Payment,
    purchase_ended_error,
)
from services.ticketing.payments.application.payments import PaymentUseCases
from services.ticketing.payments.application.ports import (
    CancelLinks,
    PaymentProvider,
    QueueLinks,
    SessionQueue,
)
from services.ticketing.payments.domain import ProviderBusyError, SessionRequest

# How long tickets stay reserved so that the buyer can retry after a payment provider outage.
RETRY_WINDOW = timedelta(minutes=1)
# An order that has no session after this time is cancelled. Without an outage, even the rate limit
# of test mode serves 45,000 orders in that time.
MAX_QUEUE_TIME = timedelta(minutes=30)
QUEUE_WORKERS = 8
# The range of a worker's pause after a 429. The provider's limit applies per second.
PAUSE_SECONDS = (0.3, 0.8)
# How long a request waits for its session. Clients time out after 20 s, and the gateway after 30 s.
WAIT_SECONDS = 15.0
POLL_SECONDS = 0.5
QUEUED_CHECKOUTS = Counter(
    "eventonight_queued_checkouts_total",
    "Checkouts that had to wait for a Checkout Session because of the provider's rate limit.",
)
FAILED_SESSIONS = Counter(
    "eventonight_failed_checkout_sessions_total",
    "Orders that were cancelled because they could not get a Checkout Session.",
)

log = logs.get(__name__)


class QueuePlace(NamedTuple):
    """An order's position in the queue, counted from 1, and the page that shows it."""

    position: int
    url: str


@dataclass(frozen=True, kw_only=True)
class PaymentSessions:
    """Creates Checkout Sessions, and releases the held tickets if an order cannot get a session."""

    orders: Orders
    queue: SessionQueue
    payments: PaymentUseCases
    provider: PaymentProvider | None
    cancel_links: CancelLinks
    queue_links: QueueLinks
    clock: Clock = utc_now

    async def open(self, order: Order, email: str, *, has_key: bool, is_new: bool) -> Order:
        """Create a Checkout Session, or add the order to the queue for one.

        Args:
            order: the pending order.
            email: the buyer's address for the payment page. It can be empty.
            has_key: whether the request has an idempotency key, so that the client can retry it.
            is_new: whether this request created the order.

        Returns:
            The order with its session's ID and URL, unless it `awaits_session`.

        Raises:
            ConflictError: the provider rejects the payment, the hold has expired, or the buyer
                holds too many unpaid tickets.
            UnavailableError: the payment provider is unavailable.
        """
        # Concurrent purchases of one buyer can exceed the unpaid limit together, so count again.
        if await self.orders.count_unpaid_tickets(order.user_id) > MAX_TICKETS:
            await self.payments.cancel_order(order)
            raise too_many_unpaid_error()
        try:
            order = await self._create_or_queue(order, email)
        except UnavailableError:
            # A duplicate request may have obtained a Checkout Session. The buyer may then be
            # paying, so the tickets must stay reserved.
            is_shortened = is_new and await self.orders.shorten_hold(
                order.id, self.clock() + RETRY_WINDOW, unless_extended=True
            )
            if is_shortened and not has_key:
                await self.payments.cancel_order(order)
            raise
        if not is_new and order.status == "PENDING":
            await self._restore_hold(order)
        return order

    async def _create_or_queue(self, order: Order, email: str) -> Order:
        if not order.awaits_session or not await self.queue.is_active():
            with suppress(ProviderBusyError):
                return await self._create(order, email)
        if order.awaits_session:
            request = SessionRequest(
                id=order.id,
                ordered_at=order.created_at,
                user_id=order.user_id,
                email="" if order.guest_buyer else email,
            )
            await self.queue.add(request)
            QUEUED_CHECKOUTS.inc()
        return order

    async def _create(self, order: Order, email: str) -> Order:
        """Return an order with its Checkout Session, which is created and stored if necessary.

        Raises:
            ConflictError: the order cannot get a session, and has been cancelled.
            UnavailableError: the payment provider is unavailable or busy.
        """
        if self.provider is None:  # Payments were disabled after the order was placed.
            await self.payments.cancel_order(order)
            raise purchase_ended_error()
        if order.checkout.url and order.payment.session_id:
            return _with_session_id(order)
        if order.guest_buyer:
            email = order.guest_buyer.email
        try:
            order = await self._with_time_to_pay(order)
            checkout = await self.provider.create_session(
                order, self.cancel_links.url(order), email
            )
        except ConflictError:
            FAILED_SESSIONS.inc()
            await self.payments.cancel_order(order)
            raise
        if await self.orders.try_set_session(order.id, checkout):
            return replace(order.with_payment(Payment(session_id=checkout.id)), checkout=checkout)
        # The order has ended, or a concurrent call was faster. The buyer never sees this session.
        order = await self._get(order.id)
        if order.awaits_session:
            await self.payments.cancel_order(order)
            raise purchase_ended_error()
        return _with_session_id(order)

    async def _with_time_to_pay(self, order: Order) -> Order:
        """Restart the time to pay if waiting has used up the margin on the session's lifetime.

        The new expiry is stored first, so that a repeated call sends the same parameters.
        """
        now = self.clock()
        has_margin = order.checkout.ends_at - now >= MIN_SESSION_DURATION
        if has_margin or order.checkout.url:
            return order
        if now - order.created_at > MAX_QUEUE_TIME:
            raise purchase_ended_error()
        await self.orders.try_postpone_session(
            order.id, ends_at=now + SESSION_DURATION, held_until=now + HOLD_DURATION
        )
        return await self._get(order.id)

    async def _restore_hold(self, order: Order) -> None:
        """Restore the full duration of a hold that a failed request may have shortened.

        Raises:
            ConflictError: the shortened hold has expired and is already being released.
        """
        until = order.checkout.ends_at + HOLD_DURATION - SESSION_DURATION
        is_extended = await self.orders.extend_hold(order.id, until)
        if not is_extended and order.held_until < order.checkout.ends_at:
            await self.payments.cancel_order(order)
            raise purchase_ended_error()

    async def _get(self, order_id: str) -> Order:
        """Return an order, or raise `ConflictError` if it has been cancelled."""
        order = await self.orders.get(order_id)
        if order is None or order.status == "CANCELLED":
            raise purchase_ended_error()
        return order

    async def wait(self, order: Order, *, requested_at: float) -> Order:
        """Return an order once it has left the queue, or `WAIT_SECONDS` after the request arrived.

        Args:
            order: the order that `open` returned.
            requested_at: the value of `time.monotonic` when the request arrived.

        Raises:
            ConflictError: the order was cancelled while it waited.
        """
        while order.awaits_session and time.monotonic() < requested_at + WAIT_SECONDS:
            await asyncio.sleep(POLL_SECONDS)
            order = await self._get(order.id)
        return order

    async def find_place(self, order: Order) -> QueuePlace | None:
        """Return an order's place in the queue, or None if it does not wait for a session."""
        if not order.awaits_session:
            return None
        ahead = await self.queue.count_before(order.created_at)
        return QueuePlace(ahead + 1, self.queue_links.url(order))

    async def get_by_token(self, token: str) -> Order:
        """Return the order that the token of a queue link identifies.

        Raises:
            NotFoundError: the token is invalid.
            ConflictError: the order has been cancelled.
        """
        order_id = self.queue_links.order_id(token)
        if order_id is None:
            raise NotFoundError("no such checkout")
        return await self._get(order_id)

    async def run(self) -> None:
        """Serve the queue in the background until cancelled."""
        await self.queue.poller.run(self._process_next_or_pause, workers=QUEUE_WORKERS)

    async def _process_next_or_pause(self) -> bool:
        try:
            return await self.process_next()
        except ProviderBusyError:
            await asyncio.sleep(random.uniform(*PAUSE_SECONDS))  # noqa: S311 - only jitter
            return True

    async def process_next(self) -> bool:
        """Create the Checkout Session of the oldest waiting order. Return False if none is due.

        Raises:
            ProviderBusyError: the rate limit is reached. The order keeps its place.
        """
        request = await self.queue.claim()
        if request is None:
            return False
        order = await self.orders.get(request.id)
        try:
            if order is not None and order.awaits_session:
                await self._create(order, request.email)
        except ProviderBusyError:
            await self.queue.unclaim(request.id)
            raise
        except UnavailableError as error:
            log.warning("payment provider unavailable", order=request.id, error=str(error))
            return True
        except ConflictError as error:
            log.warning("queued order cancelled", order=request.id, error=str(error))
        await self.queue.remove(request.id)
        return True


def _with_session_id(order: Order) -> Order:
    return replace(order, checkout=replace(order.checkout, id=order.payment.session_id))
