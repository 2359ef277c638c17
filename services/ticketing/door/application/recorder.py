"""Appends scans to the log and updates their tickets in the same transaction."""

import uuid
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from msgspec.structs import replace

from services.kit.runtime.metrics import Counter
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.domain.orders import Order, Ticket, door_state, has_entered
from services.ticketing.door.application.ports import ScanLog
from services.ticketing.door.domain import scans
from services.ticketing.door.domain.projection import projected
from services.ticketing.door.domain.scans import Action, Effect, Scan
from services.ticketing.door.domain.settings import MILLISECOND
from services.ticketing.door.domain.verdicts import Reentry

SCANS = Counter(
    "eventonight_door_scans_total",
    "Logged scans, by outcome: accepted, rejected, or conflict on arrival.",
    ["mode", "outcome"],
)


@dataclass(frozen=True, kw_only=True)
class ScanRecorder:
    """Writes the scan log. All methods run in the caller's transaction."""

    log: ScanLog
    order_writer: OrderWriter

    async def record(self, scan: Scan) -> Scan:
        """Append a scan that changes nothing. Its problem, if any, is listed as a conflict."""
        scan = replace(scan, affects_state=False, effect=Effect(conflict=scan.problem))
        await self.log.insert(scan)
        return scan

    async def apply_walk_in(self, scan: Scan, undone: Scan | None = None) -> Scan:
        """Append a walk-in, or the undo of the walk-in `undone`."""
        is_arrival = scan.count > 0
        counted = 0 if is_arrival else await self.log.lock_walk_ins(scan.event_id)
        scan = replace(scan, affects_state=True, effect=scans.walk_in_effect(scan, undone, counted))
        if undone is not None:
            await self.log.save_effect(replace(undone, effect=replace(undone.effect, walk_ins=0)))
        await self.log.insert(scan)
        return scan

    async def apply(
        self, order: Order, ticket_id: str, scan: Scan, reentry: Reentry
    ) -> tuple[Order, Scan]:
        """Append a scan and derive its ticket's state again. Return both as they are stored.

        The order is always written, so that concurrent scans of one ticket conflict.
        """
        stored = await self._current_scans(order.ticket(ticket_id))
        if len(stored) >= scans.MAX_SCANS_PER_TICKET and scan.device_id is not None:
            # One more entry counts, so a full log neither admits a ticket forever nor blocks it.
            is_entry = scan.action == "in" and scan.verdict == "accepted"
            if not is_entry or door_state(order.ticket(ticket_id)).presence == "inside":
                return order, await self.record(replace(scan, problem="scan-limit"))
            scan = replace(scan, at=max(scan.at, *(row.at + MILLISECOND for row in stored)))
        log = stored or _expired_check_in(order, ticket_id, scan.received_at)
        if scan.action == "undo" and not scan.undoes:
            scan = replace(scan, undoes=_undoable_ids(log))
        scan = replace(scans.in_sequence(scan, log), affects_state=True)
        folded = scans.fold([*log, scan], reentry)
        changed = replace(projected(order, ticket_id, folded), version=order.version + 1)
        await self.order_writer.write(order, changed)
        return changed, await self._store(scan, stored, folded.scans)

    async def is_cancelled(self, ticket: Ticket, scan: Scan) -> bool:
        """Return whether an accepted online scan was undone, voided or replaced by its device."""
        if scan.verdict != "accepted" or scan.problem is not None:
            return False
        log = await self._current_scans(ticket)
        row_ids = [row.id for row in log if scan.scan_id in {row.scan_id, *row.undoes}]
        return row_ids != [scan.id]

    async def _current_scans(self, ticket: Ticket) -> Sequence[Scan]:
        stored = await self.log.list_affecting(ticket.id)
        is_unscanned = ticket.used_at is None and not has_entered(ticket)
        if is_unscanned and scans.fold(stored, "free").presence:
            # The check-in was voided on the order, for example by a transfer. See `check_ins`.
            await self.log.void(ticket.id)
            return []
        return stored

    async def _store(self, scan: Scan, stored: Sequence[Scan], folded: Sequence[Scan]) -> Scan:
        effects = {row.id: row.effect for row in stored}
        for row in folded:
            if row.id not in effects:
                await self.log.insert(row)
            elif row.effect != effects[row.id]:
                await self.log.save_effect(row)
        return next(row for row in folded if row.id == scan.id)


def account_scan(order: Order, ticket_id: str, action: Action, now: datetime) -> Scan:
    """Return a scan by an organizer's account. Such an undo cancels all of the ticket's scans."""
    scan_id = str(uuid.uuid4())
    return Scan(
        id=scans.row_ids(order.event_id, scan_id).first,
        scan_id=scan_id,
        event_id=order.event_id,
        action=action,
        is_online=True,
        at=now,
        received_at=now,
        ticket_id=ticket_id,
    )


def count_scan(scan: Scan) -> None:
    """Count a scan whose transaction has committed."""
    outcome = "accepted" if scan.verdict == "accepted" else "rejected"
    mode = "online" if scan.is_online else "offline"
    SCANS.labels(mode, "conflict" if scan.effect.conflict else outcome).inc()


def _expired_check_in(order: Order, ticket_id: str, now: datetime) -> list[Scan]:
    """Return a scan that replaces the expired log of a used ticket, or none for an unused one."""
    used_at = order.ticket(ticket_id).used_at
    if used_at is None:
        return []
    return [replace(account_scan(order, ticket_id, "in", now), at=used_at, affects_state=True)]


def _undoable_ids(log: Sequence[Scan]) -> tuple[str, ...]:
    undone = {scan_id for scan in log for scan_id in scan.undoes}
    return tuple(sorted({scan.scan_id for scan in log if scan.action != "undo"} - undone))
