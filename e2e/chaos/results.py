"""Maintains the table of chaos test results in the documentation."""

from collections.abc import Sequence
from pathlib import Path

PAGE = Path(__file__).parents[2] / "docs/chaos-results.md"
COLUMNS = (
    "Scenario",
    "Result",
    "Sales",
    "Messages",
    "Failed requests",
    "Slow requests",
    "Write pause",
    "Sale pause",
    "Refresh pause",
    "Healed after",
    "Date",
)


def record(scenario: str, cells: dict[str, str], page: Path = PAGE) -> str:
    """Replace a scenario's row in the table at the end of the page, and return the new row."""
    introduction, _, table = page.read_text(encoding="utf-8").partition("| Scenario |")
    cells = {"Scenario": f"`{scenario}`", **cells}
    row = _row([cells.get(column, "") for column in COLUMNS])
    others = [line for line in table.splitlines()[2:] if not line.startswith(f"| `{scenario}` ")]
    lines = [_row(COLUMNS), _row(["---"] * len(COLUMNS)), *sorted([*others, row])]
    page.write_text(introduction + "\n".join(lines) + "\n", encoding="utf-8")
    return row


def _row(cells: Sequence[str]) -> str:
    return f"| {' | '.join(cells)} |"
