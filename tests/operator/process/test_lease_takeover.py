"""Who waits for another's Lease is there when it ends."""

from typing import Any, cast
from unittest.mock import AsyncMock

import pytest

from eventonight_operator.kube.client import Kube
from eventonight_operator.process.leader_election import LEASE_SECONDS, POLL_SECONDS, Election

HELD: dict[str, Any] = {"spec": {"holderIdentity": "one", "renewTime": "then"}}


@pytest.mark.parametrize(
    ("after", "pause"),
    [(0.0, POLL_SECONDS), (14.5, 0.5), (12.5, POLL_SECONDS), (LEASE_SECONDS + 1, POLL_SECONDS)],
)
async def test_the_last_pause_ends_with_the_lease(after: float, pause: float) -> None:
    now = [100.0]
    kube = AsyncMock()
    kube.get.return_value = HELD
    other = Election(cast("Kube", kube), "lease", "other", lambda: now[0])
    assert not await other._try_acquire_or_renew()
    now[0] += after
    assert other._pause() == pytest.approx(pause)
