"""Exports the services of another commit, so that a benchmark can run them."""

import shutil
import subprocess
from pathlib import Path

from benchmarks import ROOT

EXPORT = ROOT / ".cache" / "benchmarks" / "against"
FOLDERS = ("services", "manifests", "benchmarks")
TIMEOUT_SECONDS = 60


def export(commit: str) -> Path:
    """Export a commit together with the working tree's built files, and return the folder.

    Raises:
        subprocess.CalledProcessError: Git does not know the commit.
    """
    archive = _run("git", "archive", commit, *FOLDERS)
    shutil.rmtree(EXPORT, ignore_errors=True)
    for built in ROOT.glob("services/**/files"):
        shutil.copytree(built, EXPORT / built.relative_to(ROOT), dirs_exist_ok=True)
    _run("tar", "--extract", f"--directory={EXPORT}", stdin=archive)
    return EXPORT


def _run(*command: str, stdin: bytes = b"") -> bytes:
    return subprocess.check_output(command, cwd=ROOT, input=stdin, timeout=TIMEOUT_SECONDS)  # noqa: S603 - the developer's own input
