"""Marks the code that runs for the synthetic journey (ADR 106). `kit/sandbox.py` sets the mark."""

from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True)
class Sandbox:
    """What replaces a service's objects in its HTTP application during one run of the journey.

    Args:
        app: The real service's Litestar application, which also serves the sandbox.
        has_indexes: Whether an earlier run in this process has created the indexes.
        dependencies: The objects that route handlers receive, by argument name.
        state: The replaced entries of ``app.state``.
    """

    app: Any
    has_indexes: bool = False
    dependencies: dict[str, object] = field(default_factory=dict)
    state: dict[str, object] = field(default_factory=dict)


current: ContextVar[Sandbox | None] = ContextVar("sandbox", default=None)


def is_active() -> bool:
    """Return whether the calling task works for a sandbox."""
    return current.get() is not None
