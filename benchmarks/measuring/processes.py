"""Process helpers for benchmarks: CPU time, CPU pinning and baseline subprocesses."""

import asyncio
import os
import signal
import sys
from collections.abc import AsyncIterator, Iterator, Mapping
from contextlib import asynccontextmanager, contextmanager, suppress
from pathlib import Path

from benchmarks import ROOT

TICKS = os.sysconf("SC_CLK_TCK")
SERVER_CORE = 0
STOP_SECONDS = 10
RESPONSE_TIMEOUT_SECONDS = 120


def load_core() -> int:
    """Return the CPU core for the load generator, MongoDB and RabbitMQ: the last available one."""
    return max(os.sched_getaffinity(0) | {SERVER_CORE})


def tree(root: int) -> list[int]:
    """Return the IDs of a process and all its descendants."""
    return _tree(root, _children_by_parent())


def _children_by_parent() -> dict[int, list[int]]:
    parents: dict[int, list[int]] = {}
    for entry in Path("/proc").iterdir():
        with suppress(OSError, ValueError):
            parents.setdefault(int(_stat(int(entry.name))[1]), []).append(int(entry.name))
    return parents


def _tree(root: int, parents: Mapping[int, list[int]]) -> list[int]:
    pids = [root]
    for pid in pids:
        pids += parents.get(pid, [])
    return pids


def cpu_seconds(root: int) -> float:
    """Return the CPU seconds used by a process tree, including children that have exited."""
    return _cpu_seconds(tree(root))


def cpu_seconds_by_name(roots: Mapping[str, int]) -> dict[str, float]:
    """Return the CPU seconds of several process trees, with a single scan of /proc."""
    parents = _children_by_parent()
    return {name: _cpu_seconds(_tree(root, parents)) for name, root in roots.items()}


def _cpu_seconds(pids: list[int]) -> float:
    total = 0
    for pid in pids:
        with suppress(OSError):
            total += sum(int(ticks) for ticks in _stat(pid)[11:15])
    return total / TICKS


def exists(pid: int) -> bool:
    """Return whether a process with this ID exists."""
    return Path(f"/proc/{pid}").exists()


def pin(root: int, *cores: int) -> None:
    """Pin every thread of a process tree to the given CPU cores."""
    for pid in tree(root):
        with suppress(OSError):
            for thread in Path(f"/proc/{pid}/task").iterdir():
                os.sched_setaffinity(int(thread.name), cores)


@contextmanager
def suspended(*roots: int) -> Iterator[None]:
    """Suspend processes with SIGSTOP and resume them when the context exits."""
    for root in roots:
        os.kill(root, signal.SIGSTOP)
    try:
        yield
    finally:
        for root in roots:
            os.kill(root, signal.SIGCONT)


class Program:
    """A baseline subprocess that is controlled through its standard input and output."""

    def __init__(self, process: asyncio.subprocess.Process) -> None:
        self._process = process
        self.pid = process.pid

    async def send(self, line: str) -> str:
        """Send a command line to the subprocess and return its response line.

        Raises:
            EOFError: The subprocess has exited.
            TimeoutError: The subprocess did not respond in time.
        """
        stdin = self._process.stdin
        stdout = self._process.stdout
        if stdin is None or stdout is None:
            raise EOFError("the subprocess has no stdin or stdout pipe")
        stdin.write(line.encode() + b"\n")
        async with asyncio.timeout(RESPONSE_TIMEOUT_SECONDS):
            response = await stdout.readline()
        if not response:
            raise EOFError("the subprocess exited without a response")
        return response.decode().strip()


@asynccontextmanager
async def program(module: str, settings: Mapping[str, str]) -> AsyncIterator[Program]:
    """Run a Python module on the server CPU core, with ``settings`` as environment variables."""
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-m",
        module,
        cwd=ROOT,
        env={**os.environ, **settings},
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        preexec_fn=lambda: os.sched_setaffinity(0, {SERVER_CORE}),
    )
    try:
        yield Program(process)
    finally:
        await terminate(process)


async def terminate(process: asyncio.subprocess.Process) -> None:
    """Send SIGTERM to a process and wait for it to exit."""
    with suppress(ProcessLookupError):
        process.terminate()
    async with asyncio.timeout(STOP_SECONDS):
        await process.wait()


def _stat(pid: int) -> list[str]:
    """Return the fields of ``/proc/PID/stat`` that follow the command name."""
    return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
