"""Install the CloudNativePG operator from the release manifest in its Go module."""

import contextlib
import json

import yaml

from e2e.cluster import Cluster, Object, wait_until
from e2e.counterparts import images
from local import go
from local.versions import COUNTERPARTS, SERVERS

NAME = "cloudnative-pg"
NAMESPACE = "cnpg-system"
DEPLOYMENT = ("deployment", "cnpg-controller-manager")
# PostgreSQL runs as user 26, which needs a name. The operator expects its program at two paths.
STEPS = f"""
RUN echo cnpg:x:26:26::/tmp:/usr/sbin/nologin >>/etc/passwd && mkdir /operator \\
 && ln -s /usr/local/bin/{NAME} /manager \\
 && ln -s /usr/local/bin/{NAME} /operator/manager_$(dpkg --print-architecture)
"""


def _objects(image: str) -> list[Object]:
    module = COUNTERPARTS[NAME]
    text = (go.source(module) / f"releases/cnpg-{module.version}.yaml").read_text()
    objects: list[Object] = list(yaml.load_all(text, yaml.CSafeLoader))
    (deployment,) = (manifest for manifest in objects if manifest["kind"] == "Deployment")
    (container,) = deployment["spec"]["template"]["spec"]["containers"]
    (variable,) = (entry for entry in container["env"] if entry["name"] == "OPERATOR_IMAGE_NAME")
    variable["value"] = image
    container |= {
        "image": image,
        "imagePullPolicy": "Never",
        # The upstream CPU limit and probes would restart the pod on a busy machine.
        "resources": {"requests": {"cpu": "50m"}},
        "livenessProbe": None,
        "startupProbe": None,
        "readinessProbe": None,
    }
    container["args"].remove("--leader-elect")
    return objects


def _webhooks_respond(cluster: Cluster) -> bool:
    manifest = {
        "apiVersion": "postgresql.cnpg.io/v1",
        "kind": "Cluster",
        "metadata": {"name": "probe"},
        "spec": {"instances": 1, "storage": {"size": "1Gi"}},
    }
    with contextlib.suppress(AssertionError):
        cluster.kubectl("create", "--dry-run=server", "--filename=-", stdin=json.dumps(manifest))
        return True
    return False


def install(cluster: Cluster, postgres_image: str) -> str:
    """Run the operator unless it is installed. Return its image, which also has PostgreSQL.

    Args:
        cluster: A kind cluster.
        postgres_image: A Debian image with PostgreSQL's programs on the PATH.
    """
    system = cluster.other(NAMESPACE)
    if system.find(*DEPLOYMENT) is None:
        # CloudNativePG reads the major version from the tag.
        tag = SERVERS["postgres"].version
        image = images.load_program(cluster, NAME, base=postgres_image, steps=STEPS, version=tag)
        document = json.dumps({"apiVersion": "v1", "kind": "List", "items": _objects(image)})
        # The CRDs are too large for the annotation of a client-side apply.
        system.kubectl("apply", "--server-side", "--filename=-", stdin=document, seconds=180)
    wait_until(lambda: _webhooks_respond(system), seconds=300, every=3)
    return system.field(*DEPLOYMENT, "{.spec.template.spec.containers[0].image}")
