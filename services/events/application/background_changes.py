"""Changes of events that no request makes: completion by time, prices, popularity."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from services.contracts.messages import EventCompleted
from services.events.application.ports import EventRepository, TicketType, Tie
from services.events.domain.event import Status, first_popularity, with_vote, without_vote
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Change, Outbox, Transaction

BATCH = 100
# An order counts like so many likes.
ORDER_WEIGHT = 3.0


@dataclass(frozen=True)
class BackgroundChanges:
    """The use cases, on ports; each is safe to be done again."""

    events: EventRepository
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def run_completion(self) -> None:
        """Complete past events for ever; while there are none, look at each full second.

        That is when events end. Until one is completed, other contexts sell its tickets and
        refuse its reviews, and kept pages that it is not on do not know that their order changed.
        """
        while True:
            if await self.complete_past() == 0:
                await asyncio.sleep(1 - self.clock().microsecond / 1e6)

    async def complete_past(self) -> int:
        """Complete published events that are over and return how many this call did.

        However many replicas call it at once, each event is completed, and told of, once: the
        move is conditional and shares its transaction with the message.
        """
        ids = await self.events.past(self.clock(), BATCH)
        return sum([await self._complete(event_id) for event_id in ids])

    async def _complete(self, event_id: str) -> bool:
        async def work() -> bool:
            event = await self.events.get(event_id)
            if event is None or event.status_at(self.clock()) is not Status.COMPLETED:
                return False  # postponed since it was found
            event = await self.events.move(event_id, Status.PUBLISHED, Status.COMPLETED)
            if event is None:
                return False
            outgoing = EventCompleted(event_id=event_id)
            await self.outbox.append(outgoing, key=event_id, version=event.version)
            return True

        return await self.transaction(work)

    async def set_price(self, ticket_type_id: str, ticket_type: TicketType, version: int) -> None:
        """Keep the price of a ticket type."""
        await self.events.set_price(ticket_type_id, ticket_type, version)

    async def drop_price(self, ticket_type_id: str) -> None:
        """Forget a ticket type."""
        await self.events.drop_price(ticket_type_id)

    async def count_order(self, event_id: str, at: datetime) -> None:
        """Record that an event has an order, and count the order towards its popularity."""
        await self.events.mark_ordered(event_id)
        for popularity in (await self.events.popularities([event_id])).values():
            await self.events.set_popularities({event_id: with_vote(popularity, at, ORDER_WEIGHT)})

    async def count_likes(self, changes: Sequence[Change[Tie]]) -> None:
        """Have the popularity of events count likes as they are now, no longer as they were."""
        events = await self.events.get_many(list({after.target for _, after in changes}))
        counted = dict(await self.events.popularities(list(events)))
        for before, after in changes:
            if (event_id := after.target) not in counted:
                continue
            if after.since is not None:
                counted[event_id] = with_vote(counted[event_id], after.since)
            if before is not None and before.since is not None:
                least = first_popularity(events[event_id].created_at)
                counted[event_id] = without_vote(counted[event_id], before.since, least)
        await self.events.set_popularities(counted)
