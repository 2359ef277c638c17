"""Run Flux's source-controller and helm-controller as local processes against a cluster."""

import contextlib
import json
import os
import socket
import subprocess
import sys
import uuid
from collections.abc import Iterator
from pathlib import Path

from e2e.cluster import Cluster, Object, wait_until
from local import go
from local.versions import COUNTERPARTS

CONTROLLERS = ("source-controller", "helm-controller")
RECONCILE_SECONDS = 300


def _options(directory: Path) -> dict[str, list[str]]:
    with socket.create_server(("127.0.0.1", 0)) as server:
        address = f"127.0.0.1:{server.getsockname()[1]}"
    return {
        "source-controller": [
            f"--storage-path={directory}",
            f"--storage-addr={address}",
            f"--storage-adv-addr={address}",
        ],
        "helm-controller": ["--requeue-dependency=5s"],
    }


@contextlib.contextmanager
def controllers(cluster: Cluster, directory: Path) -> Iterator[None]:
    """Install the CRDs, and run the controllers for one namespace. Their logs go to stderr."""
    programs = {name: go.program(name, print) for name in CONTROLLERS}
    crds = [f"--filename={go.source(COUNTERPARTS[name])}/config/crd/bases" for name in CONTROLLERS]
    cluster.kubectl("apply", "--server-side", *crds)
    cluster.kubectl("wait", "--for=condition=Established", *crds)
    kubeconfig = directory / "kubeconfig"
    kubeconfig.write_text(cluster.kubectl("config", "view", "--minify", "--flatten"))
    artifacts = directory / "artifacts"
    artifacts.mkdir()
    variables = {"KUBECONFIG": str(kubeconfig), "RUNTIME_NAMESPACE": cluster.namespace}
    common = ["--watch-all-namespaces=false", "--metrics-addr=0", "--health-addr=0"]
    with contextlib.ExitStack() as stack:
        for name, options in _options(artifacts).items():
            process = subprocess.Popen(
                [programs[name], *common, *options], env=os.environ | variables, stdout=sys.stderr
            )
            stack.enter_context(process)
            stack.callback(process.kill)
        yield


def patch(cluster: Cluster, name: str, spec: Object) -> None:
    """Merge fields into the spec of a HelmRelease."""
    change = json.dumps({"spec": spec})
    cluster.kubectl("patch", "helmrelease", name, "--type=merge", "--patch", change)


def condition(cluster: Cluster, kind: str, name: str, condition_type: str) -> Object:
    """Return a condition of a Flux object, or an empty dictionary if it is missing."""
    conditions = cluster.get(kind, name).get("status", {}).get("conditions", [])
    return next((entry for entry in conditions if entry["type"] == condition_type), {})


def reconcile(cluster: Cluster, kind: str, name: str, *, force: bool = False) -> Object:
    """Do what ``flux reconcile`` does, and return the Ready condition afterwards.

    Args:
        cluster: The namespace of the object.
        kind: The kind of the object.
        name: The name of the object.
        force: Whether to run a Helm upgrade even if nothing has changed.
    """
    token = uuid.uuid4().hex
    keys = ("requestedAt", "forceAt") if force else ("requestedAt",)
    annotations = (f"reconcile.fluxcd.io/{key}={token}" for key in keys)
    cluster.kubectl("annotate", kind, name, "--overwrite", *annotations)

    def result() -> Object | None:
        if cluster.field(kind, name, "{.status.lastHandledReconcileAt}") != token:
            return None
        ready = condition(cluster, kind, name, "Ready")
        # Flux tries again by itself if a dependency was being reconciled at that moment.
        is_pending = ready["status"] == "Unknown" or ready["reason"] == "DependencyNotReady"
        return None if is_pending else ready

    return dict(wait_until(result, seconds=RECONCILE_SECONDS, every=2))
