"""Books paid orders to their event's settlement, and issues their receipts and credit notes.

This runs after the order's own transaction. A sale therefore never waits for the receipt number or
the settlement, which all sales of a seller share.
"""

from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.messages import DELETED_USER_ID
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.leases import Lease
from services.kit.storage.ports import Replica, Transaction
from services.ticketing.accounting.application.settlement_writer import SettlementWriter
from services.ticketing.accounting.domain import receipts, settlements
from services.ticketing.accounting.domain.receipts import Receipt
from services.ticketing.accounting.domain.settlements import Settlement
from services.ticketing.accounting.storage.bookings import MongoBookings
from services.ticketing.accounting.storage.receipts import MongoReceipts
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.accounting.storage.settlements import MongoSettlements
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain import bookings
from services.ticketing.core.domain.events import Event, User
from services.ticketing.core.domain.fees import PaymentSettings
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.totals import Booking, ReceiptLink, Totals, add_taxes

BOOKINGS_PER_RENEWAL = 10
BOOKINGS = Counter(
    "eventonight_bookings_total", "Payments, refunds and disputes booked to a settlement."
)


@dataclass(frozen=True, kw_only=True)
class Bookkeeping:
    """Books the difference between an order's totals and what was last booked for it.

    Args:
        lease: lets one replica run the background job, because the bookings of one seller conflict.
            Bookings are correct without it.
    """

    events: Events
    users: Replica[User]
    orders: Orders
    bookings: MongoBookings
    sellers: MongoSellers
    settlements: MongoSettlements
    settlement_writer: SettlementWriter
    receipts: MongoReceipts
    payment_settings: PaymentSettings
    transaction: Transaction
    lease: Lease
    clock: Clock = utc_now

    async def run(self) -> None:
        """Book orders in the background until cancelled."""
        await self.bookings.poller.run(self.book_batch)

    async def book_batch(self) -> bool:
        """Book several orders. Return False if none is left, or another replica is booking."""
        if not await self.lease.claim():
            return False
        for _ in range(BOOKINGS_PER_RENEWAL):
            if not await self.book_next():
                await self.lease.release()
                return False
        return True

    async def book_next(self) -> bool:
        """Book one order. Return False if none is waiting."""
        order_id = await self.bookings.claim(self.clock())
        if order_id is not None:
            await self.book(order_id)
        return order_id is not None

    async def book_event(self, event_id: str) -> None:
        """Book all orders of an event, without waiting for the background job."""
        async for order in self.orders.iter_by_event(event_id):
            if self._needs_booking(order):
                await self.book(order.id)

    async def book(self, order_id: str) -> None:
        """Book an order in a new transaction. This is idempotent."""

        async def work() -> bool:
            order = await self.orders.get(order_id)
            if order is None:
                return False
            is_changed = self._needs_booking(order)
            booking = await self._book(order) if is_changed else order.booking
            await self.bookings.finish(order_id, booking)
            return is_changed

        if await self.transaction(work):
            BOOKINGS.inc()

    def _needs_booking(self, order: Order) -> bool:
        must_exclude = self._is_test_money(order) and not order.booking.is_excluded
        return must_exclude or bookings.needs_booking(order)

    def _is_test_money(self, order: Order) -> bool:
        """Return whether an order was paid with test money, but payouts are real."""
        return self.payment_settings.is_live and order.is_test and order.payment.received > 0

    async def _exclude(self, order: Order) -> Booking:
        settlement = await self.settlements.get(order.event_id)
        # After a test payout, removing the sale would turn that payout into a real debt.
        if settlement is not None and not settlement.paid and not settlement.netted:
            changed = replace(settlement, totals=settlement.totals.plus(order.booking.totals, -1))
            await self.settlement_writer.write(settlement, changed, order.id)
        return Booking(receipts=order.booking.receipts, is_excluded=True)

    async def _book(self, order: Order) -> Booking:
        if self._is_test_money(order):
            return await self._exclude(order)
        event = await self.events.get(order.event_id) or Event()
        settlement = await self.settlements.get(order.event_id) or await self._open(order, event)
        if settlement is None:
            return Booking(is_excluded=True)
        totals = bookings.totals_of(order)
        changed = replace(
            settlement, totals=settlement.totals.plus(totals).plus(order.booking.totals, -1)
        )
        changed = await self.settlement_writer.write(settlement, changed, order.id)
        if not settlement.version or changed.is_due:
            await self.settlements.wake(changed.id, changed.payable_at)
        links = await self._issue_receipts(order, event, settlement.seller_id, totals)
        return Booking(totals=totals, receipts=(*order.booking.receipts, *links))

    async def _open(self, order: Order, event: Event) -> Settlement | None:
        """Return an empty settlement, or None if there is no organizer to pay for the order."""
        if event.creator_id in {"", DELETED_USER_ID}:
            return None
        delay = self.payment_settings.payout_delay
        return Settlement(
            id=order.event_id,
            seller_id=(await self.sellers.get_or_create(event.creator_id)).id,
            currency=order.currency,
            title=event.title,
            payable_at=settlements.payable_at(event, delay) or self.clock() + delay,
        )

    async def _issue_receipts(
        self, order: Order, event: Event, seller_id: str, totals: Totals
    ) -> list[ReceiptLink]:
        """Issue the order's receipt if it has none, and a document for a change of its revenue."""
        if not order.was_confirmed:
            return []
        issued = []
        links = order.booking.receipts
        receipt = await self.receipts.get(links[0].id) if links else None
        documented = order.booking.totals.taxes
        if receipt is None:
            receipt = await self._new_receipt(order, event, seller_id)
            documented = receipt.taxes
            issued.append(receipt)
        decrease = add_taxes(documented, totals.taxes, -1)
        if restored := add_taxes((), [tax for tax in decrease if tax.gross < 0], -1):
            number = await self.receipts.next_number(seller_id)
            issued.append(receipt.restoration(number, restored, self.clock()))
        if credited := tuple(tax for tax in decrease if tax.gross >= 0):
            number = await self.receipts.next_number(seller_id)
            issued.append(receipt.credit_note(number, credited, self.clock()))
        for document in issued:
            await self.receipts.insert(document)
        return [document.link for document in issued]

    async def _new_receipt(self, order: Order, event: Event, seller_id: str) -> Receipt:
        seller = await self.sellers.get(seller_id)
        user = await self.users.get(seller.user_id) or User()
        return receipts.for_order(
            order,
            event,
            seller_id=seller_id,
            seller=seller.receipt_details(user),
            number=await self.receipts.next_number(seller_id),
            now=self.clock(),
        )
