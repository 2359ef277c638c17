"""Adds table bookings to the simulation. They are sales, so other operations act on them too."""

from datetime import timedelta
from itertools import permutations

from msgspec.structs import replace

from services.contracts.errors import ConflictError
from services.ticketing.checkout.application.quotes import Quote
from services.ticketing.core.domain import money
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.core.domain.zones import Table
from ticketing.money_harness import as_user, drain
from ticketing.money_simulation import Listing, Sale
from ticketing.selling_simulation import SellingSimulation
from ticketing.simulation_rules import Rules, rule
from ticketing.stock_audit import takes_place
from ticketing.tables.lounge import HOLD_MINUTES, RATE, party_items, zone_terms

SEATING = "Every party that holds places has its own table."
TABLES = (
    Table(name="Small", min_party=1, max_party=2),
    Table(name="Large", min_party=2, max_party=3),
)
DEPOSIT = 3_000


class Tables:
    """Gives an event a zone with two tables when its first party books."""

    def __init__(self, simulation: SellingSimulation, rules: Rules) -> None:
        self._simulation = simulation
        self._platform = simulation.platform
        self._random = simulation.random
        self._rules = rules
        self._zones: dict[str, TicketType] = {}

    async def _zone(self, listing: Listing) -> TicketType:
        if listing.id not in self._zones:
            deposit = money.major(DEPOSIT, listing.currency)
            rate = replace(RATE, price=deposit * 3, deposit=deposit)
            terms = zone_terms(*TABLES, rate=rate, passes_fee=self._random.random() < 0.5)
            zones = self._platform.pod.tables.zones
            offer = await zones.create(as_user(listing.seller), listing.id, "Lounge", terms)
            self._zones[listing.id] = offer.ticket_type
        return self._zones[listing.id]

    async def _hold(self, listing: Listing) -> Sale:
        zone = await self._zone(listing)
        items = party_items(zone, self._random.randint(1, 3))
        total = zone.with_booking_fee(DEPOSIT)
        order = await self._platform.check_out(
            [], items=items, expected_total=money.major(total, listing.currency)
        )
        shown = Quote(
            currency=listing.currency,
            total=total,
            booking_fee=total - DEPOSIT,
            discount=0,
            code=None,
            tickets=order.tickets,
            taxes=(),
            refund_policy=listing.policy,
        )
        sale = Sale(order, listing, DEPOSIT, shown, listing.start)
        self._simulation.sales.append(sale)
        return sale

    async def book(self) -> bool:
        """Let up to three parties compete for two tables. Some pay late, and some get a table."""
        listing = await self._simulation._pick_listing()
        for _ in range(self._random.randint(1, 3)):
            await self._simulation._finish((await self._hold(listing)).order)
        await self._platform.deliver_webhooks()
        table_name = self._random.choice(TABLES).name
        order_id = self._simulation.sales[-1].order.id
        bookings = self._platform.pod.tables.bookings
        if (await self._platform.order(order_id)).status == "COMPLETED":
            await bookings.assign(as_user(listing.seller), listing.id, order_id, table_name)
        return True

    async def miss_cut_off(self) -> bool:
        """Book a table for tonight and do not come. Sometimes the party is then reinstated."""
        listing = await self._simulation._publish(hours=1)
        sale = await self._hold(listing)
        self._simulation.sessions.pay(sale.order.checkout.id)
        await self._platform.deliver_webhooks()
        self._platform.clock.now = listing.start + timedelta(minutes=HOLD_MINUTES)
        await self._release_no_shows()
        order = await self._platform.order(sale.order.id)
        if not order.was_confirmed:
            raise ConflictError("the payment has not arrived")
        with rule(SEATING):
            assert not order.has_tickets("ACTIVE"), order
            assert order.refund_due == 0, order
            if self._random.random() < 0.5:
                bookings = self._platform.pod.tables.bookings
                await bookings.record_arrival(as_user(listing.seller), listing.id, order.id)
        return True

    async def _release_no_shows(self) -> None:
        """Run the job, and record the deposits that go back because their event has moved."""
        sales = [sale for sale in self._simulation.sales if sale.order.table]
        before = [await self._platform.order(sale.order.id) for sale in sales]
        await drain(self._platform.pod.tables.no_shows.process_due)
        for sale, order in zip(sales, before, strict=True):
            refund = order.refundable - (await self._platform.order(order.id)).refundable
            assert not refund or sale.listing.moved_at, order
            sale.requested += refund

    def check_seating(self) -> None:
        """Try every seating plan of each event whose door is still open."""
        for event_id in self._zones:
            parties = {
                holding.order["_id"]: holding.order["table"]
                for holding in self._rules.holdings
                if holding.listing.id == event_id and "table" in holding.order
                if takes_place(holding.ticket)
            }.values()
            with rule(SEATING):
                assert any(
                    all(
                        party["tableName"] == table.name
                        if "tableName" in party
                        else table.fits(party["partySize"])
                        for party, table in zip(parties, plan, strict=True)
                    )
                    for plan in permutations(TABLES, len(parties))
                ), parties
