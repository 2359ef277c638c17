"""Export and erasure of webhook endpoints."""

from collections.abc import AsyncIterator
from dataclasses import dataclass

from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.erasure import Erased
from services.kit.runtime.clock import instant_text
from services.ticketing.webhooks.storage.deliveries import MongoDeliveries
from services.ticketing.webhooks.storage.endpoints import MongoEndpoints
from services.ticketing.webhooks.storage.feeds import MongoFeeds


@dataclass(frozen=True, kw_only=True)
class WebhookData:
    """Exports and erases an organization's webhooks. Messages contain no data about buyers."""

    endpoints: MongoEndpoints
    feeds: MongoFeeds
    deliveries: MongoDeliveries

    async def erase(self, user_id: str) -> Erased:
        """Delete an organization's endpoints, feed and log, or anonymize an editor."""
        return Erased(
            {
                "webhook endpoints": await self.endpoints.remove_user(user_id),
                "webhook events": await self.feeds.delete_by_organization(user_id),
                "webhook deliveries": await self.deliveries.delete_by_organization(user_id),
            }
        )

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield an organization's endpoints, without their secrets."""
        yield Section(name="webhook endpoints", about="The URLs that are notified of your orders.")
        for endpoint in await self.endpoints.list_by_organization(user_id):
            created_at = instant_text(endpoint.created_at)
            yield Item({"url": endpoint.url, "types": endpoint.types, "createdAt": created_at})
