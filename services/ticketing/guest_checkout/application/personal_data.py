"""Erases the personal data of guest buyers, on request and after the event."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from services.kit.restore_hooks import Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Transaction
from services.kit.storage.revocations import Revocations
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.orders import ERASURE_INTERVAL_SECONDS
from services.ticketing.core.application.ports import Events, GuestAudience, GuestHoldings, Orders
from services.ticketing.core.domain import holders
from services.ticketing.core.domain.orders import Order, refunded
from services.ticketing.guest_checkout import domain
from services.ticketing.guest_checkout.storage import MongoGuestBuyerOrders
from services.ticketing.payments.application.payments import PaymentUseCases


@dataclass(frozen=True, kw_only=True)
class GuestBuyerData:
    """Anonymizes the orders of guest buyers. Accounting law requires the orders themselves."""

    events: Events
    orders: Orders
    guest_buyer_orders: MongoGuestBuyerOrders
    order_writer: OrderWriter
    payments: PaymentUseCases
    holdings: Sequence[GuestHoldings]
    audience: GuestAudience
    erasures: Revocations
    transaction: Transaction
    clock: Clock = utc_now

    async def erase(self, order: Order) -> None:
        """Erase the buyer of one order, with the same effects as an account deletion.

        An unpaid order is cancelled, unused free tickets go back on sale, and paid tickets stay
        valid.

        Raises:
            UnavailableError: the order is unpaid, and the payment provider is unavailable.
        """
        await self.payments.cancel_order(order)
        await self.transaction(partial(self._erase_on_request, order.id))

    async def reapply_erasures(self, _: Restore, __: Report) -> None:
        """Repeat the erasures that buyers requested after a restore's target."""
        async for order_id in self.erasures.restored():
            await self.transaction(partial(self._erase_on_request, order_id))

    async def _erase_on_request(self, order_id: str) -> None:
        order = await self.orders.get(order_id)
        if order is None or order.guest_buyer is None or not order.guest_buyer.email:
            return
        event = await self.events.get(order.event_id)
        own_tickets = holders.tickets_of(order, order.buyer_id)
        free_ids = [item.id for item in own_tickets if not item.price and item.status == "ACTIVE"]
        changed = order
        if free_ids and event is not None and event.is_on_sale:
            changed = refunded(order, free_ids, "CANCELLED")
        await self.erasures.add(order_id)
        await self.audience.erase(order_id)
        await self._write_anonymized(order, changed)

    async def run(self) -> None:
        """Erase expired data every hour, until cancelled."""
        while True:
            await self.erase_expired()
            await asyncio.sleep(ERASURE_INTERVAL_SECONDS)

    async def erase_expired(self) -> None:
        """Erase the buyers of past events, deleted events and unpaid orders after 30 days."""
        now = self.clock()
        event_ids = list(await self.guest_buyer_orders.event_ids_with_personal_data())
        if event_ids:
            events = await self.events.get_many(event_ids)
            ended = [key for key in event_ids if key not in events or events[key].has_ended(now)]
            await self.guest_buyer_orders.schedule_erasure(ended, now + domain.RETENTION)
            await self.guest_buyer_orders.remove_mailbox_ids(ended)
        while order_ids := await self.guest_buyer_orders.due_ids(now):
            for order_id in order_ids:
                await self.transaction(partial(self._erase_if_unneeded, order_id))

    async def _erase_if_unneeded(self, order_id: str) -> None:
        await self.guest_buyer_orders.unschedule_erasure(order_id)
        order = await self.orders.get(order_id)
        if order is None or order.guest_buyer is None:
            return
        # An order that still needs its buyer is scheduled again by a later run.
        if not domain.needs_buyer(order, await self.events.get(order.event_id), self.clock()):
            email = order.guest_buyer.email
            await self.audience.retain_visit(order.buyer_id, order.event_id, email)
            await self._write_anonymized(order, order)

    async def _write_anonymized(self, order: Order, changed: Order) -> None:
        anonymized = replace(domain.anonymized(changed), version=order.version + 1)
        await self.order_writer.write(order, anonymized)
        for holding in self.holdings:
            await holding.erase(order.buyer_id)
