"""Corrects the stock of add-ons after release 0.2.0 has released or refunded their orders."""

from dataclasses import dataclass
from functools import partial

from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Transaction
from services.ticketing.add_ons.storage import MongoAddOnOrders
from services.ticketing.core.application.add_on_stock import taken_units
from services.ticketing.core.application.ports import Events
from services.ticketing.core.storage.add_ons import MongoAddOns

CORRECTIONS = Counter(
    "eventonight_add_on_stock_corrections_total",
    "Stock counters of add-ons that differed from the orders and were corrected.",
)
log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class AddOnRecounts:
    """Compares each sold add-on's counter with the orders once an hour, until its event is over."""

    events: Events
    add_ons: MongoAddOns
    add_on_orders: MongoAddOnOrders
    snapshot: Transaction
    transaction: Transaction
    clock: Clock = utc_now

    async def run(self) -> None:
        """Recount add-ons until cancelled."""
        await self.add_ons.recount_poller.run(self.recount_next)

    async def recount_next(self) -> bool:
        """Recount one add-on. Return False if none is due."""
        add_on = await self.add_ons.claim_recount(self.clock())
        if add_on is None:
            return False
        # The snapshot blocks no sale. Later sales change the counter and the orders alike, so the
        # difference stays right. The claim keeps other replicas from applying it too.
        if missing := await self.snapshot(partial(self._difference, add_on.id)):
            await self.transaction(partial(self.add_ons.change_taken, add_on.id, missing))
            CORRECTIONS.inc()
            log.warning("add-on stock corrected", add_on_id=add_on.id, units=missing)
        event = await self.events.get(add_on.event_id)
        if event is None or event.is_over:
            await self.add_ons.end_recounts(add_on.id)
        return True

    async def _difference(self, add_on_id: str) -> int:
        add_on = await self.add_ons.get(add_on_id)
        if add_on is None:
            return 0
        orders = self.add_on_orders.iter_by_event(add_on.event_id)
        return sum([taken_units(order)[add_on_id] async for order in orders]) - add_on.taken
