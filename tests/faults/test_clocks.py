"""Tests consistency when replica clocks run one minute ahead or behind."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from client import Person
from faults.harness.checker import Checker
from faults.harness.load_clients import LoadClients
from faults.harness.options import SHORT
from faults.harness.stack import FaultStack
from local import fetch

REQUESTS_PER_KIND = 3 if SHORT else 10
SKEWS = {"users": "-60s", "users-2": "+60s", "events": "+60s", "events-2": "-60s"}

pytestmark = pytest.mark.faults


def _library() -> Path | None:
    return next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)


@pytest.fixture
def faketime() -> str:
    """The path of libfaketime, which is installed from the distribution if it is missing."""
    fetch.install_packages([fetch.Package("libfaketime", lambda: _library() is not None)], print)
    return str(_library())


@asynccontextmanager
async def skewed(stack: FaultStack, faketime: str) -> AsyncIterator[None]:
    """Run the users and events replicas with skewed clocks for the duration of the block."""
    environment = {"LD_PRELOAD": faketime, "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
    try:
        for name, skew in SKEWS.items():
            await stack.change(name, environment={**environment, "FAKETIME": skew})
        yield
    finally:
        await asyncio.gather(*map(stack.restore, SKEWS))
        _remove_stale_semaphores()


def _remove_stale_semaphores() -> None:
    """Remove the libfaketime shared memory and semaphores that killed processes left behind.

    They are named by PID, so a later process with the same PID would block on a stale semaphore.
    """
    for path in Path("/dev/shm").glob("*faketime_s*_*"):  # noqa: S108 - where the library puts it
        if not Path("/proc", path.name.rpartition("_")[2]).exists():
            path.unlink(missing_ok=True)


async def test_one_minute_clock_skew_loses_and_duplicates_no_writes(
    stack: FaultStack, clients: LoadClients, checker: Checker, faketime: str
) -> None:
    async with skewed(stack, faketime):
        organizer = await clients.register("organization")
        moments = await _publish(stack, clients, organizer)
        await asyncio.gather(*(clients.register("member") for _ in range(REQUESTS_PER_KIND)))
        await stack.kill(await stack.relay_of("events"))
        await _publish(stack, clients, organizer)
        assert await checker.findings() == []
    assert max(moments) - min(moments) > timedelta(seconds=100), "no clock was skewed"


async def _publish(stack: FaultStack, clients: LoadClients, organizer: Person) -> list[datetime]:
    """Publish events through every replica, and return their `createdAt` timestamps."""
    ids = [await clients.publish(organizer) for _ in range(2 * REQUESTS_PER_KIND)]
    rows = stack.database("events")["events"].find({"_id": {"$in": ids}})
    return [row["createdAt"].astimezone(UTC) async for row in rows]
