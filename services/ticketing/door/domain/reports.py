"""The results of the door's queries."""

from collections.abc import Sequence
from datetime import datetime
from typing import Literal

import msgspec

from services.ticketing.core.domain.orders import Order

ScanSelection = Literal["all", "conflicts", "overrides"]


class FeedPage(msgspec.Struct, frozen=True, kw_only=True):
    """The orders that changed after a position in an event's feed, and the next position.

    Args:
        plain_orders: the orders whose tickets have always been valid, unscanned and not reissued.
        notable_orders: the other orders.
    """

    plain_orders: Sequence[Order]
    notable_orders: Sequence[Order]
    position: int
    has_more: bool


class GateCount(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The movements at one gate. Check-ins by an account have no gate."""

    gate_id: str | None = None
    entries: int = 0
    exits: int = 0
    walk_ins: int = 0


class Headcount(msgspec.Struct, frozen=True, kw_only=True):
    """The totals of an event's scan log. `arrivals` has the start and count of each interval.

    Args:
        sale_entries: the entries of box office guests, who have no code and leave as walk-ins.
    """

    gates: Sequence[GateCount]
    arrivals: Sequence[tuple[datetime, int]]
    conflicts: int
    sale_entries: int = 0

    @property
    def inside(self) -> int:
        """The number of people in the venue."""
        # Release 0.2.0 stored any number of departing walk-ins.
        walk_ins = max(sum(gate.walk_ins for gate in self.gates), -self.sale_entries)
        with_ticket = max(sum(gate.entries - gate.exits for gate in self.gates), 0)
        return max(with_ticket + walk_ins, 0)
