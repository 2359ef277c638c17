"""Response schemas for sales by source, and for the box office's revenue."""

from collections.abc import Mapping
from typing import Annotated

from services.kit.http.schemas import View, about
from services.ticketing.core.http.money_schemas import MoneyView, money
from services.ticketing.core.http.schemas import Source
from services.ticketing.reports.domain.by_source import MAX_CAMPAIGNS
from services.ticketing.reports.domain.results import SourceSales


class CampaignSalesView(View, frozen=True, kw_only=True):
    """The sales through the links of one campaign."""

    campaign_id: Annotated[str, about("The campaign that the links named. It may not exist.")]
    orders: Annotated[int, about("Number of paid orders.")]
    sold: Annotated[int, about("Number of tickets sold and not refunded.")]
    revenue: Annotated[MoneyView, about("Revenue after refunds.")]


class SourceSalesView(View, frozen=True, kw_only=True):
    """The sales from one source in one currency."""

    source: Source
    orders: Annotated[int, about("Number of paid orders.")]
    sold: Annotated[int, about("Number of tickets sold and not refunded.")]
    revenue: Annotated[MoneyView, about("Revenue after refunds.")]
    campaigns: Annotated[
        list[CampaignSalesView],
        about(f"The {MAX_CAMPAIGNS} campaigns with the most tickets. Empty for other sources."),
    ]


SourceSalesViews = Annotated[
    list[SourceSalesView], about("The same sales by source and currency, most tickets first.")
]
DoorRevenueViews = Annotated[
    list[MoneyView],
    about("Takings of the box office's counted shifts, by currency. No `revenue` includes them."),
]


def door_revenue_views(revenue: Mapping[str, int]) -> list[MoneyView]:
    """Convert amounts by currency to their response schema."""
    return [money(amount, currency) for currency, amount in sorted(revenue.items())]


def source_view(sales: SourceSales) -> SourceSalesView:
    """Convert the sales from one source to their response schema."""
    return SourceSalesView(
        source=sales.source,
        orders=sales.orders,
        sold=sales.sold,
        revenue=money(sales.revenue, sales.currency),
        campaigns=[
            CampaignSalesView(
                campaign_id=campaign.campaign_id,
                orders=campaign.orders,
                sold=campaign.sold,
                revenue=money(campaign.revenue, sales.currency),
            )
            for campaign in sales.campaigns
        ],
    )
