"""Wires payments."""

from dataclasses import dataclass

from services.kit.runtime.settings import SettingsError
from services.kit.storage.mongo import Mongo
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.payments.application.lost_order_notices import LostOrderNotices
from services.ticketing.payments.application.lost_orders import LostOrderUseCases
from services.ticketing.payments.application.missed_webhooks import MissedWebhooks
from services.ticketing.payments.application.payments import PaymentUseCases
from services.ticketing.payments.application.personal_data import SessionQueueData
from services.ticketing.payments.application.ports import PaymentProvider, RefundGate
from services.ticketing.payments.application.sessions import PaymentSessions
from services.ticketing.payments.application.webhooks import WebhookUseCases
from services.ticketing.payments.gateways.stripe import StripePayments
from services.ticketing.payments.http import Dependencies
from services.ticketing.payments.http.urls import (
    SameSiteReturnUrls,
    SignedCancelLinks,
    SignedQueueLinks,
)
from services.ticketing.payments.storage import lost_orders, session_queue, webhook_events
from services.ticketing.payments.storage.lost_orders import MongoLostOrders
from services.ticketing.payments.storage.session_queue import MongoSessionQueue
from services.ticketing.payments.storage.webhook_events import MongoWebhookEvents
from services.ticketing.settings import LIVE_KEYS, TicketingSettings


@dataclass(frozen=True, kw_only=True)
class Payments:
    """The payments feature, and the objects that other features use."""

    feature: Feature
    use_cases: PaymentUseCases
    sessions: PaymentSessions
    webhooks: WebhookUseCases
    lost_orders: MongoLostOrders
    lost_order_use_cases: LostOrderUseCases
    cancel_links: SignedCancelLinks
    return_urls: SameSiteReturnUrls


def build(
    core: Core,
    *,
    order_writer: OrderWriter,
    provider: PaymentProvider | None,
    refund_gate: RefundGate | None,
) -> Payments:
    """Build the use cases that collect payments. Without a provider, orders are not paid."""
    lost_order_repository = MongoLostOrders(core.database)
    cancel_links = SignedCancelLinks(core.settings.public_url("ticketing"), core.link_tokens)
    return_urls = SameSiteReturnUrls(core.settings.app_url)
    payments = PaymentUseCases(
        events=core.events,
        ticket_types=core.ticket_types,
        orders=core.orders,
        order_writer=order_writer,
        provider=provider,
        refund_gate=refund_gate,
        cancel_links=cancel_links,
        restrictions=core.restrictions,
        outbox=core.outbox,
        transaction=core.sales_commit,
        clock=core.clock,
    )
    lost_order_notices = LostOrderNotices(
        lost_orders=lost_order_repository,
        events=core.events,
        provider=provider,
        outbox=core.outbox,
        transaction=core.transaction,
    )
    lost_order_use_cases = LostOrderUseCases(
        notices=lost_order_notices,
        lost_orders=lost_order_repository,
        provider=provider,
        transaction=core.transaction,
        clock=core.clock,
    )
    webhooks = WebhookUseCases(
        webhook_events=MongoWebhookEvents(core.database, clock=core.clock),
        orders=core.orders,
        payments=payments,
        lost_orders=lost_order_repository,
        lost_order_use_cases=lost_order_use_cases,
        link_origins=cancel_links,
        provider=provider,
        transaction=core.sales_commit,
    )
    queue = MongoSessionQueue(core.database, clock=core.clock)
    sessions = PaymentSessions(
        orders=core.orders,
        queue=queue,
        payments=payments,
        provider=provider,
        cancel_links=cancel_links,
        queue_links=SignedQueueLinks(core.settings.app_url, core.link_tokens),
        clock=core.clock,
    )
    provider_jobs = {}
    if provider is not None:
        missed = MissedWebhooks(
            webhooks=webhooks, orders=core.orders, provider=provider, clock=core.clock
        )
        provider_jobs["missed webhooks"] = missed.run
    return Payments(
        feature=Feature(
            dependencies=Dependencies(
                payments=payments,
                payment_sessions=sessions,
                webhooks=webhooks,
                return_urls=return_urls,
                lost_order_notices=lost_order_notices,
            ),
            indexes=[webhook_events.INDEXES, lost_orders.INDEXES, session_queue.INDEXES],
            prepare=[lost_order_repository.prepare],
            jobs={
                "payments": webhooks.run,
                "session queue": sessions.run,
                **payments.jobs,
                **provider_jobs,
                "lost orders": lost_order_use_cases.run,
            },
            checks={"payments": provider.ping} if provider else {},
            close=[provider.close] if provider else [],
            personal_data=[SessionQueueData(queue=queue)],
        ),
        use_cases=payments,
        sessions=sessions,
        webhooks=webhooks,
        lost_orders=lost_order_repository,
        lost_order_use_cases=lost_order_use_cases,
        cancel_links=cancel_links,
        return_urls=return_urls,
    )


def build_provider(
    settings: TicketingSettings, database: Mongo | None = None
) -> StripePayments | None:
    """Return the payment provider client, or None if payments are disabled.

    Given the database, the client's other calls yield to buyers who wait for a Checkout Session.

    Raises:
        SettingsError: a key is missing, or the simulator has no URL or is given a live Stripe key.
    """
    if settings.payments_provider == "none":
        return None
    key = settings.payments_secret_key
    if not key or not settings.payments_webhook_secret:
        raise SettingsError("PAYMENTS_SECRET_KEY, PAYMENTS_WEBHOOK_SECRET: expected both")
    if settings.is_simulated and (key.startswith(LIVE_KEYS) or not settings.payments_url):
        message = "the payment simulator requires a URL and a test key"
        raise SettingsError(f"PAYMENTS_URL, PAYMENTS_SECRET_KEY: {message}")
    url = settings.payments_url if settings.is_simulated else ""
    are_buyers_waiting = None if database is None else MongoSessionQueue(database).is_active
    return StripePayments(
        key, settings.payments_webhook_secret, url, are_buyers_waiting=are_buyers_waiting
    )
