"""A pool of processes that decode pictures: few at once, each ended when it is idle."""

import asyncio
import os
import sys
from collections.abc import Awaitable, Callable
from contextlib import AbstractAsyncContextManager, nullcontext
from typing import BinaryIO, cast

import msgspec

from services.contracts.errors import InvalidError, UnavailableError
from services.kit.runtime import logs
from services.media.application.ports import DecodingAbortedError, EncodedImage
from services.media.domain import ImageEncoding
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
LEAVE_SECONDS = 5.0
MAX_OUTCOME_BYTES = 200_000_000
# A worker has only these variables, so no secret is in the memory that a decoder may leak.
ENVIRONMENT = ("PATH", "LANG", "LC_", "LD_", "PYTHON")

log = logs.get(__name__)
_outcomes: msgspec.msgpack.Decoder[Outcome] = msgspec.msgpack.Decoder(Outcome)


class ImageWorker:
    """One process and the pipes to it."""

    def __init__(self, process: asyncio.subprocess.Process) -> None:
        self._process = process
        self._inbound = cast("asyncio.StreamWriter", process.stdin)
        self._outbound = cast("asyncio.StreamReader", process.stdout)
        self.idle_timer: asyncio.TimerHandle | None = None

    @classmethod
    async def start(cls) -> "ImageWorker":
        """Start a process."""
        process = await asyncio.create_subprocess_exec(
            sys.executable,
            "-m",
            "services.media.gateways.image_worker",
            stdin=asyncio.subprocess.PIPE,
            stdout=asyncio.subprocess.PIPE,
            env={key: value for key, value in os.environ.items() if key.startswith(ENVIRONMENT)},
        )
        return cls(process)

    @property
    def pid(self) -> int:
        """The process's id."""
        return self._process.pid

    @property
    def alive(self) -> bool:
        """Tell whether the process still runs."""
        return self._process.returncode is None

    async def do(self, task: Task) -> Outcome:
        """Return what comes of a task.

        Raises:
            OSError, EOFError: the process died of it.
        """
        body = msgspec.msgpack.encode(task)
        self._inbound.write(len(body).to_bytes(LENGTH_BYTES, "big"))
        self._inbound.write(body)
        await self._inbound.drain()
        length = int.from_bytes(await self._outbound.readexactly(LENGTH_BYTES), "big")
        if length > MAX_OUTCOME_BYTES:
            raise EOFError(f"an answer of {length} bytes")
        return _outcomes.decode(await self._outbound.readexactly(length))

    async def end(self, *, kill: bool) -> None:
        """End the process; it is given a moment unless it is to be killed."""
        self._inbound.close()
        try:
            async with asyncio.timeout(0 if kill else LEAVE_SECONDS):
                await self._process.wait()
        except TimeoutError:
            if self._process.returncode is None:
                self._process.kill()
            await self._process.wait()


class ImageWorkerPool:
    """Sanitizes and resizes pictures in processes of their own.

    Args:
        most: workers at once.
        seconds: what a task may take before its worker is killed.
        idle: seconds after which an unused worker is ended, and its memory with it.
    """

    def __init__(
        self, *, most: int = MAX_WORKERS, seconds: float = TASK_SECONDS, idle: float = IDLE_SECONDS
    ) -> None:
        self._slots = asyncio.Semaphore(most)
        # Further resizes wait here, where an upload overtakes them: it has no original to show.
        self._resizes = asyncio.Semaphore(most)
        self._seconds = seconds
        self._idle = idle
        self._free: list[ImageWorker] = []
        self._endings: set[asyncio.Task[None]] = set()
        self._waiting = 0

    async def sanitize(self, content: BinaryIO) -> EncodedImage:
        """Return an upload stripped of all but its pixels.

        Raises:
            InvalidError: not a picture that is taken.
            UnavailableError: too much at once; `DecodingAbortedError` where it took too long.
        """

        async def read() -> Task:
            return SanitizeTask(content.read())

        outcome = await self._do(read, nullcontext())
        if not isinstance(outcome, Encoded):
            raise InvalidError("file: cannot be stored", field="file")
        return EncodedImage(outcome.content, outcome.media_type)

    async def resize(
        self, read: Callable[[], Awaitable[bytes]], width: int, form: ImageEncoding
    ) -> EncodedImage | None:
        """Return a sized form of a picture, ``None`` if it moves; raises as `sanitize` does."""

        async def task() -> Task:
            return ResizeTask(await read(), width, form)

        outcome = await self._do(task, self._resizes)
        return (
            EncodedImage(outcome.content, outcome.media_type)
            if isinstance(outcome, Encoded)
            else None
        )

    async def _do(
        self, read: Callable[[], Awaitable[Task]], admission: AbstractAsyncContextManager[None]
    ) -> Encoded | Animated:
        """Do a task when its turn comes; its bytes are read no earlier."""
        if self._waiting >= MAX_WAITING:
            raise UnavailableError("too many pictures at once")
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
        worker = await self._taken()
        try:
            async with asyncio.timeout(self._seconds):
                outcome = await worker.do(task)
        except (TimeoutError, OSError, EOFError, msgspec.DecodeError) as error:
            self._end(worker, kill=True)
            log.warning("image processing aborted", task=type(task).__name__, error=repr(error))
            raise DecodingAbortedError("the picture could not be read in time") from error
        except BaseException:
            self._end(worker, kill=True)
            raise
        worker.idle_timer = asyncio.get_running_loop().call_later(self._idle, self._dismiss, worker)
        self._free.append(worker)
        return outcome

    async def _taken(self) -> ImageWorker:
        while self._free:
            worker = self._free.pop()
            if worker.idle_timer is not None:
                worker.idle_timer.cancel()
            if worker.alive:
                return worker
        return await ImageWorker.start()

    def _dismiss(self, worker: ImageWorker) -> None:
        if worker in self._free:
            self._free.remove(worker)
            self._end(worker, kill=False)

    def _end(self, worker: ImageWorker, *, kill: bool) -> None:
        ending = asyncio.create_task(worker.end(kill=kill))
        self._endings.add(ending)
        ending.add_done_callback(self._endings.discard)

    async def close(self) -> None:
        """End every worker."""
        for worker in [*self._free]:
            self._dismiss(worker)
        await asyncio.gather(*self._endings, return_exceptions=True)
