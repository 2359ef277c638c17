"""The entries of a shift, and what each one adds to its totals. Amounts are in minor units."""

from datetime import datetime
from typing import Final, Literal

import msgspec

Tender = Literal["cash", "card", "free"]
# An "abandon" asks to disregard an online request to which the device got no response.
EntryKind = Literal["open", "sale", "balance", "movement", "void", "abandon", "close"]
VoidState = Literal["pending", "approved", "rejected"]
EntryConflict = Literal[
    "over-allotment",
    "over-capacity",
    "wrong-price",
    "wrong-tender",
    "not-on-sale",
    "unknown-type",
    "already-paid",
    "unknown-booking",
    "already-open",
    "already-voided",
    "shift-closed",
    "revoked-device",
    "expired-device",
    "other-device",
    "backdated",
]

PAYMENTS: Final[frozenset[EntryKind]] = frozenset({"sale", "balance"})
# The conflicts that concern the uploading device, not the entry itself.
DEVICE_CONFLICTS: Final[frozenset[EntryConflict]] = frozenset(
    {"revoked-device", "expired-device", "other-device"}
)
MAX_TICKETS_PER_SALE: Final = 50
MAX_NAME: Final = 60
MAX_REASON: Final = 200


class SaleLine(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Tickets of one type that were sold at one price. `type_name` is empty for an unknown type."""

    type_id: str
    type_name: str = ""
    quantity: int
    unit_price: int


class Totals(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """The sums of entries. Sales, balances and tickets are net of approved voids.

    Args:
        tickets: the tickets that were sold, including `free_tickets`.
        voids: the number of approved voids.
        voided: the amount of the approved voids.
        disregarded: the number of entries that are in no other sum.
        disregarded_cash: the cash that these entries would have added to the drawer.
    """

    opening_float: int = 0
    cash_sales: int = 0
    card_sales: int = 0
    cash_balances: int = 0
    card_balances: int = 0
    paid_in: int = 0
    paid_out: int = 0
    tickets: int = 0
    free_tickets: int = 0
    voids: int = 0
    voided: int = 0
    pending_voids: int = 0
    conflicts: int = 0
    disregarded: int = 0
    disregarded_cash: int = 0

    @property
    def cash(self) -> int:
        """The cash that the entries leave in the drawer."""
        taken = self.cash_sales + self.cash_balances
        return self.opening_float + taken + self.paid_in - self.paid_out

    def plus(self, other: "Totals", sign: int = 1) -> "Totals":
        """Return the sum of two totals, or their difference if `sign` is -1."""
        fields = self.__struct_fields__
        return Totals(**{key: getattr(self, key) + sign * getattr(other, key) for key in fields})


class Decision(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A lead's decision on a void.

    Args:
        device_id: the lead device. None if a user decided in the workspace.
        user_id: the user who decided or is responsible for the device, until they are erased.
        name: the name that the lead entered on the device.
    """

    is_approved: bool
    at: datetime
    device_id: str | None = None
    user_id: str | None = None
    name: str = ""


class Entry(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A row of a shift's log. An entry that counts never changes, except for a void's `decision`.

    A void repeats the tender, the lines, the amount and the order of the payment that it cancels.

    Args:
        id: the row ID. See `row_id`.
        entry_id: the ID that the device generated.
        device_id: None for a count by the organizer.
        at: the corrected time at which the cashier recorded the entry.
        is_online: whether the server accepted the payment before the cashier took it.
        amount: the float, the count, the payment or the movement. Negative if it is paid out.
        order_id: the order of a sale, or the table booking of a balance.
        replaces_ticket_id: the guest list ticket of a buyer who missed its cut-off.
        cashier: the name that the cashier entered to open the shift.
        target_id: the `entry_id` of the payment that a void or an abandon cancels.
        target_kind: the kind of that payment, if there is anything to decide.
        is_disregarded: whether the entry is only listed, and changes no money, ticket or table.
    """

    id: str
    entry_id: str
    event_id: str
    organization_id: str
    shift_id: str
    device_id: str | None = None
    kind: EntryKind
    at: datetime
    received_at: datetime
    is_online: bool = False
    amount: int = 0
    tender: Tender | None = None
    lines: tuple[SaleLine, ...] = ()
    order_id: str | None = None
    replaces_ticket_id: str | None = None
    cashier: str = ""
    reason: str = ""
    target_id: str | None = None
    target_kind: EntryKind | None = None
    decision: Decision | None = None
    conflict: EntryConflict | None = None
    is_disregarded: bool = False

    @property
    def is_repayment(self) -> bool:
        """Whether the entry returns a table's balance to its party."""
        return self.kind == "balance" and self.amount < 0

    @property
    def is_adjustment(self) -> bool:
        """Whether the entry can lower the expected cash."""
        return self.kind in {"movement", "void", "abandon"} or self.is_repayment

    @property
    def void_state(self) -> VoidState | None:
        """The state of a void, or None if the entry cancels nothing."""
        if self.target_kind is None:
            return None
        if self.decision is None:
            return "pending"
        return "approved" if self.decision.is_approved else "rejected"

    @property
    def effect(self) -> Totals:
        """What the entry adds to the totals of its shift."""
        claimed = self._claimed_effect()
        if self.is_disregarded:
            return Totals(conflicts=1, disregarded=1, disregarded_cash=claimed.cash)
        return claimed

    def _claimed_effect(self) -> Totals:
        totals = Totals(conflicts=int(self.conflict is not None))
        if self.kind in PAYMENTS:
            return totals.plus(self._payment(self.kind))
        if self.kind == "movement":
            return totals.plus(Totals(paid_in=max(self.amount, 0), paid_out=max(-self.amount, 0)))
        if self.kind == "open" and self.conflict != "already-open":
            return totals.plus(Totals(opening_float=self.amount))
        if self.void_state == "approved":
            voided = Totals(voids=1, voided=abs(self.amount))
            return totals.plus(voided).plus(self._payment(self.target_kind), -1)
        return totals.plus(Totals(pending_voids=int(self.void_state == "pending")))

    def _payment(self, kind: EntryKind | None) -> Totals:
        cash = self.amount if self.tender == "cash" else 0
        card = self.amount if self.tender == "card" else 0
        if kind == "balance":
            return Totals(cash_balances=cash, card_balances=card)
        tickets = sum(line.quantity for line in self.lines)
        free_tickets = tickets if self.tender == "free" else 0
        return Totals(cash_sales=cash, card_sales=card, tickets=tickets, free_tickets=free_tickets)

    def with_conflict(self, conflict: EntryConflict | None) -> "Entry":
        """Return a copy with a conflict, unless the entry already has one."""
        return msgspec.structs.replace(self, conflict=self.conflict or conflict)

    def disregarded(self, conflict: EntryConflict) -> "Entry":
        """Return a copy that is only listed."""
        return msgspec.structs.replace(self, conflict=conflict, is_disregarded=True, order_id=None)

    def regarded(self) -> "Entry":
        """Return a copy of a disregarded entry that can be applied again."""
        return msgspec.structs.replace(self, conflict=None, is_disregarded=False)

    def cancelling(self, payment: "Entry") -> "Entry":
        """Return a copy of a void that waits for a decision on a payment."""
        return msgspec.structs.replace(
            self,
            target_kind=payment.kind,
            amount=payment.amount,
            tender=payment.tender,
            lines=payment.lines,
            order_id=payment.order_id,
        )


def row_id(event_id: str, client_id: str) -> str:
    """Return the row ID of an entry or a shift. It omits the device, which can be paired again."""
    return f"{event_id}:{client_id}"
