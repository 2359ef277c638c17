"""Decides online scans, and stores the scans that devices have decided themselves."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import Literal

import msgspec
from msgspec.structs import replace

from services.contracts.errors import ForbiddenError, InvalidError, TooManyRequestsError
from services.kit import audit
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain.check_ins import is_premature
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.door.application.codes import Found, NotFound, TicketCodeReader
from services.ticketing.door.application.device_audit import device_entry
from services.ticketing.door.application.ports import ScanLog
from services.ticketing.door.application.recorder import ScanRecorder, count_scan
from services.ticketing.door.application.sessions import DeviceSession
from services.ticketing.door.domain.devices import MAX_SCANS
from services.ticketing.door.domain.projection import ticket_state
from services.ticketing.door.domain.scans import (
    ListedConflict,
    Scan,
    ScanReport,
    row_ids,
)
from services.ticketing.door.domain.settings import to_millis
from services.ticketing.door.domain.verdicts import Attempt, Rules, Verdict, verdict
from services.ticketing.door.storage.devices import MongoDevices

LIMIT_MESSAGE = f"a device can store at most {MAX_SCANS} scans: pair it again"
UploadStatus = Literal["stored", "duplicate", "invalid"]


class ScanResult(msgspec.Struct, frozen=True, kw_only=True):
    """The verdict of an online scan, with the ticket and its order after the scan."""

    verdict: Verdict
    order: Order | None = None
    ticket: Ticket | None = None
    other_event: Event | None = None


class UploadResult(msgspec.Struct, frozen=True, kw_only=True):
    """What happened to one uploaded scan. `detail` explains the status "invalid"."""

    id: str
    status: UploadStatus
    conflict: ListedConflict | None = None
    detail: str | None = None


@dataclass(frozen=True, kw_only=True)
class OnlineScans:
    """Decides a scan while the guest waits."""

    devices: MongoDevices
    events: Events
    codes: TicketCodeReader
    log: ScanLog
    recorder: ScanRecorder
    outbox: Outbox
    transaction: Transaction

    async def scan(self, session: DeviceSession, report: ScanReport) -> ScanResult:
        """Decide and log a scan. A repeated scan ID returns the logged verdict.

        Raises:
            UnauthenticatedError: the device is revoked or expired.
            InvalidError: the action is neither "in" nor "out", or the ID belongs to a cancelled
                scan or to another ticket.
            ForbiddenError: only a lead may send this scan.
            TooManyRequestsError: the device has reached its limit of scans or of short codes.
        """
        session.check_active()
        if report.action not in {"in", "out"}:
            raise InvalidError("action: expected in or out, upload other scans", field="action")
        if report.needs_lead and not session.device.is_lead:
            raise ForbiddenError("only a lead can override a verdict or check in without a code")
        if session.device.scan_count >= MAX_SCANS:
            raise TooManyRequestsError(LIMIT_MESSAGE, retry_after=3_600, code="scan-limit")
        await self.codes.count_if_typed(session, report.code)
        result, stored = await self.transaction(lambda: self._decide(session, report))
        if stored is not None:
            count_scan(stored)
            await self.devices.record_scans(session.device.id, session.now, 1)
        return result

    async def _decide(
        self, session: DeviceSession, report: ScanReport
    ) -> tuple[ScanResult, Scan | None]:
        found = await self.codes.find(session, report.code, report.ticket_id)
        scan = replace(_new_scan(session, report, session.now), is_online=True)
        logged = (await self.log.get_many([scan.id])).get(scan.id)
        if isinstance(found, NotFound):
            event = await self.events.get(found.other_event_id) if found.other_event_id else None
            result = ScanResult(verdict=found.verdict, other_event=event)
            scan = replace(scan, verdict=found.verdict)
            return result, None if logged else await self.recorder.record(scan)
        if logged is not None:
            is_same_ticket = logged.ticket_id == found.ticket.id
            # Repeating the verdict of a cancelled scan would admit a guest that no row counts.
            if not is_same_ticket or await self.recorder.is_cancelled(found.ticket, logged):
                raise InvalidError("id: expected a new ID for each scan", field="id")
            return ScanResult(verdict=logged.verdict, order=found.order, ticket=found.ticket), None
        scan = replace(
            scan,
            ticket_id=found.ticket.id,
            verdict=_judge(session.rules, session.event, scan, found),
        )
        order = found.order
        if scan.verdict == "accepted":
            reentry = session.rules.reentry
            order, scan = await self.recorder.apply(order, found.ticket.id, scan, reentry)
        else:
            scan = await self.recorder.record(scan)
        await _audit_override(self.outbox, session, scan, found)
        ticket = order.ticket(found.ticket.id)
        return ScanResult(verdict=scan.verdict, order=order, ticket=ticket), scan


@dataclass(frozen=True, kw_only=True)
class ScanUploads:
    """Stores queued scans. They record what has happened, so none is rejected for its content."""

    devices: MongoDevices
    orders: Orders
    codes: TicketCodeReader
    log: ScanLog
    recorder: ScanRecorder
    outbox: Outbox
    transaction: Transaction

    async def upload(
        self, session: DeviceSession, reports: Sequence[ScanReport | UploadResult], device_time: int
    ) -> Sequence[UploadResult]:
        """Store each scan in its own transaction, and return one result per scan.

        Args:
            session: the device, which may be revoked or expired.
            reports: the scans in the device's order. A malformed scan is given as its result.
            device_time: the device's clock when it sent the batch, in epoch milliseconds.
        """
        current_offset = to_millis(session.now) - device_time
        results = []
        stored_count = 0
        try:
            for report in reports:
                if isinstance(report, UploadResult):
                    results.append(report)
                elif session.device.scan_count + stored_count >= MAX_SCANS:
                    results.append(invalid_scan(report.id, LIMIT_MESSAGE))
                else:
                    at = report.corrected_time(session.now, current_offset)
                    results.append(await self._upload_one(session, report, at))
                    stored_count += results[-1].status == "stored"
        finally:
            await self.devices.record_scans(session.device.id, session.now, stored_count)
        return results

    async def _upload_one(
        self, session: DeviceSession, report: ScanReport, at: datetime
    ) -> UploadResult:
        if report.action in {"in", "out"} and report.verdict is None:
            return invalid_scan(report.id, "verdict: expected the verdict that the device showed")
        scan = replace(
            _new_scan(session, report, at),
            is_online=report.is_online,
            gate_id=report.gate_id or session.device.gate_id,
            verdict=report.verdict or "accepted",
        )
        try:
            stored = await self.transaction(partial(self._store, session, report, scan))
        except InvalidError as error:
            return invalid_scan(report.id, error.message)
        if stored is None:
            return UploadResult(id=report.id, status="duplicate")
        count_scan(stored)
        return UploadResult(id=report.id, status="stored", conflict=stored.listed_conflict)

    async def _store(self, session: DeviceSession, report: ScanReport, scan: Scan) -> Scan | None:
        """Return the new row, or None if the scan is already in the log."""
        ids = row_ids(scan.event_id, scan.scan_id)
        logged = await self.log.get_many([ids.first, ids.correction, ids.revoked])
        first = logged.get(ids.first)
        if ids.correction in logged or (first is not None and not _corrects(scan, first)):
            return None
        found = await self.codes.find(session, report.code, report.ticket_id)
        if isinstance(found, Found) and scan.action in {"in", "out"}:
            scan = replace(scan, ticket_id=found.ticket.id)
        if problem := session.upload_problem(scan.at):
            scan = replace(scan, id=ids.revoked, problem=problem)
            return None if ids.revoked in logged else await self.recorder.record(scan)
        if first is not None:
            scan = replace(scan, id=ids.correction)
        if scan.action == "walk-in":
            return await self.recorder.apply_walk_in(replace(scan, verdict="accepted"))
        if scan.action == "undo":
            return await self._undo(session, scan, report.undoes or "")
        if report.needs_lead and not session.device.is_lead:
            return await self.recorder.record(replace(scan, problem="not-permitted"))
        await _audit_override(self.outbox, session, scan, found)
        return await self._move(session, scan, found, is_correction=first is not None)

    async def _move(
        self, session: DeviceSession, scan: Scan, found: Found | NotFound, *, is_correction: bool
    ) -> Scan:
        rules = session.rules
        is_accepted = scan.verdict == "accepted"
        if isinstance(found, NotFound):
            problem = found.verdict if is_accepted else None
            return await self.recorder.record(replace(scan, problem=problem))
        if is_accepted:
            # Duplicates depend on the order of all scans, so `fold` finds them instead.
            judged = _judge(replace(rules, reentry="free"), session.event, scan, found)
            scan = replace(scan, problem=None if judged == "accepted" else judged)
        # An entry with a leaked code must not lock out the holder of the current code.
        if scan.problem == "replaced" or not (is_accepted or is_correction):
            return await self.recorder.record(scan)
        if is_premature(session.event, scan.at):
            return await self.recorder.record(scan)
        _, scan = await self.recorder.apply(found.order, found.ticket.id, scan, rules.reentry)
        return scan

    async def _undo(self, session: DeviceSession, scan: Scan, target_id: str) -> Scan:
        ids = row_ids(scan.event_id, target_id)
        logged = await self.log.get_many([ids.first, ids.correction])
        target = logged.get(ids.correction) or logged.get(ids.first)
        if target is None or target.action == "undo":
            raise InvalidError("undoes: expected the ID of an earlier scan", field="undoes")
        scan = replace(scan, undoes=(target_id,), ticket_id=target.ticket_id)
        if target.action == "walk-in":
            return await self.recorder.apply_walk_in(scan, target)
        order = await self.orders.find_by_ticket(target.ticket_id) if target.ticket_id else None
        if order is None or target.ticket_id is None or not target.affects_state:
            return await self.recorder.record(scan)
        _, scan = await self.recorder.apply(order, target.ticket_id, scan, session.rules.reentry)
        return scan


def invalid_scan(scan_id: str, detail: str) -> UploadResult:
    """Return the result for a scan that cannot be stored."""
    return UploadResult(id=scan_id, status="invalid", detail=detail)


async def _audit_override(
    outbox: Outbox, session: DeviceSession, scan: Scan, found: Found | NotFound
) -> None:
    if scan.override_reason is None or scan.verdict != "accepted":
        return
    entry = device_entry(session.device, session.event, "ticket.override", scan.scan_id)
    if isinstance(found, Found):
        entry = replace(entry, target_id=found.ticket.id, target_label=found.order.number)
    await audit.record(outbox, entry)


def _new_scan(session: DeviceSession, report: ScanReport, at: datetime) -> Scan:
    device = session.device
    is_override = report.action == "in" and report.override_reason is not None
    return Scan(
        id=row_ids(device.event_id, report.id).first,
        scan_id=report.id,
        event_id=device.event_id,
        action=report.action,
        at=at,
        received_at=session.now,
        device_id=device.id,
        gate_id=device.gate_id,
        sequence=report.sequence,
        device_time=report.device_time,
        clock_offset=report.clock_offset,
        actor_id=device.responsible_id if is_override else None,
        override_reason=report.override_reason if is_override else None,
        override_by=report.override_by if is_override else None,
        without_code=report.action == "in" and report.code is None,
        count=report.count if report.action == "walk-in" else 0,
    )


def _judge(rules: Rules, event: Event, scan: Scan, found: Found) -> Verdict:
    if scan.action == "in" and is_premature(event, scan.at):
        return "too-early"
    # An offline lead can override a code that it cannot verify, and that may have been replaced.
    if scan.override_reason is not None and found.generation >= found.ticket.generation:
        return "accepted"
    attempt = Attempt(
        action="out" if scan.action == "out" else "in",
        at=to_millis(scan.at),
        generation=found.generation,
        gate_id=scan.gate_id,
    )
    return verdict(rules, attempt, ticket_state(found.order, found.ticket))


def _corrects(uploaded: Scan, logged: Scan) -> bool:
    """Return whether a device missed the response to an online scan, and decided differently."""
    is_same_decision = (uploaded.verdict == "accepted") == (logged.verdict == "accepted")
    is_same_scan = (uploaded.action, uploaded.sequence) == (logged.action, logged.sequence)
    return is_same_scan and logged.is_online and not uploaded.is_online and not is_same_decision
