"""A table zone on the money harness."""

from dataclasses import dataclass
from typing import Any, Self

from services.ticketing.catalog.application.ticket_types import Terms
from services.ticketing.catalog.application.zone_terms import RateTerms, ZoneTerms
from services.ticketing.checkout.domain import Item
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.core.domain.zones import Table
from ticketing.money_harness import CLUB, Platform, as_user, drain

EVENT = "night"
BOOTH = Table(name="Booth", min_party=4, max_party=10)
SMALL = Table(name="Small", min_party=2, max_party=6)
RATE = RateTerms(
    name="Bottle",
    price=300,
    included_guests=4,
    extra_guest_price=25,
    minimum_spend=150,
    deposit=100,
)
HOLD_MINUTES = 120


def zone_terms(*tables: Table, rate: RateTerms = RATE, **fields: Any) -> Terms:
    zone = ZoneTerms(tables=tables, rates=[rate], hold_minutes=HOLD_MINUTES)
    seats = sum(table.max_party for table in tables)
    return Terms(price=0, quantity=seats, is_hidden=True, zone=zone, **fields)


def party_items(ticket_type: TicketType, size: int) -> list[Item]:
    zone = ticket_type.zone
    assert zone is not None
    return [Item(ticket_type.id, "Ada", table_rate_id=zone.rate_id(zone.rates[0]))] * size


@dataclass
class Lounge:
    """A zone of an event that starts in 24 hours. Its tables wait for two hours."""

    platform: Platform
    ticket_type: TicketType

    @classmethod
    async def open(cls, platform: Platform, *tables: Table, **fields: Any) -> Self:
        await platform.onboard()
        await platform.publish(EVENT)
        terms = zone_terms(*(tables or [BOOTH]), **fields)
        offer = await platform.pod.tables.zones.create(as_user(CLUB), EVENT, "Lounge", terms)
        return cls(platform, offer.ticket_type)

    async def hold(self, size: int = 4, buyer: str = "", key: str = "key") -> Order:
        items = party_items(self.ticket_type, size)
        return await self.platform.check_out([], buyer, key=key, items=items)

    async def book(self, size: int = 4, buyer: str = "", key: str = "key") -> Order:
        order = await self.hold(size, buyer, key)
        if order.status == "PENDING":
            self.platform.simulator.sessions.pay(order.checkout.id)
            await self.platform.run_jobs()
        return await self.platform.order(order.id)

    async def party_sizes(self) -> list[int]:
        [offer] = await self.platform.pod.tables.zones.list_by_event(None, EVENT)
        return list(offer.party_sizes)

    async def assign(self, order: Order, table_name: str | None) -> Order:
        return await self.platform.pod.tables.bookings.assign(
            as_user(CLUB), EVENT, order.id, table_name
        )

    async def arrive(self, order: Order) -> Order:
        return await self.platform.pod.tables.bookings.record_arrival(
            as_user(CLUB), EVENT, order.id
        )

    async def wait(self, **length: float) -> None:
        """Advance the clock, and run the no-show job and then the others."""
        self.platform.clock.advance(**length)
        await drain(self.platform.pod.tables.no_shows.process_due)
        await self.platform.run_jobs()

    async def state(self, order: Order) -> tuple[str, set[str]]:
        """Return the state of a booking and the statuses of its tickets."""
        order = await self.platform.order(order.id)
        assert order.table is not None
        return order.table.state, {ticket.status for ticket in order.tickets}
