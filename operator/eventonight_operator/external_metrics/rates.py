"""Computes per-second rates from successive counter samples."""

from collections import deque
from typing import NamedTuple

# A rate over a shorter window would be too noisy.
MIN_SECONDS = 5.0
# Autoscalers poll every 15 s, but each poll may reach a different operator replica.
MAX_SECONDS = 60.0


class Rate(NamedTuple):
    """A counter's increase per second and the length of the measurement window."""

    per_second: float
    seconds: float


class Rates:
    """Stores one minute of counter samples to compute rates."""

    def __init__(self) -> None:
        self._seen: dict[str, deque[tuple[float, float]]] = {}

    def add_sample(self, name: str, total: float, *, now: float, age: float) -> Rate | None:
        """Add a counter sample and return the recent rate, or ``None`` without enough history.

        Args:
            name: Identifies the counter, such as a pod name.
            total: Current value of the counter.
            now: Monotonic time in seconds.
            age: Process uptime in seconds. The counter was zero when the process started.
        """
        self._drop_old_samples(now)
        samples = self._seen.setdefault(name, deque())
        if samples and samples[-1][1] > total:  # The counter was reset by a process restart.
            samples.clear()
        if not samples and age <= MAX_SECONDS:
            samples.append((now - age, 0.0))
        first = samples[0] if samples else (now, total)
        samples.append((now, total))
        seconds = now - first[0]
        return Rate((total - first[1]) / seconds, seconds) if seconds >= MIN_SECONDS else None

    def _drop_old_samples(self, now: float) -> None:
        for name, samples in list(self._seen.items()):
            while samples and now - samples[0][0] > MAX_SECONDS:
                samples.popleft()
            if not samples:
                del self._seen[name]
