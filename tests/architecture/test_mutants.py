"""`make mutants` runs seldom: a new import in a domain module would break it unnoticed."""

import runpy
import subprocess
import sys
from pathlib import Path

import pytest


def test_the_mutated_modules_and_their_tests_import_only_what_is_copied(
    pytestconfig: pytest.Config, tmp_path: Path
) -> None:
    runpy.run_path(str(pytestconfig.rootpath / "scripts" / "mutants"))["lay_out"](tmp_path)
    collect = ["--collect-only", "--quiet", "--import-mode=importlib", "--disable-plugin-autoload"]
    command = [sys.executable, "-m", "pytest", *collect, "tests"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, timeout=120, check=False)
    assert done.returncode == 0, done.stdout.decode()
