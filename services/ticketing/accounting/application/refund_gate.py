"""Decides whether a refund may be sent, given what was paid out for its event (ADR 87)."""

from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from typing import Any

from msgspec.structs import replace

from services.contracts.errors import UnavailableError
from services.contracts.messages import (
    DELETED_USER_ID,
    Message,
    OrderRefundHeld,
    OrderRefundReleased,
)
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.exchange_rates import units_per_dollar
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.accounting.application.bookkeeping import Bookkeeping
from services.ticketing.accounting.application.debt_recovery import DebtRecovery
from services.ticketing.accounting.domain.debts import exceeds_limit
from services.ticketing.accounting.domain.settlements import Settlement
from services.ticketing.accounting.storage.debts import MongoDebts
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.accounting.storage.settlements import MongoSettlements
from services.ticketing.core.application.guest_buyer_messages import for_guest_buyer
from services.ticketing.core.application.ports import Orders
from services.ticketing.core.application.upgrade import Upgrade
from services.ticketing.core.domain.fees import PaymentSettings
from services.ticketing.core.domain.money import major
from services.ticketing.core.domain.orders import Order, RefundHold

# How often a held refund is checked, in case the debt was deducted from a later payout.
RECHECK_INTERVAL = timedelta(hours=1)
# A payout that is due later than this cannot overlap with a refund that is being sent.
PAYOUT_MARGIN = timedelta(hours=1)

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class DebtLimitGate:
    """Recovers the money for a refund after a payout, and holds the refund above the debt limit."""

    orders: Orders
    sellers: MongoSellers
    settlements: MongoSettlements
    debts: MongoDebts
    bookkeeping: Bookkeeping
    recovery: DebtRecovery
    payment_settings: PaymentSettings
    upgrade: Upgrade
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def allows(self, order: Order) -> bool:
        """Return whether a claimed order's refund may be sent. Otherwise it is claimed again."""
        if not await self._is_allowed(order):
            return False
        if order.refund_hold:
            await self.transaction(partial(self._release, order))
        return True

    async def _is_allowed(self, order: Order) -> bool:
        # A payment without tickets was never part of a payout.
        if not order.was_confirmed or not self._may_be_paid(await self._settlement(order)):
            return True
        # Booking lowers a payout that has not started, or else turns the refund into debt.
        await self.bookkeeping.book(order.id)
        settlement = await self._settlement(order)
        if settlement is None:
            return True
        if settlement.in_flight and settlement.owed < settlement.in_flight.amount:
            return False  # The debt depends on the outcome of this payout.
        if not settlement.debt:
            return True
        if not _covers(order.refund_hold, order):
            try:
                await self.recovery.recover(settlement)
            except UnavailableError as error:  # The payout job tries again.
                log.warning("debt not recovered", event_id=settlement.id, error=str(error))
        return await self.transaction(partial(self._decide, order, settlement.seller_id))

    async def _settlement(self, order: Order) -> Settlement | None:
        return await self.settlements.get(order.event_id)

    def _may_be_paid(self, settlement: Settlement | None) -> bool:
        if settlement is None:
            return False
        is_near = settlement.payable_at <= self.clock() + PAYOUT_MARGIN
        return is_near or bool(settlement.payouts or settlement.netted)

    async def _decide(self, claimed: Order, seller_id: str) -> bool:
        # An administrator may have decided since the order was claimed.
        order = await self.orders.get(claimed.id) or claimed
        hold = order.refund_hold
        is_known = _covers(hold, claimed)
        if hold and is_known and hold.state == "approved":
            return True
        seller = await self.sellers.get(seller_id)
        debtors = [seller, *await self.debts.linked_debtors(seller)]
        if not exceeds_limit(debtors, self.payment_settings, units_per_dollar()):
            return True
        if hold and is_known:
            if not hold.is_announced:
                await self.debts.set_refund_hold(claimed.id, replace(hold, is_announced=True))
                await self._announce(order, OrderRefundHeld(**_ids(order)))
            await self.debts.postpone_refund(claimed.id, self.clock() + RECHECK_INTERVAL)
        else:
            # The claim expires soon, so the next check notices a reversal by another worker.
            # The buyer is notified only if that check confirms the hold.
            hold = RefundHold(seller_id=seller_id, refund_due=claimed.refund_due, state="waiting")
            await self.debts.set_refund_hold(claimed.id, hold)
            await self.upgrade.block_rollback("refund hold")
            log.warning("refund held above the debt limit", order=claimed.id, seller=seller_id)
        return False

    async def _release(self, claimed: Order) -> None:
        """End the hold on a refund, and notify the buyer once if the hold was announced."""
        order = await self.orders.get(claimed.id) or claimed
        hold = order.refund_hold
        if hold is None:
            return
        # An approval must still apply if the refund has to be sent again.
        approval = replace(hold, is_announced=False) if hold.state == "approved" else None
        await self.debts.set_refund_hold(order.id, approval)
        if hold.is_announced:
            amount = major(claimed.refundable_now, order.currency)
            message = OrderRefundReleased(**_ids(order), amount=amount, currency=order.currency)
            await self._announce(order, message)

    async def _announce(self, order: Order, message: Message) -> None:
        if order.user_id == DELETED_USER_ID:
            return
        if order.guest_buyer is not None:
            [message] = for_guest_buyer(order.id, [message])
        await self.outbox.append(message, key=order.id, version=order.version)


def _ids(order: Order) -> dict[str, Any]:
    return {
        "order_id": order.id,
        "language": order.language,
        "order_number": order.number,
        "user_id": order.user_id,
        "event_id": order.event_id,
        "event_name": order.checkout.title,
    }


def _covers(hold: RefundHold | None, order: Order) -> bool:
    """Return whether no further refund was requested since a hold was placed or decided."""
    return hold is not None and order.refund_due <= hold.refund_due
