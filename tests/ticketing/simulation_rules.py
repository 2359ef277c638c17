"""The rules that the simulation checks after every step.

The expected results come from the simulation's own records, the stored documents and the payment
simulator. Production code is only asked for the actual results.
"""

import json
from collections import Counter, defaultdict
from collections.abc import Hashable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import cycle
from typing import NamedTuple

from services.contracts.errors import RefusedError
from services.contracts.guest_buyers import recipient_id
from services.kit.runtime.exchange_rates import units_per_dollar
from services.kit.storage.mongo import Document
from simulators.payments.balance import TRANSACTIONS
from simulators.payments.store import Object
from ticketing import stock_audit
from ticketing.money_harness import Platform, as_user
from ticketing.money_simulation import Listing, Sale, Simulation
from ticketing.simulation_door import Entrance, Scanner
from ticketing.stock_audit import SOLD, StockAudit

STOCK = "The stock adds up."
LEDGER = "The ledger agrees with the orders and settlements."
ENTRY = "A holder whose ticket is valid can display its code, and the door accepts it."
REFUND_RIGHT = "A refund right that the buyer was promised can be exercised."
PRICE = "The amount shown before payment is the amount charged."
NOTICE = "Whoever loses a ticket or money has been notified."
PAYOUT = "The platform pays out no more than it received, unless an administrator decides so."

WITHDRAWAL_PERIOD = timedelta(days=14)
MIN_WITHDRAWAL_PERIOD = timedelta(hours=24)
MINOR_UNITS = {"EUR": 100, "USD": 100, "JPY": 1, "KWD": 1_000}
UNPAID = ("PENDING_PAYMENT", "PAYMENT_FAILED")
# Each door probe uses a scanner at the first or the last moment at which entry is promised.
PROBES: tuple[tuple[Scanner, bool], ...] = (
    *(("device", False), ("account", True)),
    *(("account", False), ("device", True)),
)
REFUNDED = "payments.order.refunded"
DISPUTED = "payments.order.disputed"
HOLDER_UPDATED = "payments.ticket-holder.updated"


class BrokenRuleError(AssertionError):
    def __init__(self, rule: str) -> None:
        super().__init__(rule)
        self.rule = rule


@contextmanager
def rule(name: str) -> Iterator[None]:
    """Report a failed assertion or a rejected request in the block as a broken rule."""
    try:
        yield
    except (AssertionError, RefusedError) as error:
        raise BrokenRuleError(name) from error


class Holding(NamedTuple):
    """A stored ticket with its order and event."""

    listing: Listing
    order: Document
    ticket: Document

    @property
    def id(self) -> str:
        return str(self.ticket["id"])

    @property
    def holder(self) -> str:
        """The ID with which the holder authenticates. A guest buyer has one for each order."""
        is_guest = self.order.get("guestBuyer", {}).get("email")
        buyer_id = recipient_id(self.order["_id"]) if is_guest else self.order["userId"]
        return str(self.ticket.get("holderId", buyer_id))

    @property
    def is_valid(self) -> bool:
        """Whether the ticket is paid and was neither revoked, listed nor charged back."""
        return (
            self.ticket["status"] in {"ACTIVE", "USED"}
            and self.order["status"] == "COMPLETED"
            and not self.listing.is_cancelled
            and not _disputed(self.order, "open")
        )


@dataclass
class Visit:
    """The check-ins of a ticket that the simulation has made and not undone.

    Args:
        had_code: whether a check-in used the ticket's code, which proves that its holder came.
    """

    event_id: str
    entered_at: datetime
    had_code: bool = False
    is_inside: bool = True


def _disputed(order: Document, state: str) -> int:
    disputes = order.get("payment", {}).get("disputes", ())
    return sum(dispute["amount"] for dispute in disputes if dispute["state"] == state)


def _paid(order: Document, name: str) -> int:
    return int(order.get("payment", {}).get(name, 0))


def _notice(routing_key: str, order: Document, user_id: str) -> tuple[str, str, str]:
    """Return a message's routing key, order and recipient. Guest buyers have their own types."""
    if "guestBuyer" in order:
        routing_key = routing_key.replace(".order.", ".guest-order.")
        if user_id == order["userId"]:
            user_id = recipient_id(order["_id"])
    return routing_key, order["_id"], user_id


def _is_owned(ticket: Document) -> bool:
    return ticket["status"] in SOLD or (ticket["status"] == "CANCELLED" and "listedAt" in ticket)


class Rules:
    """Checks one episode.

    The door and the refund rights are probed with real requests, which are slow. A probe therefore
    runs once for each combination of the facts that its result may depend on.

    Attributes:
        visits: the check-ins by ticket ID.
        holdings: all tickets of the events whose door has not closed, after the latest step.
    """

    def __init__(self, simulation: Simulation, entrance: Entrance) -> None:
        self._simulation = simulation
        self._platform: Platform = simulation.platform
        self._entrance = entrance
        self.visits: dict[str, Visit] = {}
        self.holdings: list[Holding] = []
        self._orders: dict[str, Document] = {}
        self._debts: dict[str, int] = {}
        self._rows_read = {"outbox": 0, "ledger": 0}
        self._balances: defaultdict[str, Counter[str]] = defaultdict(Counter)
        self._probed: set[Hashable] = set()
        self._probes = cycle(PROBES)
        self._transaction_ids: set[str] = set()
        self._last_transaction_at = 0
        self._surplus: defaultdict[str, Counter[str]] = defaultdict(Counter)
        self._counted_ids: set[str] = set()

    async def _load(self) -> defaultdict[str, list[Document]]:
        """Read all collections with one command. Read only the new messages and ledger entries."""
        stages: list[Document] = []
        for name in (*stock_audit.COLLECTIONS, "sellers", "settlements", *self._rows_read):
            pipeline = [
                {"$skip": self._rows_read.get(name, 0)},
                {"$replaceWith": {"collection": name, "row": "$$ROOT"}},
            ]
            stages.append({"$unionWith": {"coll": name, "pipeline": pipeline}})
        rows = defaultdict(list)
        async for item in await self._platform.database["none"].aggregate(stages, batchSize=10_000):
            rows[item["collection"]].append(item["row"])
        for name in self._rows_read:
            self._rows_read[name] += len(rows[name])
        return rows

    async def check(self) -> None:
        rows = await self._load()
        listings = {listing.id: listing for listing in self._simulation.listings}
        sales = {sale.order.id: sale for sale in self._simulation.sales}
        changed = [order for order in rows["orders"] if order != self._orders.get(order["_id"])]
        now = self._platform.clock()
        self.holdings = [
            Holding(listing, order, ticket)
            for order in rows["orders"]
            if now < (listing := listings[order["eventId"]]).closes_at
            if "doorSale" not in order  # These guests are inside, and have no code.
            for ticket in order["tickets"]
        ]
        with rule(STOCK):
            StockAudit(**{name: rows[name] for name in stock_audit.COLLECTIONS}).check()
        with rule(LEDGER):
            self._check_ledger(rows, changed)
        with rule(PRICE):
            for order in changed:
                if sale := sales.get(order["_id"]):
                    self._check_price(sale, order)
        with rule(NOTICE):
            self._check_notices(rows, changed, listings)
        with rule(PAYOUT):
            self._check_payouts(sales, listings)
        with rule(ENTRY):
            for order in changed:
                self._check_suspension(order)
            for holding in self.holdings:
                await self._check_entry(holding)
        with rule(REFUND_RIGHT):
            for holding in self.holdings:
                if sale := sales.get(holding.order["_id"]):
                    await self._check_refund_right(sale, holding)
        self._orders.update((order["_id"], order) for order in changed)

    def _check_ledger(self, rows: dict[str, list[Document]], changed: list[Document]) -> None:
        for entry in rows["ledger"]:
            assert sum(entry["moved"].values()) == 0, entry
            self._balances[entry["currency"]].update(entry["moved"])
            if "eventId" in entry:
                self._balances[entry["_id"].partition(":")[0]].update(entry["moved"])
        for order in changed:
            left = _paid(order, "received") - _paid(order, "refunded") - _disputed(order, "lost")
            assert self._balances[order["_id"]]["provider"] == max(left, 0), order
        for currency in self._platform.settings.currencies:
            settlements = [row for row in rows["settlements"] if row["currency"] == currency]
            fees = sum(row.get("totals", {}).get("fee", 0) for row in settlements)
            debt = sum(row.get("debts", {}).get(currency, 0) for row in rows["sellers"])
            assert self._balances[currency]["platform_fee"] == -fees, currency
            assert self._balances[currency]["organizer_debt"] == debt, currency

    def _check_price(self, sale: Sale, order: Document) -> None:
        """Compare the quote with the order, the payment page and the money that arrived."""
        shown = sale.shown
        session = self._simulation.sessions.get(sale.order.checkout.id)
        assert (session["amount_total"], session["currency"]) == (
            shown.total,
            shown.currency.lower(),
        )
        assert sum(ticket["price"] for ticket in order["tickets"]) == shown.total, order
        assert _paid(order, "received") in {0, shown.total}, order

    def _check_notices(
        self, rows: dict[str, list[Document]], changed: list[Document], listings: dict[str, Listing]
    ) -> None:
        """Check that the step has published a message for each user who lost something in it."""
        notices = set()
        for row in rows["outbox"]:
            payload = json.loads(row["body"])["payload"]
            subject = payload.get("orderId") or payload.get("eventId")
            for user_id in (payload.get("userId"), payload.get("creatorId")):
                notices.add((row["routingKey"], subject, user_id))
        for order in changed:
            if "guest" not in order and "channel" not in order:  # The others have no addresses.
                seller = listings[order["eventId"]].seller
                for routing_keys, user_id in self._losses(order, seller):
                    expected = {_notice(key, order, user_id) for key in routing_keys}
                    assert expected & notices, (self._orders.get(order["_id"]), order)
        for settlement in rows["settlements"]:
            event_id = settlement["_id"]
            if settlement.get("debt", 0) > self._debts.get(event_id, 0):
                seller = listings[event_id].seller
                assert ("payments.payout.updated", event_id, seller) in notices, settlement
            self._debts[event_id] = settlement.get("debt", 0)

    def _losses(self, order: Document, seller: str) -> Iterator[tuple[set[str], str]]:
        """Yield each user who lost something in an order, with the messages that can say so."""
        payer = order["userId"]
        before = self._orders.get(order["_id"], {})
        old_tickets = {ticket["id"]: ticket for ticket in before.get("tickets", ())}
        for ticket in order["tickets"]:
            old = old_tickets.get(ticket["id"], {"status": "PENDING_PAYMENT"})
            if old["status"] in UNPAID and ticket["status"] not in UNPAID:
                old = {"status": "ACTIVE"}  # One step can confirm an order and change it again.
            holder = ticket.get("holderId", payer)
            is_revoked = _is_owned(old) and not _is_owned(ticket)
            is_suspended = (old["status"], ticket["status"]) == ("ACTIVE", "DISPUTED")
            if is_revoked or is_suspended:
                yield {REFUNDED, DISPUTED, HOLDER_UPDATED}, holder
            if old.get("holderId", payer) != holder:
                yield {HOLDER_UPDATED}, old.get("holderId", payer)
        is_unfulfilled = all(ticket["status"] in UNPAID for ticket in order["tickets"])
        if is_unfulfilled and _paid(order, "received") > _paid(before, "received"):
            yield {REFUNDED, DISPUTED}, payer
        if any(_disputed(order, state) > _disputed(before, state) for state in ("open", "lost")):
            yield {DISPUTED}, seller
        failed = [len(item.get("payment", {}).get("failedRefunds", ())) for item in (before, order)]
        left = _paid(order, "received") - _paid(order, "refunded") - _disputed(order, "lost")
        is_owed = left > 0 and order.get("refundDue", 0) > _paid(order, "refunded")
        if is_owed and failed[1] > max(failed[0], order.get("retriedRefunds", 0)):
            yield {"payments.order.refund-failed"}, payer

    def _check_payouts(self, sales: dict[str, Sale], listings: dict[str, Listing]) -> None:
        """Add up what the provider has received and sent for each organizer.

        A chargeback is the bank's decision, and a refund in the dashboard is an administrator's.
        So are the debt limit and an approval.
        """
        store = self._platform.simulator.store
        for transaction in store.list_objects(TRANSACTIONS, self._last_transaction_at)[::-1]:
            if transaction["id"] in self._transaction_ids:
                continue
            self._transaction_ids.add(transaction["id"])
            self._last_transaction_at = transaction["created"]
            source = store.get(transaction["source"] or "") or {}
            if listing := self._listing_of(source, sales, listings):
                self._counted_ids.add(source["id"])
                surplus = self._surplus[listing.seller]
                surplus[listing.currency] += transaction["amount"]
                if transaction["amount"] < 0:
                    self._check_deficit(surplus, listing.currency, source)

    def _check_deficit(self, surplus: Counter[str], currency: str, source: Object) -> None:
        if source["object"] == "transfer":
            assert surplus[currency] >= 0, source
        elif surplus[currency] < 0:
            rates = units_per_dollar()
            deficit = sum(
                -amount / MINOR_UNITS[code] * rates["EUR"] / rates[code]
                for code, amount in surplus.items()
                if amount < 0
            )
            assert deficit <= self._platform.settings.debt_limit, (surplus, source)

    def _listing_of(
        self, source: Object, sales: dict[str, Sale], listings: dict[str, Listing]
    ) -> Listing | None:
        """Return the event of a charge, a transfer, or a refund that no administrator decided."""
        kind = source.get("object")
        if kind == "transfer":
            return listings[source["transfer_group"]]
        if kind not in {"charge", "refund"} or not source["metadata"]:
            return None
        payment = self._platform.simulator.store.require("payment_intent", source["payment_intent"])
        order_id = payment["metadata"]["orderId"]
        is_approved = kind == "refund" and order_id in self._simulation.approved_ids
        # The failure of a refund that was counted is counted too.
        if is_approved and source["id"] not in self._counted_ids:
            return None
        return sales[order_id].listing

    def _check_suspension(self, order: Document) -> None:
        """Check that only a chargeback suspends a ticket. An inquiry has withdrawn no funds."""
        if _disputed(order, "open") or any(
            item["status"] == "DISPUTED" for item in order["tickets"]
        ):
            payment = self._platform.simulator.store.require(
                "payment_intent", order["payment"]["id"]
            )
            assert not payment["dispute"]["status"].startswith("warning_"), order

    def _is_new(self, *situation: Hashable) -> bool:
        is_new = situation not in self._probed
        self._probed.add(situation)
        return is_new

    def _circumstances(self, holding: Holding) -> Hashable:
        """Return the facts about a ticket's holder and past that no right may depend on."""
        ticket = holding.ticket
        measures = self._simulation.measures
        return (
            ticket["status"],
            ticket.get("generation"),
            ticket.get("listingCount"),
            "guest" in holding.order,
            "guestBuyer" in holding.order,
            len(holding.order.get("disputeHistory", ())),
            "inquiries" in holding.order.get("payment", {}),
            holding.id in self.visits,
            measures.get(holding.holder),
            measures.get(holding.listing.seller),
            measures.get(holding.listing.id),
        )

    def may_enter(self, holding: Holding) -> bool:
        """Return whether the re-entry rule lets a ticket in."""
        visit = self.visits.get(holding.id)
        reentry = holding.listing.reentry
        return not visit or reentry == "free" or (reentry != "never" and not visit.is_inside)

    async def _check_entry(self, holding: Holding) -> None:
        listing = holding.listing
        may_enter = self.may_enter(holding)
        # A guest who is inside needs the code to check out.
        if not holding.is_valid or (not may_enter and listing.reentry == "never"):
            return
        door = listing.last_entry, listing.announces_last_entry, listing.reentry
        event = listing.id, listing.start, listing.address, door
        if not self._is_new(ENTRY, event, may_enter, self._circumstances(holding)):
            return
        code = await self._entrance.display(holding.holder, holding.id)
        assert code is not None, holding
        if not may_enter:
            return
        for _ in range(2 if self._is_new(ENTRY, event) else 1):
            scanner, is_last = next(self._probes)
            at = listing.closes_at - timedelta(seconds=1) if is_last else listing.start
            at = max(at, self._platform.clock())
            verdict = await self._entrance.preview(listing, code, scanner, at)
            assert verdict == "accepted", (scanner, at, holding)

    def promised_percent(self, sale: Sale, holding: Holding) -> int | None:
        """Return the share of the price that the holder can get back now, if there is a right."""
        listing = holding.listing
        now = self._platform.clock()
        is_paid = holding.ticket["price"] and _paid(holding.order, "received")
        has_come = holding.id in self.visits and self.visits[holding.id].had_code
        if not holding.is_valid or not is_paid or has_come:
            return None
        if "table" in holding.order:  # A table is returned only as a whole.
            return None
        is_upcoming = now < listing.start
        if listing.moved_at and holding.order["createdAt"] <= listing.moved_at:
            period = WITHDRAWAL_PERIOD if is_upcoming else MIN_WITHDRAWAL_PERIOD
            if now < listing.moved_at + period:
                return 100
        has_redeemed = any("redemptions" in item for item in holding.ticket.get("addOns", ()))
        if not is_upcoming or has_redeemed:
            return None
        hours_left = (max(listing.start, sale.agreed_start) - now) / timedelta(hours=1)
        tiers = [tier for tier in sale.shown.refund_policy if hours_left > tier.hours_before]
        return max((tier.percent for tier in tiers), default=None)

    async def _check_refund_right(self, sale: Sale, holding: Holding) -> None:
        percent = self.promised_percent(sale, holding)
        listing = holding.listing
        is_intact = not holding.order.get("refundDue") and not _paid(holding.order, "refunded")
        event = listing.id, listing.start, listing.address, listing.policy
        is_upcoming = self._platform.clock() < listing.start
        situation = event, is_upcoming, percent, is_intact, self._circumstances(holding)
        if percent is None or not self._is_new(REFUND_RIGHT, *situation):
            return
        refunds = self._platform.pod.refunds
        holder = as_user(holding.holder)
        if holding.holder == sale.order.buyer_id:
            quote = await refunds.quote_return(holder, sale.order.id, [holding.id])
        else:
            quote = await refunds.quote_held_ticket(holder, holding.id)
        # A late payment or a dispute can extend the period for a withdrawal.
        assert quote.percent == percent or (listing.moved_at and quote.percent == 100), holding
        if is_intact:
            # Three-digit currencies are rounded to ten minor units.
            rounding = 5 if listing.currency == "KWD" else 0.5
            price = holding.ticket["price"] - sum(
                item["unitPrice"] * len(item.get("redemptions", ()))
                for item in holding.ticket.get("addOns", ())
            )
            assert abs(quote.amount - price * quote.percent / 100) <= rounding, holding
