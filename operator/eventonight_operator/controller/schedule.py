"""Schedules the reconciliation of each system: periodically, on demand, and with backoff."""

import math
from collections.abc import Callable, Iterable

import msgspec

from eventonight_operator.reconcile import Outcome
from eventonight_operator.runtime import backoff

SOON_SECONDS = 3.0
# These health states usually clear within seconds, so they are rechecked early.
TRANSIENT_REASONS = frozenset({"ScalingInProgress", "NoPrimary", "MemberNotSynced"})


class NextRun(msgspec.Struct):
    """Scheduling state of one managed system, such as MongoDB or Keycloak.

    Args:
        due: Monotonic time of the next reconcile run, in seconds.
        failures: Number of consecutive failed runs, which determines the backoff.
        woken: Whether another run was requested since the last one started.
    """

    due: float = -math.inf
    failures: int = 0
    woken: bool = False


class Schedule:
    """Tracks when each system of a resource is due for reconciliation, on a monotonic clock."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._next_runs: dict[str, NextRun] = {}

    def due(self, name: str) -> bool:
        """Return whether a system is due for reconciliation."""
        return self._clock() >= self._next_run(name).due

    def begin(self, name: str) -> None:
        """Record that a system's reconcile run has started, so a later wake-up triggers another."""
        self._next_run(name).woken = False

    def wake(self, names: Iterable[str]) -> None:
        """Make the given systems due immediately, except those in failure backoff."""
        for name in names:
            next_run = self._next_run(name)
            next_run.woken = True
            if not next_run.failures:
                next_run.due = -math.inf

    def reset(self) -> None:
        """Make all systems due immediately and clear their failure backoff."""
        for next_run in self._next_runs.values():
            next_run.due = -math.inf
            next_run.failures = 0
            next_run.woken = True

    def record(self, outcome: Outcome, interval: float) -> None:
        """Schedule a system's next reconcile run based on the outcome of the last one."""
        next_run = self._next_run(outcome.system)
        unfinished = any(action.is_executable for action in outcome.remaining)
        next_run.failures = next_run.failures + 1 if outcome.fault or unfinished else 0
        if next_run.woken and not next_run.failures:
            next_run.due = -math.inf
        else:
            next_run.due = self._clock() + (
                backoff.delay_after(next_run.failures) or _regular_delay(outcome, interval)
            )

    def _next_run(self, name: str) -> NextRun:
        return self._next_runs.setdefault(name, NextRun())

    def next_in(self, names: Iterable[str]) -> float:
        """Return the seconds until the first of these systems is due."""
        due_times = [self._next_run(name).due for name in names]
        return max(0.0, min(due_times, default=math.inf) - self._clock())


def _regular_delay(outcome: Outcome, interval: float) -> float:
    waiting = any(action.verb == "waiting" for action in outcome.remaining)
    health = outcome.health.reason if outcome.health else "AllReady"
    return min(SOON_SECONDS, interval) if waiting or health in TRANSIENT_REASONS else interval
