"""The checks of scripts/release, on a small Git repository. e2e/release publishes real releases."""

import runpy
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).parents[2]
SCRIPT = ROOT / "scripts/release"
TOPOLOGY = "charts/eventonight/files/product.yaml"
OPERATOR_CHART = "charts/eventonight-operator/Chart.yaml"
VERSIONED_FILES = {
    "pyproject.toml": '[project]\nversion = "1.0.0"\n',
    "CHANGELOG.md": "# Changelog\n## 1.0.0 - 2027-01-02\n",
    "charts/eventonight/Chart.yaml": "version: 1.0.0\nappVersion: 1.0.0\n",
    OPERATOR_CHART: "version: 1.0.0\nappVersion: 1.0.0\n",
}
OTHER_FILES = {
    "releases.toml": 'upgrades_from = "1.0.0"\nminimum_chart_version = "1.0.0"\n[commits]\n',
    TOPOLOGY: "queues: []\n",
}


def git(repository: Path, *args: str) -> None:
    options = ["-c", "user.name=Ada", "-c", "user.email=ada@example.com", "-c", "commit.gpgSign=no"]
    subprocess.run(["git", *options, *args], cwd=repository, check=True, timeout=30)


def commit_change(repository: Path, old: str, new: str, *names: str) -> None:
    for name in names:
        path = repository / name
        path.write_text(path.read_text().replace(old, new))
    git(repository, "commit", "--all", "--message=change")


def release_error(repository: Path, *args: str) -> str:
    """Run the script and return its error message, which is empty on success."""
    result = subprocess.run(
        [sys.executable, SCRIPT, *args],
        cwd=repository,
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    return result.stderr if result.returncode else ""


@pytest.fixture
def repository(tmp_path: Path) -> Path:
    """A repository that has released 1.0.0 and is ready to release 1.0.1."""
    for name, text in (VERSIONED_FILES | OTHER_FILES).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    git(tmp_path, "init")
    git(tmp_path, "add", ".")
    git(tmp_path, "commit", "--message=first")
    assert release_error(tmp_path, "record", "HEAD") == ""
    commit_change(tmp_path, "1.0.0", "1.0.1", *VERSIONED_FILES)
    return tmp_path


def test_publish_with_untracked_file_is_rejected(repository: Path) -> None:
    (repository / "extra.py").touch()
    command = ("publish", "--registry=registry.example/eventonight", "--key=cosign.key")
    assert "uncommitted changes" in release_error(repository, *command)
    assert "snapshot: allowed only" in release_error(repository, *command, "--snapshot")


@pytest.mark.parametrize(
    ("names", "old", "new", "message"),
    [
        ([OPERATOR_CHART], "appVersion: 1.0.1", "appVersion: 1.0.0", "appVersion: expected 1.0.1"),
        (["CHANGELOG.md"], "1.0.1", "Unreleased", "CHANGELOG.md: expected a section"),
        (["pyproject.toml"], "1.0.1", "1.0.1rc1", "expected MAJOR.MINOR.PATCH"),
        (["releases.toml"], 'from = "1.0.0"', 'from = "0.9.0"', "upgrades_from: expected"),
        (list(VERSIONED_FILES), "1.0.1", "0.9.0", "upgrades_from: expected"),
        (list(VERSIONED_FILES), "1.0.1", "1.0.0", "1.0.0 was released from"),
    ],
)
def test_check_with_inconsistent_version_names_the_cause(
    repository: Path, names: list[str], old: str, new: str, message: str
) -> None:
    commit_change(repository, old, new, *names)
    assert message in release_error(repository, "check")


def test_check_after_topology_change_requires_newer_charts(repository: Path) -> None:
    assert release_error(repository, "check") == ""
    commit_change(repository, "[]", "[orders]", TOPOLOGY)
    assert "minimum_chart_version: raise it to 1.0.1" in release_error(repository, "check")
    commit_change(repository, 'version = "1.0.0"', 'version = "1.0.1"', "releases.toml")
    assert release_error(repository, "check") == ""


def test_record_of_recorded_version_is_rejected(repository: Path) -> None:
    assert "already recorded" in release_error(repository, "record", "HEAD~")


@pytest.mark.parametrize("name", ["charts/eventonight/values.yaml", "manifests/ha.yaml"])
def test_default_image_has_the_project_version(name: str) -> None:
    version = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["version"]
    assert f"eventonight:{version}" in (ROOT / name).read_text().split()


def test_chart_interface_names_existing_files() -> None:
    names = runpy.run_path(str(SCRIPT))["CHART_INTERFACE"]
    assert [name for name in names if not (ROOT / name).exists()] == []


@pytest.mark.parametrize(
    ("chart", "section", "key"),
    [
        ("eventonight", "images", "product"),
        ("eventonight-operator", "image", "repository"),
        ("eventonight-operator", "image", "tag"),
    ],
)
def test_pinning_the_image_changes_only_that_value(
    tmp_path: Path, chart: str, section: str, key: str
) -> None:
    path = tmp_path / "values.yaml"
    path.write_text((ROOT / "charts" / chart / "values.yaml").read_text())
    expected = yaml.safe_load(path.read_text())
    expected[section][key] = "pinned"
    runpy.run_path(str(SCRIPT))["set_value"](path, section, key, "pinned")
    assert yaml.safe_load(path.read_text()) == expected
