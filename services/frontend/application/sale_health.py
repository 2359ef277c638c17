"""Reports the health of ticket sales, based on Prometheus alerts and metrics."""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol

from services.contracts.errors import UnavailableError
from services.frontend.domain import sale_health
from services.frontend.domain.sale_health import Alert, Reason, SaleHealth, Values
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, instant_text, utc_now

TIMEOUT_SECONDS = 5.0
NO_GRAPHS: Mapping[str, Values] = {}

log = logs.get(__name__)


class Monitoring(Protocol):
    """The monitoring system. Methods raise `UnavailableError` if it is unreachable."""

    async def alerts(self) -> tuple[Sequence[Alert], bool]:
        """Return the active alerts, and whether all alerting rules are being evaluated."""
        ...

    async def graph(self, query: str, until: int) -> Values:
        """Run a range query ending at `until` (epoch seconds) and return one value per step."""
        ...


@dataclass(frozen=True, kw_only=True)
class SaleHealthCheck:
    """Builds the health report of ticket sales.

    Args:
        monitoring: the monitoring system, or ``None`` if none is configured.
        consoles: URLs of dashboards and admin consoles, by name.
        clock: returns the current time.
    """

    monitoring: Monitoring | None
    consoles: Mapping[str, str]
    clock: Clock = utc_now

    async def report(self) -> SaleHealth:
        """Return the current health of ticket sales. A Prometheus outage yields ``unknown``."""
        if self.monitoring is None:
            return self._build_report("notWatched")
        until = int(self.clock().timestamp())
        try:
            async with asyncio.timeout(TIMEOUT_SECONDS):
                (alerts, rules_healthy), graphs, journey = await asyncio.gather(
                    self.monitoring.alerts(),
                    self._graphs(self.monitoring, until),
                    self.monitoring.graph(sale_health.JOURNEY_QUERY, until),
                )
        except (TimeoutError, UnavailableError) as error:
            log.warning("prometheus query failed, sale health unknown", error=repr(error))
            return self._build_report("silent")
        reason = sale_health.reason(
            alerts, graphs, rules_healthy=rules_healthy, journey_passes=any(journey[-1:])
        )
        return self._build_report(reason, alerts, graphs)

    async def _graphs(self, monitoring: Monitoring, until: int) -> Mapping[str, Values]:
        queries = (monitoring.graph(query, until) for query in sale_health.QUERIES.values())
        return dict(zip(sale_health.QUERIES, await asyncio.gather(*queries), strict=True))

    def _build_report(
        self,
        reason: Reason,
        alerts: Sequence[Alert] = (),
        graphs: Mapping[str, Values] = NO_GRAPHS,
    ) -> SaleHealth:
        state, message = sale_health.VERDICTS[reason]
        return SaleHealth(
            state=state,
            reason=reason,
            message=message,
            checked_at=instant_text(self.clock()),
            alerts=sale_health.worst_first(alerts),
            graphs=graphs,
            consoles=self.consoles,
        )
