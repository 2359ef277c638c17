"""Watches the sale: places and money are counted anew while it goes on."""

import asyncio
from dataclasses import dataclass, field
from datetime import timedelta

from prometheus_client import Gauge

from services.contracts.messages import OrderConfirmed
from services.kit.runtime import logs, metrics
from services.kit.runtime.outages import is_outage
from services.ticketing.application.statement import Statement, StatementUseCases
from services.ticketing.domain.orders import HOLD

PAUSE_SECONDS = 30.0
# Whose events are looked at: those for which money moved lately.
RECENT = timedelta(minutes=5)
MAX_EVENTS = 20
# The provider is asked about a hold that is over, which may take a moment.
LATE = timedelta(minutes=1)

PROBLEMS = Gauge(
    "eventonight_sale_problems",
    "What does not add up: ticket types (places) and ledgers (money) of events with recent sales.",
    ["kind"],
)
OVERDUE = Gauge(
    "eventonight_overdue_holds", "Holds that are over for more than a minute and not released."
)
PLACES = Gauge(
    "eventonight_places",
    "Places of everything that is on sale: free, held while their buyers pay, and sold.",
    ["state"],
)
UNPAID = Gauge("eventonight_unpaid_orders", "Orders whose buyers are still to pay.")
LOOKED = Gauge(
    "eventonight_sale_checked_timestamp_seconds", "When places and money were counted last."
)

# A counter that begins with the first sale does not tell of that one.
metrics.PUBLISHED.labels("ticketing", OrderConfirmed.routing_key)

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class SaleWatch(StatementUseCases):
    """Sets metrics; each replica does."""

    # Counted again until they add up: their alert must not end because their sale is quiet.
    _unbalanced: dict[str, Statement] = field(default_factory=dict, init=False)

    async def run(self) -> None:
        """Watch until cancelled."""
        while True:
            await self.look()
            await asyncio.sleep(PAUSE_SECONDS)

    async def look(self) -> int:
        """Look once, and return how many problems there are."""
        now = self.clock()
        is_whole = True
        recent = await self.ledger.recent_events(now - RECENT, MAX_EVENTS)
        for event_id in {*recent, *sorted(self._unbalanced)[:MAX_EVENTS]}:
            try:
                found = await self.of(event_id)
            except Exception as error:
                if not is_outage(error):
                    raise
                # One that is too large to be counted in time must not hide the others.
                log.warning("a sale could not be counted", sale_of=event_id, error=str(error))
                is_whole = False
                continue
            if found.problems:
                log.error("a sale does not add up", sale_of=event_id, problems=found.problems)
                self._unbalanced[event_id] = found
            else:
                self._unbalanced.pop(event_id, None)
        places = sum(len(one.misplaced) for one in self._unbalanced.values())
        money = sum(len(one.miscounted) for one in self._unbalanced.values())
        PROBLEMS.labels("places").set(places)
        PROBLEMS.labels("money").set(money)
        for state, count in (await self.types.places()).items():
            PLACES.labels(state).set(count)
        OVERDUE.set(await self.orders.overdue(now - LATE))
        # By then each hold of now is over.
        UNPAID.set(await self.orders.overdue(now + HOLD))
        if is_whole:
            LOOKED.set_to_current_time()
        return places + money
