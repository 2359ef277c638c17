"""Withdraws ticket types. Refunds without step-up wait for an objection first (ADR 98)."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta
from functools import partial

from msgspec.structs import replace

from services.contracts.errors import ConflictError
from services.contracts.security import OBJECTION_GRACE, REFUND_OBJECTION_PERIOD, NoticeKind
from services.kit import security_notices
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.poller import Poller
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.catalog.application.ticket_type_writer import TicketTypeWriter
from services.ticketing.core.application.ports import Events, Orders, TicketTypes
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.ticket_types import TicketType

POLL_SECONDS = 60.0
BATCH = 100
# How long a due withdrawal waits if tickets are awaiting payment.
HOLD_RETRY = timedelta(minutes=5)


@dataclass(frozen=True, kw_only=True)
class Withdrawals:
    """Takes ticket types off sale and refunds their tickets, immediately or after a delay."""

    events: Events
    ticket_types: TicketTypes
    ticket_type_writer: TicketTypeWriter
    orders: Orders
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def request(
        self,
        caller: Identity,
        event_id: str,
        event: Event,
        types: Sequence[TicketType],
        *,
        may_delay: bool = True,
    ) -> bool:
        """Withdraw ticket types in the caller's transaction. Return False if that is delayed.

        Raises:
            ConflictError: some tickets are checked in or held.
            ForbiddenError: the refunds need step-up, and `may_delay` is false.
        """
        for ticket_type in types:
            if ticket_type.held or await self.orders.has_used_tickets(ticket_type):
                raise ConflictError(
                    f"{ticket_type.name}: has tickets that are used or awaiting payment: "
                    "end its sale instead, which also lets the unpaid holds expire"
                )
        causes_refunds = any([await self.orders.list_with_sold_tickets(item, 1) for item in types])
        if causes_refunds:
            caller.check_not_api_key("withdraw tickets that were sold")
        if causes_refunds and not may_delay:
            caller.check_step_up()
        if causes_refunds and not caller.has_stepped_up:
            if unscheduled := [item for item in types if item.withdrawal_due_at is None]:
                await self._schedule(event_id, event, unscheduled, caller.actor_id)
            return False
        await self._withdraw(types)
        if causes_refunds:
            await security_notices.request(
                self.outbox,
                NoticeKind.TICKET_TYPES_WITHDRAWN,
                event.creator_id,
                actor_id=caller.actor_id,
                target_id=event_id,
                target_label=_label(event, types),
            )
        return True

    async def _schedule(
        self, event_id: str, event: Event, types: Sequence[TicketType], actor_id: str | None
    ) -> None:
        deadline = self.clock() + REFUND_OBJECTION_PERIOD
        for ticket_type in types:
            scheduled = replace(ticket_type, withdrawal_due_at=deadline + OBJECTION_GRACE)
            await self.ticket_types.save(scheduled)
        await security_notices.request(
            self.outbox,
            NoticeKind.WITHDRAWAL_SCHEDULED,
            event.creator_id,
            actor_id=actor_id,
            target_id=event_id,
            target_label=_label(event, types),
            objection_deadline=deadline,
        )

    async def _withdraw(self, types: Sequence[TicketType]) -> None:
        for ticket_type in types:
            await self.ticket_type_writer.withdraw(replace(ticket_type, withdrawal_due_at=None))
        await self.ticket_types.schedule_refunds([item.id for item in types], "CANCELLED")

    async def apply_objection(self, event_id: str) -> None:
        """Cancel the delayed withdrawals of an event, in the caller's transaction."""
        for ticket_type in await self.ticket_types.list_by_event(event_id):
            if ticket_type.withdrawal_due_at is not None:
                await self.ticket_types.save(replace(ticket_type, withdrawal_due_at=None))

    async def run(self) -> None:
        """Carry out delayed withdrawals until cancelled."""
        await Poller(max_seconds=POLL_SECONDS).run(self.process_due)

    async def process_due(self) -> bool:
        """Carry out a batch of the withdrawals that are due. Return False if there is none."""
        due = await self.ticket_types.list_due_withdrawals(self.clock(), BATCH)
        for ticket_type in due:
            await self.transaction(partial(self._process, ticket_type.id))
        return bool(due)

    async def _process(self, type_id: str) -> None:
        now = self.clock()
        ticket_type = await self.ticket_types.current(type_id)
        if ticket_type is None or not (due_at := ticket_type.withdrawal_due_at) or due_at > now:
            return
        # Once its tickets have admitted guests, a type can no longer be withdrawn.
        if await self.orders.has_used_tickets(ticket_type):
            await self.ticket_types.save(replace(ticket_type, withdrawal_due_at=None))
        elif ticket_type.held:
            await self.ticket_types.save(replace(ticket_type, withdrawal_due_at=now + HOLD_RETRY))
        else:
            await self._withdraw([ticket_type])

    async def restart_delays(self, _: Restore, report: Report) -> None:
        """Ask the owners again, because a restore can lose an objection."""

        async def work(type_id: str) -> None:
            ticket_type = await self.ticket_types.current(type_id)
            if ticket_type and (event := await self.events.get(ticket_type.event_id)):
                await self._schedule(ticket_type.event_id, event, [ticket_type], None)

        latest = self.clock() + REFUND_OBJECTION_PERIOD + OBJECTION_GRACE
        for ticket_type in await self.ticket_types.list_due_withdrawals(latest, None):
            await self.transaction(partial(work, ticket_type.id))
            await report(Finding(kind="withdrawal delay restarted", subject=ticket_type.id))


def _label(event: Event, types: Sequence[TicketType]) -> str:
    return f"{event.title or ''} ({', '.join(ticket_type.name for ticket_type in types)})"
