"""Measure and terminate a process together with its descendants."""

import contextlib
import os
import signal
import time
from pathlib import Path

GRACE_SECONDS = 10.0
POLL_SECONDS = 0.1


def tree(pid: int) -> list[int]:
    """Return the PIDs of a process and its descendants, or an empty list if it has exited."""
    try:
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    except OSError:
        return []
    return [pid, *(member for child in children for member in tree(int(child)))]


def memory(pid: int) -> int:
    """Return the resident bytes of a process and its descendants."""
    pages = 0
    for member in tree(pid):
        with contextlib.suppress(OSError, IndexError):
            pages += int(Path(f"/proc/{member}/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE")


def terminate(pid: int) -> None:
    """Send SIGTERM to a process. After ten seconds, kill it and its descendants.

    PostgreSQL's children have their own process groups, so killing the group would miss them.
    """
    deadline = time.monotonic() + GRACE_SECONDS
    send(pid, signal.SIGTERM)
    while tree(pid) and time.monotonic() < deadline:
        time.sleep(POLL_SECONDS)
    for member in tree(pid):
        send(member, signal.SIGKILL)


def send(pid: int, signal_number: signal.Signals) -> None:
    """Send a signal to a process, ignoring one that has already exited."""
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, signal_number)
