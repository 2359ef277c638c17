"""Sums up what an event's orders contain of each add-on."""

from collections import Counter, defaultdict
from dataclasses import dataclass, field
from typing import NamedTuple

from services.ticketing.add_ons.domain.redemptions import conflicts
from services.ticketing.core.domain.add_ons import Redemption, TicketAddOn
from services.ticketing.core.domain.bookings import online_revenue, sales_of
from services.ticketing.core.domain.orders import HELD, Order


class Conflict(NamedTuple):
    """A redemption that an offline device accepted, and the server would have rejected."""

    order_id: str
    order_number: str
    add_on: TicketAddOn
    redemption: Redemption
    kind: str


@dataclass
class Tally:
    """Running totals by add-on ID: `sold`, `redeemed`, `undone`, and `revenue` in minor units."""

    figures: defaultdict[str, Counter[str]] = field(default_factory=lambda: defaultdict(Counter))
    conflicts: list[Conflict] = field(default_factory=list)

    def add(self, order: Order) -> None:
        """Add an order. Its revenue is what the ledger has, as in the sales report."""
        for ticket, part, amount in sales_of(order, online_revenue(order)):
            add_on = part.add_on
            if add_on is None or ticket.status in HELD:
                continue
            self.figures[add_on.id].update(
                sold=add_on.quantity if ticket.holds_add_ons else add_on.redeemed,
                redeemed=add_on.redeemed,
                undone=sum(item.is_undone for item in add_on.redemptions),
                revenue=amount,
            )
            self.conflicts += [
                Conflict(order.id, order.number, add_on, redemption, kind)
                for redemption, kind in conflicts(add_on)
            ]
