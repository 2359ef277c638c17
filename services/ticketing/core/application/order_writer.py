"""Writes an order together with its stock changes, ledger entry and outgoing messages."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from services.contracts.messages import Message
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox
from services.ticketing.core.application import holder_messages
from services.ticketing.core.application.add_on_stock import AddOnStock
from services.ticketing.core.application.guest_buyer_messages import for_guest_buyer
from services.ticketing.core.application.ports import (
    Ledger,
    OfferTracker,
    OrderObserver,
    Orders,
    PromoCodeCounter,
)
from services.ticketing.core.application.stock import Stock, WriteRejectedError
from services.ticketing.core.domain import table_bookings
from services.ticketing.core.domain.orders import Order, ledger_changes
from services.ticketing.core.domain.stock import movements
from services.ticketing.core.domain.ticket_types import TicketType


@dataclass(frozen=True, kw_only=True)
class OrderWriter:
    """Stores orders, and derives the stock and ledger changes from their old and new state."""

    orders: Orders
    stock: Stock
    add_on_stock: AddOnStock
    offer_tracker: OfferTracker
    promo_code_counter: PromoCodeCounter
    ledger: Ledger
    outbox: Outbox
    observer: OrderObserver | None = None
    clock: Clock = utc_now

    async def write(self, before: Order, after: Order, *messages: Message) -> None:
        """Store a change that needs no free ticket and no promo code use, like `try_write`.

        Raises:
            WriteRejectedError: the order was not stored.
        """
        if await self.try_write(before, after, *messages) is None:
            raise WriteRejectedError(f"version {after.version} of {after.id} was rejected")

    async def try_write(
        self,
        before: Order | None,
        after: Order,
        *messages: Message,
        expected_types: Collection[TicketType] = (),
    ) -> Order | None:
        """Store an order and update the stock, ledger and outbox, in the caller's transaction.

        Use this method only for a change that can sell out, and handle the result. A rejection is
        returned, because an exception would roll back the other orders of a group commit.

        Args:
            before: the stored order, or None for a new order.
            after: the order to store. The stored tickets also record their allotments.
            messages: the messages to publish. Those about revoked received tickets are added.
            expected_types: the ticket types that a new order was priced with. Their `version` is
                an optimistic lock.

        Returns:
            The order as it was stored. None if the stock is insufficient, no table is left, a
            ticket type has changed, or the promo code cannot be used. Nothing is stored then.
        """
        if _takes_table(before, after):
            if (seated := await self._seated(after)) is None:
                return None
            after = seated
        if not await self.promo_code_counter.apply(before, after):
            return None
        if not await self.add_on_stock.try_apply(before, after):
            await self.promo_code_counter.revert(before, after)
            return None
        plan = await self.stock.apply_order(before, after, expected_types)
        if plan is None:
            await self.add_on_stock.revert(before, after)
            await self.promo_code_counter.revert(before, after)
            return None
        after = plan.order
        await self.offer_tracker.record(before, after, plan.offer_type_ids)
        if before is None:
            await self.orders.insert(after)
        else:
            await self.orders.save(after)
            messages = (*messages, *await holder_messages.revocations(self.orders, before, after))
        await self.announce([(before, after)])
        if amounts := ledger_changes(before, after):
            await self.ledger.append(after, amounts, self.clock())
        if after.guest_buyer is not None:
            messages = for_guest_buyer(after.id, messages)
        if messages:
            await self.outbox.append(*messages, key=after.id, version=after.version)
        return after

    async def announce(self, changes: Sequence[tuple[Order | None, Order]]) -> None:
        """Pass changes to the observer. Call this after a bulk write of orders."""
        if self.observer is not None:
            await self.observer.record(changes)

    async def _seated(self, order: Order) -> Order | None:
        # Concurrent bookings conflict, because each also takes tickets from the zone's stock.
        ticket_type = await self.stock.ticket_types.current(order.tickets[0].type_id)
        if ticket_type is None or ticket_type.zone is None:
            return None
        others = table_bookings.bookings_of(await self.orders.list_holding_tables(ticket_type.id))
        return table_bookings.seated(ticket_type.zone, others, order)


def _takes_table(before: Order | None, after: Order) -> bool:
    if after.table is None or (before is not None and table_bookings.holds_table(before)):
        return False
    return any(movement.takes_stock for movement in movements(before, after))
