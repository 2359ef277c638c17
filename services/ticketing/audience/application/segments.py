"""Evaluates segments for the organizer's screens and for other services."""

from dataclasses import dataclass

from services.contracts.audience import Segment
from services.kit.runtime.clock import Clock, utc_now
from services.ticketing.audience.domain import segments
from services.ticketing.audience.storage.contacts import MongoContacts
from services.ticketing.audience.storage.visitors import MongoVisitors


@dataclass(frozen=True, kw_only=True)
class Segments:
    """Reads segments. The caller checks the permission."""

    contacts: MongoContacts
    visitors: MongoVisitors
    clock: Clock = utc_now

    async def count(self, organization_id: str, segment: Segment) -> int:
        """Count the subscribers in a segment."""
        if segment == Segment():
            return await self.contacts.count_subscribers(organization_id)
        return len(await self.contact_ids(organization_id, segment))

    async def contact_ids(
        self, organization_id: str, segment: Segment, after: str = ""
    ) -> list[str]:
        """Return the IDs above `after` of the subscribers in a segment, in ascending order."""
        events = await self.visitors.own_events(organization_id)
        conditions = segments.conditions(segment, events, self.clock())
        return await self.visitors.subscriber_ids(organization_id, conditions, after)

    async def cities(self, organization_id: str) -> list[str]:
        """Return the cities in which an organization has created events."""
        return segments.cities((await self.visitors.own_events(organization_id)).values())
