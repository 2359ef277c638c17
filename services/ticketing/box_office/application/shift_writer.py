"""Writes an entry together with its shift and the ledger."""

import uuid
from dataclasses import dataclass
from datetime import datetime

from msgspec.structs import replace

from services.ticketing.accounting.storage.journal import MongoJournal
from services.ticketing.box_office.domain.entries import Entry, row_id
from services.ticketing.box_office.domain.shifts import Count, Shift, ledger_changes
from services.ticketing.box_office.storage import MongoShifts


@dataclass(frozen=True, kw_only=True)
class ShiftWriter:
    """Stores entries in the caller's transaction, which must have read their shift."""

    shifts: MongoShifts
    journal: MongoJournal

    async def append(self, shift: Shift, entry: Entry) -> Shift:
        """Store a new entry, and return its shift as it is stored."""
        await self.shifts.insert_entry(entry)
        return await self._save(shift, shift.with_entry(entry), entry.entry_id)

    async def close(self, shift: Shift, count: Count, now: datetime) -> Shift:
        """Store a count from the workspace, and return its shift as it is stored."""
        entry_id = str(uuid.uuid4())
        entry = Entry(
            id=row_id(shift.event_id, entry_id),
            entry_id=entry_id,
            event_id=shift.event_id,
            organization_id=shift.organization_id,
            shift_id=shift.shift_id,
            kind="close",
            at=count.at,
            received_at=now,
            amount=count.counted,
        )
        await self.shifts.insert_entry(entry)
        return await self._save(shift, replace(shift.with_entry(entry), count=count), entry_id)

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
