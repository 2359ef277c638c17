"""Cancels and deletes events, on the creator's request or when the creator's account is erased."""

from dataclasses import dataclass
from datetime import datetime

from msgspec.structs import replace

from services.contracts.messages import EventCancelled, EventDeleted
from services.contracts.security import OBJECTION_GRACE, REFUND_OBJECTION_PERIOD, NoticeKind
from services.events.application.ports import EventRepository, RevocationLog
from services.events.domain.event import Event, PendingCancellation, Status
from services.kit import security_notices
from services.kit.storage.ports import Outbox


@dataclass(frozen=True, kw_only=True)
class EventCanceller:
    """Cancels or deletes an event in the caller's transaction, without checking permissions."""

    events: EventRepository
    outbox: Outbox
    revoked_publications: RevocationLog

    async def revoke_publication(self, event: Event) -> None:
        """Record that a restore must not let this version of an event publish itself (ADR 120)."""
        if event.publication is not None or event.occurrence is not None:
            await self.revoked_publications.add(f"{event.id}:{event.version}")

    async def cancel_or_delete(self, event: Event) -> str:
        """Cancel a published event or delete any other. Return "cancelled" or "deleted"."""
        if event.status is Status.PUBLISHED:
            await self.cancel(event)
            return "cancelled"
        await self.revoke_publication(event)
        await self.events.remove(event.id)
        message = EventDeleted(event_id=event.id)
        await self.outbox.append(message, key=event.id, version=event.version + 1)
        return "deleted"

    async def cancel(self, event: Event) -> None:
        """Cancel an event, even if it has started, and publish `event.cancelled`."""
        await self.revoke_publication(event)
        cancelled = event.next(status=Status.CANCELLED, pending_cancellation=None)
        await self.events.save(cancelled)
        message = EventCancelled(event_id=event.id)
        await self.outbox.append(message, key=event.id, version=cancelled.version)

    async def schedule(
        self, event: Event, actor_id: str | None, description: str | None, now: datetime
    ) -> None:
        """Store a delayed cancellation, and let the owners object to it."""
        deadline = now + REFUND_OBJECTION_PERIOD
        pending = PendingCancellation(due_at=deadline + OBJECTION_GRACE, description=description)
        await self.events.save(replace(event, pending_cancellation=pending))
        await self.notify_owners(NoticeKind.EVENT_CANCELLATION_SCHEDULED, event, actor_id, deadline)

    async def notify_owners(
        self, kind: NoticeKind, event: Event, actor_id: str | None, deadline: datetime | None = None
    ) -> None:
        """Request a security notice about an event."""
        await security_notices.request(
            self.outbox,
            kind,
            event.creator_id,
            actor_id=actor_id,
            target_id=event.id,
            target_label=event.title,
            objection_deadline=deadline,
        )
