"""The download cache, which is outside the checkout so that all clones share it."""

import fcntl
import os
import subprocess
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path

DOWNLOAD_SECONDS = 900

Report = Callable[[str], None]


class FetchError(Exception):
    """A program could not be installed."""


def cache() -> Path:
    """Return the download cache directory.

    Under root it is in /var/cache, because PostgreSQL runs as a user without access to root's home.
    """
    if os.geteuid() == 0:
        return Path("/var/cache/eventonight")
    base = os.environ.get("XDG_CACHE_HOME") or str(Path.home() / ".cache")
    return Path(base) / "eventonight"


@contextmanager
def cache_lock(report: Report, name: str = "lock") -> Iterator[None]:
    """Create and lock the download cache. The kernel releases the lock if the process is killed."""
    cache().mkdir(parents=True, exist_ok=True)
    with (cache() / name).open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            report("waiting for another command to finish downloading")
            fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def run(
    command: Sequence[str],
    variables: Mapping[str, str] | None = None,
    seconds: int = DOWNLOAD_SECONDS,
) -> str:
    """Run a command with additional environment variables and return its output.

    Raises:
        FetchError: The command could not be started, failed or timed out.
    """
    try:
        result = subprocess.run(
            command,
            env={**os.environ, **(variables or {})},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=seconds,
            check=False,
        )
    except OSError as error:
        raise FetchError(f"{command[0]} could not be started: {error.strerror}") from error
    except subprocess.TimeoutExpired as error:
        raise FetchError(f"{' '.join(command)} took more than {seconds} s") from error
    if result.returncode != 0:
        last = "\n".join((result.stdout + result.stderr).strip().splitlines()[-5:])
        raise FetchError(f"{' '.join(command)} failed:\n{last}")
    return result.stdout
