"""Measures the machine's speed, so that test timeouts are extended on a slow machine."""

import time
from pathlib import Path

LOOPS = 4_000_000
# The CPU time that `LOOPS` empty iterations take on an unloaded machine.
BASELINE_SECONDS = 0.2
MAX_FACTOR = 5.0
STATISTICS = Path("/proc/stat")


class Slowness:
    """Measures how much slower the CPU is than that of an unloaded machine.

    CPU steal time counts, but local load does not. A performance regression in the product
    therefore does not extend the timeouts.
    """

    def __init__(self) -> None:
        self._before = _jiffies()

    def factor(self) -> float:
        """Run a short busy loop, and return the slowdown factor, from 1 to 5."""
        used, stolen = (now - old for now, old in zip(_jiffies(), self._before, strict=True))
        began = time.process_time()
        for _ in range(LOOPS):
            pass
        pace = max((time.process_time() - began) / BASELINE_SECONDS, 1.0)
        return min(pace * (1 + stolen / max(used, 1)), MAX_FACTOR)


class Deadline:
    """A timeout that is extended in proportion to the machine's slowdown."""

    def __init__(self, seconds: float) -> None:
        self._started = time.monotonic()
        self._seconds = seconds
        self._allowed = seconds
        self._slowness = Slowness()

    def is_over(self) -> bool:
        """Return whether the deadline has passed."""
        elapsed = time.monotonic() - self._started
        if elapsed > self._allowed:
            self._allowed = self._seconds * self._slowness.factor()
        return elapsed > self._allowed


def _jiffies() -> tuple[int, int]:
    """Return the used and stolen CPU time since boot, in jiffies."""
    if not STATISTICS.exists():
        return 0, 0
    numbers = STATISTICS.read_text(encoding="ascii").partition("\n")[0].split()[1:]
    user, nice, system, _idle, _wait, interrupts, soft_interrupts, stolen, *_ = map(int, numbers)
    return user + nice + system + interrupts + soft_interrupts, stolen
