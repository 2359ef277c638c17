"""HTTP routes and schemas of the `reports` package."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters, described
from services.kit.http.report_parameters import REPORT_PARAMETERS
from services.ticketing.reports.application.orders import OrderLists
from services.ticketing.reports.application.sales import SalesUseCases
from services.ticketing.reports.application.sales_overview import SalesOverviewUseCases
from services.ticketing.reports.http.orders import (
    ORDER_STATUSES,
    OrderListController,
    has_check_ins,
    has_orders,
)
from services.ticketing.reports.http.sales import SalesController
from services.ticketing.reports.http.sales_overview import SalesOverviewController

ROUTES = (SalesController, SalesOverviewController, OrderListController, has_check_ins, has_orders)
PARAMETERS: Parameters = {
    **REPORT_PARAMETERS,
    "name": described(
        "An order number, or words of the attendee's or buyer's name. Ignores case and accents.",
        "ada",
        maxLength=200,
        default="",
    ),
    "orderStatus": described(
        "Only orders with this status.", "PENDING", enum=[*ORDER_STATUSES, ""]
    ),
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    order_lists: OrderLists
    sales: SalesUseCases
    sales_overview: SalesOverviewUseCases
