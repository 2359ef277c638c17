"""What runs here: read from what was started, whatever the shell that asks has in its environment.

The supervisor holds a lock on its file of process id and ports for as long as it lives, so that no
process that happens to get the same id is ever taken for it.
"""

import contextlib
import fcntl
import json
import os
import signal
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from local import configuration, processes
from local import ports as port_table
from local.configuration import STATE, StackConfig
from local.parts.atomic_write import write_atomically
from local.parts.stack_paths import StackPaths
from local.ports import Ports
from local.supervisor import orphans

POLL_SECONDS = 0.2
DOWN_SECONDS = 90.0
CLEAR_SECONDS = 30.0


class NothingRunsError(Exception):
    """There is nothing that the command could look at."""


def _file(state: Path) -> Path:
    return state / "supervisor.json"


def _kept_ports(state: Path) -> Path:
    return state / "ports.json"


@contextlib.contextmanager
def announced(setup: StackConfig) -> Iterator[None]:
    """Tell others, for the length of a block, that this process supervises the stack, and where.

    Raises:
        ValueError: another one does.
    """
    path = _file(setup.site.folder())
    with path.open("a+") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError as error:
            raise ValueError("the stack is supervised already") from error
        file.truncate(0)
        file.write(json.dumps({"pid": os.getpid(), "ports": dict(setup.site.ports)}))
        file.flush()
        write_atomically(_kept_ports(setup.site.state), json.dumps(dict(setup.site.ports)))
        yield
        file.truncate(0)


def _supervisor(state: Path) -> dict[str, Any]:
    """Return what the living supervisor told, nothing where there is none."""
    try:
        with _file(state).open() as file:
            try:
                fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except OSError:
                fields: dict[str, Any] = json.loads(file.read() or "{}")
                return fields
    except (OSError, ValueError):
        return {}
    return {}


def supervisor(state: Path = STATE) -> int:
    """Return the process id of the stack's supervisor, 0 where there is none."""
    return int(_supervisor(state).get("pid", 0))


def ports(state: Path = STATE) -> Ports | None:
    """Return the ports of the stack that runs, ``None`` where none does."""
    found: Ports | None = _supervisor(state).get("ports")
    return found and port_table.completed(found)


def setup() -> StackConfig:
    """Return the setup of the stack that runs, or ran last, else the one that would be started."""
    return configuration.load(ports=ports() or _last_ports(STATE))


def to_start() -> StackConfig:
    """Return the setup of the stack that runs, else the one to start.

    Its ports are those that the environment asks for, else those of the last time.

    Raises:
        ValueError: the stored data cannot be served on these.
    """
    return configuration.load(ports=ports() or port_table.load(kept=_last_ports(STATE)))


def has_run(state: Path) -> bool:
    """Tell whether a stack ran here before, so that there are data."""
    return _kept_ports(state).exists()


def _last_ports(state: Path) -> Ports | None:
    try:
        return port_table.completed(json.loads(_kept_ports(state).read_text()))
    except (OSError, ValueError):
        return None


def needed() -> StackConfig:
    """Return the setup of the stack that runs.

    Raises:
        NothingRunsError: none does.
    """
    if not supervisor():
        raise NothingRunsError("Nothing runs. Start it with: make up")
    return setup()


@contextlib.contextmanager
def alone(
    state: Path,
    *,
    seconds: float,
    say: Callable[[str], object],
    meanwhile: Callable[[], None] = lambda: None,
) -> Iterator[None]:
    """Have no other `up` bring the stack up for the length of a block: wait for it first.

    Args:
        state: the stack's folder.
        seconds: to wait at most.
        say: told once if there is somebody to wait for.
        meanwhile: called again and again while it waits.

    Raises:
        ValueError: the other one does not come to an end.
    """
    state.mkdir(parents=True, exist_ok=True)
    with (state / "up.lock").open("w") as file:
        deadline = time.monotonic() + seconds
        waits = False
        while not _locked(file.fileno()):
            if not waits:
                say("It is starting already, by another `make up`; waiting for that one.")
            waits = True
            if time.monotonic() > deadline:
                raise ValueError("another `make up` does not come to an end")
            meanwhile()
            time.sleep(POLL_SECONDS)
        yield


@contextlib.contextmanager
def stopped(state: Path, *, seconds: float, say: Callable[[str], object]) -> Iterator[StackPaths]:
    """Stop the stack, also one that an `up` is about to start, and be `alone` with its folders.

    The resource is not read: a mistake in it must not keep anything running.
    """
    site = StackPaths(state=state, ports={}, host="")
    stop(site)
    with alone(state, seconds=seconds, say=say, meanwhile=lambda: stop(site)):
        stop(site)
        yield site


def stop(site: StackPaths) -> None:
    """End the supervisor, by force if it hangs, and what it leaves; raises as `end_orphans`."""
    for number, seconds in ((signal.SIGTERM, DOWN_SECONDS), (signal.SIGKILL, CLEAR_SECONDS)):
        if pid := supervisor(site.state):
            processes.send(pid, number)
            deadline = time.monotonic() + seconds
            while supervisor(site.state) == pid and time.monotonic() < deadline:
                time.sleep(POLL_SECONDS)
    end_orphans(site)


def end_orphans(site: StackPaths) -> None:
    """End what an earlier stack here left behind, however that one ended, and wait until it has.

    Raises:
        ValueError: a process does not end, so its port stays taken.
    """
    deadline = time.monotonic() + CLEAR_SECONDS
    while left := orphans(str(site.state)):
        if time.monotonic() > deadline:
            raise ValueError(f"processes of an earlier start do not end: {left}")
        for pid in left:
            processes.send(pid, signal.SIGKILL)
        time.sleep(POLL_SECONDS)
    (site.postgres_folder / "postmaster.pid").unlink(missing_ok=True)


def _locked(file: int) -> bool:
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError:
        return False
    return True
