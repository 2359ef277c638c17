"""Adds moves, the door, price changes and moderation to the simulation, and checks each step."""

from datetime import datetime, timedelta
from functools import partial

from services.contracts.errors import ConflictError, InvalidError, NotFoundError, UnavailableError
from services.ticketing.catalog.application.ticket_types import PhaseTerms, Terms
from services.ticketing.core.domain import money
from services.ticketing.core.domain.refund_policies import Tier
from services.ticketing.door.application.admissions import UnsignedTicket
from services.ticketing.door.domain.settings import DoorSettings
from services.ticketing.door.domain.verdicts import Reentry
from services.ticketing.transfers.application.transfers import Attendee
from ticketing import simulation_add_ons, simulation_box_office
from ticketing.money_audit import audit
from ticketing.money_harness import EVENT_LENGTH, Platform, as_user
from ticketing.money_simulation import POLICY, SELLERS, SETTINGS, Listing, Sale
from ticketing.selling_simulation import PHASE_QUANTITY, SellingSimulation
from ticketing.simulation_attendees import Attendees
from ticketing.simulation_door import Entrance, Scanner
from ticketing.simulation_imports import import_tickets
from ticketing.simulation_night_report import check_night_reports
from ticketing.simulation_rules import ENTRY, REFUND_RIGHT, Holding, Rules, Visit, rule
from ticketing.simulation_tables import Tables
from ticketing.stock_audit import check_stock

POLICIES = (POLICY, (), (Tier(2, 80),))
REENTRY_RULES: tuple[Reentry, ...] = ("never", "after-check-out", "free")
SCANNERS: tuple[Scanner, ...] = ("device", "account")
PRICE_RISE_CHANCE = 0.05
# How long before the start a door opens without door settings.
DEFAULT_LEAD = timedelta(hours=12)
WEIGHTS = {
    "move_event": 1,
    "move_earlier": 1,
    "move_later": 2,
    "relocate": 1,
    "change_refund_policy": 1,
    "use_refund_right": 2,
    "set_door_rules": 2,
    "check_in": 3,
    "leave_and_return": 1,
    "move_after_check_in": 1,
    "check_in_by_name": 1,
    "check_out": 1,
    "undo_check_in": 1,
    "change_price": 2,
    "resell_after_price_cut": 1,
    "import_tickets": 2,
    "switch_resale": 1,
    "book_table": 2,
    "miss_cut_off": 1,
    "move_after_transfer": 1,
    "refund_after_payout": 1,
    "suspend_organizer": 1,
    "suspend_holder": 1,
    "sell_with_answers": 2,
    "bar_holder": 1,
    "restrict_event": 1,
    "lift_measures": 6,
    **simulation_add_ons.WEIGHTS,
    **simulation_box_office.WEIGHTS,
}
OUTCOMES = {
    *("check-in before the start", "check-in during the event"),
    *("re-entry", "move after a check-in", "return by a holder", "listing after a price cut"),
    *("withdrawal after a move", "price rise during a checkout"),
    *simulation_add_ons.OUTCOMES,
}


class LifecycleSimulation(SellingSimulation):
    """The complete simulation of one episode."""

    weights = {**SellingSimulation.weights, **WEIGHTS}  # noqa: RUF012 - declared as a Mapping
    required_outcomes = {*SellingSimulation.required_outcomes, *OUTCOMES}  # noqa: RUF012 - declared as a Collection

    def __init__(self, platform: Platform) -> None:
        super().__init__(platform)
        self.entrance = Entrance(platform)
        self.cashiers = simulation_box_office.Cashiers(self, self.entrance)
        self.rules = Rules(self, self.entrance)
        self.attendees = Attendees(self, self.rules)
        self.tables = Tables(self, self.rules)

    async def start(self) -> None:
        await super().start()
        await self.entrance.connect()

    async def _restart(self) -> None:
        await super()._restart()
        await self.entrance.connect()

    async def step(self, operation: str, seed: int) -> bool:
        """Run an operation and check the rules. Return whether the operation was possible."""
        self.random.seed(seed)
        self.platform.clock.advance(seconds=self.random.randint(1, 30))
        was_possible = False
        try:
            was_possible = await getattr(self, operation)()
        except (ConflictError, InvalidError, UnavailableError):
            # Ticketing rejects some requests, for example the refund of a disputed payment.
            if operation not in self.weights:
                raise
        except NotFoundError:
            if not self.measures:  # A hidden event looks like an unknown one.
                raise
        await self.record_next_buyers()
        await self.rules.check()
        self.attendees.check_answers()
        self.tables.check_seating()
        return was_possible

    async def close_books(self) -> bool:
        """End an episode: finish all work, and compare the books with the provider's records."""
        await self.catch_up()
        await audit(self.platform)
        await self.rules.check()
        await check_night_reports(self.platform, self.listings, self.cashiers.drawers)

        await self.lift_measures()
        await self.wind_up()
        books = await audit(self.platform)
        (await check_stock(self.platform)).check_nothing_is_open()
        self.check_sales(books)
        await self.cashiers.check()
        assert [
            item for item in books.settlements if item.state != "sent" or item.totals.held
        ] == []
        assert [order for order in books.orders.values() if order.owed] == []
        return True

    def _pick_upcoming(self) -> Listing:
        """Return an event that has not started, preferably one with tickets and check-ins."""
        listings = self._on_sale()
        sold_ids = {holding.listing.id for holding in self.rules.holdings if holding.is_valid}
        visited_ids = {visit.event_id for visit in self.rules.visits.values()}
        if not listings:
            raise ConflictError("no upcoming event")
        visited = [listing for listing in listings if listing.id in visited_ids]
        sold = [listing for listing in listings if listing.id in sold_ids]
        return self.random.choice(visited * 2 + sold or listings)

    def _void_visits(self, listing: Listing, before: datetime) -> None:
        for ticket_id, visit in list(self.rules.visits.items()):
            if visit.event_id == listing.id and visit.entered_at < before:
                del self.rules.visits[ticket_id]
                self.outcomes["move after a check-in"] += 1

    def _record_move(self, listing: Listing) -> None:
        listing.moved_at = self.platform.clock()
        self._void_visits(listing, before=listing.moved_at)

    async def _move(self, listing: Listing, start: datetime) -> bool:
        if start.date() != listing.start.date():
            self._record_move(listing)
        # After a delay within the night, only recent guests can still be inside.
        self._void_visits(listing, before=start - DEFAULT_LEAD)
        listing.start = start
        await self._announce(listing)
        return True

    async def import_tickets(self) -> bool:
        return await import_tickets(self)

    async def move_event(self) -> bool:
        start = self._in_hours(self.random.randint(6, 48))
        return await self._move(self._pick_upcoming(), start)

    async def move_earlier(self) -> bool:
        listing = self._pick_upcoming()
        hours_left = (listing.start - self.platform.clock()) // timedelta(hours=1)
        if hours_left < 2:
            return False
        hours = self.random.randint(1, hours_left - 1)
        return await self._move(listing, listing.start - timedelta(hours=hours))

    async def move_later(self) -> bool:
        listing = self._pick_upcoming()
        hours = self.random.choice([1, 24, 24, 7 * 24])
        return await self._move(listing, listing.start + timedelta(hours=hours))

    async def relocate(self) -> bool:
        listing = self._pick_upcoming()
        listing.address = f"Via Emilia {self.platform.next_number()}, Bologna"
        self._record_move(listing)
        await self._announce(listing)
        return True

    async def change_refund_policy(self) -> bool:
        listing = self._pick_upcoming()
        listing.policy = self.random.choice(POLICIES)
        seller = as_user(listing.seller)
        await self.platform.pod.events.set_refund_policy(seller, listing.id, listing.policy)
        return True

    async def use_refund_right(self) -> bool:
        """Return a ticket whose holder has a right to it. Ticketing must not reject this."""
        sales = {sale.order.id: sale for sale in self.sales}
        rights = [
            (sale, holding)
            for holding in self.rules.holdings
            if (sale := sales.get(holding.order["_id"]))
            and self.rules.promised_percent(sale, holding)
        ]
        if not rights:
            return False
        after_move = [right for right in rights if right[1].listing.moved_at]
        sale, holding = self.random.choice(after_move or rights)
        with rule(REFUND_RIGHT):
            if holding.holder == sale.order.buyer_id:
                await self._return(sale, [holding.id])
            else:
                await self._return_received(sale, holding.holder, holding.id)
        moved_at = sale.listing.moved_at
        self.outcomes["withdrawal after a move"] += bool(
            moved_at and sale.order.created_at <= moved_at
        )
        return True

    async def _return_received(self, sale: Sale, holder_id: str, ticket_id: str) -> None:
        refunds = self.platform.pod.refunds
        quote = await refunds.quote_held_ticket(as_user(holder_id), ticket_id)
        await refunds.return_held_ticket(as_user(holder_id), ticket_id, quote.percent)
        sale.requested += quote.amount
        self.outcomes["return by a holder"] += 1

    async def move_after_transfer(self) -> bool:
        """Transfer a ticket, switch transfers off and postpone the event. The holder withdraws."""
        listing = await self._pick_listing()
        await self._buy(listing, [next(iter(listing.prices))] * 2)
        sale = self.sales[-1]
        ticket_id = sale.order.tickets[0].id
        friend = f"friend-{self.platform.next_number()}"
        pod = self.platform.pod
        offer = await pod.ticket_transfers.use_cases.offer(as_user(sale.order.buyer_id), ticket_id)
        await pod.ticket_transfers.use_cases.accept(
            as_user(friend), offer.token or "", Attendee("Bea")
        )
        set_policy = partial(
            pod.sale_settings.set_transfer_policy, as_user(listing.seller), listing.id
        )
        await set_policy(allows_transfers=False)
        await self._move(listing, listing.start + timedelta(days=1))
        with rule(REFUND_RIGHT):
            await self._return_received(sale, friend, ticket_id)
        await set_policy(allows_transfers=self.random.random() < 0.7)
        return True

    async def sell_with_answers(self) -> bool:
        return await self.attendees.sell_with_answers()

    async def bar_holder(self) -> bool:
        return await self.attendees.bar_holder()

    async def book_table(self) -> bool:
        return await self.tables.book()

    async def miss_cut_off(self) -> bool:
        return await self.tables.miss_cut_off()

    async def sell_add_ons(self) -> bool:
        return await simulation_add_ons.sell(self)

    async def redeem_add_on(self) -> bool:
        return await simulation_add_ons.redeem(self)

    async def switch_resale(self) -> bool:
        """Switch resale off, which returns the listed tickets. Mostly switch it on again."""
        listing = self._pick_upcoming()
        seller = as_user(listing.seller)
        await self.platform.pod.sale_settings.set_resale_policy(
            seller, listing.id, allows_resale=False
        )
        await self._end_listings()
        if self.random.random() < 0.7:
            await self.platform.pod.sale_settings.set_resale_policy(
                seller, listing.id, allows_resale=True
            )
        return True

    async def resell_after_price_cut(self) -> bool:
        listing = await self._sell_out()
        type_id = self.scarce_ids[listing.id]
        await self._set_price(listing, type_id, self._random_amount(listing.currency, 300, 400))
        await self._list(listing)
        await self._buy(listing, [type_id])
        return True

    async def set_door_rules(self) -> bool:
        await self._set_door_rules(self._pick_upcoming(), self.random.choice(REENTRY_RULES))
        return True

    async def _set_door_rules(self, listing: Listing, reentry: Reentry) -> None:
        lead = self.random.choice([None, timedelta(hours=1), timedelta(hours=10)])
        last_entry = self.random.choice([None, timedelta(hours=2), timedelta(hours=4)])
        is_announced = last_entry is not None and self.random.random() < 0.3
        announced = listing.last_entry if listing.announces_last_entry else None
        if is_announced and last_entry and last_entry < (announced or timedelta.max):
            # Buyers can withdraw as after a move, but their check-ins remain.
            listing.moved_at = self.platform.clock()
            listing.restricted_at = listing.moved_at.isoformat()
        listing.last_entry = last_entry
        if reentry == "never" and listing.reentry != "never":
            reentry = "after-check-out"  # Sold tickets keep their re-entry.
        listing.reentry = reentry
        if is_announced or listing.announces_last_entry:
            listing.announces_last_entry = is_announced
            await self._announce(listing)
        settings = DoorSettings(
            id=listing.id,
            valid_from=listing.start - lead if lead else None,
            valid_until=listing.closes_at if last_entry and not is_announced else None,
            reentry=reentry,
        )
        with rule(ENTRY):
            await self.entrance.door.management.set_settings(as_user(listing.seller), settings)

    def _pick_holding(self, holdings: list[Holding]) -> Holding:
        """Return a ticket of the next event whose door is still open."""
        now = self.platform.clock()
        holdings = [item for item in holdings if item.is_valid and now < item.listing.closes_at]
        if not holdings:
            raise ConflictError("no suitable ticket")
        start = min(holding.listing.start for holding in holdings)
        return self.random.choice([item for item in holdings if item.listing.start == start])

    def _wait_for_door(self, *minutes_after_start: int) -> Holding:
        """Return a ticket of the next event, after waiting until one of the given times."""
        holding = self._pick_holding(self.rules.holdings)
        clock = self.platform.clock
        start = holding.listing.start
        if start > clock() + timedelta(days=2):
            raise ConflictError("the next event is too far away")
        clock.now = max(clock(), start + timedelta(minutes=self.random.choice(minutes_after_start)))
        return holding

    def _record_verdict(self, holding: Holding, verdict: str, *, had_code: bool) -> None:
        assert (verdict == "accepted") == self.rules.may_enter(holding), (verdict, holding)
        if verdict != "accepted":
            return
        now = self.platform.clock()
        is_early = now < holding.listing.start
        self.outcomes[f"check-in {'before the start' if is_early else 'during the event'}"] += 1
        self.outcomes["re-entry"] += holding.id in self.rules.visits
        visit = self.rules.visits.setdefault(holding.id, Visit(holding.listing.id, now))
        visit.is_inside = True
        visit.had_code |= had_code

    async def _scan(self, holding: Holding) -> None:
        with rule(ENTRY):
            code = await self.entrance.display(holding.holder, holding.id)
            scanner = self.random.choice(SCANNERS)
            verdict = (
                await self.entrance.scan(holding.listing, code, scanner) if code else "no code"
            )
            self._record_verdict(holding, verdict, had_code=True)

    async def check_in(self) -> bool:
        """Scan a ticket, which may have been used. Sometimes a second guest tries the same code."""
        holding = self._wait_for_door(-50, -50, 30)
        for _ in range(self.random.randint(1, 2)):
            await self._scan(holding)
        return True

    async def check_in_by_name(self) -> bool:
        """Check a ticket in without its code, which an organizer can do without the holder."""
        holding = self._wait_for_door(-50)
        ticket = UnsignedTicket(holding.id, holding.ticket.get("generation", 0))
        listing = holding.listing
        with rule(ENTRY):
            admission = await self.entrance.admissions.admit(
                as_user(listing.seller), ticket, listing.id
            )
            self._record_verdict(holding, admission.rejection_reason or "accepted", had_code=False)
        return True

    async def _pick_visitor(self) -> Holding:
        """Return a ticket that is checked in. If there is none, check one in."""
        visits = self.rules.visits
        if not any(item.is_valid and item.id in visits for item in self.rules.holdings):
            await self.check_in()
        return self._pick_holding([item for item in self.rules.holdings if item.id in visits])

    async def check_out(self) -> bool:
        await self._check_out_guest(await self._pick_visitor())
        return True

    async def _check_out_guest(self, holding: Holding) -> None:
        ticket = await self.entrance.tickets.get(as_user(holding.holder), holding.id)
        # The guest may have printed the ticket, so the app need not show the code any more.
        code = self.entrance.tickets.ticket_urls.qr_url(holding.listing.id, ticket[1])
        with rule(ENTRY):
            assert await self.entrance.scan(holding.listing, code, "device", "out") == "accepted"
        self.rules.visits[holding.id].is_inside = False

    async def leave_and_return(self) -> bool:
        holding = self._wait_for_door(-50)
        if self.platform.clock() < holding.listing.start:
            await self._set_door_rules(holding.listing, self.random.choice(REENTRY_RULES[1:]))
        await self._scan(holding)
        await self._check_out_guest(holding)
        await self._scan(holding)
        return True

    async def move_after_check_in(self) -> bool:
        """Check a ticket in before the start, and then postpone its event."""
        holding = self._wait_for_door(-50)
        if self.platform.clock() >= holding.listing.start:
            return False
        await self._scan(holding)
        return await self._move(holding.listing, holding.listing.start + timedelta(days=1))

    async def sell_at_door(self) -> bool:
        await self.cashiers.sell()
        return True

    async def void_door_sale(self) -> bool:
        await self.cashiers.void()
        return True

    async def count_drawer(self) -> bool:
        await self.cashiers.count()
        return True

    async def undo_check_in(self) -> bool:
        holding = await self._pick_visitor()
        await self.entrance.admissions.undo_check_in(as_user(holding.listing.seller), holding.id)
        del self.rules.visits[holding.id]
        return True

    async def _set_price(self, listing: Listing, type_id: str, price: int) -> None:
        [row] = await self._rows("ticket_types", {"_id": type_id})
        currency = listing.currency
        phases = []
        if phase_price := self.phase_prices.get(type_id):
            phases = [PhaseTerms(None, money.major(phase_price, currency), PHASE_QUANTITY)]
        terms = Terms(price=money.major(price, currency), quantity=row["capacity"], phases=phases)
        await self.platform.pod.selling.change(as_user(listing.seller), type_id, terms)
        listing.prices[type_id] = price

    async def change_price(self) -> bool:
        listing = self._pick_upcoming()
        type_id = self.random.choice([item for item, price in listing.prices.items() if price])
        await self._set_price(listing, type_id, self._random_amount(listing.currency, 1_000, 9_000))
        return True

    async def _while_buyer_decides(self, listing: Listing, type_ids: list[str]) -> None:
        """Sometimes raise a price, so that the buyer's quote is out of date."""
        price = listing.prices[type_ids[0]]
        if price and self.random.random() < PRICE_RISE_CHANCE:
            await self._set_price(listing, type_ids[0], price + 500)
            self.outcomes["price rise during a checkout"] += 1

    async def refund_after_payout(self) -> bool:
        """Sell expensive tickets to a friend, wait for the payout, and refund them."""
        listing = await self._publish(hours=1)
        type_id = next(iter(listing.prices))
        await self._set_price(
            listing, type_id, self._random_amount(listing.currency, 500, 900) * 100
        )
        await self._buy(listing, [type_id] * 5)
        sale = self.sales[-1]
        self.platform.clock.now = listing.start + EVENT_LENGTH + SETTINGS.payout_delay
        self.platform.clock.advance(minutes=1)
        await self.top_up()
        await self._book()
        await self._run_payouts()
        if self.random.random() < 0.7:
            await self._empty_account(listing.seller)
        await self.platform.pod.refunds.refund(as_user(listing.seller), sale.order.id, None)
        sale.requested += sale.shown.total
        await self._send_refunds()
        await self._book()
        return bool(self.platform.transfers(listing.id))

    async def _apply_measure(self, target_id: str, measure: str | None) -> bool:
        target_type = "event" if target_id.startswith("event-") else "profile"
        await self.platform.restrict(target_type, target_id, *filter(None, [measure]))
        if measure:
            self.measures[target_id] = measure
        else:
            del self.measures[target_id]
        return True

    async def suspend_organizer(self) -> bool:
        measure = self.random.choice(["suspend", "suspend", "hold-payouts"])
        return await self._apply_measure(self.random.choice(SELLERS), measure)

    async def suspend_holder(self) -> bool:
        without_account = {"guest", "guestBuyer"}
        bought = [item for item in self.rules.holdings if without_account.isdisjoint(item.order)]
        return await self._apply_measure(self._pick_holding(bought).holder, "suspend")

    async def restrict_event(self) -> bool:
        measure = self.random.choice(["hide", "stop-sales", "hold-payouts"])
        return await self._apply_measure(self._pick_upcoming().id, measure)

    async def lift_measures(self) -> bool:
        target_ids = list(self.measures)
        for target_id in target_ids:
            await self._apply_measure(target_id, None)
        return bool(target_ids)
