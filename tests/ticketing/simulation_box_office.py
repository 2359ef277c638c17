"""The box office of the simulation, with its own record of each drawer."""

from collections import Counter
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any, cast

from services.ticketing.box_office import wiring
from services.ticketing.box_office.application.management import PriceRequest
from services.ticketing.box_office.application.recording import EntryReport, EntryResult
from services.ticketing.box_office.application.use_cases import BoxOfficeUseCases
from services.ticketing.box_office.domain.entries import EntryKind, SaleLine, Tender
from services.ticketing.core.domain import money
from services.ticketing.door.application.sessions import DeviceSession
from services.ticketing.door.domain.settings import to_millis
from ticketing.money_harness import Pod, as_user
from ticketing.money_simulation import Listing
from ticketing.selling_simulation import SellingSimulation
from ticketing.simulation_door import Entrance
from ticketing.simulation_rules import LEDGER, STOCK, rule

WEIGHTS = {"sell_at_door": 2, "void_door_sale": 1, "count_drawer": 1}
FLOAT = 10_000
PRICE = 1_500
TENDERS: tuple[Tender, ...] = ("cash", "cash", "card")
# Every door of the simulation opens at least this long before the start.
LEAD = timedelta(hours=1)


@dataclass
class Drawer:
    """A shift as its cashier knows it. `sales` omits the voided ones."""

    listing: Listing
    token: str
    shift_id: str
    sales: list[EntryReport] = field(default_factory=list)
    counted: int | None = None

    def taken(self, tender: Tender) -> int:
        return sum(sale.amount for sale in self.sales if sale.tender == tender)


class Cashiers:
    """Sells the scarce ticket type at the door, where it competes with all other channels."""

    def __init__(self, simulation: SellingSimulation, entrance: Entrance) -> None:
        self._simulation = simulation
        self._platform = simulation.platform
        self._entrance = entrance
        self.drawers: list[Drawer] = []

    def _use_cases(self, pod: Pod | None = None) -> BoxOfficeUseCases:
        pod = pod or self._platform.pod
        built = wiring.build(
            pod.core,
            order_writer=pod.order_writer,
            ticket_type_writer=pod.selling.ticket_type_writer,
        )
        return cast("BoxOfficeUseCases", built.feature.dependencies["box_office"])

    async def _session(self, drawer: Drawer) -> DeviceSession:
        return await self._entrance.door.sessions.authenticate(drawer.token)

    async def _is_expired(self, drawer: Drawer) -> bool:
        """Return whether the device's new entries are disregarded."""
        return (await self._session(drawer)).status == "expired"

    def _report(self, drawer: Drawer, kind: EntryKind, **fields: Any) -> EntryReport:
        return EntryReport(
            id=f"entry-{self._platform.next_number()}",
            shift_id=drawer.shift_id,
            kind=kind,
            device_time=to_millis(self._platform.clock()),
            clock_offset=0,
            **fields,
        )

    async def _send(self, request: Callable[[BoxOfficeUseCases], Awaitable[Any]]) -> Any:
        return await self._simulation._send(lambda pod: request(self._use_cases(pod)))

    async def _upload(self, drawer: Drawer, report: EntryReport) -> EntryResult:
        session = await self._session(drawer)
        results = await self._send(
            lambda office: office.recorder.upload(session, [report], report.device_time)
        )
        assert results[0].status != "invalid", results
        return cast("EntryResult", results[0])

    async def _open_drawer(self) -> Drawer:
        """Return a shift at an open door. If there is none, publish an event that starts soon."""
        now = self._platform.clock()
        listings = [
            listing
            for listing in self._simulation.listings
            if listing.start - LEAD <= now < listing.closes_at and not listing.is_cancelled
        ]
        for drawer in self.drawers:
            if drawer.counted is None and drawer.listing in listings:
                return drawer
        listing = listings[0] if listings else await self._simulation._publish(hours=1)
        seller = as_user(listing.seller)
        price = PriceRequest(money.major(PRICE, listing.currency), None)
        type_id = self._simulation.scarce_ids[listing.id]
        await self._use_cases().management.set_prices(seller, listing.id, type_id, [price], 2)
        _, url = await self._entrance.door.management.add_device(
            seller, listing.id, name="Till", kind="scanner", gate_id="main", can_sell=True
        )
        token, _ = await self._entrance.door.sessions.pair(url.partition("#")[2])
        drawer = Drawer(listing, token, f"shift-{self._platform.next_number()}")
        await self._upload(drawer, self._report(drawer, "open", cashier="Ada", amount=FLOAT))
        self.drawers.append(drawer)
        return drawer

    async def sell(self) -> Drawer:
        """Sell one ticket online, or offline if the device has an allotment."""
        drawer = await self._open_drawer()
        session = await self._session(drawer)
        (offer,) = (await self._use_cases().states.sync(session, drawer.shift_id)).offers
        random = self._simulation.random
        line = SaleLine(type_id=offer.ticket_type.id, quantity=1, unit_price=PRICE)
        tender = random.choice(TENDERS)
        sale = self._report(drawer, "sale", lines=(line,), amount=PRICE, tender=tender)
        if offer.allotment and random.random() < 0.5:
            with rule(STOCK):
                assert (await self._upload(drawer, sale)).conflict is None
        else:
            await self._send(lambda office: office.recorder.take_payment(session, sale))
        drawer.sales.append(sale)
        await self.check()
        return drawer

    async def void(self) -> None:
        """Void a sale, perhaps after its event has moved or was cancelled."""
        drawers = [drawer for drawer in self.drawers if drawer.sales and drawer.counted is None]
        drawer = self._simulation.random.choice(drawers) if drawers else await self.sell()
        void = self._report(drawer, "void", target_id=drawer.sales[-1].id, reason="Wrong tender")
        is_expired = await self._is_expired(drawer)
        await self._upload(drawer, void)
        if not is_expired:
            drawer.sales.pop()
            seller, event_id = as_user(drawer.listing.seller), drawer.listing.id
            await self._send(
                lambda office: office.voids.decide(seller, event_id, void.id, is_approved=True)
            )
        await self.check()

    async def count(self) -> None:
        """Close a shift, in whose drawer some cash may be missing."""
        drawers = [drawer for drawer in self.drawers if drawer.counted is None]
        drawer = drawers[0] if drawers else await self.sell()
        drawer.counted = FLOAT + drawer.taken("cash") - self._simulation.random.choice([0, 500])
        if await self._is_expired(drawer):
            listing = drawer.listing
            counted = money.major(drawer.counted, listing.currency)
            await self._use_cases().management.close_shift(
                as_user(listing.seller), listing.id, drawer.shift_id, counted
            )
        else:
            await self._upload(drawer, self._report(drawer, "close", amount=drawer.counted))
        await self._use_cases().states.allotments.release_unused()
        await self.check()

    async def check(self) -> None:
        """Compare the door's ledger accounts with the drawers."""
        expected: dict[str, Counter[str]] = {}
        for drawer in self.drawers:
            cash = FLOAT + drawer.taken("cash")
            counted = cash if drawer.counted is None else drawer.counted
            expected.setdefault(drawer.listing.currency, Counter()).update(
                door_cash=counted,
                door_card=drawer.taken("card"),
                door_tickets=-PRICE * len(drawer.sales),
                door_differences=cash - counted,
            )
        with rule(LEDGER):
            for currency, balances in expected.items():
                ledger = await self._platform.ledger(currency)
                assert {name: ledger[name] for name in balances} == dict(balances), currency
