"""Checks of lock files, timeouts and documentation links that no linter covers."""

import ast
import re
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
PACKAGES = ("services", "local", "operator/eventonight_operator", "benchmarks")


def tracked(*patterns: str) -> list[Path]:
    words = ["git", "ls-files", "--cached", "--others", "--exclude-standard", "--", *patterns]
    done = subprocess.run(words, cwd=ROOT, check=True, capture_output=True, text=True)
    return [ROOT / line for line in done.stdout.splitlines() if (ROOT / line).exists()]


def sources() -> list[Path]:
    return tracked(*(f"{package}/*.py" for package in PACKAGES))


def test_the_operator_folder_is_no_package() -> None:
    assert not (ROOT / "operator/__init__.py").exists()


@pytest.mark.parametrize(
    "name", ["requirements/runtime.lock", "requirements/dev.lock", "requirements/build.lock"]
)
def test_a_lock_is_exact_hashed_and_names_no_host(name: str) -> None:
    text = (ROOT / name).read_text()
    assert "://" not in text
    entries = re.split(r"\n(?=\S)", text.strip())
    assert entries
    for entry in entries:
        assert re.match(r"[A-Za-z0-9._\[\],-]+==", entry), entry
        assert "--hash=sha256:" in entry, entry


def test_both_locks_agree() -> None:
    def pins(name: str) -> dict[str, str]:
        found = re.findall(
            r"(?m)^([A-Za-z0-9._-]+)(?:\[.*\])?==([^ ;\\]+)", (ROOT / name).read_text()
        )
        return dict(found)

    product = pins("requirements/runtime.lock")
    dev = pins("requirements/dev.lock")
    assert {name: dev.get(name) for name in product} == product


def test_outside_calls_are_not_made_without_a_timeout() -> None:
    """httpx has a default one; `subprocess.run` and `urllib` have none."""
    waiting = {"subprocess.run", "urllib.request.urlopen"}
    without = [
        f"{path.relative_to(ROOT)}:{node.lineno}"
        for path in sources()
        for node in ast.walk(ast.parse(path.read_text()))
        if isinstance(node, ast.Call)
        and ast.unparse(node.func) in waiting
        and "timeout" not in {keyword.arg for keyword in node.keywords}
    ]
    assert without == []


def test_links_in_documents_point_to_existing_files() -> None:
    for path in tracked("*.md"):
        for link in re.findall(r"\]\(([^)#:]+)(?:#[^)]*)?\)", path.read_text()):
            assert (path.parent / link).exists(), f"{path.relative_to(ROOT)}: {link}"


def test_files_named_in_documents_exist() -> None:
    every = [f"/{path.relative_to(ROOT)}" for path in tracked("*")]
    for path in tracked("*.md"):
        named = re.findall(r"`(\w[\w./-]*\.(?:py|ts|vue|typ|yaml|md|sh))`", path.read_text())
        lost = [name for name in named if not any(one.endswith(f"/{name}") for one in every)]
        assert path.name == "CHANGELOG.md" or lost == [], path.relative_to(ROOT)


def test_the_web_apps_lock_names_no_address() -> None:
    """`make lock` leaves out what npm adds about the packages' authors."""
    assert "://" not in (ROOT / "web/package-lock.json").read_text()
