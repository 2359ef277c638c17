"""Stores the entries that devices send: online payments, and uploads of their queue (ADR 132)."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial

import msgspec
from msgspec.structs import replace

from services.contracts.errors import ConflictError, ForbiddenError, InvalidError
from services.kit import audit
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.box_office.application.payments import TableBalances, TicketSales
from services.ticketing.box_office.application.shift_writer import ShiftWriter
from services.ticketing.box_office.application.voids import Voids
from services.ticketing.box_office.domain.entries import (
    DEVICE_CONFLICTS,
    PAYMENTS,
    Entry,
    EntryConflict,
    EntryKind,
    SaleLine,
    Tender,
    row_id,
)
from services.ticketing.box_office.domain.prices import PRICE_GRACE
from services.ticketing.box_office.domain.shifts import MAX_ENTRIES, MAX_SHIFTS_PER_DEVICE, Shift
from services.ticketing.box_office.storage import MongoShifts
from services.ticketing.core.domain.ticket_types import currency_of
from services.ticketing.door.application.device_audit import device_entry
from services.ticketing.door.application.scanning import UploadStatus
from services.ticketing.door.application.sessions import DeviceSession
from services.ticketing.door.domain.scans import corrected_time
from services.ticketing.door.domain.settings import to_millis

ENTRIES = Counter(
    "eventonight_box_office_entries_total",
    "Entries that devices added to box office shifts, by outcome: accepted or conflict.",
    ["kind", "outcome"],
)
AUDITED_KINDS = {"open": "shift.open", "close": "shift.close"}


class EntryReport(msgspec.Struct, frozen=True, kw_only=True):
    """An entry as a device sends it. See `EntryInput` in docs/door-protocol.md."""

    id: str
    shift_id: str
    kind: EntryKind
    device_time: int
    clock_offset: int
    is_online: bool = False
    amount: int = 0
    tender: Tender | None = None
    lines: tuple[SaleLine, ...] = ()
    order_id: str | None = None
    replaces_ticket_id: str | None = None
    cashier: str = ""
    reason: str = ""
    target_id: str | None = None


class EntryResult(msgspec.Struct, frozen=True, kw_only=True):
    """What happened to one uploaded entry. `detail` explains the status "invalid"."""

    id: str
    status: UploadStatus
    conflict: EntryConflict | None = None
    detail: str | None = None


@dataclass(frozen=True, kw_only=True)
class EntryRecorder:
    """Stores each entry once, whichever route or tab sends it first.

    Both methods raise `ForbiddenError` unless the device is a box office.
    """

    shifts: MongoShifts
    shift_writer: ShiftWriter
    ticket_sales: TicketSales
    table_balances: TableBalances
    voids: Voids
    outbox: Outbox
    transaction: Transaction

    async def take_payment(self, session: DeviceSession, report: EntryReport) -> None:
        """Accept or reject a sale or a balance while the guest waits. Repeating it has no effect.

        Raises:
            UnauthenticatedError: the device is revoked or expired.
            ForbiddenError: another device works the shift.
            InvalidError: the entry is no payment, or its ID belongs to another entry.
            NotFoundError: the event has no such table booking.
            ConflictError: the shift is closed, or the payment is not possible.
        """
        session.check_active()
        _check_can_sell(session)
        if report.kind not in PAYMENTS:
            raise InvalidError("kind: expected sale or balance, upload other entries", field="kind")
        entry = replace(_new_entry(session, report, session.now), is_online=True)
        _count(await self.transaction(partial(self._take_payment, session, entry)))

    async def _take_payment(self, session: DeviceSession, entry: Entry) -> Entry | None:
        stored = await self.shifts.get_entry(entry.event_id, entry.entry_id)
        is_other = stored is not None and _terms(stored) != _terms(entry)
        # Confirming a cancelled payment again would admit guests that no entry counts.
        if is_other or await self.shifts.is_cancelled(entry):
            raise InvalidError("id: expected a new ID for each payment", field="id")
        if stored is not None:
            return None
        shift = await self._shift(session, entry)
        if shift.device_id != session.device.id:
            raise ForbiddenError("shiftId: another device works this shift", field="shiftId")
        if shift.is_closed:
            message = "shiftId: the shift is closed"
            raise ConflictError(message, code="shift-closed", field="shiftId")
        if entry.kind == "sale":
            entry = await self.ticket_sales.sell(session, entry)
        else:
            entry = await self.table_balances.take(entry)
        await self.shift_writer.append(shift, entry)
        return entry

    async def upload(
        self, session: DeviceSession, reports: Sequence[EntryReport | EntryResult], device_time: int
    ) -> Sequence[EntryResult]:
        """Store each entry in its own transaction. The money has moved, so none is rejected.

        Args:
            session: the device, which may be revoked or expired.
            reports: the entries in the device's order. A malformed entry is given as its result.
            device_time: the device's clock when it sent the batch, in epoch milliseconds.
        """
        _check_can_sell(session)
        current_offset = to_millis(session.now) - device_time
        results = []
        for report in reports:
            if isinstance(report, EntryResult):
                results.append(report)
                continue
            offsets = (report.clock_offset, current_offset)
            at = corrected_time(report.device_time, offsets, session.now)
            results.append(await self._upload_one(session, _new_entry(session, report, at)))
        return results

    async def _upload_one(self, session: DeviceSession, entry: Entry) -> EntryResult:
        try:
            stored = await self.transaction(partial(self._store, session, entry))
        except InvalidError as error:
            return EntryResult(id=entry.entry_id, status="invalid", detail=error.message)
        _count(stored)
        if stored is None:
            return EntryResult(id=entry.entry_id, status="duplicate")
        return EntryResult(id=entry.entry_id, status="stored", conflict=stored.conflict)

    async def _store(self, session: DeviceSession, entry: Entry) -> Entry | None:
        """Return the new entry, or None if it is already stored."""
        stored = await self.shifts.get_entry(entry.event_id, entry.entry_id)
        if stored is not None and stored.shift_id != entry.shift_id:
            return None
        shift = await self._shift(session, entry, is_new=stored is None)
        distrust: EntryConflict | None = session.upload_problem(entry.at)
        if distrust is None and shift.device_id != session.device.id:
            if shift.is_continued_by(entry):
                shift = replace(shift, device_id=session.device.id)
                await self.shifts.save(shift)
            else:
                distrust = "other-device"
        if stored is not None:
            if distrust or stored.conflict not in DEVICE_CONFLICTS:
                return None
            # The organizer has paired the phone again, and thereby accepted what it had uploaded.
            shift = await self.shift_writer.remove(shift, stored)
        if distrust is None:
            entry = await self._apply(session, shift, entry)
        else:
            entry = entry.disregarded(distrust)
        await self.shift_writer.append(shift, entry)
        if entry.void_state == "pending":
            await self.voids.repeat_decision(entry.event_id, entry.entry_id)
        if entry.kind == "balance" and not entry.is_repayment:
            await self._count_early_repayments(entry)
        if entry.kind in AUDITED_KINDS and entry.conflict is None:
            action = AUDITED_KINDS[entry.kind]
            await audit.record(
                self.outbox, device_entry(session.device, session.event, action, shift.shift_id)
            )
        return entry

    async def _count_early_repayments(self, payment: Entry) -> None:
        """After a restore, the device that paid a balance back can be the first to upload."""
        for early in await self.table_balances.list_early_repayments(payment):
            repayment = await self.table_balances.repay_again(early, payment)
            if repayment is None:
                continue
            await self._replace(early, repayment)
            for void in await self.shifts.list_disregarded_voids(early):
                await self._replace(void, await self._with_target(void.regarded(), early.entry_id))
                await self.voids.repeat_decision(void.event_id, void.entry_id)

    async def _replace(self, disregarded: Entry, entry: Entry) -> None:
        if shift := await self.shifts.get(entry.event_id, entry.shift_id):
            await self.shift_writer.append(
                await self.shift_writer.remove(shift, disregarded), entry
            )

    async def _apply(self, session: DeviceSession, shift: Shift, entry: Entry) -> Entry:
        """Apply an entry of the device that works the shift, and return it with its conflict."""
        if shift.is_complete and entry.is_adjustment:
            # The count has revealed the difference, so this entry could be made to match it.
            return entry.disregarded("shift-closed")
        if entry.target_id is not None:
            entry = await self._with_target(entry, entry.target_id)
        elif entry.kind == "open" and shift.is_opened:
            entry = replace(entry, conflict="already-open")
        elif entry.kind == "sale":
            entry = await self.ticket_sales.record(session, entry)
            entry = entry.with_conflict(_dating_problem(session, shift, entry))
        elif entry.kind == "balance":
            entry = await self.table_balances.record(entry)
        is_late = shift.is_closed if entry.kind == "close" else shift.is_complete
        return entry.with_conflict("shift-closed" if is_late else None)

    async def _with_target(self, void: Entry, target_id: str) -> Entry:
        """Return a void with its payment. An abandoned payment that was stored needs a lead too."""
        payment = await self.shifts.get_entry(void.event_id, target_id)
        if payment is None and void.kind == "abandon":
            return void
        if payment is None or payment.kind not in PAYMENTS or payment.shift_id != void.shift_id:
            message = "targetId: expected the ID of a sale or a balance in this shift"
            raise InvalidError(message, field="targetId")
        if payment.is_disregarded:
            return void.disregarded(payment.conflict or "other-device")
        if await self.shifts.is_cancelled(payment):
            return replace(void, conflict="already-voided")
        return void.cancelling(payment)

    async def _shift(self, session: DeviceSession, entry: Entry, *, is_new: bool = True) -> Shift:
        """Return an entry's shift. Any entry can start one, in case a restore lost the first."""
        device = session.device
        shift = await self.shifts.get(entry.event_id, entry.shift_id)
        if shift is not None:
            is_first_count = entry.kind == "close" and not shift.is_closed
            if is_new and shift.entry_count >= MAX_ENTRIES and not is_first_count:
                message = f"shiftId: a shift can have at most {MAX_ENTRIES} entries"
                raise InvalidError(message, field="shiftId")
            return shift
        if await self.shifts.count_by_device(device.id) >= MAX_SHIFTS_PER_DEVICE:
            message = f"shiftId: a device can have at most {MAX_SHIFTS_PER_DEVICE} shifts"
            raise InvalidError(message, field="shiftId")
        return Shift(
            id=row_id(entry.event_id, entry.shift_id),
            shift_id=entry.shift_id,
            event_id=entry.event_id,
            organization_id=device.organization_id,
            device_id=device.id,
            device_name=device.name,
            currency=currency_of(session.ticket_types),
            opened_at=entry.at,
            updated_at=session.now,
        )


def _check_can_sell(session: DeviceSession) -> None:
    if not session.device.can_sell:
        raise ForbiddenError("this device is not a box office")


def _dating_problem(session: DeviceSession, shift: Shift, sale: Entry) -> EntryConflict | None:
    """Detect a sale that is dated before it can have happened, which could lower its price."""
    earliest = max(shift.opened_at, session.device.entries_synced_at or shift.opened_at)
    return "backdated" if sale.at < earliest - PRICE_GRACE else None


def _new_entry(session: DeviceSession, report: EntryReport, at: datetime) -> Entry:
    device = session.device
    names = {ticket_type.id: ticket_type.name for ticket_type in session.ticket_types}
    return Entry(
        id=row_id(device.event_id, report.id),
        entry_id=report.id,
        event_id=device.event_id,
        organization_id=device.organization_id,
        shift_id=report.shift_id,
        device_id=device.id,
        kind=report.kind,
        at=at,
        received_at=session.now,
        is_online=report.is_online,
        amount=report.amount,
        tender=report.tender,
        lines=tuple(replace(line, type_name=names.get(line.type_id, "")) for line in report.lines),
        order_id=report.order_id,
        replaces_ticket_id=report.replaces_ticket_id,
        cashier=report.cashier,
        reason=report.reason,
        target_id=report.target_id,
    )


def _terms(payment: Entry) -> object:
    order_id = payment.order_id if payment.kind == "balance" else None
    return payment.kind, payment.shift_id, payment.tender, payment.amount, payment.lines, order_id


def _count(entry: Entry | None) -> None:
    if entry is not None:
        ENTRIES.labels(entry.kind, "conflict" if entry.conflict else "accepted").inc()
