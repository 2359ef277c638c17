"""Divides sales by their source (ADR 129)."""

from collections import Counter, defaultdict
from collections.abc import Mapping

from services.ticketing.core.domain.sources import UNKNOWN
from services.ticketing.reports.domain.results import CampaignSales, SourceSales
from services.ticketing.reports.domain.totals import SEPARATOR, Kind, Totals

# Buyers can invent campaign IDs, so their number is not limited by the organizer's campaigns.
MAX_CAMPAIGNS = 100
# The kinds of totals that `sales_by_source` needs from one snapshot.
KINDS = (Kind.UTC_DAY, Kind.SOURCE)


def sales_by_source(totals: Totals) -> list[SourceSales]:
    """Return the sales per source and currency, most tickets first.

    The source `unknown` is the rest of the daily totals. The result therefore adds up to them even
    if an order's summary was written without its source.
    """
    by_source: defaultdict[tuple[str, str], Counter[str]] = defaultdict(Counter)
    by_campaign: defaultdict[tuple[str, str], defaultdict[str, Counter[str]]] = defaultdict(
        lambda: defaultdict(Counter)
    )
    for (kind, key), figures in totals.items():
        if kind == Kind.UTC_DAY:
            _, currency = key.split(SEPARATOR)
            by_source[UNKNOWN, currency].update(figures)
        elif kind == Kind.SOURCE:
            _, currency, source, campaign_id = key.split(SEPARATOR)
            by_source[source, currency].update(figures)
            by_source[UNKNOWN, currency].subtract(figures)
            if campaign_id:
                by_campaign[source, currency][campaign_id].update(figures)
    sales = [
        SourceSales(
            source=source,
            currency=currency,
            orders=figures["orders"],
            sold=figures["sold"],
            revenue=figures["revenue"],
            campaigns=_best_campaigns(by_campaign[source, currency]),
        )
        for (source, currency), figures in by_source.items()
        if any(figures.values())
    ]
    return sorted(sales, key=lambda item: (-item.sold, -item.revenue, item.source, item.currency))


def _best_campaigns(by_campaign: Mapping[str, Counter[str]]) -> list[CampaignSales]:
    sales = [
        CampaignSales(
            campaign_id=campaign_id,
            orders=figures["orders"],
            sold=figures["sold"],
            revenue=figures["revenue"],
        )
        for campaign_id, figures in by_campaign.items()
    ]
    sales.sort(key=lambda item: (-item.sold, -item.revenue, item.campaign_id))
    return sales[:MAX_CAMPAIGNS]
