"""Pairs and authenticates door devices."""

import secrets
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import Literal

import msgspec

from services.contracts.errors import ForbiddenError, UnauthenticatedError
from services.contracts.teams import Permission
from services.kit import audit
from services.kit.delegations import Delegations
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Restrictions, Transaction
from services.ticketing.core.application.door_access import DoorAccess
from services.ticketing.core.application.ports import Events, TicketTypes
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.secrets import secret_digest
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.door.application.device_audit import device_entry
from services.ticketing.door.application.ports import SettingsStore
from services.ticketing.door.domain.devices import UPLOAD_GRACE, Device, DeviceStatus
from services.ticketing.door.domain.projection import REVOCATIONS
from services.ticketing.door.domain.settings import to_millis
from services.ticketing.door.domain.verdicts import Rules
from services.ticketing.door.storage.devices import MongoDevices
from services.ticketing.tickets.application import Keys

TOKEN_PREFIX = "door_"  # noqa: S105 - lets secret scanners recognize a token
TOKEN_BYTES = 32


class DeviceSession(msgspec.Struct, frozen=True, kw_only=True):
    """An authenticated device, with its event and rules at the time of the request.

    Args:
        short_code: returns the short code of a ticket ID and a generation. Send only its hash.
        expires_at: when the device expires, in epoch milliseconds.
        hides_names: whether this is a lead device at a suspended organization's event.
    """

    device: Device
    status: DeviceStatus
    event: Event
    rules: Rules
    ticket_types: Sequence[TicketType]
    public_keys: Mapping[str, str]
    short_code: Callable[[str, int], str]
    expires_at: int
    now: datetime
    hides_names: bool = False

    def check_active(self) -> None:
        """Check that the device may do more than upload its queue.

        Raises:
            UnauthenticatedError: the device is revoked or expired.
        """
        if self.status == "revoked":
            raise UnauthenticatedError("this device was revoked", code="device-revoked")
        if self.status != "active":
            raise UnauthenticatedError("the event of this device is over", code="device-expired")

    def upload_problem(self, at: datetime) -> Literal["revoked-device", "expired-device"] | None:
        """Return why an upload about this time must not change a ticket, or None if it may."""
        if self.status == "revoked":
            return "revoked-device"
        # The device chooses the time, so the time of receipt needs a limit too.
        latest = max(at, self.now - UPLOAD_GRACE)
        is_late = self.status == "expired" and to_millis(latest) >= self.expires_at
        return "expired-device" if is_late else None


@dataclass(frozen=True, kw_only=True)
class DeviceSessions:
    """Exchanges pairing codes for tokens, and tokens for sessions."""

    devices: MongoDevices
    events: Events
    settings: SettingsStore
    ticket_types: TicketTypes
    keys: Keys
    delegations: Delegations
    door_access: DoorAccess
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def pair(self, pairing_code: str) -> tuple[str, DeviceSession]:
        """Use up a pairing code, and return the device's token and first session.

        Raises:
            ForbiddenError: the code is unknown, used, revoked or expired.
        """
        token = TOKEN_PREFIX + secrets.token_urlsafe(TOKEN_BYTES)
        device = await self.transaction(lambda: self._pair(pairing_code, token))
        session = None if device is None else await self._session(device)
        if session is None or session.status != "active":
            message = "code: is used or expired, ask the organizer for a new one"
            raise ForbiddenError(message, code="invalid-pairing-code", field="code")
        return token, session

    async def _pair(self, pairing_code: str, token: str) -> Device | None:
        pairing_digest = secret_digest(pairing_code)
        device = await self.devices.pair(pairing_digest, secret_digest(token), self.clock())
        if device is not None and (event := await self.events.get(device.event_id)):
            # A lead device downloads all names, so its pairing is an export.
            action = "door-device.pair-lead" if device.is_lead else "door-device.pair"
            await audit.record(self.outbox, device_entry(device, event, action, device.id))
        return device

    async def authenticate(self, token: str) -> DeviceSession:
        """Return the session of a device, which may be revoked or expired.

        Raises:
            UnauthenticatedError: no device has this token.
            UnavailableError: a team member added this lead device, and the membership is unknown.
        """
        device = await self.devices.find_by_token(secret_digest(token))
        if device is None:
            message = "Authorization: expected 'Bearer <device token>', pair the device again"
            raise UnauthenticatedError(message, code="unknown-device")
        return await self._session(device)

    async def _has_lapsed(self, device: Device, event: Event) -> bool:
        """Return whether a lead device's member has lost the door, or its co-host is paused.

        Scanners are not checked. They have no names, and must work without the users service.
        """
        if not device.is_lead or device.is_revoked:
            return False
        organization_id = device.organization_id
        return await self.delegations.is_lapsed(
            organization_id, device.added_by, Permission.MANAGE_DOOR, device.event_id
        ) or await self.door_access.is_paused(organization_id, device.event_id, event)

    async def _revoke(self, device: Device, event: Event) -> None:
        await self.devices.revoke(device.id)
        entry = device_entry(device, event, "door-device.revoke", device.id)
        await audit.record(self.outbox, msgspec.structs.replace(entry, actor_id=None))

    async def _session(self, device: Device) -> DeviceSession:
        event = await self.events.get(device.event_id) or Event(status="CANCELLED")
        if await self._has_lapsed(device, event):
            await self.transaction(partial(self._revoke, device, event))
            device = msgspec.structs.replace(device, is_revoked=True)
        now = self.clock()
        settings = await self.settings.get(device.event_id)
        refunds = await self.ticket_types.scheduled_refunds_by_type(device.event_id)
        revoked_types = {type_id: REVOCATIONS[status] for type_id, status in refunds.items()}
        ticket_types = await self.ticket_types.list_all_by_event(device.event_id)
        type_ids = [ticket_type.id for ticket_type in ticket_types]
        expires_at = settings.closes_at(event)
        # A collaborator who leaves the event or is hidden loses its devices too.
        is_authorized = event.allows_door_access(device.organization_id, self.restrictions.active)
        return DeviceSession(
            device=device,
            status=device.status(now, expires_at) if is_authorized else "revoked",
            event=event,
            rules=settings.rules(event, type_ids, revoked_types),
            ticket_types=ticket_types,
            public_keys=self.keys.public_keys(),
            short_code=self.keys.short_code,
            expires_at=expires_at,
            now=now,
            hides_names=device.is_lead and self.door_access.hides_names(event),
        )
