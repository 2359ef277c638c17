"""A scratch namespace for a test that installs its own site."""

import contextlib
from collections.abc import Iterator

import httpx

from e2e import backup_guide
from e2e.cluster import Cluster, Object
from e2e.installation import OPERATOR, Installation

SITE_VALUES: Object = {
    # The main installation has the node port.
    "gateway": {"service": {"type": "ClusterIP", "nodePort": None, "externalTrafficPolicy": None}},
    # Deleting the namespace also deletes the operator, so no finalizer may wait for it.
    "deletionPolicy": "Retain",
}
# The main installation's release owns the CRDs.
OPERATOR_VALUES: Object = {"replicas": 1, "crd": {"install": False}}


@contextlib.contextmanager
def _stopped(etn: Installation) -> Iterator[None]:
    """Stop all pods but the operator's, whose APIService is needed for API discovery."""
    cluster = etn.cluster
    selector = f"--selector=app.kubernetes.io/name!={OPERATOR}"
    workloads = cluster.items("deployments,statefulsets", selector)
    etn.annotate("eventonight.io/paused=true")
    try:
        etn.wait_for_condition("Paused")
        cluster.kubectl("scale", "deployments,statefulsets", selector, "--replicas=0")
        yield
    finally:
        for workload in workloads:
            name = f"{workload['kind']}/{workload['metadata']['name']}"
            cluster.kubectl("scale", name, f"--replicas={workload['spec']['replicas']}")
        etn.annotate("eventonight.io/paused-")
        etn.wait_for_condition("Ready", seconds=600)


def create(cluster: Cluster) -> None:
    """Create a namespace with the restricted Pod Security Standard."""
    cluster.kubectl("create", "namespace", cluster.namespace)
    label = "pod-security.kubernetes.io/enforce=restricted"
    cluster.kubectl("label", "namespace", cluster.namespace, label)


@contextlib.contextmanager
def namespace(main: Installation, name: str) -> Iterator[Cluster]:
    """Yield a new namespace. The main installation stops, because two do not fit on two cores."""
    cluster = main.cluster.other(name)
    with _stopped(main):
        create(cluster)
        try:
            yield cluster
        finally:
            backup_guide.log_diagnostics(cluster)
            backup_guide.destroy(cluster)
            role = f"{OPERATOR}:{name}:etn-operator"
            cluster.kubectl("delete", "clusterrole,clusterrolebinding", role, "--ignore-not-found")


@contextlib.contextmanager
def main_host(etn: Installation) -> Iterator[httpx.Client]:
    """Yield a client that reaches the main host through a forwarded port."""
    headers = {"Host": etn.get()["spec"]["gateway"]["host"]}
    with (
        etn.cluster.forward("service/gateway", 80) as address,
        httpx.Client(base_url=f"http://{address}", headers=headers, timeout=60) as client,
    ):
        yield client
