"""HTTP routes and schemas of the `promo_codes` package."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters, described
from services.ticketing.core.http.money_schemas import EXAMPLE_ID
from services.ticketing.promo_codes.application.management import PromoCodeManagement
from services.ticketing.promo_codes.domain import MAX_INPUT
from services.ticketing.promo_codes.http.routes import PromoCodeController
from services.ticketing.promo_codes.http.standing import StandingCodeController

ROUTES = (PromoCodeController, StandingCodeController)
PARAMETERS: Parameters = {
    "code_id": described("Promo code ID.", f"code_{EXAMPLE_ID}", format="id"),
    "code": described("Promo code. Case is ignored.", "FRIENDS20", maxLength=MAX_INPUT),
    "prefix": described(
        "Only codes that start with this text.", "PRESS-", maxLength=MAX_INPUT, default=""
    ),
    "seriesId": described(
        "ID of a series. Without it, the request is about all events of the organization.",
        f"series_{EXAMPLE_ID}",
        maxLength=255,
    ),
    "batchId": described("Only the codes of this batch.", f"batch_{EXAMPLE_ID}", maxLength=255),
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    promo_codes: PromoCodeManagement
