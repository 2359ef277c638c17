"""Client for the Prometheus HTTP API. Queries are fixed and never contain user input."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from math import isfinite
from typing import Any, Final

import httpx
import msgspec

from services.contracts.errors import UnavailableError
from services.frontend.domain.sale_health import STEP_SECONDS, STEPS, Alert, Values
from services.kit.runtime.clock import instant_text

# Distinguishes EvenToNight's alerts from other alerts in a shared Prometheus.
ALERT_PREFIX: Final = "EvenToNight"


class ActiveAlert(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An alert of a rule, pending or firing."""

    labels: Mapping[str, str]
    annotations: Mapping[str, str] = {}
    state: str
    active_at: datetime
    value: str = "NaN"


class Rule(msgspec.Struct, frozen=True, kw_only=True):
    """An alerting rule."""

    name: str
    health: str = ""
    alerts: Sequence[ActiveAlert] = ()


class Group(msgspec.Struct, frozen=True, kw_only=True):
    """A Prometheus rule group."""

    rules: Sequence[Rule]


class Groups(msgspec.Struct, frozen=True, kw_only=True):
    """The response data of Prometheus's rules endpoint."""

    groups: Sequence[Group]


class Series(msgspec.Struct, frozen=True, kw_only=True):
    """A time series of (timestamp, value) pairs. Prometheus encodes values as strings."""

    values: Sequence[tuple[float, str]]


class Matrix(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a Prometheus range query."""

    result: Sequence[Series]


class HttpPrometheus:
    """Reads alerts and time series from Prometheus.

    Args:
        url: base URL of Prometheus.
        namespace: the installation's ``namespace`` label. Empty for the local stack.
        client: HTTP client.
    """

    def __init__(self, url: str, namespace: str, client: httpx.AsyncClient) -> None:
        self._url = f"{url.rstrip('/')}/api/v1"
        self._namespace = namespace
        self._client = client

    async def alerts(self) -> tuple[Sequence[Alert], bool]:
        """Return the active alerts, and whether all alerting rules are being evaluated.

        All of this installation's firing alerts are included, and pending ones if they are
        critical.

        Raises:
            UnavailableError: Prometheus is unreachable or sent an invalid response.
        """
        data: Groups = await self._read("rules", Groups, {"type": "alert"})
        rules = [
            rule
            for group in data.groups
            for rule in group.rules
            if rule.name.startswith(ALERT_PREFIX)
        ]
        # Deduplicate by labels: installations that share a Prometheus each load the same rules.
        alerts = {
            tuple(sorted(active.labels.items())): _alert(rule.name, active)
            for rule in rules
            for active in rule.alerts
            if active.labels.get("namespace", "") == self._namespace
        }
        relevant = [
            alert for alert in alerts.values() if alert.is_firing or alert.severity == "critical"
        ]
        return relevant, bool(rules) and all(rule.health == "ok" for rule in rules)

    async def graph(self, query: str, until: int) -> Values:
        """Run a range query ending at `until` (epoch seconds) and return one value per step."""
        times = range(until - STEPS * STEP_SECONDS, until + 1, STEP_SECONDS)
        params = {
            "query": query.replace("@", f'namespace="{self._namespace}"'),
            "start": str(times[0]),
            "end": str(until),
            "step": str(STEP_SECONDS),
        }
        matrix: Matrix = await self._read("query_range", Matrix, params)
        samples = {
            round(timestamp): float(value)
            for series in matrix.result
            for timestamp, value in series.values
        }
        values = (samples.get(timestamp) for timestamp in times)
        return [
            None if value is None or not isfinite(value) else round(value, 2) for value in values
        ]

    async def _read(self, path: str, kind: type[Any], params: Mapping[str, str]) -> Any:
        try:
            response = await self._client.get(f"{self._url}/{path}", params=params)
            response.raise_for_status()
            body = msgspec.json.decode(response.content, type=dict[str, msgspec.Raw])
            return msgspec.json.decode(body["data"], type=kind)
        except (httpx.HTTPError, msgspec.DecodeError, KeyError, ValueError) as error:
            raise UnavailableError(f"Prometheus {path} request failed: {error!r}") from error


def _alert(name: str, active: ActiveAlert) -> Alert:
    runbook_url = active.annotations.get("runbook_url", "")
    return Alert(
        name=name,
        summary=active.annotations.get("summary", ""),
        severity=active.labels.get("severity", ""),
        is_firing=active.state == "firing",
        since=instant_text(active.active_at),
        # Without a configured base URL, the runbook is a repository path and cannot be linked.
        page=runbook_url if runbook_url.startswith(("https://", "http://")) else "",
        service=active.labels.get("service", ""),
        dependency=active.labels.get("dependency", ""),
        has_recovered="level" in active.labels and float(active.value) == 0,
    )
