"""The destructive end-to-end tests run only on an explicitly selected kubeconfig context."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from cluster.helm import ROOT

pytestmark = pytest.mark.charts

QUICK = ("-p", "no:schemathesis", "-p", "no:hypothesispytest", "-p", "no:faker")
E2E_TEST = "test_helm_upgrade_with_same_values_changes_nothing"


@pytest.fixture
def kubeconfig(tmp_path: Path) -> Path:
    """Write a kubeconfig whose current context is a production cluster."""
    path = tmp_path / "config"
    names = ("production", "kind-eventonight")
    document = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "production",
        "clusters": [{"name": n, "cluster": {"server": "https://127.0.0.1:1"}} for n in names],
        "contexts": [{"name": n, "context": {"cluster": n, "user": n}} for n in names],
        "users": [{"name": n, "user": {}} for n in names],
    }
    path.write_text(yaml.safe_dump(document))
    return path


def run(kubeconfig: Path, *arguments: str) -> tuple[int, str]:
    environment = {k: v for k, v in os.environ.items() if not k.startswith("E2E_")}
    result = subprocess.run(
        [sys.executable, "-m", "pytest", "e2e", "-k", E2E_TEST, *QUICK, *arguments],
        cwd=ROOT,
        env={**environment, "KUBECONFIG": str(kubeconfig)},
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    return result.returncode, result.stdout + result.stderr


def test_e2e_without_context_exits_with_usage_error(kubeconfig: Path) -> None:
    code, output = run(kubeconfig)
    assert code == 4
    assert "name the cluster to test on: --context or E2E_CONTEXT" in output


def test_e2e_with_unknown_context_lists_available_contexts(kubeconfig: Path) -> None:
    code, output = run(kubeconfig, "--context", "kind-eventonite")
    assert code == 4
    assert "there are: kind-eventonight, production" in output


def test_e2e_uses_selected_context_instead_of_current_one(kubeconfig: Path) -> None:
    """With a valid context the tests start, and fail only because the cluster is unreachable."""
    code, output = run(kubeconfig, "--context", "kind-eventonight")
    assert code == 1
    assert "--context kind-eventonight" in output
