"""A pytest plugin that assigns each test to one suite, seeds all randomness and forbids skips.

Make targets select tests by these markers only (see CONTRIBUTING.md and ADR 51).
"""

import functools
import os
import subprocess
from collections.abc import Generator, Iterable
from pathlib import Path
from typing import TypeVar

import pytest

Report = TypeVar("Report", pytest.TestReport, pytest.CollectReport)

ROOT = Path(__file__).parents[1]
# In the order in which they run, so that no server is started before it is needed.
SUITES = {
    "unit": "needs no server",
    "service": "needs mongod, or services running in the test process",
    "broker": "needs RabbitMQ",
    "journey": "follows a user through the full stack",
    "system": "needs Keycloak, the full stack, or servers of its own",
    "hostile": "attacks the full stack",
    "faults": "kills, freezes or fills components under load",
    "charts": "needs helm and kubeconform",
    "apiserver": "needs a Kubernetes API server (KUBEBUILDER_ASSETS)",
    "e2e": "needs a cluster that runs the product",
}
# For tests without a suite marker. The first fixture that the test uses decides.
SUITE_BY_FIXTURE = {
    "cluster": "e2e",
    "product": "system",
    "with_realm": "system",
    "sharded": "system",
    "vhost": "broker",
    "servers": "service",
}
# Tests that use one of these fixtures get the marker `in_process`.
IN_PROCESS_FIXTURES = {"backend", "events_api"}
# Tests with one of these markers never get the marker `extended`.
ALWAYS_RUN = {"unit", "journey", "smoke"}


@functools.cache
def seed() -> int:
    """Return TEST_SEED, or else a number derived from the commit (0 outside a Git checkout)."""
    if override := os.environ.get("TEST_SEED"):
        if not override.isdecimal():
            raise pytest.UsageError(f"TEST_SEED: expected a non-negative integer, got {override!r}")
        return int(override)
    if not (ROOT / ".git").exists():
        return 0
    commit = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=ROOT, text=True, timeout=30)
    return int(commit[:7], 16)


@functools.cache
def extended_paths() -> frozenset[Path]:
    """Return the files and folders that `extended.txt` lists.

    Raises:
        pytest.UsageError: one of them does not exist.
    """
    lines = (ROOT / "tests/extended.txt").read_text().splitlines()
    paths = frozenset(ROOT / "tests" / line for line in lines if line and not line.startswith("#"))
    if missing := sorted(str(path) for path in paths if not path.exists()):
        raise pytest.UsageError(f"tests/extended.txt: expected existing paths, got {missing}")
    return paths


def is_extended(path: Path, markers: Iterable[str]) -> bool:
    """Return whether `make test` and CI leave out a test with this file and these markers."""
    is_listed = bool(extended_paths() & {path, *path.parents})
    return is_listed and ALWAYS_RUN.isdisjoint(markers)


def suite_of(item: pytest.Function) -> str:
    """Return the suite that a test's marker names, or else the one that its fixtures imply.

    Raises:
        pytest.UsageError: the test is marked with more than one suite.
    """
    marked = {marker.name for marker in item.iter_markers() if marker.name in SUITES}
    if len(marked) > 1:
        raise pytest.UsageError(f"{item.nodeid}: expected one suite marker, got {sorted(marked)}")
    implied = (suite for name, suite in SUITE_BY_FIXTURE.items() if name in item.fixturenames)
    return marked.pop() if marked else next(implied, "unit")


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    for name, description in SUITES.items():
        config.addinivalue_line("markers", f"{name}: {description}")
    config.addinivalue_line("markers", "in_process: runs services in the test process")
    config.addinivalue_line("markers", "extended: listed in extended.txt; short=1 leaves it out")
    config.option.randomly_seed = seed()
    config.option.hypothesis_seed = str(seed())


@pytest.hookimpl(tryfirst=True)
def pytest_itemcollected(item: pytest.Function) -> None:
    item.add_marker(suite_of(item))
    if IN_PROCESS_FIXTURES.intersection(item.fixturenames):
        item.add_marker("in_process")
    if is_extended(item.path, (marker.name for marker in item.iter_markers())):
        item.add_marker("extended")


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: list[pytest.Function]) -> None:
    """Sort by suite. The sort is stable, so the order within a suite stays random.

    In-process services keep running once started, and share metrics and patched classes with the
    tests. Their tests therefore come after the other service and broker tests.
    """

    def position(item: pytest.Function) -> tuple[int, bool]:
        if item.get_closest_marker("in_process"):
            return list(SUITES).index("broker"), True
        return list(SUITES).index(suite_of(item)), False

    items.sort(key=position)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    return _fail_if_skipped((yield))


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    return _fail_if_skipped((yield))


def _fail_if_skipped(report: Report) -> Report:
    if report.skipped:
        report.outcome = "failed"
        report.longrepr = f"Tests must not skip. Deselect by marker instead. {report.longrepr}"
        # pytest does not count a failure that carries this attribute.
        vars(report).pop("wasxfail", None)
    return report


def pytest_keyboard_interrupt(excinfo: pytest.ExceptionInfo[BaseException]) -> None:
    """Fail a run that `pytest.exit(returncode=0)` stops before all tests have run."""
    if isinstance(excinfo.value, pytest.exit.Exception) and excinfo.value.returncode == 0:
        raise pytest.UsageError("pytest.exit must not end a run with exit code 0")


def pytest_report_header() -> str:
    return f"seed: TEST_SEED={seed()} repeats this test order and these generated inputs"
