"""Export and erasure of a user's waiting list entries."""

from collections.abc import AsyncIterator
from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.erasure import Erased
from services.kit.http.paging import Window
from services.kit.runtime import write_budget
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.ticketing.core.domain.ticket_types import MAX_TYPES
from services.ticketing.waiting_list.application.entry_writer import EntryWriter
from services.ticketing.waiting_list.domain.entries import ACTIVE
from services.ticketing.waiting_list.storage import MongoWaitingList


@dataclass(frozen=True, kw_only=True)
class WaitingListData:
    """The waiting list's part of a user's personal data."""

    entries: MongoWaitingList
    entry_writer: EntryWriter
    clock: Clock = utc_now

    async def claim(self, guest_id: str, user_id: str) -> None:
        """Move a guest buyer's entries to an account. An offer is withdrawn and then made again."""
        for entry in await self.entries.list_by_user(guest_id, None, Window(MAX_TYPES, 0)):
            moved = entry
            if entry.state in ACTIVE:
                own = await self.entries.find_active(user_id, entry.type_id)
                # The account can have only one place on a list, and keeps the better one.
                if own and own.state == "waiting" and entry.number < own.number:
                    await self.entry_writer.write(own, own.ended("left", self.clock()))
                    own = None
                moved = entry.ended("left", self.clock()) if own else entry.requeued()
                await self.entry_writer.write(entry, moved)
            await self.entries.save(replace(moved, user_id=user_id, guest_id=None))
        self.entries.wake_after_commit()

    async def erase(self, user_id: str) -> Erased:
        """Release a user's offers and delete their entries, within the write budget."""
        window = Window(write_budget.ROWS_PER_PASS, 0)
        entries = await self.entries.list_by_user(user_id, None, window)
        active = [entry for entry in entries if entry.state in ACTIVE]
        for entry in write_budget.take(active, write_budget.ROUND_TRIPS):
            await self.entry_writer.write(entry, entry.ended("left", self.clock()))
        return Erased({"waiting list entries": await self.entries.delete_ended(user_id)})

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield a user's entries as export lines."""
        yield Section(name="waiting list entries", about="The waiting lists that you joined.")
        async for entry in self.entries.iter_by_user(user_id):
            expires_at = entry.offer_expires_at
            yield Item(
                {
                    "eventId": entry.event_id,
                    "type": entry.type_name,
                    "quantity": entry.wanted,
                    "state": entry.state,
                    "joinedAt": instant_text(entry.joined_at),
                    "offerExpiresAt": expires_at and instant_text(expires_at),
                    "endedAt": entry.ended_at and instant_text(entry.ended_at),
                    "orderId": entry.order_id,
                }
            )
