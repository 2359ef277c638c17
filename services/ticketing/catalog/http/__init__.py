"""HTTP routes and schemas of the `catalog` package."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters, described
from services.ticketing.catalog.application.events import EventUseCases
from services.ticketing.catalog.application.sale_settings import SaleSettings
from services.ticketing.catalog.application.ticket_types import TicketTypeUseCases
from services.ticketing.catalog.http.refund_policies import RefundPolicyController
from services.ticketing.catalog.http.sale_settings import SaleSettingsController
from services.ticketing.catalog.http.ticket_types import (
    EventController,
    TicketTypeController,
    register_event,
)

PRICE = "In major units of `currency`. Other currencies are converted at ECB reference rates."
ROUTES = (
    TicketTypeController,
    EventController,
    SaleSettingsController,
    RefundPolicyController,
    register_event,
)
PARAMETERS: Parameters = {
    "immediate": described(
        "Without a step-up token, fail with `step-up-required` instead of delaying the refunds.",
        example=False,
        type="boolean",
    ),
    "minPrice": described(f"Minimum ticket price. {PRICE}", "0", format="number from 0 on"),
    "maxPrice": described(f"Maximum ticket price. {PRICE}", "20", format="number from 0 on"),
    "currency": described("ISO 4217 currency code. The default is USD.", "USD", format="currency"),
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    events: EventUseCases
    types: TicketTypeUseCases
    sale_settings: SaleSettings
