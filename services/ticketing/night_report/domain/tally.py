"""Adds up an event's orders and shift entries.

People come from the orders. Door money comes from the entries, because cash stays in the drawer
whatever happens to its order. The entries of an open shift are ignored, so that no figure reveals
what its cashier is about to count.
"""

import heapq
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from typing import Final, get_args

from services.ticketing.box_office.domain.entries import PAYMENTS, Entry, VoidState
from services.ticketing.box_office.domain.shifts import Shift
from services.ticketing.core.domain import channels, table_bookings
from services.ticketing.core.domain.bookings import online_revenue, sales_of
from services.ticketing.core.domain.orders import Order, Ticket, has_entered
from services.ticketing.core.domain.zones import TableBooking
from services.ticketing.guest_hosts.domain import Host, name_key
from services.ticketing.night_report.domain.report import (
    MAX_ADJUSTMENTS,
    ONLINE_TENDER,
    AddOnRow,
    Adjustment,
    AdjustmentKind,
    ChannelRow,
    HostRow,
    Item,
    Line,
    LineKind,
    Sales,
    ShiftRow,
    TableRow,
    TableState,
    Takings,
)

CHANNELS: Final = (channels.ONLINE, channels.DOOR, channels.GUEST_LIST, channels.IMPORTED)
VOID_KINDS: Final[Mapping[VoidState, AdjustmentKind]] = {
    "approved": "void",
    "pending": "pending-void",
    "rejected": "rejected-void",
}


class Tally:
    """Collects all orders of an event, and then all its entries."""

    def __init__(self, shifts: Sequence[Shift], hosts: Sequence[Host]) -> None:
        self._shifts = shifts
        self._counted_ids = {shift.shift_id for shift in shifts if shift.is_closed}
        self._cashiers = {shift.shift_id: shift.cashier for shift in shifts}
        self._adjustments: list[Adjustment] = []
        self._staff_outflows = 0
        self._host_names = {name_key(host.name): host.name for host in hosts}
        self._allowances = {name_key(host.name): host.allowance for host in hosts}
        self._lines: defaultdict[Item, Counter[str]] = defaultdict(Counter)
        self._people: defaultdict[str, Counter[str]] = defaultdict(Counter)
        self._guests: defaultdict[str, Counter[str]] = defaultdict(Counter)
        self._bookings: dict[str | None, tuple[Order, TableBooking]] = {}
        self._deposits: Counter[str] = Counter()
        self._balances: Counter[str | None] = Counter()
        self._open_balance_ids: set[str | None] = set()

    def add_order(self, order: Order) -> None:
        """Add an order's people, and its money unless it is a door sale."""
        if order.is_cart or not order.was_confirmed:
            return
        people = Counter(
            tickets=sum(ticket.counts_as_sold for ticket in order.tickets),
            checked_in=sum(map(_is_checked_in, order.tickets)),
        )
        self._people[channels.channel_of(order)].update(people)
        if order.guest and people.total():
            key = name_key(order.guest.host)
            self._host_names.setdefault(key, order.guest.host)
            self._guests[key].update(people)
        if order.door_sale is None:
            self._add_sales(order)
        if order.table is not None:
            self._bookings[order.id] = (order, order.table)
            item = _order_item(order, "table-deposit", order.table.zone_name)
            self._lines[item].update(
                quantity=int(table_bookings.holds_table(order)),
                charged=sum(ticket.admission_price for ticket in order.tickets),
                revenue=self._deposits[order.id],
            )

    def _add_sales(self, order: Order) -> None:
        for ticket, part, revenue in sales_of(order, online_revenue(order)):
            if add_on := part.add_on:
                item = _order_item(order, "add-on", add_on.name, add_on.unit_price)
                quantity = add_on.quantity if ticket.holds_add_ons else add_on.redeemed
                self._lines[item].update(redeemed=add_on.redeemed)
            elif order.table is None:
                item = _order_item(order, "ticket", ticket.type_name, part.price)
                quantity = int(ticket.counts_as_sold)
            else:
                self._deposits[order.id] += revenue
                continue
            self._lines[item].update(quantity=quantity, charged=part.price, revenue=revenue)

    def add_entry(self, entry: Entry) -> None:
        """Add a payment of a counted shift, or subtract one that was voided."""
        if entry.is_disregarded:
            return
        is_listed = entry.kind == "movement" or entry.is_repayment or entry.void_state
        if is_listed and entry.shift_id in self._counted_ids:
            self._adjustments.append(_adjustment(entry, self._cashiers[entry.shift_id]))
            self._staff_outflows += _is_staff_outflow(entry)
        is_void = entry.void_state == "approved"
        kind = entry.target_kind if is_void else entry.kind
        if kind not in PAYMENTS:
            return
        if entry.shift_id not in self._counted_ids:
            if kind == "balance":
                self._open_balance_ids.add(entry.order_id)
            return
        sign = -1 if is_void else 1

        def add(kind: LineKind, name: str, price: int | None, quantity: int, amount: int) -> None:
            item = Item(
                channel=channels.DOOR, kind=kind, name=name, price=price, tender=entry.tender
            )
            charged = 0 if is_void else max(amount, 0)
            self._lines[item].update(
                quantity=sign * quantity, charged=charged, revenue=sign * amount
            )

        for line in entry.lines:
            amount = line.quantity * line.unit_price
            add("ticket", line.type_name, line.unit_price, line.quantity, amount)
        if kind == "balance":
            booking = self._bookings.get(entry.order_id)
            zone_name = booking[1].zone_name if booking else ""
            add("table-balance", zone_name, None, -1 if entry.amount < 0 else 1, entry.amount)
            self._balances[entry.order_id] += sign * entry.amount

    def result(self) -> Sales:
        """Return the sums of everything that was added."""
        lines = [
            Line(
                item=item,
                quantity=figures["quantity"],
                revenue=figures["revenue"],
                returned=figures["charged"] - figures["revenue"],
            )
            for item, figures in self._lines.items()
            if any(figures.values())
        ]
        largest = heapq.nlargest(MAX_ADJUSTMENTS, self._adjustments, key=lambda row: row.amount)
        return Sales(
            channels=self._channel_rows(lines),
            lines=sorted(lines, key=_line_position),
            add_ons=self._add_on_rows(),
            shifts=[_shift_row(shift) for shift in self._shifts if shift.counted_entries],
            shift_conflicts=sum(shift.totals.conflicts for shift in self._shifts),
            staff_outflows=self._staff_outflows,
            adjustments=sorted(largest, key=lambda row: row.at),
            tables=self._table_rows(),
            hosts=self._host_rows(),
        )

    def _channel_rows(self, lines: Sequence[Line]) -> list[ChannelRow]:
        names = {name for name, people in self._people.items() if people.total()}
        return [
            ChannelRow(
                channel=name,
                tickets=self._people[name]["tickets"],
                checked_in=self._people[name]["checked_in"],
                revenue=sum(line.revenue for line in lines if line.item.channel == name),
            )
            for name in sorted(names | {line.item.channel for line in lines}, key=_channel_position)
        ]

    def _add_on_rows(self) -> list[AddOnRow]:
        by_name: defaultdict[str, Counter[str]] = defaultdict(Counter)
        for item, figures in self._lines.items():
            if item.kind == "add-on" and any(figures.values()):
                by_name[item.name].update(figures)
        return [
            AddOnRow(
                name=name,
                sold=figures["quantity"],
                redeemed=figures["redeemed"],
                revenue=figures["revenue"],
            )
            for name, figures in sorted(by_name.items())
        ]

    def _table_rows(self) -> list[TableRow]:
        rows = [
            TableRow(
                order_number=order.number,
                zone=booking.zone_name,
                table=booking.table_name,
                state=_table_state(order, booking),
                party_size=booking.party_size,
                checked_in=sum(map(_is_checked_in, order.tickets)),
                deposit=self._deposits[order.id],
                balance_paid=(
                    None
                    if booking.balance_paid and order.id in self._open_balance_ids
                    else self._balances[order.id]
                ),
                balance_due=table_bookings.balance_due(order),
                minimum_spend=booking.rate.minimum_spend,
            )
            for order, booking in self._bookings.values()
        ]
        rows = [row for row in rows if row.state != "cancelled" or row.deposit or row.balance_paid]
        return sorted(rows, key=lambda row: (row.zone, row.table or "", row.order_number))

    def _host_rows(self) -> list[HostRow]:
        return [
            HostRow(
                name=self._host_names[key],
                allowance=self._allowances.get(key),
                guests=self._guests[key]["tickets"],
                checked_in=self._guests[key]["checked_in"],
            )
            for key in sorted(self._host_names, key=lambda key: (not key, key))
        ]


def _adjustment(entry: Entry, cashier: str) -> Adjustment:
    kind: AdjustmentKind = "paid-out" if entry.amount < 0 else "paid-in"
    if entry.void_state:
        kind = VOID_KINDS[entry.void_state]
    elif entry.is_repayment:
        kind = "repayment"
    return Adjustment(
        kind=kind,
        at=entry.at,
        cashier=cashier,
        amount=abs(entry.amount),
        reason=entry.reason,
        decision=entry.decision,
    )


def _is_staff_outflow(entry: Entry) -> bool:
    """Return whether an entry takes money out without the organization's own approval.

    Any approving team member could be the cashier, and so could the holder of any lead device.
    """
    decision = entry.decision
    if decision and decision.user_id == entry.organization_id and decision.device_id is None:
        return False
    effect = entry.effect
    return effect.cash + effect.card_sales + effect.card_balances < 0


def _is_checked_in(ticket: Ticket) -> bool:
    """Return whether a ticket's holder came in. An offline device can admit a revoked ticket."""
    return ticket.used_at is not None or has_entered(ticket)


def _order_item(order: Order, kind: LineKind, name: str, price: int | None = None) -> Item:
    tender = None if order.is_issued_by_organizer else ONLINE_TENDER
    channel = channels.channel_of(order)
    return Item(channel=channel, kind=kind, name=name, price=price, tender=tender)


def _channel_position(channel: str) -> tuple[int, str]:
    return (*CHANNELS, channel).index(channel), channel


def _line_position(line: Line) -> tuple[tuple[int, str], int, str, int, str]:
    item = line.item
    kind = get_args(LineKind).index(item.kind)
    return _channel_position(item.channel), kind, item.name, item.price or 0, item.tender or ""


def _table_state(order: Order, booking: TableBooking) -> TableState:
    if table_bookings.is_ended(order) and table_bookings.balance_to_return(order):
        return "balance-to-return"
    if booking.state == "no-show":
        return "no-show"
    if not table_bookings.holds_table(order):
        return "cancelled"
    return "arrived" if table_bookings.has_arrived(order) else "expected"


def takings_of(shift: Shift) -> Takings | None:
    """Return the money of a shift, or None until it is counted."""
    if shift.count is None:
        return None
    totals = shift.totals
    return Takings(
        tickets=totals.tickets,
        free_tickets=totals.free_tickets,
        cash=totals.cash_sales + totals.cash_balances,
        card=totals.card_sales + totals.card_balances,
        voided=totals.voided,
        opening_float=totals.opening_float,
        paid_in=totals.paid_in,
        paid_out=totals.paid_out,
        expected=shift.expected,
        counted=shift.count.counted,
        difference=shift.difference or 0,
        late=shift.expected - shift.count.expected,
    )


def _shift_row(shift: Shift) -> ShiftRow:
    return ShiftRow(
        id=shift.shift_id,
        cashier=shift.cashier,
        device_name=shift.device_name,
        opened_at=shift.opened_at,
        pending_voids=shift.totals.pending_voids,
        conflicts=shift.totals.conflicts,
        counted_at=shift.count.at if shift.count else None,
        is_closed_without_device=bool(shift.count and shift.count.is_by_organizer),
        takings=takings_of(shift),
    )
