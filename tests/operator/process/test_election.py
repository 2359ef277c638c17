"""Tests that only one of two operator replicas writes at a time."""

import asyncio
import signal
import time
from typing import Any

import pytest

from client import eventually
from cluster.installation import Installation

pytestmark = pytest.mark.apiserver
TAKEOVER_SECONDS = 20.0


async def holder(installation: Installation) -> str:
    lease = await installation.get("leases", "eventonight-operator")
    return str((lease or {"spec": {}})["spec"].get("holderIdentity", ""))


async def start_two_operators(installation: Installation) -> None:
    await installation.create()
    installation.operator("operator-0")

    async def leads() -> bool:
        return await holder(installation) == "operator-0"

    await eventually(leads, seconds=30)
    installation.operator("operator-1")
    await installation.wait_for_condition("Ready", "True")
    await installation.wait_for_event("AllReady")


async def wait_for_takeover(installation: Installation) -> float:
    started = time.monotonic()

    async def taken() -> bool:
        return await holder(installation) == "operator-1"

    await eventually(taken, seconds=TAKEOVER_SECONDS + 5)
    return time.monotonic() - started


def writers(writes: list[dict[str, Any]]) -> list[str]:
    """Return the pods that made the writes, in order, without consecutive duplicates."""
    pods: list[str] = []
    for entry in writes:
        pod = entry["userAgent"].rpartition("/")[2]
        if not pods or pods[-1] != pod:
            pods.append(pod)
    return pods


async def test_standby_replaces_killed_leader_without_overlapping_writes(
    installation: Installation,
) -> None:
    await start_two_operators(installation)
    first = installation.operators[0]
    first.stop(signal.SIGKILL)
    await installation.edit({"services": _scaled(installation, 3)})
    assert await wait_for_takeover(installation) < TAKEOVER_SECONDS
    await installation.wait_for_condition("Ready", "True")
    deployment = await installation.get("deployments", "users")
    assert deployment is not None
    assert deployment["spec"]["replicas"] == 3
    assert writers(installation.writes(0)) == ["operator-0", "operator-1"]


async def test_stopping_leader_releases_lease_immediately(installation: Installation) -> None:
    await start_two_operators(installation)
    assert installation.operators[0].stop() == 0
    assert await wait_for_takeover(installation) < 6


async def test_frozen_leader_does_not_write_after_resuming(
    installation: Installation,
) -> None:
    await start_two_operators(installation)
    first = installation.operators[0].process
    first.send_signal(signal.SIGSTOP)
    await wait_for_takeover(installation)
    # Both the new leader and the resumed former leader will see this change.
    await installation.edit({"services": _scaled(installation, 2)})
    first.send_signal(signal.SIGCONT)
    await installation.wait_for_condition("Ready", "True")
    await asyncio.sleep(5)
    assert writers(installation.writes(0)) == ["operator-0", "operator-1"]
    assert first.poll() is None


def _scaled(installation: Installation, replicas: int) -> list[dict[str, Any]]:
    services = installation.document["spec"]["services"]
    return [{**services[0], "replicas": replicas}, *services[1:]]
