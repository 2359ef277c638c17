"""Lets organizers set an event's door rules, and add and revoke its devices."""

import secrets
import uuid
from collections.abc import Sequence
from dataclasses import dataclass

import msgspec

from services.contracts.errors import ConflictError, ForbiddenError, InvalidError, NotFoundError
from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Restrictions, Transaction
from services.ticketing.core.application.door_access import DoorAccess
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.ports import Events, Orders, TicketTypes
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.secrets import secret_digest
from services.ticketing.door.application.ports import SettingsStore
from services.ticketing.door.domain.devices import (
    MAX_DEVICES,
    PAIRING_LIFETIME,
    Device,
    DeviceKind,
    DeviceStatus,
    check_gates,
)
from services.ticketing.door.domain.settings import DoorSettings
from services.ticketing.door.domain.verdicts import Gate
from services.ticketing.door.storage.devices import MongoDevices

PAIRING_CODE_BYTES = 24


class ListedDevice(msgspec.Struct, frozen=True):
    """A device with its current status."""

    device: Device
    status: DeviceStatus
    is_silent: bool = False


class EventDoor(msgspec.Struct, frozen=True):
    """An event, which has the last entry and the minimum age, and its other door settings."""

    event: Event
    settings: DoorSettings


@dataclass(frozen=True, kw_only=True)
class DoorManagement:
    """Manages an event's door. `app_url` is the web app's origin.

    Except for `gate_of`, each method with a caller raises `NotFoundError` for an unknown event, and
    `ForbiddenError` unless the caller is the event's creator or a co-host with `DoorAccess`.
    """

    events: Events
    orders: Orders
    ticket_types: TicketTypes
    settings: SettingsStore
    devices: MongoDevices
    app_url: str
    restrictions: Restrictions
    door_access: DoorAccess
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def get_settings(self, caller: Identity, event_id: str) -> EventDoor:
        """Return an event with its door settings."""
        event = await self._event(caller, event_id)
        return EventDoor(event, (await self.settings.get(event_id)).applicable_to(event))

    async def set_settings(self, caller: Identity, settings: DoorSettings) -> EventDoor:
        """Replace an event's door settings, and return them as they apply.

        Raises:
            ForbiddenError: the caller is a co-host. The rules can close the door and end the sale.
            InvalidError: the settings are invalid, or restrict the entry of an event with orders.
            ConflictError: the settings do not fit the event's devices.
        """
        event = await self._event(caller, settings.id)
        event.check_seller(caller.user_id)
        ticket_types = await self.ticket_types.list_all_by_event(settings.id)
        settings.check(event, {ticket_type.id for ticket_type in ticket_types})
        settings = settings.applicable_to(event)

        async def work() -> None:
            await self.settings.save(await self.checked_change(event, settings))
            await audit.record_team_action(self.outbox, caller, "event.set-door-rules", settings.id)

        await self.transaction(work)
        return EventDoor(event, settings)

    async def checked_change(self, event: Event, settings: DoorSettings) -> DoorSettings:
        """Check new settings against an event's orders and devices, and return them for saving.

        Raises:
            InvalidError: the settings restrict the entry of an event with orders.
            ConflictError: the settings do not fit the event's devices.
        """
        now = self.clock()
        stored = await self.settings.get(settings.id)
        if last_order_at := await self.orders.last_order_at(settings.id):
            settings.check_closing_notice(stored, event, now)
            settings.check_keeps_reentry(stored, last_order_at, now)
        check_gates(settings, _in_use(await self._list(event, settings)))
        return settings.with_reentry_since(stored, now)

    async def add_device(
        self,
        caller: Identity,
        event_id: str,
        *,
        name: str,
        kind: DeviceKind,
        gate_id: str,
        can_sell: bool = False,
    ) -> tuple[Device, str]:
        """Add a device, and return it with its pairing URL.

        Raises:
            ForbiddenError: the caller has not stepped up, or is a co-host who wants to sell.
            InvalidError: the gate does not exist.
            ConflictError: the event is over or has too many devices, or the gate is taken.
        """
        event = await self._event(caller, event_id)
        if can_sell:
            event.check_seller(caller.user_id)
        # A device downloads the attendee list, and it outlives the caller's session.
        caller.check_step_up()
        now = self.clock()
        pairing_code = secrets.token_urlsafe(PAIRING_CODE_BYTES)
        device = Device(
            id=f"device_{uuid.uuid4()}",
            event_id=event_id,
            organization_id=caller.as_user(),
            added_by=caller.actor_id,
            name=name,
            kind=kind,
            gate_id=gate_id,
            can_sell=can_sell,
            created_at=now,
            pairing_digest=secret_digest(pairing_code),
            pairing_expires_at=now + PAIRING_LIFETIME,
        )
        await self.transaction(lambda: self._insert(caller, event, device))
        # A browser does not send the fragment, so the code appears in no access log.
        return device, f"{self.app_url}/door#{pairing_code}"

    async def _insert(self, caller: Identity, event: Event, device: Device) -> None:
        settings = await self.settings.get(device.event_id)
        if device.gate_id not in {gate.id for gate in settings.gates}:
            raise InvalidError("gateId: expected a gate of this event", field="gateId")
        if device.status(device.created_at, settings.closes_at(event)) == "expired":
            raise ConflictError("the event is over, or has no date", code="door-closed")
        listed = await self._list(event, settings)
        # Revoked devices count, so a co-host must not be able to use up the creator's share.
        limit = MAX_DEVICES if caller.user_id == event.creator_id else MAX_DEVICES // 2
        if len(listed) >= limit:
            message = f"an event can have at most {limit} devices"
            raise ConflictError(message, code="device-limit")
        check_gates(settings, [*_in_use(listed), device])
        # Saving the settings serializes these checks with other devices and with rule changes.
        await self.settings.save(settings)
        await self.devices.insert(device)
        await audit.record_team_action(
            self.outbox,
            caller,
            "door-device.add",
            device.id,
            owner_id=event.creator_id,
            event_id=device.event_id,
        )

    async def list_devices(self, caller: Identity, event_id: str) -> Sequence[ListedDevice]:
        """Return an event's devices, oldest first."""
        event = await self._event(caller, event_id)
        return await self._list(event, await self.settings.get(event_id))

    async def revoke_device(self, caller: Identity, event_id: str, device_id: str) -> None:
        """Revoke a device or its pairing code. A co-host can revoke only its own devices."""
        event = await self._event(caller, event_id)

        async def work() -> None:
            device = await self.devices.get(event_id, device_id)
            if device is None:
                raise NotFoundError("no such device")
            if caller.user_id not in {event.creator_id, device.organization_id}:
                raise ForbiddenError("deviceId: a co-host can revoke only its own devices")
            await self.devices.revoke(device_id)
            await audit.record_team_action(
                self.outbox,
                caller,
                "door-device.revoke",
                device_id,
                owner_id=event.creator_id,
                event_id=event_id,
            )

        await self.transaction(work)

    async def gate_of(self, caller: Identity, ticket_id: str) -> Gate | None:
        """Return the gate of the caller's ticket, or None unless its event is in strict mode.

        Raises:
            ForbiddenError: the ticket belongs to another user.
            NotFoundError: no such ticket.
        """
        order = await self.orders.find_by_ticket(ticket_id)
        if order is None:
            raise NotFoundError("no such ticket")
        caller.check_self(order.holder_of(order.ticket(ticket_id)))
        settings = await self.settings.get(order.event_id)
        return settings.gate_of(order.ticket(ticket_id))

    async def _event(self, caller: Identity, event_id: str) -> Event:
        event = await get_event(self.events, event_id, caller.user_id)
        await self.door_access.check(caller, event_id, event)
        return event

    async def _list(self, event: Event, settings: DoorSettings) -> Sequence[ListedDevice]:
        now = self.clock()
        listed = []
        for device in await self.devices.list_by_event(settings.id):
            is_authorized = event.allows_door_access(
                device.organization_id, self.restrictions.active
            )
            status = device.status(now, settings.closes_at(event)) if is_authorized else "revoked"
            listed.append(
                ListedDevice(device, status, status == "active" and device.is_silent(now))
            )
        return listed


def _in_use(listed: Sequence[ListedDevice]) -> list[Device]:
    return [item.device for item in listed if item.status in {"pairing", "active"}]
