"""Writes a waiting list entry together with its stock changes and its message."""

from dataclasses import dataclass
from datetime import datetime

from services.contracts.messages import WaitingListEntryUpdated
from services.kit.runtime.clock import instant_text
from services.kit.storage.ports import Outbox
from services.ticketing.core.application.ports import Allotments
from services.ticketing.core.application.stock import Stock
from services.ticketing.core.domain.stock import offer_owner
from services.ticketing.core.domain.ticket_types import TicketType
from services.ticketing.waiting_list.domain.entries import Entry, Outcome, offer_allotments
from services.ticketing.waiting_list.storage import MongoWaitingList


@dataclass(frozen=True, kw_only=True)
class EntryWriter:
    """Keeps entries, their offers and `TicketType.waiting` consistent, in one transaction."""

    entries: MongoWaitingList
    allotments: Allotments
    stock: Stock
    outbox: Outbox

    async def add(self, entry: Entry) -> None:
        """Store a new entry."""
        await self.entries.insert(entry)
        await self._change_waiting(entry.type_id, entry.waiting)

    async def offer(self, before: Entry, after: Entry, ticket_type: TicketType) -> None:
        """Set tickets aside for a new or larger offer. They must be within `offerable`."""
        count = after.quantity - (before.quantity if before.state == "offered" else 0)
        missing = count - max(ticket_type.free_for_allotment, 0)
        listings = (
            await self.allotments.oldest_listed(after.type_id, missing) if missing > 0 else []
        )
        states = offer_allotments(after, count, listings)
        await self.stock.save_allotments(*states, waiting=-before.waiting)
        await self._save(after, "offered")

    async def write(self, before: Entry, after: Entry, outcome: Outcome | None = None) -> None:
        """End or requeue an entry, and release its offer. An `outcome` notifies the user."""
        if before.state == "offered":
            owner_ids = [offer_owner(before.user_id)]
            offered = await self.allotments.list_by_owners(owner_ids, [before.type_id])
            await self.stock.save_allotments(
                *((allotment, allotment.withdrawn_from_offer()) for allotment in offered)
            )
        await self._change_waiting(after.type_id, after.waiting - before.waiting)
        await self._save(after, outcome)

    async def close(self, entry: Entry, now: datetime, outcome: Outcome) -> None:
        """End an entry whose list has closed. Notify its user of a lost offer or place."""
        keeps_place = entry.state == "waiting" and await self.entries.has_active_twin(entry)
        await self.write(entry, entry.ended("expired", now), None if keeps_place else outcome)

    async def _change_waiting(self, type_id: str, waiting: int) -> None:
        if waiting:
            await self.stock.change_waiting(type_id, waiting)

    async def _save(self, entry: Entry, outcome: Outcome | None) -> None:
        await self.entries.save(entry)
        if outcome is None:
            return
        expires_at = entry.offer_expires_at if outcome == "offered" else None
        message = WaitingListEntryUpdated(
            entry_id=entry.id,
            user_id=entry.guest_id or entry.user_id,
            event_id=entry.event_id,
            event_name=entry.event_title,
            ticket_type_id=entry.type_id,
            ticket_type_name=entry.type_name,
            quantity=entry.quantity,
            outcome=outcome,
            expires_at=instant_text(expires_at) if expires_at else None,
        )
        await self.outbox.append(message, key=entry.id, version=entry.version)
