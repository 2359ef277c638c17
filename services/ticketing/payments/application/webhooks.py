"""Receives the payment provider's webhook events and applies them to orders in the background."""

import asyncio
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial

from services.contracts.errors import InvalidError
from services.kit.runtime import logs
from services.kit.runtime.metrics import Counter
from services.ticketing.core.application.ports import EventTransaction, Orders
from services.ticketing.core.domain.orders import Order, WebhookEvent
from services.ticketing.payments.application.lost_orders import LostOrderUseCases
from services.ticketing.payments.application.payments import PaymentUseCases
from services.ticketing.payments.application.ports import (
    LinkOrigins,
    PaymentProvider,
    WebhookEvents,
)
from services.ticketing.payments.domain import LostOrder, find_mismatch
from services.ticketing.payments.gateways.failed_refunds import report_failed_refund
from services.ticketing.payments.storage.lost_orders import MongoLostOrders

# Webhook events that are processed concurrently share one database transaction per event.
WORKERS = 32
MAX_QUEUED = 1_000
BACKLOG_PAUSE_SECONDS = 0.1
UNMATCHED_PAYMENTS = Counter(
    "eventonight_unmatched_payments_total",
    "Payments that name an unknown order, or that do not match the order that they name.",
)
WEBHOOKS = Counter(
    "eventonight_payment_webhooks_total",
    "Payment events by outcome: received (with a valid signature), processed, or recovered "
    "(fetched from the provider, because the webhook had no effect).",
    ["outcome"],
)
RECEIVED = WEBHOOKS.labels("received")
PROCESSED = WEBHOOKS.labels("processed")
RECOVERED = WEBHOOKS.labels("recovered")

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class WebhookUseCases:
    """Stores each webhook event before acknowledging it, and retries it until it is applied."""

    webhook_events: WebhookEvents
    orders: Orders
    payments: PaymentUseCases
    lost_orders: MongoLostOrders
    lost_order_use_cases: LostOrderUseCases
    link_origins: LinkOrigins
    provider: PaymentProvider | None
    transaction: EventTransaction
    _queue: asyncio.Queue[WebhookEvent] = field(default_factory=lambda: asyncio.Queue(MAX_QUEUED))

    async def receive(self, body: bytes, signature: str) -> bool:
        """Verify, store and queue a webhook event. Return False if it is ignored.

        Raises:
            InvalidError: the signature is invalid or too old, or no provider is configured.
        """
        if self.provider is None:
            raise InvalidError("no payment provider is configured")
        webhook_event = self.provider.parse_webhook(body, signature)
        RECEIVED.inc()
        if webhook_event is None:
            return False
        if await self.webhook_events.add(webhook_event):
            # If the queue is full, polling picks the webhook event up from the database later.
            with suppress(asyncio.QueueFull):
                self._queue.put_nowait(webhook_event)
        return True

    async def run(self) -> None:
        """Process queued webhook events and poll for unprocessed ones, until cancelled."""
        async with asyncio.TaskGroup() as group:
            for _ in range(WORKERS):
                group.create_task(self._run_worker())
            await self.webhook_events.poller.run(self._queue_next_due)

    async def _queue_next_due(self) -> bool:
        # During a backlog, most overdue events are already in the queue of some replica.
        if self._queue.qsize() >= WORKERS:
            await asyncio.sleep(BACKLOG_PAUSE_SECONDS)
            return True
        webhook_event = await self.webhook_events.claim()
        if webhook_event is not None:
            await self._queue.put(webhook_event)
        return webhook_event is not None

    async def _run_worker(self) -> None:
        while True:
            webhook_event = await self._queue.get()
            try:
                await self.process(webhook_event)
            except Exception:
                log.exception("webhook processing failed, will retry", webhook=webhook_event.id)

    async def process(self, webhook_event: WebhookEvent) -> None:
        """Apply a webhook event to its order. An event for an unknown payment is retried later."""
        payment = webhook_event.payment
        order = await self._find_order(webhook_event)
        mismatch = self._mismatch(order, webhook_event)
        if mismatch == "early":
            log.info("webhook for an unknown payment", webhook=webhook_event.id, payment=payment.id)
        elif order is None or mismatch:
            # Do not refund: the payment may belong to another installation on this Stripe account.
            await self.webhook_events.mark_processed(webhook_event.id)
            _report_unmatched(webhook_event, mismatch)
        elif isinstance(order, LostOrder):
            lost_order = await self.lost_order_use_cases.settle(order.id, payment)
            await self.webhook_events.mark_processed(webhook_event.id)
            if lost_order is not None and lost_order.state == "listed":
                _report_unmatched(webhook_event, "lost order")
        else:
            await self.transaction(order.event_id, partial(self._apply, webhook_event, order.id))
        PROCESSED.inc()

    async def recover(self, webhook_event: WebhookEvent) -> None:
        """Apply an event that was fetched from the provider, unless its order already reflects it.

        The order decides, because a broken release can mark an event as processed without applying
        it.
        """
        order = await self._find_order(webhook_event)
        if not isinstance(order, Order) or self._mismatch(order, webhook_event):
            return
        payment = order.payment.merged(webhook_event.payment)
        if payment != order.payment:
            await self.webhook_events.add(webhook_event)
            await self.transaction(order.event_id, partial(self._apply, webhook_event, order.id))
            RECOVERED.inc()
            log.warning("missed webhook recovered", webhook=webhook_event.id, order=order.id)
            if payment.failed_refunds != order.payment.failed_refunds:
                report_failed_refund(order.id, None)

    def _mismatch(self, order: Order | LostOrder | None, webhook_event: WebhookEvent) -> str:
        if order is None:
            return "order" if webhook_event.order_id else "early"
        session = webhook_event.session
        origin = session and self.link_origins.origin(session.cancel_url, order.id)
        return find_mismatch(order, webhook_event, has_own_link=origin == "own") or ""

    async def _find_order(self, webhook_event: WebhookEvent) -> Order | LostOrder | None:
        order_id = webhook_event.order_id
        if lost_order := await self.lost_orders.find(order_id, webhook_event.payment.id):
            return lost_order
        if order_id:
            return await self.orders.get(order_id)
        return await self.orders.find_by_payment(webhook_event.payment.id)

    async def _apply(self, webhook_event: WebhookEvent, order_id: str) -> None:
        await self.webhook_events.mark_processed(webhook_event.id)
        await self.payments.apply_payment(order_id, webhook_event.payment)


def _report_unmatched(webhook_event: WebhookEvent, mismatch: str) -> None:
    """Log a webhook event that confirms no order. If it reports a payment, this raises an alert."""
    fields = {"order": webhook_event.order_id, "payment": webhook_event.payment.id}
    if webhook_event.payment.received:
        UNMATCHED_PAYMENTS.inc()
        log.error("payment received for an unknown order", mismatch=mismatch, **fields)
    else:
        log.info("webhook matches no order", mismatch=mismatch, **fields)
