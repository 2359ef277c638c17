"""Lists table zones with their availability. `catalog` stores them as ticket types."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from services.contracts import texts
from services.contracts.errors import NotFoundError
from services.kit.identity.verifier import Identity
from services.ticketing.catalog.application.ticket_types import Terms, TicketTypeUseCases
from services.ticketing.core.application.event_replica import get_own_event
from services.ticketing.core.application.ports import Events, Orders, TicketTypes
from services.ticketing.core.domain.table_bookings import bookings_of
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.core.domain.zones import Zone
from services.ticketing.tables.domain import available_party_sizes
from services.ticketing.tables.storage import MongoTables


class ZoneOffer(NamedTuple):
    """A zone, the party sizes that can book it, and the number of tables that are taken."""

    ticket_type: TicketType
    zone: Zone
    party_sizes: Sequence[int] = ()
    booked_tables: int = 0


@dataclass(frozen=True, kw_only=True)
class ZoneUseCases:
    """Manages zones. The methods raise the errors of `TicketTypeUseCases`."""

    events: Events
    ticket_types: TicketTypes
    ticket_type_use_cases: TicketTypeUseCases
    orders: Orders
    tables: MongoTables

    async def list_by_event(self, visitor: Identity | None, event_id: str) -> list[ZoneOffer]:
        """Return an event's zones, oldest first."""
        await self.ticket_type_use_cases.visible_event(visitor, event_id)
        types = await self.ticket_types.list_by_event(event_id)
        return [await self._offer(item, item.zone) for item in types if item.zone]

    async def list_by_venue(self, caller: Identity, event_id: str) -> list[ZoneOffer]:
        """Return the latest zone of each name that the caller's other events have at the venue."""
        event = await get_own_event(self.events, event_id, caller.user_id)
        types = await self.tables.list_venue_zones(event) if event.location_name else []
        latest: dict[str, ZoneOffer] = {}
        for item in types:
            if item.zone and item.event_id != event_id and caller.covers_event(item.event_id):
                latest.setdefault(texts.folded(item.name), ZoneOffer(item, item.zone))
        return list(latest.values())

    async def create(self, caller: Identity, event_id: str, name: str, terms: Terms) -> ZoneOffer:
        """Add a zone to an event."""
        return await self._saved(
            await self.ticket_type_use_cases.create(caller, event_id, name, terms)
        )

    async def change(self, caller: Identity, zone_id: str, terms: Terms) -> ZoneOffer:
        """Replace a zone's tables and rates. Existing bookings keep their rate and cut-off."""
        return await self._saved(await self.ticket_type_use_cases.change(caller, zone_id, terms))

    async def _saved(self, ticket_type: TicketType) -> ZoneOffer:
        if ticket_type.zone is None:
            raise NotFoundError("no such zone")
        return await self._offer(ticket_type, ticket_type.zone)

    async def _offer(self, ticket_type: TicketType, zone: Zone) -> ZoneOffer:
        orders = await self.orders.list_holding_tables(ticket_type.id) if ticket_type.taken else ()
        bookings = bookings_of(orders)
        sizes = available_party_sizes(zone, bookings, ticket_type.available)
        return ZoneOffer(ticket_type, zone, sizes, len(bookings))
