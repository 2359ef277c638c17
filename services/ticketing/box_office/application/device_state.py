"""Builds what a device needs to sell, online and offline."""

from collections.abc import Sequence
from dataclasses import dataclass

import msgspec

from services.kit.storage.ports import Restrictions
from services.ticketing.box_office.application.allotments import DeviceAllotments
from services.ticketing.box_office.application.voids import PendingVoid, Voids
from services.ticketing.box_office.domain import prices
from services.ticketing.box_office.domain.entries import Entry
from services.ticketing.box_office.domain.prices import ClosedReason
from services.ticketing.box_office.domain.shifts import Shift
from services.ticketing.box_office.storage import MongoShifts
from services.ticketing.core.application.ports import TicketTypes
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.door.application.sessions import DeviceSession
from services.ticketing.door.storage.devices import MongoDevices


class Offer(msgspec.Struct, frozen=True, kw_only=True):
    """A ticket type with a door price, and the tickets of it that are set aside for the device.

    Args:
        other_allotments: the device's tickets of other types, whose places an online sale can use.
    """

    ticket_type: TicketType
    allotment: int
    other_allotments: int

    @property
    def left(self) -> int:
        """How many tickets the device can sell while it is online."""
        free = self.ticket_type.free
        if self.ticket_type.event_free is not None:
            free = min(free, self.ticket_type.event_free + self.other_allotments)
        return self.allotment + max(free, 0)


class DeviceState(msgspec.Struct, frozen=True, kw_only=True):
    """The box office as one device sees it.

    Args:
        voids: the voids of `shift`.
        decidable_voids: the pending voids of other devices, if this device is a lead.
    """

    closed_reason: ClosedReason | None
    offers: Sequence[Offer]
    shift: Shift | None
    voids: Sequence[Entry]
    decidable_voids: Sequence[PendingVoid]


@dataclass(frozen=True, kw_only=True)
class DeviceStates:
    """Reads a device's state, after adjusting its allotments."""

    ticket_types: TicketTypes
    devices: MongoDevices
    shifts: MongoShifts
    allotments: DeviceAllotments
    voids: Voids
    restrictions: Restrictions

    async def sync(
        self, session: DeviceSession, shift_id: str | None, *, has_unsent_entries: bool = False
    ) -> DeviceState:
        """Return the state for a device that works a shift.

        Unsent entries can belong to a later shift, so they postpone changes to the allotments.

        Raises:
            UnauthenticatedError: the device is revoked or expired.
        """
        session.check_active()
        device = session.device
        event = session.event
        shift = None
        offers: Sequence[Offer] = ()
        if device.can_sell:
            shift = await self.shifts.get(device.event_id, shift_id) if shift_id else None
            if shift is not None and shift.device_id != device.id:
                shift = None
            if not has_unsent_entries:
                await self.allotments.adjust(device, event)
            offers = await self._offers(session)
        is_stopped = self.restrictions.active.stops_sales(device.event_id, event.creator_id)
        reason = prices.closed_reason(event, session.rules, session.now, is_stopped=is_stopped)
        return DeviceState(
            closed_reason=reason,
            offers=offers,
            shift=shift,
            voids=await self.shifts.list_voids(shift) if shift else (),
            decidable_voids=await self.voids.list_decidable(session),
        )

    async def report(
        self, session: DeviceSession, shift_id: str | None, unsent_entries: int
    ) -> DeviceState:
        """Sync a device that states the length of its queue, and record that contact."""
        state = await self.sync(session, shift_id, has_unsent_entries=unsent_entries > 0)
        if session.device.can_sell:
            allotment = sum(offer.allotment for offer in state.offers)
            await self.devices.record_entry_sync(
                session.device.id, session.now, unsent_entries=unsent_entries, allotment=allotment
            )
        return state

    async def _offers(self, session: DeviceSession) -> Sequence[Offer]:
        types = await self.ticket_types.list_by_event(session.device.event_id)
        remaining = await self.allotments.remaining(session.device.id, types)
        return [
            Offer(
                ticket_type=ticket_type,
                allotment=remaining.get(ticket_type.id, 0),
                other_allotments=sum(remaining.values()) - remaining.get(ticket_type.id, 0),
            )
            for ticket_type in types
            if ticket_type.door_terms is not None
        ]
