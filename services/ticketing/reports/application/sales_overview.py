"""Sales figures across the events of one organizer."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import date

from services.kit.identity.verifier import Identity
from services.ticketing.reports.application.ports import DoorRevenue
from services.ticketing.reports.domain.results import DailySales, EventSales, SourceSales
from services.ticketing.reports.storage.sales_overview import MongoSalesOverview


@dataclass(frozen=True, kw_only=True)
class SalesOverviewUseCases:
    """Reports sales to the creator of the events. Collaborators have no access to sales."""

    queries: MongoSalesOverview
    door_revenue: DoorRevenue

    async def by_day(
        self, caller: Identity, organization_id: str, first: date, last: date
    ) -> tuple[Sequence[DailySales], Sequence[SourceSales], Mapping[str, int]]:
        """Return an organization's sales per day and currency, oldest first, and per source.

        The third result is the box office's revenue by currency, which the others exclude.

        Raises:
            ForbiddenError: the caller is not the organization.
        """
        caller.check_self(organization_id)
        days, sources = await self.queries.by_day(organization_id, first, last)
        return days, sources, await self.door_revenue.of_period(organization_id, first, last)

    async def by_event(
        self, caller: Identity, organization_id: str, event_ids: Sequence[str]
    ) -> Sequence[EventSales]:
        """Return the sales of events, omitting events of others and events without ticket types.

        Raises:
            ForbiddenError: the caller is not the organization.
        """
        caller.check_self(organization_id)
        return await self.queries.by_event(organization_id, event_ids)
