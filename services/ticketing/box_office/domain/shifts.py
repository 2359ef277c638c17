"""A cashier's shift, and its ledger accounts (ADR 131). Amounts are in minor units."""

from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Final

import msgspec
from msgspec.structs import replace

from services.ticketing.box_office.domain.entries import Entry, Totals

MAX_SHIFTS_PER_DEVICE: Final = 25
MAX_ENTRIES: Final = 20_000
# How long after a shift's last entry the names and the reasons are erased.
NAME_RETENTION: Final = timedelta(days=90)


class DeviceContact(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """What a device last reported. It can have sold its `allotment` offline since then."""

    last_seen_at: datetime | None = None
    unsent_entries: int = 0
    allotment: int = 0


class Count(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """The cash count that closed a shift.

    Args:
        expected: the expected cash when the count arrived. Later entries do not change it.
        is_by_organizer: whether the count was entered in the workspace, not on the device.
        device: for a count in the workspace, what was then known of the device.
        lost_entries: how many earlier entries a restore has lost, and the device may upload again.
    """

    counted: int
    expected: int
    at: datetime
    is_by_organizer: bool = False
    device: DeviceContact | None = None
    lost_entries: int = 0


class Shift(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """One cashier's work with one drawer. `totals` is the sum of the effects of its entries.

    Args:
        id: the row ID. See `entries.row_id`.
        shift_id: the ID that the device generated.
        device_id: the device that works the shift. It changes if the phone is paired again.
        opening_id: the ID of the device's first `open` entry. No response has it before the count,
            so a device that uploads it is the same phone, paired again.
        is_opened: whether the entry with the cashier and the float has arrived.
        updated_at: when the last entry arrived.
    """

    id: str
    shift_id: str
    event_id: str
    organization_id: str
    device_id: str
    device_name: str = ""
    currency: str
    cashier: str = ""
    opening_id: str | None = None
    is_opened: bool = False
    opened_at: datetime
    updated_at: datetime
    entry_count: int = 0
    totals: Totals = Totals()
    count: Count | None = None

    @property
    def is_closed(self) -> bool:
        """Whether the cash has been counted. Until then, no reader may see the shift's money."""
        return self.count is not None

    @property
    def is_complete(self) -> bool:
        """Whether a further entry is later than the count."""
        return self.count is not None and not self.count.lost_entries

    @property
    def counted_entries(self) -> int:
        """The number of entries that count. A shift that a revoked phone has opened has none."""
        return self.entry_count - self.totals.disregarded

    @property
    def expected(self) -> int:
        """The cash that should be in the drawer, including entries that arrived after the count."""
        return self.totals.cash

    @property
    def difference(self) -> int | None:
        """The counted minus the expected cash, or None before the count."""
        return None if self.count is None else self.count.counted - self.expected

    def is_continued_by(self, entry: Entry) -> bool:
        """Return whether an entry proves that its device is the phone that opened the shift."""
        return entry.kind == "open" and self.opening_id in {None, entry.entry_id}

    def with_entry(self, entry: Entry) -> "Shift":
        """Return a copy with a new entry. Only the first opening and the first count apply."""
        shift = replace(
            self,
            totals=self.totals.plus(entry.effect),
            entry_count=self.entry_count + 1,
            updated_at=entry.received_at,
        )
        if entry.kind == "open" and self.opening_id is None and entry.device_id == self.device_id:
            shift = replace(shift, opening_id=entry.entry_id, cashier=entry.cashier)
        if entry.is_disregarded:
            return shift
        if self.count is not None and self.count.lost_entries:
            lost_entries = self.count.lost_entries - 1
            shift = replace(shift, count=replace(self.count, lost_entries=lost_entries))
        if entry.kind == "open" and not self.is_opened:
            return replace(shift, is_opened=True, cashier=entry.cashier, opened_at=entry.at)
        if entry.kind == "close" and self.count is None:
            count = Count(counted=entry.amount, expected=self.expected, at=entry.at)
            return replace(shift, count=count)
        return shift

    def without_entry(self, disregarded: Entry) -> "Shift":
        """Return a copy without one of its disregarded entries."""
        totals = self.totals.plus(disregarded.effect, -1)
        return replace(self, totals=totals, entry_count=self.entry_count - 1)

    def with_decision(self, pending: Entry, decided: Entry) -> "Shift":
        """Return a copy after the decision on one of its voids."""
        return replace(self, totals=self.totals.plus(decided.effect).plus(pending.effect, -1))


class LoggedCount(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A count in the workspace, as the revocation log has it.

    Args:
        shift: the shift without its entries and names.
        entry_count: the number of its entries that counted.
    """

    shift: Shift
    entry_count: int
    count: Count


def logged_count(shift: Shift, count: Count) -> LoggedCount:
    """Return what a restore needs to repeat the count of an open shift."""
    blank = replace(
        shift, device_name="", cashier="", is_opened=False, entry_count=0, totals=Totals()
    )
    return LoggedCount(shift=blank, entry_count=shift.counted_entries, count=count)


def balances(shift: Shift) -> Mapping[str, int]:
    """Return a shift's balance in each ledger account. Debits are positive and the sum is zero."""
    totals = shift.totals
    difference = shift.difference or 0
    return {
        "door_cash": shift.expected + difference,
        "door_card": totals.card_sales + totals.card_balances,
        "door_tickets": -totals.cash_sales - totals.card_sales,
        "door_tables": -totals.cash_balances - totals.card_balances,
        "door_movements": totals.paid_out - totals.paid_in - totals.opening_float,
        "door_differences": -difference,
    }


def ledger_changes(before: Shift, after: Shift) -> Mapping[str, int]:
    """Return the non-zero changes of the ledger accounts between two states of a shift."""
    old = balances(before)
    new = balances(after)
    return {account: new[account] - old[account] for account in new if new[account] != old[account]}
