"""Checks ticketing's books against the payment simulator's own records."""

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import TypeVar

import msgspec

from services.kit.storage.documents import from_document
from services.ticketing.accounting.domain.receipts import Receipt
from services.ticketing.accounting.domain.sellers import Seller
from services.ticketing.accounting.domain.settlements import Settlement
from services.ticketing.core.domain.orders import Order
from simulators.payments.balance import TRANSACTIONS
from simulators.payments.store import Object
from ticketing.money_harness import Platform

T = TypeVar("T", bound=msgspec.Struct)
OPEN_CHARGEBACKS = ("needs_response", "under_review")


@dataclass
class Flows:
    """The money that buyers moved at the provider, in minor units.

    Args:
        overdrawn: what lost disputes took in addition to refunds of the same money.
        disputed: what the provider withholds for open disputes.
        owed_to_buyers: the refunds that ticketing has not sent yet.
    """

    received: int = 0
    refunded: int = 0
    refunded_by_bank: int = 0
    charged_back: int = 0
    overdrawn: int = 0
    disputed: int = 0
    owed_to_buyers: int = 0

    def add(self, payment: Object, refunds: Sequence[Object], order: Order) -> None:
        dispute = payment["dispute"] or {"status": "won", "amount": 0}
        refunded = sum(refund["amount"] for refund in refunds if refund["status"] != "failed")
        refunded += order.payment.refunded_by_bank
        self.refunded_by_bank += order.payment.refunded_by_bank
        charged_back = dispute["amount"] if dispute["status"] == "lost" else 0
        self.received += payment["amount"]
        self.refunded += refunded
        self.charged_back += charged_back
        self.overdrawn += max(refunded + charged_back - payment["amount"], 0)
        self.disputed += dispute["amount"] if dispute["status"] in OPEN_CHARGEBACKS else 0
        self.owed_to_buyers += order.owed

    @property
    def revenue(self) -> int:
        returned = self.refunded + self.charged_back - self.overdrawn
        return self.received - returned - self.owed_to_buyers


@dataclass
class Audit:
    """The provider's records next to ticketing's. Use `audit` to load and check them."""

    platform: Platform
    orders: dict[str, Order]
    settlements: list[Settlement]
    sellers: list[Seller]
    receipts: list[Receipt]
    transactions: list[Object]
    by_event: defaultdict[str, Flows] = field(default_factory=lambda: defaultdict(Flows))
    by_currency: defaultdict[str, Flows] = field(default_factory=lambda: defaultdict(Flows))

    def add_payments(self) -> None:
        store = self.platform.simulator.store
        for transaction in self.transactions:
            if transaction["type"] == "charge":
                charge = store.require("charge", transaction["source"])
                payment = store.require("payment_intent", charge["payment_intent"])
                order = self.orders[payment["metadata"]["orderId"]]
                refunds = self.platform.refunds(payment["id"])
                self.by_event[order.event_id].add(payment, refunds, order)
                self.by_currency[payment["currency"].upper()].add(payment, refunds, order)

    def _provider_sum(self, currency: str, name: str, *types: str) -> int:
        return sum(
            transaction[name]
            for transaction in self.transactions
            if transaction["currency"] == currency.lower()
            and (not types or transaction["type"] in types)
        )

    async def check_currency(self, currency: str) -> None:
        flows = self.by_currency[currency]
        ledger = await self.platform.ledger(currency)
        settlements = [item for item in self.settlements if item.currency == currency]
        by_bank = sum(
            payout.amount
            for settlement in settlements
            for payout in settlement.payouts
            if not payout.destination
        )
        payouts = by_bank - self._provider_sum(currency, "amount", "transfer", "transfer_refund")
        fees = sum(settlement.totals.fee for settlement in settlements)
        debt = sum(seller.debt(currency) for seller in self.sellers)
        owed_to_sellers = sum(item.owed + item.totals.held for item in settlements)
        still_owed = owed_to_sellers - debt + flows.owed_to_buyers
        returned = flows.refunded + flows.charged_back - flows.overdrawn
        assert flows.received == returned + payouts + fees + still_owed, currency

        assert ledger.total() == 0, currency
        balance = self.platform.simulator.balance.total(currency.lower())
        assert ledger["provider"] == balance + flows.disputed, currency
        assert ledger["provider_fees"] == self._provider_sum(currency, "fee")
        to_bank = -self._provider_sum(currency, "amount", "payout", "topup")
        assert ledger["bank"] == to_bank - by_bank - flows.refunded_by_bank
        assert ledger["platform_fee"] == -fees
        assert ledger["organizer_debt"] == debt
        assert ledger["organizer_payable"] + ledger["vat"] + ledger["disputes"] == -owed_to_sellers
        assert ledger["dispute_losses"] == flows.overdrawn
        assert ledger["buyers"] == -flows.owed_to_buyers
        assert ledger["tickets"] == ledger["adjustments"] == 0

    def check_settlements(self) -> None:
        assert {settlement.id for settlement in self.settlements} == self.by_event.keys()
        for settlement in self.settlements:
            flows = self.by_event[settlement.id]
            assert settlement.totals.received == flows.received, settlement
            assert settlement.totals.revenue == flows.revenue, settlement
            assert 0 <= settlement.totals.held <= flows.disputed, settlement
            assert settlement.owed >= 0, settlement
            recorded = [
                (payout.reference, payout.amount, payout.destination)
                for payout in settlement.payouts
                if payout.state == "sent" and payout.destination
            ]
            sent = [
                (transfer["id"], transfer["amount"], transfer["destination"])
                for transfer in self.platform.transfers(settlement.id)
            ]
            assert sorted(recorded) == sorted(sent), settlement
        assert all(debt >= 0 for seller in self.sellers for debt in seller.debts.values())

    def check_receipts(self) -> None:
        numbers = defaultdict(list)
        gross: Counter[str] = Counter()
        vat: Counter[str] = Counter()
        for receipt in self.receipts:
            numbers[receipt.seller_id].append(int(receipt.number))
            sign = 1 if receipt.kind == "receipt" else -1
            event_id = self.orders[receipt.order_id].event_id
            gross[event_id] += sign * receipt.total
            vat[event_id] += sign * sum(tax.vat for tax in receipt.taxes)
        for used in numbers.values():
            assert sorted(used) == list(range(1, len(used) + 1))
        for settlement in self.settlements:
            assert gross[settlement.id] == settlement.totals.revenue, settlement
            assert vat[settlement.id] == settlement.totals.vat, settlement
        documented = Counter(item.order_id for item in self.receipts if not item.corrects)
        online = [item for item in self.orders.values() if item.door_sale is None]
        sold = [item.id for item in online if item.total and item.was_confirmed]
        assert documented == Counter(sold)


async def _load(platform: Platform, collection: str, kind: type[T]) -> list[T]:
    return [from_document(row, kind) async for row in platform.database[collection].find()]


async def audit(platform: Platform) -> Audit:
    """Assert that the books agree with the provider.

    All webhook events must be processed, and no refund may be waiting for funds.
    """
    assert await platform.reconcile() == {}
    books = Audit(
        platform=platform,
        orders={order.id: order for order in await _load(platform, "orders", Order)},
        settlements=await _load(platform, "settlements", Settlement),
        sellers=await _load(platform, "sellers", Seller),
        receipts=await _load(platform, "receipts", Receipt),
        transactions=platform.simulator.store.list_objects(TRANSACTIONS),
    )
    books.add_payments()
    books.check_settlements()
    books.check_receipts()
    for currency in books.by_currency:
        await books.check_currency(currency)
    return books
