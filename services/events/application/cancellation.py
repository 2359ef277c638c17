"""Cancels and deletes events, on the creator's request or when the creator's account is erased."""

from dataclasses import dataclass

from services.contracts.messages import EventCancelled, EventDeleted
from services.events.application.ports import EventRepository
from services.events.domain.event import Event, Status
from services.kit.storage.ports import Outbox


@dataclass(frozen=True, kw_only=True)
class EventCanceller:
    """Cancels or deletes an event in the caller's transaction, without checking permissions."""

    events: EventRepository
    outbox: Outbox

    async def cancel_or_delete(self, event: Event) -> str:
        """Cancel a published event or delete any other. Return "cancelled" or "deleted"."""
        if event.status is Status.PUBLISHED:
            await self.cancel(event)
            return "cancelled"
        await self.events.remove(event.id)
        message = EventDeleted(event_id=event.id)
        await self.outbox.append(message, key=event.id, version=event.version + 1)
        return "deleted"

    async def cancel(self, event: Event) -> None:
        """Cancel an event, even if it has started, and publish `event.cancelled`."""
        cancelled = event.next(status=Status.CANCELLED)
        await self.events.save(cancelled)
        message = EventCancelled(event_id=event.id)
        await self.outbox.append(message, key=event.id, version=cancelled.version)
