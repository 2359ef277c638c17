"""Looks at tonight's sale through Prometheus; that it is away is an answer, too."""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol

from services.contracts.errors import UnavailableError
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.sale_health import domain
from services.sale_health.domain import Alert, Reason, SaleNight, Values

ANSWER_SECONDS = 5.0
NOTHING: Mapping[str, Values] = {}

log = logs.get(__name__)


class Watcher(Protocol):
    """Who watches the product."""

    async def alerts(self) -> tuple[Sequence[Alert], bool]:
        """Return the alerts that are on, and whether all rules are judged.

        Raises:
            UnavailableError: nobody can tell now.
        """
        ...

    async def graph(self, query: str, until: int) -> Values:
        """Return a value for each step until a moment, in epoch seconds; raises as `alerts`."""
        ...


@dataclass(frozen=True, kw_only=True)
class SaleNights:
    """Tells how the sale goes.

    Args:
        watcher: ``None`` where nobody watches.
        consoles: where there is more to see, by name.
        clock: the time.
    """

    watcher: Watcher | None
    consoles: Mapping[str, str]
    clock: Clock = utc_now

    async def look(self) -> SaleNight:
        """Return how the sale goes now."""
        if self.watcher is None:
            return self._verdict("notWatched")
        try:
            async with asyncio.timeout(ANSWER_SECONDS):
                (alerts, is_judged), graphs = await asyncio.gather(
                    self.watcher.alerts(), self._graphs(self.watcher)
                )
        except (TimeoutError, UnavailableError) as error:
            log.warning("nobody knows how the sale goes", error=repr(error))
            return self._verdict("silent")
        return self._verdict(domain.reason(alerts, graphs, is_judged=is_judged), alerts, graphs)

    async def _graphs(self, watcher: Watcher) -> Mapping[str, Values]:
        until = int(self.clock().timestamp())
        asked = (watcher.graph(query, until) for query in domain.QUERIES.values())
        return dict(zip(domain.QUERIES, await asyncio.gather(*asked), strict=True))

    def _verdict(
        self,
        reason: Reason,
        alerts: Sequence[Alert] = (),
        graphs: Mapping[str, Values] = NOTHING,
    ) -> SaleNight:
        state, message = domain.VERDICTS[reason]
        return SaleNight(
            state=state,
            reason=reason,
            message=message,
            checked_at=instant_text(self.clock()),
            alerts=domain.worst_first(alerts),
            graphs=graphs,
            consoles=self.consoles,
        )
