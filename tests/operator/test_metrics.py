"""Tests for the operator's per-resource Prometheus metrics."""

from typing import Any, cast

import msgspec
from prometheus_client import REGISTRY

from eventonight_operator.controller.status_reporter import StatusReporter
from eventonight_operator.engine import metrics
from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.spec.status import Status
from eventonight_operator.status.status_store import StatusStore

NAME = "of-these-tests"


class UnchangedStatusStore:
    """A status store that always reports no change, as after a leader takeover."""

    status = Status()

    async def save(self, status: Status) -> bool:
        self.status = msgspec.structs.replace(status)
        return False


def condition(kind: str, status: str) -> float | None:
    labels = {"name": NAME, "type": kind, "status": status}
    return REGISTRY.get_sample_value("eventonight_operator_condition", labels)


async def test_metrics_are_exported_even_if_status_is_unchanged() -> None:
    async def emit_event(*_: object) -> None:
        return

    store = cast("StatusStore", UnchangedStatusStore())
    await StatusReporter("0", cast("Any", emit_event)).report_invalid(
        NAME, 1, store, "spec.services: wrong"
    )
    assert condition("Ready", "True") == 0
    assert 1 in {condition("Ready", "False"), condition("Ready", "Unknown")}
    metrics.record_health(NAME, "mongodb", SystemHealth(2, 3, critical=1))
    labels = {"name": NAME, "system": "mongodb"}
    gauges = [f"eventonight_operator_{name}" for name in ("parts_working", "quorum_critical")]
    assert [REGISTRY.get_sample_value(gauge, labels) for gauge in gauges] == [2, 1]
    metrics.remove_series(NAME)
    assert condition("Ready", "True") is None
    assert [REGISTRY.get_sample_value(gauge, labels) for gauge in gauges] == [None, None]
