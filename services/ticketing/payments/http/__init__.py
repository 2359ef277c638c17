"""HTTP routes and schemas of the `payments` package."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters
from services.ticketing.payments.application.lost_order_notices import LostOrderNotices
from services.ticketing.payments.application.payments import PaymentUseCases
from services.ticketing.payments.application.sessions import PaymentSessions
from services.ticketing.payments.application.webhooks import WebhookUseCases
from services.ticketing.payments.http.routes import (
    OrderCancellationController,
    lost_order_buyer,
    payment_webhook,
)
from services.ticketing.payments.http.urls import SameSiteReturnUrls

ROUTES = (payment_webhook, lost_order_buyer, OrderCancellationController)
PARAMETERS: Parameters = {}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    payments: PaymentUseCases
    payment_sessions: PaymentSessions
    webhooks: WebhookUseCases
    return_urls: SameSiteReturnUrls
    lost_order_notices: LostOrderNotices
