"""Tests for the single-file kubectl plugin, run without site-packages and with a fake kubectl."""

import json
import os
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import pytest

ROOT = Path(__file__).parents[3]
# The fake kubectl prints canned files. Like the real one, `exec` hangs if the pod is missing.
KUBECTL = """#!{python}
import pathlib, sys, time
args = [arg for arg in sys.argv[1:] if not arg.startswith("--context")]
here = pathlib.Path(__file__).parent
(here / "calls").open("a").write(" ".join(args) + "\\n")
if args[0] == "exec" and not (here / "exec").exists():
    time.sleep(100)
file = here / (args[1] if args[0] == "get" else args[0])
sys.stdout.write(file.read_text() if file.exists() else '{{"items": []}}')
"""
LONG = "Deployment.apps users is invalid: " + "spec.template.spec.containers[0].image: " * 6


def condition(kind: str, status: str, reason: str, message: str = "") -> dict[str, Any]:
    return {
        "type": kind,
        "status": status,
        "reason": reason,
        "message": message,
        "observedGeneration": 3,
        "lastTransitionTime": "2026-11-27T23:59:59Z",
    }


RESOURCE = {
    "metadata": {"name": "dev", "namespace": "night", "generation": 3},
    "spec": {"services": []},
    "status": {
        "summary": {"services": "2/3", "queues": "6/6", "realm": "eventonight", "mongo": "3/3"},
        "services": [
            {"name": "users", "ready": 0, "wanted": 0},
            {"name": "events", "ready": 2, "wanted": 2},
        ],
        "drift": {"corrections": 2, "lastCorrected": "2026-11-27T23:59:59Z", "objects": ["a/b"]},
        "conditions": [
            condition("Ready", "True", "AllReady"),
            condition("CredentialsSynced", "False", "KeycloakUnauthorized", LONG),
        ],
    },
}
DEPLOYMENT = {"metadata": {"name": "etn-operator"}, "spec": {"replicas": 0}, "status": {}}


@pytest.fixture(scope="module")
def file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    path = tmp_path_factory.mktemp("plugin") / "kubectl-etn"
    args = [sys.executable, "-S", "-I", str(ROOT / "scripts/plugin"), str(path)]
    subprocess.run(args, check=True, timeout=60, capture_output=True)
    assert os.access(path, os.X_OK)
    return path


def call(file: Path, tmp: Path, *args: str, **environment: str) -> subprocess.CompletedProcess[str]:
    kubectl = tmp / "kubectl"
    kubectl.write_text(KUBECTL.format(python=sys.executable))
    kubectl.chmod(0o755)
    (tmp / "eventonights.eventonight.io").write_text(json.dumps(RESOURCE))
    return subprocess.run(
        [sys.executable, "-S", "-I", file, *args],
        env={"PATH": str(tmp), "COLUMNS": "80", **environment},
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )


def test_plugin_file_is_self_contained_and_reproducible(file: Path, tmp_path: Path) -> None:
    result = call(file, tmp_path, "--help")
    assert result.returncode == 0, result.stderr
    assert "kubectl etn" in result.stdout
    again = file.with_name("again")
    subprocess.run([ROOT / "scripts/plugin", again], check=True, timeout=60, capture_output=True)
    assert again.read_bytes() == file.read_bytes()


@pytest.mark.parametrize("columns", [80, 60, 200])
def test_status_output_fits_terminal_width(file: Path, tmp_path: Path, columns: int) -> None:
    result = call(file, tmp_path, "status", "dev", COLUMNS=str(columns))
    lines = result.stdout.splitlines()
    assert max(map(len, lines)) <= columns
    assert "users 0/0, scaled to 0" in result.stdout
    row = "CredentialsSynced False KeycloakUnauthorized 2026-11-27T23:59:59Z"
    assert row in " ".join(result.stdout.split())
    if columns >= 80:
        assert row in [" ".join(line.split()) for line in lines]
    assert " ".join(result.stdout.split()).count("spec.template.spec.containers[0].image:") == 6
    assert "\x1b" not in result.stdout


@pytest.mark.parametrize("deployments", [[], [DEPLOYMENT]])
@pytest.mark.parametrize(
    "args",
    [("diff", "dev"), ("status", "dev"), ("dlq", "list", "--name", "dev"), ("pause", "dev")],
)
def test_commands_report_missing_operator_without_hanging(
    file: Path, tmp_path: Path, args: tuple[str, ...], deployments: list[Any]
) -> None:
    (tmp_path / "deployments").write_text(json.dumps({"items": deployments}))
    started = time.monotonic()
    result = call(file, tmp_path, *args)
    assert time.monotonic() - started < 15
    assert "the operator is not running" in result.stderr
    assert not any(
        line.startswith("exec") for line in (tmp_path / "calls").read_text().splitlines()
    )
    assert result.returncode == {"diff": 2, "dlq": 2, "status": 1, "pause": 0}[args[0]]


SALE = {
    "state": "red",
    "message": "Some or all buyers cannot buy tickets.",
    "graphs": {"sales": [None, 0, 7.0, 14], "door": [None] * 73},
    "alerts": [
        {
            "name": "EvenToNightSaleFailing",
            "summary": "people cannot buy tickets, or their payments are not being processed",
            "severity": "critical",
            "isFiring": True,
            "since": "2026-12-20T21:04:05.123456789Z",
            "page": "https://git.example/etn/docs/alerts/slo.md#eventonightsalefailing",
        }
    ],
    "consoles": {"Grafana": "https://grafana.example/"},
}


def test_status_tonight_prints_sale_state_graphs_and_alerts(file: Path, tmp_path: Path) -> None:
    (tmp_path / "exec").write_text(json.dumps(SALE))
    result = call(file, tmp_path, "status", "--tonight")
    assert result.returncode == 1, result.stderr
    lines = result.stdout.splitlines()
    assert max(map(len, lines)) <= 80
    assert lines[0] == "● red: Some or all buyers cannot buy tickets."
    assert "sales     ·▁▅█  now 14, max 14" in lines[1]
    assert "no data" in lines[2]
    assert "critical: people cannot buy tickets" in result.stdout
    assert "deployment/frontend -- python -m services tonight" in (tmp_path / "calls").read_text()
    (tmp_path / "exec").write_text(json.dumps(SALE | {"state": "green", "alerts": []}))
    assert call(file, tmp_path, "status", "--tonight").returncode == 0


@pytest.mark.parametrize(
    "args",
    [
        ("payouts", "list"),
        ("payouts", "retry", "e1"),
        ("payouts", "record", "e1", "--amount=64.50", "--reference=-March 'gala'"),
        ("refunds", "record", "order_1", "--amount=15", "--reference=SEPA 1"),
        ("reconciliation", "run"),
        ("reconciliation", "accept", "order:o1"),
    ],
)
def test_payouts_and_reconciliation_run_in_ticketing_pod(
    file: Path, tmp_path: Path, args: tuple[str, ...]
) -> None:
    (tmp_path / "exec").write_text('{"state": "due"}\n')
    result = call(file, tmp_path, *args, "--context", "test")
    assert (result.returncode, result.stdout) == (0, '{"state": "due"}\n'), result.stderr
    expected = f"deployment/ticketing -- python -m services {' '.join(args)}\n"
    assert (tmp_path / "calls").read_text().endswith(expected)


def test_payouts_record_without_reference_runs_nothing(file: Path, tmp_path: Path) -> None:
    result = call(file, tmp_path, "payouts", "record", "e1", "--amount", "64.50")
    assert result.returncode == 2
    assert "--reference" in result.stderr
    assert not (tmp_path / "calls").exists()


@pytest.mark.parametrize(
    ("status", "text", "code"),
    [("True", "are working", 0), ("False", "are failing", 1), ("Unknown", "are not verified", 1)],
)
def test_status_succeeds_only_if_journey_passes(
    file: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, status: str, text: str, code: int
) -> None:
    conditions = [condition("Ready", "True", "AllReady"), condition("Selling", status, "x")]
    monkeypatch.setitem(RESOURCE, "status", {"conditions": conditions})
    running = DEPLOYMENT | {"status": {"readyReplicas": 1}}
    (tmp_path / "deployments").write_text(json.dumps({"items": [running]}))
    (tmp_path / "exec").write_text("{}")
    result = call(file, tmp_path, "status", "dev")
    assert (result.returncode, f"sales {text}" in result.stdout) == (code, True), result.stderr
