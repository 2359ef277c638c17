"""At most one operator writes: leases that are held here, no API server needed."""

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
    """One Lease in memory, with the API's rule that only the newest may be replaced."""

    def __init__(self) -> None:
        self.lease: dict[str, Any] | None = None
        self.down = False

    async def get(self, *_: str) -> dict[str, Any] | None:
        if self.down:
            raise KubeError(0, "away")
        return copy.deepcopy(self.lease)

    async def create(self, document: dict[str, Any]) -> bool:
        document["metadata"]["resourceVersion"] = 1
        self.lease = copy.deepcopy(document)
        return True

    async def update(self, document: dict[str, Any]) -> None:
        assert self.lease is not None
        version = document["metadata"]["resourceVersion"]
        if version != self.lease["metadata"]["resourceVersion"]:
            raise KubeError(409, "not the newest")
        document["metadata"]["resourceVersion"] = version + 1
        self.lease = copy.deepcopy(document)


async def test_writing_ends_before_another_may_begin() -> None:
    now = [0.0]
    leases = FakeLeases()

    def replica(name: str) -> Election:
        return Election(cast("Kube", leases), "lease", name, lambda: now[0])

    one = replica("one")
    other = replica("other")
    gate = WriteFence()
    gate.set_fence(one.check)
    with pytest.raises(LeadershipLostError):
        gate.check("x")
    assert await one._try_acquire_or_renew()
    assert not await other._try_acquire_or_renew()
    gate.check("x")
    leases.down = True
    now[0] = RENEW_SECONDS - 0.1
    await one._try_acquire_or_renew()
    gate.check("x")
    now[0] = RENEW_SECONDS + 0.1
    with pytest.raises(LeadershipLostError):
        gate.check("x")
    leases.down = False
    assert not await other._try_acquire_or_renew()
    now[0] = LEASE_SECONDS + 0.1
    assert await other._try_acquire_or_renew()
    assert not await one._try_acquire_or_renew()
    # Without the fence, the first would write on: that is what it is for.
    WriteFence().check("x")


async def test_a_restart_in_place_need_not_wait_and_a_release_is_taken_at_once() -> None:
    now = [0.0]
    leases = FakeLeases()
    one = Election(cast("Kube", leases), "lease", "one", lambda: now[0])
    assert await one._try_acquire_or_renew()
    again = Election(cast("Kube", leases), "lease", "one", lambda: now[0])
    assert await again._try_acquire_or_renew()
    other = Election(cast("Kube", leases), "lease", "other", lambda: now[0])
    assert not await other._try_acquire_or_renew()
    await again.release()
    assert await other._try_acquire_or_renew()


def test_kopf_names_its_watches_as_they_are_counted() -> None:
    assert f'name=f"{WATCHER}' in inspect.getsource(orchestration)
