from unittest.mock import AsyncMock, Mock

import pytest
from prometheus_client import REGISTRY

from services.contracts.errors import UnavailableError
from services.kit.runtime.health import Health


async def test_replica_serves_once_dependencies_are_up_and_during_later_outage() -> None:
    is_down = True

    async def check() -> None:
        if is_down:
            raise OSError("gone")

    health = Health("t", {"part": check})
    health.prepared = True
    assert not await health.serving()
    is_down = False
    health._checked_at = float("-inf")
    assert await health.serving()
    is_down = True
    health._checked_at = float("-inf")
    assert await health.serving()
    up = REGISTRY.get_sample_value(
        "eventonight_dependency_up", {"service": "t", "dependency": "part"}
    )
    assert up == 0
    health.draining = True
    assert not await health.serving()


async def test_optional_dependency_failure_logs_warning_only_after_startup(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("services.kit.runtime.health.log", log := Mock())
    health = Health("t", {"redis": AsyncMock(side_effect=OSError)}, optional=["redis"])
    health.prepared = True
    assert await health.serving()
    log.warning.assert_not_called()
    health._checked_at = float("-inf")
    assert await health.serving()
    log.warning.assert_called_once()


async def test_health_reports_status_of_each_dependency() -> None:
    async def good() -> None:
        return

    async def bad() -> None:
        raise OSError("gone")

    async def unavailable() -> None:
        raise UnavailableError("pictures are away")

    statuses = await Health("t", {"good": good, "bad": bad, "told": unavailable}).dependencies()
    assert statuses == {
        "good": None,
        "bad": "unexpected response",
        "told": "pictures are away",
    }
