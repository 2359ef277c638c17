"""Records messages in the transaction of their order, for organizations that have a feed."""

import asyncio
import math
import time
from collections.abc import Sequence

from services.kit.runtime.clock import Clock, utc_now
from services.ticketing.core.application.ports import Events
from services.ticketing.core.domain.orders import Order
from services.ticketing.webhooks.domain import messages
from services.ticketing.webhooks.storage.feeds import MongoFeeds

REFRESH_SECONDS = 3.0
# Every replica records the messages of a new feed after at most this time.
MAX_AGE_SECONDS = 5.0
MAX_CACHED_EVENTS = 10_000


class Recorder:
    """Implements `OrderObserver`. It decides from memory, so other sales need no command.

    Args:
        feeds: the repository of feeds.
        events: the local copies of events.
        clock: returns the current time.
    """

    def __init__(self, feeds: MongoFeeds, events: Events, clock: Clock = utc_now) -> None:
        self._feeds = feeds
        self._events = events
        self._clock = clock
        self._organization_ids: frozenset[str] = frozenset()
        self._loaded_at = -math.inf
        self._creator_ids: dict[str, str] = {}

    async def record(self, changes: Sequence[tuple[Order | None, Order]]) -> None:
        """Store the messages for changes to orders."""
        # The job does not run during a recovery, and can fall behind.
        if time.monotonic() - self._loaded_at > MAX_AGE_SECONDS:
            await self.refresh()
        if not changes or not self._organization_ids:
            return
        event_ids = {after.event_id for _, after in changes}
        creator_ids = {event_id: await self._creator_id(event_id) for event_id in event_ids}
        now = self._clock()
        recorded = [
            message
            for before, after in changes
            if (creator_id := creator_ids[after.event_id]) in self._organization_ids
            for message in messages.of_change(creator_id, before, after, now)
        ]
        if recorded:
            await self._feeds.append(recorded)

    async def _creator_id(self, event_id: str) -> str:
        if event_id not in self._creator_ids:
            event = await self._events.get(event_id)
            if event is None or not event.creator_id:
                return ""
            if len(self._creator_ids) >= MAX_CACHED_EVENTS:
                self._creator_ids.clear()
            self._creator_ids[event_id] = event.creator_id
        return self._creator_ids[event_id]

    async def refresh(self) -> None:
        """Load the organizations that have a feed."""
        started_at = time.monotonic()
        organization_ids = await self._feeds.organization_ids()
        if started_at > self._loaded_at:
            self._organization_ids = organization_ids
            self._loaded_at = started_at

    async def run(self) -> None:
        """Refresh periodically, until cancelled."""
        while True:
            await self.refresh()
            await asyncio.sleep(REFRESH_SECONDS)
