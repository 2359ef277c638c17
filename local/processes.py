"""A part's process with all that it started: their memory, and their end."""

import contextlib
import os
import signal
import time
from pathlib import Path

GRACE_SECONDS = 10.0
POLL_SECONDS = 0.1


def tree(pid: int) -> list[int]:
    """Return a process and its descendants, none where it is gone."""
    try:
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    except OSError:
        return []
    return [pid, *(one for child in children for one in tree(int(child)))]


def memory(pid: int) -> int:
    """Return the resident bytes of a process and its descendants."""
    pages = 0
    for one in tree(pid):
        with contextlib.suppress(OSError, IndexError):
            pages += int(Path(f"/proc/{one}/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE")


def end(pid: int) -> None:
    """Send a process SIGTERM; if it is still there after ten seconds, kill it and its descendants.

    PostgreSQL's have groups of their own, so the supervisor would leave them behind.
    """
    deadline = time.monotonic() + GRACE_SECONDS
    send(pid, signal.SIGTERM)
    while tree(pid) and time.monotonic() < deadline:
        time.sleep(POLL_SECONDS)
    for one in tree(pid):
        send(one, signal.SIGKILL)


def send(pid: int, number: signal.Signals) -> None:
    """Send a process a signal, unless it is gone."""
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)
