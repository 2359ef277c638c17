"""Reports whether an event or a sale is in progress. The operator delays updates meanwhile."""

import asyncio
from dataclasses import dataclass
from datetime import timedelta

from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Gauge
from services.ticketing.consistency.storage.activity import MongoActivity

INTERVAL_SECONDS = 60.0
# An update that starts earlier than this before an event or sale has time to finish.
LEAD = timedelta(hours=1)
# How long demand is assumed to stay high after a sale opens.
RUSH = timedelta(minutes=30)

ACTIVITY = Gauge(
    "eventonight_activity",
    "1 from an hour before an event until its end (kind=event), or from an hour before a sale "
    "opens until 30 minutes after (kind=sale). Absent if unknown.",
    ["kind"],
)


@dataclass(frozen=True, kw_only=True)
class ActivityMonitor:
    """Updates the activity metric. Every pod runs its own monitor."""

    queries: MongoActivity
    clock: Clock = utc_now

    async def run(self) -> None:
        """Update the metric periodically. Remove it on failure, so that it is never stale."""
        try:
            while True:
                await self.check()
                await asyncio.sleep(INTERVAL_SECONDS)
        except Exception:
            ACTIVITY.clear()
            raise

    async def check(self) -> None:
        """Update the metric once."""
        now = self.clock()
        has_event = await self.queries.has_event_during(now, now + LEAD)
        has_sale = await self.queries.has_sale_opening(now - RUSH, now + LEAD)
        ACTIVITY.labels("event").set(has_event)
        ACTIVITY.labels("sale").set(has_sale)
