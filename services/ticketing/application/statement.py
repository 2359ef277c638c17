"""An event's accounts: places and money, counted anew from the orders and compared."""

from collections.abc import Mapping, Sequence

import msgspec

from services.ticketing.application.ports import Ports
from services.ticketing.domain.money import DIGITS, major
from services.ticketing.domain.orders import SOLD, Order, places
from services.ticketing.domain.ticket_types import TicketType, currency_of


class Statement(msgspec.Struct, frozen=True, kw_only=True):
    """What was sold for an event, and what does not add up; amounts are in the minor unit.

    Args:
        types: withdrawn ones among them.
        received: what buyers paid.
        refunded: what went back.
        lost: what banks took back after a dispute.
        owed: what has yet to go back.
        unpaid: good tickets of orders that cost something and that nobody paid.
        misplaced: empty as long as capacity is free, held and sold places.
        miscounted: empty as long as money that came in is tickets and refunds.
    """

    event_id: str
    currency: str
    types: Sequence[TicketType]
    received: int
    refunded: int
    lost: int
    owed: int
    unpaid: int
    misplaced: Sequence[str]
    miscounted: Sequence[str]

    @property
    def problems(self) -> Sequence[str]:
        """What does not add up."""
        return [*self.misplaced, *self.miscounted]

    def __str__(self) -> str:
        def amount(minor: int) -> str:
            digits = DIGITS[self.currency]
            return f"{major(minor, self.currency):,.{digits}f} {self.currency}"

        places = [
            f"{one.name}: {one.capacity} places = "
            f"{one.free} free + {one.held} held + {one.sold} sold"
            for one in self.types
        ]
        kept = amount(self.received - self.refunded - self.lost - self.owed)
        money = (
            f"{amount(self.received)} received = {kept} for tickets + {amount(self.refunded)} "
            f"refunded + {amount(self.owed)} to be refunded + {amount(self.lost)} lost to "
            f"disputes; {self.unpaid} tickets unpaid"
        )
        verdict = self.problems or ["It adds up."]
        return "\n".join([f"event {self.event_id}", *places, money, *verdict])


class StatementUseCases(Ports):
    """The use case, on ports."""

    async def of(self, event_id: str) -> Statement:
        """Return an event's statement, as of one moment; without types nothing was ever sold."""

        async def work() -> Statement:
            types = await self.types.every(event_id)
            orders = [order async for order in self.orders.of_event(event_id)]
            return _statement(event_id, types, orders, await self.ledger.balances(event_id))

        return await self.transaction(work)


def _statement(
    event_id: str,
    types: Sequence[TicketType],
    orders: Sequence[Order],
    ledger: Mapping[str, int],
) -> Statement:
    unpaid = [order for order in orders if order.total and not order.payment.received]
    return Statement(
        event_id=event_id,
        currency=orders[0].currency if orders else currency_of(types),
        types=types,
        received=sum(order.payment.received for order in orders),
        refunded=sum(min(order.payment.refunded, order.payment.received) for order in orders),
        lost=sum(order.payment.lost for order in orders),
        owed=sum(order.owed for order in orders),
        unpaid=sum(ticket.status in SOLD for order in unpaid for ticket in order.tickets),
        misplaced=_places(types, orders),
        miscounted=[*_money(ledger, orders), *_currencies(orders)],
    )


def _places(types: Sequence[TicketType], orders: Sequence[Order]) -> Sequence[str]:
    held, sold = places([ticket for order in orders for ticket in order.tickets])
    return [
        f"PROBLEM {one.name}: {held[one.id]} held and {sold[one.id]} sold tickets were found"
        for one in types
        if (one.held, one.sold) != (held[one.id], sold[one.id])
        or one.capacity != one.free + one.held + one.sold
        or one.free < 0
    ]


def _currencies(orders: Sequence[Order]) -> Sequence[str]:
    found = sorted({order.currency for order in orders})
    return [f"PROBLEM orders in {' and '.join(found)} were added up"] if len(found) > 1 else []


def _money(ledger: Mapping[str, int], orders: Sequence[Order]) -> Sequence[str]:
    owed, left = sum(one.owed for one in orders), sum(one.payment.left for one in orders)
    found = [
        f"PROBLEM {one.id} has good tickets for {one.payment.received} of {one.total}"
        for one in orders
        if 0 < one.payment.received < one.total and one.has_tickets(*SOLD)
    ]
    if ledger.get("provider", 0) != left:
        found.append(
            f"PROBLEM {ledger.get('provider', 0)} is there by the ledger, {left} by orders"
        )
    if sum(ledger.values()):
        found.append(f"PROBLEM the ledger sums to {sum(ledger.values())}")
    if ledger.get("buyers", 0) != -owed:
        found.append(f"PROBLEM {-ledger.get('buyers', 0)} is owed by the ledger, {owed} by orders")
    return found
