"""Writes an entry together with its shift and the ledger."""

from dataclasses import dataclass

from services.ticketing.accounting.storage.journal import MongoJournal
from services.ticketing.box_office.domain.entries import Entry
from services.ticketing.box_office.domain.shifts import DeviceContact, Shift, ledger_changes
from services.ticketing.box_office.storage import MongoShifts


@dataclass(frozen=True, kw_only=True)
class ShiftWriter:
    """Stores entries in the caller's transaction, which must have read their shift."""

    shifts: MongoShifts
    journal: MongoJournal

    async def append(
        self, shift: Shift, entry: Entry, device: DeviceContact | None = None
    ) -> Shift:
        """Store a new entry, and return its shift as it is stored."""
        await self.shifts.insert_entry(entry)
        return await self._save(shift, shift.with_entry(entry, device), entry.entry_id)

    async def remove(self, shift: Shift, disregarded: Entry) -> Shift:
        """Delete a disregarded entry, so that it can be appended again. Return its shift."""
        await self.shifts.delete_entry(disregarded)
        return await self._save(shift, shift.without_entry(disregarded), disregarded.entry_id)

    async def decide(self, shift: Shift, pending: Entry, decided: Entry) -> None:
        """Store the decision on a void."""
        await self.shifts.save_entry(decided)
        changed = shift.with_decision(pending, decided)
        await self._save(shift, changed, f"{decided.entry_id}:decision")

    async def _save(self, before: Shift, after: Shift, name: str) -> Shift:
        await self.shifts.save(after)
        if amounts := ledger_changes(before, after):
            # The provider never sees this money, so the reconciliation has nothing to match.
            subject = f"door_{after.event_id}"
            await self.journal.append(subject, name, after.currency, amounts, is_matched=True)
        return after
