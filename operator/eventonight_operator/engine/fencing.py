"""Write fencing: counts external writes and blocks them once leadership is lost."""

from collections.abc import Callable

from eventonight_operator.engine import metrics


class LeadershipLostError(Exception):
    """This operator replica no longer holds the leader Lease and must not write."""


class WriteFence:
    """Guard that is checked before every write to Kubernetes or an external system."""

    def __init__(self) -> None:
        self._fence: Callable[[], None] = _allow_all

    def set_fence(self, fence: Callable[[], None]) -> None:
        """Set the callback that runs before every write and raises an exception to block it."""
        self._fence = fence

    def check(self, system: str) -> None:
        """Check that a write is allowed, and count it in the metrics of the target system.

        The callback passed to `set_fence` raises to block the write, for example after this
        operator pod has lost leadership.
        """
        self._fence()
        metrics.WRITES.labels(system).inc()


def _allow_all() -> None:
    return


FENCE = WriteFence()
