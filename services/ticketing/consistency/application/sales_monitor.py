"""Periodically checks stock and ledger consistency, and exports the results as metrics."""

import asyncio
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from services.contracts.messages import GuestOrderConfirmed, OrderConfirmed
from services.kit.runtime import logs, metrics
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Gauge
from services.kit.runtime.outages import is_outage
from services.ticketing.consistency.application.check import ConsistencyCheck, ConsistencyReport
from services.ticketing.core.application.ports import Ledger, Orders, TicketTypes
from services.ticketing.core.domain.orders import HOLD_DURATION

INTERVAL_SECONDS = 30.0
# Only events with ledger entries or stock changes within this period are checked.
RECENT = timedelta(minutes=5)
MAX_EVENTS = 20
# A check decodes every order of its event. A large event therefore skips one check for each
# multiple of this number of orders, which keeps the cost per second constant.
ORDERS_PER_INTERVAL = 2_000
# Releasing an expired hold needs a call to the payment provider, so allow some delay.
RELEASE_GRACE_PERIOD = timedelta(minutes=1)

PROBLEMS = Gauge(
    "eventonight_sale_problems",
    "Inconsistencies in the stock (kind=places) or ledger (kind=money) of recently sold events.",
    ["kind"],
)
OVERDUE = Gauge(
    "eventonight_overdue_holds",
    "Ticket holds that expired over a minute ago and have not been released.",
)
STOCK = Gauge(
    "eventonight_places",
    "Tickets of all ticket types on sale, by state: free, held (unpaid), allotted or sold.",
    ["state"],
)
UNPAID = Gauge("eventonight_unpaid_orders", "Orders awaiting payment.")
LAST_CHECKED = Gauge(
    "eventonight_sale_checked_timestamp_seconds",
    "Time of the last complete stock and ledger consistency check.",
)

# Initialize the counter to zero, or Prometheus would not see the first sale as an increase.
metrics.PUBLISHED.labels("ticketing", OrderConfirmed.routing_key)
metrics.PUBLISHED.labels("ticketing", GuestOrderConfirmed.routing_key)
metrics.REQUESTS.labels("ticketing", "POST", "/checkout-sessions", "201")
metrics.REQUESTS.labels("ticketing", "POST", "/checkout-sessions", "400")

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class SalesMonitor:
    """Updates the stock and ledger consistency metrics. Every pod runs its own monitor."""

    consistency_check: ConsistencyCheck
    ticket_types: TicketTypes
    orders: Orders
    ledger: Ledger
    clock: Clock = utc_now
    # Inconsistent events are rechecked until fixed, so their alert keeps firing without new sales.
    _inconsistent: dict[str, ConsistencyReport] = field(default_factory=dict, init=False)
    # When each large event may be checked again, and which of them have changed in the meantime.
    _paused_until: dict[str, datetime] = field(default_factory=dict, init=False)
    _postponed: set[str] = field(default_factory=set, init=False)

    async def run(self) -> None:
        """Run the consistency check periodically, until cancelled."""
        while True:
            await self.check()
            await asyncio.sleep(INTERVAL_SECONDS)

    async def check(self) -> int:
        """Check stock and ledger consistency, update the metrics and return the problem count.

        The check covers a sample of events with recent payments or stock changes, and events that
        were inconsistent before.
        """
        now = self.clock()
        is_complete = True
        recent = await self.ledger.sample_recent_event_ids(now - RECENT, MAX_EVENTS)
        # Allotments, holds and free orders change the stock without a ledger entry.
        changed = await self.ticket_types.sample_changed_event_ids(now - RECENT, MAX_EVENTS)
        for event_id in self._due({*recent, *changed, *sorted(self._inconsistent)[:MAX_EVENTS]}):
            try:
                report = await self.consistency_check.build(event_id)
            except Exception as error:
                if not is_outage(error):
                    raise
                # A timeout on one large event must not prevent the other events from being checked.
                log.warning("sales check failed", event_id=event_id, error=str(error))
                is_complete = False
                continue
            if intervals := report.order_count // ORDERS_PER_INTERVAL:
                pause = timedelta(seconds=(intervals + 1) * INTERVAL_SECONDS)
                self._paused_until[event_id] = now + pause
            if report.problems:
                log.error("sales data inconsistent", event_id=event_id, problems=report.problems)
                self._inconsistent[event_id] = report
            else:
                self._inconsistent.pop(event_id, None)
        stock_problems = sum(len(report.stock_problems) for report in self._inconsistent.values())
        money_problems = sum(len(report.money_problems) for report in self._inconsistent.values())
        PROBLEMS.labels("places").set(stock_problems)
        PROBLEMS.labels("money").set(money_problems)
        totals = await self.ticket_types.stock_totals()
        for state in ("free", "held", "allotted", "sold"):
            STOCK.labels(state).set(totals[state])
        OVERDUE.set(await self.orders.count_holds_expiring_before(now - RELEASE_GRACE_PERIOD))
        # Every current hold expires within one hold duration, so this counts the unpaid orders.
        UNPAID.set(await self.orders.count_holds_expiring_before(now + HOLD_DURATION))
        if is_complete:
            LAST_CHECKED.set_to_current_time()
        return stock_problems + money_problems

    def _due(self, event_ids: set[str]) -> set[str]:
        """Return the events to check now, and postpone those that are paused."""
        now = self.clock()
        for event_id in [key for key, until in self._paused_until.items() if until <= now]:
            del self._paused_until[event_id]
        self._postponed.update(event_ids)
        due_ids = self._postponed - self._paused_until.keys()
        self._postponed.difference_update(due_ids)
        return due_ids
