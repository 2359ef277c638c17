"""The routes of webhooks."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters, described
from services.ticketing.core.http.money_schemas import EXAMPLE_ID
from services.ticketing.webhooks.application.feed import FeedReader
from services.ticketing.webhooks.application.management import EndpointManagement
from services.ticketing.webhooks.http.routes import (
    DELIVERY_STATUSES,
    WebhookController,
    list_webhook_events,
)

ROUTES = (WebhookController, list_webhook_events)
PARAMETERS: Parameters = {
    "webhook_id": described("ID of a webhook endpoint.", f"webhook_{EXAMPLE_ID}", format="id"),
    "delivery_id": described("ID of a webhook delivery.", f"delivery_{EXAMPLE_ID}", format="id"),
    "deliveryStatus": described(
        "Return only the deliveries with this status.", "failed", enum=[*DELIVERY_STATUSES, ""]
    ),
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    webhook_endpoints: EndpointManagement
    webhook_feed: FeedReader
