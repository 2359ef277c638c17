"""Exponential backoff with jitter, from 2 seconds up to one minute."""

import random
from collections.abc import Callable

FIRST_SECONDS = 2.0
MAX_SECONDS = 60.0
MIN_SHARE = 0.85


def delay_after(failures: int, rng: Callable[[], float] = random.random) -> float:
    """Return the backoff in seconds after a number of consecutive failures (0 for none).

    Jitter shortens the delay by up to 15%. No delay exceeds a minute, and an unavailable system is
    tried at most 12 times in 5 minutes.
    """
    if failures <= 0:
        return 0.0
    delay = min(MAX_SECONDS, FIRST_SECONDS * 2.0 ** min(failures - 1, 10))
    return delay * (MIN_SHARE + (1 - MIN_SHARE) * rng())
