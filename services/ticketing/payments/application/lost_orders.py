"""Tracks and refunds the payments of orders that a restore lost."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.errors import UnavailableError
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Transaction
from services.ticketing.core.domain.orders import Payment
from services.ticketing.payments.application.lost_order_notices import LostOrderNotices
from services.ticketing.payments.application.ports import PaymentProvider
from services.ticketing.payments.domain import LostOrder
from services.ticketing.payments.storage.lost_orders import MongoLostOrders

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class LostOrderUseCases:
    """Expires the Checkout Sessions of lost orders and refunds them, once the site is open."""

    lost_orders: MongoLostOrders
    provider: PaymentProvider | None
    notices: LostOrderNotices | None
    transaction: Transaction
    clock: Clock = utc_now

    async def settle(self, order_id: str, payment: Payment) -> LostOrder | None:
        """Apply a payment update idempotently. Return None if it is not for a lost order."""
        lost_order = await self.lost_orders.find(order_id, payment.id)
        if lost_order is None:
            return None
        return await self._update(
            lost_order, lambda stored: replace(stored, payment=stored.payment.merged(payment))
        )

    async def approve_refunds(self) -> None:
        """Schedule the refund of all lost orders that were only listed."""
        async for lost_order in self.lost_orders.iter_all():
            await self._update(lost_order, lambda stored: replace(stored, is_refund_approved=True))

    async def suspend_refunds(self) -> None:
        """Only list all lost orders, including those whose refund is already scheduled."""
        async for lost_order in self.lost_orders.iter_all():
            await self._update(lost_order, lambda stored: replace(stored, is_refund_approved=False))

    async def _update(
        self, lost_order: LostOrder, change: Callable[[LostOrder], LostOrder]
    ) -> LostOrder:
        async def work() -> LostOrder:
            before = await self.lost_orders.find(lost_order.id) or lost_order
            after = change(before)
            if after != before:
                after = replace(after, version=before.version + 1)
                await self.lost_orders.save(before, after)
            return after

        return await self.transaction(work)

    async def run(self) -> None:
        """Process lost orders in the background until cancelled."""
        if self.lost_orders.is_empty:
            await asyncio.Event().wait()
        await self.lost_orders.poller.run(self.process_next_due)

    async def process_next_due(self) -> bool:
        """Send one refund or expire one Checkout Session. Return False if nothing is due."""
        lost_order = await self.lost_orders.claim_due(self.clock())
        if lost_order is None or self.provider is None or self.notices is None:
            return False
        try:
            if lost_order.refundable_now:
                # A crash after the refund would leave nothing due, so the announcement is first.
                # A later restore finds the payment refunded, and does not announce it again.
                await self.notices.announce_refund(lost_order)
                payment = await self.provider.refund(lost_order)
            else:
                payment = await self.provider.expire_session_by_id(lost_order.payment.session_id)
        except UnavailableError as error:
            log.warning("payment provider unavailable", order=lost_order.id, error=str(error))
        else:
            await self.settle(lost_order.id, payment)
        return True
