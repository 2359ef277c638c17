"""Figures that are printed at the end of a run.

They depend on the machine, so they fail no test. The timeouts of the waits do that.
"""


class Measurements:
    """Collects one line per figure."""

    def __init__(self) -> None:
        self.lines: list[str] = []

    def record(self, name: str, value: float, target: float, unit: str = "s") -> None:
        missed = ", MISSED" if value > target else ""
        self.lines.append(f"{name}: {value:.1f} {unit} (target {target:g}{missed})")
