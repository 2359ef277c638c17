"""The recorded medians that guards are derived from, and the results of the latest run."""

import dataclasses
import json
import statistics
from collections.abc import Sequence
from pathlib import Path

from benchmarks import ROOT
from benchmarks.measuring.results import Figure, rounded

MEDIANS = ROOT / "benchmarks" / "medians.json"
RESULTS = ROOT / ".cache" / "benchmarks"


def load() -> dict[str, dict[str, float]]:
    """Return the recorded medians by benchmark name and ratio key."""
    recorded: dict[str, dict[str, float]] = json.loads(MEDIANS.read_text())
    return recorded


def results_path(name: str) -> Path:
    """Return the file that holds the figures of a benchmark's latest run."""
    return RESULTS / f"{name}.json"


def store_results(name: str, figures: Sequence[Figure]) -> None:
    """Store the figures of a run, including the value of every round."""
    RESULTS.mkdir(parents=True, exist_ok=True)
    rows = [dataclasses.asdict(figure) for figure in figures]
    results_path(name).write_text(json.dumps(rows, indent=2) + "\n")


def record(names: Sequence[str]) -> None:
    """Replace the recorded medians of these benchmarks with those of their latest runs."""
    recorded = load()
    for name in names:
        rows = json.loads(results_path(name).read_text())
        recorded[name] = {
            row["key"]: rounded(statistics.median(row["values"])) for row in rows if "key" in row
        }
    MEDIANS.write_text(json.dumps(recorded, indent=2, sort_keys=True) + "\n")
