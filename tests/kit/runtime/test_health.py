from unittest.mock import AsyncMock, Mock

import pytest
from prometheus_client import REGISTRY

from services.contracts.errors import UnavailableError
from services.kit.runtime.health import Health


async def test_a_process_joins_when_all_is_there_and_stays_when_something_goes() -> None:
    away = True

    async def part() -> None:
        if away:
            raise OSError("gone")

    health = Health("t", {"part": part})
    health.prepared = True
    assert not await health.serving()
    away = False
    health._checked_at = float("-inf")
    assert await health.serving()
    away = True
    health._checked_at = float("-inf")
    assert await health.serving()
    up = REGISTRY.get_sample_value(
        "eventonight_dependency_up", {"service": "t", "dependency": "part"}
    )
    assert up == 0
    health.draining = True
    assert not await health.serving()


async def test_what_is_optional_is_warned_of_only_after_the_start(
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


async def test_health_names_each_part() -> None:
    async def good() -> None:
        return

    async def bad() -> None:
        raise OSError("gone")

    async def told() -> None:
        raise UnavailableError("pictures are away")

    found = await Health("t", {"good": good, "bad": bad, "told": told}).dependencies()
    assert found == {
        "good": None,
        "bad": "does not answer as it should",
        "told": "pictures are away",
    }
