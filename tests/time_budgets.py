"""Time budgets: no context takes more than its share of a half of `make test`.

They are shares, as seconds differ by three times between machines (ADR 39). Starting servers does
not count: whichever test comes first does that for all.
"""

from collections import Counter

import pytest

from services import catalogue

# The dearest takes 0.07.
MAX_SHARE = 0.2


class TimeBudgets:
    """A plugin for a whole half; it fails the run, and names who took too long."""

    def __init__(self) -> None:
        self._milliseconds = Counter[str]()
        self._is_whole = True

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._is_whole &= not report.failed and "time is over" not in report.longreprtext
        if report.when == "call":
            self._milliseconds[report.nodeid.split("/")[1]] += round(report.duration * 1_000)

    def exceeded(self) -> list[str]:
        most = MAX_SHARE * self._milliseconds.total()
        return [
            one for one in catalogue.CONTEXTS if self._is_whole and self._milliseconds[one] > most
        ]

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if self.exceeded():
            session.exitstatus = pytest.ExitCode.TESTS_FAILED

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        for name in self.exceeded():
            words = f"tests/{name} took over {MAX_SHARE:.0%} of the time: try more of it on fakes"
            terminalreporter.write_line(words, red=True)
