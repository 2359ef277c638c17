"""The scan log, and the ticket state that is derived from it."""

from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from services.ticketing.door.domain.settings import from_millis, to_millis
from services.ticketing.door.domain.verdicts import Presence, Reentry, Verdict, reentry_violation

Action = Literal["in", "out", "undo", "walk-in"]
ConflictKind = Literal[
    "duplicate", "not-permitted", "revoked-device", "expired-device", "scan-limit", Verdict
]
# Release 0.2.0 cannot read other stored kinds (ADR 61), so `Scan.listed_conflict` derives these.
ListedConflict = Literal[ConflictKind, "repeated-undo", "uncounted-walk-in"]

# Bounds the work of deriving one ticket's state.
MAX_SCANS_PER_TICKET: Final = 500
MAX_SCAN_AGE: Final = timedelta(days=30)
# A corrected time can be ahead by the network delay of the request that measured the offset.
CLOCK_TOLERANCE: Final = timedelta(seconds=10)


class Effect(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """What a scan adds to the headcount, and its conflict, given all other scans.

    Args:
        conflicts_with: the row ID of the earlier entry, if the conflict is a duplicate.
    """

    entries: int = 0
    exits: int = 0
    walk_ins: int = 0
    conflict: ConflictKind | None = None
    conflicts_with: str | None = None


class Scan(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A row of the scan log. Only `effect` changes after the row is stored, except by erasure.

    Args:
        id: the row ID. See `row_ids`.
        scan_id: the ID that the device generated.
        verdict: the verdict that the door staff saw.
        at: the corrected time of the scan.
        device_id: the device, or None for a check-in by an account.
        actor_id: the team member or co-host who checked the ticket in or undid it, until they are
            erased. For an override, the user responsible for the device.
        override_by: the name that the person who overrode a verdict entered on the device.
        undoes: the IDs of the scans that an undo cancels.
        count: the number of walk-ins.
        without_code: whether the ticket was identified by its ID or its attendee's name.
        is_sale: whether the row is the admission of a box office sale, which scans nothing.
        problem: why the server disagreed with an accepted scan when it arrived.
        affects_state: whether the scan is an input of `fold`.
    """

    id: str
    scan_id: str
    event_id: str
    action: Action
    verdict: Verdict = "accepted"
    is_online: bool = False
    at: datetime
    received_at: datetime
    device_id: str | None = None
    actor_id: str | None = None
    gate_id: str | None = None
    sequence: int = 0
    device_time: int | None = None
    clock_offset: int | None = None
    ticket_id: str | None = None
    override_reason: str | None = None
    override_by: str | None = None
    undoes: tuple[str, ...] = ()
    count: int = 0
    without_code: bool = False
    is_sale: bool = False
    problem: ConflictKind | None = None
    affects_state: bool = False
    effect: Effect = Effect()

    @property
    def listed_conflict(self) -> ListedConflict | None:
        """The conflict as the organizer and the device see it."""
        conflict = self.effect.conflict
        if conflict == "duplicate" and self.effect.conflicts_with is None:
            return "repeated-undo"
        if conflict == "not-permitted" and self.action in {"walk-in", "undo"}:
            return "uncounted-walk-in"
        return conflict


class ScanReport(msgspec.Struct, frozen=True, kw_only=True):
    """A scan as a device sends it. See `ScanInput` in docs/door-protocol.md."""

    id: str
    sequence: int
    action: Action
    device_time: int
    clock_offset: int
    code: str | None = None
    ticket_id: str | None = None
    override_reason: str | None = None
    override_by: str | None = None
    undoes: str | None = None
    count: int = 1
    verdict: Verdict | None = None
    is_online: bool = False
    gate_id: str | None = None

    @property
    def needs_lead(self) -> bool:
        """Whether the scan is an override, or names a ticket without presenting a code."""
        return self.override_reason is not None or (self.code is None and bool(self.ticket_id))

    def corrected_time(self, now: datetime, current_offset: int) -> datetime:
        """Return the first plausible time: by the scan's offset, the current offset, or `now`."""
        return corrected_time(self.device_time, (self.clock_offset, current_offset), now)


def corrected_time(device_time: int, offsets: Sequence[int], now: datetime) -> datetime:
    """Return a device's time with the first clock offset that makes it plausible, or `now`."""
    earliest = to_millis(now - MAX_SCAN_AGE)
    latest = to_millis(now + CLOCK_TOLERANCE)
    for offset in offsets:
        if earliest <= device_time + offset <= latest:
            return min(from_millis(device_time + offset), now)
    return now


class RowIds(msgspec.Struct, frozen=True):
    """The IDs of the rows that one scan can have.

    Args:
        first: the scan as it first arrived.
        correction: the device's own verdict, if it differs from the online one that came too late.
        revoked: the scan as a revoked or expired device uploaded it.
    """

    first: str
    correction: str
    revoked: str


def row_ids(event_id: str, scan_id: str) -> RowIds:
    """Return a scan's row IDs. They omit the device, whose ID changes when it is paired again."""
    first = f"{event_id}:{scan_id}"
    return RowIds(first, f"{first}:offline", f"{first}:revoked")


class Folded(msgspec.Struct, frozen=True, kw_only=True):
    """The result of `fold`.

    Args:
        scans: all scans in chronological order, with their current effects.
        first_entry: the scan that used the ticket.
        last_move: the scan that caused `presence`.
        without_code: whether the ticket has entered, but never with its code.
    """

    scans: Sequence[Scan]
    presence: Presence | None
    first_entry: Scan | None
    last_move: Scan | None
    without_code: bool


def fold(scans: Sequence[Scan], reentry: Reentry) -> Folded:
    """Derive the state from one ticket's scans.

    The state does not depend on the order in which the scans arrived. An undone scan retains the
    conflict that was already listed for it. One undone entry is a mistake, but each further one is
    a conflict, because another person may have entered each time.
    """
    undone = {scan_id for scan in scans for scan_id in scan.undoes}
    decided_offline = {scan.scan_id for scan in scans if not scan.is_online}
    scans = sorted(scans, key=lambda scan: (scan.at, scan.sequence, scan.id))
    repeated_undos = _entry_reversals(scans)[1:]
    has_code = False
    presence: Presence | None = None
    first_entry = None
    last_entry = None
    last_move = None
    folded = []
    for scan in scans:
        is_void = scan.scan_id in undone or (scan.is_online and scan.scan_id in decided_offline)
        effect = Effect()
        if scan.id in repeated_undos:
            effect = Effect(conflict="duplicate")
        elif scan.verdict == "accepted" and not is_void:
            effect = _effect(scan, presence, last_entry, reentry)
            has_code |= scan.action == "in" and not scan.without_code
        elif scan.scan_id in undone:
            effect = replace(scan.effect, entries=0, exits=0)
        if effect.entries:
            presence = "inside"
            first_entry = first_entry or scan
            last_entry = scan
            last_move = scan
        elif effect.exits:
            presence = "outside"
            last_move = scan
        folded.append(replace(scan, effect=effect))
    return Folded(
        scans=folded,
        presence=presence,
        first_entry=first_entry,
        last_move=last_move,
        without_code=first_entry is not None and not has_code,
    )


def _entry_reversals(scans: Sequence[Scan]) -> list[str]:
    """Return the row IDs of the scans that cancel an accepted entry.

    Besides an undo, a device's own rejection does so when it replaces the server's verdict.
    """
    entry_ids = {
        scan.scan_id for scan in scans if (scan.action, scan.verdict) == ("in", "accepted")
    }
    reversals = []
    for scan in scans:
        is_correction = scan.action == "in" and scan.verdict != "accepted"
        if cancelled := entry_ids.intersection([scan.scan_id] if is_correction else scan.undoes):
            reversals.append(scan.id)
            entry_ids -= cancelled
    return reversals


def walk_in_effect(scan: Scan, undone: Scan | None, counted: int) -> Effect:
    """Return the effect of a walk-in, or of the undo that takes away the effect of `undone`.

    The event's `counted` walk-ins never fall below zero. An attempt to remove more is a conflict.
    """
    change = scan.count if undone is None else -undone.effect.walk_ins
    excess = max(-change - max(counted, 0), 0)
    return Effect(walk_ins=scan.count + excess, conflict="not-permitted" if excess else None)


def _effect(
    scan: Scan, presence: Presence | None, last_entry: Scan | None, reentry: Reentry
) -> Effect:
    if scan.action == "out":
        return Effect(exits=int(presence == "inside"))
    if scan.action == "undo":
        return Effect()
    entries = int(presence != "inside")
    if last_entry and reentry_violation(reentry, presence) and scan.override_reason is None:
        return Effect(entries=entries, conflict="duplicate", conflicts_with=last_entry.id)
    return Effect(entries=entries, conflict=scan.problem)


def in_sequence(scan: Scan, log: Sequence[Scan]) -> Scan:
    """Return a copy of a scan that is not dated before a scan that is known to precede it.

    An online scan follows the whole log. An uploaded scan follows its device's earlier scans, even
    if the device's clock was set back in between.
    """
    if scan.is_online and scan.at == scan.received_at:
        # The log's times can be ahead if the clocks of two pods differ.
        earlier = [other.at + timedelta(milliseconds=1) for other in log]
    else:
        earlier = [
            other.at
            for other in log
            if other.device_id == scan.device_id and other.sequence < scan.sequence
        ]
    return replace(scan, at=max([scan.at, *earlier]))
