"""Collects the fault tests' measurements for the summary at the end of the run."""

import statistics
from collections import defaultdict

_measured: defaultdict[str, list[float]] = defaultdict(list)
_notes: list[str] = []


def measure(label: str, seconds: float) -> None:
    """Record a duration under a label."""
    _measured[label].append(seconds)


def note(text: str) -> None:
    """Add a line of free text to the summary."""
    _notes.append(text)


def lines() -> list[str]:
    """Return the count, minimum, median and maximum of each measurement, then the notes."""
    rows = []
    for label, values in sorted(_measured.items()):
        minimum = min(values)
        median = statistics.median(values)
        maximum = max(values)
        spread = f"min {minimum:6.2f} s  median {median:6.2f} s  max {maximum:6.2f} s"
        rows.append(f"{label:<58} n={len(values):<3} {spread}")
    return [*rows, *_notes]
