"""Long tests take turns by date, so that each run is short and each test runs every few days."""

import os
import time
from datetime import UTC, datetime

import pytest


def turn(place: int, of: int) -> pytest.MarkDecorator:
    """Leave a test out but for every so many days; ``TURNS=all`` leaves none out."""
    today = datetime.now(UTC).toordinal() % of
    waits = os.environ.get("TURNS") != "all" and today != place
    return pytest.mark.skipif(waits, reason="has its turn another day, or with TURNS=all")


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Begin no test after ``TESTS_BEGIN_UNTIL``, in seconds since 1970: other parts need the time.

    The order is random, so another day it is others that are left out. A test marked
    with its ``minutes`` has to end by then.
    """
    until = os.environ.get("TESTS_BEGIN_UNTIL")
    seconds = sum(mark.args[0] * 60 for mark in item.iter_markers("minutes"))
    if until and time.time() + seconds > int(until):
        pytest.skip(f"has its turn another day, as time is over: {item.nodeid}")
