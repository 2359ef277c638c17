"""What is told to stop does, also where a library loses the cancellation."""

import asyncio
import time
from contextlib import suppress
from unittest.mock import AsyncMock

import pytest

from eventonight_operator.controller.reconciler import Reconciler
from eventonight_operator.controller.system_runs import Run, SystemRuns
from eventonight_operator.process.main import Leader
from eventonight_operator.reconcile import Outcome

RESOURCE = {"metadata": {"name": "dev"}}


async def lose_a_cancellation(begun: asyncio.Event) -> tuple[Outcome, bool]:
    begun.set()
    with suppress(asyncio.CancelledError):
        await asyncio.Event().wait()
    await asyncio.sleep(5)
    raise AssertionError("it went on")


async def test_a_run_ends_with_a_pause() -> None:
    runs = SystemRuns(time.monotonic, AsyncMock())
    begun = asyncio.Event()
    task = asyncio.create_task(lose_a_cancellation(begun))
    runs._runs["mongodb"] = Run(1, settled=False, reporting=False, task=task)
    await begun.wait()
    await runs.stop()
    assert task.cancelled()


async def test_a_reconciler_ends_with_its_leader(monkeypatch: pytest.MonkeyPatch) -> None:
    begun = asyncio.Event()
    monkeypatch.setattr(Reconciler, "run", lambda _: lose_a_cancellation(begun))
    leader = Leader(AsyncMock(items=AsyncMock(return_value=[RESOURCE])), "1")
    leading = asyncio.create_task(leader.run())
    await begun.wait()
    leading.cancel()
    await asyncio.wait({leading})
    assert leading.cancelled()
    leader.resource_event(RESOURCE)  # the watches end later
    assert not leader.heartbeats


async def test_a_rest_loses_no_cancellation_at_any_step() -> None:
    for steps in range(10):
        resting = asyncio.create_task(Reconciler(AsyncMock(), "dev", "1")._wait(0))
        for _ in range(steps):
            await asyncio.sleep(0)
        was_running = resting.cancel()
        await asyncio.wait({resting})
        assert resting.cancelled() == was_running, steps
