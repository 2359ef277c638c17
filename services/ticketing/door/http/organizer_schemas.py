"""Request and response bodies of the organizer's door routes."""

from datetime import datetime
from typing import Annotated

import msgspec

from services.contracts import texts
from services.contracts.errors import InvalidError
from services.kit.http.schemas import CursorPage, Input, Timestamp, View, about
from services.kit.runtime.clock import instant_text, parse_instant
from services.ticketing.core.domain.events import last_entry_time
from services.ticketing.core.domain.ticket_types import MAX_TYPES
from services.ticketing.core.http.schemas import EXAMPLE_TYPE, optional_time
from services.ticketing.door.application.management import EventDoor, ListedDevice
from services.ticketing.door.application.reports import LiveReport, ScanList
from services.ticketing.door.domain.devices import DeviceKind, DeviceStatus
from services.ticketing.door.domain.reports import GateCount
from services.ticketing.door.domain.scans import Action, ListedConflict, Scan
from services.ticketing.door.domain.settings import MAX_GATES, DoorSettings
from services.ticketing.door.domain.verdicts import Gate, Reentry, Verdict
from services.ticketing.door.http.device_schemas import DoorGateView, gate_view

MAX_NAME = 60
GateId = Annotated[str, msgspec.Meta(pattern="^[A-Za-z0-9_-]+$", max_length=40)]


class DoorGateInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """An entrance."""

    id: Annotated[GateId, about("An ID that the client chooses.", "main")]
    name: Annotated[str, about(f"One line of up to {MAX_NAME} characters.", "Main entrance")]
    type_ids: Annotated[
        Annotated[tuple[str, ...], msgspec.Meta(max_length=MAX_TYPES)] | None,
        about(
            "The accepted ticket types. The default is all types. "
            "A type that no gate accepts is accepted at every gate.",
            [EXAMPLE_TYPE],
        ),
    ] = None


class DoorRulesInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """An event's door rules."""

    gates: Annotated[
        list[DoorGateInput],
        msgspec.Meta(min_length=1, max_length=MAX_GATES),
        about("The entrances.", [{"id": "main", "name": "Main entrance"}]),
    ]
    valid_from: Annotated[
        Timestamp | None,
        about(
            "First time of entry: from 24 to 0 hours before the start, by default 12.",
            "2030-05-01T20:00:00Z",
        ),
    ] = None
    valid_until: Annotated[
        Timestamp | None,
        about(
            "End of entry and of the sale: by default the end of the event. It is at least 2 hours "
            "after the start, and from 12 hours before the end until 24 hours after it. "
            "If the event has a last entry, that time applies instead.",
            "2030-05-02T02:00:00Z",
        ),
    ] = None
    reentry: Annotated[Reentry, about("When a used ticket may enter again.", "never")] = "never"
    is_strict: Annotated[
        bool, about("Assign each ticket to one gate, with one device per gate.", example=False)
    ] = False
    capacity: Annotated[
        Annotated[int, msgspec.Meta(ge=1, le=1_000_000)] | None,
        about("How many people the venue holds.", 500),
    ] = None

    def settings(self, event_id: str) -> DoorSettings:
        """Convert the request to settings.

        Raises:
            InvalidError: a name or a time is invalid.
        """
        gates = [
            Gate(id=gate.id, name=texts.line("name", gate.name, MAX_NAME), type_ids=gate.type_ids)
            for gate in self.gates
        ]
        return DoorSettings(
            id=event_id,
            gates=tuple(gates),
            valid_from=_parse_time("validFrom", self.valid_from),
            valid_until=_parse_time("validUntil", self.valid_until),
            reentry=self.reentry,
            is_strict=self.is_strict,
            capacity=self.capacity,
        )


def _parse_time(field: str, text: str | None) -> datetime | None:
    try:
        return None if text is None else parse_instant(text)
    except ValueError as error:
        raise InvalidError(f"{field}: expected an RFC 3339 time", field=field) from error


class DoorRulesView(View, frozen=True, kw_only=True):
    """An event's door rules."""

    gates: Annotated[list[DoorGateView], about("The entrances.")]
    valid_from: Annotated[Timestamp | None, about("First time of entry, if it is set.")] = None
    valid_until: Annotated[Timestamp | None, about("End of entry, if it is set.")] = None
    last_entry: Annotated[
        Timestamp | None, about("The event's last entry. It applies instead of `validUntil`.")
    ] = None
    minimum_age: Annotated[int | None, about("The event's minimum age, in years.")] = None
    reentry: Annotated[Reentry, about("When a used ticket may enter again.")]
    is_strict: Annotated[bool, about("Whether each ticket is valid at only one gate.")]
    capacity: Annotated[int | None, about("How many people the venue holds.")] = None


def rules_view(door: EventDoor) -> DoorRulesView:
    """Convert settings to their response."""
    settings = door.settings
    return DoorRulesView(
        gates=[gate_view(gate) for gate in settings.gates],
        valid_from=instant_text(settings.valid_from) if settings.valid_from else None,
        valid_until=instant_text(settings.valid_until) if settings.valid_until else None,
        last_entry=optional_time(last_entry_time(door.event)),
        minimum_age=door.event.minimum_age or None,
        reentry=settings.reentry,
        is_strict=settings.is_strict,
        capacity=settings.capacity,
    )


class DoorDeviceInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A device to add."""

    name: Annotated[str, about(f"One line of up to {MAX_NAME} characters.", "Phone 1")]
    kind: Annotated[DeviceKind, about("Only a lead gets names and can override.", "scanner")]
    gate_id: Annotated[GateId, about("ID of the device's gate.", "main")]
    can_sell: Annotated[
        bool | None, about("Whether the device is a box office. Not for a co-host.", example=False)
    ] = None


class DoorDeviceView(View, frozen=True, kw_only=True):
    """A door device."""

    id: Annotated[str, about("ID of the device.")]
    name: Annotated[str, about("Name that the organizer chose.")]
    kind: Annotated[DeviceKind, about("Only a lead gets names and can override.")]
    gate_id: Annotated[str, about("ID of the device's gate.")]
    can_sell: Annotated[bool, about("Whether the device is a box office.")] = False
    status: Annotated[DeviceStatus, about("An unused pairing code also becomes `expired`.")]
    is_silent: Annotated[bool, about("Whether an active device sent nothing for 60 seconds.")]
    created_at: Annotated[Timestamp, about("When the device was added.")]
    organization_id: Annotated[str, about("ID of the creator or the co-host that added it.")]
    added_by: Annotated[str | None, about("ID of the team member who added it, if any.")] = None
    last_seen_at: Annotated[Timestamp | None, about("Time of the last request.")] = None
    unsent_scans: Annotated[int, about("Length of the upload queue at the last sync.")]
    clock_offset: Annotated[int, about("Server time minus device time, in milliseconds.")]


def device_view(listed: ListedDevice) -> DoorDeviceView:
    """Convert a device to its response."""
    device = listed.device
    return DoorDeviceView(
        id=device.id,
        name=device.name,
        kind=device.kind,
        gate_id=device.gate_id,
        can_sell=device.can_sell,
        status=listed.status,
        is_silent=listed.is_silent,
        created_at=instant_text(device.created_at),
        organization_id=device.organization_id,
        added_by=device.added_by,
        last_seen_at=instant_text(device.last_seen_at) if device.last_seen_at else None,
        unsent_scans=device.unsent_scans,
        clock_offset=device.clock_offset,
    )


class DoorNewDeviceView(View, frozen=True, kw_only=True):
    """A device that waits to be paired."""

    device: Annotated[DoorDeviceView, about("The new device.")]
    pairing_url: Annotated[str, about("Single-use link to show as a QR code. It is not stored.")]
    pairing_expires_at: Annotated[Timestamp, about("When the link expires.")]


class DoorDeviceList(View, frozen=True):
    """An event's devices."""

    items: Annotated[list[DoorDeviceView], about("All devices, oldest first.")]


class DoorGateCount(View, frozen=True, kw_only=True):
    """The movements at one gate."""

    gate_id: Annotated[str | None, about("Absent for check-ins by an account.")] = None
    name: Annotated[str | None, about("Name of the gate, if it still exists.")] = None
    entries: Annotated[int, about("Entries with a ticket.")]
    exits: Annotated[int, about("Check-outs of tickets.")]
    walk_ins: Annotated[int, about("Walk-ins, less those who left.")]


class DoorArrivals(View, frozen=True):
    """The arrivals within 15 minutes."""

    starts_at: Annotated[Timestamp, about("Start of the interval.")]
    count: Annotated[int, about("Entries and walk-ins.")]


class DoorLiveView(View, frozen=True, kw_only=True):
    """The current state of an event's door."""

    inside: Annotated[int, about("Entries minus exits plus walk-ins.")]
    entries: Annotated[int, about("Entries with a ticket.")]
    exits: Annotated[int, about("Check-outs of tickets.")]
    walk_ins: Annotated[int, about("Walk-ins, less those who left.")]
    capacity: Annotated[int | None, about("How many people the venue holds.")] = None
    is_near_capacity: Annotated[bool, about("Whether the venue is at least 90% full.")]
    gates: Annotated[list[DoorGateCount], about("The movements by gate.")]
    arrivals: Annotated[list[DoorArrivals], about("The intervals with arrivals, oldest first.")]
    devices: Annotated[list[DoorDeviceView], about("All devices, oldest first.")]
    conflicts: Annotated[int, about("Number of scans with a conflict.")]


def live_view(report: LiveReport) -> DoorLiveView:
    """Convert a live report to its response. Gates without scans are listed too."""
    headcount = report.headcount
    names: dict[str | None, str] = {gate.id: gate.name for gate in report.settings.gates}
    counts = {gate_id: GateCount(gate_id=gate_id) for gate_id in names}
    counts |= {count.gate_id: count for count in headcount.gates}
    return DoorLiveView(
        inside=headcount.inside,
        entries=sum(count.entries for count in headcount.gates),
        exits=sum(count.exits for count in headcount.gates),
        walk_ins=sum(count.walk_ins for count in headcount.gates),
        capacity=report.settings.capacity,
        is_near_capacity=report.settings.is_near_capacity(headcount.inside),
        gates=[
            DoorGateCount(
                gate_id=gate_id,
                name=names.get(gate_id),
                entries=count.entries,
                exits=count.exits,
                walk_ins=count.walk_ins,
            )
            for gate_id, count in counts.items()
        ],
        arrivals=[DoorArrivals(instant_text(start), count) for start, count in headcount.arrivals],
        devices=[device_view(listed) for listed in report.devices],
        conflicts=headcount.conflicts,
    )


class DoorEarlierScan(View, frozen=True, kw_only=True):
    """The entry that a duplicate conflicts with."""

    id: Annotated[str, about("ID of the scan.")]
    at: Annotated[Timestamp, about("Corrected time of the scan.")]
    gate_id: Annotated[str | None, about("ID of the gate.")] = None
    device_id: Annotated[str | None, about("ID of the device.")] = None
    device_name: Annotated[str | None, about("Name of the device.")] = None


class DoorLoggedScan(View, frozen=True, kw_only=True):
    """An entry of the scan log."""

    id: Annotated[str, about("ID of the scan. A scan that was decided twice is listed twice.")]
    action: Annotated[Action, about("What was scanned.")]
    verdict: Annotated[Verdict, about("The verdict that the door staff saw.")]
    is_online: Annotated[bool, about("Whether the server reached the verdict.")]
    at: Annotated[Timestamp, about("Corrected time of the scan.")]
    received_at: Annotated[Timestamp, about("When the scan reached the server.")]
    device_time: Annotated[int | None, about("The device's clock, in epoch milliseconds.")] = None
    clock_offset: Annotated[int | None, about("Server time minus device time.")] = None
    sequence: Annotated[int | None, about("Position among the device's scans.")] = None
    device_id: Annotated[str | None, about("Absent for a check-in by an account.")] = None
    actor_id: Annotated[
        str | None,
        about("ID of the acting member or co-host, or the user responsible for the device."),
    ] = None
    device_name: Annotated[str | None, about("Name of the device.")] = None
    gate_id: Annotated[str | None, about("ID of the gate.")] = None
    ticket_id: Annotated[str | None, about("ID of the ticket, if it is of this event.")] = None
    attendee_name: Annotated[str | None, about("Name on the ticket.")] = None
    type_name: Annotated[str | None, about("Name of the ticket type.")] = None
    override_reason: Annotated[str | None, about("Why a lead overrode the rules.")] = None
    override_by: Annotated[str | None, about("The name that was entered for an override.")] = None
    undoes: Annotated[str | None, about("ID of the scan that a device undid.")] = None
    count: Annotated[int | None, about("Number of walk-ins.")] = None
    conflict: Annotated[ListedConflict | None, about("Why the scan needs attention.")] = None
    conflicts_with: Annotated[DoorEarlierScan | None, about("The earlier entry.")] = None


class DoorScanPage(CursorPage[DoorLoggedScan], frozen=True, kw_only=True):
    """A page of the scan log."""

    items: Annotated[list[DoorLoggedScan], about("The scans, newest first.")]


def scan_page(scans: ScanList) -> DoorScanPage:
    """Convert a list of scans to its response."""
    return DoorScanPage.of(scans.page, lambda scan: _logged_scan(scan, scans))


def _logged_scan(scan: Scan, scans: ScanList) -> DoorLoggedScan:
    ticket = scans.tickets.get(scan.ticket_id or "")
    earlier = scans.earlier_scans.get(scan.effect.conflicts_with or "")
    return DoorLoggedScan(
        id=scan.scan_id,
        action=scan.action,
        verdict=scan.verdict,
        is_online=scan.is_online,
        at=instant_text(scan.at),
        received_at=instant_text(scan.received_at),
        device_time=scan.device_time,
        clock_offset=scan.clock_offset,
        sequence=scan.sequence if scan.device_id else None,
        device_id=scan.device_id,
        actor_id=scan.actor_id,
        device_name=scans.device_names.get(scan.device_id or ""),
        gate_id=scan.gate_id,
        ticket_id=scan.ticket_id,
        attendee_name=ticket.attendee_name if ticket else None,
        type_name=ticket.type_name if ticket else None,
        override_reason=scan.override_reason,
        override_by=scan.override_by,
        undoes=scan.undoes[0] if scan.undoes and scan.device_id else None,
        count=scan.count or None,
        conflict=scan.listed_conflict,
        conflicts_with=_earlier_scan(earlier, scans) if earlier else None,
    )


def _earlier_scan(scan: Scan, scans: ScanList) -> DoorEarlierScan:
    return DoorEarlierScan(
        id=scan.scan_id,
        at=instant_text(scan.at),
        gate_id=scan.gate_id,
        device_id=scan.device_id,
        device_name=scans.device_names.get(scan.device_id or ""),
    )


class TicketGateView(View, frozen=True):
    """The gate at which a ticket is valid."""

    gate_name: Annotated[str | None, about("Absent unless the event is in strict mode.")] = None
