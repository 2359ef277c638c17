"""Tests that a standby polls the Lease at the moment it expires."""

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
async def test_standby_poll_delay_is_capped_at_lease_expiry(after: float, pause: float) -> None:
    now = [100.0]
    kube = AsyncMock()
    kube.get.return_value = HELD
    standby = Election(cast("Kube", kube), "lease", "other", lambda: now[0])
    assert not await standby._try_acquire_or_renew()
    now[0] += after
    assert standby._pause() == pytest.approx(pause)
