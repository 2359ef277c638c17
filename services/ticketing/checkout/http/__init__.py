"""HTTP routes and schemas of the `checkout` package."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters, described
from services.ticketing.checkout.application.checkout import CheckoutUseCases
from services.ticketing.checkout.application.quotes import QuoteUseCases
from services.ticketing.checkout.http.purchases import CheckoutController, create_cart
from services.ticketing.checkout.http.quotes import QuoteController, check_promo_code
from services.ticketing.core.http.money_schemas import EXAMPLE_ID
from services.ticketing.core.http.parameters import MAX_LIST_LENGTH
from services.ticketing.core.http.schemas import EXAMPLE_TYPE

ROUTES = (create_cart, CheckoutController, QuoteController, check_promo_code)
PARAMETERS: Parameters = {
    "tickets": described(
        "Comma-separated pairs of a ticket type ID, a colon and a quantity.",
        f"{EXAMPLE_TYPE}:2",
        maxLength=MAX_LIST_LENGTH,
    ),
    "Prefer": described(
        "With `respond-async`, a queued checkout is returned without waiting for its payment page.",
        "respond-async",
        format="opaque",
    ),
    "replacesOrderId": described(
        "ID of an unpaid order that the buyer will cancel first. Its tickets do not count towards "
        "the quantities of the price phases.",
        f"order_{EXAMPLE_ID}",
        maxLength=255,
    ),
    "session_id": described("Checkout Session ID.", "cs_x", format="opaque"),
    "redirect_to": described(
        "URL to redirect the buyer to. A URL on another site is replaced by the home page.",
        "http://localhost:8080/x",
        maxLength=2_048,
        default="",
    ),
    "token": described(
        "Signed token that identifies the order to cancel.", "x", maxLength=2_000, default=""
    ),
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    checkouts: CheckoutUseCases
    quotes: QuoteUseCases
