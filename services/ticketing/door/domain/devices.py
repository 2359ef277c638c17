"""Door devices: phones that scan tickets for one event and gate, without an account."""

from collections import Counter
from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Final, Literal

import msgspec

from services.contracts.errors import ConflictError
from services.ticketing.door.domain.settings import DoorSettings, to_millis

DeviceKind = Literal["scanner", "lead"]
DeviceStatus = Literal["pairing", "active", "revoked", "expired"]

PAIRING_LIFETIME: Final = timedelta(minutes=15)
SILENT_AFTER: Final = timedelta(seconds=60)
# How long after its expiry a device's earlier scans still count.
UPLOAD_GRACE: Final = timedelta(days=3)
MAX_DEVICES: Final = 200
MAX_SCANS: Final = 50_000


class Device(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """A device, or a pairing code that waits for one. Only digests of its secrets are stored.

    Args:
        organization_id: the organizer who added the device.
        added_by: the team member who added it for the organizer, or who kept it in a review.
        can_sell: whether the device is a box office.
        pairing_expires_at: when the pairing code expires. It is None once the code is used.
        unsent_scans: the length of the device's upload queue at its last sync.
        clock_offset: server time minus device time at the last sync, in milliseconds.
        scan_count: how many scans the device has stored.
        unsent_entries: the length of the box office's upload queue at its last sync.
        entries_synced_at: when that queue was last empty.
        allotment: how many tickets the device could sell offline after that last sync.
    """

    id: str
    event_id: str
    organization_id: str
    name: str
    kind: DeviceKind
    gate_id: str
    created_at: datetime
    added_by: str | None = None
    can_sell: bool = False
    pairing_digest: str | None = None
    pairing_expires_at: datetime | None = None
    token_digest: str | None = None
    is_revoked: bool = False
    last_seen_at: datetime | None = None
    unsent_scans: int = 0
    clock_offset: int = 0
    scan_count: int = 0
    unsent_entries: int = 0
    entries_synced_at: datetime | None = None
    allotment: int = 0

    @property
    def is_lead(self) -> bool:
        """Whether the device may read names and override rejections."""
        return self.kind == "lead"

    @property
    def responsible_id(self) -> str:
        """The user responsible for the device: a team member, or the organization's account."""
        return self.added_by or self.organization_id

    def status(self, now: datetime, closes_at: int) -> DeviceStatus:
        """Return the device's status. `closes_at` is from `DoorSettings.closes_at`."""
        if self.is_revoked:
            return "revoked"
        if to_millis(now) >= closes_at:
            return "expired"
        if self.pairing_expires_at is None:
            return "active"
        return "pairing" if now < self.pairing_expires_at else "expired"

    def is_silent(self, now: datetime) -> bool:
        """Return whether the device has sent no request for a minute."""
        return self.last_seen_at is not None and now - self.last_seen_at >= SILENT_AFTER


def check_gates(settings: DoorSettings, devices: Sequence[Device]) -> None:
    """Check that the settings fit the devices that are active or waiting to be paired.

    Raises:
        ConflictError: a device's gate is missing, or two devices share a gate in strict mode.
    """
    counts = Counter(device.gate_id for device in devices)
    if missing := sorted(counts.keys() - {gate.id for gate in settings.gates}):
        message = f"gates: revoke the devices at gate {missing[0]} before removing it"
        raise ConflictError(message, code="gate-in-use", field="gates")
    # Two devices at one gate could both admit a ticket while one of them is offline.
    if settings.is_strict and any(count > 1 for count in counts.values()):
        message = "strict mode allows one device per gate: add a gate or revoke a device"
        raise ConflictError(message, code="gate-taken")
