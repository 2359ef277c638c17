"""Tests that slow, memory-hungry or crashed image workers do not affect the service."""

import asyncio
import io
import os
import sys
from collections.abc import AsyncIterator
from pathlib import Path

import msgspec
import pytest
from PIL import Image

from client import eventually, picture, same_picture
from media.image_samples import AVIF_WITH_FALSE_SIZE, KINDS, animation, decode, with_metadata
from services.contracts.errors import InvalidError, UnavailableError
from services.media import domain
from services.media.gateways import image_worker as worker
from services.media.gateways.image_pool import MAX_WAITING, ImageWorkerPool
from services.media.gateways.worker_protocol import (
    LENGTH_BYTES,
    Encoded,
    Rejected,
    ResizeTask,
    SanitizeTask,
)


@pytest.fixture
async def pool() -> AsyncIterator[ImageWorkerPool]:
    pool = ImageWorkerPool(max_workers=1, idle_seconds=0.3)
    yield pool
    await pool.close()


def _large_png() -> io.BytesIO:
    content = io.BytesIO()
    Image.new("RGB", (6000, 6000)).save(content, "PNG", compress_level=1)
    return content


async def test_idle_worker_exits(pool: ImageWorkerPool) -> None:
    assert same_picture((await pool.sanitize(io.BytesIO(picture()))).content, picture())
    worker = pool._free[0]
    assert worker.alive
    await eventually(lambda: _has_exited(pool, worker.pid))


async def _has_exited(pool: ImageWorkerPool, pid: int) -> bool:
    return pool._free == [] and not _process(pid).exists()


def _process(pid: int) -> Path:
    return Path(f"/proc/{pid}")


async def test_worker_is_reused_after_rejected_image(pool: ImageWorkerPool) -> None:
    await pool.sanitize(io.BytesIO(picture()))
    pid = pool._free[0].pid
    with pytest.raises(InvalidError):
        await pool.sanitize(io.BytesIO(b"nothing"))
    await pool.sanitize(io.BytesIO(picture()))
    assert pool._free[0].pid == pid


async def test_task_timeout_kills_worker_and_next_task_succeeds() -> None:
    pool = ImageWorkerPool(max_workers=1, task_seconds=20.0)
    await pool.sanitize(io.BytesIO(picture()))
    pid = pool._free[0].pid
    pool._task_seconds = 0.001
    with pytest.raises(UnavailableError, match="in time"):
        await pool.sanitize(io.BytesIO(_large_png().getvalue()))
    await eventually(lambda: _has_exited(pool, pid))
    pool._task_seconds = 20.0
    assert decode((await pool.sanitize(io.BytesIO(picture()))).content).size == (60, 80)
    await pool.close()


async def test_avif_with_false_dimensions_is_stopped_by_timeout() -> None:
    pool = ImageWorkerPool(max_workers=1, task_seconds=20.0)
    await pool.sanitize(io.BytesIO(picture()))
    # This timeout is far shorter than decoding the image takes on any machine.
    pool._task_seconds = 0.02
    with pytest.raises(UnavailableError, match="in time"):
        await pool.sanitize(io.BytesIO(AVIF_WITH_FALSE_SIZE))
    pool._task_seconds = 20.0
    assert same_picture((await pool.sanitize(io.BytesIO(picture()))).content, picture())
    await pool.close()


async def test_a_dead_worker_is_replaced(pool: ImageWorkerPool) -> None:
    await pool.sanitize(io.BytesIO(picture()))
    pid = pool._free[0].pid
    os.kill(pid, 9)
    await eventually(lambda: _dead(pool))
    await pool.sanitize(io.BytesIO(picture()))
    assert pool._free[0].pid != pid


async def _dead(pool: ImageWorkerPool) -> bool:
    return not pool._free or not pool._free[0].alive


LIMITED = """
from services.media.gateways import image_worker
image_worker.MEMORY_BYTES = {limit}
image_worker.main()
"""


@pytest.mark.parametrize(
    ("limit", "expected"), [(130_000_000, Rejected), (worker.MEMORY_BYTES, Encoded)]
)
async def test_image_over_worker_memory_limit_is_rejected(limit: int, expected: type) -> None:
    task = msgspec.msgpack.encode(SanitizeTask(_large_png().getvalue()))
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-c",
        LIMITED.format(limit=limit),
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
    )
    async with asyncio.timeout(30):
        output, _ = await process.communicate(len(task).to_bytes(LENGTH_BYTES, "big") + task)
    assert isinstance(
        msgspec.msgpack.decode(output[LENGTH_BYTES:], type=Encoded | Rejected), expected
    )


async def test_worker_environment_contains_no_secrets(
    pool: ImageWorkerPool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("S3_SECRET_KEY", "open-sesame")
    await pool.sanitize(io.BytesIO(picture()))
    environment = _environment(pool._free[0].pid)
    assert b"open-sesame" not in environment
    assert b"PATH=" in environment


@pytest.mark.parametrize("attempt", ["open(f'/proc/{os.getppid()}/environ')", "socket.socket()"])
async def test_sandboxed_worker_cannot_open_files_or_sockets(attempt: str) -> None:
    code = f"import os, socket, {worker.__name__} as w; w.serve = lambda *_: {attempt}; w.main()"
    process = await asyncio.create_subprocess_exec(
        sys.executable, "-c", code, stderr=asyncio.subprocess.PIPE
    )
    async with asyncio.timeout(30):
        assert b"Too many open files" in (await process.communicate())[1]


async def test_sandboxed_worker_processes_every_format(pool: ImageWorkerPool) -> None:
    still = [with_metadata(kind, orientation=6) for kind in KINDS]
    for content in (*still, animation("GIF", 1), *map(animation, ("GIF", "PNG", "WEBP"))):
        assert isinstance(await pool._run(SanitizeTask(content)), Encoded)
        for encoding in domain.ImageEncoding:
            assert not isinstance(await pool._run(ResizeTask(content, 320, encoding)), Rejected)


def _environment(pid: int) -> bytes:
    return (_process(pid) / "environ").read_bytes()


async def test_pool_with_full_queue_rejects_upload(pool: ImageWorkerPool) -> None:
    hold = asyncio.Event()

    async def held() -> bytes:
        await hold.wait()
        return picture()

    waiting = [
        asyncio.create_task(pool.resize(held, 320, domain.ImageEncoding.WEBP))
        for _ in range(MAX_WAITING)
    ]
    await eventually(lambda: _has_queue_length(pool, MAX_WAITING))
    with pytest.raises(UnavailableError, match="too many pictures"):
        await pool.sanitize(io.BytesIO(picture()))
    for task in waiting[1:]:
        task.cancel()
    hold.set()
    variant = await waiting[0]
    assert variant is not None
    await eventually(lambda: _has_queue_length(pool, 0))


async def _has_queue_length(pool: ImageWorkerPool, expected: int) -> bool:
    return pool._waiting == expected


async def test_pool_does_not_exceed_max_workers() -> None:
    pool = ImageWorkerPool(max_workers=2)
    await asyncio.gather(*(pool.sanitize(io.BytesIO(picture())) for _ in range(12)))
    assert 1 <= len(pool._free) <= 2
    await pool.close()
    assert pool._free == []


async def test_upload_runs_before_queued_resizes(pool: ImageWorkerPool) -> None:
    async def read() -> bytes:
        return picture()

    resizes = [
        asyncio.create_task(pool.resize(read, 320, domain.ImageEncoding.WEBP)) for _ in range(5)
    ]
    await asyncio.create_task(pool.sanitize(io.BytesIO(picture())))
    assert sum(task.done() for task in resizes) == 1
    await asyncio.gather(*resizes)
