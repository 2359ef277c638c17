"""Carries out the cancellations that were requested without step-up (ADR 98)."""

from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from services.contracts.errors import UnavailableError
from services.contracts.security import OBJECTION_GRACE, REFUND_OBJECTION_PERIOD
from services.events.application.cancellation import EventCanceller
from services.events.application.ports import EventRepository, Orders
from services.events.domain.event import Status
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.poller import Poller
from services.kit.storage.ports import Transaction

POLL_SECONDS = 60.0
BATCH = 100

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class DelayedCancellations:
    """Cancels an event after its delay, unless an owner has objected or it has taken place."""

    events: EventRepository
    orders: Orders
    canceller: EventCanceller
    transaction: Transaction
    clock: Clock = utc_now

    async def run(self) -> None:
        """Carry out delayed cancellations until the task is cancelled."""
        await Poller(max_seconds=POLL_SECONDS).run(self.process_due)

    async def process_due(self) -> bool:
        """Process a batch of the cancellations that are due. Return False if there is none."""
        event_ids = await self.events.due_for_cancellation(self.clock(), BATCH)
        for event_id in event_ids:
            try:
                has_taken_place = await self.orders.has_check_ins(event_id)
            except UnavailableError as error:
                log.warning("cancellation postponed", event_id=event_id, error=str(error))
                return False
            await self.transaction(
                partial(self._process, event_id, has_taken_place=has_taken_place)
            )
        return bool(event_ids)

    async def _process(self, event_id: str, *, has_taken_place: bool) -> None:
        event = await self.events.get(event_id)
        pending = event.pending_cancellation if event else None
        if event is None or pending is None or pending.due_at > self.clock():
            return
        if has_taken_place or event.status is Status.CANCELLED:
            await self.events.save(replace(event, pending_cancellation=None))
        else:
            description = pending.description or event.description
            await self.canceller.cancel(replace(event, description=description))

    async def apply_objection(self, event_id: str) -> None:
        """Keep an event whose cancellation is pending, in the caller's transaction."""
        event = await self.events.get(event_id)
        if event is not None and event.pending_cancellation is not None:
            await self.events.save(replace(event, pending_cancellation=None))

    async def restart_delays(self, _: Restore, report: Report) -> None:
        """Ask the owners again, because a restore can lose an objection."""

        async def work(event_id: str) -> None:
            event = await self.events.get(event_id)
            if event is not None and (pending := event.pending_cancellation):
                await self.canceller.schedule(event, None, pending.description, self.clock())

        latest = self.clock() + REFUND_OBJECTION_PERIOD + OBJECTION_GRACE
        for event_id in await self.events.due_for_cancellation(latest, None):
            await self.transaction(partial(work, event_id))
            await report(Finding(kind="cancellation delay restarted", subject=event_id))
