"""The definition of a supervised process."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from local.components.probes import Probe

LOOPBACK = "127.0.0.1"


@dataclass(frozen=True, kw_only=True)
class ManagedProcess:
    """How to start a component of the stack and check its readiness.

    Args:
        name: Unique name within the stack.
        command: Program and arguments.
        ready: Readiness probe, which raises while the component is unhealthy.
        environment: Variables added to a minimal base environment.
        prepare: Creates directories and configuration files before each start.
        after: Components that must be healthy first.
        user: Account to run as, for programs that cannot run as root.
        start_timeout: Seconds allowed to become healthy.
        stop_timeout: Seconds between SIGTERM and SIGKILL.
        port: Port shown by `make status`.
        cwd: Working directory.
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
    cwd: Path | None = None


def to_arguments(options: Mapping[str, str]) -> tuple[str, ...]:
    """Flatten a mapping of options and values into command-line arguments."""
    return tuple(argument for pair in options.items() for argument in pair)
