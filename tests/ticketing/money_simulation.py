"""The random sales, refunds, disputes, payouts and faults of the seeded money simulation."""

from collections import Counter
from collections.abc import Awaitable, Callable, Collection, Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from functools import partial
from random import Random

from msgspec.structs import replace

from fault_injection import SimulatedCrashError
from services.contracts.errors import ConflictError
from services.contracts.messages import EventCreated
from services.ticketing.checkout.application.quotes import Quote
from services.ticketing.core.domain import events, money
from services.ticketing.core.domain.orders import SOLD, Order
from services.ticketing.core.domain.refund_policies import Tier
from simulators.payments import transfers
from simulators.payments.balance import OPENING_BALANCE
from simulators.payments.charges import is_charged_back
from simulators.payments.store import Object
from ticketing.money_audit import Audit
from ticketing.money_harness import (
    CREATE_REFUND,
    CREATE_TRANSFER,
    EVENT_LENGTH,
    LIST_TRANSFERS,
    START,
    WITH_FEE,
    Loss,
    Platform,
    as_user,
    drain,
)

SETTINGS = replace(WITH_FEE, payout_delay=timedelta(hours=12), debt_limit=50)
SELLERS = ("club", "theatre", "festival")
VAT_RATES = (0, 5.5, 7, 19, 22)
POLICY = (Tier(24, 100), Tier(12, 50), Tier(0, 33))
LOSSES: tuple[Loss, ...] = ("request", "response")
ROUTES = (
    *(CREATE_REFUND, CREATE_TRANSFER, LIST_TRANSFERS),
    *("GET /v1/refunds", "GET /v1/balance_transactions", "POST /v1/checkout/sessions"),
)
EVENTS_ON_SALE = 3
FAILED_PAYOUT = {"payouts.failure": "balance_insufficient"}
# How often each method of `Simulation` is drawn, relative to the others.
WEIGHTS = {
    "sell": 14,
    "pay_late": 2,
    "pay_by_bank_debit": 2,
    "refund_tickets": 4,
    "refund_amount": 4,
    "return_tickets": 4,
    "refund_in_dashboard": 3,
    "refund_without_funds": 1,
    "fail_refund": 2,
    "retry_refund": 2,
    "refund_by_bank": 1,
    "open_dispute": 3,
    "open_inquiry": 1,
    "warn_of_fraud": 1,
    "win_dispute": 1,
    "win_lost_dispute": 1,
    "lose_dispute": 1,
    "cancel_event": 1,
    "restrict_account": 1,
    "replace_account": 1,
    "top_up": 2,
    "pass_time": 4,
    "pay_out": 5,
    "empty_account": 1,
    "approve_refunds": 1,
    "deliver_webhooks": 12,
    "run_job": 12,
    "reconcile": 1,
    "lose_message": 3,
    "crash": 4,
    "restart": 1,
}
# What must have happened by the end of a run, besides each operation.
OUTCOMES = {
    *(f"sale in {currency}" for currency in SETTINGS.currencies),
    *("absorbed fee", "passed fee", "duplicate webhook", "reordered webhook"),
    *("transfer", "failed payout", "lost transfer request", "lost transfer response"),
    *("lost refund response", "debt", "netted debt", "reversal", "approved refund"),
}


@dataclass
class Listing:
    """An event as its organizer has set it up.

    Args:
        prices: the organizer's price in minor units, by ticket type ID.
        moved_at: when the event last moved, or announced an earlier last entry.
        last_entry: how long after the start the door closes, if it does so before the end.
        announces_last_entry: whether `last_entry` is a field of the event, or a door setting.
    """

    id: str
    seller: str
    currency: str
    start: datetime
    prices: dict[str, int] = field(default_factory=dict)
    is_cancelled: bool = False
    address: str = "Via Roma 1, Bologna"
    policy: tuple[Tier, ...] = POLICY
    moved_at: datetime | None = None
    last_entry: timedelta | None = None
    announces_last_entry: bool = False
    reentry: str = "never"
    restricted_at: str | None = None

    @property
    def closes_at(self) -> datetime:
        return self.start + (self.last_entry or EVENT_LENGTH)


@dataclass
class Sale:
    """An order, and the refunds that were requested for it through ticketing.

    Args:
        subtotal: the organizer's price of the tickets after any discount, in minor units.
        shown: the quote that the buyer saw before ordering.
        agreed_start: the start of the event at the time of the order.
    """

    order: Order
    listing: Listing
    subtotal: int
    shown: Quote
    agreed_start: datetime
    requested: int = 0
    paid_by_bank: int = 0
    was_won_late: bool = False

    @property
    def has_resale_ticket(self) -> bool:
        return any((item.allotment_id or "").startswith("resale_") for item in self.order.tickets)


class Simulation:
    """The random operations. Each returns whether it was possible in the current state.

    Attributes:
        random: the only source of an operation's choices. It is seeded again for each step.
        measures: the moderation measure in force, by the ID of the account or event.
        latest_start: the latest start that any event has had. No payout is due long after it.
        approved_ids: the orders whose refunds an administrator has approved.
    """

    weights: Mapping[str, int] = WEIGHTS
    required_outcomes: Collection[str] = OUTCOMES

    def __init__(self, platform: Platform) -> None:
        self.platform = platform
        self.sessions = platform.simulator.sessions
        self.random = Random(0)  # noqa: S311 - not used for secrets
        self.outcomes: Counter[str] = Counter()
        self.listings: list[Listing] = []
        self.sales: list[Sale] = []
        self.disputed_ids: list[str] = []
        self.failed_sales: list[Sale] = []
        self.undelivered: list[str] = []
        self.latest_start = START
        self.approved_ids: set[str] = set()
        self.measures: dict[str, str] = {}

    async def start(self) -> None:
        await self.platform.reset(SETTINGS)
        for seller in SELLERS:
            await self.platform.onboard(seller)
        # A new pod reconciles at startup. The ledger omits funds that are older than that import.
        await self.platform.reconcile()

    async def _restart(self) -> None:
        self.platform.restart()
        await self.platform.pod.restrictions.refresh()

    async def count_outcomes(self) -> Counter[str]:
        """Return how often each outcome has occurred."""
        lost = self.platform.network.lost
        self.outcomes["lost transfer request"] = lost[CREATE_TRANSFER, "request"]
        self.outcomes["lost transfer response"] = lost[CREATE_TRANSFER, "response"]
        self.outcomes["lost refund response"] = lost[CREATE_REFUND, "response"]
        self.outcomes["transfer"] = len(self.platform.transfers())
        self.outcomes["reversal"] = sum(
            bool(item["amount_reversed"]) for item in self.platform.transfers()
        )
        count = self.platform.database["settlements"].count_documents
        self.outcomes["failed payout"] = await count(FAILED_PAYOUT)
        self.outcomes["debt"] = await count({"debt": {"$gt": 0}})
        self.outcomes["netted debt"] = await count({"netted": {"$gt": 0}})
        return self.outcomes

    def _on_sale(self) -> list[Listing]:
        now = self.platform.clock()
        return [item for item in self.listings if now < item.start and not item.is_cancelled]

    def _in_hours(self, hours: int) -> datetime:
        """Return a start for an event. Like its last entry, it has no seconds."""
        return self.platform.clock().replace(second=0) + timedelta(hours=hours)

    def _is_stopped(self, event_id: str) -> bool:
        seller = next(listing.seller for listing in self.listings if listing.id == event_id)
        measures = {self.measures.get(event_id), self.measures.get(seller)}
        return bool(measures & {"suspend", "hide", "stop-sales"})

    def _random_amount(self, currency: str, lowest: int, highest: int) -> int:
        step = money.step(currency)
        return self.random.randint(-(-lowest // step), highest // step) * step

    async def _publish(self, hours: int = 0) -> Listing:
        number = len(self.listings)
        seller = self.random.choice(SELLERS)
        # A seller mostly stays with one currency, so that debts are netted.
        currencies = SETTINGS.currencies
        is_usual = number >= len(currencies) and self.random.random() < 0.8
        currency = currencies[SELLERS.index(seller) if is_usual else number % len(currencies)]
        hours = hours or self.random.randint(6, 48)
        start = self._in_hours(hours)
        listing = Listing(f"event-{number}", seller, currency, start)
        await self.platform.onboard(seller)
        await self._announce(listing)
        for price in (*(self._random_amount(currency, 300, 9_000) for _ in range(2)), 0):
            type_id = await self.platform.add_ticket_type(
                listing.id,
                money.major(price, currency),
                seller,
                currency=currency,
                vat_rate=self.random.choice(VAT_RATES),
                passes_fee=self.random.random() < 0.5,
            )
            listing.prices[type_id] = price
        await self.platform.pod.events.set_refund_policy(as_user(seller), listing.id, POLICY)
        self.listings.append(listing)
        return listing

    async def _announce(self, listing: Listing) -> None:
        """Apply the message in which the events service describes a new or changed event."""
        self.latest_start = max(self.latest_start, listing.start)
        start = listing.start.replace(tzinfo=None)
        message = EventCreated(
            event_id=listing.id,
            creator_id=listing.seller,
            status="PUBLISHED",
            name=listing.id,
            date=start.isoformat(),
            end_date=(start + EVENT_LENGTH).isoformat(),
            time_zone="UTC",
            night_of=start.date().isoformat(),
            location_address=listing.address,
            last_entry=f"{listing.closes_at:%H:%M}" if listing.announces_last_entry else None,
            restricted_at=listing.restricted_at,
        )
        await self.platform._apply_change(listing.id, events.from_message(message))

    async def _pick_listing(self) -> Listing:
        if len(self._on_sale()) < EVENTS_ON_SALE:
            await self._publish()
        return self.random.choice(self._on_sale())

    async def _check_out(self) -> str:
        """Place an order with at least one paid ticket, and return its Checkout Session's ID."""
        listing = await self._pick_listing()
        type_ids = list(listing.prices)
        extra_ids = self.random.choices(type_ids, k=self.random.randint(0, 3))
        order = await self._place(listing, [self.random.choice(type_ids[:2]), *extra_ids])
        return order.checkout.id

    async def _place(self, listing: Listing, type_ids: list[str]) -> Order:
        """Order one ticket for each type ID as a new buyer, and record the sale."""
        raise NotImplementedError

    def _record(self, sale: Sale) -> None:
        self.sales.append(sale)
        self.outcomes[f"sale in {sale.listing.currency}"] += 1
        self.outcomes["passed fee" if sale.order.booking_fee else "absorbed fee"] += 1

    def _payment(self, sale: Sale) -> Object | None:
        session = self.sessions.get(sale.order.checkout.id)
        if session["payment_status"] != "paid":
            return None
        return self.platform.simulator.store.get(session["payment_intent"])

    def _pick_paid(
        self, is_suitable: Callable[[Sale, Object], object] = lambda *_: True
    ) -> tuple[Sale, Object]:
        """Return a recent paid sale and its payment, or raise `ConflictError` if there is none."""
        recent = self.sales[-100:]
        for sale in self.random.sample(recent, len(recent)):
            if (payment := self._payment(sale)) and is_suitable(sale, payment):
                return sale, payment
        raise ConflictError("no suitable sale")

    async def _pick_tickets(self, sale: Sale) -> dict[str, int]:
        order = await self.platform.order(sale.order.id)
        valid = [ticket for ticket in order.tickets if ticket.status in SOLD or ticket.is_listed]
        chosen = self.random.sample(valid, min(len(valid), self.random.randint(1, 2)))
        return {ticket.id: ticket.price for ticket in chosen}

    async def sell(self) -> bool:
        self.sessions.pay(await self._check_out())
        return True

    async def pay_late(self) -> bool:
        session_id = await self._check_out()
        self.platform.clock.advance(minutes=40)
        await drain(partial(self.platform.pod.payments.process_next_due, "hold"))
        self.sessions.pay(session_id, late=True)
        return True

    async def pay_by_bank_debit(self) -> bool:
        session_id = await self._check_out()
        self.sessions.pay_slowly(session_id)
        self.sessions.finish(session_id, succeeded=self.random.random() < 0.7)
        return True

    async def refund_tickets(self) -> bool:
        sale, _ = self._pick_paid()
        prices = await self._pick_tickets(sale)
        await self.platform.pod.refunds.refund(as_user(sale.listing.seller), sale.order.id, prices)
        sale.requested += sum(prices.values())
        return True

    async def refund_amount(self) -> bool:
        sale, payment = self._pick_paid()
        if self.random.random() < 0.3:
            self.platform.network.lose(CREATE_REFUND, "response")
        await self._refund_amount(sale, payment)
        return True

    async def _refund_amount(self, sale: Sale, payment: Object) -> None:
        currency = sale.listing.currency
        amount = self._random_amount(currency, 1, payment["amount"] // 2)
        caller = as_user(sale.listing.seller)
        key = str(self.platform.next_number())
        for _ in range(self.random.randint(1, 2)):
            await self.platform.pod.refunds.refund_amount(
                caller, sale.order.id, money.major(amount, currency), key
            )
        sale.requested += amount

    async def return_tickets(self) -> bool:
        on_sale = {listing.id for listing in self._on_sale()}
        sale, _ = self._pick_paid(lambda sale, _: sale.listing.id in on_sale)
        await self._return(sale, await self._pick_tickets(sale))
        return True

    async def _return(self, sale: Sale, ticket_ids: Collection[str]) -> None:
        buyer = as_user(sale.order.buyer_id)
        refunds = self.platform.pod.refunds
        quote = await refunds.quote_return(buyer, sale.order.id, ticket_ids)
        expected = money.major(quote.amount, sale.listing.currency)
        await refunds.return_tickets(buyer, sale.order.id, ticket_ids, expected)
        sale.requested += quote.amount

    async def refund_in_dashboard(self) -> bool:
        # The provider does not know about a bank transfer, and would let it be paid again.
        sale, payment = self._pick_paid(
            lambda sale, payment: (
                payment["amount_refunded"] < payment["amount"] and not sale.paid_by_bank
            )
        )
        if is_charged_back(payment):
            return False
        left = payment["amount"] - payment["amount_refunded"]
        amount = self.random.choice([left, self._random_amount(sale.listing.currency, 1, left)])
        self.sessions.refund(payment["id"], amount)
        return True

    async def refund_without_funds(self) -> bool:
        sale, payment = self._pick_paid()
        await self._refund_amount(sale, payment)
        self.platform.empty_balance(payment["currency"])
        await self._send_refunds()
        return any(item["status"] == "pending" for item in self.platform.refunds(payment["id"]))

    async def fail_refund(self) -> bool:
        sale, payment = self._pick_paid(lambda _, payment: payment["amount_refunded"])
        self.sessions.fail_refund(payment["id"])
        self.failed_sales.append(sale)
        return True

    async def _pick_failed_refund(self) -> tuple[Sale, Order]:
        """Return a sale whose refund has failed. If there is none, let a refund fail."""
        for sale in self.failed_sales:
            if (order := await self.platform.order(sale.order.id)).has_failed_refund:
                self.failed_sales.remove(sale)
                return sale, order
        await self.fail_refund()
        await self.platform.deliver_webhooks()
        sale = self.failed_sales.pop()
        if not (order := await self.platform.order(sale.order.id)).has_failed_refund:
            raise ConflictError("no failed refund")
        return sale, order

    async def retry_refund(self) -> bool:
        _, order = await self._pick_failed_refund()
        await self.platform.pod.refunds.retry(as_user(order.buyer_id), order.id)
        return True

    async def refund_by_bank(self) -> bool:
        """Record a bank transfer for a failed refund. The buyer then tries to be paid again."""
        sale, order = await self._pick_failed_refund()
        amount = money.major(order.owed, order.currency)
        reference = f"Transfer {self.platform.next_number()}"
        await self.platform.pod.accounting.bank_refunds.record(None, order.id, amount, reference)
        sale.paid_by_bank += order.owed
        await self.platform.pod.refunds.retry(as_user(order.buyer_id), order.id)
        return True

    async def open_dispute(self) -> bool:
        _, payment = self._pick_paid(lambda _, payment: not payment["dispute"])
        self.sessions.dispute(payment["id"], "needs_response")
        self.disputed_ids.append(payment["id"])
        return True

    async def open_inquiry(self) -> bool:
        """Open an inquiry. Losing it later is a chargeback, and winning it closes it."""
        _, payment = self._pick_paid(lambda _, payment: not payment["dispute"])
        self.sessions.dispute(payment["id"], "warning_needs_response")
        self.disputed_ids.append(payment["id"])
        return True

    async def warn_of_fraud(self) -> bool:
        _, payment = self._pick_paid()
        self.sessions.charges.warn_of_fraud(payment["id"])
        return True

    def _close_dispute(self, status: str) -> bool:
        if not self.disputed_ids:
            return False
        recent = self.disputed_ids[-10:]
        payment_id = self.random.choice(recent)
        self.disputed_ids.remove(payment_id)
        payment = self.platform.simulator.store.require("payment_intent", payment_id)
        if status == "won" and not is_charged_back(payment):
            status = "warning_closed"
        self.sessions.dispute(payment_id, status)
        return True

    async def win_dispute(self) -> bool:
        return self._close_dispute("won")

    async def lose_dispute(self) -> bool:
        return self._close_dispute("lost")

    async def win_lost_dispute(self) -> bool:
        def is_lost(_: Sale, payment: Object) -> bool:
            return bool(payment["dispute"]) and payment["dispute"]["status"] == "lost"

        if not any((paid := self._payment(sale)) and is_lost(sale, paid) for sale in self.sales):
            await self.open_dispute()
            self.sessions.dispute(self.disputed_ids.pop(), "lost")
            await self.platform.deliver_webhooks()
        sale, payment = self._pick_paid(is_lost)
        self.sessions.dispute(payment["id"], "won")
        sale.was_won_late = True
        return True

    async def cancel_event(self) -> bool:
        if not (listings := self._on_sale()):
            return False
        listing = self.random.choice(listings)
        await self.platform.cancel(listing.id)
        listing.is_cancelled = True
        return True

    async def restrict_account(self) -> bool:
        seller = await self.platform.seller(self.random.choice(SELLERS))
        self.platform.simulator.accounts.apply_choice(seller.account_id, "restrict")
        return True

    async def replace_account(self) -> bool:
        seller = await self.platform.seller(self.random.choice(SELLERS))
        self.platform.simulator.accounts.apply_choice(seller.account_id, "close")
        return await self.platform.onboard(seller.user_id) != seller.account_id

    async def _empty_account(self, user_id: str) -> None:
        """Send an organizer's balance to its bank, so that no transfer can be reversed."""
        seller = await self.platform.seller(user_id)
        self.platform.simulator.transfers.funds.pay_out(seller.account_id)

    async def empty_account(self) -> bool:
        await self._empty_account(self.random.choice(SELLERS))
        return True

    async def _approve_refunds(self, seller: str) -> bool:
        case = await self.platform.debt_case(seller)
        await self.platform.decide_debt("approve-refunds", seller)
        self.approved_ids.update(refund.id for refund in case.refunds)
        self.outcomes["approved refund"] += len(case.refunds)
        return bool(case.refunds)

    async def approve_refunds(self) -> bool:
        """Approve a seller's held refunds as an administrator, or else release its payouts."""
        waiting = [item for item in SELLERS if (await self.platform.debt_case(item)).needs_decision]
        seller = self.random.choice(waiting or SELLERS)
        if not await self._approve_refunds(seller):
            await self.platform.decide_debt("release-payouts", seller)
        return True

    async def top_up(self) -> bool:
        balance = self.platform.simulator.balance
        for currency in map(str.lower, SETTINGS.currencies):
            if balance.available(currency) < OPENING_BALANCE // 2:
                balance.top_up(OPENING_BALANCE, currency)
        return True

    async def pass_time(self) -> bool:
        self.platform.clock.advance(minutes=self.random.randint(1, 24 * 60))
        return True

    async def pay_out(self) -> bool:
        """Run the payout job, often with a fault. Return whether it requested a transfer."""
        network = self.platform.network
        requests = network.requests[CREATE_TRANSFER]
        await self._book()
        if self.random.random() < 0.4:
            await self._wait_for_next_payout()
        chance = self.random.random()
        # Few runs have a payout to send, so a fault that has not occurred yet comes first.
        has_failed = await self.platform.database["settlements"].count_documents(FAILED_PAYOUT)
        losses = [loss for loss in LOSSES if not network.lost[CREATE_TRANSFER, loss]]
        if has_failed and (losses or chance < 0.4):
            network.losses[CREATE_TRANSFER] = [self.random.choice(losses or LOSSES)]
        elif not has_failed or chance < 0.6:
            network.delays[CREATE_TRANSFER] = self._empty_balances
            while CREATE_TRANSFER in network.delays and await self._process_next_settlement():
                pass
            network.delays.clear()
            await self.top_up()
        await self._run_payouts()
        return network.requests[CREATE_TRANSFER] > requests

    async def _wait_for_next_payout(self) -> None:
        clock = self.platform.clock
        soon = {"payableAt": {"$gt": clock(), "$lt": clock() + timedelta(days=2)}}
        if row := await self.platform.database["settlements"].find_one(
            soon, sort=[("payableAt", 1)]
        ):
            clock.now = row["payableAt"] + timedelta(minutes=1)

    async def _empty_balances(self) -> None:
        for currency in SETTINGS.currencies:
            self.platform.empty_balance(currency.lower())

    async def _run_payouts(self) -> None:
        await drain(self._process_next_settlement)

    async def _process_next_settlement(self) -> bool:
        """Step the payout job, and check that a new transfer is exactly what was still unpaid.

        The final audit cannot check this, because a second payment would become a valid debt.
        """
        latest = partial(self.platform.simulator.store.list_objects, transfers.list_name(), limit=1)
        before = [transfer["id"] for transfer in latest()]
        try:
            return await self.platform.pod.workers.payouts.process_next_due()
        finally:
            # A reversal changes the latest transfer too, so compare the IDs.
            if [transfer["id"] for transfer in latest()] != before:
                [transfer] = latest()
                settlement = await self.platform.settlement(transfer["transfer_group"])
                payable = settlement.totals.earned + settlement.debt - settlement.netted
                assert sum(self.platform.transferred(settlement.id)) == payable, settlement
                listing = next(item for item in self.listings if item.id == settlement.id)
                assert self.platform.clock() > listing.start + SETTINGS.payout_delay
                assert transfer["amount"] % money.step(listing.currency) == 0
                seller = await self.platform.seller(listing.seller)
                assert transfer["destination"] == seller.account_id
                assert seller.debt(listing.currency) == 0

    async def deliver_webhooks(self) -> bool:
        """Deliver most webhook events in random order. Some come later, and some come again."""
        bodies = [*self.undelivered, *self.platform.take_webhooks()]
        self.undelivered = []
        for position, body in enumerate(self.random.sample(bodies, len(bodies))):
            chance = self.random.random()
            if chance < 0.3:
                self.undelivered.append(body)
            if chance > 0.2:
                await self.platform.receive_webhook(body)
                self.outcomes["duplicate webhook"] += chance < 0.3
                self.outcomes["reordered webhook"] += body != bodies[position]
        await drain(self.platform.pod.process_next_webhook)
        return bool(bodies)

    async def _send_refunds(self) -> None:
        await drain(partial(self.platform.pod.payments.process_next_due, "refund"))

    async def _book(self) -> None:
        await drain(self.platform.pod.workers.bookkeeping.book_next)

    def _jobs(self) -> list[Callable[[], Awaitable[object]]]:
        pod = self.platform.pod
        release_holds = partial(drain, partial(pod.payments.process_next_due, "hold"))
        return [release_holds, pod.refunds.revoke_scheduled, self._send_refunds, self._book]

    async def run_job(self) -> bool:
        await self.random.choice([*self._jobs(), self._send_refunds])()
        return True

    async def reconcile(self) -> bool:
        return await self.platform.pod.workers.reconciliation.run_if_due()

    async def lose_message(self) -> bool:
        route = self.random.choice([*ROUTES, CREATE_REFUND, CREATE_REFUND])
        self.platform.network.lose(route, self.random.choice(LOSSES))
        return True

    async def crash(self) -> bool:
        """Crash before or after one of the next transactions of a job, and restart."""
        jobs = [*self._jobs(), self._run_payouts, self._run_payouts, self.reconcile]
        self.platform.database.crash_in = self.random.randint(1, 8)
        try:
            await self.random.choice([*jobs, self.platform.deliver_webhooks])()
        except SimulatedCrashError:
            await self._restart()
            return True
        finally:
            self.platform.database.crash_in = 0
        return False

    async def restart(self) -> bool:
        for body in self.platform.take_webhooks():
            await self.platform.receive_webhook(body)
        await self._restart()
        return True

    async def catch_up(self) -> None:
        """Stop the faults, and let the jobs finish what is in progress."""
        self.platform.network.losses.clear()
        await self.top_up()
        for body in self.undelivered:
            await self.platform.receive_webhook(body)
        for _ in range(3):
            self.platform.clock.advance(hours=2)
            await self._run_all_jobs()

    async def _run_all_jobs(self) -> None:
        await self.platform.run_order_jobs()
        await self._book()
        await self._run_payouts()

    async def wind_up(self) -> None:
        """Close all disputes, retry or approve all refunds, and let every event be paid out."""
        while self._close_dispute(self.random.choice(["won", "lost"])):
            pass
        await self.platform.deliver_webhooks()
        has_failed_refund = {"payment.failedRefunds": {"$exists": True}}
        async for row in self.platform.database["orders"].find(has_failed_refund):
            order = await self.platform.order(row["_id"])
            await self.platform.pod.refunds.retry(as_user(order.buyer_id), order.id)
        for seller in SELLERS:
            await self.platform.onboard(seller)
        self.platform.clock.now = max(self.platform.clock(), self.latest_start) + timedelta(days=4)
        await self.catch_up()
        for seller in SELLERS:
            await self._approve_refunds(seller)
            await self.platform.decide_debt("release-payouts", seller)
        await self.catch_up()

    def check_sales(self, books: Audit) -> None:
        for sale in self.sales:
            if payment := self._payment(sale):
                order = books.orders[sale.order.id]
                self._check_refunds(sale, order, payment)
                _check_fee(sale, order, payment)

    def _check_refunds(self, sale: Sale, order: Order, payment: Object) -> None:
        """Check that a buyer got back what was requested, and got it only once."""
        is_void = sale.listing.is_cancelled or not order.was_confirmed
        requested = payment["amount"] if is_void else min(sale.requested, payment["amount"])
        amounts: Counter[tuple[str, bool]] = Counter()
        for refund in self.platform.refunds(payment["id"]):
            origin = "ticketing" if refund["metadata"] else "dashboard"
            amounts[origin, refund["status"] != "failed"] += refund["amount"]
            assert refund["amount"] % money.step(order.currency) == 0
        # After a late win, the buyer gets either the revoked tickets or their price.
        if sale.was_won_late and not order.has_tickets(*SOLD):
            retained = sum(ticket.retained for ticket in order.tickets)
            requested = max(requested, payment["amount"] - retained)
        # Ticketing sends a failed refund again, even one that was made in the dashboard.
        most = payment["amount"] if sale.was_won_late else requested + amounts["dashboard", False]
        assert amounts["ticketing", True] + sale.paid_by_bank <= most, order
        if not is_charged_back(payment):
            assert payment["amount_refunded"] + sale.paid_by_bank >= requested, order


def _check_fee(sale: Sale, order: Order, payment: Object) -> None:
    assert payment["amount"] == sale.subtotal + order.booking_fee, order
    exact_fee = sale.subtotal * SETTINGS.fee_rate / 10_000 + SETTINGS.fixed_fees[order.currency]
    # The fees of the tickets and of the add-ons are rounded separately.
    has_add_ons = any(ticket.add_ons for ticket in order.tickets)
    rounding = money.step(order.currency) / (1 if has_add_ons else 2)
    fee = order.booking.totals.fee
    is_lost = payment["dispute"] and payment["dispute"]["status"] == "lost"
    refunded = payment["amount_refunded"] + sale.paid_by_bank
    if is_lost or refunded == payment["amount"]:
        assert fee == 0, order
    elif refunded or sale.has_resale_ticket:  # The fee of a resale must not cost the organizer.
        assert 0 <= fee <= exact_fee + rounding, order
    elif any((ticket.allotment_id or "").startswith("resale_") for ticket in order.tickets):
        # On a resale, the platform waives up to the fixed part of the fee (ADR 85).
        waived = exact_fee - fee
        assert -rounding <= waived <= SETTINGS.fixed_fees[order.currency] + rounding, order
    else:
        assert abs(fee - exact_fee) <= rounding, order
