"""Counts the uses of promo codes in the transaction that writes an order."""

from dataclasses import dataclass

from services.contracts.errors import ConflictError
from services.ticketing.core.application.buyer_orders import list_counted_orders
from services.ticketing.core.application.ports import Orders
from services.ticketing.core.domain.buyer_limits import with_same_mailbox
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.stock import movements
from services.ticketing.promo_codes.domain import (
    PromoCode,
    Usage,
    buyer_limit_error,
    invalid_code_error,
    usage_of,
)
from services.ticketing.promo_codes.storage import MongoPromoCodes


@dataclass(frozen=True, kw_only=True)
class PromoCodeUses:
    """Derives a code's counters from the old and new state of an order, and enforces its limits."""

    codes: MongoPromoCodes
    orders: Orders

    async def apply(self, before: Order | None, after: Order) -> bool:
        """Update the counters of the order's code, if it has one.

        Returns:
            False if the order needs a use and none is left, in total or for this buyer, or if it
            was placed outside the code's period. Also False if the code was edited after a new
            order was priced. The counters are unchanged then.
        """
        change = usage_of(after).minus(usage_of(before))
        if after.code is None or change == Usage():
            return True
        # The late win of a dispute can complete an order again whose tickets are already used.
        takes_tickets = any(item.takes_stock for item in movements(before, after))
        if change.uses <= 0 or not takes_tickets:
            await self.codes.add_usage(after.code.id, change, after.currency)
            return True
        code = await self.codes.take_use(
            after.code.id, change, after.currency, is_new_order=before is None
        )
        if code is None:
            return False
        is_outdated = before is None and code.version != after.code.version
        is_valid = code.rules.includes(after.created_at) and not is_outdated
        if not is_valid or await self._is_used_up_by_buyer(code, after):
            await self.revert(before, after)
            return False
        if code.allotment_id and code.uses + change.uses == code.rules.max_uses:
            await self.codes.schedule_if_used_up(code.id)
        return True

    async def revert(self, before: Order | None, after: Order) -> None:
        """Undo a successful `apply`, because other orders can share the transaction."""
        change = usage_of(before).minus(usage_of(after))
        if after.code is not None and change != Usage():
            await self.codes.add_usage(after.code.id, change, after.currency)

    async def find_rejection(self, order: Order) -> ConflictError | None:
        """Return the error for a new order that was not stored, if its code is the reason."""
        if order.code is None:
            return None
        code = await self.codes.get(order.code.id)
        if code is None or code.status_at(order.created_at) != "active":
            return invalid_code_error()
        return buyer_limit_error() if await self._is_used_up_by_buyer(code, order) else None

    async def _is_used_up_by_buyer(self, code: PromoCode, order: Order) -> bool:
        if code.rules.max_uses_per_buyer is None:
            return False
        orders = await list_counted_orders(self.orders, order)
        if code.is_standing:
            # `take_use` has written the code, so an order for another event conflicts.
            others = await self.codes.list_orders_of_other_events(code.id, order)
            own = [other for other in others if other.user_id == order.user_id]
            orders = [*orders, *with_same_mailbox(order, own, others)]
        return code.is_used_up_by(order.user_id, orders)
