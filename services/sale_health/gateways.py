"""Asks Prometheus by its own HTTP API; what is asked is never the caller's."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from math import isfinite
from typing import Any, Final

import httpx
import msgspec

from services.contracts.errors import UnavailableError
from services.kit.runtime.clock import instant_text
from services.sale_health.domain import STEP_SECONDS, STEPS, Alert, Values

# How the names of the product's alerts begin; a cluster's Prometheus has many others.
OURS: Final = "EvenToNight"


class Active(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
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
    alerts: Sequence[Active] = ()


class Group(msgspec.Struct, frozen=True, kw_only=True):
    """Rules that are judged together."""

    rules: Sequence[Rule]


class Groups(msgspec.Struct, frozen=True, kw_only=True):
    """All rules."""

    groups: Sequence[Group]


class Series(msgspec.Struct, frozen=True, kw_only=True):
    """Values over time, which are text there."""

    values: Sequence[tuple[float, str]]


class Matrix(msgspec.Struct, frozen=True, kw_only=True):
    """What a query over time finds."""

    result: Sequence[Series]


class HttpPrometheus:
    """Prometheus.

    Args:
        url: its address.
        namespace: the label of what is ours; empty on one machine, where nothing has it.
        client: HTTP client.
    """

    def __init__(self, url: str, namespace: str, client: httpx.AsyncClient) -> None:
        self._url = f"{url.rstrip('/')}/api/v1"
        self._namespace = namespace
        self._client = client

    async def alerts(self) -> tuple[Sequence[Alert], bool]:
        """Return the alerts that are on, and whether all rules are judged.

        Of those that are not on yet, only critical ones count.

        Raises:
            UnavailableError: Prometheus does not answer as it should.
        """
        found: Groups = await self._read("rules", Groups, {"type": "alert"})
        rules = [
            rule for group in found.groups for rule in group.rules if rule.name.startswith(OURS)
        ]
        # Installations that are watched together have the same rules, each its own.
        alerts = {
            tuple(sorted(active.labels.items())): _alert(rule.name, active)
            for rule in rules
            for active in rule.alerts
            if active.labels.get("namespace", "") == self._namespace
        }
        shown = [one for one in alerts.values() if one.is_firing or one.severity == "critical"]
        return shown, bool(rules) and all(rule.health == "ok" for rule in rules)

    async def graph(self, query: str, until: int) -> Values:
        """Return a value for each step until a moment, in epoch seconds; raises as `alerts`."""
        times = range(until - STEPS * STEP_SECONDS, until + 1, STEP_SECONDS)
        asked = {
            "query": query.replace("@", f'namespace="{self._namespace}"'),
            "start": str(times[0]),
            "end": str(until),
            "step": str(STEP_SECONDS),
        }
        matrix: Matrix = await self._read("query_range", Matrix, asked)
        known = {
            round(moment): float(value) for one in matrix.result for moment, value in one.values
        }
        values = (known.get(moment) for moment in times)
        return [None if one is None or not isfinite(one) else round(one, 2) for one in values]

    async def _read(self, path: str, kind: type[Any], asked: Mapping[str, str]) -> Any:
        try:
            response = await self._client.get(f"{self._url}/{path}", params=asked)
            response.raise_for_status()
            answer = msgspec.json.decode(response.content, type=dict[str, msgspec.Raw])
            return msgspec.json.decode(answer["data"], type=kind)
        except (httpx.HTTPError, msgspec.DecodeError, KeyError, ValueError) as error:
            raise UnavailableError(f"Prometheus does not answer {path}: {error!r}") from error


def _alert(name: str, active: Active) -> Alert:
    page = active.annotations.get("runbook_url", "")
    return Alert(
        name=name,
        summary=active.annotations.get("summary", ""),
        severity=active.labels.get("severity", ""),
        is_firing=active.state == "firing",
        since=instant_text(active.active_at),
        # Without an address in front of it, it is a file of the source code.
        page=page if page.startswith(("https://", "http://")) else "",
        service=active.labels.get("service", ""),
        dependency=active.labels.get("dependency", ""),
        has_recovered="level" in active.labels and float(active.value) == 0,
    )
