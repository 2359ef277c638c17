"""Event updates triggered by time or by messages: completion, names, prices and popularity."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from services.contracts.messages import EventCompleted
from services.events.application.models import Profile, Relation, TicketType
from services.events.application.ports import EventRepository
from services.events.domain.event import Status, first_popularity, with_vote, without_vote
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.models import Change
from services.kit.storage.ports import Outbox, Replica, Transaction

BATCH = 100
# One order adds as much to an event's popularity as this many likes.
ORDER_WEIGHT = 3.0


@dataclass(frozen=True, kw_only=True)
class BackgroundChanges:
    """Completes past events and updates the organizer names, prices and popularity of events."""

    events: EventRepository
    profiles: Replica[Profile]
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def run_completion(self) -> None:
        """Mark events as completed when they end, until cancelled.

        Any delay is visible: other services keep selling tickets and rejecting reviews, and cached
        search results keep their old order.
        """

        async def work() -> bool:
            return await self.complete_past() > 0

        await self.events.completion_poller.run(work)

    async def complete_past(self) -> int:
        """Mark a batch of past published events as completed and return their number.

        Safe to run in several pods: the status update is conditional and shares a transaction
        with the `event.completed` message.
        """
        ids = await self.events.due_for_completion(self.clock(), BATCH)
        return sum([await self._complete(event_id) for event_id in ids])

    async def _complete(self, event_id: str) -> bool:
        async def work() -> bool:
            event = await self.events.get(event_id)
            if event is None or event.status_at(self.clock()) is not Status.COMPLETED:
                return False  # The event was postponed or deleted after the query.
            event = await self.events.change_status(event_id, Status.PUBLISHED, Status.COMPLETED)
            if event is None:
                return False
            outgoing = EventCompleted(event_id=event_id)
            await self.outbox.append(outgoing, key=event_id, version=event.version)
            return True

        return await self.transaction(work)

    async def copy_creator_name(self, creator_id: str) -> None:
        """Copy an organization's current name to its events, as many as the write budget allows."""
        profile = await self.profiles.get(creator_id)
        if profile is not None:
            await self.events.set_creator_name(creator_id, profile.name)

    async def set_price(self, ticket_type_id: str, ticket_type: TicketType, version: int) -> None:
        """Store a ticket type's price on its event, for display and for searching by price."""
        await self.events.set_price(ticket_type_id, ticket_type, version)

    async def drop_price(self, ticket_type_id: str) -> None:
        """Remove a deleted ticket type's price from its event."""
        await self.events.drop_price(ticket_type_id)

    async def count_orders(self, orders: Sequence[tuple[str, datetime]]) -> None:
        """Record that events have orders, and count the orders towards their popularity.

        Args:
            orders: the event ID and confirmation time of each order.
        """
        event_ids = list({event_id for event_id, _ in orders})
        popularities = dict(await self.events.popularities(event_ids))
        for event_id, at in orders:
            if event_id in popularities:
                popularities[event_id] = with_vote(popularities[event_id], at, ORDER_WEIGHT)
        await self.events.set_popularities(popularities, mark_ordered=True)

    async def count_likes(self, changes: Sequence[Change[Relation]]) -> None:
        """Update the popularity of events for added and removed likes."""
        events = await self.events.get_many(list({after.target for _, after in changes}))
        popularities = dict(await self.events.popularities(list(events)))
        for before, after in changes:
            if (event_id := after.target) not in popularities:
                continue
            if after.since is not None:
                popularities[event_id] = with_vote(popularities[event_id], after.since)
            if before is not None and before.since is not None:
                minimum = first_popularity(events[event_id].created_at)
                popularities[event_id] = without_vote(popularities[event_id], before.since, minimum)
        await self.events.set_popularities(popularities)
