"""How slow this machine is, so that tests wait longer on a slow one instead of failing."""

import time
from pathlib import Path

LOOPS = 4_000_000
# What they take a calm processor.
CALM_SECONDS = 0.2
MAX_FACTOR = 5.0
STATISTICS = Path("/proc/stat")


class Slowness:
    """Compares the processors with calm ones, from now on.

    What other machines of the same host take away counts, what runs here does not: a product that
    needs more than before is not excused.
    """

    def __init__(self) -> None:
        self._before = _jiffies()

    def factor(self) -> float:
        """Return how many times as long work takes as it should, from 1 to 5; takes a moment."""
        used, stolen = (now - old for now, old in zip(_jiffies(), self._before, strict=True))
        began = time.process_time()
        for _ in range(LOOPS):
            pass
        pace = max((time.process_time() - began) / CALM_SECONDS, 1.0)
        return min(pace * (1 + stolen / max(used, 1)), MAX_FACTOR)


class Deadline:
    """So many seconds from now, more of them if the machine turns out to be slow."""

    def __init__(self, seconds: float) -> None:
        self._started = time.monotonic()
        self._seconds = seconds
        self._allowed = seconds
        self._slowness = Slowness()

    def is_over(self) -> bool:
        """Tell whether it is too late."""
        passed = time.monotonic() - self._started
        if passed > self._allowed:
            self._allowed = self._seconds * self._slowness.factor()
        return passed > self._allowed


def _jiffies() -> tuple[int, int]:
    """Return what this machine used of its processors since it runs, and what others took."""
    if not STATISTICS.exists():
        return 0, 0
    numbers = STATISTICS.read_text(encoding="ascii").partition("\n")[0].split()[1:]
    user, nice, system, _idle, _wait, interrupts, soft_interrupts, stolen, *_ = map(int, numbers)
    return user + nice + system + interrupts + soft_interrupts, stolen
