"""HTTP routes and schemas of the `promoters` package."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters, described
from services.ticketing.core.http.money_schemas import EXAMPLE_ID
from services.ticketing.promoters.application.management import PromoterUseCases
from services.ticketing.promoters.application.sales import PromoterReports
from services.ticketing.promoters.http.routes import PromoterController, promoter_sales
from services.ticketing.promoters.http.standing import StandingPromoterController

ROUTES = (PromoterController, StandingPromoterController, promoter_sales)
PARAMETERS: Parameters = {
    "promoter_id": described("Promoter ID.", f"promoter_{EXAMPLE_ID}", format="id")
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    promoters: PromoterUseCases
    promoter_reports: PromoterReports
