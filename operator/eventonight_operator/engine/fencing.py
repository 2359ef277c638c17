"""Every write outside passes here: counted, fenced off when another replica may lead."""

from collections.abc import Callable

from eventonight_operator.engine import metrics


class LeadershipLostError(Exception):
    """Another replica may lead by now, so nothing is written any more."""


class WriteFence:
    """Lets writes through, one by one."""

    def __init__(self) -> None:
        self._fence: Callable[[], None] = _open

    def set_fence(self, fence: Callable[[], None]) -> None:
        """Ask this before every write from now on; it raises to refuse."""
        self._fence = fence

    def check(self, system: str) -> None:
        """Let one write through, or raise what the fence raises."""
        self._fence()
        metrics.WRITES.labels(system).inc()


def _open() -> None:
    return


FENCE = WriteFence()
