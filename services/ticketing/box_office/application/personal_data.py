"""Export, erasure and retention of the box office's personal data."""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import dataclass

from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.erasure import Erased
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.ticketing.box_office.domain.shifts import NAME_RETENTION
from services.ticketing.box_office.storage import MongoShifts
from services.ticketing.core.application.orders import ERASURE_INTERVAL_SECONDS
from services.ticketing.core.domain.money import major


@dataclass(frozen=True, kw_only=True)
class BoxOfficeData:
    """Exports and erases an organization's shifts, and a team member's decisions on voids."""

    shifts: MongoShifts
    clock: Clock = utc_now

    async def erase(self, user_id: str) -> Erased:
        """Delete an organization's shifts, and remove a member from decisions."""
        await self.shifts.forget_member(user_id)
        return Erased({"box office shifts": await self.shifts.delete_by_organization(user_id)})

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the user's shifts and decisions. An open shift has no amounts."""
        yield Section(name="box office shifts", about="The shifts at your events' box offices.")
        async for shift in self.shifts.iter_by_organization(user_id):
            count = shift.count
            yield Item(
                {
                    "eventId": shift.event_id,
                    "cashier": shift.cashier,
                    "openedAt": instant_text(shift.opened_at),
                    "currency": shift.currency,
                    "expected": count and major(shift.expected, shift.currency),
                    "counted": count and major(count.counted, shift.currency),
                }
            )
        yield Section(name="box office voids", about="The voids that you or your device decided.")
        async for void in self.shifts.iter_decided_by(user_id):
            yield Item(
                {"eventId": void.event_id, "state": void.void_state, "at": instant_text(void.at)}
            )

    async def run(self) -> None:
        """Erase expired names every hour, until cancelled."""
        while True:
            await self.erase_expired()
            await asyncio.sleep(ERASURE_INTERVAL_SECONDS)

    async def erase_expired(self) -> None:
        """Erase the names of cashiers and leads, who may have no account to delete."""
        await self.shifts.erase_names(self.clock() - NAME_RETENTION)
