"""Wires sales reports, attendee lists and order lists."""

from dataclasses import dataclass

from services.ticketing.core.storage.answers import MongoAnswers
from services.ticketing.core.wiring import Core, Feature
from services.ticketing.reports.application.orders import OrderLists
from services.ticketing.reports.application.ports import DoorRevenue
from services.ticketing.reports.application.sales import SalesUseCases
from services.ticketing.reports.application.sales_overview import SalesOverviewUseCases
from services.ticketing.reports.http import Dependencies
from services.ticketing.reports.storage.sales import MongoSales
from services.ticketing.reports.storage.sales_overview import MongoSalesOverview
from services.ticketing.reports.storage.summaries import INDEXES, MongoSummaries


@dataclass(frozen=True, kw_only=True)
class Reports:
    """The reports feature, and the summaries that other features use."""

    feature: Feature
    summaries: MongoSummaries


def build(core: Core, *, door_revenue: DoorRevenue) -> Reports:
    """Build the read-only use cases on sales and orders."""
    summaries = MongoSummaries(core.database, core.changed_events)
    sales_queries = MongoSales(core.database, summaries)
    dependencies = Dependencies(
        order_lists=OrderLists(
            order_search=sales_queries,
            events=core.events,
            users=core.users,
            read_audit=core.read_audit,
        ),
        sales=SalesUseCases(
            events=core.events,
            ticket_types=core.ticket_types,
            orders=core.orders,
            sales_queries=sales_queries,
            stored_answers=MongoAnswers(core.database),
            door_revenue=door_revenue,
            door_access=core.door_access,
            read_audit=core.read_audit,
        ),
        sales_overview=SalesOverviewUseCases(
            queries=MongoSalesOverview(core.database, summaries), door_revenue=door_revenue
        ),
    )
    jobs = {"order summaries": summaries.run, "erasure check": summaries.run_erasure_check}
    return Reports(
        feature=Feature(dependencies=dependencies, indexes=[INDEXES], jobs=jobs),
        summaries=summaries,
    )
