"""What the operator tells Prometheus of the resources it keeps."""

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
    """A status that is already what it should be, as a new leader finds it."""

    status = Status()

    async def save(self, wanted: Status) -> bool:
        self.status = msgspec.structs.replace(wanted)
        return False


def condition(kind: str, status: str) -> float | None:
    labels = {"name": NAME, "type": kind, "status": status}
    return REGISTRY.get_sample_value("eventonight_operator_condition", labels)


async def test_conditions_are_told_though_the_status_is_written_already() -> None:
    async def tell(*_: object) -> None:
        return

    store = cast("StatusStore", UnchangedStatusStore())
    await StatusReporter("0", cast("Any", tell)).invalid(NAME, 1, store, "spec.services: wrong")
    assert condition("Ready", "True") == 0
    assert 1 in {condition("Ready", "False"), condition("Ready", "Unknown")}
    metrics.record_health(NAME, "mongodb", SystemHealth(2, 3, critical=1))
    told = {"name": NAME, "system": "mongodb"}
    gauges = [f"eventonight_operator_{one}" for one in ("parts_working", "quorum_critical")]
    assert [REGISTRY.get_sample_value(one, told) for one in gauges] == [2, 1]
    metrics.forget(NAME)
    assert condition("Ready", "True") is None
    assert [REGISTRY.get_sample_value(one, told) for one in gauges] == [None, None]
