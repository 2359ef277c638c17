"""Enforce NetworkPolicies on a kind cluster with kube-router's firewall.

usage: python -m e2e.counterparts.kube_router CONTEXT
"""

import sys

import yaml

from e2e.cluster import Cluster, Object
from e2e.counterparts import images
from local import go
from local.versions import COUNTERPARTS

NAME = "kube-router"
# The only upstream manifest that has a ServiceAccount and leaves the CNI configuration alone.
MANIFEST = "daemonset/generic-kuberouter-only-advertise-routes.yaml"
FIREWALL_ONLY = ("--run-firewall", "--run-router=false", "--run-service-proxy=false")
PACKAGES = "RUN apt-get update && apt-get install --yes --no-install-recommends iptables ipset"


def _objects(image: str) -> list[Object]:
    text = (go.source(COUNTERPARTS[NAME]) / MANIFEST).read_text()
    objects: list[Object] = list(yaml.safe_load_all(text))
    (daemon_set,) = (manifest for manifest in objects if manifest["kind"] == "DaemonSet")
    (container,) = daemon_set["spec"]["template"]["spec"]["containers"]
    container |= {
        "image": image,
        "imagePullPolicy": "Never",
        "args": [*FIREWALL_ONLY, "--enable-cni=false"],
        "resources": {"requests": {"cpu": "50m"}},
        # The upstream probe's timeout of one second would restart the pod on a busy machine.
        "livenessProbe": None,
    }
    return objects


def enforce_policies(cluster: Cluster) -> None:
    """Run kube-router on every node, unless it is already installed."""
    system = cluster.other("kube-system")
    if system.find("daemonset", NAME) is None:
        image = images.load_program(cluster, NAME, base=images.debian_base(), steps=PACKAGES)
        system.apply(*_objects(image))
    system.kubectl("rollout", "status", f"daemonset/{NAME}", seconds=300)


if __name__ == "__main__":
    enforce_policies(Cluster(sys.argv[1], "kube-system"))
