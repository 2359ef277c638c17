"""Checks buyers, recipients and ticket holders against the list of an event's creator."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from services.contracts.errors import ForbiddenError
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.ticketing.barred_list.domain import address_keys, relevant_time, ticket_key
from services.ticketing.barred_list.storage import MongoBars, MongoPeople
from services.ticketing.core.application.door_access import DoorAccess
from services.ticketing.core.domain import holders
from services.ticketing.core.domain.bars import BarredTicket, barred_error
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order, Ticket

MATCHES = Counter(
    "eventonight_bar_matches_total",
    "Purchases, transfers, waiting list entries and check-ins that matched a barred list.",
)


@dataclass(frozen=True, kw_only=True)
class BarChecks:
    """Implements `Bars`, which describes the methods."""

    bars: MongoBars
    people: MongoPeople
    door_access: DoorAccess
    clock: Clock = utc_now

    async def covers(self, event: Event, user_id: str, email: str) -> bool:
        """Return whether an account or an address is barred from an event."""
        keys = address_keys(email) or await self.people.keys_of_user(user_id)
        return await self._has_bar(event, {user_id, *keys})

    async def covers_holder(self, event: Event, order: Order, ticket: Ticket) -> bool:
        """Return whether the holder of a ticket is barred from its event."""
        keys = await self.people.keys_of_holder(order, ticket)
        return await self._has_bar(event, {ticket_key(ticket), *keys})

    async def error_for(self, event: Event, user_id: str, *, is_proven: bool) -> ForbiddenError:
        """Return the error for a caller whom a bar covers."""
        bars = () if is_proven else await self.bars.find_by_keys(event.creator_id, {user_id})
        if is_proven or bars:
            return barred_error()
        message = "email: verify your address, then refresh your token or sign in again"
        return ForbiddenError(message, code="email-not-verified", field="email")

    async def _has_bar(self, event: Event, keys: Collection[str]) -> bool:
        at = relevant_time(event, self.clock())
        bars = await self.bars.find_by_keys(event.creator_id, keys)
        if is_barred := any(at < bar.expires_at for bar in bars):
            MATCHES.inc()
        return is_barred

    async def list_tickets(
        self, event_id: str, event: Event, reader_id: str
    ) -> Sequence[BarredTicket]:
        """Return the tickets of barred holders, as one of the event's organizers may see them."""
        bars = await self.bars.list_in_force(event.creator_id, relevant_time(event, self.clock()))
        shows_names = not self.door_access.hides_names(event)
        shows_entry = shows_names and reader_id == event.creator_id
        return [
            BarredTicket(
                ticket_id=ticket.id,
                type_name=ticket.type_name,
                attendee_name=ticket.attendee_name if shows_names else "",
                is_checked_in=ticket.used_at is not None,
                name=bar.name if shows_entry else "",
                reason=bar.reason if shows_entry else "",
            )
            for _, ticket, bar in await self.people.holdings([event_id], bars)
            if holders.is_in_possession(ticket)
        ]
