"""HTTP routes and schemas of the `core` package."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import (
    Parameters,
    described,
    idempotency_key,
    integer_parameter,
)
from services.kit.http.client_address import TrustedProxies
from services.kit.http.cursors import Cursors
from services.kit.http.download_links import DownloadLinks
from services.ticketing.core.application.bulk_guard import BulkGuard
from services.ticketing.core.application.orders import OrderUseCases
from services.ticketing.core.application.upgrade import Upgrade
from services.ticketing.core.domain.fees import PaymentSettings
from services.ticketing.core.http.money_schemas import EXAMPLE_ID, EXAMPLE_TICKET
from services.ticketing.core.http.orders import OrderController
from services.ticketing.core.http.parameters import MAX_LIMIT
from services.ticketing.core.http.schemas import EXAMPLE_TYPE
from services.ticketing.core.http.upgrade import finalize_for_edit

ROUTES = (OrderController, finalize_for_edit)
PARAMETERS: Parameters = {
    "event_id": described("Event ID.", EXAMPLE_ID, format="id"),
    "type_id": described("Ticket type ID.", EXAMPLE_TYPE, format="id"),
    "order_id": described("Order ID.", f"order_{EXAMPLE_ID}", format="id"),
    "ticket_id": described("Ticket ID.", EXAMPLE_TICKET, format="id"),
    "user_id": described("User ID.", EXAMPLE_ID, format="id"),
    "organization_id": described("The organization's user ID.", EXAMPLE_ID, format="id"),
    "eventId": described("Only records of this event.", EXAMPLE_ID, maxLength=255),
    "organizerId": described("Only records of this organization.", EXAMPLE_ID, maxLength=255),
    "query": described(
        "An order number, a ticket's code or ID, or words of an attendee's or buyer's name. "
        "Ignores case and accents.",
        "ada",
        maxLength=200,
        default="",
    ),
    "limit": described(f"Page size. The default and the maximum are {MAX_LIMIT}.", 20)
    | integer_parameter(1),
    "offset": described("Number of items to skip.", 0) | integer_parameter(0),
    "Idempotency-Key": idempotency_key("purchase, refund, check-in, guest or message"),
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    orders: OrderUseCases
    bulk_guard: BulkGuard
    cursors: Cursors
    download_links: DownloadLinks
    trusted_proxies: TrustedProxies
    payment_settings: PaymentSettings
    upgrade: Upgrade
