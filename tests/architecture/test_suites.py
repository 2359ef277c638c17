"""A test run is green only if every selected test ran and passed."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

import suites

ROOT = Path(__file__).parents[2]


@pytest.mark.parametrize(
    ("source", "passes"),
    [
        ("def test_other(): pass", True),
        ("def test_other(): pytest.skip('no tool')", False),
        ("@pytest.mark.xfail\ndef test_other(): assert False", False),
        ("pytest.importorskip('no_such_module')", False),
    ],
    ids=["pass", "skip", "xfail", "skipped module"],
)
def test_run_passes_only_without_skips(tmp_path: Path, source: str, *, passes: bool) -> None:
    result = run_pytest(tmp_path, source)
    assert (result.returncode == 0) is passes, result.stdout
    assert ("Tests must not skip" in result.stdout) is not passes


def test_run_that_exits_early_with_code_zero_fails(tmp_path: Path) -> None:
    result = run_pytest(tmp_path, "def test_other(): pytest.exit('done', returncode=0)")
    assert result.returncode != 0


@pytest.mark.parametrize(
    ("file", "markers", "is_left_out"),
    [
        ("hostile/test_bodies.py", {"hostile"}, True),
        ("seed/test_sales.py", {"service"}, True),
        ("seed/test_sales.py", {"service", "smoke"}, False),
        ("seed/test_sales.py", {"unit"}, False),
        ("privacy/test_deletion.py", {"journey"}, False),
        ("seeds/test_new.py", {"service"}, False),
    ],
    ids=["listed file", "listed folder", "smoke", "unit", "journey", "not listed"],
)
def test_only_listed_tests_are_extended(file: str, markers: set[str], *, is_left_out: bool) -> None:
    assert suites.is_extended(ROOT / "tests" / file, markers) is is_left_out


def run_pytest(tmp_path: Path, source: str) -> subprocess.CompletedProcess[str]:
    (tmp_path / "test_first.py").write_text("def test_first(): pass")
    (tmp_path / "test_other.py").write_text(f"import pytest\n{source}")
    return subprocess.run(
        [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "-p", "suites"],
        cwd=tmp_path,
        env={"PATH": os.environ["PATH"], "PYTHONPATH": str(ROOT / "tests")},
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )


@pytest.mark.parametrize(
    ("cases", "line", "status"),
    [
        ("<testcase/>", "1 passed, 0 failed, 0 skipped", 0),
        ("<testcase/><testcase><skipped/></testcase>", "1 passed, 0 failed, 1 skipped", 1),
        ("<testcase><error/></testcase>", "0 passed, 1 failed, 0 skipped", 1),
        ("", "no tests ran", 1),
        (None, "no tests ran", 1),
    ],
    ids=["pass", "skip", "error", "empty report", "no report"],
)
def test_summary_succeeds_only_if_all_tests_passed(
    tmp_path: Path, cases: str | None, line: str, status: int
) -> None:
    if cases is not None:
        (tmp_path / "unit.xml").write_text(f"<testsuite>{cases}</testsuite>")
    result = subprocess.run(
        [sys.executable, ROOT / "scripts/test-summary", tmp_path, "unit"],
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    assert (result.stdout, result.returncode) == (f"unit: {line}\n", status)


@pytest.mark.parametrize("folder", ["missing", "."], ids=["missing", "empty"])
def test_compare_generated_without_files_fails(tmp_path: Path, folder: str) -> None:
    command = [ROOT / "scripts/compare-generated", tmp_path / folder]
    assert subprocess.call(command, timeout=60) == 1
