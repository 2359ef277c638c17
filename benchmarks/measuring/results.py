"""The figures that benchmarks return, and how they are evaluated and printed."""

import math
import statistics
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

# A ratio fails when it is worse than its recorded median by more than this factor.
REGRESSION_FACTOR = 1.3


class Verdict(NamedTuple):
    """Whether a figure passed, and the limit that was applied (empty if there is none)."""

    passed: bool
    limit: str


@dataclass(frozen=True)
class Figure:
    """A measurement with one value per round. It is printed as information and never fails."""

    label: str
    values: Sequence[float]
    unit: str = ""

    @property
    def median(self) -> float:
        """The median of all rounds."""
        return statistics.median(self.values)


@dataclass(frozen=True, kw_only=True)
class Ratio(Figure):
    """A ratio against a reference measured in the same run. It fails on a regression.

    Args:
        key: the stable name of the ratio in its benchmark's section of ``medians.json``.
        higher_is_better: True for throughput, False for time and memory.
    """

    key: str
    higher_is_better: bool = False


@dataclass(frozen=True, kw_only=True)
class Check(Figure):
    """A correctness check. Its fixed limit must not depend on the speed of the machine."""

    at_least: float = -math.inf
    at_most: float = math.inf


@dataclass(frozen=True, kw_only=True)
class Comparison(Figure):
    """A figure with the values that another commit had in the same rounds. It never fails."""

    other: Sequence[float]


def ratios(numerators: Sequence[float], denominators: Sequence[float]) -> list[float]:
    """Return the ratio of each round."""
    return [value / reference for value, reference in zip(numerators, denominators, strict=True)]


def quantile(values: Sequence[float], share: float) -> float:
    """Return the value that a share (0 to 1) of the values does not exceed."""
    ordered = sorted(values)
    return ordered[min(int(len(ordered) * share), len(ordered) - 1)]


def evaluate(figure: Figure, recorded: Mapping[str, float]) -> Verdict:
    """Compare the median of a figure with its limit, given the benchmark's recorded medians."""
    if isinstance(figure, Ratio):
        return _evaluate_ratio(figure, recorded.get(figure.key))
    if isinstance(figure, Check):
        bounds = {">=": figure.at_least, "<=": figure.at_most}
        limits = [f"{sign} {bound:g}" for sign, bound in bounds.items() if math.isfinite(bound)]
        passed = figure.at_least <= figure.median <= figure.at_most
        return Verdict(passed, f"required {' and '.join(limits)}")
    return Verdict(passed=True, limit="")


def _evaluate_ratio(ratio: Ratio, recorded: float | None) -> Verdict:
    if recorded is None:
        return Verdict(passed=False, limit=f"{ratio.key}: no recorded median")
    source = f"{ratio.key}: recorded {recorded:g}"
    if ratio.higher_is_better:
        guard = recorded / REGRESSION_FACTOR
        return Verdict(ratio.median >= guard, f"{source}, guard >= {rounded(guard):g}")
    guard = recorded * REGRESSION_FACTOR
    return Verdict(ratio.median <= guard, f"{source}, guard <= {rounded(guard):g}")


def describe(figure: Figure, verdict: Verdict) -> str:
    """Format a figure as one line: status, label, median, spread and limit."""
    text = f"{figure.label}: {_median_and_spread(figure.values, figure.unit)}"
    if isinstance(figure, Comparison):
        text += f" | against {_median_and_spread(figure.other, figure.unit)}"
        if all(figure.other):
            text += f" | ratio {_median_and_spread(ratios(figure.values, figure.other))}"
    if not verdict.limit:
        return f"       {text}"
    status = "ok" if verdict.passed else "FAIL"
    return f"  {status:4} {text} [{verdict.limit}]"


def _median_and_spread(values: Sequence[float], unit: str = "") -> str:
    text = f"{rounded(statistics.median(values)):g} {unit}".rstrip()
    if len(values) > 1:
        text += f" ({rounded(min(values)):g} to {rounded(max(values)):g})"
    return text


def rounded(value: float) -> float:
    """Round to three significant digits."""
    return float(f"{value:.3g}")
