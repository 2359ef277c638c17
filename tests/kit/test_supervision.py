"""Tests for restarting background jobs and for service startup and shutdown."""

import asyncio
from contextlib import suppress
from types import SimpleNamespace

import pytest
from prometheus_client import REGISTRY

from client import eventually
from services.kit import service
from services.kit.messaging import publisher
from services.kit.runtime.health import Health
from services.kit.service import Service, running, supervise


async def test_job_cancelled_by_connection_loss_is_restarted() -> None:
    """The AMQP client raises CancelledError when it loses its connection."""
    starts = 0

    async def job() -> None:
        nonlocal starts
        starts += 1
        raise asyncio.CancelledError

    supervised = asyncio.create_task(supervise("job", job))

    async def has_restarted() -> bool:
        return starts >= 2

    await eventually(has_restarted)
    supervised.cancel()
    with pytest.raises(asyncio.CancelledError):
        await supervised


async def test_job_crashes_are_counted_from_zero() -> None:
    async def crash() -> None:
        raise RuntimeError

    def count(job_name: str) -> float | None:
        labels = {"service": "t", "job_name": job_name}
        return REGISTRY.get_sample_value("eventonight_job_crashes_total", labels)

    async def has_crashed() -> bool:
        return bool(count("crashing"))

    async with running(_service(jobs={"crashing": crash, "steady": asyncio.Event().wait})):
        await eventually(has_crashed)
    assert count("steady") == 0


async def test_library_cancellation_is_converted_to_connection_error() -> None:
    with pytest.raises(ConnectionError), publisher.connection_loss_as_error():
        raise asyncio.CancelledError


async def test_task_cancellation_is_not_converted_to_connection_error() -> None:
    async def waiting() -> None:
        with publisher.connection_loss_as_error():
            await asyncio.Event().wait()

    task = asyncio.create_task(waiting())
    await asyncio.sleep(0)
    task.cancel()
    with pytest.raises(asyncio.CancelledError):
        await task


async def test_job_that_swallows_cancellation_is_cancelled_again() -> None:
    """Before Python 3.12, `asyncio.wait_for` can swallow a cancellation."""
    begun = asyncio.Event()
    lost = asyncio.Event()

    async def job() -> None:
        begun.set()
        with suppress(asyncio.CancelledError):
            await asyncio.Event().wait()
        lost.set()
        await asyncio.Event().wait()

    async with asyncio.timeout(5):
        async with running(_service(jobs={"job": job})):
            await begun.wait()
        assert lost.is_set()


async def test_hung_or_failing_shutdown_step_does_not_block_later_steps(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(service, "CLOSE_SECONDS", 0.1)
    closed: list[str] = []

    async def hangs() -> None:
        await asyncio.Event().wait()

    async def breaks() -> None:
        raise OSError

    async def closes() -> None:
        closed.append("last")

    async with running(_service(close=[hangs, breaks, closes])):
        pass
    assert closed == ["last"]


async def test_service_is_ready_after_startup_steps_complete() -> None:
    gate = asyncio.Event()

    async def prepare() -> None:
        await gate.wait()

    instance = _service(prepare=[prepare])
    async with running(instance):
        assert instance.health.state == "starting"
        gate.set()

        async def prepared() -> bool:
            return instance.health.state == "OK"

        await eventually(prepared)


def _service(**fields: object) -> Service:
    return Service(name="t", app=SimpleNamespace(), health=Health("t", {}), **fields)  # type: ignore[arg-type]
