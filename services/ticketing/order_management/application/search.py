"""Searches and exports the orders of all events that an organizer created."""

from collections.abc import AsyncIterator, Collection, Mapping
from dataclasses import dataclass
from zoneinfo import ZoneInfo

from services.kit.audit import ReadAudit
from services.kit.identity.verifier import Identity
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.orders import as_seen_by
from services.ticketing.core.application.ports import Events
from services.ticketing.core.domain.events import Event, venue_zone
from services.ticketing.core.domain.orders import OrderDetails
from services.ticketing.order_management.domain.search import OrderCriteria, OrderResults, Position
from services.ticketing.order_management.storage.search import MongoOrganizerOrders

EXPORT_PAGE_SIZE = 250


@dataclass(frozen=True, kw_only=True)
class OrganizerOrderUseCases:
    """Reads orders on behalf of the creator of their events. Collaborators cannot read orders."""

    events: Events
    queries: MongoOrganizerOrders
    read_audit: ReadAudit

    async def list_events(self, caller: Identity, organizer_id: str) -> Mapping[str, Event]:
        """Return the events that the caller created or co-hosts by ID, latest first.

        Raises:
            ForbiddenError: the caller is not that organizer.
        """
        caller.check_self(organizer_id)
        events = await self.queries.events(organizer_id)
        return {key: event for key, event in events.items() if caller.covers_event(key)}

    async def search(
        self, caller: Identity, criteria: OrderCriteria, after: Position | None, limit: int
    ) -> OrderResults:
        """Return a page of the matching orders, newest first.

        Raises:
            ForbiddenError: the caller is not that organizer, or did not create that event.
            NotFoundError: no such event.
        """
        event_ids = await self._event_ids(caller, criteria)
        await self.read_audit.record_view(caller, *_audited("view-orders", criteria))
        if criteria.email and caller.is_suspended:
            return OrderResults([], None)
        # Partial matches would reveal the names that are hidden from a suspended organizer.
        items, position = await self.queries.search(
            event_ids, criteria, after, limit, needs_whole_name=caller.is_suspended
        )
        return OrderResults([as_seen_by(caller, details) for details in items], position)

    async def export(
        self, caller: Identity, criteria: OrderCriteria
    ) -> AsyncIterator[tuple[OrderDetails, ZoneInfo]]:
        """Return all matching orders, each with its event's time zone.

        Needs step-up. See `search` for errors.
        """
        event_ids = await self._event_ids(caller, criteria)
        caller.check_step_up()
        await self.read_audit.record_bulk_export(caller, *_audited("export-orders", criteria))
        return self._iter_orders(event_ids, criteria)

    async def _iter_orders(
        self, event_ids: Collection[str], criteria: OrderCriteria
    ) -> AsyncIterator[tuple[OrderDetails, ZoneInfo]]:
        events = await self.events.get_many(list(event_ids))
        after = None
        while True:
            items, after = await self.queries.search(event_ids, criteria, after, EXPORT_PAGE_SIZE)
            for details in items:
                yield details, venue_zone(events.get(details.order.event_id))
            if after is None:
                return

    async def _event_ids(self, caller: Identity, criteria: OrderCriteria) -> Collection[str]:
        caller.check_self(criteria.organizer_id)
        if criteria.event_id:
            event = await get_event(self.events, criteria.event_id, caller.user_id)
            event.check_seller(caller.user_id)
            caller.check_event(criteria.event_id)
            return [criteria.event_id]
        events = await self.list_events(caller, criteria.organizer_id)
        return [key for key, event in events.items() if event.creator_id == caller.user_id]


def _audited(verb: str, criteria: OrderCriteria) -> tuple[str, str]:
    """Return the action and the target of an audit entry."""
    if criteria.event_id:
        return f"event.{verb}", criteria.event_id
    return f"organization.{verb}", criteria.organizer_id
