"""Measurements that are printed at the end of a test run.

They depend on the machine, so a missed target does not fail a test. Only timeouts do.
"""


class Measurements:
    """Collects one line per figure."""

    def __init__(self) -> None:
        self.lines: list[str] = []

    def record(self, name: str, value: float, target: float, unit: str = "s") -> None:
        missed = ", MISSED" if value > target else ""
        self.lines.append(f"{name}: {value:.1f} {unit} (target {target:g}{missed})")
