"""Sets tickets aside for the devices that may have to sell offline (ADR 132)."""

import asyncio
import uuid
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial

from msgspec.structs import replace

from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Restrictions, Transaction
from services.ticketing.box_office.domain import prices
from services.ticketing.box_office.storage import MongoShifts
from services.ticketing.core.application.ports import Allotments, Events, TicketTypes
from services.ticketing.core.application.stock import Stock
from services.ticketing.core.domain.check_ins import is_premature
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.stock import DEVICE_OWNER_PREFIX, Allotment, device_owner
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.door.application.ports import SettingsStore
from services.ticketing.door.domain.devices import Device
from services.ticketing.door.domain.settings import to_millis
from services.ticketing.door.storage.devices import MongoDevices

RELEASE_INTERVAL_SECONDS = 60.0


@dataclass(frozen=True, kw_only=True)
class DeviceAllotments:
    """Resizes a device's allotments while it has an open shift, and releases them afterwards."""

    events: Events
    ticket_types: TicketTypes
    allotments: Allotments
    stock: Stock
    devices: MongoDevices
    door_settings: SettingsStore
    shifts: MongoShifts
    restrictions: Restrictions
    transaction: Transaction
    clock: Clock = utc_now

    async def remaining(self, device_id: str, types: Sequence[TicketType]) -> Mapping[str, int]:
        """Return how many tickets are set aside for a device, by ticket type ID."""
        type_ids = [ticket_type.id for ticket_type in types]
        stored = await self.allotments.list_by_owners([device_owner(device_id)], type_ids)
        return {allotment.type_id: allotment.remaining for allotment in stored}

    async def adjust(self, device: Device, event: Event) -> None:
        """Give each allotment of a device its size. An unchanged one needs no transaction."""
        is_selling = await self._is_selling(device, event, self.clock())
        types = await self.ticket_types.list_all_by_event(device.event_id)
        remaining = await self.remaining(device.id, types)
        if not is_selling:
            for type_id in remaining:
                await self.transaction(partial(self._release, device.id, type_id))
            return
        shifts = await self.shifts.count_open(device.event_id)
        for item in types:
            if prices.allotment_size(item, types, remaining, shifts) != remaining.get(item.id, 0):
                await self.transaction(partial(self._resize, device.id, item.id, shifts))

    async def run(self) -> None:
        """Release the allotments of the devices that no longer sell, until cancelled."""
        while True:
            await self.release_unused()
            await asyncio.sleep(RELEASE_INTERVAL_SECONDS)

    async def release_unused(self) -> None:
        """Release the allotments that no sync will release, such as those of a revoked device."""
        async for allotment in self.shifts.iter_device_allotments():
            device_id = allotment.owner_id.removeprefix(DEVICE_OWNER_PREFIX)
            device = await self.devices.get(allotment.event_id, device_id)
            event = await self.events.get(allotment.event_id)
            is_selling = device and event and await self._is_selling(device, event, self.clock())
            if not is_selling or await self.ticket_types.get(allotment.type_id) is None:
                await self.transaction(partial(self._release, device_id, allotment.type_id))

    async def _is_selling(self, device: Device, event: Event, now: datetime) -> bool:
        if device.is_revoked or event.status == "CANCELLED" or is_premature(event, now):
            return False
        if self.restrictions.active.stops_sales(device.event_id, event.creator_id):
            return False
        # A device that is offline when the door closes still uploads sales from its allotment.
        closes_at = (await self.door_settings.get(device.event_id)).closes_at(event)
        return to_millis(now) < closes_at and await self.shifts.has_open_shift(device.id)

    async def _get(self, device_id: str, type_id: str) -> Allotment | None:
        stored = await self.allotments.list_by_owners([device_owner(device_id)], [type_id])
        return next(iter(stored), None)

    async def _release(self, device_id: str, type_id: str) -> None:
        if stored := await self._get(device_id, type_id):
            await self.stock.save_allotments((stored, stored.closed()))

    async def _resize(self, device_id: str, type_id: str, shifts: int) -> None:
        ticket_type = await self.ticket_types.get(type_id)
        if ticket_type is None:
            await self._release(device_id, type_id)
            return
        # Concurrent syncs create no second allotment, because each changes the type's stock.
        stored = await self._get(device_id, type_id)
        allotment = stored or Allotment(
            id=f"allotment_{uuid.uuid4()}",
            event_id=ticket_type.event_id,
            type_id=type_id,
            kind="guest-list",
            owner_id=device_owner(device_id),
            size=0,
            remaining=0,
        )
        types = await self.ticket_types.list_all_by_event(ticket_type.event_id)
        own = await self.remaining(device_id, types)
        remaining = prices.allotment_size(ticket_type, types, own, shifts)
        if remaining == allotment.remaining:
            return
        size = allotment.size + remaining - allotment.remaining
        await self.stock.save_allotments(
            (stored, replace(allotment, size=size, remaining=remaining))
        )
