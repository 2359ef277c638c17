"""Moves the stock of add-ons when an order changes."""

from collections import Counter
from dataclasses import dataclass

from services.contracts.errors import ConflictError
from services.kit.runtime.clock import Clock, utc_now
from services.ticketing.core.domain.add_ons import unavailable_error
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.storage.add_ons import MongoAddOns


@dataclass(frozen=True, kw_only=True)
class AddOnStock:
    """Changes the counters in the caller's transaction. Other orders cost no command."""

    add_ons: MongoAddOns
    clock: Clock = utc_now

    async def try_apply(self, before: Order | None, after: Order) -> bool:
        """Take and release an order's units. If too few are left, return False."""
        gained = _ordered_units(after) - _ordered_units(before)
        applied: dict[str, int] = {}
        for add_on_id, units in _changes(before, after).items():
            if units < 0 or add_on_id not in gained:
                # A unit that an offline device handed out on a refunded ticket is gone in any case.
                await self.add_ons.change_taken(add_on_id, units)
            elif not await self.add_ons.try_take(add_on_id, units, self.clock()):
                await self._undo(applied)
                return False
            applied[add_on_id] = units
        return True

    async def revert(self, before: Order | None, after: Order) -> None:
        """Undo `try_apply`. Other orders share the transaction, so it cannot be aborted."""
        await self._undo(_changes(before, after))

    async def find_shortage(self, order: Order) -> ConflictError | None:
        """Return the error for an order that was not stored, if an add-on is the reason."""
        for add_on_id, units in taken_units(order).items():
            add_on = await self.add_ons.get(add_on_id)
            if add_on is None:
                return unavailable_error()
            if add_on.available is not None and add_on.available < units:
                return unavailable_error(add_on.name)
        return None

    async def _undo(self, changes: dict[str, int]) -> None:
        for add_on_id, units in changes.items():
            await self.add_ons.change_taken(add_on_id, -units)


def taken_units(order: Order | None) -> Counter[str]:
    """Return the units that an order takes from the stock, by add-on ID."""
    units: Counter[str] = Counter()
    for ticket in order.tickets if order else ():
        for add_on in ticket.add_ons:
            units[add_on.id] += add_on.quantity if ticket.holds_add_ons else add_on.redeemed
    return units


def _ordered_units(order: Order | None) -> Counter[str]:
    units: Counter[str] = Counter()
    for ticket in order.tickets if order else ():
        if ticket.holds_add_ons:
            units.update({add_on.id: add_on.quantity for add_on in ticket.add_ons})
    return units


def _changes(before: Order | None, after: Order) -> dict[str, int]:
    changes = taken_units(after)
    changes.subtract(taken_units(before))
    return {add_on_id: units for add_on_id, units in changes.items() if units}
