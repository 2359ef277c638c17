"""Runs the commands of docs/backup.md against an S3 server and a payment simulator on kind."""

import contextlib
import functools
import json
import os
import re
import shutil
import subprocess
import sys
import textwrap
import time
from collections.abc import Mapping
from datetime import datetime
from pathlib import Path

import yaml

from e2e.cluster import Cluster, Object, wait_until
from e2e.installation import OPERATOR, Installation
from e2e.release.releases import all_pods, merge_values
from services.catalogue import SERVICES

ROOT = Path(__file__).parents[1]
CHART = ROOT / "charts/eventonight"
STATE = ROOT / ".cache/e2e-backup"
OUTSIDE = "eventonight-outside"
BUCKET = "night-backups"
PASSWORD = "backup-password-of-the-test"
S3_KEYS = {"accessKey": "backup-access-key", "secretKey": "backup-secret-key"}
PROVIDER_KEYS = {"secretKey": f"sk_test_{'a' * 32}", "webhookSecret": f"whsec_{'b' * 32}"}
REPOSITORY: Object = {"repository": {"s3": {"endpoint": f"http://s3.{OUTSIDE}:8333"}}}
TEST_VALUES: Object = {
    "payments": {"provider": "simulated", "url": f"http://payments.{OUTSIDE}:8090"},
    "secrets": {"payments": "stripe"},
    # A destroyed cluster runs no finalizer.
    "deletionPolicy": "Retain",
    "seed": {"enabled": False},
    "abuseProtection": {"requireVerifiedEmail": False, "requireSellerApproval": False},
    "prometheus": {"enabled": False},
    "alertmanager": {"mailTo": []},
}

# The guides assume a default context and namespace, and a registry with TLS.
WRAPPERS = """
kubectl() {
    local options=(--context "$HELM_KUBECONTEXT" --namespace "$NAMESPACE")
    if [[ $1 == etn ]]; then
        command kubectl etn "${options[@]}" "${@:2}"
    else
        command kubectl "${options[@]}" "$@"
    fi
}
helm() { command helm "$@" --plain-http; }
"""


def log(message: str) -> None:
    print(time.strftime("%T"), message, flush=True)  # noqa: T201


def code_blocks(heading: str, language: str, page: str = "backup.md") -> list[str]:
    """Return the code blocks between a heading of a page in docs/ and the next heading."""
    # A line with a single `#` is a comment in a block.
    section = (ROOT / "docs" / page).read_text().split(f"# {heading}\n")[1].split("\n##")[0]
    blocks = re.findall(rf"```{language}\n(.*?)```", section, re.DOTALL)
    assert blocks, f"docs/{page}: {heading} has no {language} block"
    return [textwrap.dedent(block) for block in blocks]


def code_block(heading: str, language: str, page: str = "backup.md") -> str:
    (block,) = code_blocks(heading, language, page)
    return block


def follow(
    heading: str,
    etn: Installation,
    target: str = "",
    *,
    page: str = "backup.md",
    charts: Mapping[str, str] | None = None,
) -> str:
    """Run a section's commands, and return their output. ``charts`` replaces the source charts."""
    log(f"docs/{page}: {heading}")
    commands = "\n".join(code_blocks(heading, "console", page))
    return run_commands(commands, etn, {"TARGET": target, **(charts or {})})


def run_commands(commands: str, etn: Installation, overrides: Mapping[str, str]) -> str:
    """Run a guide's commands with the test's variables, and return their output."""
    variables = {
        "NAMESPACE": etn.cluster.namespace,
        "NAME": etn.name,
        "SITE_CHART": str(CHART),
        "OPERATOR_CHART": str(STATE / "operator"),
        "BACKUP_PASSWORD": PASSWORD,
        "BACKUP_ACCESS_KEY": S3_KEYS["accessKey"],
        "BACKUP_SECRET_KEY": S3_KEYS["secretKey"],
        "HELM_KUBECONTEXT": etn.cluster.context,
        # The plugin is installed next to the interpreter.
        "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
    }
    script = WRAPPERS + re.sub(r"(?m)^(NAMESPACE|TARGET)=.*", "", commands)
    result = subprocess.run(
        ["timeout", "900", "bash", "-euc", script],
        cwd=STATE,
        env={**os.environ, **variables, **overrides},
        capture_output=True,
        text=True,
        check=False,
    )
    assert result.returncode == 0, f"{commands}\n{result.stdout}{result.stderr}"
    return result.stdout


def write_files(installed: Object) -> None:
    """Write values.yaml, drill.yaml and an operator chart, from the installation's Helm values."""
    shutil.rmtree(STATE, ignore_errors=True)
    shutil.copytree(ROOT / "charts/eventonight-operator", STATE / "operator")
    repository, tag = installed["images"]["product"].rsplit(":", 1)
    operator = {"replicas": 1, "image": {"repository": repository, "tag": tag}}
    service = {"type": "ClusterIP", "nodePort": None, "externalTrafficPolicy": None}
    drill = {"restore": REPOSITORY, "backup": {"enabled": False}, "gateway": {"service": service}}
    files: dict[str, list[Object]] = {
        "operator/values.yaml": [
            yaml.safe_load((STATE / "operator/values.yaml").read_text()),
            operator,
        ],
        "values.yaml": [
            installed,
            yaml.safe_load(code_block("Enable the agent", "yaml")),
            TEST_VALUES,
            {"backup": REPOSITORY},
        ],
        "drill.yaml": [
            installed,
            yaml.safe_load(code_block("Start the drill", "yaml")),
            TEST_VALUES,
            drill,
        ],
    }
    for name, (values, *overrides) in files.items():
        (STATE / name).write_text(yaml.safe_dump(functools.reduce(merge_values, overrides, values)))


def secret(name: str, data: dict[str, str]) -> Object:
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": data}


def create_secrets(etn: Installation) -> None:
    etn.cluster.kubectl("delete", "secret", "backup-password", "backup-s3", "--ignore-not-found")
    follow("Create the repository Secrets", etn)
    etn.cluster.apply(secret("stripe", PROVIDER_KEYS))


def outside_servers(cluster: Cluster, *options: str) -> list[Object]:
    """Return the chart's S3 server and payment simulator, for a namespace without an operator."""
    text = cluster.other(OUTSIDE).helm(
        "template",
        "outside",
        str(CHART),
        "--kube-version=1.34.0",
        f"--values={STATE / 'values.yaml'}",
        f"--set=payments.url=,s3.bucket={BUCKET}",
        "--set=s3.resources.requests.cpu=1m,payments.resources.requests.cpu=1m",
        "--show-only=templates/s3.yaml",
        "--show-only=templates/payments.yaml",
        *options,
    )
    text = text.replace("//ticketing:", f"//ticketing.{cluster.namespace}:")
    objects: list[Object] = list(yaml.safe_load_all(text))
    (s3,) = (manifest["spec"] for manifest in objects if manifest["kind"] == "StatefulSet")
    del s3["volumeClaimTemplates"]
    s3["template"]["spec"]["volumes"].append({"name": "data", "emptyDir": {}})
    return [secret("object-store", S3_KEYS), secret("stripe", PROVIDER_KEYS), *objects]


def start_outside_servers(cluster: Cluster, *helm_options: str) -> None:
    log("starting the backup bucket and the payment simulator")
    outside = cluster.other(OUTSIDE)
    outside.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": OUTSIDE}})
    outside.apply(*outside_servers(cluster, *helm_options))
    outside.kubectl("rollout", "status", "statefulset/s3", "deployment/payments", seconds=180)
    allow_outside_webhooks(cluster)


def allow_outside_webhooks(cluster: Cluster) -> None:
    """Admit the simulator, which unlike Stripe sends its webhooks past the gateway."""
    source = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": OUTSIDE}}}
    ticketing = {"matchLabels": {"app.kubernetes.io/name": "ticketing"}}
    cluster.apply(
        {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "NetworkPolicy",
            "metadata": {"name": OUTSIDE},
            "spec": {"podSelector": ticketing, "ingress": [{"from": [source]}]},
        }
    )


def destroy(cluster: Cluster) -> None:
    """Delete a namespace without giving its pods time to shut down."""
    log(f"deleting the namespace {cluster.namespace}")
    deletion = ("delete", "namespace", cluster.namespace, "--ignore-not-found")
    cluster.kubectl(*deletion, "--wait=false")
    cluster.kubectl(
        "delete", "pods", "--all", "--grace-period=1", "--wait=false", "--ignore-not-found"
    )
    wait_until(lambda: not cluster.find("namespace", cluster.namespace), seconds=180, every=2)


def wait_for_archive(cluster: Cluster, moment: datetime) -> float:
    """Wait until a time is restorable. Return the highest age of the archive, in seconds."""
    log(f"waiting for the archive to reach {moment:%T}")
    path = f"/api/v1/namespaces/{cluster.namespace}/services/backup:http/proxy/status"
    ages: list[float] = []

    def is_archived() -> bool:
        windows = json.loads(cluster.kubectl("get", "--raw", path))["windows"]
        if not windows:
            return False
        end = datetime.fromisoformat(windows[-1]["end"])
        ages.append(time.time() - end.timestamp())
        return end > moment

    wait_until(is_archived, seconds=150, every=1)
    return max(ages)


def wait_for_volumes(cluster: Cluster) -> None:
    """Wait for the claims. Restart kind's provisioner if it has deadlocked, like scripts/kind."""

    def are_bound() -> bool:
        phases = cluster.field("pvc", "", "{.items[*].status.phase}").split()
        return len(phases) >= 4 and set(phases) == {"Bound"}

    try:
        wait_until(are_bound, seconds=90, every=3)
    except AssertionError:
        log("volumes are still missing: restarting the provisioner")
        cluster.other("local-path-storage").kubectl(
            "rollout", "restart", "deployment/local-path-provisioner"
        )


def wait_for_restore(cluster: Cluster) -> Object:
    """Return the final status of the newest restore. Assert that no service runs until then."""
    wait_for_volumes(cluster)
    seen: set[str] = set()

    def final_status() -> Object | None:
        # The pods are read first, because the services start as soon as the restore completes.
        pods = all_pods(cluster, *SERVICES, "backup")
        restores = cluster.items("eventonightrestores", "--sort-by=.metadata.creationTimestamp")
        status: Object = restores[-1].get("status", {}) if restores else {}
        progress = f"restore: {status.get('phase')} {status.get('message', '')}"
        if progress not in seen:
            seen.add(progress)
            log(progress)
        assert not pods or status.get("phase") == "Completed", "a service runs while fenced"
        return status if status.get("phase") in {"Completed", "Failed"} else None

    return dict(wait_until(final_status, seconds=480, every=3))


def log_diagnostics(cluster: Cluster) -> None:
    selector = f"--selector=app.kubernetes.io/name in (backup,restore,recover,{OPERATOR})"
    for command in (
        ("get", "etn,eventonightbackups,eventonightrestores,pods,pvc"),
        (
            "get",
            "etn",
            "--output=jsonpath={.items[*].status['update','backup','restore']}",
        ),
        ("logs", selector, "--prefix", "--tail=25", "--ignore-errors"),
    ):
        with contextlib.suppress(AssertionError):
            log(cluster.kubectl(*command))
