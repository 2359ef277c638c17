"""Lets organizers set door prices, read shifts, and close the shift of a lost phone."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError
from services.kit import audit
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Replica, Transaction
from services.kit.storage.revocations import RevocationRecords
from services.ticketing.box_office.application.shift_writer import ShiftWriter
from services.ticketing.box_office.domain import prices
from services.ticketing.box_office.domain.entries import Entry
from services.ticketing.box_office.domain.shifts import (
    Count,
    DeviceContact,
    LoggedCount,
    Shift,
    logged_count,
)
from services.ticketing.box_office.storage import MongoShifts
from services.ticketing.catalog.application.ticket_type_writer import TicketTypeWriter
from services.ticketing.core.application.event_replica import (
    get_own_event,
    lock_own_event,
)
from services.ticketing.core.application.ports import Events, TicketTypes
from services.ticketing.core.domain import money
from services.ticketing.core.domain.events import Event, User
from services.ticketing.core.domain.ticket_types import DoorPrice, TicketType
from services.ticketing.door.storage.devices import MongoDevices


class PriceRequest(NamedTuple):
    """A `DoorPrice` whose amount is in major units."""

    amount: float
    until_minutes: int | None


@dataclass(frozen=True, kw_only=True)
class BoxOfficeManagement:
    """Manages an event's box office.

    All methods raise `ForbiddenError` unless the caller created the event, and `NotFoundError` if
    the event, the ticket type or the shift does not exist.
    """

    events: Events
    ticket_types: TicketTypes
    ticket_type_writer: TicketTypeWriter
    devices: MongoDevices
    shifts: MongoShifts
    shift_writer: ShiftWriter
    counts: RevocationRecords[LoggedCount]
    users: Replica[User]
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def list_prices(
        self, caller: Identity, event_id: str
    ) -> tuple[Event, Sequence[TicketType]]:
        """Return an event with its ticket types, except the zones of its tables."""
        event = await get_own_event(self.events, event_id, caller.user_id)
        types = await self.ticket_types.list_by_event(event_id)
        return event, [ticket_type for ticket_type in types if ticket_type.zone is None]

    async def set_prices(
        self,
        caller: Identity,
        event_id: str,
        type_id: str,
        requests: Sequence[PriceRequest],
        offline_quota: int,
    ) -> tuple[Event, TicketType]:
        """Replace a ticket type's door prices. Without any, the box office does not sell it.

        Raises:
            InvalidError: an amount or the order of the prices is invalid.
        """

        async def work() -> tuple[Event, TicketType]:
            event = await lock_own_event(self.events, event_id, caller.user_id)
            ticket_type = await self.ticket_types.get(type_id)
            if ticket_type is None or ticket_type.event_id != event_id or ticket_type.zone:
                raise NotFoundError("no such ticket type")
            door_prices = [
                DoorPrice(
                    price=money.minor("prices", request.amount, ticket_type.currency),
                    until_minutes=request.until_minutes,
                )
                for request in requests
            ]
            changed = replace(ticket_type, door_terms=prices.terms(door_prices, offline_quota))
            await audit.record_team_action(
                self.outbox, caller, "ticket-type.set-door-prices", type_id, ticket_type.name
            )
            return event, await self.ticket_type_writer.update(changed)

        return await self.transaction(work)

    async def list_shifts(self, caller: Identity, event_id: str, window: Window) -> Page[Shift]:
        """Return a page of an event's shifts, oldest first."""
        await get_own_event(self.events, event_id, caller.user_id)
        return page_from_lookahead(await self.shifts.list_by_event(event_id, window), window)

    async def list_entries(
        self, caller: Identity, event_id: str, shift_id: str, window: Window
    ) -> tuple[Shift, Page[Entry]]:
        """Return a closed shift with a page of its entries, oldest first.

        Raises:
            ConflictError: the shift is open. The caller could be its cashier, who must count first.
        """
        await get_own_event(self.events, event_id, caller.user_id)
        shift = await self._shift(event_id, shift_id)
        if not shift.is_closed:
            raise ConflictError("the entries are shown after the count", code="shift-open")
        return shift, page_from_lookahead(await self.shifts.page_entries(shift, window), window)

    async def close_shift(
        self, caller: Identity, event_id: str, shift_id: str, counted: float
    ) -> Shift:
        """Close a shift with a count in major units. Repeating the count returns the shift.

        Raises:
            InvalidError: the amount is invalid.
            ConflictError: the shift has another count.
        """
        await get_own_event(self.events, event_id, caller.user_id)

        async def work() -> Shift:
            shift = await self._shift(event_id, shift_id)
            amount = money.minor("counted", counted, shift.currency)
            if shift.count is not None:
                if shift.count.counted != amount:
                    raise ConflictError("the shift is already counted", code="shift-closed")
                return shift
            await audit.record_team_action(
                self.outbox, caller, "shift.close", shift_id, event_id=event_id
            )
            count = Count(
                counted=amount,
                expected=shift.expected,
                at=self.clock(),
                is_by_organizer=True,
                device=await self._last_contact(shift),
            )
            await self.counts.add(logged_count(shift, count))
            return await self.shift_writer.close(shift, count, count.at)

        return await self.transaction(work)

    async def reapply_counts(self, _: Restore, report: Report) -> None:
        """Repeat the counts that were entered in the workspace after a restore's target."""
        async for logged in self.counts.restored():
            if await self.transaction(partial(self._close_again, logged)):
                await report(Finding(kind="shift count repeated", subject=logged.shift.id))

    async def _close_again(self, logged: LoggedCount) -> bool:
        event_id = logged.shift.event_id
        shift = await self.shifts.get(event_id, logged.shift.shift_id) or logged.shift
        is_erased = await self.users.get(shift.organization_id) is None
        if shift.is_closed or is_erased or await self.events.get(event_id) is None:
            return False
        lost_entries = max(logged.entry_count - shift.counted_entries, 0)
        count = replace(logged.count, lost_entries=lost_entries)
        await self.shift_writer.close(shift, count, self.clock())
        return True

    async def _last_contact(self, shift: Shift) -> DeviceContact:
        device = await self.devices.get(shift.event_id, shift.device_id)
        if device is None:
            return DeviceContact()
        return DeviceContact(
            last_seen_at=device.last_seen_at,
            unsent_entries=device.unsent_entries,
            allotment=device.allotment,
        )

    async def _shift(self, event_id: str, shift_id: str) -> Shift:
        shift = await self.shifts.get(event_id, shift_id)
        if shift is None:
            raise NotFoundError("no such shift")
        return shift
