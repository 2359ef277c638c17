"""An event's accounts: places and money, counted anew from the orders and compared."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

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
    """The use case, on ports; it only reads, so a snapshot does as its transaction."""

    async def of(self, event_id: str) -> Statement:
        """Return an event's statement, as of one moment; without types nothing was ever sold."""

        async def work() -> Statement:
            types = await self.types.every(event_id)
            tally = _Tally()
            async for order in self.orders.of_event(event_id):
                tally.add(order)
            return _statement(event_id, types, tally, await self.ledger.balances(event_id))

        return await self.transaction(work)


@dataclass
class _Tally:
    """Sums over orders, which are not kept: those of a large event would not fit into a pod."""

    held: Counter[str] = field(default_factory=Counter)
    sold: Counter[str] = field(default_factory=Counter)
    currencies: set[str] = field(default_factory=set)
    underpaid: list[str] = field(default_factory=list)
    received: int = 0
    refunded: int = 0
    lost: int = 0
    left: int = 0
    owed: int = 0
    unpaid: int = 0

    def add(self, order: Order) -> None:
        (held, sold) = places(order.tickets)
        paid = order.payment
        total = order.total
        self.held.update(held)
        self.sold.update(sold)
        self.currencies.add(order.currency)
        self.received += paid.received
        self.refunded += min(paid.refunded, paid.received)
        self.lost += paid.lost
        self.left += paid.left
        self.owed += order.owed
        if total and not paid.received:
            self.unpaid += sum(ticket.status in SOLD for ticket in order.tickets)
        elif paid.received < total and order.has_tickets(*SOLD):
            self.underpaid.append(
                f"PROBLEM {order.id} has good tickets for {paid.received} of {total}"
            )


def _statement(
    event_id: str, types: Sequence[TicketType], tally: _Tally, ledger: Mapping[str, int]
) -> Statement:
    return Statement(
        event_id=event_id,
        currency=min(tally.currencies, default=currency_of(types)),
        types=types,
        received=tally.received,
        refunded=tally.refunded,
        lost=tally.lost,
        owed=tally.owed,
        unpaid=tally.unpaid,
        misplaced=_places(types, tally.held, tally.sold),
        miscounted=[
            *tally.underpaid,
            *_money(ledger, tally.owed, tally.left),
            *_currencies(sorted(tally.currencies)),
        ],
    )


def _places(types: Sequence[TicketType], held: Counter[str], sold: Counter[str]) -> Sequence[str]:
    return [
        f"PROBLEM {one.name}: {held[one.id]} held and {sold[one.id]} sold tickets were found"
        for one in types
        if (one.held, one.sold) != (held[one.id], sold[one.id])
        or one.capacity != one.free + one.held + one.sold
        or one.free < -one.overbooked
    ]


def _currencies(found: Sequence[str]) -> Sequence[str]:
    return [f"PROBLEM orders in {' and '.join(found)} were added up"] if len(found) > 1 else []


def _money(ledger: Mapping[str, int], owed: int, left: int) -> Sequence[str]:
    found = []
    if ledger.get("provider", 0) != left:
        found.append(
            f"PROBLEM {ledger.get('provider', 0)} is there by the ledger, {left} by orders"
        )
    if sum(ledger.values()):
        found.append(f"PROBLEM the ledger sums to {sum(ledger.values())}")
    if ledger.get("buyers", 0) != -owed:
        found.append(f"PROBLEM {-ledger.get('buyers', 0)} is owed by the ledger, {owed} by orders")
    return found
