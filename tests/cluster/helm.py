"""Helpers that render the Helm chart and search the rendered objects."""

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

ROOT = Path(__file__).parents[2]
CHART = ROOT / "charts/eventonight"
OPERATOR_CHART = ROOT / "charts/eventonight-operator"
NAMESPACE = "eventonight"
KUBERNETES = "1.34.0"
PROFILES = ("default", "dev", "ha", "standin")

Object = dict[str, Any]


def options(profile: str) -> list[str]:
    """Return the Helm options for a values profile. ``standin`` is layered on ``dev``."""
    files: dict[str, list[str]] = {
        "default": [],
        "dev": ["dev"],
        "ha": ["ha"],
        "standin": ["dev", "standin"],
    }
    args = [arg for name in files[profile] for arg in ("-f", f"{CHART}/values-{name}.yaml")]
    if profile == "ha":
        args += [
            "--set",
            "production.allow={simulatedPayments,mailCatcher,plainHTTP,noBackup,noMonitoring}",
        ]
    return args


def helm(*args: str, seconds: float = 60) -> subprocess.CompletedProcess[str]:
    """Run Helm."""
    return subprocess.run(
        ["helm", *args], capture_output=True, text=True, timeout=seconds, check=False
    )


def text(profile: str = "default", /, **values: Any) -> str:
    """Return the rendered YAML. Keyword names are value paths with ``__`` in place of dots."""
    result = run_template(profile, **values)
    assert result.returncode == 0, result.stderr
    return result.stdout


def run_template(profile: str = "default", /, **values: Any) -> subprocess.CompletedProcess[str]:
    """Run ``helm template`` and return the result without checking the exit code."""
    sets = [
        arg
        for path, value in values.items()
        for arg in ("--set-json", f"{path.replace('__', '.')}={json.dumps(value)}")
    ]
    args = ["template", "etn", str(CHART), "-n", NAMESPACE, "--kube-version", KUBERNETES]
    return helm(*args, *options(profile), *sets)


def render(profile: str = "default", /, **values: Any) -> list[Object]:
    """Return the rendered objects."""
    # The pure Python loader takes longer than Helm does.
    manifests = yaml.load_all(text(profile, **values), yaml.CSafeLoader)
    return [manifest for manifest in manifests if manifest]


def render_chart(chart: Path, *args: str) -> list[Object]:
    """Return the rendered objects of any chart directory or package."""
    result = helm(
        "template", "etn", str(chart), "-n", NAMESPACE, "--kube-version", KUBERNETES, *args
    )
    assert result.returncode == 0, result.stderr
    return [manifest for manifest in yaml.load_all(result.stdout, yaml.CSafeLoader) if manifest]


def secrets_command(objects: list[Object]) -> list[str]:
    """Return the command line of the Job that creates the Secrets."""
    (pod,) = (pod for name, pod in pods(objects) if name.startswith("create-secrets-"))
    (container,) = containers(pod)
    return [*container["command"], *container["args"]]


def find_all(objects: list[Object], kind: str, name: str | None = None) -> list[Object]:
    """Return the objects of a kind, optionally filtered by name."""
    return [
        manifest
        for manifest in objects
        if manifest["kind"] == kind and name in {None, manifest["metadata"]["name"]}
    ]


def get(objects: list[Object], kind: str, name: str) -> Object:
    """Return the object of a kind and name."""
    (match,) = find_all(objects, kind, name)
    return match


def pods(objects: list[Object]) -> Iterator[tuple[str, Object]]:
    """Yield the name and pod template of each Deployment, StatefulSet and Job."""
    for manifest in objects:
        template = manifest.get("spec", {}).get("template")
        if manifest["kind"] in {"Deployment", "StatefulSet", "Job"} and template:
            yield manifest["metadata"]["name"], template


def containers(pod: Object) -> list[Object]:
    """Return a pod's containers, including init containers."""
    all_containers: list[Object] = [
        *pod["spec"].get("initContainers", []),
        *pod["spec"]["containers"],
    ]
    return all_containers
