"""Tests for leader election and write fencing with an in-memory Lease."""

import copy
import inspect
from typing import Any, cast

import pytest
from kopf._core.reactor import orchestration

from eventonight_operator.engine.fencing import LeadershipLostError, WriteFence
from eventonight_operator.kube.client import Kube, KubeError
from eventonight_operator.process.leader_election import LEASE_SECONDS, RENEW_SECONDS, Election
from eventonight_operator.process.watches import WATCHER


class FakeLeases:
    """An in-memory Lease API with optimistic locking on ``resourceVersion``."""

    def __init__(self) -> None:
        self.lease: dict[str, Any] | None = None
        self.down = False

    async def get(self, *_: str) -> dict[str, Any] | None:
        if self.down:
            raise KubeError(0, "unreachable")
        return copy.deepcopy(self.lease)

    async def create(self, document: dict[str, Any]) -> bool:
        document["metadata"]["resourceVersion"] = 1
        self.lease = copy.deepcopy(document)
        return True

    async def update(self, document: dict[str, Any]) -> None:
        assert self.lease is not None
        version = document["metadata"]["resourceVersion"]
        if version != self.lease["metadata"]["resourceVersion"]:
            raise KubeError(409, "conflict")
        document["metadata"]["resourceVersion"] = version + 1
        self.lease = copy.deepcopy(document)


async def test_leader_is_fenced_before_standby_can_acquire_lease() -> None:
    now = [0.0]
    leases = FakeLeases()

    def replica(name: str) -> Election:
        return Election(cast("Kube", leases), "lease", name, lambda: now[0])

    leader = replica("one")
    standby = replica("other")
    fence = WriteFence()
    fence.set_fence(leader.check)
    with pytest.raises(LeadershipLostError):
        fence.check("x")
    assert await leader._try_acquire_or_renew()
    assert not await standby._try_acquire_or_renew()
    fence.check("x")
    leases.down = True
    now[0] = RENEW_SECONDS - 0.1
    await leader._try_acquire_or_renew()
    fence.check("x")
    now[0] = RENEW_SECONDS + 0.1
    with pytest.raises(LeadershipLostError):
        fence.check("x")
    leases.down = False
    assert not await standby._try_acquire_or_renew()
    now[0] = LEASE_SECONDS + 0.1
    assert await standby._try_acquire_or_renew()
    assert not await leader._try_acquire_or_renew()
    # Without a fence, the former leader could still write.
    WriteFence().check("x")


async def test_lease_is_acquired_immediately_after_restart_or_release() -> None:
    now = [0.0]
    leases = FakeLeases()
    leader = Election(cast("Kube", leases), "lease", "one", lambda: now[0])
    assert await leader._try_acquire_or_renew()
    restarted = Election(cast("Kube", leases), "lease", "one", lambda: now[0])
    assert await restarted._try_acquire_or_renew()
    standby = Election(cast("Kube", leases), "lease", "other", lambda: now[0])
    assert not await standby._try_acquire_or_renew()
    await restarted.release()
    assert await standby._try_acquire_or_renew()


def test_kopf_watcher_tasks_have_expected_name_prefix() -> None:
    assert f'name=f"{WATCHER}' in inspect.getsource(orchestration)
