"""Decoding happens in processes that may be slow, greedy or dead without harm."""

import asyncio
import io
import os
import sys
from collections.abc import AsyncIterator
from pathlib import Path

import msgspec
import pytest
from PIL import Image

from client import eventually, picture
from media.image_samples import KINDS, LIAR, moving, opened, telling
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
    made = ImageWorkerPool(most=1, idle=0.3)
    yield made
    await made.close()


def _slow() -> io.BytesIO:
    content = io.BytesIO()
    Image.new("RGB", (6000, 6000)).save(content, "PNG", compress_level=1)
    return content


async def test_an_idle_worker_ends_and_its_memory_with_it(pool: ImageWorkerPool) -> None:
    assert (await pool.sanitize(io.BytesIO(picture()))).content == picture()
    worker = pool._free[0]
    assert worker.alive
    await eventually(lambda: _gone(pool, worker.pid))


async def _gone(pool: ImageWorkerPool, pid: int) -> bool:
    return pool._free == [] and not _process(pid).exists()


def _process(pid: int) -> Path:
    return Path(f"/proc/{pid}")


async def test_a_worker_is_used_again(pool: ImageWorkerPool) -> None:
    await pool.sanitize(io.BytesIO(picture()))
    pid = pool._free[0].pid
    with pytest.raises(InvalidError):
        await pool.sanitize(io.BytesIO(b"nothing"))
    await pool.sanitize(io.BytesIO(picture()))
    assert pool._free[0].pid == pid


async def test_what_takes_too_long_is_given_up_and_the_next_is_served() -> None:
    hasty = ImageWorkerPool(most=1, seconds=20.0)
    await hasty.sanitize(io.BytesIO(picture()))
    pid = hasty._free[0].pid
    hasty._seconds = 0.001
    with pytest.raises(UnavailableError, match="in time"):
        await hasty.sanitize(io.BytesIO(_slow().getvalue()))
    await eventually(lambda: _gone(hasty, pid))
    hasty._seconds = 20.0
    assert opened((await hasty.sanitize(io.BytesIO(picture()))).content).size == (60, 80)
    await hasty.close()


async def test_a_picture_that_hides_its_size_costs_no_more_than_its_time() -> None:
    hasty = ImageWorkerPool(most=1, seconds=20.0)
    await hasty.sanitize(io.BytesIO(picture()))
    # Far less than its decoding takes on any machine.
    hasty._seconds = 0.02
    with pytest.raises(UnavailableError, match="in time"):
        await hasty.sanitize(io.BytesIO(LIAR))
    hasty._seconds = 20.0
    assert (await hasty.sanitize(io.BytesIO(picture()))).content == picture()
    await hasty.close()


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
    ("limit", "answer"), [(130_000_000, Rejected), (worker.MEMORY_BYTES, Encoded)]
)
async def test_what_needs_too_much_memory_is_refused(limit: int, answer: type) -> None:
    task = msgspec.msgpack.encode(SanitizeTask(_slow().getvalue()))
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-c",
        LIMITED.format(limit=limit),
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
    )
    async with asyncio.timeout(30):
        said, _ = await process.communicate(len(task).to_bytes(LENGTH_BYTES, "big") + task)
    assert isinstance(msgspec.msgpack.decode(said[LENGTH_BYTES:], type=Encoded | Rejected), answer)


async def test_a_worker_is_told_no_secrets(
    pool: ImageWorkerPool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("S3_SECRET_KEY", "open-sesame")
    await pool.sanitize(io.BytesIO(picture()))
    told = _told(pool._free[0].pid)
    assert b"open-sesame" not in told
    assert b"PATH=" in told


@pytest.mark.parametrize("attempt", ["open(f'/proc/{os.getppid()}/environ')", "socket.socket()"])
async def test_who_takes_a_worker_over_opens_nothing(attempt: str) -> None:
    code = f"import os, socket, {worker.__name__} as w; w.serve = lambda *_: {attempt}; w.main()"
    process = await asyncio.create_subprocess_exec(
        sys.executable, "-c", code, stderr=asyncio.subprocess.PIPE
    )
    async with asyncio.timeout(30):
        assert b"Too many open files" in (await process.communicate())[1]


async def test_a_confined_worker_has_all_that_any_format_needs(pool: ImageWorkerPool) -> None:
    still = [telling(kind, orientation=6) for kind in KINDS]
    for content in (*still, moving("GIF", 1), *map(moving, ("GIF", "PNG", "WEBP"))):
        assert isinstance(await pool._run(SanitizeTask(content)), Encoded)
        for form in domain.ImageEncoding:
            assert not isinstance(await pool._run(ResizeTask(content, 320, form)), Rejected)


def _told(pid: int) -> bytes:
    return (_process(pid) / "environ").read_bytes()


async def test_only_so_many_wait(pool: ImageWorkerPool) -> None:
    hold = asyncio.Event()

    async def held() -> bytes:
        await hold.wait()
        return picture()

    waiting = [
        asyncio.create_task(pool.resize(held, 320, domain.ImageEncoding.WEBP))
        for _ in range(MAX_WAITING)
    ]
    await eventually(lambda: _counts(pool, MAX_WAITING))
    with pytest.raises(UnavailableError, match="at once"):
        await pool.sanitize(io.BytesIO(picture()))
    for one in waiting[1:]:
        one.cancel()
    hold.set()
    made = await waiting[0]
    assert made is not None
    await eventually(lambda: _counts(pool, 0))


async def _counts(pool: ImageWorkerPool, expected: int) -> bool:
    return pool._waiting == expected


async def test_no_more_workers_than_allowed() -> None:
    two = ImageWorkerPool(most=2)
    await asyncio.gather(*(two.sanitize(io.BytesIO(picture())) for _ in range(12)))
    assert 1 <= len(two._free) <= 2
    await two.close()
    assert two._free == []


async def test_an_upload_overtakes_resizes_that_wait(pool: ImageWorkerPool) -> None:
    async def read() -> bytes:
        return picture()

    resizes = [
        asyncio.create_task(pool.resize(read, 320, domain.ImageEncoding.WEBP)) for _ in range(5)
    ]
    await asyncio.create_task(pool.sanitize(io.BytesIO(picture())))
    assert sum(one.done() for one in resizes) == 1
    await asyncio.gather(*resizes)
