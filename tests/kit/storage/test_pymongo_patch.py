"""Reproduces the PyMongo deadlock that `pymongo_patch` works around on Python 3.11."""

import asyncio
import sys

import pymongo.lock
import pytest

from client import eventually
from services.kit.runtime import cancellation
from services.kit.storage import pymongo_patch

WAIT_SECONDS = 0.01


@pytest.mark.parametrize("patched", [True, False])
async def test_cancelled_condition_wait_releases_lock_with_patch(
    monkeypatch: pytest.MonkeyPatch,
    patched: bool,  # noqa: FBT001 - a parameter
) -> None:
    """Wait like `Topology.select_servers` does.

    If the unpatched case fails, PyMongo has fixed the deadlock and the patch can be removed.
    """
    pymongo_patch.apply()
    is_applied = vars(pymongo.lock)["wait_for"] is cancellation.wait_for
    assert is_applied is (sys.version_info < (3, 12))
    if not patched:
        monkeypatch.setattr(pymongo.lock, "wait_for", asyncio.wait_for)
    lock = pymongo.lock._async_create_lock()
    changed = pymongo.lock._async_create_condition(lock)

    async def select_server() -> None:
        async with lock:
            await pymongo.lock._async_cond_wait(changed, WAIT_SECONDS)

    async def has_waiter() -> bool:
        return bool(lock._waiters)

    selecting = asyncio.create_task(select_server())
    await asyncio.sleep(0)
    async with lock:
        await eventually(has_waiter, every=0.001)
        selecting.cancel()
    await asyncio.wait({selecting})
    for _ in range(10):
        await asyncio.sleep(0)
    assert lock.locked() is (not patched and sys.version_info < (3, 12))
