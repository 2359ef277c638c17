"""Tests that operator tasks stop even if a library swallows their cancellation."""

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


async def swallow_cancellation(started: asyncio.Event) -> tuple[Outcome, bool]:
    started.set()
    with suppress(asyncio.CancelledError):
        await asyncio.Event().wait()
    await asyncio.sleep(5)
    raise AssertionError("the task was not cancelled again")


async def test_stopping_runs_cancels_task_that_swallows_cancellation() -> None:
    runs = SystemRuns(time.monotonic, AsyncMock())
    started = asyncio.Event()
    task = asyncio.create_task(swallow_cancellation(started))
    runs._runs["mongodb"] = Run(1, settled=False, reporting=False, task=task)
    await started.wait()
    await runs.stop()
    assert task.cancelled()


async def test_cancelling_leader_stops_its_reconcilers(monkeypatch: pytest.MonkeyPatch) -> None:
    started = asyncio.Event()
    monkeypatch.setattr(Reconciler, "run", lambda _: swallow_cancellation(started))
    leader = Leader(AsyncMock(items=AsyncMock(return_value=[RESOURCE])), "1")
    leading = asyncio.create_task(leader.run())
    await started.wait()
    leading.cancel()
    await asyncio.wait({leading})
    assert leading.cancelled()
    leader.resource_event(RESOURCE)  # Watches can still deliver events after the leader stops.
    assert not leader.heartbeats


async def test_reconciler_wait_never_swallows_cancellation() -> None:
    for steps in range(10):
        waiting = asyncio.create_task(Reconciler(AsyncMock(), "dev", "1")._wait(0))
        for _ in range(steps):
            await asyncio.sleep(0)
        was_running = waiting.cancel()
        await asyncio.wait({waiting})
        assert waiting.cancelled() == was_running, steps
