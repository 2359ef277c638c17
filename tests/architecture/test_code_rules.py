"""Rules of the house that no tool of its own watches over."""

import ast
import re
import statistics
import subprocess
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
PACKAGES = ("services", "local", "operator/eventonight_operator", "benchmarks")
MAX_FUNCTION_LINES = 40
MAX_MODULE_LINES = 500
MAX_WIRING_LINES = 65
MAX_FOLDER_FILES = 15
MAX_KIT_MODULES = 12
MAX_COMPONENT_LINES, MAX_MEDIAN_COMPONENT_LINES = 250, 60


def tracked(*patterns: str) -> list[Path]:
    words = ["git", "ls-files", "--cached", "--others", "--exclude-standard", "--", *patterns]
    done = subprocess.run(words, cwd=ROOT, check=True, capture_output=True, text=True)
    return [ROOT / line for line in done.stdout.splitlines() if (ROOT / line).exists()]


def sources() -> list[Path]:
    return tracked(*(f"{package}/*.py" for package in PACKAGES))


def functions(path: Path) -> Iterator[ast.FunctionDef | ast.AsyncFunctionDef]:
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            yield node


def longer_than(lines: int, paths: list[Path]) -> list[str]:
    return [
        str(path.relative_to(ROOT)) for path in paths if len(path.read_text().splitlines()) > lines
    ]


def test_web_components_are_short() -> None:
    components = tracked("web/src/*.vue")
    assert longer_than(MAX_COMPONENT_LINES, components) == []
    lengths = [len(path.read_text().splitlines()) for path in components]
    assert statistics.median(lengths) <= MAX_MEDIAN_COMPONENT_LINES


def test_the_operator_folder_is_no_package() -> None:
    assert not (ROOT / "operator/__init__.py").exists()


@pytest.mark.parametrize(
    "name", ["requirements.lock", "requirements-dev.lock", "requirements-build.lock"]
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

    product, dev = pins("requirements.lock"), pins("requirements-dev.lock")
    assert {name: dev.get(name) for name in product} == product


def test_functions_stay_small() -> None:
    long = [
        f"{path.relative_to(ROOT)}:{node.lineno} {node.name}"
        for path in sources()
        for node in functions(path)
        if (node.end_lineno or 0) - node.lineno >= MAX_FUNCTION_LINES
    ]
    assert long == []


def test_modules_stay_small() -> None:
    assert longer_than(MAX_MODULE_LINES, sources()) == []


def test_the_wiring_of_a_context_is_seen_at_one_look() -> None:
    wirings = tracked("services/*/app.py")
    assert len(wirings) >= 3
    assert longer_than(MAX_WIRING_LINES, wirings) == []


def test_folders_are_seen_at_one_look() -> None:
    paths = [*sources(), *tracked("web/*.ts", "web/*.vue", "tests/*.py", "e2e/*.py")]
    folders = Counter(str(path.parent.relative_to(ROOT)) for path in paths)
    assert {folder for folder, count in folders.items() if count > MAX_FOLDER_FILES} == set()


def test_groups_of_the_kit_stay_small() -> None:
    groups = Counter(one.parent for one in tracked("services/kit/*.py") if one.stem != "__init__")
    assert max(groups.values()) <= MAX_KIT_MODULES, groups


def test_limits_are_called_max_and_min() -> None:
    other = re.compile(r"(?m)^(?:MOST|LEAST|LONGEST|SHORTEST)\w*(?:: Final)? = \d")
    assert [path for path in sources() if other.search(path.read_text())] == []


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


def test_every_make_target_tells_what_it_is_for() -> None:
    text = (ROOT / "Makefile").read_text()
    targets = set(re.findall(r"(?m)^([a-z][a-z-]*):", text))
    told = set(re.findall(r"(?m)^([a-z][a-z-]*):.*## .+", text))
    assert targets == told


def test_decisions_are_short_and_documents_name_files_that_exist() -> None:
    for path in tracked("docs/adr/0*.md"):
        assert len(path.read_text().splitlines()) <= 50, path
    for path in tracked("*.md"):
        for link in re.findall(r"\]\(([^)#:]+)(?:#[^)]*)?\)", path.read_text()):
            assert (path.parent / link).exists(), f"{path.relative_to(ROOT)}: {link}"


def test_files_named_in_documents_exist() -> None:
    every = [f"/{path.relative_to(ROOT)}" for path in tracked("*")]
    for path in tracked("*.md"):
        named = re.findall(r"`(\w[\w./-]*\.(?:py|ts|vue|typ|yaml|md|sh))`", path.read_text())
        lost = [name for name in named if not any(one.endswith(f"/{name}") for one in every)]
        assert path.name == "CHANGELOG.md" or lost == [], path.relative_to(ROOT)


def test_private_parts_of_libraries_are_those_of_the_versions_in_use() -> None:
    text = (ROOT / "CONTRIBUTING.md").read_text().partition("### Private parts")[2]
    told = re.findall(r"(?m)^\| ([a-z-]+) (\d[\d.]+) \|", text)
    lock = (ROOT / "requirements.lock").read_text()
    assert len(told) >= 5
    assert [one for one in told if f"{one[0]}=={one[1]} " not in lock] == []


def test_the_web_apps_lock_names_no_address() -> None:
    """`make lock` leaves out what npm adds about the packages' authors."""
    assert "://" not in (ROOT / "web/package-lock.json").read_text()
