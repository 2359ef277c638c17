"""The content of a night report (ADR 141). Amounts are in minor units and include VAT."""

from collections import Counter
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Final, Literal

import msgspec

from services.ticketing.box_office.domain.entries import Decision
from services.ticketing.core.domain.events import Event
from services.ticketing.door.domain.reports import Headcount

LineKind = Literal["ticket", "add-on", "table-deposit", "table-balance"]
TableState = Literal["expected", "arrived", "no-show", "cancelled", "balance-to-return"]
AdjustmentKind = Literal[
    "paid-in", "paid-out", "repayment", "void", "pending-void", "rejected-void"
]
MAX_ADJUSTMENTS: Final = 500
ONLINE_TENDER: Final = "online"
# The tenders that carry money, in the order in which the report lists them.
PAID_TENDERS: Final = (ONLINE_TENDER, "cash", "card")


class Item(msgspec.Struct, frozen=True, kw_only=True):
    """What the sales on one line have in common.

    Args:
        name: the name of the ticket type, the add-on or the table zone.
        price: what the buyer paid for one unit. Tables have none.
        tender: None if no payment was involved, as on the guest list.
    """

    channel: str
    kind: LineKind
    name: str
    price: int | None = None
    tender: str | None = None


class Line(msgspec.Struct, frozen=True, kw_only=True):
    """The sales of one item. `quantity` and `revenue` are net of refunds and voids.

    Args:
        returned: the amount that was refunded, charged back or voided.
    """

    item: Item
    quantity: int
    revenue: int
    returned: int


class ChannelRow(msgspec.Struct, frozen=True, kw_only=True):
    """The people and the revenue of one channel. Only the people include open shifts."""

    channel: str
    tickets: int
    checked_in: int
    revenue: int


class AddOnRow(msgspec.Struct, frozen=True, kw_only=True):
    """The units of one add-on, at all its prices."""

    name: str
    sold: int
    redeemed: int
    revenue: int


class Takings(msgspec.Struct, frozen=True, kw_only=True):
    """The money of one or several counted shifts.

    Args:
        cash: the tickets and table balances that were paid in cash, net of voids.
        card: the same for the organizer's card terminal.
        late: the part of `expected` that was recorded or voided after the count.
    """

    tickets: int = 0
    free_tickets: int = 0
    cash: int = 0
    card: int = 0
    voided: int = 0
    opening_float: int = 0
    paid_in: int = 0
    paid_out: int = 0
    expected: int = 0
    counted: int = 0
    difference: int = 0
    late: int = 0


class ShiftRow(msgspec.Struct, frozen=True, kw_only=True):
    """A shift. It has no takings until its cash is counted."""

    id: str
    cashier: str
    device_name: str
    opened_at: datetime
    pending_voids: int
    conflicts: int
    counted_at: datetime | None = None
    is_closed_without_device: bool = False
    takings: Takings | None = None


class Adjustment(msgspec.Struct, frozen=True, kw_only=True):
    """A cash movement, a repayment or a void of a counted shift. The amount is never negative."""

    kind: AdjustmentKind
    at: datetime
    cashier: str
    amount: int
    reason: str
    decision: Decision | None = None

    @property
    def account_id(self) -> str | None:
        """The user who decided the void in the workspace, or who added the deciding device."""
        return self.decision.user_id if self.decision else None


class TableRow(msgspec.Struct, frozen=True, kw_only=True):
    """A table booking.

    Args:
        deposit: the online revenue, after refunds and without add-ons.
        balance_paid: what the counted shifts took. None if an open shift took the balance.
    """

    order_number: str
    zone: str
    table: str | None
    state: TableState
    party_size: int
    checked_in: int
    deposit: int
    balance_paid: int | None
    balance_due: int
    minimum_spend: int


class HostRow(msgspec.Struct, frozen=True, kw_only=True):
    """The guests of one host, including plus-ones. The name is empty for guests without a host."""

    name: str
    allowance: int | None
    guests: int
    checked_in: int


class DeviceRow(msgspec.Struct, frozen=True, kw_only=True):
    """The scan log of one device. Check-ins by an account have no device.

    Args:
        scans: the attempts to check a ticket in or out, including the rejected ones.
        walk_ins: the people without a ticket whom the device counted in.
        redemptions: the add-on units that it handed out, including those that were undone.
        redemption_undos: the redemptions that it undid, whichever device made them.
        unsent_scans: the length of the device's upload queue at its last sync.
    """

    id: str | None = None
    name: str | None = None
    scans: int = 0
    rejected: int = 0
    undos: int = 0
    overrides: int = 0
    conflicts: int = 0
    walk_ins: int = 0
    redemptions: int = 0
    redemption_undos: int = 0
    redemption_conflicts: int = 0
    unsent_scans: int = 0
    last_seen_at: datetime | None = None


class Sales(msgspec.Struct, frozen=True, kw_only=True):
    """The part of a report that comes from the orders and the shifts.

    Args:
        shifts: the shifts with an entry that counts.
        shift_conflicts: the entries with a conflict, including those of the other shifts.
        staff_outflows: the voids, paid-outs and repayments that rest on the word of staff alone.
    """

    channels: Sequence[ChannelRow]
    lines: Sequence[Line]
    add_ons: Sequence[AddOnRow]
    shifts: Sequence[ShiftRow]
    shift_conflicts: int
    staff_outflows: int
    adjustments: Sequence[Adjustment]
    tables: Sequence[TableRow]
    hosts: Sequence[HostRow]

    @property
    def revenue(self) -> int:
        """The revenue of the online sale and of the counted shifts."""
        return sum(line.revenue for line in self.lines)

    @property
    def tickets(self) -> int:
        """The number of people with a ticket."""
        return sum(row.tickets for row in self.channels)

    @property
    def checked_in(self) -> int:
        """The number of people who have entered with a ticket."""
        return sum(row.checked_in for row in self.channels)

    @property
    def tenders(self) -> list[tuple[str, int]]:
        """The revenue of each tender that was used."""
        revenue: Counter[str | None] = Counter()
        for line in self.lines:
            revenue[line.item.tender] += line.revenue
        return [(tender, revenue[tender]) for tender in PAID_TENDERS if tender in revenue]

    @property
    def takings(self) -> Takings | None:
        """The sum of the counted shifts, or None if there is none."""
        counted = [msgspec.structs.asdict(row.takings) for row in self.shifts if row.takings]
        if not counted:
            return None
        return Takings(**{name: sum(row[name] for row in counted) for name in counted[0]})


class Caveats(msgspec.Struct, frozen=True, kw_only=True):
    """How many things can still change a report, or need the manager's attention."""

    open_shifts: int
    pending_voids: int
    shift_conflicts: int
    closed_without_device: int
    staff_outflows: int
    unsent_scans: int


class NightReport(msgspec.Struct, frozen=True, kw_only=True):
    """The report of one event at one time. `user_names` has those who decided a void, by ID."""

    event: Event
    currency: str
    created_at: datetime
    sales: Sales
    headcount: Headcount
    devices: Sequence[DeviceRow]
    user_names: Mapping[str, str]

    def decided_by(self, adjustment: Adjustment) -> str | None:
        """Return the name of the user who decided a void, unless it was erased.

        A device accepts any name, so the team member who added it follows in parentheses.
        """
        typed_name = adjustment.decision.name if adjustment.decision else ""
        user_name = self.user_names.get(adjustment.account_id or "")
        if typed_name and user_name and adjustment.account_id != self.event.creator_id:
            return f"{typed_name} ({user_name})"
        return typed_name or user_name

    @property
    def walk_ins(self) -> int:
        """The number of people who have entered without a ticket, even if they have left."""
        return sum(device.walk_ins for device in self.devices)

    @property
    def admitted(self) -> int:
        """The number of people who have entered. A re-entry does not count again."""
        return self.sales.checked_in + self.walk_ins

    @property
    def caveats(self) -> Caveats:
        """The reasons why the report may not be final."""
        shifts = self.sales.shifts
        return Caveats(
            open_shifts=sum(shift.takings is None for shift in shifts),
            pending_voids=sum(shift.pending_voids for shift in shifts),
            shift_conflicts=self.sales.shift_conflicts,
            closed_without_device=sum(shift.is_closed_without_device for shift in shifts),
            staff_outflows=self.sales.staff_outflows,
            unsent_scans=sum(device.unsent_scans for device in self.devices),
        )
