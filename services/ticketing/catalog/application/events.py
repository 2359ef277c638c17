"""Updates ticket sales when an event is created, changed, cancelled or deleted."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from services.contracts import moves
from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.moderation import AdverseAction
from services.contracts.security import NoticeKind
from services.kit import audit, security_notices, statements
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.statements import Reasons
from services.kit.storage.ports import Outbox, Replica, Transaction
from services.ticketing.catalog.application.ports import EventPromoters, SettlementSchedule
from services.ticketing.catalog.application.ticket_type_writer import TicketTypeWriter
from services.ticketing.core.application.event_replica import get_event, store_event
from services.ticketing.core.application.ports import EventFollower, Events, Orders, TicketTypes
from services.ticketing.core.domain import refund_policies
from services.ticketing.core.domain.event_changes import EventChange
from services.ticketing.core.domain.events import Event, User, end_time, last_entry_time, start_time
from services.ticketing.core.domain.refund_policies import Tier
from services.ticketing.refunds.application import schedule_event_refunds


@dataclass(frozen=True, kw_only=True)
class EventUseCases:
    """Applies changes of an event to its ticket types and orders. All methods are idempotent."""

    events: Events
    users: Replica[User]
    ticket_types: TicketTypes
    ticket_type_writer: TicketTypeWriter
    orders: Orders
    settlements: SettlementSchedule
    promoters: EventPromoters
    followers: Sequence[EventFollower]
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def register(self, caller: Identity, event_id: str, event: Event) -> None:
        """Store a new event without waiting for its `event.created` message.

        Raises:
            ForbiddenError: the caller is not a service.
        """
        caller.check_service()

        async def work() -> None:
            # Version 0 gives the broker message precedence, whichever arrives first.
            await self.apply_change(event_id, event, version=0)

        await self.transaction(work)

    async def apply_creation(self, event_id: str, event: Event, version: int) -> None:
        """Store a new event. A new draft affects no sale, so it needs no transaction."""
        if event.status != "DRAFT":
            await self.transaction(lambda: self.apply_change(event_id, event, version))
            return
        deleted_ids = await self.events.deleted(
            event_id, event.creator_id, *(event.collaborator_ids or ())
        )
        if event_id not in deleted_ids:
            await self.events.put_many([(event_id, event.without(deleted_ids), version)])

    async def apply_change(self, event_id: str, event: Event, version: int) -> None:
        """Update the local copy of an event, and open or close its sale to match its status.

        Sale ends, price phases and the times of the `followers` move with the event. A cancellation
        releases all holds and refunds all tickets.
        """
        # Only a message with the event's dates can move the event or its payout.
        previous = await self.events.get(event_id) if event.date else None
        stored_event = await store_event(self.events, self.users, event_id, event, version)
        if stored_event is None:
            return
        if previous is not None and previous.is_on_sale:
            await self._apply_move(event_id, previous, stored_event)
            if baseline := moves.changed_baseline(previous, stored_event):
                await self.events.put(event_id, Event(baseline=baseline), version)
        if previous is not None and previous.date:
            await self._notify_followers(event_id, previous, stored_event)
        await self.ticket_types.set_open(
            event_id, is_open=stored_event.is_on_sale, is_unlisted=bool(stored_event.is_unlisted)
        )
        if stored_event.status == "CANCELLED":
            await self.orders.expire_holds(event_id)
            await schedule_event_refunds(self.ticket_types, event_id, "REFUNDED")
            return
        for ticket_type in await self.ticket_types.list_by_event(event_id):
            has_schedule = ticket_type.sale_start or ticket_type.sale_end or ticket_type.phases
            if (
                has_schedule
                and (moved := ticket_type.rescheduled(start_time(stored_event))) != ticket_type
            ):
                await self.ticket_type_writer.update(moved)

    async def _apply_move(self, event_id: str, before: Event, after: Event) -> None:
        if moves.is_move(before, after):
            await self.events.set_moved_at(event_id, self.clock())
        if (before.date, before.end_date) != (after.date, after.end_date):
            await self.settlements.wake(event_id)
        old_end, new_end = end_time(before), end_time(after)
        # Otherwise an organizer could end the event today, and be paid before buyers can react.
        if old_end and new_end and new_end < old_end:
            await self.settlements.keep_payout_date(event_id, old_end)
        is_earlier = (start_time(after) or datetime.max) < (start_time(before) or datetime.max)  # noqa: DTZ901 - naive UTC
        if is_earlier and not after.allows_delayed_payment(self.clock()):
            # The payment methods of an open Checkout Session cannot be changed.
            await self.orders.expire_holds_with_delayed_methods(event_id)

    async def _notify_followers(self, event_id: str, before: Event, after: Event) -> None:
        # Both are stored copies, so a repeated or an outdated message is no change.
        change = EventChange(event_id=event_id, before=before, after=after, at=self.clock())
        # The door forgets a closing time that a last entry replaced, or it would apply again.
        is_last_entry_removed = last_entry_time(before) and not last_entry_time(after)
        if (
            change.is_rescheduled
            or change.is_move
            or change.is_restriction
            or is_last_entry_removed
        ):
            for follower in self.followers:
                await follower.follow(change)
        opens_returns = after.is_on_sale and (change.is_move or change.is_restriction)
        if opens_returns and await self.orders.currency(event_id) is not None:
            await self._notify_owners(NoticeKind.EVENT_RETURNS_OPENED, event_id, after)

    async def _notify_owners(
        self, kind: NoticeKind, event_id: str, event: Event, actor_id: str | None = None
    ) -> None:
        await security_notices.request(
            self.outbox,
            kind,
            event.creator_id,
            actor_id=actor_id,
            target_id=event_id,
            target_label=event.title,
        )

    async def set_refund_policy(
        self, caller: Identity, event_id: str, tiers: Sequence[Tier]
    ) -> None:
        """Set the refund policy for new orders. Existing orders keep their policy.

        Raises:
            InvalidError: the tiers contradict each other.
            ForbiddenError: the caller did not create the event.
            NotFoundError: the event is unknown.
        """
        event = await get_event(self.events, event_id, caller.user_id)
        event.check_seller(caller.user_id)
        policy = refund_policies.validated(tiers)

        async def work() -> None:
            await self.events.set_refund_policy(event_id, policy)
            await audit.record_team_action(self.outbox, caller, "event.set-refund-policy", event_id)

        await self.transaction(work)

    async def set_buyer_limit(self, caller: Identity, event_id: str, limit: int) -> None:
        """Set how many tickets of an event one buyer may have. Existing orders stay valid.

        Raises:
            ForbiddenError: the caller did not create the event.
            NotFoundError: the event is unknown.
        """
        event = await get_event(self.events, event_id, caller.user_id)
        event.check_seller(caller.user_id)

        async def work() -> None:
            await self.events.set_buyer_limit(event_id, limit)
            await audit.record_team_action(self.outbox, caller, "event.set-buyer-limit", event_id)

        await self.transaction(work)

    async def apply_deletion(self, event_id: str, deleted_at: datetime) -> None:
        """Stop the sale of a deleted event, and refund its tickets if it had not started.

        An event that had started and has orders stays in the database. Its tickets remain valid and
        can still be refunded.
        """
        event = await self.events.get(event_id)
        has_begun = event is not None and event.has_begun(deleted_at)
        await self.orders.expire_holds(event_id)
        if event is not None and not has_begun:
            await schedule_event_refunds(self.ticket_types, event_id, "CANCELLED")
        for ticket_type in await self.ticket_types.list_by_event(event_id):
            await self.ticket_type_writer.withdraw(ticket_type)
        await self.promoters.delete_by_event(event_id)
        if not has_begun or await self.orders.currency(event_id) is None:
            await self.events.delete(event_id)

    async def refund(self, caller: Identity, event_id: str) -> None:
        """Schedule the refund of all tickets of a cancelled or completed event.

        Raises:
            ForbiddenError: the caller did not create the event, or has not stepped up.
            NotFoundError: the event is unknown.
            ConflictError: the event is still on sale.
        """
        event = await get_event(self.events, event_id, caller.user_id)
        event.check_seller(caller.user_id)
        caller.check_step_up()

        async def work() -> None:
            await self._refund_all(event_id, event)
            await self._notify_owners(NoticeKind.EVENT_REFUNDED, event_id, event, caller.actor_id)
            await audit.record_team_action(self.outbox, caller, "event.refund", event_id)

        await self.transaction(work)

    async def refund_as_administrator(
        self, caller: Identity, event_id: str, *, reasons: Reasons, case_id: str | None
    ) -> None:
        """Schedule the refunds of any organizer's event. The caller must be an administrator.

        Raises:
            ForbiddenError: the caller has not stepped up.
            NotFoundError: the event is unknown.
            ConflictError: the event is still on sale.
        """
        caller.check_step_up()

        async def work() -> None:
            event = await self.events.get(event_id)
            if event is None:
                raise NotFoundError("no such event")
            await self._refund_all(event_id, event)
            await audit.record_admin_action(
                self.outbox,
                caller,
                "event.refund",
                event_id,
                reason=reasons.code,
                case_id=case_id,
                owner_id=event.creator_id,
            )
            if event.creator_id and event.status != "CANCELLED" and event.refunded_at is None:
                await statements.request(
                    self.outbox,
                    caller,
                    AdverseAction.REFUND_EVENT,
                    reasons,
                    owner_id=event.creator_id,
                    event_id=event_id,
                    event_title=event.title,
                )

        await self.transaction(work)

    async def _refund_all(self, event_id: str, event: Event) -> None:
        if event.status != "CANCELLED" and not event.has_completed(self.clock()):
            raise ConflictError(
                "eventId: is still on sale: cancel it first, which refunds its tickets"
            )
        # `refunded_at` causes payments that are still processing to be refunded on arrival.
        # Version 0 leaves the replicated fields unchanged.
        await self.events.put(event_id, Event(refunded_at=self.clock()), version=0)
        await self.orders.expire_holds(event_id)
        await schedule_event_refunds(self.ticket_types, event_id, "REFUNDED")
