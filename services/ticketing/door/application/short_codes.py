"""Finds the ticket of a short code that door staff have typed."""

import hmac
from dataclasses import dataclass, field

from msgspec.structs import replace

from services.contracts.errors import TooManyRequestsError
from services.kit.runtime.bulkhead import Bulkhead
from services.kit.runtime.clock import Clock, utc_now
from services.ticketing.core.application.ports import HourlyCounters, Orders
from services.ticketing.core.domain.ticket_codes import TicketCode
from services.ticketing.tickets.application import Keys

# A person who types a code every six seconds stays within the limit.
ATTEMPTS_PER_HOUR = 600
# A lookup derives the code of every ticket of the event, and uploaded scans have no hourly limit.
# Lookups have a bulkhead of their own, so that a stranger's searches cannot delay the door.
LOOKUP_SHARE = 0.2
# A lookup waits inside the scan's transaction.
LOOKUP_WAIT_SECONDS = 2.0


def _new_bulkhead() -> Bulkhead:
    return Bulkhead("typed codes", 2, share=LOOKUP_SHARE, wait_seconds=LOOKUP_WAIT_SECONDS)


@dataclass(frozen=True, kw_only=True)
class ShortCodeLookup:
    """Exchanges short codes for signed codes, so that both follow the same rules."""

    orders: Orders
    keys: Keys
    counters: HourlyCounters
    clock: Clock = utc_now
    lookups: Bulkhead = field(default_factory=_new_bulkhead)

    async def count_attempt(self, caller_id: str) -> None:
        """Count a code that a device or a user has typed. Call this outside a transaction.

        Raises:
            TooManyRequestsError: the caller has reached the hourly limit.
        """
        now = self.clock()
        if await self.counters.add(f"short-codes:{caller_id}", 1, now) > ATTEMPTS_PER_HOUR:
            message = "code: too many typed codes in this hour, scan the QR code"
            raise TooManyRequestsError(message, retry_after=(60 - now.minute) * 60)

    async def signed_code(self, event_id: str, short_code: str) -> TicketCode | None:
        """Return the signed code of the same ticket and generation, or None if there is none.

        Raises:
            TooManyRequestsError: lookups have used up their share of this process's time.
        """
        async with self.lookups.slot(kind=event_id, client=event_id):
            async for ticket_id, current in self.orders.iter_generations(event_id):
                for generation in range(current + 1):
                    if hmac.compare_digest(self.keys.short_code(ticket_id, generation), short_code):
                        return await self._sign(ticket_id, generation)
        return None

    async def _sign(self, ticket_id: str, generation: int) -> TicketCode | None:
        order = await self.orders.find_by_ticket(ticket_id)
        if order is None:
            return None
        ticket = replace(order.ticket(ticket_id), generation=generation)
        return self.keys.sign(order.event_id, ticket)
