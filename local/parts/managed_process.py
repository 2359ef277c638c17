"""One supervised process as a value: how it is started, and when it counts as healthy."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from local.parts.probes import Probe

LOOPBACK = "127.0.0.1"


@dataclass(frozen=True, kw_only=True)
class ManagedProcess:
    """One supervised process.

    Args:
        name: unique in the stack.
        command: program and arguments.
        ready: raises until the part is healthy.
        environment: added to a minimal one.
        prepare: makes folders and files before each start.
        after: parts that must be healthy first.
        user: run as, when we are root; for programs that refuse to be root.
        start_timeout: seconds from start to healthy before the start counts as failed.
        stop_timeout: seconds from SIGTERM to SIGKILL.
        port: what `status` shows.
        home: working directory.
    """

    name: str
    command: tuple[str, ...]
    ready: Probe
    environment: Mapping[str, str] = field(default_factory=dict)
    prepare: Callable[[], None] = lambda: None
    after: tuple[str, ...] = ()
    user: str | None = None
    start_timeout: float = 60.0
    stop_timeout: float = 15.0
    port: int = 0
    home: Path | None = None


def words(options: Mapping[str, str]) -> tuple[str, ...]:
    """Return options and their values as arguments."""
    return tuple(word for pair in options.items() for word in pair)
