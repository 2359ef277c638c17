"""Sales figures across the events of one organizer."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import date

from services.kit.identity.verifier import Identity
from services.ticketing.reports.domain.results import DailySales, EventSales, SourceSales
from services.ticketing.reports.storage.sales_overview import MongoSalesOverview


@dataclass(frozen=True, kw_only=True)
class SalesOverviewUseCases:
    """Reports sales to the creator of the events. Collaborators have no access to sales."""

    queries: MongoSalesOverview

    async def by_day(
        self, caller: Identity, organization_id: str, first: date, last: date
    ) -> tuple[Sequence[DailySales], Sequence[SourceSales]]:
        """Return an organization's sales per day and currency, oldest first, and per source.

        Raises:
            ForbiddenError: the caller is not the organization.
        """
        caller.check_self(organization_id)
        return await self.queries.by_day(organization_id, first, last)

    async def by_event(
        self, caller: Identity, organization_id: str, event_ids: Sequence[str]
    ) -> Sequence[EventSales]:
        """Return the sales of events, omitting events of others and events without ticket types.

        Raises:
            ForbiddenError: the caller is not the organization.
        """
        caller.check_self(organization_id)
        return await self.queries.by_event(organization_id, event_ids)
