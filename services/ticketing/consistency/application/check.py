"""Recomputes an event's stock and balances from its orders to detect inconsistencies."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

import msgspec

from services.kit.storage.ports import Transaction
from services.ticketing.core.application.ports import Allotments, Ledger, Orders, TicketTypes
from services.ticketing.core.domain.money import DIGITS, major
from services.ticketing.core.domain.orders import SOLD, Order, count_held_and_sold
from services.ticketing.core.domain.ticket_types import TicketType, currency_of, with_event_capacity
from services.ticketing.waiting_list.storage import MongoWaitingList


class ConsistencyReport(msgspec.Struct, frozen=True, kw_only=True):
    """An event's sales totals and any inconsistencies in them. Amounts are in minor units.

    Args:
        types: all ticket types, including withdrawn ones.
        received: the amount that buyers paid.
        refunded: the amount refunded.
        lost: the amount lost in disputes.
        owed: the amount still to be refunded.
        order_count: the number of orders that the check has read.
        unpaid: the number of valid tickets in orders that have a price but no payment.
        stock_problems: mismatches between the stock counters and the orders.
        money_problems: mismatches between the payments, the tickets and the ledger.
    """

    event_id: str
    currency: str
    types: Sequence[TicketType]
    received: int
    refunded: int
    lost: int
    owed: int
    order_count: int
    unpaid: int
    stock_problems: Sequence[str]
    money_problems: Sequence[str]

    @property
    def problems(self) -> Sequence[str]:
        """All stock and money inconsistencies, as lines of text."""
        return [*self.stock_problems, *self.money_problems]

    def __str__(self) -> str:
        def amount(minor: int) -> str:
            digits = DIGITS[self.currency]
            return f"{major(minor, self.currency):,.{digits}f} {self.currency}"

        stock_lines = [
            f"{ticket_type.name}: {ticket_type.capacity} tickets = "
            f"{ticket_type.free} free + {ticket_type.held} held + "
            f"{ticket_type.allotted} allotted + {ticket_type.sold} sold"
            for ticket_type in self.types
        ]
        if capacity := _event_capacity(self.types):
            taken = sum(ticket_type.taken for ticket_type in self.types)
            stock_lines.append(f"event capacity: {taken} of {capacity} tickets are taken")
        revenue = amount(self.received - self.refunded - self.lost - self.owed)
        money_line = (
            f"{amount(self.received)} received = {revenue} for tickets + {amount(self.refunded)} "
            f"refunded + {amount(self.owed)} to be refunded + {amount(self.lost)} lost to "
            f"disputes; {self.unpaid} tickets unpaid"
        )
        verdict = self.problems or ["No inconsistencies found."]
        return "\n".join([f"event {self.event_id}", *stock_lines, money_line, *verdict])


@dataclass(frozen=True, kw_only=True)
class ConsistencyCheck:
    """Checks an event's stock and ledger in a consistent database snapshot."""

    ticket_types: TicketTypes
    allotments: Allotments
    waiting_entries: MongoWaitingList
    orders: Orders
    ledger: Ledger
    snapshot: Transaction

    async def build(self, event_id: str) -> ConsistencyReport:
        """Return an event's report. For an unknown event, `types` is empty."""

        async def work() -> ConsistencyReport:
            types = await self.ticket_types.list_all_by_event(event_id)
            tally = _Tally()
            async for order in self.orders.iter_by_event(event_id):
                tally.add(order)
            for type_id, allotted, listed, resale in await self.allotments.totals(event_id):
                tally.allotted[type_id] = allotted
                tally.listed[type_id] = listed
                tally.awaiting_resale[type_id] = resale
            for total in await self.waiting_entries.totals(event_id):
                if total.state == "waiting":
                    tally.waiting[total.type_id] = total.tickets
            return _report(event_id, types, tally, await self.ledger.balances(event_id))

        return await self.snapshot(work)


@dataclass
class _Tally:
    """Running totals over an event's orders, which may be too many to load into memory."""

    held: Counter[str] = field(default_factory=Counter)
    sold: Counter[str] = field(default_factory=Counter)
    allotted: Counter[str] = field(default_factory=Counter)
    listed: Counter[str] = field(default_factory=Counter)
    awaiting_resale: Counter[str] = field(default_factory=Counter)
    waiting: Counter[str] = field(default_factory=Counter)
    oversold: Counter[str] = field(default_factory=Counter)
    currencies: set[str] = field(default_factory=set)
    underpaid: list[str] = field(default_factory=list)
    received: int = 0
    refunded: int = 0
    lost: int = 0
    balance: int = 0
    owed: int = 0
    order_count: int = 0
    unpaid: int = 0

    def add(self, order: Order) -> None:
        held, sold = count_held_and_sold(order.tickets)
        payment = order.payment
        total = order.total
        self.order_count += 1
        self.held.update(held)
        self.sold.update(sold)
        self.currencies.add(order.currency)
        self.received += payment.received
        self.refunded += min(payment.refunded, payment.received)
        self.lost += payment.lost
        self.balance += payment.balance
        self.owed += order.owed
        if order.door_sale and order.door_sale.is_oversold:
            self.oversold.update(sold)
        if order.is_issued_by_organizer:
            return
        if total and not payment.received:
            self.unpaid += sum(ticket.status in SOLD for ticket in order.tickets)
        elif payment.received < total and order.has_tickets(*SOLD):
            self.underpaid.append(
                f"PROBLEM {order.id} has valid tickets, "
                f"but only {payment.received} of {total} was paid"
            )


def _report(
    event_id: str, types: Sequence[TicketType], tally: _Tally, ledger: Mapping[str, int]
) -> ConsistencyReport:
    return ConsistencyReport(
        event_id=event_id,
        currency=min(tally.currencies, default=currency_of(types)),
        types=types,
        received=tally.received,
        refunded=tally.refunded,
        lost=tally.lost,
        owed=tally.owed,
        order_count=tally.order_count,
        unpaid=tally.unpaid,
        stock_problems=[
            *_stock_problems(types, tally.held, tally.sold, tally.oversold),
            *_allotment_problems(types, tally.allotted, tally.listed, tally.awaiting_resale),
            *_waiting_problems(types, tally.waiting),
            *_capacity_problems(types, tally.oversold.total()),
            *_missing_types(types, tally.held + tally.sold),
        ],
        money_problems=[
            *tally.underpaid,
            *_ledger_problems(ledger, tally.owed, tally.balance),
            *_currency_problems(sorted(tally.currencies)),
        ],
    )


def _stock_problems(
    types: Sequence[TicketType], held: Counter[str], sold: Counter[str], oversold: Counter[str]
) -> Sequence[str]:
    return [
        f"PROBLEM {ticket_type.name}: the stock counters are inconsistent "
        f"(orders contain {held[ticket_type.id]} held and {sold[ticket_type.id]} sold tickets)"
        for ticket_type in types
        if (ticket_type.held, ticket_type.sold) != (held[ticket_type.id], sold[ticket_type.id])
        or ticket_type.capacity != ticket_type.free + ticket_type.taken
        or ticket_type.free < -ticket_type.overbooked - oversold[ticket_type.id]
    ]


def _allotment_problems(
    types: Sequence[TicketType], allotted: Counter[str], listed: Counter[str], resale: Counter[str]
) -> Sequence[str]:
    return [
        f"PROBLEM {item.name}: the stock counters are inconsistent (allotments contain "
        f"{allotted[item.id]} tickets, of which {resale[item.id]} are listed for resale, "
        f"{listed[item.id]} of them outside offers)"
        for item in types
        if (item.allotted, item.listed) != (allotted[item.id], listed[item.id])
        or item.awaiting_resale != resale[item.id]
    ]


def _waiting_problems(types: Sequence[TicketType], waiting: Counter[str]) -> Sequence[str]:
    return [
        f"PROBLEM {item.name}: the waiting list counter is {item.waiting}, but the entries "
        f"request {waiting[item.id]} tickets"
        for item in types
        if item.waiting != waiting[item.id]
    ]


def _event_capacity(types: Sequence[TicketType]) -> int | None:
    return next((item.event_capacity for item in types if item.event_capacity), None)


def _capacity_problems(types: Sequence[TicketType], oversold: int) -> Sequence[str]:
    capacity = _event_capacity(types)
    taken = sum(ticket_type.taken for ticket_type in types)
    # The organizer sees offline sales beyond the capacity as conflicts. They are no bug.
    if capacity is not None and taken - oversold > capacity:
        return [f"PROBLEM {taken} tickets are taken, but the event's capacity is {capacity}"]
    if with_event_capacity(types, capacity) != list(types):
        return ["PROBLEM the event-wide counts are outdated: set the event's capacity again"]
    return []


def _missing_types(types: Sequence[TicketType], tickets: Counter[str]) -> Sequence[str]:
    missing_ids = sorted(tickets.keys() - {ticket_type.id for ticket_type in types})
    return [f"PROBLEM orders contain the unknown ticket type {type_id}" for type_id in missing_ids]


def _currency_problems(currencies: Sequence[str]) -> Sequence[str]:
    if len(currencies) > 1:
        return [f"PROBLEM orders use different currencies: {', '.join(currencies)}"]
    return []


def _ledger_problems(ledger: Mapping[str, int], owed: int, balance: int) -> Sequence[str]:
    problems = []
    ledger_balance = ledger.get("provider", 0)
    ledger_owed = -ledger.get("buyers", 0)
    if ledger_balance != balance:
        problems.append(
            f"PROBLEM provider balance: {ledger_balance} in the ledger, {balance} in orders"
        )
    if sum(ledger.values()):
        problems.append(f"PROBLEM the ledger sums to {sum(ledger.values())} instead of 0")
    if ledger_owed != owed:
        problems.append(f"PROBLEM refunds owed: {ledger_owed} in the ledger, {owed} in orders")
    return problems
