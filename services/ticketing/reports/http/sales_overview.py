"""Routes for the sales figures across the events of one organizer."""

from typing import Annotated

from litestar import Controller, get
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.report_parameters import (
    EventIds,
    FirstDay,
    LastDay,
    parse_days,
    parse_event_ids,
)
from services.kit.http.schemas import Date, View, about
from services.kit.http.teams import team_permission
from services.ticketing.core.http.money_schemas import MoneyView, money
from services.ticketing.reports.application.sales_overview import SalesOverviewUseCases
from services.ticketing.reports.domain.results import DailySales, EventSales
from services.ticketing.reports.http.source_schemas import (
    DoorRevenueViews,
    SourceSalesViews,
    door_revenue_views,
    source_view,
)

UseCases = NamedDependency[SalesOverviewUseCases]


class DailySalesView(View, frozen=True, kw_only=True):
    """The sales in one currency on one UTC day. A refund reduces the day of its order."""

    date: Annotated[Date, about("The day of the orders, in UTC.")]
    orders: Annotated[int, about("Number of paid orders.")]
    sold: Annotated[int, about("Number of tickets sold and not refunded.")]
    revenue: Annotated[MoneyView, about("Revenue after refunds.")]


class DailySalesList(View, frozen=True, kw_only=True):
    """One item for each day and currency that had sales, oldest first."""

    items: Annotated[list[DailySalesView], about("One item for each day and currency.")]
    sources: SourceSalesViews
    door_revenue: DoorRevenueViews


class EventSalesView(View, frozen=True, kw_only=True):
    """The sales of one event after refunds."""

    event_id: Annotated[str, about("ID of the event.")]
    capacity: Annotated[int, about("Number of tickets of all types, within the event's capacity.")]
    orders: Annotated[int, about("Number of paid orders.")]
    sold: Annotated[int, about("Number of tickets sold and not refunded.")]
    admitted: Annotated[int, about("Number of tickets checked in.")]
    revenue: Annotated[MoneyView, about("Revenue after refunds.")]


class EventSalesList(View, frozen=True, kw_only=True):
    """The requested events that the organization created and that have ticket types."""

    items: Annotated[list[EventSalesView], about("One item for each event.")]


class SalesOverviewController(Controller):
    """The sales of the events that an organization created."""

    path = "/organizations/{organization_id:str}/sales"
    tags = ("sales",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead()
    @get(
        "/days",
        responses=documented(400, 401, 403, 503),
        summary="List sales by day",
        opt=team_permission(Permission.READ_SALES),
        operation_id="listSalesByDay",
    )
    async def by_day(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        sales_overview: UseCases,
        first: FirstDay,
        last: LastDay,
    ) -> DailySalesList:
        """Return the daily sales of the events that the caller created, and their sources."""
        days = parse_days(first, last)
        sales, sources, door_revenue = await sales_overview.by_day(
            caller, organization_id, days[0], days[-1]
        )
        return DailySalesList(
            items=list(map(_daily_view, sales)),
            sources=list(map(source_view, sources)),
            door_revenue=door_revenue_views(door_revenue),
        )

    @ExpensiveRead()
    @get(
        "/events",
        responses=documented(400, 401, 403, 503),
        summary="List sales by event",
        opt=team_permission(Permission.READ_SALES),
        operation_id="listSalesByEvent",
    )
    async def by_event(
        self,
        organization_id: FromPath[str],
        caller: Caller,
        sales_overview: UseCases,
        event_ids: EventIds,
    ) -> EventSalesList:
        """Return the total sales of several events that the caller created."""
        sales = await sales_overview.by_event(caller, organization_id, parse_event_ids(event_ids))
        return EventSalesList(items=list(map(_event_view, sales)))


def _daily_view(sales: DailySales) -> DailySalesView:
    return DailySalesView(
        date=sales.date,
        orders=sales.orders,
        sold=sales.sold,
        revenue=money(sales.revenue, sales.currency),
    )


def _event_view(sales: EventSales) -> EventSalesView:
    return EventSalesView(
        event_id=sales.event_id,
        capacity=sales.capacity,
        orders=sales.orders,
        sold=sales.sold,
        admitted=sales.admitted,
        revenue=money(sales.revenue, sales.currency),
    )
