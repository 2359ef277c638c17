"""A small pool of image worker processes, started on demand and stopped when idle."""

import asyncio
import os
import sys
from collections.abc import Awaitable, Callable
from contextlib import AbstractAsyncContextManager, nullcontext
from typing import BinaryIO, cast

import msgspec

from services.contracts.errors import InvalidError, UnavailableError
from services.kit.runtime import logs
from services.media.domain import DecodingAbortedError, EncodedImage, ImageEncoding
from services.media.gateways.worker_protocol import (
    LENGTH_BYTES,
    Animated,
    Encoded,
    Outcome,
    Rejected,
    ResizeTask,
    SanitizeTask,
    Task,
)

MAX_WORKERS = 2
MAX_WAITING = 60
TASK_SECONDS = 20.0
IDLE_SECONDS = 15.0
STOP_GRACE_SECONDS = 5.0
MAX_OUTCOME_BYTES = 200_000_000
# Workers inherit only variables with these prefixes, so a decoder bug cannot leak secrets.
ENVIRONMENT_PREFIXES = ("PATH", "LANG", "LC_", "LD_", "PYTHON")

log = logs.get(__name__)
_outcomes: msgspec.msgpack.Decoder[Outcome] = msgspec.msgpack.Decoder(Outcome)


class ImageWorker:
    """A handle to one image worker process and its stdin and stdout pipes."""

    def __init__(self, process: asyncio.subprocess.Process) -> None:
        self._process = process
        self._inbound = cast("asyncio.StreamWriter", process.stdin)
        self._outbound = cast("asyncio.StreamReader", process.stdout)
        self.idle_timer: asyncio.TimerHandle | None = None

    @classmethod
    async def start(cls) -> "ImageWorker":
        """Start a worker process."""
        process = await asyncio.create_subprocess_exec(
            sys.executable,
            "-m",
            "services.media.gateways.image_worker",
            stdin=asyncio.subprocess.PIPE,
            stdout=asyncio.subprocess.PIPE,
            env={
                key: value
                for key, value in os.environ.items()
                if key.startswith(ENVIRONMENT_PREFIXES)
            },
        )
        return cls(process)

    @property
    def pid(self) -> int:
        """The worker's process ID."""
        return self._process.pid

    @property
    def alive(self) -> bool:
        """Whether the worker process is still running."""
        return self._process.returncode is None

    async def run(self, task: Task) -> Outcome:
        """Send a task to the worker and return its outcome.

        Raises:
            OSError, EOFError: the worker crashed or sent an oversized response.
        """
        body = msgspec.msgpack.encode(task)
        self._inbound.write(len(body).to_bytes(LENGTH_BYTES, "big"))
        self._inbound.write(body)
        await self._inbound.drain()
        length = int.from_bytes(await self._outbound.readexactly(LENGTH_BYTES), "big")
        if length > MAX_OUTCOME_BYTES:
            raise EOFError(f"worker response too large: {length} bytes")
        return _outcomes.decode(await self._outbound.readexactly(length))

    async def stop(self, *, kill: bool) -> None:
        """Stop the worker process, allowing a grace period unless `kill` is set."""
        self._inbound.close()
        try:
            async with asyncio.timeout(0 if kill else STOP_GRACE_SECONDS):
                await self._process.wait()
        except TimeoutError:
            if self._process.returncode is None:
                self._process.kill()
            await self._process.wait()


class ImageWorkerPool:
    """Sanitizes and resizes images in worker processes.

    Args:
        max_workers: maximum number of concurrent workers.
        task_seconds: task timeout, after which the worker is killed.
        idle_seconds: idle time after which a worker is stopped to free its memory.
    """

    def __init__(
        self,
        *,
        max_workers: int = MAX_WORKERS,
        task_seconds: float = TASK_SECONDS,
        idle_seconds: float = IDLE_SECONDS,
    ) -> None:
        self._slots = asyncio.Semaphore(max_workers)
        # Resizes queue on a second semaphore so that uploads go first. A delayed resize can fall
        # back to the original picture, but an upload has no fallback.
        self._resizes = asyncio.Semaphore(max_workers)
        self._task_seconds = task_seconds
        self._idle_seconds = idle_seconds
        self._free: list[ImageWorker] = []
        self._stop_tasks: set[asyncio.Task[None]] = set()
        self._waiting = 0

    async def sanitize(self, content: BinaryIO) -> EncodedImage:
        """Re-encode an upload without its metadata.

        Raises:
            InvalidError: the file is not an acceptable image.
            UnavailableError: the queue is full.
            DecodingAbortedError: the worker timed out or crashed.
        """

        async def read() -> Task:
            return SanitizeTask(content.read())

        outcome = await self._submit(read, nullcontext())
        if not isinstance(outcome, Encoded):
            raise InvalidError("file: cannot be stored", field="file")
        return EncodedImage(outcome.content, outcome.media_type)

    async def resize(
        self, read: Callable[[], Awaitable[bytes]], width: int, encoding: ImageEncoding
    ) -> EncodedImage | None:
        """Resize an image, or return ``None`` if it is animated. Errors are as in `sanitize`."""

        async def task() -> Task:
            return ResizeTask(await read(), width, encoding)

        outcome = await self._submit(task, self._resizes)
        return (
            EncodedImage(outcome.content, outcome.media_type)
            if isinstance(outcome, Encoded)
            else None
        )

    async def _submit(
        self, read: Callable[[], Awaitable[Task]], admission: AbstractAsyncContextManager[None]
    ) -> Encoded | Animated:
        """Wait for a free worker, then load the task's image and run the task."""
        if self._waiting >= MAX_WAITING:
            raise UnavailableError("too many pictures are being processed")
        self._waiting += 1
        try:
            async with admission, self._slots:
                outcome = await self._run(await read())
        finally:
            self._waiting -= 1
        if isinstance(outcome, Rejected):
            raise InvalidError(outcome.reason, field="file")
        return outcome

    async def _run(self, task: Task) -> Outcome:
        worker = await self._acquire_worker()
        try:
            async with asyncio.timeout(self._task_seconds):
                outcome = await worker.run(task)
        except (TimeoutError, OSError, EOFError, msgspec.DecodeError) as error:
            self._stop(worker, kill=True)
            log.warning("image processing aborted", task=type(task).__name__, error=repr(error))
            raise DecodingAbortedError("the picture could not be read in time") from error
        except BaseException:
            self._stop(worker, kill=True)
            raise
        worker.idle_timer = asyncio.get_running_loop().call_later(
            self._idle_seconds, self._stop_idle, worker
        )
        self._free.append(worker)
        return outcome

    async def _acquire_worker(self) -> ImageWorker:
        while self._free:
            worker = self._free.pop()
            if worker.idle_timer is not None:
                worker.idle_timer.cancel()
            if worker.alive:
                return worker
        return await ImageWorker.start()

    def _stop_idle(self, worker: ImageWorker) -> None:
        if worker in self._free:
            self._free.remove(worker)
            self._stop(worker, kill=False)

    def _stop(self, worker: ImageWorker, *, kill: bool) -> None:
        stop_task = asyncio.create_task(worker.stop(kill=kill))
        self._stop_tasks.add(stop_task)
        stop_task.add_done_callback(self._stop_tasks.discard)

    async def close(self) -> None:
        """Stop the idle workers and wait for them to exit."""
        for worker in [*self._free]:
            self._stop_idle(worker)
        await asyncio.gather(*self._stop_tasks, return_exceptions=True)
